package bind_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// setLive sets the live floor of the component, and returns the number of written autoscalers.
func (f *fixture) setLive(replicas int32, at time.Time) int {
	f.t.Helper()
	scalers, err := f.client.Autoscalers(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	written, err := bind.SetLiveFloors(f.t.Context(), f.client, scalers, at, map[schemas.ComponentID]schemas.LiveFloor{
		{Namespace: "default", Service: "shop", Component: "web"}: {Replicas: replicas, Message: "as of " + at.String()},
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return written
}

func TestTheHigherOfTheLiveAndTheDecidedFloorHolds(t *testing.T) {
	for object, manifest := range map[string]string{"web": userHPA, "shop-web": ""} {
		t.Run(object, func(t *testing.T) {
			f := start(t, workload("Deployment", both)+manifest)
			f.live, f.floors = &schemas.Live{MaxReplicas: 8}, []int32{3, 4}
			later := now.Add(5 * time.Minute)
			for _, step := range []struct {
				name string
				do   func()
				want int64
			}{
				{"a decision", func() { f.mustBind(4, now) }, 3},
				{"a live floor", func() { f.setLive(7, now) }, 7},
				{"the next decided floor", func() { f.reconcile(later) }, 7},
				{"a lower live floor", func() { f.setLive(3, later) }, 4},
				{"a higher one", func() { f.setLive(7, later) }, 7},
				{"the next decision", func() { f.floors = nil; f.mustBind(3, later) }, 7},
				{"a decision with less room", func() { f.live.MaxReplicas = 5; f.mustBind(3, later) }, 5},
				{"no live floor", func() { f.setLive(0, later) }, 3},
				{"a live floor after the decision has expired", func() { f.setLive(5, later.Add(time.Hour)) }, 3},
				{"a decision without live floors", func() { f.setLive(5, later); f.live = nil; f.mustBind(3, later) }, 3},
				{"a live floor that is not allowed", func() { f.setLive(6, later) }, 3},
			} {
				step.do()
				if got := f.number("horizontalpodautoscalers", object, "minReplicas"); got != step.want {
					t.Fatalf("after %s, minReplicas is %d, want %d", step.name, got, step.want)
				}
			}
			if text, ok := f.server.Get("horizontalpodautoscalers", "default", object).GetAnnotations()[cluster.AnnotationLiveFloor]; ok {
				t.Errorf("the annotation is still there: %s", text)
			}
		})
	}
}

func TestALiveFloorIsInNobodysWay(t *testing.T) {
	f := start(t, workload("Deployment", both))
	f.mustApply("helm", userHPA)
	before := f.everything()
	f.live = &schemas.Live{MaxReplicas: 8}
	f.mustBind(1, now)
	if n := f.setLive(2, now); n != 0 {
		t.Error("a live floor is written that is not above the user's own number")
	}
	if first, again := f.setLive(6, now), f.setLive(6, now.Add(time.Minute)); first != 1 || again != 0 {
		t.Errorf("the same live floor is written %d and %d times, want 1 and 0", first, again)
	}
	f.mustApply("helm", userHPA)
	if n := f.setLive(7, now); n != 0 {
		t.Error("a live floor is written before the deployment is counted")
	}
	if done, got := f.reconcile(now), f.number("horizontalpodautoscalers", "web", "minReplicas"); len(done.Restored) != 1 || got != 6 {
		t.Errorf("after a deployment: %+v and minReplicas %d, want 6 restored", done, got)
	}
	f.reconcile(now.Add(time.Hour))
	if diff := cmp.Diff(before, f.everything()); diff != "" {
		t.Errorf("after the floor has expired (-want +got):\n%s", diff)
	}
}
