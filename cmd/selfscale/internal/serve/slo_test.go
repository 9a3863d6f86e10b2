//go:build closedloop

package serve

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
)

var (
	sloEach     = flag.Int("slo", 0, "measure the figures of the setting slo on each `n`th workload of the demo, such as 1 for all")
	sloCapacity = flag.Float64("slo-capacity", 0, "share of their request at which the pods of these tests slow down, instead of the usual one")
	withSLO     = flag.Bool("with-slo", false, "give each mixture an SLO, some of them with misses that no pod prevents")
	sloSeed     = flag.Uint64("slo-seed", 1, "seed of the latency, and of the misses at random")
)

// failure is a cause of misses that no pod prevents: see [sim.Objective].
type failure = func(at time.Time, load float64) bool

// objective returns an SLO for the latency. Fails may be nil.
func objective(seed uint64, fails failure) *sim.Objective {
	return &sim.Objective{Query: `latency{workload="$workload"} > bool 0.3`, Seed: seed, Fails: fails}
}

func minuteOf(at time.Time) int { return int(at.Sub(demo.ReplayStart) / time.Minute) }

// atRandom fails in a share of all periods of some minutes.
func atRandom(seed uint64, share float64, minutes int) failure {
	return func(at time.Time, _ float64) bool {
		return rand.New(rand.NewPCG(seed, uint64(minuteOf(at)/minutes))).Float64() < share
	}
}

// withTheLoad fails in the busiest tenth of the minutes of a workload.
func withTheLoad(w *sim.Workload) failure {
	sorted := slices.Sorted(slices.Values(w.Demand[schemas.CPU].Values))
	return func(_ time.Time, load float64) bool { return load > sorted[9*len(sorted)/10] }
}

// watched gives a mixture an SLO, and describes it.
func watched(seed int, w *sim.Workload) string {
	r := rand.New(rand.NewPCG(uint64(seed), 27))
	release := r.IntN(12 * dayLong)
	causes := map[string]failure{
		"no other misses":          nil,
		"misses at random":         atRandom(uint64(seed), .02, oneOf(r, 1, 10)),
		"misses at the total load": withTheLoad(w),
		"a bad release":            func(at time.Time, _ float64) bool { return between(release, release+6*60)(minuteOf(at)) },
	}
	name := oneOf(r, slices.Sorted(maps.Keys(causes))...)
	w.Objective = objective(uint64(seed), causes[name])
	return "; slo with " + name
}

// demoWeeks returns workloads of the demo with tuning: apply and an SLO. Their last two weeks repeat.
func demoWeeks(t *testing.T, weeks int, target, capacity float64) []sim.Workload {
	if *sloEach == 0 {
		t.Skip("the flag -slo runs it")
	}
	recorded, err := demo.Workloads()
	check(t, err)
	var all []sim.Workload
	for some := range slices.Chunk(recorded, *sloEach) {
		values := some[0].Demand[schemas.CPU].Values
		last := values[len(values)-min(2, len(values)/weekLong)*weekLong:]
		w := deployment(schemas.TuningApply, some[0].Component.Component, slices.Repeat(last, weeks)[:weeks*weekLong], sim.Pods{})
		w.Utilization[schemas.CPU] = target
		w.Pods.Capacity = cmp.Or(*sloCapacity, capacity)
		w.Objective = objective(*sloSeed+uint64(len(all)), nil)
		all = append(all, w)
	}
	return all
}

// evidence returns what the SLO of a twin shows, or nil, and gives a policy the capacity that follows from it.
func (x *trial) evidence(t *testing.T, id schemas.ComponentID, setup *schemas.Setup, p *schemas.Policy, u replay.Usage) *schemas.Evidence {
	o := x.twins.Workload(id).Objective
	if o == nil {
		return nil
	}
	w, err := replay.Describe(setup, *p, u)
	check(t, err)
	p.CPUUtilization = w.Target()
	e := slo.Measure(&slo.History{
		Start: u.Start, Request: setup.Requests[schemas.CPU], Idle: w.IdleCPU, CPU: w.WithIdle().Values, Ready: u.Ready,
		Missed: x.twins.RecentMisses(id, o.Query, len(u.CPU)), Target: slices.Repeat([]float64{w.Target()}, len(u.CPU)),
	}, nil)
	slo.SetCapacity(p, e, 0)
	return e
}

