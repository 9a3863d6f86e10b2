package balance

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/budget"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// costs says what floors have cost in some minutes. It is more careful than a balance: where the
// autoscaler alone may have had more or fewer pods, it takes fewer, so that a budget holds.
type costs struct {
	minutes []cost
	// surplus is that of [schemas.BudgetAccount].
	surplus int32
	// lasting means that the memory of the pods keeps the autoscaler from removing any.
	lasting bool
}

// cost has the pods of a minute with self-scaling and with the autoscaler alone. Alone is NaN if the
// pods were not measured.
type cost struct {
	pods, alone float64
	floor       int32
}

const (
	wake = budget.Wake
	// leastCeiling is the multiple of the autoscaler's target that pods are always taken to reach.
	leastCeiling = 1.25
)

func (p *Past) at(minute int) time.Time { return p.Start.Add(time.Duration(minute) * time.Minute) }

func (p *Past) minute(at time.Time) int { return int(at.Sub(p.Start) / time.Minute) }

// since returns the minutes from a time on.
func (p *Past) since(at time.Time) *Past {
	n := min(max(0, p.minute(at)), len(p.Pods))
	out := &Past{Start: p.at(n), CPU: p.CPU[n:], Memory: p.Memory[n:], Load: p.Load[min(n, len(p.Load)):]}
	out.Pods, out.Ready, out.Floor, out.Setups = p.Pods[n:], p.Ready[n:], p.Floor[n:], p.Setups[n:]
	if p.Missed != nil {
		out.SLO, out.Missed = p.SLO, p.Missed[n:]
	}
	if len(out.Load) == 0 {
		out.Load = nil
	}
	return out
}

// costs compares each minute, and updates the hottest pod of the account. The previous decision and the
// choice may be nil. In mode Shadow, the floors are those that the decision would have written.
func (p *Past) costs(previous *schemas.Decision, a *schemas.BudgetAccount, c *schemas.Choice) costs {
	shadow := previous != nil && previous.Policy.Mode == schemas.Shadow
	switch {
	case shadow:
		p.Decided = p.floorsOf(previous)
	case previous != nil && previous.Applied && slices.Contains(p.Floor, -1):
		p.Floor = slices.Clone(p.Floor)
		for i, floor := range p.floorsOf(previous) {
			if p.Floor[i] < 0 {
				p.Floor[i] = floor
			}
		}
	}
	stretches, need := p.describe()
	out := costs{minutes: make([]cost, len(p.Pods))}
	reached := p.hottest(a, c)
	for _, s := range stretches {
		if w := s.workload; w != nil {
			// Floors may hide that a pod cannot use more, and the autoscaler alone would then react less.
			ceiling := max(reached, leastCeiling*max(w.Utilization[schemas.CPU], p.Setups[s.from].Target)*w.Requests[schemas.CPU])
			if w.CPULimit == 0 || ceiling < w.CPULimit {
				w.CPULimit = ceiling
			}
			out.lasting = w.MemoryBlocks()
		}
	}
	was, other, replayed := p.bothWays(stretches, need, a.Surplus)
	held := -wake - 1 // the last minute in which a floor has set the number of pods
	for i := range out.minutes {
		m := cost{pods: float64(p.Pods[i]), alone: float64(p.Pods[i]), floor: p.Floor[i]}
		if p.Setups[i] != nil && m.floor > p.Setups[i].MinReplicas && m.floor >= p.Ready[i] {
			held = i
		}
		compared := replayed && !math.IsNaN(need[i])
		switch {
		case p.Pods[i] < 0 || p.Setups[i] == nil:
			m.alone = math.NaN()
		case compared && shadow:
			m = cost{pods: other.pods[i], alone: was.pods[i], floor: p.Decided[i]}
		case compared && i-held <= wake:
			m.alone = max(0, other.pods[i]+min(0, m.pods-was.pods[i]))
		case compared:
			m.alone = max(0, other.pods[i]+m.pods-was.pods[i])
		case shadow:
			m.floor = p.Decided[i]
			m.pods = max(m.pods, float64(m.floor))
		case held == i:
			m.alone = min(m.pods, p.leastAlone(i, a.Usual))
		}
		out.minutes[i] = m
	}
	if next := len(p.Pods) - int(before/time.Minute); replayed && !shadow && next >= 0 && !math.IsNaN(need[next]) {
		out.surplus = was.begins[next] - other.begins[next]
	}
	return out
}

// bothWays replays the minutes as they were, and the other way, which begins with some pods fewer.
// It reports false if that is not possible.
func (p *Past) bothWays(stretches []stretch, need []float64, fewer int32) (was, other *course, ok bool) {
	was, err := p.asItWas(stretches, need, 0)
	if err != nil {
		return nil, nil, false
	}
	start := *p
	if len(p.Pods) > 0 && p.Pods[0] > 0 && p.Decided == nil {
		start.Pods = slices.Clone(p.Pods)
		start.Pods[0] = max(0, p.Pods[0]-fewer)
	}
	other, err = start.replay(stretches, was.view, p.Decided, p.otherWay)
	return was, other, err == nil
}

// floorsOf returns the floors of a decision, planned and live, from the minute of its newest usage on.
func (p *Past) floorsOf(d *schemas.Decision) []int32 {
	asked := *d
	asked.Time, asked.Policy.Mode = d.Time.Truncate(schemas.DefaultStep), schemas.Shadow
	var s shadow
	s.add(&asked)
	return s.floors(p)
}

// hottest notes the highest CPU usage of a pod in an account, and returns the highest that is known.
func (p *Past) hottest(a *schemas.BudgetAccount, c *schemas.Choice) float64 {
	const week = 7 * 24 * time.Hour
	for i, ready := range p.Ready {
		cores := p.CPU[i] / float64(ready)
		if ready > 0 && cores >= 0 && (cores > a.Hottest.Cores || p.at(i).Sub(a.Hottest.At) > week) {
			a.Hottest = schemas.Level{Cores: cores, At: p.at(i)}
		}
	}
	if c == nil || c.Metric != "" {
		return a.Hottest.Cores
	}
	return max(a.Hottest.Cores, c.Reached.Cores)
}

// leastAlone returns the pods that the autoscaler alone would at least have had in a minute that cannot be
// replayed. Where its usage is unknown, too, that is the usual number.
func (p *Past) leastAlone(minute int, usual float64) float64 {
	s := p.Setups[minute]
	pods, known := s.MinReplicas, false
	need := func(usage, perPod float64) {
		if perPod > 0 && !math.IsNaN(usage) {
			pods, known = max(pods, replicas.Ceil(usage, perPod)), true
		}
	}
	need(p.CPU[minute], s.Utilization[schemas.CPU]*s.Requests[schemas.CPU])
	if s.Triggers != nil && p.Load != nil {
		need(p.Load[minute], s.Triggers.Target)
	}
	if !known && math.IsNaN(p.CPU[minute]) {
		return max(float64(pods), usual)
	}
	return float64(pods)
}
