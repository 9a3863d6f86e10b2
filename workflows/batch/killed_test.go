package batch

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/workflows"
)

func TestAPodThatAStopHasKilledIsNoFailure(t *testing.T) {
	for _, tt := range []struct {
		name      string
		suspended bool
		exitCode  *int
		want      workflows.Phase
	}{
		{"the stop has killed the pod", true, ptr.To(137), workflows.Stopped},
		{"the killed pod is gone", true, nil, workflows.Stopped},
		{"the step had failed by itself", true, ptr.To(65), workflows.Failed},
		{"the pod ran out of memory, without a stop", false, ptr.To(137), workflows.Failed},
	} {
		job := &batchv1.Job{Spec: batchv1.JobSpec{Suspend: &tt.suspended}}
		got := finish(job, workflows.StepRecord{Phase: workflows.Failed, Attempts: 1, ExitCode: tt.exitCode})
		if got.Phase != tt.want {
			t.Errorf("%s: the step is %s, want %s", tt.name, got.Phase, tt.want)
		}
	}
}
