package demo

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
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
	// request is the request of a pod. The published series have no unit and differ
	// by seven orders of magnitude. Each is scaled so that its pods have this size.
	request = 0.25 // cores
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
		scale := request / max(quantile(.5)/usualPods, quantile(servedMinutes)/(maxReplicas*utilization))
		for i := range values {
			values[i] *= scale
		}
		workloads = append(workloads, sim.Workload{
			Component: schemas.ComponentID{Service: service, Component: t.Name},
			Workload: replay.Workload{
				Demand:      map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: values}},
				Requests:    schemas.Requests{schemas.CPU: request},
				Utilization: map[schemas.Resource]float64{schemas.CPU: utilization},
				MinReplicas: minReplicas,
				MaxReplicas: maxReplicas,
				StartUp:     startUp,
			},
		})
	}
	return workloads, nil
}

// realPods gives a workload pods like those of a Java service: a fixed heap, an expensive start, a
// CPU limit, and now and then a wait for a node.
func realPods(w *sim.Workload) {
	const memory = 512 << 20
	w.Requests[schemas.Memory], w.CPULimit = memory, 4*request
	w.Pods = sim.Pods{
		Memory: schemas.PodMemory{Own: .85 * memory}, Idle: .02, Starting: 2, WarmUp: .3, WarmUpFor: 2 * time.Minute,
		NodeShare: .05, NodeWait: 2 * time.Minute,
	}
}

// Catalog has the policies and workloads of the simulated cluster.
type Catalog struct{ Cluster *sim.Cluster }

// Policy returns the default policy with the bounds and the target of the
// workload's own autoscaler.
func (c Catalog) Policy(id schemas.ComponentID) schemas.Policy {
	p := schemas.DefaultPolicy()
	w := c.Cluster.Workload(id)
	if w == nil {
		p.Mode = schemas.Off
		return p
	}
	p.Mode = schemas.Auto
	p.MinReplicas, p.MaxReplicas = w.MinReplicas, w.MaxReplicas
	p.Adopt("HorizontalPodAutoscaler/"+c.Target(id).Name, w.Utilization)
	_, setup := c.Cluster.Measured(id, 0)
	p.LeadTime = time.Duration(setup.StartUp)
	p.ScaleUp = replay.ScaleUpLimit(w.Behavior)
	w.State(&p)
	if w.Objective != nil {
		p.SLO = w.Objective.Query
	}
	p.LimitCPU(w.CPULimit, w.Requests[schemas.CPU])
	return p
}

// Target returns the workload.
func (c Catalog) Target(id schemas.ComponentID) *framework.Target { return c.Cluster.Target(id) }
