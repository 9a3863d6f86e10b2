//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	results "github.com/self-scaling/self-scaling/store/daily"
)

// A lowered minimum returns before the load, and after a deployment, a pause and an uninstall. Three idle workloads
// have a minReplicas of 3 and an off-peak minimum of 1. One of them has been busy at the same time on each earlier day.
func TestOffPeakMinimumReturns(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	if !c.own {
		t.Skip("needs a Prometheus that the cluster's pods reach: make cluster")
	}
	r, began := newRelease(t, c), time.Now().UTC()
	// A run looks 45 minutes ahead of its data, or an hour if that is some minutes old. So the first runs do not see this load.
	load := began.Add(75 * time.Minute).Truncate(schemas.DefaultStep)
	// On a busy machine, three idle pods use up to 0.03 cores. That must fit into one pod, or the lowering rightly ends.
	const request = .06
	idle, end := func(time.Time) float64 { return .005 }, began.Truncate(time.Minute)
	past := r.history(t, request, end.AddDate(0, 0, -5), end.Add(2*time.Hour), series{"shop", "deployed", idle}, series{"shop", "paused", idle}, series{"shop", "rising", func(at time.Time) float64 {
		if (at.Sub(load)+7*24*time.Hour)%(24*time.Hour) < time.Hour {
			return 2.2 * request
		}
		return .005
	}})
	url := startPrometheus(t, past, "global: {}\n")
	// The table is that of today, so that the controller does not replace it with its own choice.
	table, chosen := results.Table{Day: began.Truncate(24 * time.Hour)}, schemas.Outcome{Target: utilization / 100., Hours: 250, OffPeakMargin: 1.25}
	var all []workload
	for _, name := range []string{"deployed", "paused", "rising"} {
		all = append(all, workload{name: name, cpu: fmt.Sprint(request), hpas: 1, minReplicas: 3, load: "-base=.001 -peak=.001", policy: "offPeakMinReplicas: 1"})
		table.Of(schemas.ComponentID{Namespace: r.namespace, Service: "shop", Component: name}).Choice = &schemas.Choice{
			Days: 7, Alone: schemas.Outcome{Target: chosen.Target, Hours: 500}, Floor: chosen, Best: chosen, OffPeakMin: 1,
		}
	}
	r.deploy(t, all...)
	own := r.get(t, "hpa/paused-0", "{.spec}")
	if err := results.Write(t.Context(), r.open(t, artifact.Options{}), "test", table); err != nil {
		t.Fatal(err)
	}
	r.install(t, "prometheus.url="+url, "backfill=120h", "controller.replicas=1", "training.onDemand=false",
		"schedules.train.suspend=true", "schedules.cycle.cron={*/2 * * * *}")
	have := func(want string, names ...string) func() error {
		return func() error {
			for _, name := range names {
				if got := r.get(t, "hpa/"+name+"-0", "{.spec.minReplicas}"); got != want {
					return fmt.Errorf("%s has a minReplicas of %s, want %s; %+v", name, got, want, r.status(t, name))
				}
			}
			return nil
		}
	}
	eventually(t, "all minimums are lowered", 12*time.Minute, have("1", "deployed", "paused", "rising"))

	k := r.plugin(t)
	k.must(t, "pause", r.namespace+"/shop")
	eventually(t, "a pause restores them", time.Minute, have("3", "deployed", "paused", "rising"))
	k.must(t, "resume", r.namespace+"/shop")
	eventually(t, "they are lowered again", 6*time.Minute, have("1", "deployed", "paused"))

	r.kubectl(t, all[0].manifest(), "apply", "--namespace="+r.namespace, "--filename=-")
	if err := have("3", "deployed")(); err != nil {
		t.Errorf("right after a deployment: %v", err)
	}

	eventually(t, "the minimum and its pods are back before the load", time.Until(load.Add(-25*time.Minute)), func() error {
		if n := r.replicas(t, "rising"); n < 3 || !strings.Contains(r.status(t, "rising").Message, "at this time on the last days") {
			return fmt.Errorf("it has %d pods: %+v", n, r.status(t, "rising"))
		}
		return have("3", "rising")()
	})
	t.Logf("FIGURE a lowered minimum is back %.0f minutes before the load", time.Until(load).Minutes())
	if err := have("3", "deployed")(); err != nil {
		t.Errorf("some runs after a deployment: %v", err)
	}

	eventually(t, "the idle workload is still lowered", 5*time.Minute, have("1", "paused"))
	r.helm(t, "uninstall", r.name, "--wait", "--timeout=5m")
	if spec, marks := r.get(t, "hpa/paused-0", "{.spec}"), r.get(t, "hpa/paused-0", "{.metadata.annotations}"); spec != own || strings.Contains(marks, "self-scaling.github.io/") {
		t.Errorf("after the uninstall, the autoscaler has %s and %s, want %s", spec, marks, own)
	}
}
