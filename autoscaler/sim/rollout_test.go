package sim_test

import (
	"math"
	"slices"
	"testing"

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
