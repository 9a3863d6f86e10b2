package controller

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/store/samples"
	"github.com/self-scaling/self-scaling/workflows"
)

func TestAnUnfinishedBackfillIsResumed(t *testing.T) {
	const id = "full-first-2026-03-16T12-before-2026-03-10"
	earlier, now := noon.Add(-time.Minute), noon
	for _, tt := range []struct {
		name string
		left time.Duration
		run  workflows.Run
		want string
	}{
		{"its run has failed", day, workflows.Run{Phase: workflows.Failed, Finished: &earlier}, id},
		{"it is finished", 0, workflows.Run{Phase: workflows.Failed, Finished: &earlier}, ""},
		{"it is under way", day, workflows.Run{Phase: workflows.Running}, ""},
		{"its run may have just finished it", day, workflows.Run{Phase: workflows.Succeeded, Finished: &now}, ""},
		{"this hour's run has read no day", day, workflows.Run{ID: id, Phase: workflows.Failed, Finished: &earlier}, ""},
		{"somebody has stopped it", day, workflows.Run{Phase: workflows.Stopped, Finished: &earlier}, ""},
	} {
		reached := noon.Add(-6 * day)
		f := facts{read: noon, backfill: samples.Backfill{From: reached.Add(-tt.left), Reached: reached, To: noon.Add(-time.Hour)}}
		tt.run.Pipeline = "full"
		if s, _ := resumed(28*day, &f, noon, []workflows.Run{tt.run, {Pipeline: "cycle", Phase: workflows.Running}}); s.request.RunID != tt.want {
			t.Errorf("%s: the run is %q, want %q", tt.name, s.request.RunID, tt.want)
		}
	}
}
