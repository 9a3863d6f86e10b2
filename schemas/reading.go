package schemas

import "time"

// WarmAfter is the time after Ready from which a pod is warm: what it uses then is for its work,
// and no longer for its start, unless older pods show otherwise.
const WarmAfter = 5 * time.Minute

const (
	// AtLimit is the share of its CPU limit from which a pod counts as being at that limit.
	AtLimit = 0.98
	// beyondLimit is the factor from the usage of pods at their limit to their demand, of which
	// only a lower bound can be measured.
	beyondLimit = 1.3
	// heavilyThrottled is the share of throttled periods from which pods count as being at their
	// limit. They must use that share of it, too: more pods do not help one that is mostly idle.
	heavilyThrottled = 0.5
)

// CPUReading is what the Ready pods of a component use at one time. All sources of usage compute
// the demand from it.
type CPUReading struct {
	// Ready is the number of Ready pods that were measured, and Usage their total in cores.
	Ready int32
	Usage float64
	// Warm and WarmUsage are the same of those that have been Ready for [WarmAfter].
	Warm      int32
	WarmUsage float64
	// Settled and SettledUsage are the same of those that have been Ready for [SettledAfter].
	Settled      int32
	SettledUsage float64
	// Young has the other pods, by the whole minutes for which they have been Ready.
	Young [SettledAfter / time.Minute]struct {
		Pods  int32
		Usage float64
	}
	// Oldest is the longest time for which a pod has been Ready.
	Oldest time.Duration
	// Limit is the CPU limit of one pod in cores, 0 if it has none.
	Limit float64
	// Throttled is the share of the periods in which the warm pods were throttled, 0 if the source
	// does not know it.
	Throttled float64
}

// Add adds a Ready pod.
func (r *CPUReading) Add(usage float64, readyFor time.Duration) {
	r.Ready++
	r.Usage += usage
	r.Oldest = max(r.Oldest, readyFor)
	if readyFor >= WarmAfter {
		r.Warm++
		r.WarmUsage += usage
	}
	if readyFor >= SettledAfter {
		r.Settled++
		r.SettledUsage += usage
		return
	}
	young := &r.Young[max(0, readyFor/time.Minute)]
	young.Pods++
	young.Usage += usage
}

// Demand returns the cores that the work asks for. Pods that are not warm count with no more than
// the warm ones use on average, so that a start never looks like work. If warm pods still use far
// more than settled ones, only the settled ones are the measure. Without a warm pod, the usage
// counts as it is: see [DemandTracker]. At the limit, the demand is more than the pods can use.
func (r *CPUReading) Demand() float64 {
	if r.Warm == 0 {
		return r.Usage
	}
	usage := r.Usage
	if r.Warm < r.Ready {
		usage = min(usage, r.WarmUsage/float64(r.Warm)*float64(r.Ready))
	}
	if younger := r.Warm - r.Settled; r.Settled > 0 && younger > 0 {
		settled := r.SettledUsage / float64(r.Settled)
		if (r.WarmUsage-r.SettledUsage)/float64(younger) > stillWarming*settled {
			usage = min(usage, settled*float64(r.Ready))
		}
	}
	most := r.Limit * float64(r.Ready)
	switch {
	case !(most > 0):
	case usage >= AtLimit*most:
		return max(usage, beyondLimit*most)
	case r.Throttled >= heavilyThrottled && usage >= heavilyThrottled*most:
		return most / AtLimit
	}
	return usage
}
