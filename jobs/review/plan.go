package review

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// DefaultShardSize is the largest number of components in a shard, unless another one is given.
const DefaultShardSize = 1024

// plan is what a run has to do.
type plan struct {
	day    time.Time
	shards map[string]artifact.Span
}

func (p plan) ids() []string { return slices.Sorted(maps.Keys(p.shards)) }

// Plan divides the components into shards of at most size, or [DefaultShardSize] for 0, and returns their
// ids. The day is the last one that is over at the time of the run, and measured to its end. Shards that
// an earlier run has finished for that day are left out.
func Plan(ctx context.Context, env jobs.Env, size int) ([]string, error) {
	if size < 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "shard size must be at least 1, but is %d", size)
	}
	p, err := newPlan(ctx, env, cmp.Or(size, DefaultShardSize))
	if err != nil {
		return nil, err
	}
	shards, err := json.Marshal(p.shards)
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	m := manifest(env, "", p.day)
	m.Labels = map[string]string{"shards": string(shards)}
	if _, err := env.Store.CommitManifest(ctx, m.Key(), m); err != nil && !errors.Is(err, artifact.ErrConflict) {
		return nil, err
	}
	if p, err = planOf(ctx, env); err != nil { // that of an earlier attempt stands
		return nil, err
	}
	env.Log.InfoContext(ctx, "review planned", "day", p.day.Format(time.DateOnly), "shards", len(p.shards))
	return p.ids(), nil
}

// Shards returns what [Plan] has returned for a run. The error wraps [artifact.ErrNotFound] if there is no plan.
func Shards(ctx context.Context, store *artifact.Store, run string) ([]string, error) {
	p, err := planOf(ctx, jobs.Env{Store: store, Run: run})
	return p.ids(), err
}

func newPlan(ctx context.Context, env jobs.Env, size int) (plan, error) {
	p := plan{day: env.Now.Truncate(day).Add(-day), shards: map[string]artifact.Span{}}
	measured, err := env.Store.Latest(ctx, schemas.SamplesHead)
	if errors.Is(err, artifact.ErrNotFound) {
		return p, nil
	} else if err != nil {
		return p, err
	}
	if until := measured.Manifest.To; !until.IsZero() && until.Before(env.Now) {
		p.day = until.Truncate(day).Add(-day)
	}
	newest, err := env.Store.Latest(ctx, schemas.DailyHead)
	if err != nil && !errors.Is(err, artifact.ErrNotFound) {
		return p, err
	}
	if from := measured.Manifest.From; from.IsZero() || !from.Before(p.day.Add(day)) || newest.Manifest.From.After(p.day) {
		return p, nil
	}
	table, err := stored(ctx, env.Store, p.day)
	fresh := errors.Is(err, artifact.ErrNotFound)
	if err != nil && !fresh {
		return p, err
	}
	ids, err := decided(ctx, env.Store)
	if err != nil {
		return p, err
	}
	for i, span := range spans(ids, size) {
		if fresh || slices.ContainsFunc(table.Components, func(c daily.Component) bool { return c.Unfinished && span.Has(c.ID) }) {
			p.shards[schemas.ShardID(i)] = span
		}
	}
	return p, nil
}

// spans divides all possible names, so that a component that comes or goes during the run has its shard, too.
func spans(ids []schemas.ComponentID, size int) []artifact.Span {
	out := []artifact.Span{{}}
	for i := size; i < len(ids); i += size {
		out[len(out)-1].Before = ids[i]
		out = append(out, artifact.Span{From: ids[i]})
	}
	return out
}

// decided returns the components of the newest decisions, sorted.
func decided(ctx context.Context, store *artifact.Store) (ids []schemas.ComponentID, err error) {
	_, err = store.LatestValid(ctx, schemas.ForecastsHead, func(ctx context.Context, head artifact.Head) error {
		ids = nil
		return forecasts.ScanDecisions(ctx, store, head, func(r columnar.DecisionRow) error {
			ids = append(ids, r.Component)
			return nil
		})
	})
	if errors.Is(err, artifact.ErrNotFound) {
		return nil, nil
	}
	return ids, err
}

func planOf(ctx context.Context, env jobs.Env) (plan, error) {
	m, err := env.Store.ReadManifest(ctx, schemas.ManifestKey(env.Run, stepName, ""))
	if err != nil {
		return plan{}, fmt.Errorf("read the plan of run %s, which -plan makes: %w", env.Run, err)
	}
	p := plan{day: m.From}
	if err := json.Unmarshal([]byte(m.Labels["shards"]), &p.shards); err != nil {
		return plan{}, schemas.Errorf(schemas.CodeCorrupt, "manifest %s: label shards must map shards to components, but is %.100q", m.Key(), m.Labels["shards"])
	}
	return p, nil
}
