package sim_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestARolloutReplacesEachPodAndKeepsAllReady(t *testing.T) {
	c := newCluster(t, workload(trace(60, 4)))
	must(t, c.RollOut(web))
	seen, starts := minutes(t, c, 20), 0
	for i, m := range seen {
		starts += m.Starts
		if m.Ready < 8 || m.Replicas > 10 {
			t.Errorf("minute %d has %v pods, of which %d are Ready; want at least 8 Ready and a surge of at most 2", i, m.Replicas, m.Ready)
		}
	}
	if last := seen[len(seen)-1]; starts != 8 || last.Replicas != 8 {
		t.Errorf("%d pods were started and %v are left, want 8 and 8", starts, last.Replicas)
	}
}

func TestPodsOfTwiceTheSizeAreHalfAsMany(t *testing.T) {
	c := newCluster(t, workload(trace(60, 4)))
	must(t, c.Resize(web, 2))
	last := minutes(t, c, 40)[39]
	if _, setup := c.Measured(web, 0); last.Replicas != 4 || setup.Requests[schemas.CPU] != 2 {
		t.Errorf("%v pods request %v, want 4 pods of 2 cores", last.Replicas, setup.Requests)
	}
}

func TestAnOutageHidesTheUsage(t *testing.T) {
	for outage, want := range map[sim.Outage]float64{sim.SourceOutage: 8, sim.MetricsOutage: 2} {
		c := newCluster(t, workload(trace(5, 1, 55, 4)))
		must(t, c.SetOutage(web, outage))
		last := minutes(t, c, 40)[39]
		usage, _ := c.Measured(web, 40)
		if last.Replicas != want || slices.ContainsFunc(usage.CPU, func(v float64) bool { return !math.IsNaN(v) }) {
			t.Errorf("outage %d: %v pods and the usage %v, want %v pods and no usage", outage, last.Replicas, usage.CPU, want)
		}
	}
}

func TestWarmUpAfterARolloutIsNoDemand(t *testing.T) {
	for _, lasts := range []time.Duration{2 * time.Minute, 10 * time.Minute} {
		c := newCluster(t, workload(trace(60, 4), func(w *sim.Workload) {
			w.StartUp, w.Pods = 30*time.Second, sim.Pods{WarmUp: 1, WarmUpFor: lasts}
		}))
		minutes(t, c, 5)
		must(t, c.RollOut(web))
		minutes(t, c, 40)
		if usage, _ := c.Measured(web, 40); slices.Max(usage.CPU) > 5 {
			t.Errorf("with a warm-up of %s, a load of 4 cores is measured as %.1f", lasts, usage.CPU)
		}
	}
}
