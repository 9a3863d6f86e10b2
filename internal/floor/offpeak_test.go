package floor_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// daytimeHPA has a minReplicas of 10.
func daytimeHPA() *hpa {
	h := newHPA()
	h.deploy(10)
	h.Fields[floor.MinReplicas].Reset = false
	return h
}

// deploy sets minReplicas as a deployment does.
func (h *hpa) deploy(minReplicas floor.Value) {
	h.Fields[floor.MinReplicas] = floor.Field{State: floor.State{Live: minReplicas, Own: minReplicas, Reset: h.Recorded}, Desired: minReplicas}
}

// lower is a decision of some minutes after noon that lowers a minReplicas of 10 to 3, for 25 minutes.
func lower(minute int) floor.Intent {
	in := decide(10, minute+47)
	d := in.Decision
	d.Policy.MinReplicas, d.Policy.OffPeakMinReplicas = 10, 3
	d.OffPeak = &schemas.OffPeak{MinReplicas: 3, Until: at(minute + 25)}
	d.Live = &schemas.Live{MaxReplicas: 20}
	return in
}

// late is that decision as the controller writes it after the run has failed to.
func late(minute int) floor.Intent {
	in := lower(minute)
	in.Decision.OffPeak = nil
	return in
}

func follow(replicas int32) floor.Intent {
	return floor.Intent{Action: floor.Follow, Live: schemas.LiveFloor{Replicas: replicas}}
}

func TestTheLifeOfAnOffPeakMinimum(t *testing.T) {
	type step struct {
		minute int
		intent floor.Intent
		want   floor.Value
	}
	tick, expire := floor.Intent{Action: floor.Tick}, floor.Intent{Action: floor.Expire}
	for name, steps := range map[string][]step{
		"it ends before its decision expires":     {{24, tick, 3}, {25, tick, 10}},
		"a run ends it if no controller does":     {{24, expire, 3}, {25, expire, 10}},
		"a run renews it":                         {{15, lower(15), 3}, {39, tick, 3}},
		"a run without it ends it":                {{15, decide(10, 60), 10}},
		"a run that is too late lowers nothing":   {{25, lower(0), 10}},
		"a live floor counts above it":            {{1, follow(6), 6}, {2, follow(2), 3}},
		"a live floor at the user's value":        {{1, follow(10), 10}, {2, follow(0), 10}, {15, lower(15), 10}, {30, lower(30), 3}},
		"a doubt that lasts outlasts each run":    {{1, follow(10), 10}, {14, follow(10), 10}, {15, lower(15), 10}, {29, follow(10), 10}, {30, lower(30), 10}, {45, lower(45), 10}, {60, lower(60), 3}},
		"an event below the user's value ends it": {{1, schedule(5, 10), 10}, {15, lower(15), 10}, {50, lower(50), 10}, {61, lower(61), 3}},
		"a late write keeps the backoff":          {{1, schedule(5, 10), 10}, {15, late(15), 10}, {30, lower(30), 10}},
		"an event above it leaves the user's":     {{1, schedule(12, 10), 12}, {10, tick, 10}},
		"a controller that leaves ends it":        {{1, floor.Intent{Action: floor.Untune}, 10}, {2, tick, 10}},
		"a release ends it":                       {{1, floor.Intent{Action: floor.Release}, 10}},
	} {
		t.Run(name, func(t *testing.T) {
			h := daytimeHPA()
			for i, s := range append([]step{{0, lower(0), 3}}, steps...) {
				for _, attempt := range []string{"first", "repeated"} {
					h.write(s.intent, s.minute)
					if got := h.minReplicas(); got != s.want {
						t.Fatalf("after the %s write of step %d, minReplicas is %d, want %d", attempt, i, got, s.want)
					}
				}
			}
		})
	}
}

func TestAMinimumThatWasRaisedDuringTheRunIsNotLowered(t *testing.T) {
	h := daytimeHPA()
	h.deploy(14)
	if h.write(lower(0), 0); h.minReplicas() != 14 {
		t.Errorf("minReplicas is %d, want 14", h.minReplicas())
	}
}

// Where the policy has the user's minReplicas, it is a floor, and the off-peak minimum is a lower one.
func TestAnOffPeakMinimumBelowThatOfThePolicy(t *testing.T) {
	h := newHPA()
	h.write(lower(0), 0)
	night := h.minReplicas()
	if h.write(floor.Intent{Action: floor.Tick}, 25); night != 3 || h.minReplicas() != 10 {
		t.Errorf("minReplicas is %d and then %d, want 3 and 10", night, h.minReplicas())
	}
}

func TestWithoutTheSettingNothingGoesBelowTheUsersMinimum(t *testing.T) {
	for seed := range uint64(200) {
		r, h := rand.New(rand.NewPCG(seed, 0)), daytimeHPA()
		for minute := range 100 {
			n := 1 + r.Int32N(20)
			stray := lower(minute) // as a faulty plugin might leave it
			stray.Decision.Policy.OffPeakMinReplicas = 0
			intents := []floor.Intent{
				stray, decide(n, minute+30, schemas.Move{From: at(minute + 2), MinReplicas: 1 + r.Int32N(20)}), follow(n), schedule(n, minute+5),
				{Action: floor.Tick}, {Action: floor.Expire}, {Action: floor.Untune}, {Action: floor.Release},
			}
			if r.IntN(10) == 0 {
				h.deploy(floor.Value(n))
			}
			h.write(intents[r.IntN(len(intents))], minute)
			if own := h.Fields[floor.MinReplicas].Own; h.minReplicas() < own {
				t.Fatalf("seed %d, minute %d: minReplicas is %d, and the user's %d", seed, minute, h.minReplicas(), own)
			}
		}
	}
}

func TestAnOffPeakMinimumInAnAnnotation(t *testing.T) {
	for _, o := range []floor.OffPeak{{}, {Replicas: 3, Instead: 10, Until: noon}, {Instead: 10, Until: noon}} {
		if got := floor.ParseOffPeak(o.String()); got != o {
			t.Errorf("%q is read as %+v", o, got)
		}
	}
	for _, text := range []string{"off-peak 3", "off-peak 0 instead of 10 until 2026-03-02T12:00:00Z", "off-peak -1 instead of 10 until 2026-03-02T12:00:00Z", "off-peak 3 instead of 10 until never"} {
		if got := floor.ParseOffPeak(text); got != (floor.OffPeak{}) {
			t.Errorf("%q is read as %+v, want nothing", text, got)
		}
	}
}

func TestWhichReadingsAreADoubt(t *testing.T) {
	gap := math.NaN()
	for _, tt := range []struct {
		readings []float64
		want     bool
	}{{[]float64{9, 2.6}, false}, {[]float64{2, gap}, false}, {[]float64{2, gap, gap}, true}, {nil, true}, {[]float64{2, 2.8}, true}} {
		if got := floor.Doubt(3, 1, tt.readings); (got != "") != tt.want {
			t.Errorf("for three pods of one core, %v gives %q", tt.readings, got)
		}
	}
}
