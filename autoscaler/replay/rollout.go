package replay

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
)

// scheduleRollouts notes those rollouts of a workload that begin during the replay.
func (m *Machine) scheduleRollouts(w *Workload) {
	for _, at := range w.Rollouts {
		if !at.Before(m.start) {
			m.rollouts = append(m.rollouts, day+at.Sub(m.start))
		}
	}
	slices.Sort(m.rollouts)
}

// beginRollout marks the Ready pods as outdated if a rollout is due. Those that are still starting
// count as updated.
func (m *Machine) beginRollout() {
	for len(m.rollouts) > 0 && m.rollouts[0] <= m.now {
		m.rollouts, m.outdated = m.rollouts[1:], m.ready
	}
}

// reconcile creates and removes pods as the controller of a Deployment does, with a maxSurge of 25 % and a
// maxUnavailable of 0. It reports whether it has changed any.
func (m *Machine) reconcile() bool {
	before, starts := m.present, m.minute.Starts
	m.removeYoungest(m.present - m.outdated - m.replicas)
	if m.outdated > 0 {
		available := m.ready - m.outdated
		m.removeOutdated(m.outdated - max(0, m.replicas-available))
	}
	surge := (m.replicas + 3) / 4
	m.create(min(m.replicas-(m.present-m.outdated), m.replicas+surge-m.present))
	changed := m.present != before || m.minute.Starts != starts
	if changed {
		m.due = 0
	}
	return changed
}

// create adds pods. They are not scheduled before earlier ones that wait for a node.
func (m *Machine) create(n int32) {
	if n <= 0 {
		return
	}
	m.minute.Starts += int(n)
	m.present += n
	scheduled := m.now
	if wait := m.nodeWaits.At(m.Now()); wait > 0 {
		scheduled += time.Duration(wait * float64(time.Minute))
	}
	scheduled = max(scheduled, m.pods[len(m.pods)-1].Started)
	pod := hpa.Pod{Ready: hpa.NotReady, Started: scheduled, Transition: scheduled, Alike: n - 1}
	if scheduled > m.now {
		pod.Phase = hpa.Pending
	} else if m.startUp == 0 {
		pod.Ready = hpa.Ready
		m.ready += n
	}
	m.pods = append(m.pods, pod)
	m.readyAt = append(m.readyAt, scheduled+m.startUp)
}

func (m *Machine) removeYoungest(n int32) {
	for n > 0 {
		n -= m.removeFrom(len(m.pods)-1, n)
	}
}

// removeOutdated removes the oldest pods, which are the outdated ones.
func (m *Machine) removeOutdated(n int32) {
	for n > 0 {
		group := 0
		if m.pods[0].Alike < 0 {
			group = 1
		}
		removed := m.removeFrom(group, n)
		m.outdated -= removed
		n -= removed
	}
}

// removeFrom removes up to n pods of a group, and returns their number. The first group stays, also
// without a pod.
func (m *Machine) removeFrom(group int, n int32) int32 {
	pods := &m.pods[group]
	removed := min(n, 1+pods.Alike)
	if pods.Ready == hpa.Ready {
		m.ready -= removed
	}
	m.present -= removed
	pods.Alike -= removed
	if pods.Alike < 0 && group > 0 {
		m.pods = slices.Delete(m.pods, group, group+1)
		m.readyAt = slices.Delete(m.readyAt, group, group+1)
	}
	return removed
}
