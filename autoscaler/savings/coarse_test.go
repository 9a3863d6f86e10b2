package savings

import (
	"math"
	"testing"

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
