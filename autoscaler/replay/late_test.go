package replay

import (
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestALiveFloorIsHalfAMinuteLate(t *testing.T) {
	start := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	w := &Workload{
		Demand:   map[schemas.Resource]Trace{schemas.CPU: {start, []float64{.5, .5, .5, .5}}},
		Requests: schemas.Requests{schemas.CPU: 1}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7},
		MinReplicas: 1, MaxReplicas: 9, StartUp: time.Minute,
	}
	var got []float64
	_, err := RunLive(Config{}, w, start, make([]int32, 4), []int32{0, 5, 5, 5}, func(m *Minute) { got = append(got, m.Replicas, float64(m.Ready)) })
	if want := []float64{1, 1, 3, 1, 5, 1, 5, 5}; err != nil || !slices.Equal(got, want) {
		t.Errorf("pods and Ready pods are %v, %v; want %v", got, err, want)
	}
}
