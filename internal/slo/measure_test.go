package slo_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
)

const day = 24 * 60 // minutes

var start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

// cause reports whether a minute misses the SLO. Usage is that of a pod, and load that of all.
type cause func(minute int, usage, load float64) bool

func never(int, float64, float64) bool { return false }

func above(capacity float64) cause {
	return func(_ int, usage, _ float64) bool { return usage > capacity }
}

// atRandom fails in a share of all periods of some minutes.
func atRandom(seed uint64, share float64, minutes int) cause {
	return func(m int, _, _ float64) bool {
		return rand.New(rand.NewPCG(seed, uint64(m/minutes))).Float64() < share
	}
}

// history returns some days of pods of one core, whose number follows a daily load with bursts three minutes late.
func history(seed uint64, days int, target float64, causes ...cause) *slo.History {
	random := rand.New(rand.NewPCG(seed, 1))
	h, burstUntil := &slo.History{Start: start, SLO: "a", Request: 1}, 0
	for m := range days * day {
		load := (12 - 8*math.Cos(2*math.Pi*float64(m)/day)) * (1 + .04*random.NormFloat64())
		if random.IntN(day/6) == 0 {
			burstUntil = m + 10
		}
		if m < burstUntil {
			load *= 1.25 + .1*float64(burstUntil%8)
		}
		h.CPU = append(h.CPU, load)
		pods := math.Ceil(h.CPU[max(0, m-3)] / target)
		missed := 0.
		if slices.ContainsFunc(causes, func(c cause) bool { return c(m, load/pods, load) }) {
			missed = 1
		}
		h.Ready, h.Missed, h.Target = append(h.Ready, pods), append(h.Missed, missed), append(h.Target, target)
	}
	return h
}

// unrelated returns causes of misses that more pods do not prevent.
func unrelated(seed uint64) map[string]cause {
	return map[string]cause{
		"nothing":                never,
		"single minutes":         atRandom(seed, .03, 1),
		"a fifth of the minutes": atRandom(seed, .2, 1),
		"spells":                 atRandom(seed, .05, 8),
		"hours":                  atRandom(seed, .05, 60),
		"a slow database":        func(_ int, _, load float64) bool { return load > 19 },
		"only the highest loads": func(_ int, _, load float64) bool { return load > 28 },
		"a database that slows down by degrees": func(m int, _, load float64) bool {
			return atRandom(seed, (load-14)/16, 1)(m, 0, 0)
		},
		"a bad release":        func(m int, _, _ float64) bool { return 3*day < m && m < 4*day+300 },
		"a partly bad release": func(m int, _, _ float64) bool { return m > 5*day && atRandom(seed, .4, 1)(m, 0, 0) },
	}
}

func TestTheCapacityIsFoundAmongOtherMisses(t *testing.T) {
	for seed, capacity := range []float64{.8, .85, 1, 1.1} {
		for name, other := range unrelated(uint64(seed)) {
			e := slo.Measure(history(uint64(seed), 7, .7, above(capacity), other), nil)
			if math.Abs(float64(e.Capacity)-100*capacity) > 5 {
				t.Errorf("beside %s, pods that serve %g have the capacity %d", name, capacity, e.Capacity)
			}
		}
	}
}

func TestMissesThatNoPodPreventsShowNoCapacity(t *testing.T) {
	for seed := range uint64(3) {
		for name, other := range unrelated(seed) {
			if e := slo.Measure(history(seed, 7, .7, other), nil); e.Capacity != 0 || e.Proven != 70 {
				t.Errorf("seed %d: %s gives the capacity %d, and proves the target %d", seed, name, e.Capacity, e.Proven)
			}
		}
	}
}

// underAHighMinimum returns a week of at least 25 pods, each of which uses some idle cores that the history does not
// name. Now and then, there are twice as many for a while.
func underAHighMinimum(seed uint64, idle float64, misses cause) *slo.History {
	h := history(seed, 7, .7)
	for m, cores := range h.CPU {
		load := cores / 2
		h.Ready[m] = 25
		if m%200 < 10 {
			h.Ready[m] = 50
		}
		h.CPU[m] = load + idle*h.Ready[m]
		if misses(m, h.CPU[m]/h.Ready[m], load) {
			h.Missed[m] = 1
		}
	}
	return h
}

