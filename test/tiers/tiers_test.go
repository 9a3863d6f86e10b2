package tiers

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const root = "../.."

// target is a target of the Makefile.
type target struct {
	tier         string // the script that the heading above it names, or ""
	help, recipe string
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var (
	script = regexp.MustCompile(`^##@ .*(\.ci/\w+)`)
	rule   = regexp.MustCompile(`(?m)^([a-z0-9-]+):.*## (.*)\n((?:\t.*\n)*)`)
)

func targets(t *testing.T) map[string]target {
	all := map[string]target{}
	for _, group := range strings.Split(read(t, "Makefile"), "\n##@ ")[1:] {
		var tier string
		if heading := script.FindStringSubmatch("##@ " + group); heading != nil {
			tier = heading[1]
		}
		for _, r := range rule.FindAllStringSubmatch(group+"\n", -1) {
			all[r[1]] = target{tier, r[2], r[3]}
		}
	}
	return all
}

func namesIn(t *testing.T, tier string) []string {
	all := targets(t)
	maps.DeleteFunc(all, func(_ string, x target) bool { return x.tier != tier })
	return slices.Sorted(maps.Keys(all))
}

func TestTheHelpNamesWhatATierRuns(t *testing.T) {
	call := regexp.MustCompile(`(?m)^\s*section '[^']*' make ([a-z0-9-]+)`)
	// The cluster is removed by a function of .ci/tier, which is no section.
	for tier, run := range map[string][]string{".ci/run": nil, ".ci/cluster": {"cluster-down"}} {
		for _, c := range call.FindAllStringSubmatch(read(t, tier), -1) {
			run = append(run, c[1])
		}
		slices.Sort(run)
		if diff := cmp.Diff(namesIn(t, tier), slices.Compact(run)); diff != "" {
			t.Errorf("the targets of %s (-in the help +in the script):\n%s", tier, diff)
		}
	}
}

func TestEachLongPartStatesItsDuration(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the tiers are scripts for bash")
	}
	out, err := exec.CommandContext(t.Context(), "bash", filepath.Join(root, ".ci/long"), "--list").Output()
	if err != nil {
		t.Fatal(err)
	}
	duration := regexp.MustCompile(`\((about|at most) \d+ (minutes?|hours?)\)\n$`)
	var listed []string
	for line := range strings.Lines(string(out)) {
		listed = append(listed, strings.Fields(line)[0])
		if !duration.MatchString(line) {
			t.Errorf("this part does not end with its duration: %s", line)
		}
	}
	slices.Sort(listed)
	if diff := cmp.Diff(namesIn(t, ".ci/long"), listed); diff != "" {
		t.Errorf("the parts of .ci/long (-in the help +listed):\n%s", diff)
	}
}

// A build tag or a module of its own keeps tests out of go test ./..., so some tier must name it.
func TestNoTestIsOutsideOfTheTiers(t *testing.T) {
	var recipes string
	for _, x := range targets(t) {
		if x.tier != "" {
			recipes += x.recipe
		}
	}
	variables := map[string]string{}
	for _, v := range regexp.MustCompile(`(?m)^(\w+) := (.*)`).FindAllStringSubmatch(read(t, "Makefile"), -1) {
		variables[v[1]] = v[2]
	}
	recipes = strings.ReplaceAll(recipes, "$(E2E)", variables["E2E"])
	tags, modules := hiddenTests(t)
	for tag, file := range tags {
		if !strings.Contains(recipes, "-tags "+tag+" ") {
			t.Errorf("no tier runs the tests with the build tag %s, such as %s", tag, file)
		}
		if !slices.Contains(strings.Split(variables["TAGS"], ","), tag) {
			t.Errorf("make lint does not check %s: add %s to TAGS in the Makefile", file, tag)
		}
	}
	for _, module := range modules {
		if !strings.Contains(recipes, module) {
			t.Errorf("no tier runs the tests of the module %s", module)
		}
	}
}

// hiddenTests returns the build tags of tests, each with one of its files, and the modules below the
// root that have tests.
func hiddenTests(t *testing.T) (tags map[string]string, modules []string) {
	constraint := regexp.MustCompile(`^//go:build (\w+)`)
	systems := []string{"linux", "darwin", "unix", "windows"}
	tags = map[string]string{}
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != "." && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case !strings.HasSuffix(path, "_test.go"):
			return nil
		}
		if tag := constraint.FindStringSubmatch(read(t, path)); tag != nil && !slices.Contains(systems, tag[1]) {
			tags[tag[1]] = path
		}
		folder := filepath.Dir(path)
		if _, err := os.Stat(filepath.Join(root, folder, "go.mod")); err == nil && !slices.Contains(modules, folder) {
			modules = append(modules, folder)
		}
		return nil
	})
	if err != nil || len(tags) == 0 || len(modules) == 0 {
		t.Fatalf("found the tags %v and the modules %v, with the error %v", tags, modules, err)
	}
	return tags, modules
}