// missedIn returns the missed minutes of a week, counted from 0.
func (x *trial) missedIn(id schemas.ComponentID, week int) (with, alone int) {
	for d := 7 * week; d < min(7*week+7, x.days); d++ {
		with += x.missed[id][d]
		alone += x.missedAlone[id][d]
	}
	return with, alone
}

// costOf is [trial.cost] for some workloads together.
func (x *trial) costOf(all []sim.Workload, from, to int) float64 {
	with, alone := 0., 0.
	for _, w := range all {
		with += x.with[w.Component].days(from, to).ReplicaMinutes
		alone += x.alone[w.Component].days(from, to).ReplicaMinutes
	}
	return 100 * (with/alone - 1)
}

// judgeMisses fails if a workload has missed over ten minutes more than its twin in any week after the first. It returns
// the sums of the last week, and the most that any week has had more.
func (x *trial) judgeMisses(t *testing.T, all []sim.Workload) (with, alone, worst int) {
	worst = math.MinInt
	for _, w := range all {
		id, weeks := w.Component, ""
		var a, b int
		for week := 1; week < x.days/7; week++ {
			a, b = x.missedIn(id, week)
			weeks += fmt.Sprintf(" %d/%d %+.0f %%,", a, b, x.cost(id, 7*week, 7*week+7))
			worst = max(worst, a-b)
			if a > b+10 {
				t.Errorf("%s misses its SLO in %d minutes of week %d, and in %d alone", id, a, week+1, b)
			}
		}
		with += a
		alone += b
		t.Logf("%s: missed minutes with/alone, and cost, by week:%s %s", id, weeks, x.lastDecision(id))
	}
	return with, alone, worst
}

// lastDecision describes the capacity and the target that a workload has in the end.
func (x *trial) lastDecision(id schemas.ComponentID) string {
	if x.quick == nil {
		return ""
	}
	d := &x.quick.decisions[slices.IndexFunc(x.quick.decisions, func(d schemas.Decision) bool { return d.Component == id })]
	text := fmt.Sprintf("target %g at %s", d.Policy.TunedTarget, d.Policy.Capacity(schemas.CPU))
	for _, w := range cmp.Or(d.Watch, &schemas.TargetWatch{}).Withdrawals {
		text += "; " + w.Message
	}
	return text
}

func TestClosedLoopWithSLOOnPodsThatSlowDownEarly(t *testing.T) {
	all := demoWeeks(t, 2, .7, .85)
	x := trial{days: 14, installed: weekLong - 60}
	x.run(t, all)
	with, alone, worst := x.judgeMisses(t, all)
	t.Logf("FIGURE %d workloads whose pods slow down at %.0f %%: %d missed minutes, alone %d (%d %%); the worst has %+d; %+.1f %% replica-hours",
		len(all), 100*all[0].Pods.Capacity, with, alone, 100*with/alone, worst, x.costOf(all, 7, 14))
	if 2*with >= alone {
		t.Error("want under half of the missed minutes")
	}
}

func TestClosedLoopWithSLOUnderACautiousTarget(t *testing.T) {
	all := demoWeeks(t, 5, .5, 1.1)
	x := trial{days: 35, installed: weekLong - 60}
	x.run(t, all)
	with, alone, worst := x.judgeMisses(t, all)
	t.Logf("FIGURE %d workloads at 50 %% whose pods are good up to %.0f %%: replica-hours from the second week on %+.1f, %+.1f, %+.1f and %+.1f %%; in the fifth %d missed minutes, alone %d; the worst week of any has %+d",
		len(all), 100*all[0].Pods.Capacity, x.costOf(all, 7, 14), x.costOf(all, 14, 21), x.costOf(all, 21, 28), x.costOf(all, 28, 35), with, alone, worst)
	if x.costOf(all, 28, 35) > -25 || with > alone {
		t.Error("want a quarter fewer replica-hours in the fifth week, and no more missed minutes")
	}
}

