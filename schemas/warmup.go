package schemas

import "time"

// SettledAfter is the time after Ready from which a pod has ended even a long warm-up.
const SettledAfter = 15 * time.Minute

// stillWarming is the multiple of the usage of settled pods above which younger pods are seen to warm
// up, although they have been Ready for [WarmAfter].
const stillWarming = 1.25

// DemandTracker computes the CPU demand of one workload from its readings, in the order of time. A single
// reading tells warm-up from work by comparing young pods with old ones. After a rollout there are no old
// ones, so the tracker compares with the demand before it. The zero value is ready for use.
//
// A real rise at that time counts as soon as the pods are warm. If it begins before their usage has
// come down once, it looks like a long warm-up, and counts after [SettledAfter] at the latest.
type DemandTracker struct {
	// before is the newest demand that had no warm-up in it, and at is its time.
	before float64
	at     time.Time
	// cameDown says that the usage has been near that demand since the last settled pod went.
	cameDown bool
}

// Next returns the demand of the next reading without warm-up. The given demand is what that reading
// says by itself, see [CPUReading.Demand]. Warm and settled are its numbers of such pods.
func (t *DemandTracker) Next(demand float64, warm, settled int32, at time.Time) float64 {
	age := at.Sub(t.at)
	comparable := t.before > 0 && 0 <= age && age <= SettledAfter
	switch {
	case settled > 0:
		t.cameDown = false
	case !comparable || demand <= stillWarming*t.before:
		t.cameDown = true
	}
	switch {
	case warm == 0 && comparable:
		return min(demand, t.before)
	case warm == 0:
		return demand
	case settled == 0 && !t.cameDown:
		return t.before
	}
	t.before, t.at = demand, at
	return demand
}
