package timetable

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
)

var start, end = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), time.Date(2026, 3, 9, 0, 0, 0, 0, time.UTC)

// load returns a week around 1 with gaps, and with 3 more in some minutes.
func load(seed uint64, burst func(minute int, chance float64) bool) []float64 {
	rng, y := rand.New(rand.NewPCG(seed, 1)), make([]float64, 7*day)
	for i := range y {
		if y[i] = 1 + .02*rng.NormFloat64(); burst(i, rng.Float64()) {
			y[i] += 3
		}
		if i%101 == 0 {
			y[i] = math.NaN()
		}
	}
	return y
}

func TestChanceHasNoTimetable(t *testing.T) {
	for seed := range uint64(10) {
		if got := Measure(start, load(seed, func(_ int, p float64) bool { return p < .02 }), 4).Learn(end); got != nil {
			t.Errorf("seed %d: %+v", seed, got)
		}
	}
}

func TestBurstsAreFoundAtTheirMinute(t *testing.T) {
	for name, tt := range map[string]struct {
		burst func(minute int, chance float64) bool
		hours uint32
	}{
		"each hour":      {func(m int, _ float64) bool { return m%60 == 17 }, allDay},
		"now and then":   {func(m int, p float64) bool { return m%60 == 17 && p < .3 }, allDay},
		"until noon":     {func(m int, _ float64) bool { return m%60 == 17 && m%day < day/2 }, 1<<12 - 1},
		"on five nights": {func(m int, _ float64) bool { return m%day == 3*60+17 && m < 5*day }, 1 << 3},
	} {
		got := Measure(start.Add(7*time.Minute), load(1, tt.burst)[7:], 4).Learn(end)
		if got == nil || len(got.Bursts) != 1 || got.Bursts[0].Minute != 17 || got.Bursts[0].Hours != tt.hours || math.Abs(float64(got.Bursts[0].Rises[2])-3) > .1 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestABurstThatHasMovedIsStillCovered(t *testing.T) {
	at := func(minute int) []float64 { return load(1, func(m int, _ float64) bool { return m%60 == minute }) }
	table := Measure(start, at(17), 4).Learn(end)
	for minute, want := range map[int]float64{17: 1, 30: 4} {
		if _, most := Correct(&nowcast.Quantiles{}, table, at(minute), end.Add(-time.Minute), 3); math.Abs(most-want) > .2 {
			t.Errorf("after a burst in minute %d, floors cover up to %.2f, want about %v", minute, most, want)
		}
	}
}
