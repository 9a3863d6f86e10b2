package bind_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// runAt plans a floor of 5 from a level forecast, and writes it as a run that was scheduled for an instant.
func (f *fixture) runAt(at time.Time, leadTime time.Duration, moves bool) {
	f.t.Helper()
	components, err := f.client.Components(f.t.Context(), cluster.Scope{})
	if err != nil {
		f.t.Fatal(err)
	}
	c := components[0]
	policy := c.BasePolicy()
	policy.Mode, policy.LeadTime, policy.CPUUtilization, policy.CreateHPA = schemas.Auto, leadTime, .6, true
	forecast := &schemas.Forecast{
		Component: c.ID, Resource: schemas.CPU, Origin: at, Step: schemas.DefaultStep, Levels: []float64{.8}, Values: slices.Repeat([]float64{.7}, 8),
		Forecasters: slices.Repeat([]string{"test"}, 8),
	}
	d := replicas.Plan(replicas.Input{
		Component: c.ID, Now: at, Interval: runtime.DefaultInterval, Policy: policy, Requests: c.Requests, Moves: moves,
		Forecasts: map[schemas.Resource]*schemas.Forecast{schemas.CPU: forecast},
	})
	replicas.FitMoves(&d)
	w := bind.NewWriter(f.client, components)
	for _, b := range []framework.BindPlugin{bind.Floor(w), bind.ScaledObject(w), bind.OwnedHPA(w)} {
		status := b.Bind(f.t.Context(), nil, &framework.Candidate{Component: c.ID, Now: at, Policy: policy}, &d)
		if status.IsSuccess() {
			return
		}
	}
	f.t.Fatalf("no binder has written the decision: %s", d.Message)
}

// The controller looks for expired floors at the worst moment: just before each run writes.
func TestAnUnchangedFloorSurvivesSlowAndLostRuns(t *testing.T) {
	const interval, deadline = runtime.DefaultInterval, 900 * time.Second // as in the chart
	for seed := range uint64(24) {
		random := rand.New(rand.NewPCG(seed, 0))
		leadTime := []time.Duration{0, time.Duration(random.IntN(60)) * time.Second, time.Duration(random.IntN(900)) * time.Second}[seed%3]
		f := start(t, workload("Deployment", both)+[]string{userHPA, scaledObject, ""}[seed/3%3])
		moves := random.IntN(2) == 0
		at := now
		f.runAt(at, leadTime, moves)
		for range 8 {
			at = at.Add(time.Duration(1+random.IntN(2)) * interval) // one run may be lost
			took := min(deadline, time.Duration(random.Int64N(int64(2*deadline))))
			done := f.reconcile(at.Add(took))
			if floor, _, _ := f.autoscalers().All()[len(f.autoscalers().All())-1].Floor(); floor != 5 || len(done.GivenBack) > 0 {
				t.Fatalf("seed %d, lead time %s: %s into the run of %s, the floor is %d, want 5", seed, leadTime, took, at.Format("15:04"), floor)
			}
			f.runAt(at, leadTime, moves)
		}
		if done := f.reconcile(at.Add(time.Hour)); len(done.GivenBack) != 1 || !done.GivenBack[0].Expired {
			t.Errorf("seed %d: an hour after the last run, %+v is released; want the floor to have expired", seed, done.GivenBack)
		}
	}
}
