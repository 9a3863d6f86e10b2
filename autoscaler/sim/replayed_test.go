package sim_test

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// A replay knows only what could be measured of the simulated pods, and must come to their replica-hours.
func TestAReplayOfMeasuredPodsHasTheirCost(t *testing.T) {
	const length = 2 * 24 * 60
	var runs []float64
	for range length / 120 {
		runs = append(runs, 60, 3, 60, 7)
	}
	for name, tt := range map[string]struct {
		pods         sim.Pods
		rolloutEvery int
		// forget removes from the replay what the case is about.
		forget func(*replay.Workload)
	}{
		"warm-up":    {sim.Pods{WarmUp: 1, WarmUpFor: 6 * time.Minute}, length, func(w *replay.Workload) { w.WarmUp = schemas.WarmUp{} }},
		"rollouts":   {sim.Pods{WarmUp: .5, WarmUpFor: 2 * time.Minute}, 97, func(w *replay.Workload) { w.Rollouts = nil }},
		"node waits": {sim.Pods{NodeShare: .4, NodeWait: 10 * time.Minute}, length, func(w *replay.Workload) { w.NodeWaits = replay.Trace{} }},
	} {
		c := newCluster(t, workload(trace(runs...), func(w *sim.Workload) { w.Pods, w.StartUp, w.MaxReplicas = tt.pods, 2*time.Minute, 50 }))
		for minute := 1; minute <= length; minute++ {
			step(t, c, time.Minute)
			if minute%tt.rolloutEvery == 0 {
				must(t, c.RollOut(web))
			}
		}
		truth, err := c.Totals(web)
		must(t, err)
		usage, setup := c.Measured(web, length)
		w, err := replay.Describe(setup, schemas.DefaultPolicy(), usage)
		must(t, err)
		w.Capacity = nil // the simulated pods serve their request
		near := func() (replay.Totals, bool) {
			got, err := replay.Run(replay.Config{}, w, usage.Start, make([]int32, length), nil)
			must(t, err)
			bad := math.Abs(float64(got.UnderProvisionedMinutes - truth.UnderProvisionedMinutes))
			return got, math.Abs(got.ReplicaMinutes/truth.ReplicaMinutes-1) < .02 && bad <= .15*float64(truth.UnderProvisionedMinutes)
		}
		if got, ok := near(); !ok {
			t.Errorf("%s: the replay has %+v, the pods had %+v", name, got, truth)
		}
		tt.forget(w)
		if _, ok := near(); ok {
			t.Errorf("%s: the case shows nothing, because a replay without that is as near", name)
		}
	}
}
