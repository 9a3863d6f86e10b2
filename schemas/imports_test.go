package schemas_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// An import never runs up. This file holds the rooms of the house and their floors, who
// may import which of our packages, who may import a heavy library, and which binaries
// may link one. It asks go list, whose answer go test does not track, so run it with
// -count=1 after moving an import (make lint does).

const module = "github.com/self-scaling/self-scaling"

// floors are the rooms from the top of the house down. A package imports packages of its
// own room and of the floors below.
var floors = [][]string{
	{"cmd", "charts", "test"}, // mains choose implementations
	{"api", "controller"},     // the REST interface and its page; the loop and the cluster
	{"jobs"},                  // the steps and their harness
	{"autoscaler"},            // forecast in, floor out
	{"internal"},              // what several floors share, such as the life cycle of a floor
	{"workflows"},             // pipelines and what runs them
	{"store"},                 // what the steps share, and the artifacts under it
	{"forecast"},              // the forecasting library: series in, quantiles out
	{"schemas"},               // nouns, units, the interface of a source of usage
}

// ours says which of our packages a package may import, within the floors. The rule with
// the longest matching prefix holds; a package without a rule is a violation. A pattern
// ending in /... stands for the package and all below it. Packages within one internal
// tree are one thing and may import each other.
var ours = map[string][]string{
	"schemas":                   {},
	"schemas/columnar":          {"schemas"},
	"schemas/v1alpha1/generate": {"schemas", "schemas/v1alpha1"},
	"schemas/v1alpha1":          {"schemas"}, // the CRD

	// The library knows no store, no cluster and no job. Only what trains links Gorgonia.
	"forecast": {"schemas", "forecast/..."},

	"store":          {"schemas", "schemas/columnar", "store/artifact"},
	"store/artifact": {"schemas", "store/artifact/..."},
	"store/models":   {"schemas", "store/artifact", "forecast/network", "forecast/pretrained"},

	"workflows":        {"schemas"},
	"workflows/record": {"schemas", "workflows", "store/artifact"},
	// The submitters know pipelines and no step.
	"workflows/local":         {"schemas", "workflows"},
	"workflows/argo":          {"schemas", "workflows", "workflows/change"},
	"workflows/batch":         {"schemas", "workflows", "workflows/change"},
	"workflows/change":        {},
	"workflows/workflowstest": {"schemas", "workflows"},

	"autoscaler":                   {"schemas", "autoscaler/...", "forecast/pretrained", "store/models"},
	"autoscaler/framework":         {"schemas"},
	"autoscaler/framework/runtime": {"schemas", "internal/sizing", "autoscaler/framework", "autoscaler/internal/...", "autoscaler/replicas"},
	"autoscaler/internal/offpeak":  {"schemas", "autoscaler/internal/collapse", "autoscaler/replicas"},
	"autoscaler/plugins":           {"schemas", "autoscaler/framework/...", "autoscaler/replicas", "autoscaler/plugins/...", "forecast/..."},
	"autoscaler/replicas":          {"schemas", "internal/sizing"}, // arithmetic only
	"autoscaler/sim":               {"schemas", "internal/startup", "autoscaler/framework", "autoscaler/replicas", "autoscaler/replay", "autoscaler/hpa"},
	"autoscaler/replay":            {"schemas", "internal/floor", "autoscaler/replicas", "autoscaler/hpa"},
	"autoscaler/hpa":               {}, // arithmetic only
	"autoscaler/savings":           {"schemas", "autoscaler/hpa", "autoscaler/replicas", "autoscaler/replay", "autoscaler/tuning", "forecast/calendar", "forecast/pretrained"},
	"autoscaler/balance":           {"schemas", "internal/slo", "internal/startup", "internal/learned", "internal/floor", "schemas/columnar", "autoscaler/framework", "autoscaler/internal/budget", "autoscaler/live", "autoscaler/replicas", "autoscaler/replay", "autoscaler/hpa", "store/..."},
	"autoscaler/internal":          {"schemas"},
	"autoscaler/live":              {"schemas", "autoscaler/internal/flatness", "autoscaler/internal/incident", "internal/minute", "autoscaler/replicas", "forecast/nowcast"},
	"autoscaler/tuning":            {"schemas", "internal/slo", "internal/startup", "internal/learned", "internal/minute", "internal/floor", "autoscaler/framework", "autoscaler/internal/...", "autoscaler/live", "autoscaler/replicas", "autoscaler/replay", "autoscaler/hpa", "forecast/...", "store/..."},

	"internal/sizing":     {"schemas"},                    // arithmetic only
	"internal/slo":        {"schemas", "internal/sizing"}, // arithmetic only
	"internal/startup":    {"schemas"},
	"internal/event":      {"internal/floor", "schemas", "internal/sizing", "internal/event"}, // no Kubernetes and no store
	"internal/floor":      {"schemas", "internal/sizing"},                                     // no Kubernetes, so that the simulator runs it too
	"internal/defaults":   {"schemas"},
	"internal/promotion":  {"schemas"},
	"internal/policyspec": {"schemas", "schemas/v1alpha1"},
	"internal/docsample":  {}, // for tests of the manual

	// The network for real-time floors links no Gorgonia, because the controller runs it.
	"internal/minute":  {"schemas", "internal/minute", "forecast/nowcast", "forecast/pretrained/madeup", "forecast/traces"},
	"internal/learned": {"schemas", "internal/minute", "store/..."},

	// Steps never import each other: they meet in the store.
	"jobs":           {"schemas", "workflows", "store/artifact"},
	"jobs/collector": {"schemas", "schemas/columnar", "store/...", "jobs"},
	"jobs/dataset":   {"schemas", "schemas/columnar", "store/...", "jobs"},
	"jobs/trainer":   {"schemas", "schemas/columnar", "store/...", "jobs", "forecast/calendar", "forecast/fit", "forecast/train", "internal/learned", "internal/minute"},
	"jobs/review":    {"schemas", "schemas/columnar", "store/...", "jobs", "autoscaler/balance", "autoscaler/tuning"},
	"jobs/inference": {"schemas", "internal/learned", "internal/minute", "store/...", "jobs", "autoscaler/balance", "autoscaler/framework/...", "autoscaler/tuning"},

	// The loop, over interfaces: no client of a cluster.
	"controller":              {"schemas", "internal/sizing", "internal/learned", "internal/floor", "workflows", "workflows/record", "store/artifact", "store/daily", "store/forecasts", "store/models", "store/samples", "controller/schedule", "controller/accuracy", "jobs", "jobs/review", "autoscaler/balance", "autoscaler/live", "autoscaler/tuning"},
	"controller/schedule":     {"schemas"},                                                       // arithmetic only
	"controller/installation": {"schemas", "workflows", "store/artifact", "controller/schedule"}, // what a chart tells programs
	// When a workload has earned the mode Auto.
	"controller/internal/promotion": {"schemas", "internal/promotion", "autoscaler/tuning", "store/artifact", "store/daily"},
	// What was forecast against what came, read from the store.
	"controller/accuracy":            {"jobs/review", "schemas", "schemas/columnar", "store/..."},
	"controller/cluster":             {"internal/event", "schemas", "internal/startup", "autoscaler/hpa", "autoscaler/replay", "internal/floor", "schemas/v1alpha1", "autoscaler/framework", "autoscaler/plugins/manifest", "controller/cluster/...", "internal/defaults"},
	"controller/internal/namespaces": {},
	// The one answer to which workloads exist, its readers, and their wiring.
	"controller/internal/workloads":    {"schemas", "schemas/v1alpha1", "internal/floor", "autoscaler/plugins", "controller/cluster/..."},
	"controller/internal/events":       {"schemas", "internal/...", "store/...", "autoscaler/replicas"},
	"controller/internal/eventcluster": {"schemas", "schemas/v1alpha1", "internal/...", "controller/cluster/..."},
	"controller/internal/services":     {"schemas", "schemas/v1alpha1", "internal/floor", "internal/policyspec", "controller/cluster/...", "api", "api/wire"},
	"controller/operator":              {"schemas", "internal/event", "store/artifact", "controller/...", "api", "api/wire"},
	// The import paths of the first release, which forward.
	"controller/framework": {"autoscaler/framework/..."},
	"controller/plugins":   {"schemas", "autoscaler/framework/...", "autoscaler/plugins/..."},
	"controller/replicas":  {"autoscaler/replicas"},
	// The removal knows the pipelines, to find their runs.
	"controller/cluster/uninstall": {"schemas", "schemas/v1alpha1", "workflows", "controller/cluster/..."},
	// The loop's view of a cluster.
	"controller/cluster/clusterstate": {"schemas", "internal/event", "internal/floor", "schemas/v1alpha1", "controller", "controller/cluster/..."},
	// The inference step on a cluster.
	"controller/cluster/clusterinference": {"schemas", "internal/defaults", "store/...", "autoscaler/...", "jobs", "jobs/inference", "controller/cluster/..."},

	"api/listen":         {"schemas"},
	"api/externalscaler": {"schemas", "api/listen"}, // floors for KEDA
	"api":                {"schemas", "internal/event", "internal/sizing", "workflows", "api/wire", "api/view", "api/access"},
	"api/apitest":        {"schemas", "schemas/columnar", "workflows/...", "store/...", "api/..."}, // a server with everything, for tests
	"api/access":         {"schemas", "api/access"},
	"api/delegate":       {"schemas", "workflows", "api/wire", "api/access"}, // what the API leaves to the controller
	"api/rollback":       {"store/artifact", "store/models", "api/wire"},
	"api/view":           {"schemas", "internal/sizing", "internal/learned", "internal/floor", "schemas/columnar", "store/...", "api/wire", "autoscaler/balance", "autoscaler/replicas", "autoscaler/replay"}, // what steps left in the store
	"api/wire":           {"schemas", "workflows"},                                                                                                                                                            // the shapes, for whoever calls the API

	// Mains, and what needs more than one package, choose implementations;
	// nothing imports them.
	"cmd":    {"..."},
	"charts": {"schemas/v1alpha1", "workflows"}, // what the chart's files are made of
	"test":   {"..."},
}

