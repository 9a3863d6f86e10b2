package report_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
)

func TestAPinnedAutoscalerStaysPinned(t *testing.T) {
	scaler := strings.Replace(hpaOn(6, onCPU), "maxReplicas: 30", "maxReplicas: 6", 1)
	w := write(t, idlePods(t, sizes, always("2,4Gi,1Gi,0")), deployment(app), scaler)
	w.wantPatched(t, scaler, `"maxReplicas":6,`)
	w.wantPatched(t, scaler, `"minReplicas":6,`)
}

func TestAMinimumStaysAboveADisruptionBudget(t *testing.T) {
	const guaranteed = `{name: app, resources: {limits: {cpu: "2", memory: 4Gi}}}` // which keeps its size
	for spec, want := range map[string]int32{
		"minAvailable: 8, selector: {matchLabels: {app.kubernetes.io/name: atlas}}": 9,
		"minAvailable: 80%, selector: {}":                                           5,
		"minAvailable: 8, selector: {matchLabels: {app.kubernetes.io/name: other}}": 3,
		"maxUnavailable: 1, selector: {}":                                           3,
	} {
		budget := "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: maps}, spec: {" + spec + "}}"
		w := write(t, idlePods(t, sizes, always("2,4Gi,3Gi,0")), deployment(guaranteed), hpaOn(12, onCPU), budget)
		if w.Advice.MinReplicas != want {
			t.Errorf("with %s, the advice is to %s, want a minimum of %d", spec, w.Advice.Text, want)
		}
	}
}

func TestAPatchNamesTheGroupOfACustomKindAndFollowsAWorkloadRef(t *testing.T) {
	o := idlePods(t, sizes, always("2,4Gi,1Gi,0"))
	custom := strings.Replace(deployment(app), `"2"`, "2000m", 1) // which an API server leaves as it is
	kruise := strings.NewReplacer("apps/v1", "apps.kruise.io/v1beta1", "Deployment", "StatefulSet")
	if text := write(t, o, kruise.Replace(custom), kruise.Replace(hpaOn(3, onCPU))).files["sizes/maps/web-2-pods.yaml"]; !strings.Contains(text, "kubectl patch statefulset.apps.kruise.io web") || !strings.Contains(text, "2000m") {
		t.Errorf("the patch is\n%s", text)
	}
	template := strings.Replace(deployment(app), "name: web", "name: template", 1)
	rollout := "{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web, namespace: maps}, spec: {workloadRef: {apiVersion: apps/v1, kind: Deployment, name: template}}}"
	w := write(t, o, template, rollout, strings.NewReplacer("apps/v1", "argoproj.io/v1alpha1", "Deployment", "Rollout").Replace(hpaOn(3, onCPU)))
	w.wantPatched(t, template, `"requests":{"cpu":"1","memory":"2Gi"}`)
}

func TestThePatchesForGitFitAnOldVersionOfAnHPA(t *testing.T) {
	const old = "{apiVersion: autoscaling/%s, kind: HorizontalPodAutoscaler, metadata: {name: scaler, namespace: maps}, " +
		"spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 3, maxReplicas: 30, %s}}"
	o := idlePods(t, sizes, always("2,4Gi,1Gi,0"))
	scaler := fmt.Sprintf(old, "v1", "targetCPUUtilizationPercentage: 70")
	w := write(t, o, deployment(app), scaler)
	if got, err := patch(scaler, w.files["kustomize/sizes/maps/web-1-autoscaler.json"]); err != nil || !strings.Contains(got, `"maxReplicas":60`) {
		t.Errorf("%v, the patched manifest is %s", err, got)
	}
}

func TestAPolicySetsNothingForOtherWorkloads(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDays(t, "time,cpu,cpu_request", func(at int, busy float64) string { return fmt.Sprintf("%d,%.3f,0.5", at, busy) })
	o.Budget = ptr.To[int32](40)
	text := write(t, o, hpaOn(2, onCPU)).files["policies/maps/web.yaml"]
	if _, spec, _ := strings.Cut(text, "spec:\n"); !strings.HasPrefix(spec, "  components:\n  - budget: 40\n") || strings.Contains(spec, "\n  mode:") {
		t.Errorf("the policy is\n%s", text)
	}
}

func TestTheTotalForTuningKeepsTheMinimum(t *testing.T) {
	w := write(t, idlePods(t, sizes, always("2,4Gi,3Gi,0")), deployment(`{name: app, resources: {limits: {cpu: "2", memory: 4Gi}}}`), hpaOn(12, onCPU))
	if w.Applied.ReplicaHours != w.Today.ReplicaHours || w.Recommended.ReplicaHours != w.Today.ReplicaHours/4 {
		t.Errorf("the figures are %+v; want all 12 pods with tuning: apply, and 3 as recommended", w.Outcomes)
	}
}
