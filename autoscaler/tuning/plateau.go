package tuning

import (
	"context"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

const (
	// refutes is the multiple of a plateau at which pods show that it was no ceiling.
	refutes = 1.05
	// plateauLasts is the time for which a plateau holds otherwise.
	plateauLasts = (Days + 1) * day
)

// Plateaus returns the components whose pods have gone flat under a raised target (see
// [live.Plateau]), from the decisions before and the usage up to an end. A plateau stays for a week,
// or until the pods exceed it. After that week, the nightly choice knows nothing from before it.
func Plateaus(ctx context.Context, s *samples.Snapshot, before []schemas.Decision, end time.Time) (map[schemas.ComponentID]*schemas.Level, error) {
	var ids []schemas.ComponentID // decisions are in the order of components
	for i := range before {
		if d := &before[i]; d.Plateau != nil || d.Applied && d.Policy.TunedTarget > 0 {
			ids = append(ids, d.Component)
		}
	}
	start := end.Add(-time.Hour - schemas.DefaultStep)
	recent, err := measuredIn(ctx, s, ids, start, end)
	if err != nil {
		return nil, err
	}
	out := map[schemas.ComponentID]*schemas.Level{}
	for i := range before {
		d := &before[i]
		level := d.Plateau
		if m := recent[d.Component]; m != nil && m.scaled.Setup() != nil {
			level = m.plateau(d, start)
		}
		if level != nil && end.Sub(level.At) < plateauLasts && !d.Policy.Ignored.Overlaps(level.At, level.At.Add(time.Minute)) {
			out[d.Component] = level
		}
	}
	return out, nil
}

// plateau returns the plateau that holds after the minutes from a start on, or nil.
func (m *measured) plateau(d *schemas.Decision, start time.Time) *schemas.Level {
	watch := plateauWatch{policy: &d.Policy, request: m.scaled.Setup().Requests[schemas.CPU], from: d.Time.Truncate(schemas.DefaultStep), level: d.Plateau}
	for i, cpu := range m.CPU {
		watch.add(cpu, m.scaled.Ready[i], start.Add(time.Duration(i)*time.Minute))
	}
	return watch.level
}

// plateauWatch follows the usage of pods under the raised target of a policy, minute by minute.
type plateauWatch struct {
	policy  *schemas.Policy
	request float64   // cores
	from    time.Time // since when the target is raised

	shares []float64
	level  *schemas.Level // nil while there is no plateau
	above  int            // minutes that refute it
}

// add takes the cores that some Ready pods use together.
func (w *plateauWatch) add(cpu float64, ready int32, at time.Time) {
	share := cpu / float64(ready) / w.request
	if ready <= 0 {
		share = math.NaN()
	}
	w.shares = append(w.shares, share)
	switch {
	case w.level == nil && !at.Before(w.from):
		if flat, ok := live.Plateau(w.policy, w.shares); ok {
			w.level, w.above = &schemas.Level{Cores: flat * w.request, At: at}, 0
		}
	case w.level != nil && at.After(w.level.At) && share*w.request > refutes*w.level.Cores:
		if w.above++; w.above == sightings {
			w.level = nil
		}
	}
}

// override returns how a replay sets the target and the window of a setting. As in an installation, they are
// restored while the pods are on a plateau under a raised CPU target, and while live floors are held back.
func (r *Review) override(s setting) replay.Override {
	w := &r.past.Workload
	o := replay.Override{Target: s.target, Window: s.stabilization}
	raised := s.target > w.Target()
	if !raised && s.stabilization == 0 || !r.past.follows() || r.past.KeepsWindow {
		return o // self-scaling does not set them, or does not see each minute
	}
	watch := plateauWatch{policy: &schemas.Policy{CPUUtilization: w.Target(), TunedTarget: s.target}, request: w.Requests[schemas.CPU]}
	o.Suspended = func(m *replay.Minute) bool {
		if watch.level != nil && m.Start.Sub(watch.level.At) >= plateauLasts {
			watch.level = nil
		}
		if raised {
			watch.add(m.CPU+w.IdleCPU*float64(m.Ready), m.Ready, m.Start)
		}
		return watch.level != nil || s.live > 0 && heldBack(r.made.sights[m.Start.Sub(r.start)/time.Minute].allowed)
	}
	return o
}
