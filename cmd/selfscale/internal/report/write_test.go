package report

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestAPatchSaysHowItIsApplied(t *testing.T) {
	w := &Workload{Namespace: "shop", Name: "web", Autoscaler: "HorizontalPodAutoscaler/scaler", of: &workload{CPUField: "/spec/metrics/1/resource/target/averageUtilization"}}
	if got := w.patches("advice"); len(got) > 0 {
		t.Errorf("without advice the patches are %v", got)
	}
	w.Advice = Advice{Text: "target 80 %", CPUPercent: 80, MinReplicas: 4, StabilizationSeconds: 900}
	got := w.patches("advice")
	want := map[string]any{
		"patches/shop/web.yaml": map[string]any{"spec": map[string]any{
			"minReplicas": 4., "behavior": map[string]any{"scaleDown": map[string]any{"stabilizationWindowSeconds": 900.}},
		}},
		"patches/shop/web-target.yaml": []any{map[string]any{"op": "replace", "path": w.of.CPUField, "value": 80.}},
	}
	parsed := map[string]any{}
	for name, text := range got {
		var v any
		if err := yaml.UnmarshalStrict([]byte(text), &v); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, text)
		}
		parsed[name] = v
		how := map[bool]string{true: "json", false: "merge"}[strings.Contains(name, "target")]
		if command := "# kubectl patch horizontalpodautoscaler scaler -n shop --type " + how + " --patch-file advice/" + name + "\n"; !strings.Contains(text, command) {
			t.Errorf("%s lacks %s:\n%s", name, command, text)
		}
	}
	if diff := cmp.Diff(want, parsed); diff != "" {
		t.Errorf("patches (-want +got):\n%s", diff)
	}
}

func TestAPatchOfAScaledObjectHasItsOwnFields(t *testing.T) {
	w := &Workload{Namespace: "shop", Name: "web", Autoscaler: "ScaledObject/web", of: &workload{}, Advice: Advice{CPUPercent: 80, MinReplicas: 4}}
	got := w.patches(".")
	if text := got["patches/shop/web.yaml"]; !strings.Contains(text, "minReplicaCount: 4\n") {
		t.Errorf("the patch is\n%s", text)
	}
	if text := got["patches/shop/web-target.yaml"]; !strings.Contains(text, `path: /spec/triggers/0/metadata/value, value: "80"`) || !strings.Contains(text, "change the 0") {
		t.Errorf("the patch of the target is\n%s", text)
	}
}

func TestATargetInCoresStaysInCores(t *testing.T) {
	for manifest, want := range map[string]string{
		`{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: {name: web}, spec: {scaleTargetRef: {name: web},
			triggers: [{type: cpu, metricType: AverageValue, metadata: {value: 350m}}]}}`: `path: /spec/triggers/0/metadata/value, value: "400m"}`,
		`{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9,
			metrics: [{type: Resource, resource: {name: cpu, target: {type: AverageValue, averageValue: 350m}}}]}}`: `path: /spec/metrics/0/resource/target/averageValue, value: 400m}`,
	} {
		var o unstructured.Unstructured
		if err := yaml.Unmarshal([]byte(strings.ReplaceAll(manifest, "\t", " ")), &o); err != nil {
			t.Fatal(err)
		}
		scalers, of := cluster.NewAutoscalers(), &workload{Requests: schemas.Requests{schemas.CPU: .5}}
		if o.GetKind() == "ScaledObject" {
			scalers.Add(cluster.ScaledObjectResource, &o)
		} else {
			scalers.Add(cluster.HPAResource, &o)
		}
		of.scaledBy(scalers.Describe(scalers.Targets()[0], of.Requests))
		w := &Workload{Name: "web", Autoscaler: of.Autoscaler, of: of, Advice: Advice{CPUPercent: 80}}
		if text := w.patches(".")["patches/web-target.yaml"]; !strings.Contains(text, want) {
			t.Errorf("the patch is\n%s\nwant %s", text, want)
		}
	}
}

func TestWhatNeedsFloorsIsBorrowed(t *testing.T) {
	capacity, folder := int32(150), filepath.Join(t.TempDir(), "out")
	r := Report{Workloads: []Workload{{
		Namespace: "shop", Name: "web", Autoscaler: "HorizontalPodAutoscaler/web",
		of:     &workload{ID: schemas.ComponentID{Namespace: "shop", Service: "store", Component: "web"}, capacity: &capacity},
		Advice: Advice{SelfScaling: true, Apply: true, CPUPercent: 80, StabilizationSeconds: 60},
	}}}
	if policies, patches, err := r.writeFiles(folder, "balanced"); policies != 1 || patches != 0 || err != nil {
		t.Fatalf("%d policies and %d patches, %v; want a policy alone", policies, patches, err)
	}
	data, err := os.ReadFile(filepath.Join(folder, "policies", "shop", "store.yaml"))
	if text := string(data); err != nil || !strings.Contains(text, "tuning: apply") || !strings.Contains(text, "peakUtilization: 150") {
		t.Errorf("the policy is %s, %v; want tuning: apply and the stated capacity", text, err)
	}
}
