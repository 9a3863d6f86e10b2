package schemas

import (
	"fmt"
	"math"
	"time"
)

// Where a capacity comes from, besides [FromPolicy] and [FromDefault].
const (
	FromTarget = "headroom of the target" // the user keeps the pods this far below it
	FromLimit  = "CPU limit"              // the pods cannot use more
	FromMisses = "misses of the SLO"      // they gather above it
	FromHeld   = "SLO that has held"      // it has held up to there
	FromTrial  = "trial under the SLO"    // it is what the next step of the target assumes
)

// Capacity is what one pod serves of a resource. A minute in which the demand is more than the
// capacity of the Ready pods is a bad minute.
type Capacity struct {
	// Share is the share of the request.
	Share float64
	// From is [FromPolicy], [FromTarget], [FromLimit], [FromDefault] for the request itself, or [Policy.SLOCapacityFrom].
	From string
}

// String says what the capacity is, and why.
func (c Capacity) String() string {
	why := "which is the default"
	switch c.From {
	case FromPolicy:
		why = "as you have stated"
	case FromTarget:
		why = "judging by the target of its autoscaler"
	case FromLimit:
		why = "where it reaches its CPU limit"
	case FromMisses:
		why = "above which it was measured to miss its SLO"
	case FromHeld:
		why = "up to which its SLO was measured to hold"
	case FromTrial:
		why = "which is assumed for the next step of its target, while its SLO is watched"
	}
	return fmt.Sprintf("%.0f %% of its request, %s", 100*c.Share, why)
}

// Capacity returns the capacity of a pod: the stated peakUtilization, or else what the SLO has shown, or else what
// the target suggests. For CPU it ends at the limit.
func (p *Policy) Capacity(r Resource) Capacity {
	c := Capacity{1, FromDefault}
	switch {
	case r == Custom:
		return Capacity{1, FromFormula}
	case p.StatesCapacity():
		c = Capacity{p.PeakUtilization, FromPolicy}
	case r == CPU && p.SLOCapacity > 0:
		c = Capacity{p.SLOCapacity, p.SLOCapacityFrom}
	case r == Memory && p.MemoryUtilization > 1:
		c = Capacity{p.MemoryUtilization, FromTarget}
	case r == CPU && suggested(p.CPUUtilization) != 1:
		c = Capacity{suggested(p.CPUUtilization), FromTarget}
	}
	if r == CPU && p.CPULimit > 0 && AtLimit*p.CPULimit < c.Share {
		return Capacity{AtLimit * p.CPULimit, FromLimit}
	}
	return c
}

// StatesCapacity reports whether people have said what a pod serves.
func (p *Policy) StatesCapacity() bool { return p.UtilizationFrom(CPU, Peak) == FromPolicy }

// Names reports whether the autoscaler or the policy has a target for a resource.
func (p *Policy) Names(r Resource) bool { return p.UtilizationFrom(r, Mean) != FromDefault }

// LimitCPU notes the CPU limit of a pod with a request, both in cores. A limit of 0 is none.
func (p *Policy) LimitCPU(limit, request float64) {
	if p.CPULimit = 0; limit > 0 && request > 0 {
		p.CPULimit = limit / request
	}
}

// stops are the targets at which advice ends, in percent. Each is more than 8/7 of the one before,
// so that no advice leads past one, however often it is followed.
var stops = [...]float64{22, 28, 34, 39, 45, 57, 68, 80}

// stopOf returns the stop from a target up to 8/7 of it, if there is one.
func stopOf(target float64) (float64, bool) {
	percent := math.Round(100 * target)
	for _, stop := range stops {
		if percent <= stop && 7*stop <= 8*percent {
			return stop / 100, true
		}
	}
	return 0, false
}

// HighestTarget returns the highest target CPU utilization that may be advised instead of the
// user's own if nobody has stated a capacity. It is the same for all targets between the two.
func HighestTarget(own float64) float64 {
	if stop, ok := stopOf(own); ok {
		return stop
	}
	return own
}

// suggested returns the capacity that a target CPU utilization suggests: people aim at 70 to 80 %
// of what a pod serves. Following advice does not change it.
func suggested(target float64) float64 {
	if stop, ok := stopOf(target); ok {
		return math.Round(100*stop) / (100 * DefaultMaxTarget)
	}
	if target > DefaultMaxTarget && target <= .9 { // the autoscaler still keeps pods within their request
		return 1
	}
	return math.Round(1e4*target/.7) / 1e4
}

// PodMemory says how the memory of a component depends on its pods and on its work.
type PodMemory struct {
	// Own is what each pod holds whatever the load, in bytes. More pods do not relieve it.
	Own float64 `json:"own"`
	// PerCore is what comes with the work, in bytes for each core of the CPU demand.
	PerCore float64 `json:"perCore,omitempty"`
}

// Level is a CPU usage of one pod that was measured at a time.
type Level struct {
	Cores float64   `json:"cores"`
	At    time.Time `json:"at"`
}
