package balance

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

// view is how the readings of a source relate to what an autoscaler sees.
type view struct {
	// delay is the age of a reading when the autoscaler acts on it.
	delay time.Duration
	// early is the number of minutes by which a floor acts before the reading that has it, and
	// ahead the same for the usage.
	early, ahead int
}

// views are those of the simulated cluster and of a real one. There, the metrics API tells
// the autoscaler the same as self-scaling, but every few seconds, and a new floor acts within
// seconds, too. So what a reading says has often begun to act up to a minute before it.
var views = []view{{delay: time.Minute}, {delay: time.Nanosecond, early: 1}, {delay: time.Nanosecond, early: 1, ahead: 1}}

// course is the result of a replay, with a value for each minute.
type course struct {
	view view
	pods []float64 // the mean over the minute
	// begins and ready have the pods at its beginning: all of them, and the Ready ones.
	begins, ready []int32
	need          []float64 // see [replay.Workload.Needs]
	// matched counts the minutes in which a replay as it was has the real number of pods, or
	// one more or less.
	matched int
}

func (c *course) short(minute int) bool { return c.need[minute] > float64(c.ready[minute]) }

// asItWas replays what has happened. It takes the view with which the replay comes closest.
func (p *Past) asItWas(stretches []stretch, need []float64, first int) (best *course, err error) {
	for _, v := range views {
		c, err := p.replay(stretches, v, p.Floor, recorded)
		if err != nil {
			return nil, err
		}
		for i := first; i < len(p.Pods); i++ {
			if d := c.begins[i] - p.Pods[i]; !math.IsNaN(need[i]) && -1 <= d && d <= 1 {
				c.matched++
			}
		}
		if best == nil || c.matched > best.matched {
			best = c
		}
	}
	return best, nil
}

// lowered reports whether a floor is an off-peak minimum. Any other one below the user's own minReplicas has no effect.
func (p *Past) lowered(floor, own int32) bool {
	return p.Policy != nil && p.Policy.OffPeakMinReplicas > 0 && 0 < floor && floor < own
}

// replay runs the component through its usage with the given floors.
func (p *Past) replay(stretches []stretch, v view, floors []int32, tune func(*schemas.Setup) tuned) (*course, error) {
	n := len(p.Pods)
	c := &course{view: v, pods: make([]float64, n), begins: make([]int32, n), ready: make([]int32, n)}
	var m *replay.Machine
	var err error
	for _, s := range stretches {
		if s.workload == nil {
			m = nil
			continue
		}
		from, to, w := s.from, s.to, s.seen(v, tune(p.Setups[s.from]))
		if w.Replicas = max(0, p.Pods[from]); m != nil {
			w.Replicas = m.Replicas()
		}
		if m, err = replay.New(replay.Config{MetricsDelay: v.delay}, w, p.Start.Add(time.Duration(from)*time.Minute)); err != nil {
			return nil, err
		}
		for ; from < to; from++ {
			floor := w.MinReplicas
			if floors != nil {
				floor = min(floors[min(from+v.early, to-1)], w.MaxReplicas)
			}
			if !p.lowered(floor, w.MinReplicas) {
				floor = max(floor, w.MinReplicas)
			}
			if err := m.SetBounds(floor, w.MaxReplicas); err != nil {
				return nil, err
			}
			c.begins[from] = m.Replicas()
			minute := m.Next()
			c.pods[from], c.ready[from] = minute.Replicas, minute.Ready
		}
	}
	c.need = p.needs(stretches, c.ready)
	return c, nil
}

// needs returns the pods that each minute needs if some are Ready, NaN for one that cannot be compared.
func (p *Past) needs(stretches []stretch, ready []int32) []float64 {
	out := slices.Repeat([]float64{math.NaN()}, len(ready))
	for _, s := range stretches {
		if s.workload != nil {
			copy(out[s.from:], s.workload.Needs(p.Start.Add(time.Duration(s.from)*time.Minute), ready[s.from:s.to]))
		}
	}
	for i := range out {
		if p.Pods[i] < 0 || p.Ready[i] < 0 {
			out[i] = math.NaN()
		}
	}
	return out
}

// end returns the end of the minutes from the given one on that have the same setup.
func (p *Past) end(from int) int {
	setup, to := p.Setups[from], from+1
	for ; to < len(p.Setups); to++ {
		// The minutes of a bucket share one setup, which is compared once.
		if next := p.Setups[to]; next != p.Setups[to-1] && (next == nil || setup == nil || lasting(next) != lasting(setup)) {
			break
		}
	}
	return to
}

// lasting returns a setup without how pods start, which is measured again and again.
func lasting(s *schemas.Setup) string {
	without := *s
	without.StartUp, without.StartCPU, without.WarmUp, without.Rollouts = 0, 0, nil, nil
	without.SLOProblem = ""
	return without.String()
}

// stretch is some minutes with the same setup. Its workload is nil if they cannot be replayed.
type stretch struct {
	from, to int
	workload *replay.Workload
}

// describe returns the stretches, and the number of pods that each minute needs. That is NaN for a
// minute that cannot be compared. More than maxReplicas do not count, because no way of scaling
// has them.
func (p *Past) describe() (all []stretch, need []float64) {
	policy := schemas.DefaultPolicy()
	if p.Policy != nil {
		policy = *p.Policy
	}
	usage := replay.Usage{Start: p.Start, CPU: p.CPU, Memory: p.Memory, Load: p.Load, Pods: replay.Counts(p.Pods), Ready: replay.Counts(p.Ready), IdleCPU: p.idleCPU, PodMemory: p.podMemory}
	var usual schemas.Setup
	startup.SetUsual(&usual, p.Setups)
	for from := 0; from < len(p.Pods); {
		s := stretch{from: from, to: p.end(from)}
		if p.Setups[from] != nil {
			setup := *p.Setups[from]
			setup.StartUp, setup.StartCPU, setup.WarmUp, setup.Rollouts = usual.StartUp, usual.StartCPU, usual.WarmUp, usual.Rollouts
			s.workload, _ = replay.Describe(&setup, policy, usage) // the nightly choice tells the reason
		}
		all, from = append(all, s), s.to
	}
	return all, p.needs(all, p.Ready)
}

// tuned is a target and a window in place of the user's own. 0 leaves the user's.
type tuned struct {
	target float64
	window int32
}

func inForce(s *schemas.Setup) tuned { return tuned{s.Target, s.Window} }

// recorded also has the target of an autoscaler that self-scaling has created, which is not borrowed.
func recorded(s *schemas.Setup) tuned {
	return tuned{cmp.Or(s.Target, s.Utilization[schemas.CPU]), s.Window}
}

// otherWay returns the target and the window of the way of scaling that has not happened.
func (p *Past) otherWay(*schemas.Setup) tuned {
	if p.Decided == nil || p.Policy == nil {
		return tuned{}
	}
	return tuned{p.Policy.TunedTarget, p.Policy.TunedWindow}
}

// seen returns the workload in a view.
func (s *stretch) seen(v view, t tuned) *replay.Workload {
	w := *s.workload
	w.Demand, w.Utilization = maps.Clone(w.Demand), maps.Clone(w.Utilization)
	for r, trace := range w.Demand {
		w.Demand[r] = replay.Trace{Start: trace.Start.Add(-time.Duration(v.ahead) * time.Minute), Values: trace.Values}
	}
	if t.target > 0 {
		w.Utilization[schemas.CPU] = t.target
	}
	if t.window > 0 {
		w.StabilizeDown(time.Duration(t.window) * time.Second)
	}
	return &w
}
