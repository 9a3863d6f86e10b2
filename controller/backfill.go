package controller

import (
	"time"

	"github.com/self-scaling/self-scaling/workflows"
)

// resumed returns the run that goes on with an unfinished backfill: at once if the run before has read a
// day, and otherwise once an hour. There is none while the engine knows a backfill that somebody has stopped.
func resumed(backfill time.Duration, f *facts, now time.Time, runs []workflows.Run) (start, bool) {
	if backfill <= day || !f.backfill.Unfinished() {
		return start{}, false
	}
	id := firstPrefix + now.UTC().Format("2006-01-02T15") + "-before-" + f.backfill.Reached.Format(time.DateOnly)
	for _, r := range runs {
		if r.Pipeline != "full" && r.Parameters[backfillParameter] == "" {
			continue
		}
		// The facts must be newer than the run, whose end is known to the second.
		unseen := r.Finished == nil || f.read.Before(r.Finished.Add(time.Second))
		if unseen || r.ID == id || r.Phase == workflows.Stopped && r.Finished.After(f.backfill.To) {
			return start{}, false
		}
	}
	request := workflows.Request{Pipeline: "full", RunID: id, Parameters: map[string]string{backfillParameter: backfill.String()}}
	return start{request, byFirst, "the history before " + f.backfill.Reached.Format(time.RFC3339) + " is still to be read"}, true
}
