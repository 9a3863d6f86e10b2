package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

func manifestOf(version, metadata, spec string) string {
	return fmt.Sprintf("apiVersion: autoscaling/%s\nkind: HorizontalPodAutoscaler\nmetadata: {%s}\nspec: {scaleTargetRef: {kind: Deployment, name: api}, maxReplicas: 9, %s}\n", version, metadata, spec)
}

func inUTF16(text string) string {
	out, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	return out
}

const ofApp = "{type: ContainerResource, containerResource: {name: cpu, container: app, target: {type: Utilization, averageUtilization: 55}}}"

// Pods request 4 cores.
var manifestCases = []struct{ name, text, want string }{
	{"v1", manifestOf("v1", "name: a", "minReplicas: 3, targetCPUUtilizationPercentage: 55"), "HorizontalPodAutoscaler/a 3-9 map[cpu:0.55]"},
	{"v1 with annotations", manifestOf("v1", `name: a, annotations: {autoscaling.alpha.kubernetes.io/metrics: '[{"type":"Pods","pods":{"metricName":"hits","targetAverageValue":"5"}}]', `+
		`autoscaling.alpha.kubernetes.io/behavior: '{"ScaleDown":{"StabilizationWindowSeconds":30}}'}`, ""), `map[] hits{"scaleDown":{"stabilizationWindowSeconds":30}}`},
	{"v2beta1", manifestOf("v2beta1", "name: a", "metrics: [{type: Resource, resource: {name: memory, targetAverageUtilization: 55}}]"), "map[memory:0.55]"},
	{"the default metric", manifestOf("v2", "name: a", ""), "1-9 map[cpu:0.8]"},
	{"an amount", manifestOf("v2", "name: a", "metrics: [{type: Resource, resource: {name: cpu, target: {type: AverageValue, averageValue: 1}}}]"), "map[cpu:0.25]"},
	{"a container", manifestOf("v2", "name: a", "metrics: ["+ofApp+"]"), "map[cpu:0.55] app"},
	{"two containers", manifestOf("v2", "name: a", "metrics: ["+ofApp+","+strings.Replace(ofApp, "app", "mesh", 1)+"]"), "map[] it also scales on container mesh"},
	{"of KEDA", manifestOf("v2", "name: keda-hpa-a", ""), "ScaledObject/a"},
	{"of an operator", manifestOf("v2", "name: a, ownerReferences: [{kind: Gateway, name: g, controller: true}]", ""), "Gateway/g"},
	{"a ScaledObject", "kind: ScaledObject\nmetadata: {name: a}\nspec: {scaleTargetRef: {name: api}, triggers: [{type: cpu, metricType: Utilization, metadata: {value: '55'}}]}", "ScaledObject/a 0-100 map[cpu:0.55]"},
	{"UTF-16", inUTF16("# none\n---\n" + manifestOf("v2", "name: a", "")), "map[cpu:0.8] []"},
	{"a list", `{"kind":"HorizontalPodAutoscalerList","items":[{"metadata":{"name":"a"},"spec":{"scaleTargetRef":{"name":"api"},"maxReplicas":4}}]}`, "/a 1-4"},
	{"beside a broken document", "a: [\n---\n" + manifestOf("v2", "name: a", ""), "map[cpu:0.8] [must have Kubernetes objects in YAML or JSON: document 1"},
	{"two of one workload", manifestOf("v2", "name: a", "") + "---\n" + manifestOf("v2", "name: b", ""), "it has several autoscalers"},
	{"a path for a name", manifestOf("v2", "name: a, namespace: ../b", ""), `a name must be letters, digits, '-' and '.', but is "../b"`},
	{"crossed bounds", manifestOf("v2", "name: a", "minReplicas: 12"), "must be at least 12, but are 9"},
}

func TestManifestsAreReadAsAServerWould(t *testing.T) {
	for _, tt := range manifestCases {
		all, skipped, err := cluster.ReadManifests(strings.NewReader(tt.text))
		if err != nil {
			t.Fatal(tt.name, err)
		}
		got := ""
		for _, target := range all.Targets() {
			d := all.Describe(target, schemas.Requests{schemas.CPU: 4})
			got += fmt.Sprintf("%s/%s %d-%d %v %s%s", d.Kind, d.Name, d.MinReplicas, d.MaxReplicas, d.Utilization, d.Container+d.Keeper+d.Left+d.MetricName(), string(d.Behavior))
		}
		if got += fmt.Sprint(skipped); !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
	if _, _, err := cluster.ReadManifests(strings.NewReader(strings.Repeat(" ", cluster.MaxManifests+1))); !strings.Contains(fmt.Sprint(err), "at most 64 MiB") {
		t.Errorf("error %v, want the limit", err)
	}
}

func FuzzReadManifests(f *testing.F) {
	for _, tt := range manifestCases {
		f.Add(tt.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		all, _, err := cluster.ReadManifests(strings.NewReader(text))
		if err != nil {
			return
		}
		for _, target := range all.Targets() {
			d := all.Describe(target, schemas.Requests{schemas.CPU: 1})
			if d.MaxReplicas < max(1, d.MinReplicas) || strings.ContainsAny(d.Name+target.Name+target.Namespace, " /;'\"$=<\n") {
				t.Errorf("%+v of %+v is admitted", d, target)
			}
		}
	})
}
