package replay_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

// Ten pods of one core and 100 bytes use 7.4 cores and 750 bytes for an hour.
func TestWhatADescriptionReplays(t *testing.T) {
	hour := func(v float64) []float64 { return slices.Repeat([]float64{v}, 60) }
	usage := replay.Usage{Start: time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), CPU: hour(7.4), Memory: hour(750), Pods: hour(10)}
	for name, tt := range map[string]struct {
		change  func(*schemas.Setup)
		pods    float64 // in the end
		bad     bool
		refused string
	}{
		"within the tolerance":          {change: func(*schemas.Setup) {}, pods: 10},
		"a tolerance of its own":        {change: func(s *schemas.Setup) { s.Behavior = []byte(`{"scaleUp":{"tolerance":"10m"}}`) }, pods: 11},
		"at the limit":                  {change: func(s *schemas.Setup) { s.CPULimit = .74 }, pods: 10, bad: true},
		"a target above the request":    {change: func(s *schemas.Setup) { s.Utilization[schemas.CPU] = 2 }, pods: 4},
		"a heap near its target":        {change: func(s *schemas.Setup) { s.Utilization[schemas.CPU], s.Utilization[schemas.Memory] = 2, .8 }, pods: 10},
		"a heap far below its target":   {change: func(s *schemas.Setup) { s.Utilization[schemas.CPU], s.Utilization[schemas.Memory] = 2, 1.5 }, pods: 4},
		"other metrics":                 {change: func(s *schemas.Setup) { s.Others = true }, refused: "other metrics"},
		"a target of half a byte":       {change: func(s *schemas.Setup) { s.Utilization[schemas.Memory] = .005 }, refused: "memory utilization must be"},
		"a tolerance that is no number": {change: func(s *schemas.Setup) { s.Behavior = []byte(`{"scaleUp":{"tolerance":"x"}}`) }, refused: "tolerance must be"},
	} {
		t.Run(name, func(t *testing.T) {
			setup := schemas.Setup{MinReplicas: 1, MaxReplicas: 20, Requests: schemas.Requests{schemas.CPU: 1, schemas.Memory: 100}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
			tt.change(&setup)
			w, err := replay.Describe(&setup, schemas.DefaultPolicy(), usage)
			if (err != nil) != (tt.refused != "") || err != nil && !strings.Contains(err.Error(), tt.refused) {
				t.Fatalf("the error is %v, want %q", err, tt.refused)
			}
			if err != nil {
				return
			}
			var last replay.Minute
			w.Replicas = 10
			if _, err := replay.Run(replay.Config{}, w, usage.Start, make([]int32, 60), func(m *replay.Minute) { last = *m }); err != nil || last.Replicas != tt.pods || last.UnderProvisioned != tt.bad {
				t.Errorf("the last minute is %+v, %v; want %v pods, and bad: %t", last, err, tt.pods, tt.bad)
			}
		})
	}
}
