// Package embedded runs the pipelines in this process, with the same steps and the same
// kind of store as in a cluster.
package embedded

import (
	"cmp"
	"context"
	"flag"
	"log/slog"
	"maps"
	"time"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/dataset"
	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/workflows"
	"github.com/self-scaling/self-scaling/workflows/local"
)

// Config configures the pipelines.
type Config struct {
	Store *artifact.Store
	// Collector returns the step that measures usage. Backfill is the length of the
	// history that the step reads; 0 means the time since the last run.
	Collector func(backfill time.Duration) jobs.Func
	// Backfill is the length of the history that a run of the pipeline full reads, unless
	// its request says another one.
	Backfill time.Duration
	// HistoryDays returns the number of days for a training. It is called at the start
	// of each one. The default is that of the step.
	HistoryDays func(context.Context) (int, error)
	// Calendars are read at the start of each training. The default is those of
	// Trainer.
	Calendars func() (*calendar.Calendars, error)
	Trainer   trainer.Config
	Inference jobs.Func
	// Step is called at the start of a step. It returns a function for the end of the
	// step. It is optional.
	Step     func(ctx context.Context, trace, run, step, shard string) (context.Context, func(error))
	Version  string
	KeepRuns int          // the number of completed runs in memory; the default is 16
	Clock    clock.Clock  // for records, and for runs without a time of their own; the default is the real one
	Log      *slog.Logger // the default discards everything
}

// Always returns a [Config.Collector] that ignores the length of the history.
func Always(step jobs.Func) func(time.Duration) jobs.Func {
	return func(time.Duration) jobs.Func { return step }
}

// Pipelines runs the pipelines one at a time.
type Pipelines struct {
	submitter *local.Submitter
	backfill  time.Duration
}

// New returns the pipelines. Close them after use.
func New(c Config) (*Pipelines, error) {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	step := func(make func(args local.Args, backfill time.Duration) jobs.Func) local.Func {
		return func(ctx context.Context, args local.Args) error {
			env, backfill, err := c.env(args)
			if err != nil {
				return err
			}
			return jobs.Call(ctx, make(args, backfill), env)
		}
	}
	submitter, err := local.New(local.Config{
		Pipelines: workflows.All(),
		Jobs: c.around(map[string]local.Func{
			workflows.CollectorJob: step(func(_ local.Args, backfill time.Duration) jobs.Func { return c.Collector(backfill) }),
			workflows.DatasetJob: step(func(args local.Args, _ time.Duration) jobs.Func {
				return func(ctx context.Context, env jobs.Env) error {
					var opts dataset.Options
					if c.HistoryDays != nil {
						var err error
						if opts.Days, err = c.HistoryDays(ctx); err != nil {
							return err
						}
					}
					shards, err := dataset.Build(ctx, opts, env)
					if err == nil {
						args.SetShards(shards)
					}
					return err
				}
			}),
			workflows.TrainerJob: step(func(args local.Args, _ time.Duration) jobs.Func {
				return func(ctx context.Context, env jobs.Env) error {
					cfg := c.Trainer
					cfg.Commit = args.Step == "commit"
					if c.Calendars != nil {
						var err error
						if cfg.Calendars, err = c.Calendars(); err != nil {
							return err
						}
					}
					return trainer.New(cfg)(ctx, env)
				}
			}),
			workflows.ReviewJob:    step(reviewPart),
			workflows.InferenceJob: step(func(local.Args, time.Duration) jobs.Func { return c.Inference }),
		}),
		KeepRuns: cmp.Or(c.KeepRuns, 16),
		Clock:    c.Clock,
		Logger:   c.Log,
	})
	if err != nil {
		return nil, err
	}
	return &Pipelines{submitter, c.Backfill}, nil
}

// reviewPart returns the function for a step of the pipeline review.
func reviewPart(args local.Args, _ time.Duration) jobs.Func {
	switch args.Step {
	case workflows.ReviewPlan:
		return func(ctx context.Context, env jobs.Env) error {
			shards, err := review.Plan(ctx, env, 0)
			args.SetShards(shards)
			return err
		}
	case workflows.ReviewJob:
		return review.Shard
	}
	return review.Commit
}

