package replay

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// Machine is a replay that goes on minute by minute.
type Machine struct {
	config   Config
	spec     hpa.Spec
	state    hpa.State
	most     int32 // the operator's own maxReplicas
	startUp  time.Duration
	start    time.Time
	now      time.Duration // since a day before the start
	signals  []signal
	only     *signal   // of an autoscaler with one target
	triggers *triggers // nil if CPU and memory are the only loads
	minute   Minute
	totals   Totals

	// pods are groups of pods that were created together, the oldest first. All pods start
	// equally fast, so that the youngest are also the last to be Ready. Pods whose age no
	// longer matters are in the first group.
	pods     []hpa.Pod
	readyAt  []time.Duration
	replicas int32 // the desired number
	present  int32 // differs from it during a rollout
	ready    int32
	// outdated is the number of the oldest pods that a rollout has yet to replace, and rollouts has the
	// beginnings of the coming ones.
	outdated  int32
	rollouts  []time.Duration
	nodeWaits Trace
	warmUpFor time.Duration
	// spread is the number of pods that were Ready when the usage was measured that is seen now.
	// Later has its next values, and noted is the last of all these.
	spread, noted int32
	later         []readiness
	lag           time.Duration // the metrics delay, in whole syncs
	// due is the next time at which the pods may look different to the autoscaler, and stale the
	// next at which its recommendation may.
	due, stale time.Duration

	// readings holds those of each target. They are computed again only if something has
	// changed that they depend on.
	readings    [][]hpa.Reading
	recommended int32
}

// signal is the demand for a resource.
type signal struct {
	resource   schemas.Resource
	values     []float64
	offset     int     // of the first minute of the replay in values
	serves     float64 // by a pod, 0 where that is not judged
	own, limit float64 // the least and the most that a pod uses
	starting   float64 // what a pod uses until it is Ready
	warming    float64 // what it then uses besides its work, for a while
	target     bool    // the autoscaler looks at it
	exact      int64   // the request as the autoscaler computes with it
}

// readiness is a number of Ready pods, and the time from which the autoscaler sees their usage.
type readiness struct {
	pods int32
	from time.Duration
}

// New returns a replay that begins at a whole minute, with all pods Ready.
func New(c Config, w *Workload, start time.Time) (*Machine, error) {
	start = start.UTC()
	if err := c.Complete(start); err != nil {
		return nil, err
	}
	if err := w.Validate(); err != nil {
		return nil, err
	}
	m := &Machine{
		config: c, most: w.MaxReplicas, startUp: w.StartUp, nodeWaits: w.NodeWaits, start: start, now: day,
		spec: hpa.Spec{MinReplicas: w.MinReplicas, MaxReplicas: w.MaxReplicas, Behavior: w.Behavior},
	}
	first := w.MinReplicas
	for _, r := range schemas.Resources() {
		trace, request := w.Demand[r], w.Requests[r]
		s := signal{resource: r, values: trace.Values, offset: int(start.Sub(trace.Start) / time.Minute), serves: w.Serves(r), limit: math.Inf(1), exact: thousandths(request)}
		if r == schemas.CPU {
			s.own, s.limit = w.IdleCPU, cmp.Or(w.CPULimit, s.limit)
			s.starting = min(w.StartCPU, s.limit)
			if w.WarmUp.CPU > 0 && w.Utilization[r] > 0 {
				s.warming, m.warmUpFor = w.WarmUp.CPU, time.Duration(w.WarmUp.For)
			}
		} else if r == schemas.Memory && w.Memory != nil {
			s.own = w.Memory.Own
		}
		if u, ok := w.Utilization[r]; ok && request > 0 {
			s.target = true
			if r != schemas.Custom {
				m.spec.Targets = append(m.spec.Targets, hpa.Target{CPU: r == schemas.CPU, Utilization: int32(math.Round(100 * u))})
			}
			if v, each := s.first(), w.Within(r, u); !math.IsNaN(v) && each > 0 {
				first = max(first, replicas.Ceil(v, each))
			}
		}
		if r == schemas.Custom && request > 0 {
			if m.triggers = newTriggers(w, &s); w.QueueTarget > 0 && s.first() > 0 {
				first = max(first, replicas.Ceil(s.first(), s.serves))
			}
			if w.MaxWait > 0 {
				s.serves = 0 // its queue is judged
			}
		}
		if s.target || s.values != nil {
			m.signals = append(m.signals, s)
		}
	}
	if n := w.Serving.At(start); n > 0 && w.MemoryBlocks() { // the pods of the last peak are still there
		first = max(first, int32(n))
	}
	if m.replicas = min(first, w.MaxReplicas); w.Replicas > 0 {
		m.replicas = w.Replicas
	}
	if i := slices.IndexFunc(m.signals, func(s signal) bool { return s.target && s.exact > 0 }); i >= 0 && len(m.spec.Targets) == 1 {
		m.only = &m.signals[i]
	}
	m.present, m.ready = m.replicas, m.replicas
	m.scheduleRollouts(w)
	m.readings = make([][]hpa.Reading, len(m.spec.Targets))
	m.pods = []hpa.Pod{{Ready: hpa.Ready, Started: 1, Transition: 1, Alike: m.replicas - 1}}
	m.readyAt = []time.Duration{1}
	m.spread, m.noted = m.replicas, m.replicas
	m.lag = (c.MetricsDelay + c.HPA.SyncPeriod - 1).Truncate(c.HPA.SyncPeriod)
	return m, nil
}

