//go:build closedloop

package serve

import (
	"flag"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/schemas"
)

var offPeak = flag.Int("off-peak-min", 0, "give the mixtures a minReplicas that is sized for the day, and this offPeakMinReplicas")

// sizeForTheDay sets minReplicas to 60 % of what the peak of the first week needs, and describes that.
func sizeForTheDay(w *sim.Workload) string {
	peak := 0.
	for _, cores := range w.Demand[schemas.CPU].Values[:weekLong] {
		if cores > peak {
			peak = cores
		}
	}
	w.MinReplicas = min(max(w.MinReplicas, int32(math.Ceil(.6*peak/(w.Target()*request)))), w.MaxReplicas/2)
	return fmt.Sprintf("; minReplicas %d", w.MinReplicas)
}

// replayed returns what selfscale replay says of the twin's days after the first week, under the settings of the
// trial. It is in percent above the replica-hours of the HPA alone.
func (x *trial) replayed(t *testing.T, id schemas.ComponentID) float64 {
	usage, setup := x.twins.Measured(id, x.days*dayLong)
	policy := schemas.DefaultPolicy()
	x.twins.Workload(id).State(&policy)
	if o := x.twins.Workload(id).Objective; o != nil {
		usage.Missed = x.twins.RecentMisses(id, o.Query, len(usage.CPU))
	}
	w, err := replay.Describe(setup, policy, usage)
	check(t, err)
	tried := schemas.DefaultPolicy()
	tried.Tuning = id.Service
	x.settings.Overlay(&tried)
	totals, err := savings.Try(&savings.Workload{Workload: *w, Live: true}, demo.ReplayStart.Add(7*day), x.twins.Now(), []savings.Way{{}, {Floors: savings.Forecast, Price: tuning.Balanced, Policy: &tried}})
	check(t, err)
	return above(totals[1], totals[0])
}

// The controller and all pipelines lower the minimum of a shop in its first night after a week, and restore it
// before the shop opens.
func TestClosedLoopWithAnOffPeakMinimum(t *testing.T) {
	const own, opening = 14, weekLong + 8*60
	w := deployment(schemas.TuningAdvise, "web", scaled(shop(1), 2, func(minute int) bool { return minute%dayLong >= 8*60 }), sim.Pods{})
	w.MinReplicas = own
	lowest := int32(3)
	x := morning{workload: w, until: opening + 15, settings: schemas.Settings{OffPeakMinReplicas: &lowest}}
	x.change = func(c *sim.Cluster, minute int) {
		if minute == weekLong+3*60 {
			check(t, rollouts(between(minute, minute+1))(c, c.Components()[0], minute))
		}
	}
	out := x.run(t, false)
	var floors []int32
	for minute := installedAt; minute < x.until; minute++ {
		floors = append(floors, out.values[minute].floor)
	}
	at := func(from, to int) []int32 { return floors[weekLong+from-installedAt : weekLong+to-installedAt] }
	t.Logf("FIGURE a minReplicas of %d goes down to %d, and the morning has %s", own, slices.Min(floors), spell(out.totals))
	if slices.Min(at(-60, 0)) < own || slices.Min(at(60, 3*60)) > own/2 || slices.Min(at(5*60, 7*60)) > own/2 || slices.Min(floors) < lowest {
		t.Errorf("minReplicas must be lowered after the first nightly tuning, but is %v", slices.Compact(slices.Clone(floors)))
	}
	if afterRollout, beforeOpening := slices.Min(at(3*60+32, 4*60)), slices.Min(at(7*60+35, 8*60+15)); afterRollout < own || beforeOpening < own {
		t.Errorf("minReplicas is %d after a rollout, and %d before the opening; want %d", afterRollout, beforeOpening, own)
	}
}
