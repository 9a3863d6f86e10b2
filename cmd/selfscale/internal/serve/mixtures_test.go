//go:build closedloop

package serve

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/schemas"
)

var (
	mixtures = flag.Int("mixtures", 4, "number of seeded mixtures of pods, autoscalers and series")
	only     = flag.String("seeds", "", "seeds of the mixtures to run instead, such as 7,16,100-199")
	plain    = flag.Bool("plain", false, "run the mixtures without rollouts, long warm-ups and weekends")
	budget   = flag.Int("budget", 0, "give the mixtures this budget in `percent`, instead of the default one")
)

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// mixture returns a workload with two weeks of a recorded or a made-up load, and describes it.
func mixture(seed int, recorded []sim.Workload) (sim.Workload, string) {
	r := rand.New(rand.NewPCG(uint64(seed), 25))
	series, load := "shop", shop(uint64(seed))[:2*weekLong]
	if w := oneOf(r, recorded...); r.IntN(4) > 0 && len(w.Demand[schemas.CPU].Values) >= len(load) {
		values := w.Demand[schemas.CPU].Values
		series, load = w.Component.Component, slices.Clone(values[len(values)-len(load):])
	}
	size := oneOf(r, .4, .7, 1)
	for i := range load {
		load[i] *= size
	}
	pods := oneOf(r, sim.Pods{Capacity: 1}, sim.Pods{Capacity: 1}, sim.Pods{Capacity: 1}, sim.Pods{Capacity: .5, Ceiling: .5}, sim.Pods{Capacity: 3})
	pods.Idle, pods.Starting = pods.Capacity*oneOf(r, 0, .05, .2), oneOf(r, 0., 1, 3)
	pods.WarmUp, pods.WarmUpFor = pods.Capacity*oneOf(r, 0, 0, .3, 1), 2*time.Minute
	pods.NodeShare, pods.NodeWait = oneOf(r, 0, 0, .1, .5), 4*time.Minute
	pods.Memory = oneOf(r, schemas.PodMemory{}, schemas.PodMemory{}, schemas.PodMemory{Own: .6 * gib}, schemas.PodMemory{Own: .85 * gib},
		schemas.PodMemory{Own: .3 * gib, PerCore: .6 * gib / request / pods.Capacity})
	w := deployment(oneOf(r, schemas.TuningApply, schemas.TuningApply, schemas.TuningAdvise), fmt.Sprint("mixture", seed), load, pods)
	w.Utilization[schemas.CPU] = math.Round(100*pods.Capacity*oneOf(r, .5, .6, .7, .7, .8)) / 100
	if r.IntN(3) == 0 && pods.Memory.Own > 0 {
		w.Utilization[schemas.Memory] = .8
	}
	w.CPULimit = request * max(1, pods.Capacity) * oneOf(r, 0., 0, 1, 2)
	// Above 3, the report may count on a lower minReplicas, which only the user can set.
	w.MinReplicas, w.StartUp = oneOf[int32](r, 1, 2, 3), oneOf(r, 30*time.Second, 2*time.Minute, 5*time.Minute)
	window := oneOf(r, 0, 0, 0, 10*time.Minute)
	if window > 0 {
		w.StabilizeDown(window)
	}
	return w, fmt.Sprintf("%s x %g, from %d pods at %v, window %s, limit %g, start %s, %v", series, size, w.MinReplicas, w.Utilization, window, w.CPULimit/request, w.StartUp, pods)
}

// lively gives a mixture some of rollouts, a longer warm-up and quiet weekends. It returns the minutes of
// the rollouts, and describes what it has added.
func lively(seed int, w *sim.Workload) (period, string) {
	r := rand.New(rand.NewPCG(uint64(seed), 26))
	w.Pods.WarmUpFor = oneOf(r, 2*time.Minute, 2*time.Minute, 6*time.Minute, 12*time.Minute)
	weekends, hours := oneOf(r, 1, 1, .6, .3), oneOf(r, 0, 24, 6, 1)
	w.Demand[schemas.CPU] = replay.Trace{Start: demo.ReplayStart, Values: scaled(w.Demand[schemas.CPU].Values, weekends, weekend)}
	text := fmt.Sprintf("; warm-up for %s, weekends x %g", w.Pods.WarmUpFor, weekends)
	if hours == 0 {
		return between(0, 0), text
	}
	return onceIn(60*hours, uint64(seed)), fmt.Sprintf("%s, a rollout each %d h", text, hours)
}

func TestClosedLoopWithMixtures(t *testing.T) {
	var seeds []int
	for text := range strings.FieldsFuncSeq(*only, func(r rune) bool { return r == ',' }) {
		seeds = append(seeds, seedRange(t, text)...)
	}
	for seed := 0; *only == "" && seed < *mixtures; seed++ {
		seeds = append(seeds, seed)
	}
	if *only != "" && seeds == nil {
		t.Fatalf("-seeds %q names no seed", *only)
	}
	tryMixtures(t, seeds, variant{life: !*plain, slo: *withSLO, offPeak: *offPeak, budget: *budget})
}

