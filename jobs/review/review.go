// Package review is the step that looks back on a UTC day. For each component it finds the accuracy of the
// forecasts, the balance against the autoscaler alone, and the best way to scale it from now on.
//
// [Plan] divides the components into shards, [Shard] reviews one, and [Commit] joins them to the table of
// the day, see package daily. A component whose shard has failed keeps the choice of the day before, until
// another run on the same day finishes it.
package review

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
)

const stepName = "review"

// Run runs the three parts one after the other.
func Run(ctx context.Context, env jobs.Env) error {
	shards, err := Plan(ctx, env, 0)
	if err != nil {
		return err
	}
	var failed []error
	for _, env.Shard = range shards {
		failed = append(failed, Shard(ctx, env))
	}
	return errors.Join(append(failed, Commit(ctx, env))...)
}

// Shard reviews the shard of its environment, and stores the result under the run.
func Shard(ctx context.Context, env jobs.Env) error {
	p, err := planOf(ctx, env)
	if err != nil {
		return err
	}
	span, ok := p.shards[env.Shard]
	if !ok {
		return schemas.Errorf(schemas.CodeInvalidConfig, "shard must be one of %v, but is %q", p.ids(), env.Shard)
	}
	m := manifest(env, env.Shard, p.day)
	if _, err := env.Store.ReadManifest(ctx, m.Key()); !errors.Is(err, artifact.ErrNotFound) {
		return err
	}
	table, err := reviewed(ctx, env.Store.Within(span), env.Log, p.day)
	if err != nil {
		return err
	}
	f, err := daily.Put(ctx, env.Store, table)
	if err != nil {
		return err
	}
	m.Files = []artifact.File{f}
	if _, err := env.Store.CommitManifest(ctx, m.Key(), m); err != nil && !errors.Is(err, artifact.ErrConflict) {
		return err
	}
	env.Log.InfoContext(ctx, "reviewed", "day", p.day.Format(time.DateOnly), "components", len(table.Components))
	return nil
}

// Commit writes the table of the day from the shards of the run. What an earlier run has finished stays.
func Commit(ctx context.Context, env jobs.Env) error {
	p, err := planOf(ctx, env)
	if err != nil || len(p.shards) == 0 {
		return err
	}
	table, err := stored(ctx, env.Store, p.day)
	fresh := errors.Is(err, artifact.ErrNotFound)
	if err != nil && !fresh {
		return err
	}
	table.Day = p.day
	for _, shard := range p.ids() {
		span := p.shards[shard]
		part, err := result(ctx, env, shard)
		if lost(err) {
			if !fresh {
				continue
			}
			part = daily.Table{Day: p.day}
			err = carry(ctx, env.Store.Within(span), &part)
		}
		if err != nil {
			return fmt.Errorf("shard %s: %w", shard, err)
		}
		table.Components = slices.DeleteFunc(table.Components, func(c daily.Component) bool { return c.Unfinished && span.Has(c.ID) })
		table.Components = append(table.Components, part.Components...)
	}
	slices.SortStableFunc(table.Components, func(a, b daily.Component) int { return a.ID.Compare(b.ID) })
	table.Components = slices.CompactFunc(table.Components, func(a, b daily.Component) bool { return a.ID == b.ID })
	if err := daily.Write(ctx, env.Store, env.Version, table); err != nil {
		return fmt.Errorf("write the table of %s: %w", p.day.Format(time.DateOnly), err)
	}
	env.Log.InfoContext(ctx, "review committed", "day", p.day.Format(time.DateOnly), "components", len(table.Components), "unfinished", table.Unfinished())
	return nil
}

func result(ctx context.Context, env jobs.Env, shard string) (daily.Table, error) {
	m, err := env.Store.ReadManifest(ctx, schemas.ManifestKey(env.Run, stepName, shard))
	if err != nil {
		return daily.Table{}, err
	}
	return daily.Read(ctx, env.Store, artifact.Head{Pipeline: schemas.DailyHead, Manifest: m})
}

func manifest(env jobs.Env, shard string, start time.Time) artifact.Manifest {
	return artifact.Manifest{Kind: stepName, Run: env.Run, Step: stepName, Shard: shard, Writer: env.Version, From: start, To: start.Add(day)}
}
