package schemas_test

import (
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// afterRollout returns the demand of four old pods that use a core each, and then of four that replace
// them at once. Usage is that of one new pod in each minute. The new pods are replaced again after so
// many minutes.
func afterRollout(again int, usage ...float64) (demands []float64) {
	var tracker schemas.DemandTracker
	at := time.Date(2026, 3, 2, 8, 0, 0, 0, time.UTC)
	read := func(cores float64, age time.Duration) float64 {
		var r schemas.CPUReading
		for range 4 {
			r.Add(cores, age)
		}
		at = at.Add(time.Minute)
		return tracker.Next(r.Demand(), r.Warm, r.Settled, at)
	}
	read(1, time.Hour)
	for minute, cores := range usage {
		demands = append(demands, read(cores, time.Duration(minute%again)*time.Minute))
	}
	return demands
}

// runs returns values from pairs of a count and a value.
func runs(pairs ...float64) (out []float64) {
	for pair := range slices.Chunk(pairs, 2) {
		out = append(out, slices.Repeat(pair[1:], int(pair[0]))...)
	}
	return out
}

func TestWarmUpAfterARolloutIsNoDemand(t *testing.T) {
	const never = 60
	for name, tt := range map[string]struct {
		again       int
		usage, want []float64
	}{
		"a short warm-up":              {never, runs(2, 3, 18, 1), runs(20, 4)},
		"a long warm-up":               {never, runs(12, 3, 8, 1), runs(20, 4)},
		"a fall counts at once":        {never, runs(20, .5), runs(20, 2)},
		"a rise after the warm-up":     {never, runs(2, 3, 1, 1, 17, 2), runs(5, 4, 15, 8)},
		"a rise during the warm-up":    {never, runs(2, 3, 18, 2), runs(15, 4, 5, 8)},
		"pods that never become warm":  {3, runs(20, 2), runs(15, 4, 5, 8)},
		"a rollout each eight minutes": {8, runs(2, 3, 6, 1, 2, 3, 6, 1, 2, 3, 2, 1), runs(20, 4)},
	} {
		if got := afterRollout(tt.again, tt.usage...); !slices.Equal(got, tt.want) {
			t.Errorf("%s: the demand is %v, want %v", name, got, tt.want)
		}
	}
}

func TestTheFirstPodsOfAWorkloadCountAsTheyAre(t *testing.T) {
	if got := new(schemas.DemandTracker).Next(2, 0, 0, time.Now()); got != 2 {
		t.Errorf("the demand is %v, want 2", got)
	}
}
