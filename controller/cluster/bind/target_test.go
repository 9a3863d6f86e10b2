package bind_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// utilization returns the target CPU utilization in the user's autoscaler.
func (f *fixture) utilization() int32 {
	f.t.Helper()
	a := cluster.Autoscaler{Resource: cluster.HPAResource, Object: f.server.Get("horizontalpodautoscalers", "default", "web")}
	target, ok := a.LiveTarget()
	if !ok {
		f.t.Fatal("there is no target")
	}
	return target
}

func manifest(target string) string {
	return strings.Replace(userHPA, "averageUtilization: 60", "averageUtilization: "+target, 1)
}

// A deployment succeeds while self-scaling has set the target. The target is set again, and a
// release restores that of the last deployment.
func TestADeploymentUnderATarget(t *testing.T) {
	for _, tt := range []struct {
		name, manager, own string // the target in the manifest that is deployed
		under, after       int32
	}{
		{"of the same manifest", "helm", "60", 80, 60},
		{"of the same manifest by somebody else", "ci", "60", 80, 60},
		{"of another target", "helm", "75", 80, 75},
		{"of the very target, which is an echo", "helm", "80", 80, 60},
		{"of a higher one", "helm", "90", 90, 90},
	} {
		for name, floor := range map[string]int32{"with a floor": 5, "without a floor": 1} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				f := start(t, workload("Deployment", both))
				f.target = .8
				f.mustApply("helm", userHPA)
				f.mustBind(floor, now)
				if got := f.utilization(); got != 80 {
					t.Fatalf("the target is %d, want 80", got)
				}
				f.mustApply(tt.manager, manifest(tt.own))
				f.reconcile(now.Add(time.Second))
				if got := f.utilization(); got != tt.under {
					t.Errorf("the target is %d after the deployment, want %d", got, tt.under)
				}
				if got, want := f.number("horizontalpodautoscalers", "web", "minReplicas"), int64(max(floor, 2)); got != want {
					t.Errorf("minReplicas is %d, want %d", got, want)
				}
				f.server.Writes()
				if f.reconcile(now.Add(2 * time.Second)); len(f.server.Writes()) > 0 {
					t.Error("a second look writes something")
				}
				f.mustApply(tt.manager, manifest(tt.own)) // there is no conflict now either
				if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
					t.Fatal(err)
				}
				if got := f.utilization(); got != tt.after {
					t.Errorf("the target is %d after the release, want %d", got, tt.after)
				}
				for key := range f.server.Get("horizontalpodautoscalers", "default", "web").GetAnnotations() {
					t.Errorf("the annotation %s stays", key)
				}
			})
		}
	}
}

func TestATargetIsGivenBack(t *testing.T) {
	for _, tt := range []struct {
		name string
		back func(*fixture)
	}{
		{"when it expires", func(f *fixture) {
			if _, err := bind.Sweep(f.t.Context(), f.client, now.Add(time.Hour), all("")); err != nil {
				f.t.Fatal(err)
			}
		}},
		{"when the mode is Off", func(f *fixture) {
			if _, err := bind.Sweep(f.t.Context(), f.client, now, all("the mode is Off")); err != nil {
				f.t.Fatal(err)
			}
		}},
		{"when the policy only wants advice", func(f *fixture) { f.target = 0; f.mustBind(1, now) }},
		{"on uninstall", func(f *fixture) {
			if _, err := bind.ReleaseAll(f.t.Context(), f.client); err != nil {
				f.t.Fatal(err)
			}
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, workload("Deployment", both)+userHPA)
			before := f.everything()
			f.target = .8
			f.mustBind(5, now)
			tt.back(f)
			if diff := cmp.Diff(before, f.everything()); diff != "" {
				t.Errorf("afterwards all should be as before (-want +got):\n%s", diff)
			}
		})
	}
}

// A floor stays while only the target is given back.
func TestAFloorOutlivesATarget(t *testing.T) {
	f := start(t, workload("Deployment", both))
	f.mustApply("helm", userHPA)
	f.target = .8
	f.mustBind(5, now)
	f.target = 0
	f.mustBind(5, now)
	if target, floor := f.utilization(), f.number("horizontalpodautoscalers", "web", "minReplicas"); target != 60 || floor != 5 {
		t.Errorf("the target is %d and the floor %d, want 60 and 5", target, floor)
	}
	f.mustApply("helm", manifest("65"))
	f.reconcile(now)
	if got := f.utilization(); got != 65 {
		t.Errorf("the target is %d, want the user's new 65", got)
	}
}

