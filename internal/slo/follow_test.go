package slo_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
)

// follow runs some days of a workload whose own target is 50 %, and which has 80 % unless that is withdrawn. Change may
// alter each minute. It returns the target of each minute.
func follow(days int, e *schemas.Evidence, change func(i int, m *slo.Minute)) (targets []int32) {
	random := rand.New(rand.NewPCG(1, 2))
	var watch *schemas.TargetWatch
	var minutes []slo.Minute
	target := int32(80)
	for i := range days * day {
		now := start.Add(time.Duration(i) * time.Minute)
		if i%15 == 0 {
			watch = slo.Follow(watch, slo.Recent{Minutes: minutes[max(0, i-75):], End: now, Own: 50, Evidence: e}, now)
			target = max(50, schemas.Percent(min(.8, watch.Highest(now))))
		}
		targets = append(targets, target)
		acts := targets[max(0, i-3)] // pods take three minutes
		m := slo.Minute{Start: now, Usage: float64(acts) * (.9 + .2*random.Float64()), Target: target, Load: 10, Fewer: acts > 50}
		if e == nil {
			m.Missed = math.NaN()
		}
		change(i, &m)
		minutes = append(minutes, m)
	}
	return targets
}

func missing(c cause) func(int, *slo.Minute) {
	return func(i int, m *slo.Minute) {
		if c(i, m.Usage/100, m.Load) {
			m.Missed = 1
		}
	}
}

func TestAHarmfulStepIsWithdrawnForFourWeeks(t *testing.T) {
	for name, tt := range map[string]struct {
		held     int32
		capacity float64
	}{"an untried usage": {80, .83}, "a release that serves less": {100, .76}, "one that misses only the hottest minutes": {100, .82}} {
		for _, from := range []int{600, 601, 607, 614} {
			targets := follow(30, &schemas.Evidence{Held: tt.held}, missing(func(i int, usage, _ float64) bool { return i >= from && i < 20*day && usage > tt.capacity }))
			if targets[from+30] == 80 || targets[from+90] != 68 || targets[28*day] != 68 || targets[29*day] != 80 {
				t.Errorf("%s from minute %d: the target is %d after half an hour, then %d, %d in the fourth week and %d after it", name, from, targets[from+30], targets[from+90], targets[28*day], targets[29*day])
			}
		}
	}
}

func TestOtherMissesCostNoStep(t *testing.T) {
	for name, tt := range map[string]struct {
		evidence schemas.Evidence
		cause    cause
	}{
		"single minutes":     {schemas.Evidence{Held: 80, Background: .03, Usual: 4}, atRandom(1, .03, 1)},
		"a fifth":            {schemas.Evidence{Held: 80, Background: .2, Usual: 12}, atRandom(2, .2, 1)},
		"spells":             {schemas.Evidence{Held: 87, Background: .01, Usual: 20}, atRandom(3, .02, 15)},
		"a known overload":   {schemas.Evidence{Held: 80, Load: 9}, func(i int, _, _ float64) bool { return i%day < 200 }},
		"a short outage":     {schemas.Evidence{Held: 90}, func(i int, _, _ float64) bool { return i >= 600 && i < 610 }},
		"a bad release":      {schemas.Evidence{Held: 90}, func(i int, _, _ float64) bool { return i >= 607 && i < 2*day }},
		"one on a first day": {schemas.Evidence{Held: 80}, func(i int, _, _ float64) bool { return i >= 607 && i < 700 }},
	} {
		targets := follow(21, &tt.evidence, missing(tt.cause))
		if last := targets[len(targets)-1]; last != 80 {
			t.Errorf("after %s, the target is %d", name, last)
		}
	}
}

func TestWithoutAnSLOBadMinutesWithdrawATarget(t *testing.T) {
	for name, tt := range map[string]struct {
		bad, badAlone int
		want          int32
	}{"worse than alone": {12, 3, 68}, "as bad as alone": {12, 12, 80}, "a few": {4, 0, 80}} {
		targets := follow(9, nil, func(i int, m *slo.Minute) {
			m.Bad = i >= 600 && i < 600+tt.bad
			m.BadAlone = i >= 600 && i < 600+tt.badAlone
		})
		if targets[630] != tt.want || targets[7*day] != tt.want || targets[8*day] != 80 {
			t.Errorf("%s: the target is %d, %d in that week, and %d after it", name, targets[630], targets[7*day], targets[8*day])
		}
	}
}

func TestABadMinuteThatMeetsTheSLOIsNoHarm(t *testing.T) {
	targets := follow(1, &schemas.Evidence{Held: 80}, func(i int, m *slo.Minute) { m.Bad = i%60 < 10 })
	if last := targets[len(targets)-1]; last != 80 {
		t.Errorf("the target is %d", last)
	}
}
