// Package collector is the step that measures usage. It reads the usage of all
// components from a [schemas.UsageSource], and appends the samples to the table that
// all later steps read.
package collector

import (
	"cmp"
	"context"
	"time"

	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/samples"
)

// Options configure a run of the collector. The zero value works.
type Options struct {
	// Step is the length of a bucket. The default is [schemas.DefaultStep].
	Step time.Duration
	// Retention is the time for which samples are kept. The default is
	// [samples.DefaultRetention].
	Retention time.Duration
	// Backfill is the length of the usage history that the run reads. 0 means
	// the last complete bucket and the missing buckets before it, up to 6
	// hours.
	Backfill time.Duration
	// ByDay commits a backfill of more than a day one day at a time, the newest first. After an
	// interruption, the next backfill goes on. It is for a source that is slow or may fail.
	ByDay bool
}

// catchUp is the length of the history that a run reads after missed runs.
const catchUp = 6 * time.Hour

// maxRows is the number of samples in memory after which they are stored.
const maxRows = 1 << 20

// New returns the step. It reads the buckets that end at or before the time of the
// run, stages them under the run-id and merges them into the table of samples.
func New(src schemas.UsageSource, opts Options) jobs.Func {
	return func(ctx context.Context, env jobs.Env) error {
		_, err := Collect(ctx, src, opts, env)
		return err
	}
}

// Collect runs the step and returns a report.
func Collect(ctx context.Context, src schemas.UsageSource, opts Options, env jobs.Env) (samples.Report, error) {
	step := cmp.Or(opts.Step, schemas.DefaultStep)
	if err := schemas.ValidateStep(step); err != nil {
		return samples.Report{}, err
	}
	table := samples.New(env.Store, samples.Options{Step: step, Retention: opts.Retention, Writer: env.Version})
	if opts.ByDay && min(opts.Backfill, table.Retention()) > day {
		return backfill(ctx, src, table, opts, env)
	}
	return collect(ctx, src, table, env, func() (time.Time, time.Time, error) { return window(ctx, table, opts, env.Now) })
}

// collect stages a period under the run-id, unless that was done before, and merges it.
func collect(ctx context.Context, src schemas.UsageSource, table *samples.Table, env jobs.Env, period func() (from, to time.Time, err error)) (samples.Report, error) {
	staged, ok, err := table.Staged(ctx, env.Run)
	if err != nil {
		return samples.Report{}, err
	}
	if ok {
		env.Log.Info("samples were staged before", "rows", staged.Labels["rows"])
	} else {
		from, to, err := period()
		if err != nil {
			return samples.Report{}, err
		}
		stage := table.Stage(env.Run)
		if err := ask(ctx, src, stage, from, to, table.Step(), env.Report); err != nil {
			return samples.Report{}, err
		}
		if staged, err = stage.Commit(ctx); err != nil {
			return samples.Report{}, err
		}
		env.Log.Info("samples staged", "rows", staged.Labels["rows"], "from", from, "to", to)
	}
	report, err := table.Merge(ctx, staged, env.Now)
	if err != nil {
		return samples.Report{}, err
	}
	env.Log.Info("samples merged", "outcome", report.Outcome.String(), "rows", report.Rows, "added", report.Added,
		"duplicates", report.Duplicates, "conflicts", report.Conflicts, "expired", report.Expired)
	if report.Lost > 0 {
		env.Log.Warn("sample files were damaged and have left the table", "files", report.Lost)
	}
	return report, nil
}

// window returns the buckets that a run must read.
func window(ctx context.Context, table *samples.Table, opts Options, now time.Time) (from, to time.Time, err error) {
	step := table.Step()
	to = now.UTC().Truncate(step)
	if opts.Backfill > 0 {
		return to.Add(-min(opts.Backfill, table.Retention())).Truncate(step), to, nil
	}
	from = to.Add(-step)
	snapshot, err := table.Snapshot(ctx)
	switch {
	case schemas.CodeOf(err) == schemas.CodeNotFound:
		return from, to, nil
	case err != nil:
		return from, to, err
	}
	if newest := snapshot.Head.Manifest.To; newest.Before(from) && !newest.IsZero() {
		from = newest
		if oldest := to.Add(-catchUp); from.Before(oldest) {
			from = oldest.Truncate(step)
		}
	}
	return from, to, nil
}

// ask reads and stages the buckets in [from, to), one day at a time. It reports the
// number of buckets.
func ask(ctx context.Context, src schemas.UsageSource, stage *samples.Stage, from, to time.Time, step time.Duration, report func(done, total int)) error {
	buckets := func(until time.Time) int { return int(until.Sub(from) / step) }
	for start := from; start.Before(to); {
		end := start.Truncate(day).Add(day)
		if end.After(to) {
			end = to
		}
		set := columnar.NewSamples(step)
		rows := 0
		err := src.Samples(ctx, start, end, step, func(s *schemas.Sample) error {
			if s.Start.Before(start) || !s.Start.Before(end) {
				return schemas.Errorf(schemas.CodeInvalidData, "source: %s: start must be within %s to %s, but is %s",
					s.Component, start.Format(time.RFC3339), end.Format(time.RFC3339), s.Start.Format(time.RFC3339))
			}
			if err := set.Add(s); err != nil {
				return err
			}
			if rows++; rows < maxRows {
				return nil
			}
			full := set
			set, rows = columnar.NewSamples(step), 0
			return stage.Add(ctx, full)
		})
		if err != nil {
			return err
		}
		if err := stage.Add(ctx, set); err != nil {
			return err
		}
		report(buckets(end), buckets(to))
		start = end
	}
	return nil
}