// heavy says which of our packages may import a library that costs memory,
// build time or the freedom to change it later.
var heavy = map[string][]string{
	"gorgonia.org/":                        {"forecast/fit"},
	"github.com/apache/arrow/":             {"schemas/columnar/..."},
	"github.com/minio/":                    {"store/artifact/s3bucket", "test/..."},
	"github.com/argoproj/":                 {"workflows/argo", "test/..."},
	"k8s.io/component-helpers/":            {"controller/cluster"},
	"k8s.io/client-go/":                    {"controller/cluster/...", "controller/internal/...", "api/access/kubernetes", "workflows/argo", "workflows/batch", "test/..."},
	"k8s.io/metrics/":                      {"controller/cluster/...", "test/..."},
	"k8s.io/api/":                          {"controller/cluster/...", "controller/internal/...", "autoscaler/plugins/manifest", "controller/installation", "api/access/kubernetes", "cmd/...", "workflows/batch", "test/..."},
	"k8s.io/apimachinery/":                 {"schemas/v1alpha1", "internal/defaults", "controller/cluster/...", "controller/internal/...", "api/access/kubernetes", "autoscaler/plugins/manifest", "cmd/...", "workflows/argo", "workflows/batch", "workflows/change", "test/..."},
	"github.com/julienschmidt/httprouter/": {"api"},
	"google.golang.org/grpc/":              {"api/externalscaler"},
	"github.com/danielgtaylor/huma/":       {"api"},
	"github.com/spf13/cobra/":              {"cmd/..."},
	"gonum.org/v1/plot/":                   {"cmd/selfscale/..."},
	"go.opentelemetry.io/":                 {"cmd/internal/tracing"},
	// What a handler needs to name the span that somebody else has begun.
	"go.opentelemetry.io/otel/trace/":     {"api", "cmd/internal/tracing"},
	"go.opentelemetry.io/otel/attribute/": {"api", "cmd/internal/tracing"},
}