// day is the time for which the first pods have run: their age plays no part.
const day = 24 * time.Hour

// index returns the number of a minute of the replay.
func (m *Machine) index(at time.Duration) int { return int(at/time.Minute) - int(day/time.Minute) }

// at returns the demand of a minute of the replay, NaN where it is not known.
func (s *signal) at(minute int) float64 {
	if i := minute + s.offset; uint(i) < uint(len(s.values)) {
		return s.values[i]
	}
	return math.NaN()
}

// first returns the demand of the first minute of the replay in which it is known, or NaN.
func (s *signal) first() float64 {
	for _, v := range s.values[min(max(0, s.offset), len(s.values)):] {
		if !math.IsNaN(v) {
			return v
		}
	}
	return math.NaN()
}

// Now returns the beginning of the next minute.
func (m *Machine) Now() time.Time {
	return time.Unix(m.start.Unix()+int64((m.now-day)/time.Second), 0).UTC()
}

// Replicas returns the number of pods, Ready or not.
func (m *Machine) Replicas() int32 { return m.present }

// Bounds returns the bounds of the autoscaler.
func (m *Machine) Bounds() (minReplicas, maxReplicas int32) {
	return m.spec.MinReplicas, m.spec.MaxReplicas
}

// SetBounds changes the bounds of the autoscaler, as a change of the object's spec does. It
// takes effect at the next sync.
func (m *Machine) SetBounds(minReplicas, maxReplicas int32) error {
	if sleeps := m.triggers != nil && m.triggers.sleeps; minReplicas < 0 || minReplicas == 0 && !sleeps || maxReplicas < minReplicas || maxReplicas > schemas.MaxReplicas {
		return schemas.Errorf(schemas.CodeInvalidConfig, "minReplicas and maxReplicas must be from 1 to %d and in order, but are %d and %d", schemas.MaxReplicas, minReplicas, maxReplicas)
	}
	m.spec.MinReplicas, m.spec.MaxReplicas = minReplicas, maxReplicas
	return nil
}

// Totals returns what has happened since the start.
func (m *Machine) Totals() Totals { return m.totals }

// Next replays the next minute. The result is valid until the next call.
func (m *Machine) Next() *Minute { return m.next(m.spec.MinReplicas) }

// next is [Machine.Next] with another minReplicas from [LiveDelay] on.
func (m *Machine) next(late int32) *Minute {
	period := m.config.HPA.SyncPeriod
	m.minute = Minute{Start: m.Now(), CPU: math.NaN(), Memory: math.NaN()}
	podTime, steady := time.Duration(0), true
	for begin, end := m.now, m.now+time.Minute; m.now < end; {
		if m.now >= m.due {
			m.settle()
		}
		if m.now == begin {
			m.judge()
		}
		until := end
		if m.now >= begin+LiveDelay {
			m.spec.MinReplicas = late
		} else if m.spec.MinReplicas != late {
			until = begin + LiveDelay
		}
		// Outside of its bounds, an autoscaler needs no recommendation.
		if m.now >= m.stale && m.replicas >= m.spec.MinReplicas {
			m.recommendAll()
		}
		next := m.now + period
		n := m.desired()
		scaled := n != m.replicas
		if scaled {
			m.replicas, m.due = n, 0
			m.minute.Changes++
		}
		if (scaled || m.outdated > 0) && m.reconcile() || scaled {
			steady = false
		} else if quiet := min(m.due, m.stale, until); quiet > next { // nothing that the autoscaler sees changes until then
			last := end - period
			for last >= quiet {
				last -= period
			}
			if m.state.Repeat(&m.config.HPA, &m.spec, m.recommended, last) {
				next = last + period
			}
		}
		if m.triggers != nil && m.triggers.actual != nil {
			m.work(next)
		}
		podTime += time.Duration(m.present) * (next - m.now)
		m.now = next
	}
	if m.minute.Replicas = float64(m.present); !steady {
		m.minute.Replicas = podTime.Minutes()
	}
	m.minute.MinReplicas = m.spec.MinReplicas
	m.totals.Count(&m.minute)
	return &m.minute
}

