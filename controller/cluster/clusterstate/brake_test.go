package clusterstate_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// restart replaces the controller by one of an installation.
func (f *fixture) restart() *cluster.Client {
	client, err := cluster.NewClient(f.server.Config())
	if err != nil {
		f.t.Fatal(err)
	}
	client.Installation = "scaling"
	f.Cluster = clusterstate.New(client, clusterstate.Options{Clock: f.clock})
	return client
}

// turn does what the control loop does, and returns the workloads by the names of their components.
func (f *fixture) turn() map[string]string {
	f.t.Helper()
	if _, err := f.ReconcileFloors(f.t.Context(), noon, everything); err != nil {
		f.t.Fatal(err)
	}
	var states []controller.State
	names := map[string]string{}
	for _, c := range f.discover() {
		states, names[c.ID.Component] = append(states, controller.State{Component: c}), strings.TrimPrefix(c.Target, "Deployment/")
	}
	if _, err := f.Publish(f.t.Context(), states); err != nil {
		f.t.Fatal(err)
	}
	return names
}

func (f *fixture) wantNote(policy, want string) {
	f.t.Helper()
	if got, _, _ := unstructured.NestedString(f.server.Get("scalingpolicies", "default", policy).Object, "status", "note"); got != want {
		f.t.Errorf("the note of %s is %q, want %q", policy, got, want)
	}
}

func TestAPauseOutranksEveryMode(t *testing.T) {
	for name, pause := range map[string]func(*cluster.Client, context.Context, bool) error{
		"of all": (*cluster.Client).PauseAll,
		"of a service": func(c *cluster.Client, ctx context.Context, on bool) error {
			return c.PauseService(ctx, cluster.ServiceKey{Namespace: "default", Service: "shop"}, on)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, workload("shop", "web", floorUntil("web", noon.Add(time.Hour)))+policy("shop", `mode: "Off", components: [{name: web, mode: Auto}]`))
			for _, step := range []struct {
				paused bool
				least  int64
				note   string
			}{{false, 5, "Auto for web"}, {true, 2, "paused"}, {true, 2, "paused"}, {false, 2, "Auto for web"}} {
				if err := pause(f.restart(), t.Context(), step.paused); err != nil {
					t.Fatal(err)
				}
				ofARun, _, err := f.restart().Policies(t.Context())
				if f.turn(); err != nil || f.minReplicas("web") != step.least || ofARun.Paused(id("web")) != step.paused {
					t.Errorf("minReplicas is %d, and a run sees a pause: %t (%v); want %+v", f.minReplicas("web"), ofARun.Paused(id("web")), err, step)
				}
				f.wantNote("shop", step.note)
			}
		})
	}
}