// linked says which binaries may link a library, however deep the import lies.
var linked = map[string][]string{
	"gorgonia.org/gorgonia/": {"cmd/trainer", "cmd/selfscale"},
	"github.com/minio/":      {"cmd/review", "cmd/collector", "cmd/dataset", "cmd/trainer", "cmd/inference", "cmd/controller", "cmd/api", "cmd/selfscale"},
	"k8s.io/client-go/":      {"cmd/collector", "cmd/inference", "cmd/controller", "cmd/api", "cmd/selfscale"},
	// The types of everything, see controller/cluster/clientset: not for the steps and the command line.
	"k8s.io/client-go/kubernetes/": {"cmd/controller", "cmd/api"},
	"github.com/argoproj/":         {"cmd/controller", "cmd/api"},
	"gonum.org/v1/plot/":           {"cmd/selfscale"},
	// Who starts runs, and the steps, which belong to the trace of their run.
	"go.opentelemetry.io/otel/exporters/": {"cmd/api", "cmd/selfscale", "cmd/controller", "cmd/collector", "cmd/dataset", "cmd/trainer", "cmd/inference", "cmd/review"},
}

// pkg is what is used of go list's answer.
type pkg struct {
	ImportPath string
	Name       string
	GoFiles    []string
	Imports    []string
	Deps       []string
	Standard   bool
}

