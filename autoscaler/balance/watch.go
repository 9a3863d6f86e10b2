package balance

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// Watch sets the watch of each candidate: that of its previous decision, with the minutes up to an end. It withdraws
// a raised target under which the component has been worse off than with its autoscaler alone, and warns of an SLO
// without answers. The candidates must be sorted.
func Watch(ctx context.Context, s *samples.Snapshot, candidates []*framework.Candidate, end time.Time) error {
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(k *framework.Candidate) bool { return k.SLO == nil && !watched(k) })
	pasts, err := recentPasts(ctx, s, candidates, end)
	if err != nil {
		return err
	}
	for _, k := range candidates {
		cmp.Or(pasts[k.Component], &Past{Start: end}).Watch(k)
	}
	return nil
}

func watched(k *framework.Candidate) bool {
	d := k.Previous
	return d != nil && (d.Watch != nil || d.Policy.Mode == schemas.Auto && d.Policy.TunedTarget > 0)
}

// Watch is [Watch] for one candidate, with the same minutes as [Past.Charge].
func (p *Past) Watch(k *framework.Candidate) {
	if k.SLO != nil {
		k.SLO.Warning = cmp.Or(p.sloProblem(&k.Policy), k.SLO.Warning)
	}
	if !watched(k) {
		return
	}
	recent, a := p.uncounted(k)
	recent.Policy, recent.idleCPU = &k.Previous.Policy, k.Previous.IdleCPU
	r := recent.beside(a.Surplus, k.Policy.Ignored)
	if k.SLO != nil {
		r.Evidence = k.SLO.Evidence
	}
	k.Watch = slo.Follow(k.Previous.Watch, r, k.Now)
}

// sloProblem says why the newest bucket has no answers of the SLO of a policy, or returns "".
func (p *Past) sloProblem(policy *schemas.Policy) string {
	switch setup := p.Setup(); {
	case setup == nil:
	case p.MissedOf(policy) == nil:
		return "slo has not been measured yet: the next run asks for it, if the installation has prometheus.url"
	case setup.SLOProblem != "":
		return "slo: " + setup.SLOProblem
	}
	return ""
}

// beside returns the minutes beside those of the autoscaler alone, which begins with some pods fewer. It leaves out those
// of a load test or another ignored period.
func (p *Past) beside(fewer int32, ignored schemas.IgnoredPeriods) slo.Recent {
	r := slo.Recent{End: p.at(len(p.Pods))}
	stretches, need := p.describe()
	was, other, ok := p.bothWays(stretches, need, fewer)
	if !ok {
		return r
	}
	compared, missed := p.compare(need, was, other), p.MissedOf(p.Policy)
	for _, s := range stretches {
		w := s.workload
		if w == nil || w.Utilization[schemas.CPU] == 0 {
			continue
		}
		r.Own = schemas.Percent(w.Utilization[schemas.CPU])
		for i := s.from; i < s.to; i++ {
			c, ready := compared[i], float64(p.Ready[i])
			if !c.Known || ready == 0 || math.IsNaN(p.CPU[i]) || ignored.Overlaps(p.at(i), p.at(i+1)) {
				continue
			}
			m := slo.Minute{
				Start: p.at(i), Usage: 100 * p.CPU[i] / ready / w.Requests[schemas.CPU], Target: schemas.Percent(recorded(p.Setups[i]).target),
				Load: p.CPU[i] - p.idleCPU*ready, Missed: math.NaN(), Bad: c.Bad, BadAlone: c.BadAlone, Fewer: other.ready[i] > was.ready[i],
			}
			if missed != nil {
				m.Missed = missed[i]
			}
			r.Minutes = append(r.Minutes, m)
		}
	}
	return r
}
