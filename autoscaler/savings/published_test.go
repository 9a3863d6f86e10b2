package savings_test

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
)

func TestThePublishedRulesRepeatLastWeek(t *testing.T) {
	// The autoscaler wants 2 pods, and wanted 16 for one hour of the week before.
	w := workload(2, 50, .5, func(at time.Time) float64 {
		if at.Truncate(time.Hour).Equal(start.Add(2*day + 9*time.Hour)) {
			return 4
		}
		return .4
	})
	all, err := savings.Try(w, from, to, []savings.Way{{}, {Floors: savings.LastWeek}, {Floors: savings.HalfOfHour}})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range map[int]float64{
		1: (16 - 2) * (60 + 29),          // from half an hour before that hour to its end
		2: (3-2)*7*24*60 + (16/2-3)*60.0, // at least 3, and half of 16 in that hour
	} {
		if got := all[i].ReplicaMinutes - all[0].ReplicaMinutes; math.Abs(got-want) > 15 {
			t.Errorf("way %d adds %.0f pod-minutes, want %.0f", i, got, want)
		}
	}
}
