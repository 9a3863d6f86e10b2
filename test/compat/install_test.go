//go:build compat

package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// install returns the program that go install makes of a repository with today's files. Go leaves some
// files of a checkout out of a module, such as those below a folder named vendor.
func install(t *testing.T) string {
	dir := t.TempDir()
	repository := filepath.Join(dir, "repository")
	output(t, exec.CommandContext(t.Context(), "git", "init", "--bare", repository))
	for _, line := range []string{"add --all", "-c user.name=test -c user.email=test@example.org commit --no-gpg-sign -m test"} {
		git := exec.CommandContext(t.Context(), "git", strings.Fields(line)...)
		git.Dir, git.Env = *source, append(os.Environ(), "GIT_DIR="+repository, "GIT_WORK_TREE=.")
		output(t, git)
	}
	// The libraries come from the user's cache of modules, which does not get this version.
	env := strings.Split(string(output(t, goCommand(t, dir, "env", "GOMODCACHE", "GOPROXY"))), "\n")
	cmd := goCommand(t, dir, "install", "-modcacherw", module+"/cmd/selfscale@latest")
	cmd.Env = append(os.Environ(), "GOBIN="+dir, "GOMODCACHE="+filepath.Join(dir, "modules"),
		"GOPROXY=file://"+env[0]+"/cache/download,"+env[1], "GONOPROXY="+module, "GOSUMDB=off",
		"GIT_ALLOW_PROTOCOL=file", "GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+repository+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module)
	output(t, cmd)
	return filepath.Join(dir, "selfscale")
}

func TestInstalledProgramWorksInAnotherFolder(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles the program again, and runs the demonstration")
	}
	dir, program := t.TempDir(), filepath.Join(*bin, "selfscale")
	if *record == "" {
		program = install(t)
	}
	installed := func(line string) *exec.Cmd {
		cmd := command(t, dir, line)
		cmd.Path = program
		return cmd
	}
	output(t, installed("selfscale demo --out demo"))
	f := facts{}
	f.add(t, "summary.json", must(os.ReadFile(filepath.Join(dir, "demo/summary.json"))), roughly)
	eachRelease(t, func(t *testing.T, r release) { r.holds(t, "summary", f) })
	if *record != "" {
		return
	}

	writeUsage(t, dir, 4)
	output(t, installed("selfscale report --history usage.csv --out report.html"))
	for _, page := range []string{"demo/report.html", "report.html"} {
		if !bytes.Contains(must(os.ReadFile(filepath.Join(dir, page))), []byte("var uPlot=")) {
			t.Errorf("%s lacks the library of its charts", page)
		}
	}
	url := serve(t, installed("selfscale serve --demo --speed 1"))
	links := regexp.MustCompile(`(?:src|href)="([^"#]+\.(?:m?js|css))"`).FindAllSubmatch(get(url+"/"), -1)
	if len(links) < 10 {
		t.Errorf("the page loads only %q", links)
	}
	for _, link := range links {
		if len(get(url+"/"+string(link[1]))) == 0 {
			t.Errorf("the page lacks %s", link[1])
		}
	}
}
