package replicas

import (
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// UnsafeTuning explains why a finished decision must not override the target and the scale-down window of
// its autoscaler, or returns "". The nightly tuning chose both together with floors, so they are safe only
// under those floors.
func UnsafeTuning(d *schemas.Decision) string { return sizing.UnsafeTuning(d) }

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
