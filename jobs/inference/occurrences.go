package inference

import (
	"context"
	"errors"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/samples"
)

// addEarlier gives sorted candidates, whose series begin at a time, the usage of earlier occurrences of the
// events that lie ahead of them.
func (p *plan) addEarlier(ctx context.Context, snapshot *samples.Snapshot, candidates []*framework.Candidate, from time.Time) error {
	var periods []samples.Period
	needed := map[samples.Period][]*framework.Candidate{}
	for _, k := range candidates {
		s, err := p.set(p.profileOf(k))
		if err != nil {
			return err
		}
		s.framework.Earlier(k, k.Now.Add(-samples.OccurrencesRetention), from, func(start, end time.Time) {
			step := snapshot.Step()
			period := samples.Period{From: start.UTC().Truncate(step), To: end.UTC().Add(step - 1).Truncate(step)}
			others := needed[period]
			if others == nil {
				periods = append(periods, period)
			}
			if others == nil || others[len(others)-1] != k {
				needed[period] = append(others, k)
			}
		})
	}
	if periods == nil {
		return nil
	}
	kept, err := snapshot.Occurrences(ctx)
	if errors.Is(err, artifact.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, period := range periods {
		var ids []schemas.ComponentID
		for _, k := range needed[period] {
			ids = append(ids, k.Component)
		}
		histories, err := kept.Histories(ctx, ids, period.From, period.To)
		if err != nil {
			return err
		}
		for i, k := range needed[period] {
			k.AddEarlier(k.Policy.Ignored.BlankSeries(histories[i].Series))
		}
	}
	return nil
}

// keepOccurrences saves the usage of the times that calendars mark before the table of samples loses it. A
// failure is only logged, because the runs of four weeks can make up for it.
func (p *plan) keepOccurrences(ctx context.Context, env jobs.Env, snapshot *samples.Snapshot) {
	marked := map[schemas.ComponentID][]samples.Period{}
	for i := range p.results {
		k := p.results[i].Candidate
		p.sets[p.profileOf(k)].framework.Marked(k.Component.Service, snapshot.Head.Manifest.From, env.Now, func(start, end time.Time) {
			marked[k.Component] = append(marked[k.Component], samples.Period{From: start, To: end})
		})
	}
	if err := snapshot.KeepOccurrences(ctx, env.Run, marked, env.Now); err != nil {
		env.Log.WarnContext(ctx, "the usage of calendar events was not saved; the next run tries again", "error", err.Error())
	}
}
