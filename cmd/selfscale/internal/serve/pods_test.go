//go:build closedloop

package serve

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// Each kind of pod has the same load for three weeks from the installation on. Without the flag -long,
// only four kinds run.
func TestClosedLoopWithKindsOfPods(t *testing.T) {
	load := shop(1)
	var all []sim.Workload
	add := func(tuning, name string, pods sim.Pods) schemas.ComponentID {
		all = append(all, deployment(tuning, name, load, pods))
		return all[len(all)-1].Component
	}
	heap := func(share float64) sim.Pods { return sim.Pods{Memory: schemas.PodMemory{Own: share * gib}} }
	const advise, apply = schemas.TuningAdvise, schemas.TuningApply
	ideal := map[string]schemas.ComponentID{apply: add(apply, "ideal", sim.Pods{})}
	heaps := []schemas.ComponentID{add(apply, "memory-110", heap(1.1))}
	starts := []schemas.ComponentID{add(apply, "warm-up", sim.Pods{WarmUp: 2, WarmUpFor: 2 * time.Minute})}
	reported := []schemas.ComponentID{add(apply, "limit", sim.Pods{})}
	all[len(all)-1].CPULimit = request
	var locked schemas.ComponentID
	if *long {
		ideal[advise] = add(advise, "ideal", sim.Pods{})
		heaps = append(heaps, add(apply, "memory-60", heap(.6)), add(advise, "memory-85", heap(.85)))
		starts = append(starts, add(advise, "start", sim.Pods{Starting: 3}))
		add(apply, "one-thread", sim.Pods{Capacity: .5, Ceiling: .5})
		reported = append(reported, add(apply, "target-200", sim.Pods{Capacity: 3}))
		all[len(all)-1].Utilization[schemas.CPU] = 2
		// From a night on, its pods can exceed the user's target by the tolerance, but not a raised one.
		locked = add(apply, "new-ceiling", sim.Pods{})
	}

	x := trial{days: 21, change: func(c *sim.Cluster, minute int) {
		if *long && minute == 10*dayLong {
			if err := c.SetPods(locked, sim.Pods{Ceiling: .86}); err != nil {
				t.Error(err)
			}
		}
	}}
	x.run(t, all)

	for _, w := range all {
		var with, alone [3]int
		for week := range 3 {
			if with[week], alone[week] = x.bad(w.Component, week); with[week] > alone[week]+10 {
				t.Errorf("%s has %d bad minutes in week %d, and %d alone", w.Component, with[week], week+1, alone[week])
			}
		}
		t.Logf("FIGURE %-18s bad minutes by week %3d, alone %3d; replica-hours %+5.1f %% in the first week, %+5.1f %% later", w.Component, with, alone, x.cost(w.Component, 0, 7), x.cost(w.Component, 7, 21))
	}
	if with, alone := x.bad(ideal[apply], 2); with >= alone || x.cost(ideal[apply], 7, 21) > -5 {
		t.Error("ideal pods must have fewer bad minutes and cost less, or the comparisons show nothing")
	}
	for _, days := range [][2]int{{0, 7}, {7, 21}} {
		beyond := func(id schemas.ComponentID) float64 {
			return x.cost(id, days[0], days[1]) - x.cost(ideal[id.Service], days[0], days[1])
		}
		for _, id := range heaps {
			if math.Abs(beyond(id)) > 2 {
				t.Errorf("on the days %v, %s is %+.1f points from ideal pods, want within 2", days, id, beyond(id))
			}
		}
		for _, id := range starts {
			if beyond(id) > 5 {
				t.Errorf("on the days %v, %s is %.1f points above ideal pods, want at most 5", days, id, beyond(id))
			}
		}
	}
	for _, id := range reported {
		said, truth := x.report(t, id).Today.UnderProvisionedMinutes, x.alone[id].days(7, 21).UnderProvisionedMinutes
		t.Logf("FIGURE %s: the report has %d bad minutes of %d true ones", id, said, truth)
		if 4*said < 3*truth || 4*said > 5*truth {
			t.Errorf("%s: want 75 to 125 %% of them", id)
		}
	}
}

// On day 8, the controller raises the target of Java-like pods. Then a release keeps them below it.
func TestClosedLoopOfTheWholeInstallation(t *testing.T) {
	pods := sim.Pods{Memory: schemas.PodMemory{Own: .85 * gib}, Starting: 3}
	w := deployment(schemas.TuningApply, "web", shop(1), pods)
	const opening = weekLong + 8*60
	raisedUntil := 0
	x := trial{days: 8, installed: weekLong - 60, whole: true, change: func(c *sim.Cluster, minute int) {
		if _, setup := c.Measured(w.Component, 0); setup.Target > 0 {
			raisedUntil = minute
		}
		if minute == opening {
			pods.Ceiling = .86
			if err := c.SetPods(w.Component, pods); err != nil {
				t.Error(err)
			}
		}
	}}
	for m := opening; m < opening+120; m++ { // far more than floors cover
		w.Demand[schemas.CPU].Values[m] *= 3.5
	}
	x.run(t, []sim.Workload{w})
	with, alone := x.with[w.Component][7], x.alone[w.Component][7]
	t.Logf("FIGURE the target is back %d minutes after pods have hit a ceiling; %d bad minutes, alone %d", raisedUntil-opening, with.UnderProvisionedMinutes, alone.UnderProvisionedMinutes)
	if raisedUntil < opening || raisedUntil > opening+11 || with.UnderProvisionedMinutes > alone.UnderProvisionedMinutes+10 || above(with, alone) > 15 {
		t.Errorf("%+v, alone %+v; want the target back for good within 11 minutes, and no harm", with, alone)
	}
}