func TestOnlyTheLastControllerGivesTuningBack(t *testing.T) {
	f := start(t, strings.NewReplacer("annotations: {", `annotations: {self-scaling.github.io/stabilization-window: "60", self-scaling.github.io/user-stabilization-window: "300", `,
		"maxReplicas: 8", "maxReplicas: 8, behavior: {scaleDown: {stabilizationWindowSeconds: 60}}").Replace(workload("shop", "web", floorUntil("web", noon.Add(time.Hour))))+policy("shop", "mode: Auto"))
	client := f.restart()
	shop := func() *v1alpha1.ScalingPolicy {
		policies, _, err := client.Policies(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return policies[cluster.ServiceKey{Namespace: "default", Service: "shop"}]
	}
	if _, err := client.UpdateStatus(t.Context(), shop(), v1alpha1.ScalingPolicyStatus{Mode: schemas.Auto, MovesFloors: true}); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, want := range []int32{60, 300} {
		f.Leave(ended, func(context.Context) bool { return want == 60 })
		a := cluster.Autoscaler{Resource: cluster.HPAResource, Object: f.server.Get("horizontalpodautoscalers", "default", "web")}
		if got, _ := a.LiveWindow(); got != want || f.minReplicas("web") != 5 {
			t.Errorf("the window is %d and the floor %d, want %d and 5", got, f.minReplicas("web"), want)
		}
		if s := shop().Status; s.MovesFloors != (want == 60) || s.Mode != schemas.Auto {
			t.Errorf("with a window of %d, the status is %+v; want a run to count on a controller only while there is one", want, s)
		}
	}
}

func TestAPolicyWithoutEffectSaysSo(t *testing.T) {
	f := start(t, workload("shop", "web", ""))
	f.turn()
	for _, name := range []string{"x", "z"} {
		f.server.Load("helm", strings.Replace(policy("shop", "mode: Auto"), "name: shop", "name: "+name, 1))
	}
	f.turn()
	f.wantNote("shop", "overridden by x")
	f.wantNote("x", "")
	f.wantNote("z", "overridden by x")
}

func TestANameStaysWithItsWorkload(t *testing.T) {
	f := start(t, "")
	for _, step := range []struct {
		comes, instance, goes string
		want                  map[string]string
	}{
		{"orders", "orders", "", map[string]string{"app": "orders"}},
		{"mail", "mail", "", map[string]string{"app": "orders", "mail": "mail"}},
		{"worker", "orders", "", map[string]string{"app": "orders", "mail": "mail", "worker": "worker"}},
		{"billing", "billing", "orders", map[string]string{"billing": "billing", "mail": "mail", "worker": "worker"}},
		{"renamed", "orders", "billing", map[string]string{"app": "renamed", "mail": "mail", "worker": "worker"}},
	} {
		f.server.Load("helm", strings.ReplaceAll(workload("shop", step.comes, ""), "servicecomponent: "+step.comes, "servicecomponent: app, app.kubernetes.io/instance: "+step.instance))
		for resource, end := range map[string]string{"deployments": "", "horizontalpodautoscalers": "", "replicasets": "-1", "pods": "-1-a"} {
			f.server.Delete(resource, "default", step.goes+end)
		}
		client := f.restart()
		if diff := cmp.Diff(step.want, f.turn()); diff != "" {
			t.Fatalf("with %s (-want +got):\n%s", step.comes, diff)
		}
		names, err := client.Names(t.Context(), cluster.Scope{})
		if err != nil {
			t.Fatal(err)
		}
		for name, target := range step.want {
			if got, _ := names.Component("default", "Deployment", target); got != id(name) {
				t.Errorf("usage of %s is stored as %s, want %s", target, got, name)
			}
		}
	}
}

func TestAnAutoscalerOfTheFirstReleaseStays(t *testing.T) {
	for spec, stays := range map[string]bool{"mode: Auto": true, "mode: Auto, createHPA: false": false} {
		marks := strings.Replace(floorUntil("web", noon.Add(time.Hour)), "{", `{self-scaling.github.io/owned: "true", self-scaling.github.io/user-replicas: "2", `, 1)
		f := start(t, workload("shop", "web", marks)+policy("shop", spec))
		f.turn()
		f.turn()
		if got := f.server.Get("horizontalpodautoscalers", "default", "web") != nil; got != stays {
			t.Errorf("with %s, it stays: %t", spec, got)
		}
	}
}

func TestAWriteOfOursListsNothing(t *testing.T) {
	f := start(t, workload("shop", "web", floorUntil("web", noon.Add(time.Hour)))+policy("shop", "mode: Auto"))
	f.keepCopy()
	lists := func() string { return fmt.Sprint(f.server.Lists("pods"), f.server.Lists("horizontalpodautoscalers")) }
	until := func(what string, done func() bool) {
		for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("never: " + what)
			}
		}
	}
	var before string
	until("the copy is whole", func() bool { before = lists(); f.discover(); return lists() == before })
	if _, err := f.ReconcileFloors(t.Context(), noon.Add(time.Hour), everything); err != nil {
		t.Fatal(err)
	}
	until("the floor is gone", func() bool { return f.discover()[0].Floor == nil })
	if lists() != before {
		t.Errorf("%s lists of pods and autoscalers, want %s", lists(), before)
	}
	f.clock.SetTime(noon.Add(time.Minute))
	if f.discover(); lists() == before {
		t.Error("a regular look lists no pods")
	}
}
