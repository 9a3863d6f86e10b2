package comparison

import (
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/schemas"
)

// describe returns the workload for a replay, or says why there can be none.
func (w *Subject) describe(start time.Time) (*savings.Workload, error) {
	policy := w.Policy()
	(&schemas.Settings{PeakUtilization: w.Capacity}).Overlay(&policy)
	measured := w.measuredPolicy()
	policy.SLOCapacity, policy.SLOCapacityFrom = measured.SLOCapacity, measured.SLOCapacityFrom
	usage := replay.Usage{Start: start, CPU: widen(w.CPU), Memory: widen(w.Memory), Pods: widen(w.Replicas), Ready: widen(w.Ready), Load: widen(w.Load), Backlog: widen(w.Backlog), Missed: widen(w.Missed)}
	setup := &schemas.Setup{
		MinReplicas: w.MinReplicas, MaxReplicas: w.MaxReplicas, Requests: w.Requests, CPULimit: w.CPULimit, Utilization: w.Targets,
		Behavior: replay.SpellBehavior(w.Behavior), StartUp: schemas.Duration(w.LeadTime), Triggers: w.Triggers,
	}
	w.setUsualStart(setup)
	described, err := replay.Describe(setup, policy, usage)
	if err != nil {
		return nil, err
	}
	if w.Capped {
		uncap(described.Demand[schemas.CPU].Values, usage.Pods, w.CPULimit, described.StartUp)
	}
	return &savings.Workload{
		FewestReplicas: w.FewestPods, Evidence: w.Evidence,
		Workload: *described, Replicas: replay.Trace{Start: start, Values: usage.Pods}, Step: w.Step, Calendar: w.Calendar,
		KeepsTarget: w.Container != "" || w.Absolute,
		Live:        described.Load() != schemas.CPU || !strings.HasPrefix(w.Autoscaler, "ScaledObject/"),
	}, nil
}

// Replayed returns a workload that has passed its check, for a replay.
func (w *Subject) Replayed(start time.Time) *savings.Workload {
	out, _ := w.describe(start)
	if w.measureCapacity(out); w.Evidence != nil {
		out, _ = w.describe(start)
	}
	return out
}

func widen(values []float32) []float64 {
	out := slices.Grow([]float64(nil), len(values))
	for _, v := range values {
		out = append(out, float64(v))
	}
	return out
}

// uncap turns the usage of pods with a CPU limit into their demand. Those that are older than their
// start count as Ready, unless more was used than they can.
func uncap(cpu, pods []float64, limit float64, startUp time.Duration) {
	for i, ready := range started(pods[:min(len(cpu), len(pods))], startUp) {
		if cpu[i]*schemas.AtLimit > ready*limit {
			ready = pods[i]
		}
		if ready > 0 {
			cpu[i] = (&schemas.CPUReading{Ready: int32(ready), Usage: cpu[i], Warm: int32(ready), WarmUsage: cpu[i], Limit: limit}).Demand()
		}
	}
}
