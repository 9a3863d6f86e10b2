// Package recorded has the sixteen workloads of the demonstration. Their usage was recorded on real clusters.
package recorded

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

// The settings of the workloads. They are the same for all, and those that a
// careful operator would choose for a reactive autoscaler.
const (
	service     = "crane"
	minReplicas = 2
	maxReplicas = 50
	utilization = 0.7 // target of the HPA
	startUp     = 2 * time.Minute
	// A pod serves a seventh of the median demand, so that a usual minute needs ten
	// pods at the target. But it serves at least so much that the maximum number of
	// pods serves 99.9 % of the minutes at the target.
	usualPods     = 7
	servedMinutes = 0.999
	// Request is the request of a pod. The published series have no unit and differ
	// by seven orders of magnitude. Each is scaled so that its pods have this size.
	Request = 0.25 // cores
)

// ReplayDays is the length of the replay in days.
const ReplayDays = 8

// ReplayEnd is the common end of the series, so that all of them are replayed
// together. They were recorded at different times. Each is moved by whole
// days, so that its hours stay the same.
var ReplayEnd = time.Date(2021, 10, 24, 0, 0, 0, 0, time.UTC)

// ReplayStart is the start of the replay. The data before it is history.
var ReplayStart = ReplayEnd.Add(-ReplayDays * 24 * time.Hour)

// Workloads returns the workloads, whose load ends with [ReplayEnd].
func Workloads() ([]sim.Workload, error) {
	all, err := traces.Load()
	if err != nil {
		return nil, err
	}
	workloads := make([]sim.Workload, 0, len(all))
	for _, t := range all {
		days := ReplayEnd.Sub(t.End().Truncate(24 * time.Hour))
		start := t.Start.Add(days.Truncate(24 * time.Hour))
		values := t.Values[:min(len(t.Values), int(ReplayEnd.Sub(start)/time.Minute))]
		sorted := slices.Sorted(slices.Values(values))
		quantile := func(q float64) float64 { return sorted[int(q*float64(len(sorted)-1))] }
		scale := Request / max(quantile(.5)/usualPods, quantile(servedMinutes)/(maxReplicas*utilization))
		for i := range values {
			values[i] *= scale
		}
		workloads = append(workloads, sim.Workload{
			Component: schemas.ComponentID{Service: service, Component: t.Name},
			Workload: replay.Workload{
				Demand:      map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: values}},
				Requests:    schemas.Requests{schemas.CPU: Request},
				Utilization: map[schemas.Resource]float64{schemas.CPU: utilization},
				MinReplicas: minReplicas,
				MaxReplicas: maxReplicas,
				StartUp:     startUp,
			},
		})
	}
	return workloads, nil
}
