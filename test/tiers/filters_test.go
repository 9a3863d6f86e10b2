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
	for name, x := range targets(t) {
		for _, m := range filter.FindAllStringSubmatch(x.recipe, -1) {
			for _, pattern := range alternatives(strings.ReplaceAll(m[1], "$$", "$")) {
				if x.tier != "" && !slices.ContainsFunc(names, regexp.MustCompile(pattern).MatchString) {
					t.Errorf("make %s runs no test for %s", name, pattern)
				}
			}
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
