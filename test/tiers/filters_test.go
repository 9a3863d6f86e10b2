package tiers

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// go test passes if -run matches nothing, as it does after a test was renamed.
func TestEachFilterOfATargetMatchesATest(t *testing.T) {
	var names []string
	declared := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, "_test.go") {
			for _, m := range declared.FindAllStringSubmatch(read(t, path), -1) {
				names = append(names, m[1])
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	filter := regexp.MustCompile(` -run '?([^' \n]+)`)
	filtered := regexp.MustCompile(`\$\((FILTERED|E2E|call with-argocd)\b`)
	for name, x := range targets(t) {
		if x.tier != "" && filter.MatchString(x.recipe) && !filtered.MatchString(x.recipe) {
			t.Errorf("make %s would pass if its filter matched no test: use $(FILTERED) in place of $(GO) test", name)
		}
		for _, m := range filter.FindAllStringSubmatch(x.recipe, -1) {
			for _, pattern := range alternatives(strings.ReplaceAll(m[1], "$$", "$")) {
				if x.tier != "" && !slices.ContainsFunc(names, regexp.MustCompile(pattern).MatchString) {
					t.Errorf("make %s runs no test for %s", name, pattern)
				}
			}
		}
	}
}

func TestAFilterThatMatchesNoTestFails(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the tiers are scripts for bash")
	}
	module := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":    "module example\n",
		"a_test.go": "package a\nimport \"testing\"\nfunc TestPasses(*testing.T) {}\nfunc TestFails(t *testing.T) { t.Fail() }\n",
	} {
		if err := os.WriteFile(filepath.Join(module, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for filter, want := range map[string]bool{"Passes": true, "Fails": false, "Renamed": false} {
		out, err := exec.CommandContext(t.Context(), "bash", filepath.Join(root, ".ci/filtered"), "go", "-C", module, "test", "-v", "-run", filter, ".").CombinedOutput()
		if passed := err == nil; passed != want {
			t.Errorf("-run %s passes: %t, want %t\n%s", filter, passed, want, out)
		}
	}
}

func alternatives(pattern string) []string {
	if strings.Contains(pattern, "(") {
		return []string{pattern}
	}
	return strings.Split(pattern, "|")
}

func TestEachLongPartRunsInOneNightOfTheWeek(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the tiers are scripts for bash")
	}
	var week []string
	for day := 1; day <= 7; day++ {
		var parts []string
		out, err := exec.CommandContext(t.Context(), "bash", filepath.Join(root, ".ci/long"), "--night", fmt.Sprint(day)).Output()
		if err != nil || json.Unmarshal(out, &parts) != nil {
			t.Fatalf("day %d: %v: %s", day, err, out)
		}
		week = append(week, parts...)
	}
	slices.Sort(week)
	if diff := cmp.Diff(namesIn(t, ".ci/long"), week); diff != "" {
		t.Errorf("the parts of .ci/long (-in the help +in the nights):\n%s", diff)
	}
}
