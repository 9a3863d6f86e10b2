package event_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// The workload has a minReplicas of 10, which is lowered to 3.
func TestAnEventInAQuietHourCountsFromTheUsersMinimum(t *testing.T) {
	now := time.Date(2026, 3, 2, 3, 0, 0, 0, time.UTC)
	w := event.Workload{Policy: schemas.DefaultPolicy(), MinReplicas: 3, Replicas: 3, Base: 3, Pods: 3, Ready: 3}
	w.Policy.Mode, w.Policy.MinReplicas, w.Policy.OffPeakMinReplicas, w.Policy.MaxReplicas = schemas.Auto, 10, 3, 40
	for want, spec := range map[int32]schemas.EventSpec{10: {Keep: true}, 20: {TimesCurrent: 2}} {
		spec.Duration = schemas.Duration(time.Hour)
		status := event.Planner{}.Plan(&schemas.ScalingEvent{Created: now, Spec: spec}, []event.Workload{w}, now)
		if got := status.Workloads[0].Floor; got != want {
			t.Errorf("%+v has a floor of %d, want %d", spec, got, want)
		}
	}
}
