//go:build closedloop

package serve

import (
	"maps"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/schemas"
)

// Each mixture follows the advice on its CPU request, with its own load and with a twentieth of it. As
// with a file, the advice does not know what a start takes.
func TestClosedLoopWithOtherSizes(t *testing.T) {
	recorded, err := demo.Workloads()
	check(t, err)
	for _, share := range []float64{1, .05} {
		advised, harm, before, after := 0, 0, 0., 0.
		for seed := range max(*mixtures, 12) {
			w, text := mixture(seed, recorded)
			w.Demand[schemas.CPU] = replay.Trace{Start: demo.ReplayStart, Values: times(w.Demand[schemas.CPU].Values, share)}
			c, err := sim.New(sim.Config{Start: demo.ReplayStart}, []sim.Workload{w})
			check(t, err)
			days := observe(c)
			check(t, c.Step(demo.ReplayStart.Add(14*day)))
			usage, setup := c.Measured(w.Component, 2*weekLong)
			described, err := replay.Describe(setup, schemas.DefaultPolicy(), usage)
			check(t, err)
			size, err := savings.SizeOf(&savings.Workload{Workload: *described}, &savings.Pod{Requests: w.Requests, Rest: 1. / 8}, demo.ReplayStart.Add(7*day), c.Now())
			if check(t, err); size == nil {
				continue
			}
			today, then := days[w.Component].days(7, 14), secondWeek(t, resized(w, size))
			more := then.UnderProvisionedMinutes + then.UnservableMinutes - today.UnderProvisionedMinutes - today.UnservableMinutes
			if more > 10 {
				t.Errorf("%s: %s with %v, today %s; %s", w.Component, spell(then), size.Requests, spell(today), text)
			}
			advised, harm = advised+1, max(harm, more)
			before, after = before+request*today.ReplicaHours(), after+size.Requests[schemas.CPU]*then.ReplicaHours()
		}
		t.Logf("FIGURE at %g of the load, %d mixtures get a smaller request: %.0f core-hours instead of %.0f, and at most %d more bad minutes", share, advised, after, before, harm)
		if share < 1 && after >= before {
			t.Error("oversized pods must save something")
		}
	}
}

// resized returns a workload that follows advice. Its program needs the same cores as before, and its
// node has none to spare.
func resized(w sim.Workload, s *savings.Size) sim.Workload {
	p := &w.Pods
	for _, share := range []*float64{&p.Idle, &p.Starting, &p.WarmUp, &p.Ceiling} {
		*share *= request / s.Requests[schemas.CPU]
	}
	w.Requests, w.MinReplicas, w.MaxReplicas = maps.Clone(w.Requests), s.MinReplicas, s.MaxReplicas
	maps.Copy(w.Requests, s.Requests)
	w.SetTarget(s.Target)
	return w
}
