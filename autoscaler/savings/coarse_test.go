package savings

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestOnlyTrueMinutesHaveLiveFloors(t *testing.T) {
	all, err := traces.Load()
	if err != nil {
		t.Fatal(err)
	}
	for _, trace := range all {
		for _, every := range []int{1, 2, 5, 15} {
			for kind, slope := range map[string]float64{"repeated": 0, "interpolated": 1} {
				values := make([]float64, 3*minutesADay)
				for i := range values {
					from, to := trace.Values[i-i%every], trace.Values[i-i%every+every]
					values[i] = math.Round(1e5*(from+slope*(to-from)*float64(i%every)/float64(every))) / 1e5
				}
				w := &Workload{Live: true, Workload: replay.Workload{Demand: map[schemas.Resource]replay.Trace{schemas.CPU: {Start: trace.Start, Values: values}}}}
				if got, live := w.MeasuredEvery(), pastOf(w, trace.End()).Live; got != every || live != (every == 1) {
					t.Errorf("%s, %s over %d minutes: measured every %d, live floors: %t", trace.Name, kind, every, got, live)
				}
			}
		}
	}
}

// A load that seldom changes shows no grid.
func TestAStatedStepCounts(t *testing.T) {
	w := &Workload{Live: true, Step: 5 * time.Minute, Workload: replay.Workload{Demand: map[schemas.Resource]replay.Trace{schemas.CPU: {Values: make([]float64, minutesADay)}}}}
	if got, live := w.MeasuredEvery(), pastOf(w, time.Time{}.Add(day)).Live; got != 5 || live {
		t.Errorf("measured every %d minutes, live floors: %t; want 5 and none", got, live)
	}
}
