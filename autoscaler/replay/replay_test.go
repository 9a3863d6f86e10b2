package replay_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

var start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

// load is a demand that drifts, jumps, rests and is sometimes unknown.
func load(rng *rand.Rand, minutes int, scale float64) []float64 {
	values := make([]float64, minutes)
	level := 5 + 10*rng.Float64()
	for i := range values {
		switch rng.IntN(60) {
		case 0:
			level = 40 * rng.Float64()
		case 1:
			level = 0
		case 2:
			values[i] = math.NaN()
			continue
		}
		if rng.IntN(3) > 0 && i > 0 && !math.IsNaN(values[i-1]) {
			values[i] = values[i-1]
			continue
		}
		values[i] = scale * level * (.9 + .2*rng.Float64())
	}
	return values
}

func random(rng *rand.Rand, minutes int) (replay.Config, replay.Workload) {
	before := rng.IntN(30) // minutes that are known before the start
	trace := func(scale float64) replay.Trace {
		return replay.Trace{Start: start.Add(-time.Duration(before) * time.Minute), Values: load(rng, minutes+before-rng.IntN(10), scale)}
	}
	w := replay.Workload{
		Demand:      map[schemas.Resource]replay.Trace{schemas.CPU: trace(1)},
		Requests:    schemas.Requests{schemas.CPU: .25 + rng.Float64()},
		Utilization: map[schemas.Resource]float64{schemas.CPU: .3 + rng.Float64()},
		MinReplicas: int32(1 + rng.IntN(5)),
		StartUp:     time.Duration(rng.IntN(12)) * 35 * time.Second,
	}
	w.MaxReplicas = w.MinReplicas + int32(rng.IntN(80))
	if rng.IntN(3) == 0 {
		w.Demand[schemas.Memory], w.Requests[schemas.Memory] = trace(1<<30), 1<<30
		if rng.IntN(2) == 0 {
			w.Utilization[schemas.Memory] = .7
		}
	}
	if rng.IntN(4) == 0 {
		w.Replicas = int32(1 + rng.IntN(30))
	}
	if rng.IntN(2) == 0 {
		b := hpa.DefaultBehavior(hpa.DefaultConfig())
		b.ScaleDown.Stabilization = time.Duration(rng.IntN(20)) * 30 * time.Second
		b.ScaleUp.Stabilization = time.Duration(rng.IntN(4)) * 30 * time.Second
		b.ScaleDown.Policies[0].Value = int32(1 + rng.IntN(100))
		w.Behavior = b
	}
	c := replay.Config{MetricsDelay: time.Duration(rng.IntN(8)) * 20 * time.Second, MetricsWindow: time.Duration(rng.IntN(3)) * 30 * time.Second}
	return c, w
}

// The engine computes with groups of pods and leaves out what cannot have changed. That
// gives the same minutes as looking at each pod at each sync.
func TestPropertyAReplayIsWhatEachPodWouldGive(t *testing.T) {
	const minutes = 300
	changes := 0
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 1))
		c, w := random(rng, minutes)
		floors := make([]int32, minutes)
		for i := range floors {
			if floors[i] = floors[max(0, i-1)]; rng.IntN(25) == 0 {
				floors[i] = int32(rng.IntN(int(w.MaxReplicas) + 5))
			}
		}
		var got []replay.Minute
		totals, err := replay.Run(c, &w, start, floors, func(m *replay.Minute) { got = append(got, *m) })
		if err != nil {
			t.Fatal(err)
		}
		for i, want := range eachPod(c, w, floors) {
			if !same(want, got[i]) {
				t.Fatalf("seed %d, minute %d: the replay has %+v, each pod gives %+v", seed, i, got[i], want)
			}
		}
		if totals.Minutes != minutes || totals.UnderProvisionedMinutes > minutes {
			t.Errorf("seed %d: totals are %+v", seed, totals)
		}
		changes += totals.Changes
	}
	if changes < 1500 {
		t.Errorf("there are %d changes in all: the loads are too calm to tell", changes)
	}
}

// same compares minutes. A demand that is not known is the same as another one.
func same(a, b replay.Minute) bool {
	for _, v := range []*float64{&a.CPU, &a.Memory, &b.CPU, &b.Memory} {
		if math.IsNaN(*v) {
			*v = -1
		}
	}
	return a == b
}

