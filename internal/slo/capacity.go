package slo

import (
	"cmp"
	"fmt"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// Step returns the highest target CPU utilization that the evidence allows after some further weeks in which the SLO
// holds, or 0. It is never above a usage at which the SLO has held. The evidence may be nil.
func Step(e *schemas.Evidence, weeks int) float64 {
	if e == nil || e.Proven == 0 {
		return 0
	}
	target := float64(e.Proven) / 100
	for range weeks + 1 {
		target = schemas.NextTarget(target)
	}
	return min(target, float64(e.Held)/100)
}

// SetCapacity gives a policy the capacity that follows from the evidence, which may be nil. Trial is a raised target
// that self-scaling may set and withdraw by itself, or 0. Like a user's own target, it stands for 80 % of what a pod
// serves, until misses show otherwise.
func SetCapacity(p *schemas.Policy, e *schemas.Evidence, trial float64) {
	p.SLOCapacity, p.SLOCapacityFrom = 0, ""
	if e == nil || p.StatesCapacity() {
		return
	}
	unlimited := *p
	unlimited.CPULimit = 0
	assumed := unlimited.Capacity(schemas.CPU)
	// That pods have once served more is no reason to count on more than the highest target needs.
	held := min(float64(e.Held)/100, cmp.Or(p.MaxTarget, schemas.DefaultMaxTarget)/schemas.DefaultMaxTarget)
	tried := trial / schemas.DefaultMaxTarget
	switch {
	case e.Capacity > 0:
		p.SLOCapacity, p.SLOCapacityFrom = float64(e.Capacity)/100, schemas.FromMisses
	case held > assumed.Share && held >= tried:
		p.SLOCapacity, p.SLOCapacityFrom = held, schemas.FromHeld
	case tried > assumed.Share, trial > p.CPUUtilization && assumed.From == schemas.FromTarget:
		p.SLOCapacity, p.SLOCapacityFrom = max(tried, assumed.Share), schemas.FromTrial
	}
}

// Explain says what the evidence shows, and which capacity a policy has after [SetCapacity]. The evidence may be nil.
func Explain(p *schemas.Policy, e *schemas.Evidence) string {
	capacity := "The capacity of a pod is " + p.Capacity(schemas.CPU).String() + "."
	switch {
	case e == nil || e.Minutes == 0:
		return "There are no minutes yet with both the CPU usage of the pods and an answer of the SLO. " + capacity
	case e.Capacity > 0:
		return fmt.Sprintf("Misses of the SLO gather above %d %% of the CPU request: %d of %s above it were missed, and %.1f %% of those at a usual usage. %s",
			e.Capacity, e.MissedAbove, minutes(e.Above), 100*e.Background, capacity)
	}
	seen := fmt.Sprintf("There is too little evidence to measure the capacity: the SLO was missed in %d of %s, and those do not gather above any usage.", e.Missed, minutes(e.Minutes))
	if e.Missed == 0 {
		seen = fmt.Sprintf("There is too little evidence to measure the capacity: the SLO was met in all %s.", minutes(e.Minutes))
	}
	if e.Held > 0 {
		seen += fmt.Sprintf(" It has held up to %d %% of the CPU request.", e.Held)
	}
	return seen + " " + capacity
}

// Warning says that the evidence is implausible, or against the stated capacity of a policy. Otherwise it returns "".
// The evidence may be nil.
func Warning(p *schemas.Policy, e *schemas.Evidence) string {
	const tolerance = .05
	switch stated := 100 * p.PeakUtilization; {
	case e == nil:
	case e.Capacity == 0 && 2*e.Missed > e.Minutes:
		return "the SLO counts as missed in most minutes that have an answer: check that its value is 0 while the objective is met and 1 while it is missed, as with a latency followed by > bool 0.3"
	case !p.StatesCapacity():
	case e.Capacity > 0 && float64(e.Capacity) < (1-tolerance)*stated:
		return fmt.Sprintf("peakUtilization is %.0f, but misses of the SLO gather above %d %% of the CPU request: lower it, or remove it to use the measurement", stated, e.Capacity)
	case float64(e.Held) > (1+2*tolerance)*stated:
		return fmt.Sprintf("peakUtilization is %.0f, but the SLO has held up to %d %% of the CPU request: raise it, or remove it to use the measurement", stated, e.Held)
	}
	return ""
}

func minutes(n int) string { return sizing.Count(int32(n), "minute") }