func TestIdlePodsAreNoEvidenceThatMorePodsHelp(t *testing.T) {
	for seed, idle := range []float64{.1, .25} {
		database := func(_ int, _, load float64) bool { return load > 8 }
		if e := slo.Measure(underAHighMinimum(uint64(seed), idle, database), nil); e.Capacity != 0 || math.Abs(e.Load-8-25*idle) > 1 {
			t.Errorf("with idle cores of %g, a slow database gives the capacity %d and the load %g", idle, e.Capacity, e.Load)
		}
		if e := slo.Measure(underAHighMinimum(uint64(seed), idle, above(idle+.32)), nil); math.Abs(float64(e.Capacity)-100*idle-32) > 3 {
			t.Errorf("with idle cores of %g, pods that serve %g have the capacity %d", idle, idle+.32, e.Capacity)
		}
	}
}

// A burst doubles the pods for a few minutes on each day. In the first of them they warm up, which looks like load.
func TestPodsThatWarmUpAreNoEvidenceThatMorePodsHelp(t *testing.T) {
	h := history(0, 7, .7)
	for m, load := range h.CPU {
		h.Ready[m] = 100
		if minute := m%day - 12*60; minute == 0 {
			h.Ready[m], h.CPU[m], load = 200, 30, 15
		} else if minute == 1 || minute == 2 {
			h.Ready[m], h.CPU[m], load = 200, 30, 30
		}
		if load > 17 {
			h.Missed[m] = 1
		}
	}
	if e := slo.Measure(h, nil); e.Capacity != 0 {
		t.Errorf("a slow database gives the capacity %d", e.Capacity)
	}
}

func TestAQueryMayLookBack(t *testing.T) {
	h := history(1, 7, .7, above(.9))
	late := make([]float64, len(h.Missed))
	for m := 5; m < len(late); m++ {
		late[m] = slices.Max(h.Missed[m-5 : m])
	}
	h.Missed = late
	if e := slo.Measure(h, nil); e.Capacity < 82 || e.Capacity > 92 {
		t.Errorf("with a range of five minutes, pods that serve 90 %% have the capacity %d", e.Capacity)
	}
}

func TestThinEvidenceKeepsTheAssumption(t *testing.T) {
	h := history(1, 7, .7, above(.85))
	first := slices.Index(h.Missed, 1)
	for m := first + 60; m < len(h.Missed); m++ {
		h.Missed[m] = math.NaN()
	}
	e, p := slo.Measure(h, nil), schemas.DefaultPolicy()
	slo.SetCapacity(&p, e, slo.Step(e, 0))
	if e.Minutes != first+60 || slo.Step(e, 0) != 0 || p.Capacity(schemas.CPU).From != schemas.FromDefault || !strings.Contains(slo.Explain(&p, e), "too little evidence") {
		t.Errorf("one burst and then no answers give %+v: %s", e, slo.Explain(&p, e))
	}
}

func TestAMeasurementStaysUntilItIsContradicted(t *testing.T) {
	before := slo.Measure(history(1, 7, .7, above(.85)), nil)
	if e := slo.Measure(history(2, 7, .3, above(.85)), before); e.Capacity != before.Capacity {
		t.Errorf("cool pods change the capacity from %d to %d", before.Capacity, e.Capacity)
	}
	if e := slo.Measure(history(2, 7, .7), before); e.Capacity != 0 || e.Held < 100 {
		t.Errorf("faster pods have the capacity %d, and hold up to %d", e.Capacity, e.Held)
	}
	for name, change := range map[string]func(*slo.History){"query": func(h *slo.History) { h.SLO = "b" }, "request": func(h *slo.History) { h.Request = 2 }} {
		h := history(2, 7, .3)
		change(h)
		if e := slo.Measure(h, before); e.Capacity != 0 {
			t.Errorf("another %s keeps the capacity %d", name, e.Capacity)
		}
	}
}

func TestASlowerReleaseShowsAfterADay(t *testing.T) {
	slower := func(m int, usage, _ float64) bool { return m >= 12*day && usage > .75 }
	var e *schemas.Evidence
	for i, want := range []int32{110, 75, 75} {
		if e = slo.Measure(history(1, 12+i, .7, above(1.1), slower), e); max(e.Capacity-want, want-e.Capacity) > 3 {
			t.Errorf("after %d days, the capacity is %d, want %d", 12+i, e.Capacity, want)
		}
	}
}

