package live_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/schemas"
)

var noon = time.Date(2026, 3, 16, 12, 0, 0, 0, time.UTC)

const lead = 2 * time.Minute

// week returns the terms and the readings of a component that needs 9.3 pods on average.
func week(noise, price float64) (*schemas.Live, []float64) {
	rng, readings := rand.New(rand.NewPCG(1, 1)), make([]float64, 7*24*60+1)
	for i := range readings {
		readings[i] = 9.3 * math.Exp(noise*rng.NormFloat64())
	}
	return live.Allow(schemas.SeriesOfMinutes(noon.AddDate(0, 0, -7), readings[:len(readings)-1]), price, 1, 50), readings
}

func floor(l *schemas.Live, readings []float64) int32 {
	return new(live.Follower).Follow(l, lead, readings, noon).Replicas
}

func TestSparePodsAreThereWhereTheyPay(t *testing.T) {
	if got := floor(week(.005, 300)); got != 10 {
		t.Errorf("a steady usage of 9.3 pods has a floor of %d, want 10", got)
	}
	// The true distribution has the lowest expected cost at 14 and at 18 pods.
	cheap, dear := floor(week(.2, 50)), floor(week(.2, 1500))
	if cheap < 13 || cheap > 16 || dear < 17 || dear > 22 {
		t.Errorf("a noisy usage has a floor of %d at a low price and of %d at a high one, want about 14 and 18", cheap, dear)
	}
}

func TestAFloorIsAheadOfARiseAndHoldsUntilItsPodsHaveServed(t *testing.T) {
	l, readings := week(.05, 300)
	copy(readings[len(readings)-3:], []float64{10.5, 12, 13.5})
	var f live.Follower
	first := f.Follow(l, lead, readings, noon)
	if first.Replicas <= 14 || first.Replicas > l.MaxReplicas {
		t.Errorf("the floor is %d, want more than the 14 pods that are in use, up to %d", first.Replicas, l.MaxReplicas)
	}
	for minute, want := range []live.Need{first, first, first, first, {}} {
		if got := f.Follow(l, lead, nil, noon.Add(time.Duration(minute)*time.Minute)); got != want {
			t.Errorf("after %d minutes without readings: %+v, want %+v", minute, got, want)
		}
	}
}

func TestAFloorThatHoldsFollowsALoweredLimit(t *testing.T) {
	l, readings := week(.05, 300)
	var f live.Follower
	f.Follow(l, lead, readings, noon)
	l.MaxReplicas = 4
	if got := f.Follow(l, lead, nil, noon.Add(time.Minute)).Replicas; got != 4 {
		t.Errorf("the floor is %d, want 4", got)
	}
}

func TestBeforeADailyStepTheFloorIsWhatTheStepNeeds(t *testing.T) {
	day := slices.Concat(slices.Repeat([]float64{20}, 120), slices.Repeat([]float64{1}, 22*60))
	readings := slices.Repeat(day, 7)[:7*len(day)-1]
	l := live.Allow(schemas.SeriesOfMinutes(noon.AddDate(0, 0, -7), readings[:len(readings)-14]), 1000, 1, 50)
	if got := new(live.Follower).Follow(l, lead, readings, noon.Add(-lead)).Replicas; got != 20 {
		t.Errorf("the floor is %d, want 20", got)
	}
}

func TestRightAfterAnIncidentNoFloorWaitsForItsReturn(t *testing.T) {
	_, readings := week(.05, 300)
	for i := len(readings) - 190; i < len(readings)-10; i++ {
		readings[i] *= 15
	}
	l := live.Allow(schemas.SeriesOfMinutes(noon.AddDate(0, 0, -7), readings[:len(readings)-1]), 300, 1, 200)
	if got := floor(l, readings); got < 10 || got > 16 {
		t.Errorf("ten minutes after an incident, a usage of 9.3 pods has a floor of %d, want 10 to 16", got)
	}
}

func TestWhatCannotBeTrustedGivesNoFloor(t *testing.T) {
	l, good := week(.05, 300)
	all := func(v float64) []float64 { return slices.Repeat([]float64{v}, 60) }
	for name, tt := range map[string]struct {
		readings []float64
		late     time.Duration
	}{
		"absent": {nil, 0}, "NaN": {all(math.NaN()), 0}, "negative": {all(-1), 0}, "infinite": {all(math.Inf(1)), 0},
		"ten times too high": {all(93), 0}, "the clock is ahead": {good, 2 * time.Hour}, "the clock is behind": {good, -time.Hour},
	} {
		if got := new(live.Follower).Follow(l, lead, tt.readings, noon.Add(tt.late)).Floor(); got.Replicas != 0 || got.Message == "" {
			t.Errorf("%s: %+v, want no floor and a reason", name, got)
		}
	}
}

// The terms come from the store, and the readings from the cluster.
func FuzzFollow(f *testing.F) {
	l, readings := week(.05, 300)
	f.Add(9., 300., 1., float32(9), int64(lead), int64(0))
	f.Add(0., math.Inf(1), 1e-300, float32(0), int64(-lead), int64(time.Hour))
	f.Fuzz(func(t *testing.T, reading, price, perPod float64, mean float32, lead, late int64) {
		l := *l
		l.Price, l.PerPod, l.Rhythm.Mean = price, perPod, mean
		got := new(live.Follower).Follow(&l, time.Duration(lead), append(readings[:59:59], reading), noon.Add(time.Duration(late)))
		if got.Replicas < 0 || got.Replicas > l.MaxReplicas {
			t.Errorf("the floor is %d, want 0 to %d", got.Replicas, l.MaxReplicas)
		}
	})
}