func TestClosedLoopWithSLOAndMissesThatNoPodPrevents(t *testing.T) {
	usual := demoWeeks(t, 2, .7, 1)
	causes := []struct {
		name string
		of   func(w *sim.Workload) *sim.Objective
	}{
		{"no-slo", func(*sim.Workload) *sim.Objective { return nil }},
		{"random", func(w *sim.Workload) *sim.Objective {
			seed := w.Objective.Seed // single minutes for some workloads, and quarter hours for the others
			return objective(seed, atRandom(seed, .03, 1+14*int(seed%2)))
		}},
		{"total-load", func(w *sim.Workload) *sim.Objective { return objective(w.Objective.Seed, withTheLoad(w)) }},
	}
	var all []sim.Workload
	for _, cause := range causes {
		for _, w := range usual {
			w.Component.Component += "-" + cause.name
			w.Objective = cause.of(&w)
			all = append(all, w)
		}
	}
	x := trial{days: 14, installed: weekLong - 60}
	x.run(t, all)
	without := x.costOf(all[:len(usual)], 7, 14)
	for i, cause := range causes {
		some := all[i*len(usual):][:len(usual)]
		x.judgeMisses(t, some)
		cost := x.costOf(some, 7, 14)
		t.Logf("FIGURE %d workloads, %s: %+.1f %% replica-hours, %+.1f points from those without slo", len(some), cause.name, cost, cost-without)
		if math.Abs(cost-without) > 3 {
			t.Error("want within 3 points")
		}
	}
}

// The first night raises all targets. At ten, one workload gets a release whose pods serve less, and another one a
// release that fails for two hours with any number of pods. A third has misses at random all the time.
func TestClosedLoopWithSLOWithdrawsOnlyAHarmfulTarget(t *testing.T) {
	const ten = weekLong + 10*60
	named := func(name string, fails failure) sim.Workload {
		w := deployment(schemas.TuningApply, name, shop(1), sim.Pods{})
		w.Objective = objective(*sloSeed, fails)
		return w
	}
	slower := named("slower", nil)
	broken := named("broken", func(at time.Time, _ float64) bool { return between(ten, ten+120)(minuteOf(at)) })
	noisy := named("noisy", atRandom(*sloSeed, .03, 1))
	raised := map[schemas.ComponentID][]bool{}
	x := trial{days: 8, installed: weekLong - 60, whole: *long}
	x.change = func(c *sim.Cluster, minute int) {
		if minute == ten {
			check(t, c.SetPods(slower.Component, sim.Pods{Capacity: .7}))
		}
		for _, id := range c.Components() {
			if _, setup := c.Measured(id, 0); c != x.twins {
				raised[id] = append(raised[id], setup.Target > 0)
			}
		}
	}
	x.run(t, []sim.Workload{slower, broken, noisy})

	for id, minutes := range raised {
		if !minutes[ten] {
			t.Fatalf("%s has no raised target at ten", id)
		}
	}
	back := slices.Index(raised[slower.Component][ten:], false)
	t.Logf("FIGURE the earlier target is back %d minutes after the pods have become slower", back)
	if back < 0 || back > 30 || slices.Contains(raised[slower.Component][ten+back:], true) {
		t.Error("want it back within 30 minutes, and for good")
	}
	if slices.Contains(raised[broken.Component][ten+180:], false) {
		t.Error("an hour after a bad release has ended, the raised target must be back")
	}
	if slices.Contains(raised[noisy.Component][ten:], false) {
		t.Error("misses at random have cost the raised target")
	}
}