// settle lets pods become Ready whose time has come. Old pods join the first group.
func (m *Machine) settle() {
	if len(m.pods) > 1 {
		for i := len(m.pods) - 1; i > 0 && m.pods[i].Ready != hpa.Ready; i-- {
			if m.pods[i].Started <= m.now {
				m.pods[i].Phase = hpa.Running
			}
			if m.readyAt[i] <= m.now {
				m.pods[i].Ready, m.pods[i].Transition = hpa.Ready, m.readyAt[i]
				m.ready += 1 + m.pods[i].Alike
			}
		}
		seen := m.now - m.config.MetricsDelay
		old := 1
		for ; old < len(m.pods); old++ {
			p := &m.pods[old]
			starting := p.Started+m.config.HPA.CPUInitializationPeriod > m.now && m.readyAt[old]+m.config.MetricsWindow > seen
			if p.Ready != hpa.Ready || m.readyAt[old]+m.warmUpFor > seen || starting {
				break
			}
			m.pods[0].Alike += 1 + p.Alike
		}
		if old > 1 {
			m.pods = append(m.pods[:1], m.pods[old:]...)
			m.readyAt = append(m.readyAt[:1], m.readyAt[old:]...)
		}
	}
	if m.ready != m.noted {
		m.noted, m.later = m.ready, append(m.later, readiness{m.ready, m.now + m.lag})
	}
	if len(m.later) > 0 && m.later[0].from <= m.now {
		m.spread = m.later[0].pods
		m.later = append(m.later[:0], m.later[1:]...)
	}
	if m.due, m.stale = math.MaxInt64, 0; len(m.later) > 0 {
		m.due = m.later[0].from
	}
	m.beginRollout()
	if len(m.rollouts) > 0 {
		m.due = min(m.due, m.rollouts[0])
	}
	c := &m.config
	for i := 1; i < len(m.pods); i++ {
		started, ready := m.pods[i].Started, m.readyAt[i]
		for _, at := range [...]time.Duration{started, ready, ready + m.warmUpFor + c.MetricsDelay, started + c.MetricsDelay, ready + c.MetricsDelay, ready + c.MetricsDelay + c.MetricsWindow, started + c.HPA.CPUInitializationPeriod} {
			if at > m.now {
				m.due = min(m.due, at)
			}
		}
	}
}

// judge compares the demand of a minute with what can serve it. What is not known is not
// judged.
func (m *Machine) judge() {
	out := &m.minute
	out.Ready = m.ready
	minute := m.index(m.now)
	for i := range m.signals {
		s := &m.signals[i]
		usage := s.at(minute)
		if s.resource == schemas.CPU {
			out.CPU = usage
		} else if s.resource == schemas.Memory {
			out.Memory = usage
		}
		if s.serves == 0 || math.IsNaN(usage) {
			continue
		}
		need := usage / s.serves
		if need > float64(m.most) {
			out.Unservable = true
		}
		if s.target && need > hot*float64(m.ready) {
			out.Hot = true
		}
		if missing := need - float64(m.ready); missing > out.Deficit {
			out.Deficit = missing
		}
	}
	if out.Unservable {
		out.Deficit = 0
	}
	out.UnderProvisioned = out.Deficit > 0
}

// recommend computes what the metrics ask for.
func (m *Machine) recommend() {
	seen := m.now - m.config.MetricsDelay
	m.stale = m.now + time.Minute - seen%time.Minute
	if s := m.only; s != nil && len(m.pods) == 1 && m.outdated == 0 && m.spread > 0 { // as in most minutes
		if demand := s.at(m.index(seen)); demand >= 0 {
			m.recommended = hpa.Even(&m.config.HPA, &m.spec, m.replicas, s.share(demand, m.spread, 0), s.exact)
			return
		}
	}
	target := 0
	for i := range m.signals {
		s := &m.signals[i]
		if !s.target || s.resource == schemas.Custom {
			continue
		}
		demand := s.at(m.index(seen))
		var share, warming int64
		if m.spread > 0 && demand >= 0 {
			share, warming = s.share(demand, m.spread, 0), s.share(demand, m.spread, s.warming)
		}
		readings := slices.Grow(m.readings[target][:0], len(m.pods))[:len(m.pods)]
		for j := range m.pods {
			r := &readings[j]
			*r = hpa.Reading{Request: s.exact}
			if demand == demand && m.pods[j].Started <= seen {
				r.Known, r.Timestamp, r.Window = true, seen, m.config.MetricsWindow
				if m.readyAt[j]+m.warmUpFor <= seen {
					r.Value = share
				} else if m.readyAt[j] <= seen {
					r.Value = warming
				} else if own := max(s.own, s.starting); own > 0 {
					r.Value = thousandths(own)
				}
			}
		}
		m.readings[target] = readings
		target++
	}
	// An error means that metrics are missing; then the recommendation says what to do.
	m.recommended, _ = hpa.Most(&m.config.HPA, m.now, &m.spec, m.replicas, m.pods, m.readings)
}

// share returns what one of some pods uses, in thousandths, with an extra amount of its own.
func (s *signal) share(demand float64, pods int32, extra float64) int64 {
	v := s.own + extra + demand/float64(pods)
	if v > s.limit {
		v = s.limit
	}
	return thousandths(v)
}

// thousandths rounds a quantity up to whole thousandths, as Kubernetes does.
func thousandths(v float64) int64 { return int64(math.Ceil(v*1000 - 1e-9)) }
