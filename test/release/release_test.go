//go:build release

package release

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var goreleaser = flag.String("goreleaser", "goreleaser", "the `program` GoReleaser")

const (
	notes = "- The notes of this version\n"
	cask  = "homebrew-tap/Casks/selfscale.rb"
)

func TestTheConfigurationHasNothingDeprecated(t *testing.T) {
	run(t, taggedRepository(t, newGitHub(t), "v1.2.3"), nil, *goreleaser, "check")
}

func TestATagIsPublished(t *testing.T) {
	for _, tt := range []struct {
		name, version, tapToken string
		wantCask                bool
	}{
		{"with a token for the Homebrew tap", "1.2.3", "tap-token", true},
		{"without that token", "1.2.3", "", false},
		{"a release candidate stays out of the tap", "1.2.3-rc.1", "tap-token", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			hub := newGitHub(t)
			repository := taggedRepository(t, hub, "v"+tt.version)

			run(t, repository, []string{"GITHUB_TOKEN=release-token", "TAP_TOKEN=" + tt.tapToken},
				*goreleaser, "release", "--clean", "--release-notes", "notes.md")

			if !hub.published || !strings.Contains(hub.notes, notes) {
				t.Errorf("the release is published: %t, with the notes %q", hub.published, hub.notes)
			}
			for _, name := range wantedAssets(tt.version) {
				if !slices.Contains(hub.assets, name) {
					t.Errorf("the release lacks %s; it has %q", name, hub.assets)
				}
			}
			if !tt.wantCask {
				if len(hub.files) > 0 {
					t.Errorf("files were committed: %v", hub.files)
				}
				return
			}
			if got := hub.files[cask].authorization; got != "Bearer "+tt.tapToken {
				t.Errorf("%s was written with the authorization %q, want the tap's token", cask, got)
			}
			for _, want := range []string{`version "1.2.3"`, `binary "selfscale"`, `target: "kubectl-selfscale"`, "generate_completions_from_executable"} {
				if !strings.Contains(hub.files[cask].content, want) {
					t.Errorf("%s lacks %s:\n%s", cask, want, hub.files[cask].content)
				}
			}
		})
	}
}

func wantedAssets(version string) []string {
	names := []string{"checksums.txt"}
	for system, archive := range map[string]string{"linux": ".tar.gz", "darwin": ".tar.gz", "windows": ".zip"} {
		for _, arch := range []string{"amd64", "arm64"} {
			base := fmt.Sprintf("selfscale_%s_%s_%s", version, system, arch)
			names = append(names, base+archive, base+".cdx.json")
		}
	}
	return names
}

// taggedRepository returns a repository with our configuration of GoReleaser. Its program is empty,
// because the real one takes minutes to compile for each of six systems; make snapshot does that.
func taggedRepository(t *testing.T, hub *gitHub, tag string) string {
	t.Helper()
	config, err := os.ReadFile("../../.goreleaser.yaml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{
		".goreleaser.yaml":      fmt.Sprintf("%s\ngithub_urls: {api: '%s/api/v3/', upload: '%[2]s/api/uploads/', download: '%[2]s'}\n", config, hub.URL),
		".gitignore":            "dist\n",
		"go.mod":                "module github.com/self-scaling/self-scaling\n\ngo 1.25\n",
		"cmd/selfscale/main.go": "package main\n\nfunc main() {}\n",
		"notes.md":              notes,
		"LICENSE":               "", "README.md": "", "CHANGELOG.md": "",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range []string{
		"init", "remote add origin " + hub.URL + "/self-scaling/self-scaling.git", "add --all",
		"-c user.name=test -c user.email=test@example.org commit --no-gpg-sign -m test", "tag --no-sign " + tag,
	} {
		run(t, dir, nil, "git", strings.Fields(line)...)
	}
	return dir
}

func run(t *testing.T, dir string, env []string, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}
