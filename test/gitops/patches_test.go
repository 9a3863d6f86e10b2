//go:build gitops

package gitops

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

var generated = flag.Int("patched", 16, "number of generated workloads whose patches are tried")

// sized is a generated workload. Its container app is measured.
type sized struct {
	name, manifests, rows string
	peak                  int64 // bytes
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// newSized returns a workload with one to three containers, perhaps a native or an injected sidecar, any
// QoS class, and quantities in any spelling.
func newSized(seed int) sized {
	r := rand.New(rand.NewPCG(uint64(seed), 38))
	w := sized{name: fmt.Sprint("w", seed)}
	milli, bytes := oneOf(r, 250, 500, 1000, 1500, 2000), oneOf[int64](r, 512<<20, 1<<30, 1536<<20, 4<<30, 1e9, 15e8)
	cpu := func(m int) string {
		return oneOf(r, fmt.Sprintf("%dm", m), fmt.Sprint(float64(m)/1000), fmt.Sprintf(`"%.3f"`, float64(m)/1000))
	}
	memory := func(b int64) string {
		if b%1e6 == 0 {
			return oneOf(r, fmt.Sprint(b), fmt.Sprintf("%dM", b/1e6), fmt.Sprintf("%gG", float64(b)/1e9), fmt.Sprintf(`"%de6"`, b/1e6))
		}
		return oneOf(r, fmt.Sprint(b), fmt.Sprintf("%dKi", b>>10), fmt.Sprintf("%dMi", b>>20), fmt.Sprintf("%gGi", float64(b)/(1<<30)))
	}
	class, most := r.IntN(6), 1.
	resources := func() string {
		list := func(times int) string {
			return fmt.Sprintf("{cpu: %s, memory: %s}", cpu(times*milli), memory(int64(times)*bytes))
		}
		return []string{
			"{}", // BestEffort
			"{requests: " + list(1) + ", limits: " + list(1) + "}", "{limits: " + list(1) + "}", // Guaranteed
			"{requests: " + list(1) + ", limits: {memory: " + memory(bytes) + ", ephemeral-storage: 1024Mi}}",
			"{requests: " + list(1) + ", limits: " + list(2) + "}", "{requests: " + list(1) + "}",
		}[class]
	}
	if class >= 4 {
		most = 2
	}
	w.peak = int64(float64(bytes) * most * (.05 + .93*r.Float64()))
	containers := []string{"app", "proxy", "logs"}[:1+r.IntN(3)]
	r.Shuffle(len(containers), func(i, k int) { containers[i], containers[k] = containers[k], containers[i] })
	var specs []string
	for _, name := range containers {
		specs = append(specs, fmt.Sprintf("{name: %s, image: none, resources: %s}", name, resources()))
	}
	native := oneOf(r, "", "", "initContainers: [{name: mesh, image: none, restartPolicy: Always, resources: "+resources()+"}], ")
	kind, scaler := oneOf(r, "Deployment", "StatefulSet"), ""
	least, percent, ofContainer := oneOf(r, 1, 3, 9), oneOf(r, 50, 70, 80), r.IntN(4) < len(containers)
	target := fmt.Sprintf("scaleTargetRef: {apiVersion: apps/v1, kind: %s, name: %s}", kind, w.name)
	if r.IntN(3) == 0 {
		scaler = fmt.Sprintf("apiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {name: %s}\nspec: {%s, minReplicaCount: %d, %striggers: [{type: cpu, metricType: Utilization, metadata: {value: '%d'%s}}]}",
			w.name, target, least, oneOf(r, "", "maxReplicaCount: 40, "), percent, map[bool]string{true: ", containerName: app"}[ofContainer])
	} else {
		goal := oneOf(r, fmt.Sprintf("{type: Utilization, averageUtilization: %d}", percent), fmt.Sprintf("{type: Utilization, averageUtilization: %d}", percent), "{type: AverageValue, averageValue: "+cpu(milli*7/10)+"}")
		metric := "{type: Resource, resource: {name: cpu, target: " + goal + "}}"
		if ofContainer {
			metric = "{type: ContainerResource, containerResource: {name: cpu, container: app, target: " + goal + "}}"
		}
		version, rest := "v2", "metrics: ["+metric+"]"+oneOf(r, "", "", ", behavior: {scaleUp: {stabilizationWindowSeconds: 30}}", ", behavior: {scaleDown: {policies: [{type: Pods, value: 4, periodSeconds: 60}]}}")
		if !ofContainer && r.IntN(4) == 0 {
			version, rest = "v1", fmt.Sprint("targetCPUUtilizationPercentage: ", percent)
		}
		if least > 1 { // 1 is the default
			rest += fmt.Sprint(", minReplicas: ", least)
		}
		scaler = fmt.Sprintf("apiVersion: autoscaling/%s\nkind: HorizontalPodAutoscaler\nmetadata: {name: %s}\nspec: {%s, maxReplicas: 40, %s}", version, w.name, target, rest)
	}
	w.manifests = fmt.Sprintf("apiVersion: apps/v1\nkind: %s\nmetadata: {name: %s}\nspec: {selector: {matchLabels: {app: %[2]s}}, template: {metadata: {labels: {app: %[2]s}}, spec: {%scontainers: [%s]}}}\n---\n%s\n---\n",
		kind, w.name, native, strings.Join(specs, ", "), scaler)
	if class == 0 {
		milli, bytes = 0, 0
	}
	var rows strings.Builder
	busy, kills := oneOf(r, .1, .3, 2)*float64(max(milli, 100))/1000, oneOf(r, "0", "0", "0", "1", "")
	for hour := range 9 * 24 {
		cores := busy * (1 + float64(min(hour%24, 24-hour%24))/4)
		for _, name := range append(containers[:len(containers):len(containers)], "injected") {
			fmt.Fprintf(&rows, "%d,sizes,%s,%s,%.4f,%dm,%d,%d,%s\n", 1775433600+3600*hour, w.name, name, cores, milli, bytes, w.peak, kills)
		}
	}
	w.rows = rows.String()
	return w
}

// oversized returns a workload that only smaller pods make cheaper, so that it gets two patches.
func oversized() sized {
	w := sized{name: "large", peak: 900 << 20}
	w.manifests = `apiVersion: apps/v1
kind: Deployment
metadata: {name: large}
spec: {selector: {matchLabels: {app: large}}, template: {metadata: {labels: {app: large}}, spec: {containers: [{name: app, image: none, resources: {requests: {cpu: 2000m, memory: 1Gi}}}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: large}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: large}, minReplicas: 3, maxReplicas: 40, metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]}
---
`
	for hour := range 9 * 24 {
		w.rows += fmt.Sprintf("%d,sizes,large,app,0.3,2000m,%d,%d,0\n", 1775433600+3600*hour, 1<<30, w.peak)
	}
	return w
}

var (
	patchCommand = regexp.MustCompile(`(?m)^# kubectl patch (\w+) (\w+) -n sizes --type json `)
	patchable    = map[string]schema.GroupVersionResource{
		"deployment": cluster.Deployments, "statefulset": cluster.StatefulSets, "horizontalpodautoscaler": cluster.HPAResource, "scaledobject": cluster.ScaledObjectResource,
	}
)

// The report reads the manifests as people write them, and then as the API server returns them. Each
// patch must pass a dry run, change only the measured container, and leave it more memory than its peak.
func TestEachWrittenPatchApplies(t *testing.T) {
	program := cmp.Or(*selfscale, filepath.Join(folder, "selfscale"))
	if *selfscale == "" {
		check(t, do("", "go", "-C", "../..", "build", "-o", program, "./cmd/selfscale"))
	}
	peaks, manifests, rows := map[string]int64{}, "", []string{"time,namespace,workload,container,cpu,cpu_request,memory_request,memory_peak,oom_kills\n"}
	all := []sized{oversized()}
	for seed := range *generated {
		all = append(all, newSized(seed))
	}
	for _, w := range all {
		peaks[w.name], manifests, rows = w.peak, manifests+w.manifests, append(rows, w.rows)
	}
	check(t, do("", "kubectl", "create", "namespace", "sizes"))
	check(t, do(manifests, "kubectl", "create", "--validate=false", "--namespace=sizes", "--filename=-"))
	usage, advice := file("sizes.csv", strings.Join(rows, "")), ""
	for i, objects := range []string{must(run("", "kubectl", "get", "deployments,statefulsets,hpa,scaledobjects", "--namespace=sizes", "--output=yaml")), manifests} {
		advice = filepath.Join(folder, fmt.Sprint("advice", i))
		check(t, do("", program, "report", "--history", usage, "--file-label=container=app", "--hpa", file("objects.yaml", objects), "--write", advice))
		kinds := map[string]int{}
		for _, name := range must(filepath.Glob(advice + "/[ps][ai]*/sizes/*.yaml")) {
			text := must(os.ReadFile(name))
			command := patchCommand.FindStringSubmatch(string(text))
			of := client.Dynamic.Resource(patchable[command[1]]).Namespace("sizes")
			after, err := of.Patch(t.Context(), command[2], types.JSONPatchType, must(yaml.ToJSON(text)), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
			if err == nil && strings.HasSuffix(name, "-pods.yaml") {
				err = onlyResized(must(of.Get(t.Context(), command[2], metav1.GetOptions{})), after, peaks[command[2]])
			}
			if err != nil {
				t.Errorf("%v\n%s", err, text)
			}
			kinds[command[1]]++
		}
		if len(kinds) < len(patchable) {
			t.Errorf("the patches are %v, want some of each kind", kinds)
		}
		t.Logf("FIGURE %d workloads from %s: patches %v", *generated, []string{"the API server", "manifests"}[i], kinds)
	}
	appliesWholeOrNotAtAll(t, advice)
}

// onlyResized checks what a patch has made of a workload.
func onlyResized(before, after *unstructured.Unstructured, peak int64) error {
	containers := func(o *unstructured.Unstructured) []any {
		list, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
		return list
	}
	amount := func(c any, list, name string) int64 {
		text, _, _ := unstructured.NestedString(c.(map[string]any), "resources", list, name)
		q := resource.MustParse(cmp.Or(text, "0"))
		return q.MilliValue()
	}
	request := func(c any, name string) int64 { return cmp.Or(amount(c, "requests", name), amount(c, "limits", name)) }
	guaranteed := func(c any) bool {
		return request(c, "cpu") == amount(c, "limits", "cpu") && request(c, "memory") == amount(c, "limits", "memory")
	}
	old := containers(before)
	for i, c := range containers(after) {
		switch {
		case c.(map[string]any)["name"] != "app":
			if fmt.Sprint(c) != fmt.Sprint(old[i]) {
				return fmt.Errorf("another container has become %v", c)
			}
		case request(c, "memory") < 1000*peak:
			return fmt.Errorf("%v has less memory than its peak of %d bytes", c, peak)
		case guaranteed(c) != guaranteed(old[i]):
			return fmt.Errorf("%v has another QoS class than %v", c, old[i])
		}
	}
	return nil
}

// appliesWholeOrNotAtAll runs the script of a workload with two patches: after its pods were changed, while
// they change, and as it was.
func appliesWholeOrNotAtAll(t *testing.T, advice string) {
	pairs := must(filepath.Glob(advice + "/sizes/sizes/*-1-autoscaler.yaml"))
	if len(pairs) == 0 {
		t.Fatal("no workload has two patches")
	}
	var objects []string
	for _, name := range []string{pairs[0], strings.Replace(pairs[0], "1-autoscaler", "2-pods", 1)} {
		command := patchCommand.FindSubmatch(must(os.ReadFile(name)))
		objects = append(objects, string(bytes.Join(command[1:], []byte("/"))))
	}
	spec := func(object string) string {
		return must(run("", "kubectl", "get", object, "--namespace=sizes", "--output=jsonpath={.spec}"))
	}
	script := advice + "/apply/sizes/" + filepath.Base(objects[0]) + ".sh"
	before, whole := []string{spec(objects[0]), spec(objects[1])}, must(run("", "kubectl", "get", objects[1], "--namespace=sizes", "--output=json"))
	release := []string{"kubectl", "set", "resources", objects[1], "--namespace=sizes", "--containers=app", "--requests=hugepages-2Mi=2Mi", "--limits=hugepages-2Mi=2Mi"}
	// This kubectl lets the release come between the dry runs and the patch of the pods.
	racing := file("racing/kubectl", fmt.Sprintf("#!/bin/sh\nPATH=${PATH#*:}\ncase \"$*\" in *--dry-run*) ;; *2-pods*) %s ;; esac\nexec kubectl \"$@\"\n", strings.Join(release, " ")))
	check(t, os.Chmod(racing, 0o700))
	for _, path := range []string{filepath.Dir(racing) + ":" + os.Getenv("PATH"), os.Getenv("PATH")} {
		if err := do("", "env", "PATH="+path, "sh", script); err == nil || spec(objects[0]) != before[0] {
			t.Errorf("beside another release, the script gives %v and leaves %s, want an error and %s", err, spec(objects[0]), before[0])
		}
	}
	check(t, do(regexp.MustCompile(`"resourceVersion": "\d+"`).ReplaceAllString(whole, `"resourceVersion": ""`), "kubectl", "replace", "--filename=-"))
	check(t, do("", "sh", script))
	if after := []string{spec(objects[0]), spec(objects[1])}; slices.Contains(before, after[0]) || slices.Contains(before, after[1]) {
		t.Errorf("the script leaves %v", after)
	}
}