func TestImportsPointOneWay(t *testing.T) {
	for _, v := range violations(list(t)) {
		t.Error(v)
	}
}

// The demo is the first command of a newcomer, who waits until all of it is downloaded and compiled.
func TestImportsOfTheDemoAreLight(t *testing.T) {
	slow := []string{
		"k8s.io/api/...", "k8s.io/apimachinery/...", "k8s.io/client-go/...", "k8s.io/kube-openapi/...",
		"github.com/aws/...", "github.com/minio/...", "github.com/prometheus/...", "github.com/danielgtaylor/huma/...",
		"go.opentelemetry.io/...", "gonum.org/v1/plot/...", "google.golang.org/...", "gorgonia.org/...",
		module + "/api", module + "/controller/...", module + "/cmd/selfscale/internal/cli",
	}
	pkgs := list(t)
	i := slices.IndexFunc(pkgs, func(p pkg) bool { return p.ImportPath == module+"/cmd/selfscale/demo" })
	if i < 0 {
		t.Fatal("go list has not found cmd/selfscale/demo")
	}
	for _, path := range pkgs[i].Deps {
		if matchesAny(slow, path) {
			t.Errorf("the demo must not compile %s, which it does not use", path)
		}
	}
}

func TestNoTwoFoldersImportEachOther(t *testing.T) {
	for _, pair := range mutual(list(t)) {
		t.Errorf("the folders %s import each other: move what both need into a folder below them", pair)
	}
}

func TestFoldersThatImportEachOtherAreFound(t *testing.T) {
	pkgs := []pkg{
		{ImportPath: module + "/api/view", Imports: []string{module + "/controller/schedule", module + "/api/wire", module + "/schemas"}},
		{ImportPath: module + "/controller", Imports: []string{module + "/api/wire", module + "/schemas", "time"}},
	}
	if diff := cmp.Diff([]string{"api and controller"}, mutual(pkgs)); diff != "" {
		t.Errorf("folders that import each other (-want +got):\n%s", diff)
	}
}

// mutual returns the pairs of top-level folders that import each other, which the floors allow within one floor.
func mutual(pkgs []pkg) []string {
	folder := func(path string) string { return strings.Split(strings.TrimPrefix(path, module+"/"), "/")[0] }
	imports := map[[2]string]bool{}
	for _, p := range pkgs {
		for _, path := range p.Imports {
			if strings.HasPrefix(path, module+"/") {
				imports[[2]string{folder(p.ImportPath), folder(path)}] = true
			}
		}
	}
	var found []string
	for pair := range imports {
		if pair[0] < pair[1] && imports[[2]string{pair[1], pair[0]}] {
			found = append(found, pair[0]+" and "+pair[1])
		}
	}
	slices.Sort(found)
	return found
}

func TestImportsFromOutsideReachOnlyListedPackages(t *testing.T) {
	text, err := os.ReadFile(importableList)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range unlisted(list(t), strings.Split(string(text), "\n")) {
		t.Errorf("other programs could import the new package %s, and could then rely on it for ever: "+
			"move it below a folder named internal, or add it to schemas/%s if it is meant for them", name, importableList)
	}
}

