package replay

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

var midnight = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

// under replays a load of which a pod serves 1, and returns its minutes.
func under(t *testing.T, s schemas.Setup, load []float64, floors []int32) (*Workload, []Minute) {
	t.Helper()
	p := schemas.DefaultPolicy()
	p.LoadPerPod, s.MaxReplicas = "1", 20
	w, err := Describe(&s, p, Usage{Start: midnight, Load: load, CPU: slices.Repeat([]float64{3}, len(load))})
	if err != nil {
		t.Fatal(err)
	}
	var out []Minute
	if _, err := Run(Config{}, w, midnight, append(floors, make([]int32, len(load)-len(floors))...), func(m *Minute) { out = append(out, *m) }); err != nil {
		t.Fatal(err)
	}
	return w, out
}

// One pod gets 180 items in minute 1. It serves item 90 at 2:30, which has then waited a minute, and the last at 4:00.
func TestWorkIsLateAfterTheLongestWait(t *testing.T) {
	_, minutes := under(t, schemas.Setup{MinReplicas: 1, Triggers: &schemas.Triggers{Queue: 1e6}}, []float64{0, 3, 0, 0, 0, 0}, nil)
	for i, m := range minutes {
		if m.UnderProvisioned != (i == 2 || i == 3) {
			t.Errorf("minute %d: %+v", i, m)
		}
	}
}

func TestTheLargestOfSeveralMetricsCounts(t *testing.T) {
	s := schemas.Setup{MinReplicas: 1, Requests: schemas.Requests{schemas.CPU: 1}, Utilization: map[schemas.Resource]float64{schemas.CPU: .5}, Triggers: &schemas.Triggers{Target: .5}}
	_, minutes := under(t, s, slices.Concat(slices.Repeat([]float64{5}, 9), slices.Repeat([]float64{math.NaN()}, 9), slices.Repeat([]float64{1}, 19)), nil)
	if got := [...]int32{minutes[8].Ready, minutes[17].Ready, minutes[36].Ready}; got != [...]int32{10, 10, 6} {
		t.Errorf("pods are %v; want those of the load, the same while it is unknown, and then those of the CPU", got)
	}
}

func TestAFloorWakesWhatSleeps(t *testing.T) {
	s := schemas.Setup{Triggers: &schemas.Triggers{Target: .7, Cooldown: schemas.Duration(time.Minute)}}
	load := []float64{0, 0, 0, .5, .5, .5, .5, 0, 0, 0, 0}
	for want, floors := range map[int][]int32{3: nil, 0: {0, 1, 1, 1}} {
		_, minutes := under(t, s, load, floors)
		var sum Totals
		for i := range minutes {
			sum.Count(&minutes[i])
		}
		if sum.UnderProvisionedMinutes != want || sum.Starts != 1 || minutes[0].Replicas != 0 || minutes[10].Replicas != 0 {
			t.Errorf("floors %v: %+v; want %d bad minutes, one start, and no pod at either end", floors, minutes, want)
		}
	}
}

func TestMorePodsNeverMakeWorkLate(t *testing.T) {
	r := rand.New(rand.NewPCG(29, 1))
	load, few, many := make([]float64, 2000), make([]int32, 2000), make([]int32, 2000)
	for i := range load {
		load[i], few[i] = 8*r.Float64(), r.Int32N(10)
		many[i] = few[i] + r.Int32N(2)
	}
	w, _ := under(t, schemas.Setup{MinReplicas: 1, Triggers: &schemas.Triggers{Queue: 5}}, load, nil)
	withFew, late := w.Needs(midnight, few), 0
	for i, need := range w.Needs(midnight, many) {
		if need > float64(many[i]) {
			if late++; withFew[i] <= float64(few[i]) {
				t.Fatalf("minute %d is bad only with more pods", i)
			}
		}
	}
	if late == 0 {
		t.Error("no minute is bad")
	}
}

func TestAQueueSaysWhatToSet(t *testing.T) {
	u := Usage{Start: midnight}
	for m := range 30 { // 4 pods serve 10 of 12
		u.Load, u.Ready, u.Backlog = append(u.Load, 12), append(u.Ready, 4), append(u.Backlog, 120*float64(m))
	}
	for want, usage := range map[string]Usage{"set load and loadPerPod": {}, "a pod has served 2.5": u, "too few minutes": {Load: u.Load}} {
		_, err := Describe(&schemas.Setup{MaxReplicas: 9, Triggers: &schemas.Triggers{Queue: 5}}, schemas.DefaultPolicy(), usage)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}
