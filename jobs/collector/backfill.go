package collector

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/samples"
)

const day = 24 * time.Hour

// backfill collects each day as a run of its own, the newest first. It leaves out the days that an
// unfinished backfill of the last 24 hours has read.
func backfill(ctx context.Context, src schemas.UsageSource, table *samples.Table, opts Options, env jobs.Env) (total samples.Report, err error) {
	from, to, err := window(ctx, table, opts, env.Now)
	if err != nil {
		return total, err
	}
	// The run's own manifest, which has no files, says that it has ended.
	if _, ended, err := table.Staged(ctx, env.Run); ended || err != nil {
		return samples.Report{Outcome: artifact.Repeated}, err
	}
	state, err := table.Backfill(ctx)
	if err != nil {
		return total, err
	}
	if since := to.Sub(state.To); !state.Unfinished() || since < 0 || since >= day {
		state = samples.Backfill{Reached: to, To: to}
	}
	state.From = from
	if err := table.NoteBackfill(ctx, env.Run, state); err != nil {
		return total, err
	}
	var start time.Time
	for end := to; end.After(from); end = start {
		if start = end.Add(-1).Truncate(day); start.Before(from) {
			start = from
		}
		if !start.Before(state.Reached) && !end.After(state.To) {
			continue
		}
		part := env
		part.Run, part.Progress = dayRun(env.Run, start), nil
		r, err := collect(ctx, src, table, part, func() (time.Time, time.Time, error) { return start, end, nil })
		if err != nil {
			return total, err
		}
		total = sum(total, r)
		if start.Before(state.Reached) {
			state.Reached = start
			if err := table.NoteBackfill(ctx, part.Run, state); err != nil {
				return total, err
			}
		}
		env.Report(int(to.Sub(start)/table.Step()), int(to.Sub(from)/table.Step()))
	}
	env.Log.Info("history read", "rows", total.Rows, "added", total.Added, "from", from, "to", to)
	_, err = table.Stage(env.Run).Commit(ctx)
	return total, err
}

// dayRun returns the run-id for one day of a run, however long that of the run is.
func dayRun(run string, start time.Time) string {
	return fmt.Sprintf("%.100s.%.4x.%s", run, sha256.Sum256([]byte(run)), start.Format(time.DateOnly))
}

// sum returns the later one of two reports, with the changes of both.
func sum(earlier, later samples.Report) samples.Report {
	later.Added += earlier.Added
	later.Duplicates += earlier.Duplicates
	later.Conflicts += earlier.Conflicts
	later.Expired += earlier.Expired
	later.Lost += earlier.Lost
	return later
}