// around calls Step at the start and the end of each job's steps.
func (c *Config) around(jobs map[string]local.Func) map[string]local.Func {
	if c.Step == nil {
		return jobs
	}
	out := make(map[string]local.Func, len(jobs))
	for name, job := range jobs {
		out[name] = func(ctx context.Context, args local.Args) error {
			ctx, end := c.Step(ctx, args.Trace, args.RunID, args.Step, args.Shard)
			err := job(ctx, args)
			end(err)
			return err
		}
	}
	return out
}

// env reads the parameters of a step, as its program does.
func (c *Config) env(args local.Args) (env jobs.Env, backfill time.Duration, err error) {
	program := jobs.Program{Name: args.Step, Clock: c.Clock, Flags: func(f *flag.FlagSet) {
		f.DurationVar(&backfill, "backfill", 0, "")
		f.Bool("plan", false, "")
		f.Bool("commit", false, "")
	}}
	now, err := program.ParseFlags(args.Flags)
	if err == nil && backfill < 0 {
		err = schemas.Errorf(schemas.CodeInvalidConfig, "step %s: -backfill must not be negative, but is %s", args.Step, backfill)
	}
	return jobs.Env{Store: c.Store, Log: c.Log, Run: args.RunID, Shard: args.Shard, Now: now, Version: c.Version, Progress: args.Progress}, backfill, err
}

// Submitter returns the submitter of the pipelines.
func (p *Pipelines) Submitter() workflows.Submitter { return &backfilled{p.submitter, p.backfill} }

// backfilled has runs of the pipeline full read a history.
type backfilled struct {
	workflows.Submitter
	length time.Duration
}

// Submit implements [workflows.Submitter].
func (b *backfilled) Submit(ctx context.Context, r workflows.Request) (workflows.Run, error) {
	const parameter = "backfill"
	if r.Pipeline == "full" && b.length > 0 && r.Parameters[parameter] == "" {
		r.Parameters = maps.Clone(r.Parameters)
		if r.Parameters == nil {
			r.Parameters = map[string]string{}
		}
		r.Parameters[parameter] = b.length.String()
	}
	return b.Submitter.Submit(ctx, r)
}

// Run runs a pipeline for a time and returns when the run has ended. The run-id depends
// on both, so a second call returns the same run. Watch regularly receives the record
// of the active run. It is optional.
func (p *Pipelines) Run(ctx context.Context, pipeline string, now time.Time, watch func(workflows.Run)) error {
	id := pipeline + "-" + now.UTC().Format("20060102t150405z")
	_, err := p.submitter.Submit(ctx, workflows.Request{
		Pipeline: pipeline, RunID: id,
		Parameters: map[string]string{"now": now.UTC().Format(time.RFC3339)},
	})
	if err != nil {
		return err
	}
	run, err := p.wait(ctx, id, watch)
	if err != nil {
		return err
	}
	if run.Phase == workflows.Succeeded {
		return nil
	}
	for _, s := range run.Steps {
		if s.Phase != workflows.Failed {
			continue
		}
		return schemas.Errorf(codeOf(s.ExitCode), "%s", s.Message)
	}
	return schemas.Errorf(schemas.CodeInternal, "run %s is %s: %s", id, run.Phase, run.Message)
}

// wait returns the record of a completed run.
func (p *Pipelines) wait(ctx context.Context, id string, watch func(workflows.Run)) (workflows.Run, error) {
	for watch != nil {
		some, cancel := context.WithTimeout(ctx, watchEvery)
		run, err := p.submitter.Wait(some, id)
		cancel()
		if err == nil || ctx.Err() != nil {
			return run, err
		}
		watch(run)
	}
	return p.submitter.Wait(ctx, id)
}

// watchEvery is the time between two calls of watch.
const watchEvery = 200 * time.Millisecond

// codeOf returns the code of a step's exit code.
func codeOf(exit *int) schemas.Code {
	if exit == nil {
		return schemas.CodeInternal
	}
	switch *exit {
	case workflows.ExitData:
		return schemas.CodeInvalidData
	case workflows.ExitConfig:
		return schemas.CodeInvalidConfig
	case workflows.ExitTemporary:
		return schemas.CodeUnavailable
	}
	return schemas.CodeInternal
}

// Close stops all runs.
func (p *Pipelines) Close() { p.submitter.Close() }
