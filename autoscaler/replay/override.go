package replay

import (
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

// configure gives a running autoscaler the CPU target and the behavior of a workload.
func (m *Machine) configure(w *Workload) {
	for i := range m.spec.Targets {
		if target := &m.spec.Targets[i]; target.CPU {
			target.Utilization = int32(math.Round(100 * w.Utilization[schemas.CPU]))
		}
	}
	m.spec.Behavior, m.stale = w.Behavior, 0
}
