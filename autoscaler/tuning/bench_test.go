package tuning_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/samples"
)

// BenchmarkNight chooses for components with live floors, from a store that has 14 days of their
// recorded CPU usage, and of their memory, by the minute.
func BenchmarkNight(b *testing.B) {
	for _, n := range []int{32, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			store, decisions := fleet(b, n)
			for b.Loop() {
				if choices, err := tuning.Chosen(b.Context(), store, decisions, today); err != nil || len(choices) != n {
					b.Fatal(len(choices), err)
				}
			}
		})
	}
}

func fleet(b *testing.B, n int) (*artifact.Store, []schemas.Decision) {
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	all, err := traces.Load()
	must(err)
	decisions := make([]schemas.Decision, n)
	for i := range decisions {
		decisions[i] = schemas.Decision{Component: component(fmt.Sprintf("c%04d", i)), Policy: policy()}
		decisions[i].Policy.CPUUtilizationFrom = "HorizontalPodAutoscaler/web"
	}
	store := artifact.New(membucket.New(nil), artifact.Options{})
	table, from, cores, bytes := samples.New(store, samples.Options{}), today.Add(-14*day), .25, 1e9
	for start := from; start.Before(today); start = start.Add(day) {
		stage, set := table.Stage("collect-"+start.Format(time.DateOnly)), columnar.NewSamples(schemas.DefaultStep)
		for i := range decisions {
			values := all[i%len(all)].Values
			scale := 20 * cores / slices.Max(values)
			for at := start; at.Before(start.Add(day)); at = at.Add(schemas.DefaultStep) {
				var cpu, memory schemas.Readings
				for m := range 15 {
					v := scale * values[(int(at.Sub(from)/time.Minute)+m+i)%len(values)]
					cpu, memory = append(cpu, v), append(memory, bytes*(1+v/10))
				}
				usage := func(readings []float64) *schemas.Usage {
					s := schemas.SeriesOfMinutes(at, readings)
					return &schemas.Usage{Mean: s.Mean[0], Max: s.Max[0], Count: 15}
				}
				must(set.Add(&schemas.Sample{
					Component: decisions[i].Component, Start: at, CPURequest: &cores, MemoryRequest: &bytes, CPU: usage(cpu), Memory: usage(memory),
					Minutes: map[schemas.Resource]schemas.Readings{schemas.CPU: cpu, schemas.Memory: memory},
				}))
			}
		}
		must(stage.Add(b.Context(), set))
		m, err := stage.Commit(b.Context())
		must(err)
		_, err = table.Merge(b.Context(), m, start.Add(day))
		must(err)
	}
	return store, decisions
}
