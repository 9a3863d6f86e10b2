// Package startup measures how the pods of a workload start: the CPU of their warm-up, and the rollouts
// that replace them all. Neither is demand, but an autoscaler adds pods for both, so a replay needs them.
package startup

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// memory is the number of readings over which the extra CPU at an age is averaged.
	memory = 8
	// noticeable is the least warm-up, as a share of what a settled pod uses.
	noticeable = .1
	// longestRollout is the longest time from the first new Ready pod to the end of a rollout that is noticed.
	longestRollout = time.Hour
)

// Meter follows the CPU readings of one workload, in the order of time. The zero value is ready for use.
type Meter struct {
	// extra has what a pod of each age in minutes uses more than a settled one, and settled is the
	// usage of that one.
	extra   [len(schemas.CPUReading{}.Young)]average
	settled average

	last time.Time
	// oldest is when the oldest pod of the last reading became Ready.
	oldest time.Time
	// arrivals has bit n set if a pod became Ready n minutes before the last reading.
	arrivals uint64
	rollout  time.Time
}

// average is a mean that forgets old values.
type average struct {
	value float64
	count int
}

func (a *average) add(v float64) {
	a.count = min(a.count+1, memory)
	a.value += (v - a.value) / float64(a.count)
}

// Add takes the next reading.
func (m *Meter) Add(r *schemas.CPUReading, at time.Time) {
	if r.Ready == 0 || math.IsNaN(r.Usage) {
		return
	}
	m.compareAges(r)
	m.followOldest(r, at)
}

func (m *Meter) compareAges(r *schemas.CPUReading) {
	if r.Settled == 0 || r.Settled == r.Ready {
		return
	}
	settled := r.SettledUsage / float64(r.Settled)
	if r.Limit > 0 && settled >= schemas.AtLimit*r.Limit {
		return // no pod can use more
	}
	m.settled.add(settled)
	for age, young := range r.Young {
		if young.Pods > 0 {
			m.extra[age].add(young.Usage/float64(young.Pods) - settled)
		}
	}
}

// followOldest notes a rollout when only pods are left that it has seen arrive. A scale-down is none,
// because it removes the newest pods first.
func (m *Meter) followOldest(r *schemas.CPUReading, at time.Time) {
	pause := at.Sub(m.last)
	m.arrivals <<= uint(min(max(0, pause.Round(time.Minute)/time.Minute), 64))
	for age, young := range r.Young[:2] {
		if young.Pods > 0 {
			m.arrivals |= 1 << age
		}
	}
	oldest := at.Add(-r.Oldest)
	replaced := pause <= schemas.WarmAfter && oldest.Sub(m.oldest) > schemas.WarmAfter && r.Oldest < longestRollout
	if replaced && m.arrivals>>(r.Oldest/time.Minute)&1 == 1 {
		m.rollout = oldest.Truncate(time.Minute).UTC()
	}
	m.last, m.oldest = at, oldest
}

// Note writes the warm-up and the newest rollout to a setup, as far as they are known.
func (m *Meter) Note(s *schemas.Setup) {
	if warmUp, known := m.WarmUp(); known {
		s.WarmUp = &warmUp
	}
	if !m.rollout.IsZero() {
		s.Rollouts = []time.Time{m.rollout}
	}
}

// Noted reports whether [Meter.Note] would leave a setup as it is.
func (m *Meter) Noted(s *schemas.Setup) bool {
	warmUp, known := m.WarmUp()
	return (!known || s.WarmUp != nil && *s.WarmUp == warmUp) && (m.rollout.IsZero() || slices.Equal(s.Rollouts, []time.Time{m.rollout}))
}

// WarmUp returns the warm-up of the pods. It reports false if no young pod has yet run beside a settled one.
// A warm-up lasts until its CPU has fallen to a third.
func (m *Meter) WarmUp() (schemas.WarmUp, bool) {
	peak := 0.
	for _, extra := range m.extra {
		peak = max(peak, extra.value)
	}
	if peak <= noticeable*m.settled.value {
		return schemas.WarmUp{}, m.settled.count > 0
	}
	var total float64
	var measured, minutes int
	for age, extra := range m.extra {
		if extra.value >= peak/3 {
			total += extra.value
			measured++
			minutes = age + 1
		} else if extra.count > 0 && minutes > 0 {
			break
		}
	}
	// Hundredths of a core keep setups equal, so that they take little room in the store.
	return schemas.WarmUp{CPU: math.Round(100*total/float64(measured)) / 100, For: schemas.Duration(minutes) * schemas.Duration(time.Minute)}, true
}
