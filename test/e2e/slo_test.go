//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	promapi "github.com/prometheus/client_golang/api"
	promv1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	results "github.com/self-scaling/self-scaling/store/daily"
)

// A server has earned a CPU target of 80 % in place of its own 60 %, but now its pods miss the SLO from about two
// thirds of their request on. Two minutes in three, real requests need 78 % of one pod. Under the raised target, the
// HPA leaves that pod alone with them, and under the user's own it adds a second.
//
// The days before and the nightly choice are made up. From the start of the test on, Prometheus scrapes the usage from
// the kubelet, and the latency from the sender of the requests.
func TestSLOWithdrawsAHarmfulTarget(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	if !c.own {
		t.Skip("needs a Prometheus that the cluster's pods reach: make cluster")
	}
	const (
		request = .1  // cores
		busy    = .78 // of the request
		quiet   = 7   // requests a second
		raised  = 80
	)
	slo := fmt.Sprintf(`histogram_quantile(0.9, sum by (le) (rate(http_request_duration_seconds_bucket{deployment="$workload"}[1m]))) > bool %g`, slow.Seconds())
	r, began := newRelease(t, c), time.Now().UTC().Truncate(time.Minute)
	r.deploy(t, workload{name: "web", cpu: fmt.Sprint(request), cpuLimit: fmt.Sprint(request), hpas: 1, load: "-base=0 -peak=0 -work=3ms", policy: fmt.Sprintf("tuning: apply, slo: %q", slo)})
	r.kubectl(t, "", "expose", "deployment", "web", "--name=web-http", "--port=8080", "--namespace="+r.namespace)
	r.kubectl(t, "", "rollout", "status", "deployment/web", "--timeout=3m", "--namespace="+r.namespace)
	users := r.startUsers(t, "web", quiet)
	past := r.history(t, request, began.AddDate(0, 0, -5), began, series{"shop", "web", daily(.3*request, .3*request)})
	url := startPrometheus(t, past, r.scrapeOf(t, users, request))

	// The table is that of today, so that the controller does not replace it with its own choice.
	table, own := results.Table{Day: began.Truncate(24 * time.Hour)}, schemas.Outcome{Target: utilization / 100., Hours: 500, Quantile: .75}
	night := table.Of(schemas.ComponentID{Namespace: r.namespace, Service: "shop", Component: "web"})
	night.Choice = &schemas.Choice{Days: 7, Alone: schemas.Outcome{Target: own.Target, Hours: 500}, Floor: own, Best: schemas.Outcome{Target: raised / 100., Hours: 400, Quantile: .75}}
	night.Evidence = &schemas.Evidence{SLO: (&schemas.Policy{SLO: slo}).SLOName(), Request: request, Minutes: 14 * 24 * 60, Held: 90, Proven: 68}
	if err := results.Write(t.Context(), r.open(t, artifact.Options{}), "test", table); err != nil {
		t.Fatal(err)
	}
	r.install(t, "prometheus.url="+url, "prometheus.loadMetrics={http_request_duration_seconds_bucket}", "backfill=120h", "controller.replicas=1",
		"api.enabled=false", "training.onDemand=false", "schedules.train.suspend=true", "schedules.cycle.cron={*/2 * * * *}")
	hasTarget := func(want int) func() error {
		return func() error {
			if got := r.get(t, "hpa/web-0", "{.spec.metrics[0].resource.target.averageUtilization}"); got != fmt.Sprint(want) {
				return fmt.Errorf("the target is %s, want %d; %+v", got, want, r.status(t, "web"))
			}
			return nil
		}
	}
	eventually(t, "the target is raised", 8*time.Minute, hasTarget(raised))

	// What a request costs depends on the machine.
	time.Sleep(time.Until(users.since.Add(90 * time.Second)))
	const usage = `sum(rate(container_cpu_usage_seconds_total{pod!="web-0"}[1m]))`
	users.peak.Store(int64(math.Round(quiet * busy * request / valueOf(t, url, usage, time.Now()))))
	harmed := time.Now()
	t.Logf("the target is raised, and the peaks of %d requests a second begin at %s", users.peak.Load(), harmed.UTC().Format(time.TimeOnly))
	missed := strings.ReplaceAll(slo, "$workload", "web")
	t.Cleanup(func() {
		for at := harmed.Truncate(time.Minute).Add(time.Minute); at.Before(time.Now()); at = at.Add(time.Minute) {
			t.Logf("until %s: %.0f %% of a pod's request, missed %g", at.UTC().Format(time.TimeOnly), 100*valueOf(t, url, usage, at)/request, valueOf(t, url, missed, at))
		}
	})

	var said string
	eventually(t, "an Event says that the target is withdrawn", 30*time.Minute, func() error {
		if said = r.get(t, "events", `{.items[?(@.reason=="TargetWithdrawn")].message}`); said == "" {
			time.Sleep(5 * time.Second)
			return fmt.Errorf("there is none; %+v", r.status(t, "web"))
		}
		return nil
	})
	if !strings.Contains(said, "target of 80 % was withdrawn") || !strings.Contains(said, "missed its SLO in") || !strings.Contains(said, "stays at 68 % or less") {
		t.Errorf("the Event lacks the evidence or the earlier target: %s", said)
	}
	eventually(t, "the user's own target is back", time.Minute, hasTarget(utilization))
	t.Logf("FIGURE a harmful target is withdrawn %.0f minutes after the first peak: %s", time.Since(harmed).Minutes(), said)
	eventually(t, "a peak meets the SLO on more pods", 8*time.Minute, func() error {
		at := time.Now().Truncate(time.Minute)
		if n, used := r.replicas(t, "web"), valueOf(t, url, usage, at)/request; n < 2 || used < .85*busy || valueOf(t, url, missed, at) != 0 {
			return fmt.Errorf("%d pods use %.0f %% of one request, and the SLO gives %g", n, 100*used, valueOf(t, url, missed, at))
		}
		return nil
	})
}

// valueOf returns the value of a query at a time, or NaN if it has not exactly one.
func valueOf(t *testing.T, url, query string, at time.Time) float64 {
	t.Helper()
	client, err := promapi.NewClient(promapi.Config{Address: url})
	if err != nil {
		t.Fatal(err)
	}
	answer, _, err := promv1.NewAPI(client).Query(context.WithoutCancel(t.Context()), query, at, promv1.WithTimeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	if all, ok := answer.(model.Vector); ok && len(all) == 1 {
		return float64(all[0].Value)
	}
	return math.NaN()
}
