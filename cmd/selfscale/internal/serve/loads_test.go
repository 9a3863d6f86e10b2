//go:build closedloop

package serve

import (
	"flag"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

var seriesFile = flag.String("series", "", "`file` with the columns series, time and value, whose last two weeks fill the queues instead of a made-up load")

// arrivals returns loads of two weeks, in pods. Their 0.99 quantile is 12.
func arrivals(t *testing.T) [][]float64 {
	all := [][]float64{shop(3)[:2*weekLong]}
	if *seriesFile != "" {
		read, err := history.ReadSeries(t.Context(), *seriesFile, time.Minute)
		check(t, err)
		all = nil
		for _, s := range read {
			if s.Len() < 2*weekLong || s.Valid() < s.Len() {
				t.Fatalf("%s must have two weeks without a gap", s.Name)
			}
			all = append(all, s.Mean[s.Len()-2*weekLong:])
		}
	}
	for i, load := range all {
		all[i] = times(load, 12/slices.Sorted(slices.Values(load))[len(load)*99/100])
	}
	return all
}

func times(load []float64, factor float64) []float64 {
	out := make([]float64, len(load))
	for i, v := range load {
		out[i] = v * factor
	}
	return out
}

// worker returns 1 to 40 pods that start in five minutes, and serve some items a second each.
func worker(name string, pods []float64, serves, queue float64, wait, lag time.Duration) sim.Workload {
	return sim.Workload{Component: schemas.ComponentID{Service: schemas.TuningAdvise, Component: name}, Pods: sim.Pods{QueueLag: lag}, Workload: replay.Workload{
		Demand: map[schemas.Resource]replay.Trace{schemas.Custom: {Start: demo.ReplayStart, Values: times(pods, serves)}}, Requests: schemas.Requests{schemas.Custom: serves},
		MinReplicas: 1, MaxReplicas: 40, StartUp: 5 * time.Minute, QueueTarget: queue, MaxWait: wait, Cooldown: 5 * time.Minute,
	}}
}

// secondWeek returns the truth about a workload under its autoscaler alone.
func secondWeek(t *testing.T, w sim.Workload) replay.Totals {
	c, err := sim.New(sim.Config{Start: demo.ReplayStart}, []sim.Workload{w})
	check(t, err)
	days := observe(c)
	check(t, c.Step(demo.ReplayStart.Add(14*day)))
	return days[w.Component].days(7, 14)
}

// tunedKEDA returns the workload with the threshold, pace and minReplicaCount that have the fewest bad
// minutes for a cost. It may know the judged week, which self-scaling does not.
func tunedKEDA(t *testing.T, w sim.Workload, replicaMinutes float64) sim.Workload {
	best, least := w, math.Inf(1)
	most := int32(1.01 * replicaMinutes / weekLong)
	for _, factor := range []float64{.2, .5, 1, 4, 16} {
		for _, pace := range [][2]time.Duration{{}, {1, 5}, {2, 15}, {5, 15}, {5, 30}} {
			for _, pods := range []int32{1, most * 2 / 3, most - 1, most} {
				x := w
				if x.QueueTarget, x.MinReplicas = factor*w.QueueTarget, max(1, pods); pace[0] > 0 {
					x.Pace(pace[0]*time.Minute, pace[1]*time.Minute)
				}
				got, err := replay.Run(replay.Config{}, &x.Workload, demo.ReplayStart.Add(7*day), make([]int32, weekLong), nil)
				check(t, err)
				if bad := float64(got.UnderProvisionedMinutes) + weekLong*max(0, got.ReplicaMinutes-1.01*replicaMinutes); bad < least {
					best, least = x, bad
				}
			}
		}
	}
	return best
}

func TestClosedLoopWithQueues(t *testing.T) {
	var all []sim.Workload
	for i, load := range arrivals(t) {
		all = append(all, worker(fmt.Sprint("worker", i), load, 2, 20, time.Minute, 0), worker(fmt.Sprint("model", i), load, .5, 5, 30*time.Second, 30*time.Second))
	}
	x := trial{days: 14, installed: weekLong - 60}
	x.run(t, all)
	var with, alone, tuned, reported [2]replay.Totals
	for i, w := range all {
		ours, twin, said := x.with[w.Component].days(7, 14), x.alone[w.Component].days(7, 14), x.report(t, w.Component).Floors
		rival := secondWeek(t, tunedKEDA(t, w, ours.ReplicaMinutes))
		t.Logf("%s: %s (reported %s), alone %s, tuned %s", w.Component, spell(ours), spell(said), spell(twin), spell(rival))
		if ours.UnderProvisionedMinutes > twin.UnderProvisionedMinutes+10 {
			t.Errorf("%s is worse off", w.Component)
		}
		with[i%2].Add(ours)
		alone[i%2].Add(twin)
		tuned[i%2].Add(rival)
		reported[i%2].Add(said)
	}
	for i, kind := range []string{"queue workers", "model servers"} {
		t.Logf("FIGURE %s: %s (reported %s); KEDA alone %s, and tuned to our cost %s", kind, spell(with[i]), spell(reported[i]), spell(alone[i]), spell(tuned[i]))
		if 2*with[i].UnderProvisionedMinutes > tuned[i].UnderProvisionedMinutes {
			t.Errorf("%s: want at most half of the tuned bad minutes", kind)
		}
	}
}

func spell(t replay.Totals) string {
	return fmt.Sprintf("%d bad minutes for %.0f replica-hours", t.UnderProvisionedMinutes, t.ReplicaHours())
}

// On day 8, the controller and all pipelines wake a service and a worker before their work, and let them sleep at night.
func TestClosedLoopWithScalingToZero(t *testing.T) {
	load := times(shop(2), 3)
	for m := range load {
		if hour := m % dayLong / 60; hour < 8 || hour >= 18 {
			load[m] = 0
		}
	}
	all := []sim.Workload{worker("queue", load, 2, 20, time.Minute, 0), worker("requests", load, 100, 0, 0, 0)}
	all[0].MinReplicas, all[1].MinReplicas = 0, 0
	all[1].SetTarget(.7)
	x := trial{days: 8, installed: weekLong - 60, whole: true, change: func(c *sim.Cluster, minute int) {
		for _, w := range all {
			if n := c.Target(w.Component).CurrentReplicas; n > 0 && (minute%dayLong == 4*60 || minute%dayLong == 22*60) {
				t.Errorf("%s has %d pods in minute %d", w.Component, n, minute)
			}
		}
	}}
	x.run(t, all)
	for _, w := range all {
		with, alone := x.with[w.Component][7], x.alone[w.Component][7]
		t.Logf("FIGURE %s from 0: %s, alone %s", w.Component, spell(with), spell(alone))
		if with.UnderProvisionedMinutes > alone.UnderProvisionedMinutes-5 || above(with, alone) > 15 {
			t.Errorf("%s: want it to be spared the five minutes of its start, for at most 15 %% more", w.Component)
		}
	}
}
