package tuning

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/samples"
)

// sloAtOnce is the number of components whose minutes of [slo.Days] are in memory at the same time.
const sloAtOnce = 64

// addEvidence adds to the table of a day what the SLOs of the decided components show.
func addEvidence(ctx context.Context, s *samples.Snapshot, ids []schemas.ComponentID, newest map[schemas.ComponentID]*schemas.Decision, table *daily.Table) error {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id schemas.ComponentID) bool { return newest[id].Policy.SLO == "" })
	end := table.Day.Add(day)
	start := end.Add(-slo.Days * day)
	for some := range slices.Chunk(ids, sloAtOnce) {
		known, err := measuredIn(ctx, s, some, start, end)
		if err != nil {
			return err
		}
		for id, m := range known {
			if setup := m.scaled.Setup(); setup != nil && setup.Utilization[schemas.CPU] > 0 {
				table.Of(id).Evidence = slo.Measure(m.history(newest[id], start), evidenceOf(newest[id]))
			}
		}
	}
	return nil
}

// history returns the minutes from a start on, without those of ignored periods and of pods of another size.
func (m *measured) history(d *schemas.Decision, start time.Time) *slo.History {
	h := &slo.History{
		Start: start, SLO: d.Policy.SLOName(), Request: m.scaled.Setup().Requests[schemas.CPU], Idle: m.idle(d, start.Add(slo.Days*day)),
		CPU: d.Policy.Ignored.Blank(m.CPU, start, time.Minute), Ready: replay.Counts(m.scaled.Ready), Missed: m.scaled.MissedOf(&d.Policy),
		Target: make([]float64, len(m.CPU)),
	}
	for i, setup := range m.scaled.Setups {
		if setup == nil || setup.Requests[schemas.CPU] != h.Request {
			h.Ready[i] = math.NaN()
		} else {
			h.Target[i] = cmp.Or(setup.Target, setup.Utilization[schemas.CPU])
		}
	}
	return h
}

// idle returns the cores that a pod uses without load, as the choice of the same night finds them. The decisions that
// follow it compare their load with that of the evidence, so both must leave out the same.
func (m *measured) idle(d *schemas.Decision, end time.Time) float64 {
	w, err := replay.Describe(m.scaled.Setup(), d.Policy, m.lastWeek(d, end))
	if err != nil { // then there is no choice either
		return d.IdleCPU
	}
	return w.IdleCPU
}

// evidenceOf returns the evidence of a decision, or nil. The decision may be nil.
func evidenceOf(d *schemas.Decision) *schemas.Evidence {
	if d == nil || d.SLO == nil {
		return nil
	}
	return d.SLO.Evidence
}

// Weigh gives a candidate with an SLO the evidence of the last night, and the capacity that follows from it. If that
// is nil, the evidence of the previous decision stays. Neither counts for another query or for pods of another size.
// Weigh comes before [Prepare].
func Weigh(k *framework.Candidate, night *schemas.Evidence) {
	p := &k.Policy
	if p.SLO == "" {
		return
	}
	k.SLO = &schemas.SLOStatus{}
	if e := cmp.Or(night, evidenceOf(k.Previous)); e != nil && e.SLO == p.SLOName() && math.Abs(e.Request/k.Requests[schemas.CPU]-1) < margin {
		brief := *e
		brief.Bins = nil
		k.SLO.Evidence = &brief
	}
	var watch *schemas.TargetWatch
	if k.Previous != nil {
		watch = k.Previous.Watch
	}
	slo.SetCapacity(p, k.SLO.Evidence, trial(p, k.SLO.Evidence, watch, k.Now))
	k.SLO.Message, k.SLO.Warning = slo.Explain(p, k.SLO.Evidence), slo.Warning(p, k.SLO.Evidence)
}

// trial returns the highest target that self-scaling may set by the evidence of an SLO, or 0.
func trial(p *schemas.Policy, e *schemas.Evidence, w *schemas.TargetWatch, now time.Time) float64 {
	if !setsTarget(p) {
		return 0
	}
	return min(slo.Step(e, 0), maxTarget(p, w, now))
}

// maxTarget returns that of a policy, or a lower one after a withdrawal. One that ends within the hour does not count.
func maxTarget(p *schemas.Policy, w *schemas.TargetWatch, now time.Time) float64 {
	return min(cmp.Or(p.MaxTarget, schemas.DefaultMaxTarget), w.Highest(now.Add(time.Hour)))
}

// withinWatch returns a choice without a target that was withdrawn. The floors of the withdrawn one are safe
// under an earlier one, too.
func withinWatch(k *framework.Candidate, c *schemas.Choice) *schemas.Choice {
	highest := k.Watch.Highest(k.Now)
	if c.Best.Target <= max(highest, c.Floor.Target) {
		return c
	}
	lower := *c
	lower.Best.Target = highest
	lower.Condition = Condition(&replay.Workload{Utilization: map[schemas.Resource]float64{schemas.CPU: c.Floor.Target}}, highest)
	if highest <= c.Floor.Target {
		lower.Best = c.Floor
	}
	return &lower
}

// steps returns the targets that are tried by the evidence of an SLO, the highest first, after some further weeks
// in which it holds. Seen reports whether pods have exceeded a target.
func (p *Past) steps(own float64, weeks int, seen func(target float64) bool) []float64 {
	const headroom, wanted = .9, 3
	step := slo.Step(p.Evidence, weeks)
	top := min(max(step, schemas.HighestTarget(own)), cmp.Or(p.MaxTarget, schemas.DefaultMaxTarget), headroom*p.capacity(schemas.CPU))
	var out []float64
	for _, target := range []float64{top, step, float64(p.Evidence.Proven) / 100, top * 15 / 16, top * 7 / 8} {
		target = math.Floor(100*target+1e-6) / 100
		if own < target && target <= top+1e-6 && (target <= p.Trial+1e-6 || seen(target)) && !slices.Contains(out, target) {
			out = append(out, target)
		}
	}
	out = out[:min(wanted, len(out))]
	slices.SortFunc(out, func(a, b float64) int { return cmp.Compare(b, a) })
	return out
}

// informed reports whether the targets follow from the evidence of an SLO. A stated capacity comes first.
func (p *Past) informed() bool {
	e := p.Evidence
	return e != nil && (e.Proven > 0 || e.Capacity > 0) && p.load() == schemas.CPU && p.Workload.Capacity[schemas.CPU].From != schemas.FromPolicy
}

// sparesEachMinute reports whether a target must have no more bad minutes than the user's own. The further steps of an
// SLO are for savings that cost none. And with a measured capacity, each bad minute is a miss of the SLO.
func (p *Past) sparesEachMinute(target, own float64) bool {
	return p.informed() && (target > schemas.HighestTarget(own) || p.Evidence.Capacity > 0)
}
