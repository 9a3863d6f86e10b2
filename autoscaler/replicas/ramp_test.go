package replicas_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// written returns the floor of each minute of four hours, as the writer paces the decisions of each quarter
// hour. The demand is 2 pods, and after three hours a peak, which is forecast or announced.
func written(t *testing.T, limit *schemas.ScaleUpLimit, peak int32, moves, announced bool) []int32 {
	start := time.Date(2026, 3, 9, 5, 0, 0, 0, time.UTC)
	policy := schemas.DefaultPolicy()
	policy.MinReplicas, policy.MaxReplicas, policy.CPUUtilization, policy.ScaleUp = 2, 50, 1, limit
	later := float64(peak)
	if announced {
		later, policy.Announced = 2, schemas.Announcements{{Name: "sale", Start: "08:00", End: "12:00", MinReplicas: peak}}
	}
	f := &schemas.Forecast{
		Resource: schemas.CPU, Origin: start, Step: schemas.DefaultStep, Levels: []float64{.8},
		Values: slices.Concat(slices.Repeat([]float64{2}, 12), slices.Repeat([]float64{later}, 20)),
	}
	var out []int32
	var d schemas.Decision
	var pace floor.Pace
	present := policy.MinReplicas
	for minute := range 240 {
		now := start.Add(time.Duration(minute) * time.Minute)
		if minute%15 == 0 {
			d = replicas.Plan(replicas.Input{
				Now: now, Interval: schemas.DefaultStep, Policy: policy, Moves: moves,
				Requests: schemas.Requests{schemas.CPU: 1}, Forecasts: map[schemas.Resource]*schemas.Forecast{schemas.CPU: f},
			})
			replicas.Announce(&d)
			replicas.FitMoves(&d)
			recompute(t, d)
		}
		present = pace.Step(limit, present, d.FloorAt(now), present, now)
		out = append(out, present)
	}
	return out
}

func TestAPacedFloorArrivesInTime(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		limit := &schemas.ScaleUpLimit{Pods: 1 + random.Int32N(4), Percent: 25 * random.Int32N(3), Smaller: random.IntN(2) == 0, PeriodSeconds: []int32{60, 120, 300}[random.IntN(3)]}
		peak, moves, announced := 3+random.Int32N(25), random.IntN(4) > 0, random.IntN(2) == 0
		free, paced := written(t, nil, peak, true, announced), written(t, limit, peak, moves, announced)
		due, arrived := slices.Index(free, peak), slices.Index(paced, peak)
		// If the period does not divide the time between two moves, a part of a step may begin a period anew.
		late := int(replicas.MoveEvery/time.Second) % int(limit.PeriodSeconds) / 60 * int(limit.PeriodSeconds/60)
		if arrived < 0 || arrived > due+late || moves && arrived < due {
			t.Fatalf("seed %d, %+v: the floor of %d arrives in minute %d, want %d", seed, limit, peak, arrived, due)
		}
		steps := 0
		for n := int32(2); n < peak; n = replicas.StepUp(limit, n) {
			steps++
		}
		// It may begin one change of the floor earlier than the steps need.
		begun := slices.IndexFunc(paced, func(n int32) bool { return n > 2 })
		if needed := (steps - 1) * int(limit.PeriodSeconds/60); due-begun > needed+15 || moves && due-begun > needed+5 {
			t.Fatalf("seed %d, %+v: the floor begins to rise %d minutes early, but needs only %d", seed, limit, due-begun, needed)
		}
	}
}
