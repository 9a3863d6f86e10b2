//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// holdsIfRecorded is [release.holds] for facts that the releases before 0.3.0 have not recorded.
func (r release) holdsIfRecorded(t *testing.T, name string, today facts) {
	t.Helper()
	if slices.Contains([]string{"61a0cbe", "2017ea0", "0.2.0", "0.2.1"}, filepath.Base(string(r))) {
		t.Skipf("%s is recorded since 0.3.0", name)
	}
	r.holds(t, name, today)
}

// shapes describes numbers by their size, and other values by the first one. Any quantity is as good as another.
func shapes(values []any) string {
	if text, ok := values[0].(string); ok {
		return regexp.MustCompile(`^[0-9.]+[a-zA-Z]*$`).ReplaceAllString(text, "a quantity")
	}
	return roughly(values)
}

// addManifests adds the objects of a YAML or JSON file, and the operations of a JSON patch.
func (f facts) addManifests(t *testing.T, name string, text []byte) {
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		data := must(yaml.YAMLToJSON([]byte(document)))
		var operations []struct {
			Op, Path string
			Value    json.RawMessage
		}
		if json.Unmarshal(data, &operations) != nil {
			f.add(t, name, data, shapes)
			continue
		}
		for _, o := range operations {
			f[name+" "+o.Op+" "+o.Path] = anything
			f.add(t, name+" "+o.Op+" "+o.Path, o.Value, shapes)
		}
	}
}

// writeIdleUsage adds a workload whose pods are far too large to usage.csv, with the columns that a smaller size needs.
func writeIdleUsage(t *testing.T, dir string, days int) {
	path := filepath.Join(dir, "usage.csv")
	header, rows, _ := strings.Cut(string(must(os.ReadFile(path))), "\n")
	b := []byte(header + ",memory_peak,oom_kills\n" + strings.ReplaceAll(rows, "\n", ",,\n"))
	for minute := range days * 24 * 60 {
		b = fmt.Appendf(b, "%s,store,shop,idle,0.2,%d,2,1,%d,%d,0\n", origin.Add(time.Duration(minute)*time.Minute).Format(time.RFC3339), 1<<30, 2<<30, 600<<20)
	}
	check(t, os.WriteFile(path, b, 0o666))
}

// Scripts apply these files by their names, and must know which kind of patch they have.
func TestFilesThatAReportWrites(t *testing.T) {
	f, dir := facts{}, t.TempDir()
	writeUsage(t, dir, 10)
	writeIdleUsage(t, dir, 10)
	// The first gets a policy, the second a lower minimum, and the third smaller pods.
	manifests := workload + "---" + strings.NewReplacer("cart", "web", "minReplicas: 2", "minReplicas: 30").Replace(workload) +
		"---" + strings.NewReplacer("cart", "idle", "250m", "1000m", "128Mi", "2048Mi").Replace(workload)
	check(t, os.WriteFile(filepath.Join(dir, "manifests.yaml"), []byte(manifests), 0o666))
	run(t, dir, "selfscale report --history usage.csv --hpa manifests.yaml --write written")
	written := os.DirFS(filepath.Join(dir, "written"))
	check(t, fs.WalkDir(written, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		name := "selfscale report writes " + path
		text := must(fs.ReadFile(written, path))
		f[name] = anything
		if path == ".selfscale.json" { // which only selfscale reads
			return nil
		}
		if ext := filepath.Ext(path); ext == ".yaml" || ext == ".json" {
			f.addManifests(t, name, text)
		}
		for _, kind := range regexp.MustCompile(`--type \w+`).FindAll(text, -1) {
			f[name+" for kubectl patch "+string(kind)] = anything
		}
		return nil
	}))
	eachRelease(t, func(t *testing.T, r release) { r.holdsIfRecorded(t, "written", f) })
}

// A further field in the spec is a break, too: it would override the defaults.
func TestGeneratedPolicies(t *testing.T) {
	dir, cluster := t.TempDir(), clustertest.New(t, clustertest.Kinds()...)
	cluster.Load("kubectl", workload+"---"+strings.NewReplacer("cart", "web", "shop", "Front_End").Replace(workload))
	check(t, os.WriteFile(filepath.Join(dir, "kubeconfig"), []byte(cluster.Kubeconfig()), 0o600))
	serve(t, command(t, dir, "selfscale serve --data store --kubeconfig kubeconfig --namespace self-scaling"))
	for limit := time.Now().Add(3 * time.Minute); len(cluster.List(v1alpha1.Resource)) < 2; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatal("the two groups have got no policies")
		}
	}
	f := facts{}
	for _, p := range cluster.List(v1alpha1.Resource) {
		name := "generated policy " + p.GetNamespace() + "/" + p.GetName()
		spec := p.Object["spec"].(map[string]any)
		f[name+" fields"] = fmt.Sprint(slices.Sorted(maps.Keys(spec)))
		f.add(t, name, must(json.Marshal(map[string]any{"spec": spec, "annotations": p.GetAnnotations(), "labels": p.GetLabels()})), exactly)
	}
	eachRelease(t, func(t *testing.T, r release) { r.holdsIfRecorded(t, "generated", f) })
}