func TestImportsFromOutsideAreFound(t *testing.T) {
	files := []string{"a.go"}
	pkgs := []pkg{
		{ImportPath: module + "/forecast", Name: "forecast", GoFiles: files},
		{ImportPath: module + "/forecast/new", Name: "new", GoFiles: files},
		{ImportPath: module + "/forecast/internals", Name: "internals", GoFiles: files},
		{ImportPath: module + "/forecast/internal/new", Name: "new", GoFiles: files},
		{ImportPath: module + "/internal", Name: "internal", GoFiles: files},
		{ImportPath: module + "/forecast/generate", Name: "main", GoFiles: files},
		{ImportPath: module + "/forecast/onlytests", Name: "onlytests"},
		{ImportPath: module + "/test/new", Name: "new", GoFiles: files},
	}
	want := []string{"forecast/new", "forecast/internals"}
	if diff := cmp.Diff(want, unlisted(pkgs, []string{"forecast"})); diff != "" {
		t.Errorf("new importable packages (-want +got):\n%s", diff)
	}
}

const importableList = "testdata/importable.txt"

// unlisted returns the packages that another module can import and that are not on the list.
// The folder test holds suites, for which no release makes a promise.
func unlisted(pkgs []pkg, listed []string) []string {
	var found []string
	for _, p := range pkgs {
		name := strings.TrimPrefix(p.ImportPath, module+"/")
		folders := strings.Split(name, "/")
		private := p.Name == "main" || len(p.GoFiles) == 0 || folders[0] == "test" || slices.Contains(folders, "internal")
		if !private && !slices.Contains(listed, name) {
			found = append(found, name)
		}
	}
	return found
}

func TestImagesAreBuiltOfTheWholeHouse(t *testing.T) {
	ignored, err := os.ReadFile("../.dockerignore")
	if err != nil {
		t.Fatal(err)
	}
	for _, room := range slices.Concat(floors...) {
		built := !slices.Contains([]string{"charts", "test"}, room)
		if strings.Contains(string(ignored), "\n!"+room+"\n") != built {
			t.Errorf(".dockerignore must let in %s: %t", room, built)
		}
	}
}

func TestViolationsAreFound(t *testing.T) {
	const trainer, gorgonia, cobra = "jobs/trainer", "gorgonia.org/gorgonia", "github.com/spf13/cobra"
	for _, tt := range []struct {
		name    string
		from    pkg
		imports []string // ours are given without the module
		deps    []string
		want    []string
	}{
		{"schemas may import the standard library", pkg{ImportPath: "schemas"}, []string{"time"}, nil, nil},
		{"schemas must import nothing of ours", pkg{ImportPath: "schemas"}, []string{"workflows"}, nil,
			[]string{"schemas must not import workflows, which is on a floor above"}},
		{"steps must not import each other", pkg{ImportPath: "jobs/inference"}, []string{"jobs", trainer}, nil,
			[]string{"jobs/inference must not import jobs/trainer"}},
		{"a rule covers the packages below", pkg{ImportPath: "jobs/inference/forward"}, []string{trainer}, nil,
			[]string{"jobs/inference/forward must not import jobs/trainer"}},
		{"a prefix ends at a slash", pkg{ImportPath: "jobsuite"}, nil, nil,
			[]string{"jobsuite has no rule in schemas/imports_test.go"}},
		{"the local submitter must not know the steps", pkg{ImportPath: "workflows/local"}, []string{"workflows", "jobs/dataset"}, nil,
			[]string{"workflows/local must not import jobs/dataset, which is on a floor above"}},
		{"a main may import anything", pkg{ImportPath: "cmd/trainer", Name: "main"}, []string{trainer, "store/artifact/s3bucket", cobra}, nil, nil},
		{"nothing may import a main's folder", pkg{ImportPath: "api"}, []string{"cmd/selfscale/internal/plot"}, nil,
			[]string{"api must not import cmd/selfscale/internal/plot, which is on a floor above"}},
		{"inference must not import Gorgonia", pkg{ImportPath: "jobs/inference"}, []string{gorgonia}, nil,
			[]string{"jobs/inference must not import gorgonia.org/gorgonia"}},
		{"not even what the trainer computes may", pkg{ImportPath: "forecast/network"}, []string{gorgonia}, nil,
			[]string{"forecast/network must not import gorgonia.org/gorgonia"}},
		{"what fits the network may", pkg{ImportPath: "forecast/fit"}, []string{gorgonia}, nil, nil},
		{"a library's own packages count as the library", pkg{ImportPath: "store/artifact"}, []string{"github.com/minio/minio-go/v7/pkg/credentials"}, nil,
			[]string{"store/artifact must not import github.com/minio/minio-go/v7/pkg/credentials"}},
		{"inference must not even link Gorgonia", pkg{ImportPath: "cmd/inference", Name: "main"}, nil, []string{"gorgonia.org/gorgonia/ops/nn"},
			[]string{"cmd/inference must not link gorgonia.org/gorgonia/ops/nn"}},
		{"a step must not link what is larger than itself", pkg{ImportPath: "cmd/collector", Name: "main"}, nil, []string{"k8s.io/client-go/rest", "k8s.io/client-go/kubernetes/scheme"},
			[]string{"cmd/collector must not link k8s.io/client-go/kubernetes/scheme"}},
		{"the trainer may link it", pkg{ImportPath: "cmd/trainer", Name: "main"}, nil, []string{gorgonia}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := tt.from
			p.ImportPath = module + "/" + p.ImportPath
			for _, path := range tt.imports {
				if !strings.Contains(path, ".") && path != "time" {
					path = module + "/" + path
				}
				p.Imports = append(p.Imports, path)
			}
			p.Deps = tt.deps
			if diff := cmp.Diff(tt.want, violations([]pkg{p})); diff != "" {
				t.Errorf("violations (-want +got):\n%s", diff)
			}
		})
	}
}

