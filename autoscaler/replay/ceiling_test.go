package replay_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// measure runs pods of one core for three days under an HPA at 40 %, with a burst each two hours. It returns
// the truth, the workload as it is described from the measurements, and a replay of that.
func measure(t *testing.T, pods sim.Pods, startUp time.Duration) (truth replay.Totals, w *replay.Workload, replayed replay.Totals) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	start, random := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), rand.New(rand.NewPCG(1, 2))
	load := make([]float64, 3*24*60)
	for m := range load {
		load[m] = (2 + math.Sin(float64(m)/200)) * (1 + .05*random.Float64())
		if m%120 > 100 {
			load[m] *= 1.8
		}
	}
	id := schemas.ComponentID{Service: "shop", Component: "web"}
	c, err := sim.New(sim.Config{Start: start}, []sim.Workload{{Component: id, Pods: pods, Workload: replay.Workload{
		Demand: map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: load}}, Requests: schemas.Requests{schemas.CPU: 1},
		Utilization: map[schemas.Resource]float64{schemas.CPU: .4}, MinReplicas: 1, MaxReplicas: 100, StartUp: startUp,
	}}})
	check(err)
	check(c.Step(start.Add(time.Duration(len(load)) * time.Minute)))
	truth, err = c.Totals(id)
	check(err)
	usage, setup := c.Measured(id, len(load))
	w, err = replay.Describe(setup, schemas.DefaultPolicy(), usage)
	check(err)
	replayed, err = replay.Run(replay.Config{}, w, start, make([]int32, len(load)), nil)
	check(err)
	return truth, w, replayed
}

func TestARepeatedFlatTopCountsLikeALimit(t *testing.T) {
	truth, w, replayed := measure(t, sim.Pods{Capacity: .5, Ceiling: .5}, 2*time.Minute)
	capped := w.CappedMinutes(w.Serving.Start, w.Serving.Start.Add(72*time.Hour))
	if math.Abs(w.CPULimit-.5) > .001 || capped < truth.UnderProvisionedMinutes || 2*replayed.UnderProvisionedMinutes < truth.UnderProvisionedMinutes {
		t.Errorf("a thread of 0.5 cores has the limit %v, %d capped minutes and %d replayed bad ones; there were %d", w.CPULimit, capped, replayed.UnderProvisionedMinutes, truth.UnderProvisionedMinutes)
	}
	if _, w, _ := measure(t, sim.Pods{}, 2*time.Minute); w.CPULimit != 0 {
		t.Errorf("pods without a ceiling have the limit %v", w.CPULimit)
	}
}

// After a start of five minutes, the HPA counts a reading from before the pod was Ready.
func TestAReplayHasTheCPUOfStartingPods(t *testing.T) {
	ideal, _, _ := measure(t, sim.Pods{}, 5*time.Minute)
	truth, w, replayed := measure(t, sim.Pods{Starting: 3}, 5*time.Minute)
	if truth.ReplicaMinutes < 1.2*ideal.ReplicaMinutes {
		t.Fatal("the starts must cost something, or the comparison shows nothing")
	}
	if w.StartCPU != 3 || math.Abs(replayed.ReplicaMinutes/truth.ReplicaMinutes-1) > .05 {
		t.Errorf("a start takes %v cores, and the replay has %.0f replica-hours; want 3 and %.0f", w.StartCPU, replayed.ReplicaHours(), truth.ReplicaHours())
	}
}

func TestACeilingIsRememberedUntilPodsExceedIt(t *testing.T) {
	setup := &schemas.Setup{MinReplicas: 1, MaxReplicas: 9, Requests: schemas.Requests{schemas.CPU: 1}, Utilization: map[schemas.Resource]float64{schemas.CPU: .4}}
	p := schemas.DefaultPolicy()
	p.CPUCeiling = .5
	for cores, want := range map[float64]float64{.3: .5, .6: 0} {
		w, err := replay.Describe(setup, p, replay.Usage{CPU: []float64{cores, cores, cores}, Ready: []float64{1, 1, 1}})
		if err != nil || w.CPULimit != want {
			t.Errorf("pods that use %g cores have the limit %g, %v; want %g", cores, w.CPULimit, err, want)
		}
	}
}
