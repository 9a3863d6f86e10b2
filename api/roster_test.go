package api

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestAFloorThatRisesInStepsIsLostOnlyAfterAReset(t *testing.T) {
	made := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	d := &view.Newest{Reason: schemas.FloorRaised, Applied: true, Floor: 20, Own: 2, Made: made, Loaded: made, Expires: made.Add(time.Hour)}
	for minReplicas, want := range map[int32]bool{7: false, 2: true} {
		c := &wire.Component{Policy: wire.Policy{ScaleUp: &schemas.ScaleUpLimit{Pods: 1, PeriodSeconds: 60}}, AutoscalerMin: &minReplicas, AutoscalerAt: made.Add(5 * time.Minute)}
		if got := floorLost(c, d); got != want {
			t.Errorf("with a minReplicas of %d on the way from 2 to 20, floorLost is %t", minReplicas, got)
		}
	}
}

// A read-only installation cannot restore a minimum that was lowered before.
func TestAMinimumThatStaysLoweredNeedsAttention(t *testing.T) {
	for _, tt := range []struct {
		mode schemas.Mode
		has  int32
		want string
	}{{schemas.Shadow, 3, stillLowered}, {schemas.Off, 3, stillLowered}, {schemas.Shadow, 10, ""}, {schemas.Auto, 3, ""}} {
		c := &wire.Component{Policy: wire.Policy{Mode: tt.mode}, AutoscalerMin: &tt.has, Recorded: &wire.RecordedFloors{Own: 10}}
		if got := attentionOf(c, &facts{}, time.Time{}); got != tt.want {
			t.Errorf("in mode %s with %d of 10 replicas, the cause is %q, want %q", tt.mode, tt.has, got, tt.want)
		}
	}
}
