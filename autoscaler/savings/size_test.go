package savings

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

// Three pods request 2 cores and 4 GiB, and use a twentieth.
func TestSizes(t *testing.T) {
	const cpu, memory, gib = schemas.CPU, schemas.Memory, 1 << 30
	type r = schemas.Requests
	start := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		pod    Pod
		change func(*Workload)
		want   r
	}{
		"at most half, and no memory without its peak": {Pod{NeverKilled: true}, nil, r{cpu: 1}},
		"a small peak":              {Pod{NeverKilled: true, MemoryPeak: gib / 5}, nil, r{cpu: 1, memory: 2 * gib}},
		"a margin":                  {Pod{NeverKilled: true, MemoryPeak: 2 * gib}, nil, r{cpu: 1, memory: 2.5 * gib}},
		"an OOM kill":               {Pod{Killed: true, MemoryPeak: gib}, nil, r{cpu: 1}},
		"kills are unknown":         {Pod{MemoryPeak: gib}, nil, r{cpu: 1}},
		"more memory":               {Pod{MemoryPeak: 8 * gib, KeepsCPU: true}, nil, r{memory: 10 * gib}},
		"below its limit":           {Pod{MemoryPeak: 8 * gib, KeepsCPU: true, Limits: r{memory: 9 * gib}}, nil, r{memory: 9*gib - 2<<20}},
		"a costly start":            {Pod{StartCPU: 1.2}, nil, r{cpu: 1.5}},
		"a sidecar":                 {Pod{Requests: r{cpu: 1.5}}, nil, r{cpu: .75}},
		"a GPU costs the most":      {Pod{Rest: 30}, nil, nil},
		"Guaranteed":                {Pod{Limits: r{cpu: 2, memory: 4 * gib}, NeverKilled: true, MemoryPeak: 2 * gib}, nil, nil},
		"Guaranteed, and killed":    {Pod{Limits: r{cpu: 2, memory: 4 * gib}, Killed: true, MemoryPeak: 4 * gib}, nil, r{memory: 6 * gib}},
		"lowest requests":           {Pod{NeverKilled: true, MemoryPeak: gib, Least: r{cpu: 1.2, memory: 3 * gib}}, nil, r{cpu: 1.2, memory: 3 * gib}},
		"a highest request":         {Pod{MemoryPeak: 8 * gib, KeepsCPU: true, Most: r{memory: 9 * gib}}, nil, r{memory: 9 * gib}},
		"a target for memory":       {Pod{NeverKilled: true, MemoryPeak: gib}, func(w *Workload) { w.Utilization[memory], w.Demand[memory] = .8, w.Demand[cpu] }, r{cpu: 1}},
		"a burst in the first week": {Pod{}, func(w *Workload) { w.Demand[cpu].Values[3*minutesADay] = 3.8 }, r{cpu: 1.5}},
		"a burst on a judged day":   {Pod{}, func(w *Workload) { w.Demand[cpu].Values[9*minutesADay] = 3.8 }, nil},
	} {
		w := &Workload{Workload: replay.Workload{
			Demand:   map[schemas.Resource]replay.Trace{cpu: {Start: start, Values: slices.Repeat([]float64{.3}, 10*minutesADay)}},
			Requests: r{cpu: 2, memory: 4 * gib}, Utilization: map[schemas.Resource]float64{cpu: .7}, MinReplicas: 3, MaxReplicas: 20, StartUp: time.Minute,
		}}
		if tt.change != nil {
			tt.change(w)
		}
		if tt.pod.Requests == nil {
			tt.pod.Requests = w.Requests
		}
		got, err := SizeOf(w, &tt.pod, start.Add(7*day), start.Add(10*day))
		if err != nil || (got == nil) != (tt.want == nil) || got != nil && !maps.Equal(got.Requests, tt.want) {
			t.Errorf("%s: %+v, %v; want %v", name, got, err, tt.want)
		}
	}
}
