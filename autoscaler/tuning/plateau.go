package tuning

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/flatness"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

const (
	// refutes is the multiple of a plateau at which pods show that it was no ceiling.
	refutes = 1.05
	// comparedFor is the time after a plateau in which more pods can show that it was none: see [flatTotal].
	// Later, a load may pass the same total by chance.
	comparedFor = 30 * time.Minute
	// plateauLasts is the time for which a plateau holds otherwise.
	plateauLasts = (Days + 1) * day
)

// Plateaus returns the components whose pods have gone flat under a raised target (see
// [live.Plateau]), from the decisions before and the usage up to an end. A plateau stays for a week,
// or until the pods exceed it, or more pods use the same total. After that week,
// the nightly choice knows nothing from before it.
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
	missed := m.scaled.MissedOf(&d.Policy)
	for i, cpu := range m.CPU {
		ready := m.scaled.Ready[i]
		served := missed != nil && (missed[i] == 0 || missed[i] > 0 && slo.Overloaded(evidenceOf(d), cpu, d.IdleCPU, ready))
		watch.add(cpu, ready, served, start.Add(time.Duration(i)*time.Minute))
	}
	return watch.level
}

// plateauWatch follows the usage of pods under the raised target of a policy, minute by minute.
type plateauWatch struct {
	policy  *schemas.Policy
	request float64   // cores
	from    time.Time // since when the target is raised

	shares, totals []float64
	level          *schemas.Level // nil while there is no plateau
	flat           flatTotal      // the zero value if the minutes of the plateau were not seen
	above, spread  int            // minutes that refute it in either way
}

// add takes the cores that some Ready pods use together. Pods that have met an SLO in that minute are not stuck,
// however flat their usage is. Neither are those that have missed it through no fault of theirs.
func (w *plateauWatch) add(cpu float64, ready int32, met bool, at time.Time) {
	share := cpu / float64(ready) / w.request
	if ready <= 0 {
		share = math.NaN()
	}
	w.shares, w.totals = append(w.shares, share), append(w.totals, cpu)
	if w.level == nil && !met && !at.Before(w.from) {
		if flat, ok := live.Plateau(w.policy, w.shares); ok {
			w.level = &schemas.Level{Cores: flat * w.request, At: at}
		}
	}
	if w.level == nil || at.Before(w.level.At) {
		return
	}
	if at.Equal(w.level.At) {
		w.flat, w.above, w.spread = flatTotalOf(w.totals, ready), 0, 0
		return
	}
	if share*w.request > refutes*w.level.Cores {
		w.above++
	}
	if at.Sub(w.level.At) <= comparedFor && w.flat.spreadOver(cpu, ready) {
		w.spread++
	} else {
		w.spread = 0
	}
	if w.above == sightings || w.spread == sightings {
		w.level = nil
	}
}

// flatTotal is the range of cores that the pods of a plateau have used together. Pods that are stuck leave work
// undone, so that the total rises as soon as there are more of them. If it stays, the load itself is flat.
type flatTotal struct {
	low, high float64
	pods      int32
}

// flatTotalOf returns the range of a plateau that ends with the last of some totals. It is a little wider than
// the readings were, because a few of them do not show their whole range.
func flatTotalOf(totals []float64, pods int32) flatTotal {
	const rounding = 1e-4
	last := flatness.Last(totals)
	if last == nil {
		return flatTotal{}
	}
	low, high := slices.Min(last), slices.Max(last)
	slack := (high-low)/2 + rounding*high
	return flatTotal{low - slack, high + slack, pods}
}

// spreadOver reports whether more pods use the same total, so that each of them is clearly below the plateau.
func (f flatTotal) spreadOver(cpu float64, ready int32) bool {
	return f.low <= cpu && cpu <= f.high && cpu*float64(f.pods) < f.low*float64(ready)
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
			watch.add(m.CPU+w.IdleCPU*float64(m.Ready), m.Ready, r.past.informed() && !m.UnderProvisioned, m.Start)
		}
		return watch.level != nil || s.live > 0 && heldBack(r.made.sights[m.Start.Sub(r.start)/time.Minute].allowed)
	}
	return o
}
