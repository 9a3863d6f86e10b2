package replay_test

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestIdleCPUIsWhatGoesWithAPod(t *testing.T) {
	for _, tt := range []struct {
		idle float64
		lag  int // minutes for which the pods that stay report their old usage
	}{{0, 0}, {.2, 0}, {0, 4}} {
		usage := replay.Usage{Start: time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)}
		pods := func(minute int) float64 { return float64(12 - max(0, minute)/20%5) }
		for m := range 1440 {
			work := 6 + math.Sin(float64(m)/200)
			usage.Ready, usage.CPU = append(usage.Ready, pods(m)), append(usage.CPU, pods(m)*(work/pods(m-tt.lag)+tt.idle))
		}
		policy := schemas.DefaultPolicy()
		w, err := replay.Describe(replay.SetupOf(&policy, schemas.Requests{schemas.CPU: 1}), policy, usage)
		if err != nil {
			t.Fatal(err)
		}
		if math.Abs(w.IdleCPU-tt.idle) > .01 || math.Abs(w.Need(usage.Start)-6/(1-tt.idle)) > .1 {
			t.Errorf("%+v: a pod idles at %v cores, and six cores of work need %v pods", tt, w.IdleCPU, w.Need(usage.Start))
		}
	}
}