// Policies and replays see the user's own target, and what self-scaling has set beside it.
func TestTheUsersTargetIsKnown(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	f.target = .8
	f.mustBind(5, now)
	components, err := f.client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	if p := components[0].BasePolicy(); p.CPUUtilization != .6 || p.MinReplicas != 2 {
		t.Errorf("the policy is %+v, want the user's own 2 and 60 %%", p)
	}
	_, scaled, err := f.client.Pods(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	if s := scaled[web]; s.Setup == nil || s.Setup.Utilization[schemas.CPU] != .6 || s.Setup.Target != .8 || s.Setup.MinReplicas != 2 || s.Floor != 5 {
		t.Errorf("the setup is %+v with a floor of %d", s.Setup, s.Floor)
	}
}

// The stabilization window is set and given back like the target, and whatever else the user
// changes in the behavior stays.
func TestAWindowIsSetLikeAFloor(t *testing.T) {
	const own = "  behavior: {scaleDown: {stabilizationWindowSeconds: 60}}\n"
	for _, tt := range []struct {
		name, before, deployed string // behaviors
		after                  string
	}{
		{"of the user", own, own, `{"scaleDown":{"stabilizationWindowSeconds":60}}`},
		{"that the user changes", own, "  behavior: {scaleDown: {stabilizationWindowSeconds: 90}}\n", `{"scaleDown":{"stabilizationWindowSeconds":90}}`},
		{"without a behavior", "", "", `null`},
		{"beside something else", "  behavior: {scaleDown: {selectPolicy: Min}}\n", "  behavior: {scaleDown: {selectPolicy: Max}}\n", `{"scaleDown":{"selectPolicy":"Max"}}`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, workload("Deployment", both))
			f.window = 600
			f.mustApply("helm", strings.Replace(userHPA, own, tt.before, 1))
			behavior := func() string {
				data, err := json.Marshal(f.server.Get("horizontalpodautoscalers", "default", "web").Object["spec"].(map[string]any)["behavior"])
				if err != nil {
					t.Fatal(err)
				}
				return string(data)
			}
			f.mustBind(1, now)
			f.mustApply("helm", strings.Replace(userHPA, own, tt.deployed, 1))
			f.reconcile(now)
			if got := behavior(); !strings.Contains(got, `"stabilizationWindowSeconds":600`) {
				t.Errorf("the behavior is %s, want a window of 600 s", got)
			}
			f.server.Writes()
			if f.reconcile(now.Add(2 * time.Second)); len(f.server.Writes()) > 0 {
				t.Error("a second look writes something")
			}
			if f.window = 0; tt.deployed == own { // the floor stays without the window
				f.mustBind(5, now)
			} else if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
				t.Fatal(err)
			}
			if got := behavior(); got != tt.after {
				t.Errorf("the behavior is %s afterwards, want %s", got, tt.after)
			}
		})
	}
}

// In an incident, people lower their target to get more pods. The floor stays.
func TestALoweredTargetEndsTheOverride(t *testing.T) {
	for _, admitted := range []bool{false, true} {
		f := tuned(t, userHPA)
		if admitted {
			f.admit()
		}
		underWay, err := f.client.Components(t.Context(), cluster.Scope{})
		if err != nil {
			t.Fatal(err)
		}
		f.mustApply("helm", manifest("35"))
		if got := f.utilization(); got != 35 {
			t.Errorf("with admission %t, the target is %d right after the apply, want 35", admitted, got)
		}
		f.reconcile(now)
		f.has("after the controller has looked", "7 35 60")
		f.write(underWay, 6, now)
		f.has("after a run that had read the earlier target", "6 35 60")
		f.uninstall()
		f.has("after an uninstall", "2 35 60")
	}
}

// admit has the server keep floors as the chart's webhook does.
func (f *fixture) admit() {
	f.server.Admit = func(old, o *unstructured.Unstructured, manager string) { admission.Keep(old, o, manager, now) }
}
