package replay

import (
	"cmp"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Override has settings that an autoscaler gets in place of its own. The zero value changes nothing.
type Override struct {
	// Target is that of [Workload.SetTarget], and Window that of [Workload.StabilizeDown].
	Target float64
	Window time.Duration
	// Suspended is called after each minute, unless it is nil. While it reports true, the autoscaler has
	// its own CPU target and its own window.
	Suspended func(*Minute) bool
	// Minimum is called for each minute in turn, unless it is nil. It returns the off-peak minimum, or 0. That takes
	// the place of the workload's own minReplicas, and of each planned floor up to it. A lower one holds from the
	// beginning of the minute, and a higher one from [LiveDelay] on.
	Minimum func(minute int) int32
}

// apply returns a copy of a workload with the settings.
func (o *Override) apply(own *Workload) *Workload {
	w := *own
	if o.Target > 0 {
		w.SetTarget(o.Target)
	}
	if o.Window > 0 {
		w.StabilizeDown(o.Window)
	}
	return &w
}

// minimum returns the minReplicas of a minute without floors.
func (o *Override) minimum(minute int, own int32) int32 {
	if o.Minimum == nil {
		return own
	}
	return min(own, cmp.Or(o.Minimum(minute), own))
}

// configure gives a running autoscaler the CPU target and the behavior of a workload.
func (m *Machine) configure(w *Workload) {
	for i := range m.spec.Targets {
		if target := &m.spec.Targets[i]; target.CPU {
			target.Utilization = int32(math.Round(100 * w.Utilization[schemas.CPU]))
		}
	}
	m.spec.Behavior, m.stale = w.Behavior, 0
}