// eachPod replays a workload pod by pod.
func eachPod(c replay.Config, w replay.Workload, floors []int32) []replay.Minute {
	cfg := hpa.DefaultConfig()
	delay, window := c.MetricsDelay, c.MetricsWindow
	if delay == 0 {
		delay = time.Minute
	}
	if window == 0 {
		window = 15 * time.Second
	}
	demand := func(r schemas.Resource, at time.Time) float64 {
		if trace, ok := w.Demand[r]; ok {
			return trace.At(at)
		}
		return math.NaN()
	}
	spec := hpa.Spec{MaxReplicas: w.MaxReplicas, Behavior: w.Behavior}
	n := w.MinReplicas
	var targets []schemas.Resource
	for _, r := range schemas.Resources() {
		if u, ok := w.Utilization[r]; ok {
			targets = append(targets, r)
			spec.Targets = append(spec.Targets, hpa.Target{CPU: r == schemas.CPU, Utilization: int32(math.Round(100 * u))})
			first := start // whose demand is known
			for range w.Demand[r].Values {
				if math.IsNaN(demand(r, first)) {
					first = first.Add(time.Minute)
				}
			}
			if v := demand(r, first); !math.IsNaN(v) {
				n = max(n, int32(math.Ceil(v/(w.Requests[r]*u)-1e-9)))
			}
		}
	}
	if n = min(n, w.MaxReplicas); w.Replicas > 0 {
		n = w.Replicas
	}
	// The autoscaler counts its time from this moment on.
	born := start.Add(-24 * time.Hour)
	since := func(t time.Time) time.Duration { return max(1, t.Sub(born)) }
	pods := slices.Repeat([]hpa.Pod{{Ready: hpa.Ready, Started: since(born), Transition: since(born)}}, int(n))
	readyAt := slices.Repeat([]time.Time{born}, int(n))
	whenReady := map[time.Time]int32{} // how many pods were Ready at a sync
	thousandths := func(v float64) int64 { return int64(math.Ceil(v*1000 - 1e-9)) }
	var state hpa.State
	var out []replay.Minute
	initially := n
	for i, floor := range floors {
		m := replay.Minute{Start: start.Add(time.Duration(i) * time.Minute)}
		m.CPU, m.Memory = demand(schemas.CPU, m.Start), demand(schemas.Memory, m.Start)
		spec.MinReplicas = min(max(floor, w.MinReplicas), w.MaxReplicas)
		var podTime time.Duration
		for now := m.Start; now.Before(m.Start.Add(time.Minute)); now = now.Add(cfg.SyncPeriod) {
			ready := int32(0)
			for j := range pods {
				if pods[j].Ready != hpa.Ready && !readyAt[j].After(now) {
					pods[j].Ready, pods[j].Transition = hpa.Ready, since(readyAt[j])
				}
				if pods[j].Ready == hpa.Ready {
					ready++
				}
			}
			whenReady[now] = ready
			if now.Equal(m.Start) {
				m.Ready = ready
				for r, request := range w.Requests {
					need := demand(r, now) / request
					if math.IsNaN(need) {
						continue
					}
					m.Unservable = m.Unservable || need > float64(w.MaxReplicas)
					m.Hot = m.Hot || slices.Contains(targets, r) && need > .9*float64(ready)
					m.Deficit = max(m.Deficit, need-float64(ready))
				}
				if m.Unservable {
					m.Deficit = 0
				}
				m.UnderProvisioned = m.Deficit > 0
			}
			seen := now.Add(-delay)
			// The usage was spread over the pods of the last sync before.
			spread, ok := whenReady[now.Add(-(delay+cfg.SyncPeriod-1)/cfg.SyncPeriod*cfg.SyncPeriod)]
			if !ok {
				spread = initially
			}
			readings := make([][]hpa.Reading, len(targets))
			for k, r := range targets {
				for j := range pods {
					reading := hpa.Reading{Request: thousandths(w.Requests[r])}
					if v := demand(r, seen); !math.IsNaN(v) && pods[j].Started <= since(seen) {
						reading.Known, reading.Timestamp, reading.Window = true, since(seen), window
						if spread > 0 && v > 0 && !readyAt[j].After(seen) {
							reading.Value = thousandths(v / float64(spread))
						}
					}
					readings[k] = append(readings[k], reading)
				}
			}
			next, _ := state.Sync(&cfg, since(now), &spec, int32(len(pods)), pods, readings)
			if int(next) != len(pods) {
				m.Changes++
				m.Starts += max(0, int(next)-len(pods))
			}
			if int(next) < len(pods) {
				pods, readyAt = pods[:next], readyAt[:next]
			}
			for len(pods) < int(next) {
				pod := hpa.Pod{Ready: hpa.NotReady, Started: since(now), Transition: since(now)}
				if w.StartUp == 0 {
					pod.Ready = hpa.Ready
				}
				pods, readyAt = append(pods, pod), append(readyAt, now.Add(w.StartUp))
			}
			podTime += time.Duration(len(pods)) * cfg.SyncPeriod
		}
		m.Replicas, m.MinReplicas = podTime.Minutes(), spec.MinReplicas
		out = append(out, m)
	}
	return out
}
