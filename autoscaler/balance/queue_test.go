package balance

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// A worker gets six times its work for half an hour. One has a floor for that, and its twin has none.
func TestTheBalanceOfAQueueIsThatOfATwin(t *testing.T) {
	const minutes = 120
	start, load := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), make([]float64, minutes)
	policy, floors := schemas.DefaultPolicy(), make([]int32, minutes)
	for m := range load {
		if load[m], floors[m] = 80, 1; 60 <= m && m < 90 {
			load[m] = 480
		}
		if 50 <= m && m < 90 {
			floors[m] = 5
		}
	}
	w := sim.Workload{Component: schemas.ComponentID{Service: "shop", Component: "mail"}, Workload: replay.Workload{
		Demand: map[schemas.Resource]replay.Trace{schemas.Custom: {Start: start, Values: load}}, Requests: schemas.Requests{schemas.Custom: 100},
		MinReplicas: 1, MaxReplicas: 12, StartUp: 5 * time.Minute, QueueTarget: 1000, MaxWait: time.Minute,
	}}
	w.State(&policy)
	twin := w
	twin.Component.Component = "twin"
	c, err := sim.New(sim.Config{Start: start}, []sim.Workload{w, twin})
	p := Past{Start: start, Load: load, Policy: &policy}
	for m := 0; m < minutes && err == nil; m++ {
		err = errors.Join(c.SetBounds(w.Component, floors[m], 12), c.Step(c.Now().Add(time.Minute)))
		u, setup := c.Measured(w.Component, 1)
		p.Pods, p.Ready, p.Floor, p.Setups = append(p.Pods, int32(u.Pods[0])), append(p.Ready, int32(u.Ready[0])), floors, append(p.Setups, setup)
	}
	if err != nil {
		t.Fatal(err)
	}
	truth, _ := c.Totals(twin.Component)
	b, err := p.Balance(0)
	if err != nil || b.With.Short != 0 || math.Abs(float64(b.Alone.Short)/float64(truth.UnderProvisionedMinutes)-1) > .2 || math.Abs(b.Alone.Hours/truth.ReplicaHours()-1) > .1 {
		t.Errorf("%+v, %v; the twin has %+v", b, err, truth)
	}
}
