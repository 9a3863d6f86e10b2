package replicas_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// The outlook has the floors that the next decisions set, if they get the same forecasts.
func TestOutlookIsWhatTheNextDecisionsSet(t *testing.T) {
	const interval, decisions = 15 * time.Minute, 95
	start := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		levels := []float64{.1, .5, .8, .9}
		forecasts := map[schemas.Resource]*schemas.Forecast{}
		for _, r := range schemas.PodResources() {
			f := &schemas.Forecast{Resource: r, Origin: start, Step: interval, Levels: levels}
			peaks := random.IntN(17)
			for i := range schemas.DefaultHorizon {
				v := 8 * random.Float64()
				for j := range levels {
					f.Values = append(f.Values, v*(1+float64(j)/4))
					if i < peaks {
						f.Peaks = append(f.Peaks, v*(1.5+float64(j)/4))
					}
				}
			}
			forecasts[r] = f
		}
		policy := schemas.DefaultPolicy()
		policy.Mode = []schemas.Mode{schemas.Auto, schemas.Shadow}[random.IntN(2)]
		policy.MaxReplicas = 40
		policy.Hold = time.Duration(random.IntN(2)*random.IntN(61)) * time.Minute
		policy.MaxStep = int32(random.IntN(5))
		if random.IntN(2) == 0 {
			policy.Announced = schemas.Announcements{{Name: "evening", Start: "18:00", End: "20:00", MinReplicas: 30}, {Name: "night", Start: "01:00", End: "02:00", Times: 2}}
		}
		moves := seed%2 == 0 && policy.Hold == 0
		decide := func(at time.Time, before *schemas.Decision) schemas.Decision {
			d := replicas.Plan(replicas.Input{
				Now: at, Interval: interval, Policy: policy, Requests: schemas.Requests{schemas.CPU: .25, schemas.Memory: .5},
				Forecasts: forecasts, Previous: before, Moves: moves,
			})
			replicas.Announce(&d)
			d.Applied = policy.Mode == schemas.Auto
			return d
		}
		d := decide(start, nil)
		o := replicas.NewOutlook(&d, interval, decisions)
		for _, r := range schemas.PodResources() {
			o.Add(forecasts[r])
		}
		floors := o.Floors()
		if len(floors) < decisions-1 {
			t.Fatalf("the outlook has %d floors, want %d", len(floors), decisions-1)
		}
		for i, got := range floors[:decisions-1] {
			d = decide(start.Add(time.Duration(i+1)*interval), &d)
			if got != d.MinReplicas {
				t.Fatalf("seed %d: decision %d sets a floor of %d (%s), but the outlook has %d", seed, i+1, d.MinReplicas, d.Message, got)
			}
		}
	}
}

func TestOutlookWithoutForecasts(t *testing.T) {
	policy := schemas.DefaultPolicy()
	d := schemas.Decision{Time: time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), Policy: policy, Reason: schemas.InsufficientData, MinReplicas: 1}
	if got := replicas.NewOutlook(&d, 15*time.Minute, 8).Floors(); got != nil {
		t.Errorf("without a forecast, the outlook is %v, want none", got)
	}
	d.Policy.Announced = schemas.Announcements{{Name: "one o'clock", Start: "13:00", End: "13:30", MinReplicas: 5}}
	got := replicas.NewOutlook(&d, 15*time.Minute, 8).Floors()
	// The pods are Ready when it begins, so the floor rises one decision earlier.
	want := []int32{1, 1, 5, 5, 5, 1, 1, 1}
	for i := range want {
		if i >= len(got) || got[i] != want[i] {
			t.Fatalf("with an announced floor, the outlook is %v, want %v", got, want)
		}
	}
}

func TestOutlookKeepsAFloorThatACollapseHolds(t *testing.T) {
	const interval = 15 * time.Minute
	start := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	f := &schemas.Forecast{Resource: schemas.CPU, Origin: start, Step: interval, Levels: []float64{.8}, Values: slices.Repeat([]float64{1.3}, 12)}
	policy := schemas.DefaultPolicy()
	d := replicas.Plan(replicas.Input{
		Now: start, Interval: interval, Policy: policy, Requests: schemas.Requests{schemas.CPU: 1}, Forecasts: map[schemas.Resource]*schemas.Forecast{schemas.CPU: f},
		Previous: &schemas.Decision{Time: start.Add(-interval), Policy: policy, MinReplicas: 5}, Collapsed: "the usage has collapsed", CollapsedUntil: start.Add(time.Hour),
	})
	outlook := replicas.NewOutlook(&d, interval, 5)
	outlook.Add(f)
	if got, want := outlook.Floors(), []int32{5, 5, 5, 2, 2}; !slices.Equal(got, want) {
		t.Errorf("the next floors are %v, want %v", got, want)
	}
}
