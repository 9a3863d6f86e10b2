package schemas

import (
	"crypto/sha256"
	"fmt"
	"math"
	"time"
)

// SLOName returns a short name for the query [Policy.SLO], or "" without one. Another query has another
// name, and so evidence of its own.
func (p *Policy) SLOName() string {
	if p.SLO == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(p.SLO))
	return fmt.Sprintf("%x", sum[:4])
}

// Evidence is what the minutes in which a component has met or missed its SLO say about its pods. A usage is that
// of one Ready pod, in percent of its CPU request.
type Evidence struct {
	SLO     string    `json:"slo,omitempty" doc:"A digest of the query"`
	Request float64   `json:"request" doc:"The CPU request of the pods, in cores"`
	Since   time.Time `json:"since,omitzero" required:"false" doc:"The time since which pods serve less than before, so that earlier minutes do not count; absent if that was not seen"`
	Minutes int       `json:"minutes" doc:"The number of minutes in which both the usage and the answer of the query are known"`
	Missed  int       `json:"missed" doc:"The number of those minutes in which the SLO was missed"`

	Capacity    int32     `json:"capacity,omitempty" doc:"The usage per pod above which misses gather, in percent of the request; absent if there is too little evidence"`
	MeasuredAt  time.Time `json:"measuredAt,omitzero" required:"false" doc:"The last time at which the minutes showed that capacity"`
	Above       int       `json:"above,omitempty" doc:"The number of minutes above the capacity at that time"`
	MissedAbove int       `json:"missedAbove,omitempty" doc:"The number of those minutes in which the SLO was missed"`
	Held        int32     `json:"held,omitempty" doc:"The highest usage per pod at which the SLO has held again and again, in percent of the request"`
	Proven      int32     `json:"proven,omitempty" doc:"The highest CPU target under which the SLO has held for a week, in percent; absent if there is none, or if the query had hardly any answers on the last day"`

	Background float64 `json:"background,omitempty" doc:"The share of the minutes that miss the SLO at any usage, from 0 to 1"`
	Usual      int     `json:"usual,omitempty" doc:"The most such minutes within half an hour on a usual day"`
	Load       float64 `json:"load,omitempty" doc:"The total CPU usage, in cores, from which the SLO is missed with any number of pods; absent if there is none"`

	Bins []UsageBin `json:"bins,omitempty" doc:"The minutes by their usage per pod, the lowest first; absent in a decision"`
}

// UsageBin counts the minutes with a similar usage per pod.
type UsageBin struct {
	From      int32 `json:"from" doc:"The lowest usage per pod, in percent of the request"`
	To        int32 `json:"to" doc:"The usage at which the next bin begins"`
	Minutes   int   `json:"minutes"`
	Missed    int   `json:"missed,omitempty" doc:"The number of these minutes in which the SLO was missed"`
	Unrelated int   `json:"unrelated,omitempty" doc:"The number of the missed minutes that more pods would not have prevented"`
}

// SLOStatus is what a decision knows of the SLO of its policy.
type SLOStatus struct {
	Evidence *Evidence `json:"evidence,omitempty" doc:"What the last nightly tuning has measured; absent before the first one"`
	Message  string    `json:"message" doc:"What follows from the evidence, or that there is too little of it"`
	Warning  string    `json:"warning,omitempty" doc:"Present if the query has no answer, or if the evidence contradicts peakUtilization"`
}

// TargetWatch is what decisions hand on to each other about the harm of raised targets.
type TargetWatch struct {
	Until       time.Time    `json:"until" doc:"The end of the last minute that was counted"`
	Excess      float64      `json:"excess,omitempty" doc:"The recent bad or missed minutes under a raised target, less those of the autoscaler alone"`
	Withdrawals []Withdrawal `json:"withdrawals,omitempty" doc:"The withdrawals that still apply, the oldest first"`
}

// Withdrawal says that a raised target has done harm, and is not set for some time.
type Withdrawal struct {
	At       time.Time `json:"at"`
	Until    time.Time `json:"until" doc:"The time from which the target may be tried again"`
	Target   int32     `json:"target" doc:"The target CPU utilization that was withdrawn, in percent"`
	Earlier  int32     `json:"earlier" doc:"The highest target until then, in percent"`
	OwnUntil time.Time `json:"ownUntil,omitzero" required:"false" doc:"The time until which your own target applies, to see whether more pods end the misses"`
	Refuted  bool      `json:"refuted,omitempty" doc:"Whether the misses went on with more pods. The withdrawal then ends soon after they do"`
	Message  string    `json:"message" doc:"The evidence"`
}

// Highest returns the highest target that the withdrawals allow at an instant, as a share of the request. It is
// 0 if only the user's own is allowed, and +Inf if none applies. The receiver may be nil.
func (w *TargetWatch) Highest(at time.Time) float64 {
	highest := math.Inf(1)
	if w == nil {
		return highest
	}
	for _, x := range w.Withdrawals {
		if at.Before(x.OwnUntil) {
			return 0
		}
		if at.Before(x.Until) {
			highest = min(highest, float64(x.Earlier)/100)
		}
	}
	return highest
}

// Futility says that floors were seen to cost much and to prevent hardly any bad minute, because the pods were
// capped. It holds until one of its terms changes.
type Futility struct {
	// Cap is the cores that a pod could not exceed, and Budget that of the policy.
	Cap    float64 `json:"cap"`
	Budget float64 `json:"budget"`
	// Message is the evidence.
	Message string `json:"message"`
}

// Percent returns a share in whole percent.
func Percent(share float64) int32 { return int32(math.Round(100 * share)) }

// NextTarget returns the step above a target CPU utilization. It is at most a fifth higher.
func NextTarget(target float64) float64 {
	percent := math.Round(100 * target)
	next := percent + 5
	for _, stop := range stops {
		if stop > percent {
			next = stop
			break
		}
	}
	return min(next, math.Ceil(1.2*percent)) / 100
}

// EarlierTarget returns the step below a raised target. It is at least the user's own.
func EarlierTarget(own, raised float64) float64 {
	earlier := own
	for next := NextTarget(own); own > 0 && Percent(next) < Percent(raised); next = NextTarget(next) {
		earlier = next
	}
	return earlier
}
