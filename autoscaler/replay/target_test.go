package replay_test

import (
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

// If self-scaling is gone while a target of 80 % stands that was 70 % before, there are no floors
// either. docs/results.md says what that costs.
func TestARaisedTargetThatStandsAlone(t *testing.T) {
	all, err := traces.Load()
	if err != nil {
		t.Fatal(err)
	}
	totals := map[float64]replay.Totals{}
	for i := range all {
		values := all[i].Values
		sorted := slices.Sorted(slices.Values(values))
		for _, target := range []float64{.7, .8} {
			w := replay.Workload{
				Demand:      map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: values}},
				Requests:    schemas.Requests{schemas.CPU: sorted[len(sorted)/2] / 7}, // about ten pods
				Utilization: map[schemas.Resource]float64{schemas.CPU: target},
				MinReplicas: 2, MaxReplicas: 100, StartUp: 2 * time.Minute,
			}
			one, err := replay.Run(replay.Config{}, &w, start, make([]int32, len(values)), nil)
			if err != nil {
				t.Fatal(err)
			}
			sum := totals[target]
			sum.Add(one)
			totals[target] = sum
		}
	}
	short := float64(totals[.8].UnderProvisionedMinutes) / float64(totals[.7].UnderProvisionedMinutes)
	hours := totals[.8].ReplicaMinutes / totals[.7].ReplicaMinutes
	t.Logf("%.2f times the minutes short of pods (%d, of %d), %.2f times the replica-hours", short, totals[.8].UnderProvisionedMinutes, totals[.8].Minutes, hours)
	if short < 1.3 || short > 1.5 || hours < .93 || hours > .95 {
		t.Errorf("%.2f times the minutes short of pods and %.2f times the replica-hours: the manual says otherwise", short, hours)
	}
}
