package comparison

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
)

// measureCapacity gives a workload with the answers of an SLO their evidence, as the nightly review would.
func (w *Subject) measureCapacity(d *savings.Workload) {
	if w.Missed == nil || d.Utilization[schemas.CPU] == 0 {
		return
	}
	cpu := d.WithIdle()
	h := &slo.History{
		Start: cpu.Start, Request: d.Requests[schemas.CPU], Idle: d.IdleCPU, CPU: cpu.Values, Ready: d.Serving.Values, Missed: widen(w.Missed),
		Target: slices.Repeat([]float64{d.Utilization[schemas.CPU]}, len(cpu.Values)),
	}
	w.Evidence = slo.Measure(h, nil)
	if w.Ready != nil {
		return
	}
	// The replicas of a file may include pods that are still starting. The reading that leaves fewer misses unexplained counts.
	h.Ready = started(h.Ready, d.StartUp)
	if other := slo.Measure(h, nil); other.Background < w.Evidence.Background {
		w.Evidence = other
	}
}

// started returns those of the pods of each minute that are older than their start.
func started(pods []float64, startUp time.Duration) []float64 {
	out := slices.Clone(pods)
	for i := range out {
		for _, n := range pods[max(0, i-int(math.Ceil(startUp.Minutes()))):i] {
			if n < out[i] {
				out[i] = n
			}
		}
	}
	return out
}

// SLOFailed reports whether the query of the SLO has failed, or was refused.
func (w *Subject) SLOFailed() bool {
	return w.SLOProblem != "" && !strings.Contains(w.SLOProblem, "gives no value")
}

// measuredPolicy returns the policy with the capacity that follows from the evidence.
func (w *Subject) measuredPolicy() schemas.Policy {
	p := w.Policy()
	(&schemas.Settings{PeakUtilization: w.Capacity}).Overlay(&p)
	p.CPUUtilization = w.Targets[schemas.CPU]
	p.LimitCPU(w.CPULimit, w.Requests[schemas.CPU])
	slo.SetCapacity(&p, w.Evidence, 0)
	return p
}

// SLOStatus says what the SLO of a replayed workload has shown. It is nil if it has none.
func (w *Subject) SLOStatus() *schemas.SLOStatus {
	if w.Missed == nil && w.Stated.SLO == nil {
		return nil
	}
	p := w.measuredPolicy()
	s := &schemas.SLOStatus{Evidence: w.Evidence, Message: slo.Explain(&p, w.Evidence), Warning: WithFlags.Replace(slo.Warning(&p, w.Evidence))}
	switch answered := slices.ContainsFunc(w.Missed, func(v float32) bool { return v >= 0 }); {
	case p.CPUUtilization == 0:
		s.Message = "The SLO measures no capacity, because the workload does not scale on CPU."
	case !answered && w.SLOProblem != "", w.SLOFailed():
		s.Warning = "--slo: " + w.SLOProblem
	case answered && w.Replicas == nil:
		s.Warning = "the column slo_missed needs the column replicas beside it"
	}
	return s
}

// SLOWarnings has the names of the workloads that each warning is about.
type SLOWarnings map[string][]string

// Add notes the warning of a workload, if it has one. The status may be nil.
func (all SLOWarnings) Add(label string, s *schemas.SLOStatus) {
	if s != nil && s.Warning != "" {
		all[s.Warning] = append(all[s.Warning], label)
	}
}

// Notes returns each warning once.
func (all SLOWarnings) Notes() (notes []string) {
	for _, warning := range slices.Sorted(maps.Keys(all)) {
		notes = append(notes, fmt.Sprintf("Warning: %s: %s.", SomeOf(all[warning]), warning))
	}
	return notes
}

// sloNotes returns what the SLOs have shown, with the warnings first.
func (r *Report) sloNotes() []string {
	var notes []string
	warnings := SLOWarnings{}
	for i := range r.Workloads {
		w := &r.Workloads[i]
		if w.SLO == nil {
			continue
		}
		warnings.Add(w.of.Label(), w.SLO)
		note := w.of.Label() + ": " + w.SLO.Message
		if e := w.SLO.Evidence; e != nil && e.Capacity > 0 {
			note += fmt.Sprintf(" On all days that were read, it missed its SLO in %d of %d minutes.", e.Missed, e.Minutes)
		}
		notes = append(notes, note)
	}
	all := append(warnings.Notes(), notes...)
	if len(all) > maxRows {
		return append(all[:maxRows], fmt.Sprintf("%d more notes on SLOs are left out; -o json has all of them.", len(all)-maxRows))
	}
	return all
}
