package bind_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// schedule sets the event floor of the only autoscaler for three hours, or removes it.
func (f *fixture) schedule(replicas int32, at time.Time) {
	f.t.Helper()
	all := f.autoscalers()
	var floors []bind.EventFloor
	if replicas > 0 {
		floors = []bind.EventFloor{{Component: web, Autoscaler: all.All()[0], Replicas: replicas, Event: "default/sale", Until: now.Add(3 * time.Hour), Before: 2}}
	}
	if _, err := bind.NewKeeper(f.client).SetEventFloors(f.t.Context(), all, at, floors); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) hasMinimum(when string, want int32) {
	f.t.Helper()
	if got, _ := f.autoscalers().All()[0].Live(); got != want {
		f.t.Errorf("%s, minReplicas is %d, want %d", when, got, want)
	}
}

func TestAnEventFloorNeedsNoDecisionAndEndsByItself(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	f.schedule(6, now)
	f.reconcile(now.Add(2 * time.Hour))
	f.hasMinimum("during the event", 6)
	done, err := bind.Reconcile(t.Context(), f.client, now.Add(3*time.Hour), func(schemas.ComponentID, bool) string { return "" })
	if err != nil || len(done.GivenBack) > 0 {
		t.Errorf("the end of an event is reported as %+v, %v; want no expiry", done.GivenBack, err)
	}
	f.hasMinimum("at its end", 2)
	if a := f.autoscalers().All()[0].Object.GetAnnotations(); a[cluster.AnnotationEventFloor]+a[cluster.AnnotationComponent] != "" {
		t.Errorf("annotations are left: %v", a)
	}
}

func TestTheHighestOfAnEventAndADecisionCounts(t *testing.T) {
	for name, documents := range map[string]string{"a user's HPA": userHPA, "one of ours": ""} {
		t.Run(name, func(t *testing.T) {
			f := start(t, workload("Deployment", both)+documents)
			f.mustBind(4, now)
			f.schedule(6, now)
			f.hasMinimum("under a higher event", 6)
			f.mustBind(7, now.Add(time.Minute))
			f.hasMinimum("under a higher decision", 7)
			f.mustBind(3, now.Add(2*time.Minute))
			f.hasMinimum("after a lower decision", 6)
			f.schedule(0, now.Add(3*time.Minute))
			f.hasMinimum("after the event is deleted", 3)
			f.mustBind(7, now.Add(4*time.Minute))
			f.schedule(6, now.Add(4*time.Minute))
			f.reconcile(now.Add(2 * time.Hour))
			f.hasMinimum("after the decision has expired", 6)
		})
	}
}

func TestAnEventFloorRisesAtThePaceOfTheAutoscaler(t *testing.T) {
	f := start(t, workload("Deployment", both)+slowHPA(aPodAMinute))
	f.schedule(6, now)
	f.schedule(6, now.Add(time.Second))
	f.hasMinimum("at first", 3)
	f.reconcile(now.Add(time.Minute))
	f.hasMinimum("a minute later", 4)
}
