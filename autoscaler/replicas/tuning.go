package replicas

import (
	"fmt"

	"github.com/self-scaling/self-scaling/schemas"
)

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
	for _, c := range d.Clamps {
		switch c.Name {
		case ClampMaxReplicas, ClampMaxStep, ClampNeverNeeded, ClampReleased:
		default:
			if needed, _ := largest(d); c.After < c.Before && d.MinReplicas < min(needed, c.Before) {
				return d.MinReplicas, true
			}
		}
	}
	return 0, false
}

// DropUnsafeTuning removes the target and the window from a finished decision if [UnsafeTuning] has a
// reason, and puts that reason on record.
func DropUnsafeTuning(d *schemas.Decision) {
	p := &d.Policy
	if p.TunedTarget == 0 && p.TunedWindow == 0 {
		return
	}
	if why := UnsafeTuning(d); why != "" {
		p.TunedTarget, p.TunedWindow = 0, 0
		d.Replay = "The autoscaler keeps its own settings, because " + why + "."
	}
}
