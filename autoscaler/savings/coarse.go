package savings

import (
	"math"
)

// MeasuredEvery returns the number of minutes between two true measurements of the demand. It is
// above 1 if the minutes between them repeat a value, or lie on a straight line. Such minutes tell
// what the next ones bring, and real ones do not. So the workload is replayed without live floors.
func (w *Workload) MeasuredEvery() int {
	steps := changes(w.Demand[w.Load()].Values)
	digit := math.Inf(1) // the last one, to which the values are rounded
	for _, v := range steps {
		if v = math.Abs(v); v > 1e-9 {
			digit = min(digit, v)
		}
	}
	return max(int(w.Step.Minutes()), grid(steps, digit), grid(changes(steps), digit))
}

func changes(values []float64) []float64 {
	out := make([]float64, max(0, len(values)-1))
	for i := range out {
		out[i] = values[i+1] - values[i]
	}
	return out
}

// grid returns the distance at which single changes stand out from their neighbours, or 1. A
// regular job has no grid, because its end stands out as well.
func grid(changes []float64, digit float64) int {
	var marks [60]int // by the minute of the hour
	all, known := 0, 0
	for i := 1; i+1 < len(changes); i++ {
		by := math.Abs(changes[i]) - 3*max(math.Abs(changes[i-1]), math.Abs(changes[i+1]))
		if !math.IsNaN(by) {
			known++
		}
		if by > 1.5*digit {
			marks[i%60]++
			all++
		}
	}
	for every := 60; every > 1; every-- {
		for first := 0; first < every && 60%every == 0; first++ {
			on := 0
			for m := first; m < 60; m += every {
				on += marks[m]
			}
			if 3*on > 2*all && 3*on*every > known {
				return every
			}
		}
	}
	return 1
}
