// Review is the step of the pipelines that looks back on a day.
package main

import (
	"context"
	"flag"
	"os"

	"github.com/self-scaling/self-scaling/cmd/internal/memory"
	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/schemas"
)

const long = `
Reviews the last UTC day that is over and measured. For each component, it finds the
accuracy of the forecasts, the balance against the autoscaler alone, and the best way
to scale it from now on.

-plan divides the components into shards, -shard reviews one of them, and -commit
joins the results. A component whose shard has failed keeps the choice of the day
before. Another run on the same day reviews only such shards.

Example:
  review -store file:///var/lib/self-scaling -run review-7 -plan -shards-file /tmp/shards.json
  review -store file:///var/lib/self-scaling -run review-7 -shard 00000
  review -store file:///var/lib/self-scaling -run review-7 -commit
`

// version is set by the linker.
var version string

func main() {
	memory.Limit()
	os.Exit(program().Main(os.Args[1:], os.Stdout, os.Stderr))
}

// shardBytes is what a shard stays within, as far as its data allows.
const shardBytes = 384 << 20

func program() jobs.Program {
	var plan, commit bool
	var size int
	var runFile, shardsFile string
	return jobs.Program{
		Name: "review", Short: "judge a day, and choose how each component is scaled", Long: long, Linked: version,
		Drivers: stores.Drivers,
		Flags: func(f *flag.FlagSet) {
			f.BoolVar(&plan, "plan", false, "divide the components into shards")
			f.BoolVar(&commit, "commit", false, "join the results of the shards")
			f.IntVar(&size, "shard-size", review.DefaultShardSize, "largest `number` of components in a shard")
			f.StringVar(&runFile, "run-file", "", "`file` to write the run-id to, for the steps that take the shards up")
			f.StringVar(&shardsFile, "shards-file", "", "`file` to write the list of shard ids to")
		},
		Step: tracing.Step("review", func(ctx context.Context, env jobs.Env) error {
			switch {
			case plan && commit, (plan || commit) == (env.Shard != ""):
				return schemas.Errorf(schemas.CodeInvalidConfig, "exactly one of the flags -plan, -shard and -commit must be given")
			case plan:
				shards, err := review.Plan(ctx, env, size)
				if err != nil {
					return err
				}
				return env.FanOut(shards, runFile, shardsFile)
			case commit:
				return review.Commit(ctx, env)
			}
			memory.Within(ctx, shardBytes)
			return review.Shard(ctx, env)
		}),
	}
}
