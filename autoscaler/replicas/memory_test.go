package replicas_test

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestOnlyMemoryThatMorePodsRelieveCounts(t *testing.T) {
	for name, tt := range map[string]struct {
		own, perCore, drift float64 // GiB
		want                int32
	}{
		"a fixed heap":                 {.6, 0, 0, 3},
		"a heap above the target":      {.85, 1, 0, 3},
		"a heap that grows with age":   {.3, 0, .3, 3},
		"memory that follows the work": {.25, 1.5, 0, 7}, // 3 GiB, and 0.45 for each pod
	} {
		var cpu, memory, pods []float64
		for i := range 200 {
			cores, n := 2+math.Sin(float64(i)), float64(6+i/10%3)
			cpu, pods, memory = append(cpu, cores), append(pods, n), append(memory, gib*(n*(tt.own+tt.drift*float64(i)/200)+tt.perCore*cores))
		}
		all := forecasts{schemas.CPU: flat(schemas.CPU, 2, 2, 2), schemas.Memory: flat(schemas.Memory, 9*gib, 9*gib, 9*gib)}
		d := replicas.Plan(replicas.Input{
			Now: now, Interval: 15 * time.Minute, Policy: policy(onMemory), Requests: schemas.Requests{schemas.CPU: 1, schemas.Memory: gib},
			Forecasts: all, Memory: replicas.FitMemory(cpu, memory, pods),
		})
		next := replicas.NewOutlook(&d, 15*time.Minute, 1)
		for _, f := range all {
			next.Add(f)
		}
		if got, err := replicas.Recompute(&d); got != tt.want || err != nil || next.Floors()[0] != tt.want {
			t.Errorf("%s: the floor is %d and then %v, want %d: %s, %v", name, got, next.Floors(), tt.want, d.Message, err)
		}
	}
}
