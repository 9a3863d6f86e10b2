// Package sizing has the arithmetic of pod counts that decisions, floors and events share.
package sizing

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	MoveEvery   = 5 * time.Minute // the time between two changes of a planned floor
	LongestRamp = 3 * time.Hour   // the longest time by which a floor begins to rise early
)

// The limits on a floor that the nightly tuning knows.
const (
	ClampMaxReplicas = "MaxReplicas"
	ClampMaxStep     = "MaxStep"
	ClampNeverNeeded = "NeverNeeded"
	ClampReleased    = "Released"
)

// noise is the relative error up to which a quotient counts as the whole
// number just below it: 0.1+0.2 cores over 0.1 are 3 pods and not 4. It is far
// above what a few float64 operations can add and far below what matters.
const noise = 1e-9

// Ceil returns the number of pods that usage needs when each may use perPod,
// both in the same unit: ceil(usage / perPod), forgiving float noise, from 0 to
// [schemas.MaxReplicas]. PerPod must be above 0.
func Ceil(usage, perPod float64) int32 {
	n := math.Ceil(usage / perPod * (1 - noise))
	if !(n < schemas.MaxReplicas) {
		return schemas.MaxReplicas
	}
	return max(0, int32(n))
}

// Count spells a number of things for people: "1 pod", "2 pods".
func Count(n int32, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// StepUp returns the most replicas that one step allows from a number. Percent is rounded up as by the
// autoscaler, and the first pod may always start.
func StepUp(l *schemas.ScaleUpLimit, from int32) int32 {
	byPods := int64(l.Pods)
	byPercent := int64(math.Ceil(float64(max(from, 1)) * float64(l.Percent) / 100))
	if from == 0 {
		byPercent = min(byPercent, 1)
	}
	step := max(byPods, byPercent)
	if l.Smaller && byPods > 0 && byPercent > 0 {
		step = min(byPods, byPercent)
	}
	return int32(min(int64(from)+step, schemas.MaxReplicas))
}

// stepsBefore returns the fewest replicas from which some steps reach a number.
func stepsBefore(l *schemas.ScaleUpLimit, n int32, steps int) int32 {
	for ; steps > 0 && n > 0; steps-- {
		n = int32(sort.Search(int(n), func(from int) bool { return StepUp(l, int32(from)) >= n }))
	}
	return n
}

// Ramp returns the floor that is needed until an instant so that all later floors can be reached in time,
// step by step. Need returns the floor that is due at a later instant, and most is the highest one. The
// result is 0 without a limit, and if the limit allows no step.
func Ramp(l *schemas.ScaleUpLimit, most int32, until time.Time, need func(at time.Time) int32) int32 {
	if l == nil || l.PeriodSeconds <= 0 || l.Pods == 0 && l.Percent == 0 {
		return 0
	}
	var floor int32
	steps := 0
	reachable := most // from which the highest floor is reached in these steps
	for ahead := time.Duration(0); ahead < LongestRamp; ahead += MoveEvery {
		due := 1 + int(ahead/time.Second)/int(l.PeriodSeconds)
		reachable, steps = stepsBefore(l, reachable, due-steps), due
		if reachable <= floor {
			break
		}
		floor = max(floor, stepsBefore(l, min(need(until.Add(ahead)), most), steps))
	}
	return floor
}

// UnsafeTuning explains why a finished decision must not override the target and the scale-down window of
// its autoscaler, or returns "". The nightly tuning chose both together with floors, so they are safe only
// under those floors.
func UnsafeTuning(d *schemas.Decision) string {
	switch {
	case d.Reason == schemas.NothingToGain: // they were chosen without floors
		return ""
	case !d.Reason.HasFloor(), d.Reason == schemas.FloorAnnounced && d.Policy.Quantile != 0:
		return "there is no floor from a forecast"
	}
	most, cut := cutTo(d)
	if cut {
		return fmt.Sprintf("floors are limited to %s", Count(most, "pod"))
	}
	return ""
}

// cutTo reports whether something that the nightly tuning does not know, such as a quota or a plugin, keeps
// the floors below what the load needs, and returns that limit.
func cutTo(d *schemas.Decision) (int32, bool) {
	if l := d.Live; l != nil { // they cover what the planned floor leaves
		return l.MaxReplicas, l.MaxReplicas != d.Policy.MaxReplicas && float64(l.MaxReplicas)*l.PerPod < float64(l.Rhythm.DayPeak)
	}
	unmet := func(x schemas.Demand) bool { return x.Replicas > d.MinReplicas }
	for _, c := range d.Clamps {
		switch c.Name {
		case ClampMaxReplicas, ClampMaxStep, ClampNeverNeeded, ClampReleased:
		default:
			if c.After < c.Before && d.MinReplicas < c.Before && slices.ContainsFunc(d.Demands, unmet) {
				return d.MinReplicas, true
			}
		}
	}
	return 0, false
}
