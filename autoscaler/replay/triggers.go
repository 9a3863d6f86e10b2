package replay

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/schemas"
)

// triggers is the part of a [Machine] that scales on a metric or on a queue, and to zero.
type triggers struct {
	load           *signal
	target, length float64 // for each pod; 0 if the autoscaler does not look at it
	// actual is nil if work does not wait. Best is the same queue under maxReplicas pods.
	actual, best *queue

	sleeps           bool
	cooldown, active time.Duration // active is the last time with work
}

func newTriggers(w *Workload, load *signal) *triggers {
	return &triggers{
		load: load, target: w.Within(schemas.Custom, w.Utilization[schemas.Custom]), length: w.QueueTarget,
		actual: newQueue(w), best: newQueue(w), sleeps: w.MinReplicas == 0, cooldown: w.Cooldown,
	}
}

// recommendAll adds the triggers to what CPU and memory ask for.
func (m *Machine) recommendAll() {
	t, asked := m.triggers, make([]int32, 0, 3)
	if m.recommend(); t == nil {
		return
	}
	if len(m.spec.Targets) > 0 {
		asked = append(asked, m.recommended)
	}
	if t.target > 0 {
		asked = append(asked, hpa.Average(&m.config.HPA, &m.spec, m.replicas, t.load.at(m.index(m.now-m.config.MetricsDelay)), t.target))
	}
	if t.length > 0 { // the broker itself is asked, so that there is no delay
		backlog := t.actual.backlog
		if math.IsNaN(t.load.at(m.index(m.now))) {
			backlog = math.NaN()
		}
		asked = append(asked, hpa.Average(&m.config.HPA, &m.spec, m.replicas, backlog, t.length))
	}
	if t.actual != nil {
		if m.stale = min(m.stale, m.now.Truncate(time.Minute)+time.Minute); t.actual.backlog > 0 || t.load.at(m.index(m.now)) > t.actual.serves*float64(m.ready) {
			m.stale = m.now
		}
	}
	if len(asked) > 0 {
		if m.recommended = hpa.Largest(m.replicas, asked...); m.recommended == 0 {
			m.recommended = 1
		}
	}
}

// desired returns the number of pods after a sync. The first pod comes with the first work or with
// a floor, and the last ones go after the cooldown, as with KEDA.
func (m *Machine) desired() int32 {
	if t := m.triggers; t != nil && t.sleeps {
		busy := t.load.at(m.index(m.now-m.config.MetricsDelay)) > 0 || t.length > 0 && t.actual.backlog > 0
		if busy || m.replicas > 0 && t.load.at(m.index(m.now)) != 0 {
			t.active = m.now
		}
		switch wanted := busy || m.spec.MinReplicas > 0; {
		case m.replicas == 0 && wanted:
			return max(1, m.spec.MinReplicas)
		case m.replicas == 0, !wanted && m.now-t.active > t.cooldown:
			return 0
		}
	}
	return m.state.Limit(&m.config.HPA, m.now, &m.spec, m.replicas, m.recommended)
}

// work serves the queue up to an instant, and judges the minute by the work that waits too long.
func (m *Machine) work(until time.Duration) {
	t, out := m.triggers, &m.minute
	from := m.now - day + time.Duration(t.load.offset)*time.Minute
	out.Deficit = max(out.Deficit, t.actual.serve(from, until-m.now, m.ready))
	if t.best.serve(from, until-m.now, m.most) > 0 || out.Unservable {
		out.Unservable, out.Deficit = true, 0
	}
	out.UnderProvisioned = out.Deficit > 0
}