func TestTheTargetRisesByAStepAWeek(t *testing.T) {
	var got []string
	for days := 6; days <= 14; days++ {
		h := history(1, days, .5)
		for m := 7 * day; m < len(h.Target); m++ {
			h.Target[m] = .57
		}
		got = append(got, fmt.Sprint(slo.Step(slo.Measure(h, nil), 0)))
	}
	if want := "0 0.57 0.57 0.57 0.57 0.57 0.57 0.57 0.68"; strings.Join(got, " ") != want {
		t.Errorf("from the sixth day on, the steps are %v, want %s", got, want)
	}
}

func TestAStatedCapacityWinsWithAWarning(t *testing.T) {
	e := slo.Measure(history(1, 7, .7, above(.85)), nil)
	for stated, warning := range map[float64]string{1.2: "lower it", .86: "", .72: "raise it"} {
		p := schemas.DefaultPolicy()
		p.PeakUtilization = stated
		slo.SetCapacity(&p, e, .8)
		if said := slo.Warning(&p, e); p.Capacity(schemas.CPU).Share != stated || !strings.Contains(said, warning) || (said == "") != (warning == "") {
			t.Errorf("with a peakUtilization of %g, the capacity is %s, and the warning %q", stated, p.Capacity(schemas.CPU), said)
		}
	}
}

func TestAnSLOThatIsMostlyMissedGetsAWarning(t *testing.T) {
	for name, tt := range map[string]struct {
		mistake func(missed float64) float64
		warned  bool
	}{
		"as it should be":       {func(missed float64) float64 { return missed }, false},
		"inverted":              {func(missed float64) float64 { return 1 - missed }, true},
		"compared with nothing": {func(float64) float64 { return 1 }, true},
		"compared without bool": {func(missed float64) float64 { return map[float64]float64{0: math.NaN(), 1: 1}[missed] }, true},
	} {
		h, p := history(1, 7, .7, above(.85)), schemas.DefaultPolicy()
		for i, missed := range h.Missed {
			h.Missed[i] = tt.mistake(missed)
		}
		if said := slo.Warning(&p, slo.Measure(h, nil)); strings.Contains(said, "> bool") != tt.warned {
			t.Errorf("%s: the warning is %q", name, said)
		}
	}
}

func TestTheBinsHaveEachMinute(t *testing.T) {
	e := slo.Measure(history(1, 7, .7, above(.85), atRandom(1, .03, 1)), nil)
	minutes, missed := 0, 0
	for _, b := range e.Bins {
		minutes += b.Minutes
		missed += b.Missed
		if b.To <= 80 && b.Unrelated != b.Missed || b.From >= 95 && 2*b.Unrelated > b.Missed {
			t.Errorf("the bin %+v blames the wrong cause", b)
		}
	}
	if minutes != 7*day || missed != e.Missed {
		t.Errorf("the bins have %d minutes, and %d of %d missed ones", minutes, missed, e.Missed)
	}
}

func TestOnlyALoadThatCoolPodsMissIsAnOverload(t *testing.T) {
	e := &schemas.Evidence{Request: .5, Held: 70, Load: 3}
	for name, tt := range map[string]struct {
		e     *schemas.Evidence
		cpu   float64
		ready int32
		want  bool
	}{
		"a high load on pods that have served more": {e, 3.3, 10, true},
		"pods that were never seen that hot":        {e, 3.6, 10, false},
		"a load that is high only with idle CPU":    {e, 3.1, 10, false},
		"an unknown usage":                          {e, math.NaN(), 10, false},
		"unknown pods":                              {e, 3.3, -1, false},
		"no load at which cool pods miss":           {&schemas.Evidence{Request: .5, Held: 70}, 3.3, 10, false},
		"no evidence":                               {nil, 3.3, 10, false},
	} {
		if got := slo.Overloaded(tt.e, tt.cpu, .02, tt.ready); got != tt.want {
			t.Errorf("with %s, Overloaded is %t", name, got)
		}
	}
}
