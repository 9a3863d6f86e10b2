// Trainer is the step of the pipelines that learns.
package main

import (
	"cmp"
	"context"
	"flag"
	"os"

	"github.com/self-scaling/self-scaling/cmd/internal/memory"
	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/cmd/internal/trainflags"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
)

const long = `
Trains on one shard of the dataset of the same run. Each component has a small network
that forecasts its next minutes, for real-time floors. Training goes on from the
component's accepted weights, or from the pretrained ones, with the last week of its
minutes. Every seventh hour is never trained on. The new weights are accepted only if
they are better on those hours.

Every forecaster of quarter hours is then tested on the newest day. Their network is
trained only if most components of the shard are not measured by the minute, or with
-quarter-hours. It is accepted only if it is better on days that it has not seen.

For quarter hours, holidays and events of a -calendar are left out. With -timezone, a
day begins at midnight in the time zone of a service's users.

With -commit, the program trains nothing. It makes the models of all shards of the
run the current ones.

-horizon is how far ahead the network learns to forecast. The default is the number
of days in the variable TRAIN_FUTURE_DAYS, or one day.

Example:
  trainer -store file:///var/lib/self-scaling -run train-7 -shard 00000
  trainer -store file:///var/lib/self-scaling -run train-7 -commit
`

// version is set by the linker.
var version string

func main() {
	memory.Limit()
	os.Exit(program().Main(os.Args[1:], os.Stdout, os.Stderr))
}

func program() jobs.Program {
	c := trainer.Config{Options: train.DefaultOptions()}
	horizon := 0
	var calendars trainflags.CalendarFlags
	return jobs.Program{
		Name: "trainer", Short: "learn from a shard of the dataset", Long: long, Linked: version,
		Drivers: stores.Drivers,
		Flags: func(f *flag.FlagSet) {
			f.BoolVar(&c.Commit, "commit", false, "accept the models of all shards instead of training")
			f.BoolVar(&c.QuarterHours, "quarter-hours", false, "train the network for quarter hours even if the components are measured by the minute")
			f.IntVar(&horizon, "horizon", 0, "how many `steps` ahead to forecast (default: $TRAIN_FUTURE_DAYS, else a day)")
			f.IntVar(&c.Options.Season, "season", 0, "`steps` in a season; 0 means a day")
			f.IntVar(&c.Options.Fit.Epochs, "epochs", c.Options.Fit.Epochs, "passes over the examples, at most")
			calendars.Register(f)
			f.Uint64Var(&c.Options.Fit.Seed, "seed", c.Options.Fit.Seed, "seed of the training; the same data and seed give the same model")
		},
		Step: tracing.Step("trainer", func(ctx context.Context, env jobs.Env) error {
			future, err := trainflags.FutureDays()
			if err != nil {
				return err
			}
			if c.Calendars, err = calendars.Load(); err != nil {
				return err
			}
			c.Calendars.Log(env.Log)
			c.Options.Horizon = cmp.Or(horizon, future*schemas.StepsPerDay(schemas.DefaultStep), c.Options.Horizon)
			return trainer.New(c)(ctx, env)
		}),
	}
}
