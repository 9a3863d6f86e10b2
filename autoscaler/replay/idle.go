package replay

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// fewestDrops is the number of scale-downs from which the idle CPU of a pod is estimated.
const fewestDrops = 16

// idleOf returns a lower bound of the cores that a Ready pod uses without load, or 0. Pods go some
// minutes after their load, so what the demand then drops by, beyond its trend, was their own.
//
// Metrics that lag look the same for a while. So the drop must last.
func idleOf(cpu, ready []float64) float64 {
	return max(0, min(dropPerPod(cpu, ready, 3), dropPerPod(cpu, ready, 6)))
}

// dropPerPod compares the change over some minutes in which pods go with those before and after.
func dropPerPod(cpu, ready []float64, minutes int) float64 {
	var drops []float64
	for i := minutes; i+2*minutes < min(len(cpu), len(ready)); i++ {
		if !(ready[i+1] < ready[i]) || ready[i+minutes] != ready[i+1] {
			continue
		}
		step := func(v []float64) float64 {
			return v[i+minutes] - v[i] - (v[i]-v[i-minutes]+v[i+2*minutes]-v[i+minutes])/2
		}
		if pods, cores := step(ready), step(cpu); pods <= -1 && !math.IsNaN(cores) {
			drops = append(drops, cores/pods)
		}
	}
	if len(drops) < fewestDrops {
		return 0
	}
	slices.Sort(drops)
	return drops[len(drops)/2-int(math.Sqrt(float64(len(drops)))/2)] // the median, less its standard error
}

// withoutIdle returns the idle cores of a pod, and the demand without them. Below a twentieth of the
// cores that the autoscaler aims at, they are noise. Above half of them, they are not believed.
func withoutIdle(u *Usage, target float64) (float64, []float64) {
	idle := min(max(u.IdleCPU, idleOf(u.CPU, u.Ready)), target/2)
	if idle <= target/20 {
		return 0, u.CPU
	}
	work := slices.Clone(u.CPU)
	for i, n := range u.Ready[:min(len(u.Ready), len(work))] {
		if math.IsNaN(n) {
			n = work[i] / target
		}
		work[i] = max(0, work[i]-idle*n)
		if i > 0 && u.CPU[i] == u.CPU[i-1] { // held during a warm-up, with the idle CPU of the earlier pods
			work[i] = work[i-1]
		}
	}
	return idle, work
}

// WithIdle returns the CPU demand as it was measured, with the idle CPU of the pods that have served it.
func (w *Workload) WithIdle() Trace {
	work := w.Demand[schemas.CPU]
	measured := Trace{work.Start, slices.Clone(work.Values)}
	for i, cores := range work.Values {
		pods := w.Serving.At(work.Start.Add(time.Duration(i) * time.Minute))
		if math.IsNaN(pods) {
			pods = cores / w.Within(schemas.CPU, cmp.Or(w.Utilization[schemas.CPU], 1))
		}
		measured.Values[i] += w.IdleCPU * pods
	}
	return measured
}