// violations returns one sentence for each arrow that points the wrong way.
func violations(pkgs []pkg) []string {
	var found []string
	for _, p := range pkgs {
		from := strings.TrimPrefix(p.ImportPath, module+"/")
		allowed, ok := rule(from)
		if !ok {
			found = append(found, from+" has no rule in schemas/imports_test.go")
			continue
		}
		for _, path := range p.Imports {
			if to, isOurs := strings.CutPrefix(path, module+"/"); isOurs {
				if floor(to) < floor(from) {
					found = append(found, fmt.Sprintf("%s must not import %s, which is on a floor above", from, to))
				} else if !matchesAny(allowed, to) && !sameInternal(from, to) {
					found = append(found, fmt.Sprintf("%s must not import %s", from, to))
				}
			} else if users, isHeavy := owner(heavy, path); isHeavy && !matchesAny(users, from) {
				found = append(found, fmt.Sprintf("%s must not import %s", from, path))
			}
		}
		if p.Name != "main" || !strings.HasPrefix(from, "cmd/") {
			continue
		}
		for _, path := range p.Deps {
			if users, isHeavy := owner(linked, path); isHeavy && !matchesAny(users, from) {
				found = append(found, fmt.Sprintf("%s must not link %s", from, path))
			}
		}
	}
	return found
}

// rule returns what a package may import, by the longest prefix in ours.
func rule(from string) ([]string, bool) {
	for p := from; p != "."; p = path.Dir(p) {
		if allowed, ok := ours[p]; ok {
			return allowed, true
		}
	}
	return nil, false
}

// floor returns how many floors a package lies below the top of the house. A package
// outside of all rooms lies below the house, so that it may import nothing.
func floor(pkg string) int {
	room, _, _ := strings.Cut(pkg, "/")
	for i, rooms := range floors {
		if slices.Contains(rooms, room) {
			return i
		}
	}
	return len(floors)
}

// owner returns the entry of a table whose library a path belongs to, of several
// the one with the longest name.
func owner(table map[string][]string, path string) ([]string, bool) {
	longest := ""
	for library := range table {
		if strings.HasPrefix(path+"/", library) && len(library) > len(longest) {
			longest = library
		}
	}
	return table[longest], longest != ""
}

func matchesAny(patterns []string, path string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		tree, ok := strings.CutSuffix(pattern, "...")
		return pattern == path || ok && strings.HasPrefix(path+"/", tree)
	})
}

// sameInternal reports whether to lies in an internal folder that belongs to
// from's tree.
func sameInternal(from, to string) bool {
	tree, _, ok := strings.Cut(to, "/internal/")
	return ok && strings.HasPrefix(from+"/", tree+"/")
}

// list returns our packages.
func list(t *testing.T) []pkg {
	t.Helper()
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("the go command is not there to list packages")
	}
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Name,GoFiles,Imports,Deps,Standard", module+"/...")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, stderr.String())
	}
	var pkgs []pkg
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p pkg
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		pkgs = append(pkgs, p)
	}
	if len(pkgs) < 5 {
		t.Fatalf("go list found %d packages, want the whole module", len(pkgs))
	}
	return pkgs
}
