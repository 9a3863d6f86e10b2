package replay

import (
	"cmp"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// flatMinutes is the number of minutes at a ceiling from which it counts. They must have had
	// flatCounts different numbers of pods, because the same load on the same pods is flat, too.
	flatMinutes, flatCounts = 10, 3
	// aboveTarget is the lowest ceiling, as a multiple of the autoscaler's target. Below it, the autoscaler
	// itself keeps a slowly rising load flat.
	aboveTarget = 1.2
	// outliers is the number of readings that may be wrong.
	outliers = 2
)

// ceilingOf returns the cores at which the usage of a pod has repeatedly gone flat, as that of a saturated
// thread does, or 0. Target is the cores that the autoscaler aims at.
func ceilingOf(cpu, ready []float64, target float64) float64 {
	type minute struct{ cores, pods float64 }
	var hot []minute
	for i := range min(len(cpu), len(ready)) {
		if ready[i] > 0 && cpu[i] > target*ready[i] {
			hot = append(hot, minute{cpu[i] / ready[i], ready[i]})
		}
	}
	if len(hot) < flatMinutes {
		return 0
	}
	var highest [outliers + 1]float64 // ascending
	for _, m := range hot {
		if m.cores > highest[0] {
			highest[0] = m.cores
			slices.Sort(highest[:])
		}
	}
	top, flat, justBelow, counts := highest[0], 0, 0, map[float64]bool{}
	for _, m := range hot {
		switch below := 1 - m.cores/top; {
		case below <= 1-schemas.AtLimit:
			flat++
			counts[m.pods] = true
		case below <= 3*(1-schemas.AtLimit):
			justBelow++
		}
	}
	if top < aboveTarget*target || flat < flatMinutes || len(counts) < flatCounts || flat <= justBelow {
		return 0
	}
	return top
}

// stillHolds returns a ceiling that was seen earlier, or 0 if pods have exceeded it since.
func stillHolds(ceiling float64, cpu, ready []float64) float64 {
	const refutes = 1.05
	above := 0
	for i := range min(len(cpu), len(ready)) {
		if ready[i] > 0 && cpu[i] > refutes*ceiling*ready[i] {
			above++
		}
	}
	if above > outliers {
		return 0
	}
	return ceiling
}

// limitAtCeiling gives a workload whose pods have a ceiling that CPU limit, and returns the demand that
// a source of usage would have measured with it. Otherwise it returns the given demand. Earlier is a
// ceiling that was seen before these minutes, or 0: floors keep pods from showing it again.
func (w *Workload) limitAtCeiling(cpu []float64, target, earlier float64) []float64 {
	ready := w.Serving.Values
	ceiling := cmp.Or(ceilingOf(cpu, ready, target), stillHolds(earlier, cpu, ready))
	if target == 0 || ceiling == 0 || w.CPULimit > 0 && ceiling >= schemas.AtLimit*w.CPULimit {
		return cpu
	}
	w.CPULimit = ceiling
	demand := slices.Clone(cpu)
	for i := range min(len(cpu), len(ready)) {
		if ready[i] > 0 {
			pods := int32(ready[i])
			demand[i] = (&schemas.CPUReading{Ready: pods, Usage: cpu[i], Warm: pods, WarmUsage: cpu[i], Limit: ceiling}).Demand()
		}
	}
	return demand
}

// CappedMinutes returns the number of minutes of a period in which the pods were at their CPU limit or at a
// ceiling. The true demand of those is unknown, so that a replay shows only a lower bound of what serving it costs.
func (w *Workload) CappedMinutes(from, to time.Time) (n int) {
	if w.CPULimit == 0 || w.Load() != schemas.CPU {
		return 0
	}
	demand := w.Demand[schemas.CPU]
	for at := from; at.Before(to); at = at.Add(time.Minute) {
		if pods := w.Serving.At(at); pods > 0 && demand.At(at)/pods+w.IdleCPU >= schemas.AtLimit*w.CPULimit {
			n++
		}
	}
	return n
}
