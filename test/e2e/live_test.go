//go:build e2e

package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	results "github.com/self-scaling/self-scaling/store/daily"
)

// A component uses far more than its history in Prometheus suggests. The decided floor stays at the
// user's own number, and the controller raises the floor from what the metrics API says.
func TestALiveFloorFollowsTheUsage(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	if !c.own {
		t.Skip("needs a Prometheus that the cluster's pods reach: make cluster")
	}
	r, began := newRelease(t, c), time.Now().UTC()
	url := r.prometheus(t, 4, series{"shop", "web", func(at time.Time) float64 {
		// A live floor stays near what was needed before. A peak on a single day would count as an incident.
		if hours := int(began.Sub(at).Hours()); hours == 60 || hours == 36 {
			return .1
		}
		return .01
	}})
	web := workload{name: "web", cpu: fmt.Sprint(requestCores), hpas: 1, load: "-base=.06 -peak=.06 -peers=web", policy: "tuning: apply"}
	r.deploy(t, web)
	own := r.get(t, "hpa/web-0", "{.spec}")
	// The table is that of today, so that the controller does not replace it with its own choice.
	id, target := schemas.ComponentID{Namespace: r.namespace, Service: "shop", Component: "web"}, utilization/100.
	err := results.Write(t.Context(), r.open(t, artifact.Options{}), "test", results.Table{Day: began.Truncate(24 * time.Hour), Components: []results.Component{{ID: id, Choice: &schemas.Choice{
		Days: 7, Alone: schemas.Outcome{Target: target, Hours: 500},
		Floor:    schemas.Outcome{Target: target, Hours: 500, Quantile: .75, LivePrice: 45},
		Best:     schemas.Outcome{Target: .68, Hours: 450, Quantile: .75, LivePrice: 45, StabilizationSeconds: 60},
		Reached:  schemas.Level{Cores: requestCores, At: began},
		Fallback: &schemas.Outcome{Target: target, Hours: 500, Quantile: .75},
	}}}})
	if err != nil {
		t.Fatal(err)
	}
	r.install(t, "prometheus.url="+url, "backfill=96h", "controller.replicas=1", "training.onDemand=false",
		"schedules.train.suspend=true", "schedules.cycle.cron={*/2 * * * *}")

	holds := func() error {
		got := r.get(t, "hpa/web-0", `{.spec.minReplicas}|{.metadata.annotations.self-scaling\.github\.io/live-floor}`)
		least, live, _ := strings.Cut(got, "|")
		if n, _ := strconv.Atoi(least); n < 3 || !strings.HasPrefix(live, least+": CPU usage was ") {
			return fmt.Errorf("minReplicas is %s, and the live floor %q; %+v", least, live, r.status(t, "web"))
		}
		return nil
	}
	eventually(t, "a live floor holds", 12*time.Minute, holds)
	k := r.plugin(t)
	eventually(t, "the policy and explain tell of it", 3*time.Minute, func() error {
		out, err := k.run(t, "explain", id.String(), "-o", "wide")
		if s := r.status(t, "web"); err != nil || !strings.Contains(out, "The real-time floor is ") || !strings.HasPrefix(s.Message, "the real-time floor is ") {
			return fmt.Errorf("the status is %+v, and explain says (%v):\n%s", s, err, out)
		}
		t.Logf("explain says:\n%s", out)
		return nil
	})

	r.kubectl(t, web.manifest(), "apply", "--namespace="+r.namespace, "--filename=-")
	applied := time.Now()
	eventually(t, "it is back after a deployment", 3*time.Minute, holds)
	t.Logf("FIGURE a live floor is back %.1f s after kubectl apply", time.Since(applied).Seconds())

	r.kubectl(t, "", "patch", "scalingpolicy", "shop", "--namespace="+r.namespace, "--type=merge", `--patch={"spec":{"mode":"Off"}}`)
	eventually(t, "the autoscaler is the user's again", 2*time.Minute, func() error {
		if spec, marks := r.get(t, "hpa/web-0", "{.spec}"), r.get(t, "hpa/web-0", "{.metadata.annotations}"); spec != own || strings.Contains(marks, "self-scaling.github.io/") {
			return fmt.Errorf("it has %s and %s, want %s", spec, marks, own)
		}
		return nil
	})
}
