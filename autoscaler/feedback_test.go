package autoscaler_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// Two clusters have the same load, and one has further pods that come and go. Idle CPU is left out:
// floors do not tell it from work.
func TestPropertyAtTheSameLoadMorePodsNeverRaiseTheFloor(t *testing.T) {
	const gib, minutes = 1 << 30, 2 * 24 * 60
	id, start := schemas.ComponentID{Service: "shop", Component: "web"}, time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	profile, err := autoscaler.Profile("default")
	must(err)
	byMemory := 0
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 2))
		load, size, phase := make([]float64, minutes), 2+6*r.Float64(), 7*r.Float64()
		for m := range load {
			load[m] = size * (1.5 + math.Sin(phase+4*math.Pi*float64(m)/minutes)) * (1 + .05*r.Float64())
		}
		pods := sim.Pods{
			Memory:   schemas.PodMemory{Own: 1.2 * gib * r.Float64(), PerCore: gib * float64(r.IntN(2))},
			Starting: 3 * r.Float64(), WarmUp: 2 * r.Float64(), WarmUpFor: time.Duration(r.IntN(6)) * time.Minute, NodeShare: r.Float64(), NodeWait: time.Minute,
		}
		policy, requests := schemas.DefaultPolicy(), schemas.Requests{schemas.CPU: 1, schemas.Memory: gib}
		if policy.MaxReplicas = 500; r.IntN(3) > 0 {
			policy.MemoryUtilization = .8
		}
		decide := func(further func() int32) *schemas.Decision {
			cluster, err := sim.New(sim.Config{Start: start}, []sim.Workload{{Component: id, Pods: pods, Workload: replay.Workload{
				Demand: map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: load}}, Requests: requests, MinReplicas: 10, MaxReplicas: 10, StartUp: 2 * time.Minute,
			}}})
			must(err)
			for range minutes / 60 {
				n := 10 + further()
				must(cluster.SetBounds(id, n, n))
				must(cluster.Step(cluster.Now().Add(time.Hour)))
			}
			usage, _ := cluster.Measured(id, minutes)
			k := &framework.Candidate{Component: id, Now: cluster.Now(), Policy: policy, Requests: requests, Series: map[schemas.Resource]*schemas.Series{}}
			for resource, values := range map[schemas.Resource][]float64{schemas.CPU: usage.CPU, schemas.Memory: usage.Memory} {
				s := schemas.SeriesOfMinutes(start, values)
				s.Component, s.Resource, k.Series[resource] = id, resource, s
			}
			for m := 14; m < minutes; m += 15 {
				k.Pods = append(k.Pods, usage.Pods[m])
			}
			decider, err := autoscaler.New(profile, 0, nil, runtime.Options{Plugins: []framework.Plugin{cluster.Binder()}})
			must(err)
			return decider.Run(t.Context(), "run", []*framework.Candidate{k})[0].Decision
		}
		few, more := decide(func() int32 { return 0 }), decide(func() int32 { return 1 + r.Int32N(40) })
		if !few.Reason.UsesForecast() || more.MinReplicas > few.MinReplicas {
			t.Errorf("seed %d, %+v: the floor is %d (%s), and with more pods %d (%s)", seed, pods, few.MinReplicas, few.Message, more.MinReplicas, more.Message)
		}
		for _, d := range more.Demands {
			if d.Resource == schemas.Memory && d.Replicas == more.MinReplicas {
				byMemory++
			}
		}
	}
	if byMemory == 0 {
		t.Error("memory that comes with the work has never set a floor")
	}
}
