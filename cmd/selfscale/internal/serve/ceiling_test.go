//go:build closedloop

package serve

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas"
)

// The mixtures run alone for a week. One day under self-scaling follows, with the live floors of the first nightly
// tuning. It has every rise and fall of a day, so further days would only cost time. The day runs without a ceiling, and
// then under one of half the most cores that floors have added.
func TestClosedLoopUnderOneCeiling(t *testing.T) {
	if *whole {
		t.Skip("the simulated cluster of selfscale serve has no defaults")
	}
	recorded, err := demo.Workloads()
	check(t, err)
	all := make([]sim.Workload, *mixtures)
	for seed := range all {
		all[seed], _ = mixture(seed, recorded)
	}
	added := func(c *sim.Cluster) (cores float64) {
		for i := range all {
			floor, _, err := c.Bounds(all[i].Component)
			check(t, err)
			cores += float64(floor-all[i].MinReplicas) * all[i].Requests[schemas.CPU]
		}
		return cores
	}

	free, peak := trial{days: 8, installed: installedAt}, 0.
	free.change = func(c *sim.Cluster, _ int) {
		if c != free.twins {
			peak = max(peak, added(c))
		}
	}
	free.run(t, all)
	ceiling := math.Floor(peak / 2)
	entries, err := defaults.Parse(fmt.Sprintf("[{maxAddedCores: %g}]", ceiling))
	check(t, err)

	x := trial{days: 8, installed: installedAt}
	over, limited, live, moved, highest := 0, 0, 0, 0, 0.
	before := map[schemas.ComponentID]int32{}
	lastDay := map[bool]map[schemas.ComponentID][]replay.Minute{} // by whether it is that of the twins
	x.change = func(c *sim.Cluster, minute int) {
		if minute == weekLong {
			lastDay[c == x.twins] = minutesOf(c)
		}
		if c == x.twins || x.quick == nil {
			return
		}
		x.quick.prepare = func(candidates []*framework.Candidate) {
			var ceilings defaults.Ceilings
			for _, k := range candidates {
				floor, _, err := c.Bounds(k.Component)
				check(t, err)
				k.Target.Ceiling = ceilings.Join(entries, k.Policy.MinReplicas, k.Requests[schemas.CPU])
				k.Target.Ceiling.Hold(floor)
			}
		}
		cores := added(c)
		highest = max(highest, cores)
		if cores > ceiling {
			over++
			t.Errorf("in minute %d, floors add %g cores under a ceiling of %g", minute, cores, ceiling)
		}
		rose, fell := false, false
		for i := range x.quick.decisions {
			d := &x.quick.decisions[i]
			floor, _, err := c.Bounds(d.Component)
			check(t, err)
			if strings.Contains(d.Message, "maxAddedCores") {
				limited++
			}
			if d.Live != nil && floor > d.FloorAt(c.Now()) && floor > d.MinReplicas {
				live++
			}
			rose, fell = rose || floor > before[d.Component], fell || floor < before[d.Component]
			before[d.Component] = floor
		}
		if rose && fell {
			moved++
		}
	}
	x.run(t, all)
	t.Logf("FIGURE %d mixtures under a ceiling of %g cores: %d minutes above it, and at most %g cores; it limits a workload in %d minutes, a live floor is the highest in %d, and floors rise and fall at once in %d",
		len(all), ceiling, over, highest, limited, live, moved)
	if limited == 0 || highest < ceiling*3/4 || len(all) >= 50 && (live == 0 || moved == 0) {
		t.Error("the ceiling was hardly put to the test")
	}

	var under, without, alone replay.Totals
	worse, harm := 0, 0
	for i := range all {
		id := all[i].Component
		cut, whole, twin := x.with[id].days(7, 8), free.with[id].days(7, 8), x.alone[id].days(7, 8)
		under.Add(cut)
		without.Add(whole)
		alone.Add(twin)
		more, tell := cut.UnderProvisionedMinutes-twin.UnderProvisionedMinutes, t.Logf
		if more > 10 { // as for the mixtures without a ceiling, and for the nightly guard
			tell = t.Errorf
		}
		if more > 0 {
			worse++
			harm = max(harm, more)
			tell("%s has %d bad minutes under the ceiling, %d without it, and %d under its HPA alone", id, cut.UnderProvisionedMinutes, whole.UnderProvisionedMinutes, twin.UnderProvisionedMinutes)
			tellAddedMinutes(t, lastDay[false][id], lastDay[true][id])
		}
	}
	t.Logf("FIGURE under the ceiling, %d mixtures have more bad minutes than under their HPA alone, and the worst has %+d", worse, harm)
	t.Logf("FIGURE bad minutes of a day: %d under the HPAs alone, %d without a ceiling (%+.1f %% replica-hours, a peak of %g added cores), and %d under half of that peak (%+.1f %%)",
		alone.UnderProvisionedMinutes, without.UnderProvisionedMinutes, above(without, alone), peak, under.UnderProvisionedMinutes, above(under, alone))
}

// minutesOf returns the minutes of each workload from now on. They grow as the cluster runs.
func minutesOf(c *sim.Cluster) map[schemas.ComponentID][]replay.Minute {
	out := map[schemas.ComponentID][]replay.Minute{}
	c.Observe(func(m *sim.Minute) { out[m.Component] = append(out[m.Component], m.Minute) })
	return out
}

// tellAddedMinutes logs the pods of the half hour up to each run of bad minutes that the twin does not have.
func tellAddedMinutes(t *testing.T, with, alone []replay.Minute) {
	added := func(i int) bool { return i >= 0 && with[i].UnderProvisioned && !alone[i].UnderProvisioned }
	for i := range with {
		if !added(i) || added(i-1) {
			continue
		}
		var pods []string
		for k := i - min(i, 30)/5*5; k <= i; k += 5 {
			pods = append(pods, fmt.Sprintf("%d/%d/%d", with[k].MinReplicas, with[k].Ready, alone[k].Ready))
		}
		t.Logf("  at %s; each five minutes before, the floor, the Ready pods and those of the twin: %s", with[i].Start.Format("15:04"), strings.Join(pods, " "))
	}
}