// seedRange returns the seeds of a text such as 7 or 100-199.
func seedRange(t *testing.T, text string) (seeds []int) {
	from, to, _ := strings.Cut(text, "-")
	first, err := strconv.Atoi(from)
	check(t, err)
	last, err := strconv.Atoi(cmp.Or(to, from))
	check(t, err)
	if last < first {
		t.Fatalf("-seeds %q names no seed", text)
	}
	for seed := first; seed <= last; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}

func TestClosedLoopWithMixturesThatHaveFailed(t *testing.T) {
	if !*long {
		t.Skip("the flag -long runs it")
	}
	tryMixtures(t, []int{33, 98, 116, 124, 135, 142, 145, 146, 169, 182, 192}, variant{})
	tryMixtures(t, []int{20, 32, 72, 78, 99, 116, 169, 173, 182, 184, 192}, variant{life: true})
}

// Seed 141 has no capacity to find behind its slow database, and neither have the pods of 3051, which warm up. With
// 3060, a first step costs missed minutes. With 3093, idle CPU can make an overload look like the fault of a target.
func TestClosedLoopWithBothSettingsInHardMixtures(t *testing.T) {
	tryMixtures(t, []int{141, 3051, 3060, 3093}, variant{life: true, slo: true, offPeak: 3})
}

// variant is what the mixtures of a run have in common. An off-peak minimum or a budget of 0 is not set.
type variant struct {
	life, slo       bool
	offPeak, budget int
}

// tryMixtures runs each mixture alone for a week, and with self-scaling for the second one.
func tryMixtures(t *testing.T, seeds []int, v variant) {
	if len(seeds) == 0 {
		t.Skip("no mixture is selected")
	}
	recorded, err := demo.Workloads()
	check(t, err)
	all, described := make([]sim.Workload, len(seeds)), make([]string, len(seeds))
	changes := map[schemas.ComponentID]change{}
	for i, seed := range seeds {
		all[i], described[i] = mixture(seed, recorded)
		if v.life {
			at, text := lively(seed, &all[i])
			changes[all[i].Component] = rollouts(at)
			described[i] += text
		}
		if v.offPeak > 0 {
			described[i] += sizeForTheDay(&all[i])
		}
		if v.slo {
			described[i] += watched(seed, &all[i])
		}
	}
	x := trial{days: 14, installed: weekLong - 60, change: func(c *sim.Cluster, minute int) {
		for id, change := range changes {
			check(t, change(c, id, minute))
		}
	}}
	if lowest := int32(v.offPeak); lowest > 0 {
		x.settings.OffPeakMinReplicas = &lowest
	}
	if percent := int32(v.budget); percent > 0 {
		x.settings.Budget = &percent
	}
	x.run(t, all)
	if v.slo {
		with, alone, worst := x.judgeMisses(t, all)
		t.Logf("FIGURE %d mixtures with slo: %d missed minutes, alone %d; the worst has %+d", len(all), with, alone, worst)
	}
	harm, dearer, dearest, sum, sumAlone := math.MinInt, math.Inf(-1), math.Inf(-1), 0, 0
	for i, w := range all {
		report := x.report(t, w.Component)
		said, atLeast := above(report.Floors, report.Today), ""
		if w.Component.Service == schemas.TuningApply {
			said = above(report.Advised, report.Today)
		}
		if v.offPeak > 0 {
			said = x.replayed(t, w.Component)
		}
		with, alone := x.bad(w.Component, 1)
		cost, tell, verdict := x.cost(w.Component, 7, 14), t.Logf, "ok"
		if report.Capped {
			atLeast = "at least "
		} else {
			dearer = max(dearer, cost-said)
		}
		if with > alone+10 || cost > said+10 && !report.Capped {
			tell, verdict = t.Errorf, "WORSE"
		}
		tell("%s %s: %d bad minutes, alone %d (reported %d, match %d %%); %+.1f %%, reported %s%+.1f %%; %s", verdict, w.Component, with, alone, report.Today.UnderProvisionedMinutes, 100*report.Match.Near/report.Match.Compared, cost, atLeast, said, described[i])
		harm, dearest, sum, sumAlone = max(harm, with-alone), max(dearest, cost), sum+with, sumAlone+alone
	}
	t.Logf("FIGURE %d mixtures from seed %d on, with -with-slo=%t -off-peak-min=%d -budget=%d: %d bad minutes, alone %d; the worst has %+d; the dearest costs %+.1f %%, and without capped usage none is over %+.1f points from its report",
		len(all), seeds[0], v.slo, v.offPeak, v.budget, sum, sumAlone, harm, dearest, dearer)
}
