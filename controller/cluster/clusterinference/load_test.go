package clusterinference_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// queued lets both components scale on a queue. It returns a Prometheus in which 12 items arrive a
// second. From now on, the metric jobs_web has the given values instead; nil is a failure.
func (in *installation) queued(later []string) schemas.UsageSource {
	for _, name := range []string{"api", "web"} {
		in.server.Load("kubectl", strings.ReplaceAll(`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: NAME}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}
  minReplicas: 2
  maxReplicas: 30
  metrics: [{type: External, external: {metric: {name: jobs_waiting}, target: {type: AverageValue, averageValue: 5}}}]
`, "NAME", name))
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start, _ := strconv.ParseInt(r.FormValue("start"), 10, 64)
		end, _ := strconv.ParseInt(r.FormValue("end"), 10, 64)
		query, kind, values := r.FormValue("query"), "matrix", []string{}
		switch {
		case end == 0:
			kind = "vector"
		case strings.Contains(query, "jobs_web") && end > now.Unix():
			values = later
		case strings.Contains(query, "jobs_"), strings.Contains(query, "round(irate("):
			values = []string{"12"}
		}
		if values == nil {
			http.Error(w, `{"status":"error","errorType":"execution","error":"too many samples"}`, http.StatusUnprocessableEntity)
			return
		}
		var series []string
		for _, v := range values {
			var points []string
			for at := start; at <= end; at += 60 {
				points = append(points, fmt.Sprintf("[%d,%q]", at, v))
			}
			series = append(series, `{"metric":{"namespace":"default","pod":"web-6b-x2x4z","container":"a"},"values":[`+strings.Join(points, ",")+"]}")
		}
		if strings.Contains(query, "round(irate(") {
			series = append(series, strings.Replace(series[0], "web-", "api-", 1))
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":%q,"result":[%s]}}`, kind, strings.Join(series, ","))
	}))
	in.t.Cleanup(server.Close)
	client, err := cluster.NewClient(in.server.Config())
	if err != nil {
		in.t.Fatal(err)
	}
	source, err := prometheus.New(server.URL, client, prometheus.Options{Allowed: prometheus.Allowed{"jobs_*"}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		in.t.Fatal(err)
	}
	return source
}

// web decides, and returns the decision about that component.
func (in *installation) web(at time.Time) *schemas.Decision {
	in.t.Helper()
	if err := in.decide(at); err != nil {
		in.t.Fatal(err)
	}
	set, _, err := forecasts.LatestDecisions(in.t.Context(), in.store)
	if err != nil {
		in.t.Fatal(err)
	}
	return &set.Decisions[1]
}

const withLoads = `mode: Auto, components: [{name: api, load: jobs_api, loadPerPod: "2.5"}, {name: web, %s}]`

func TestAQueryThatBreaksLeavesItsComponentToTheAutoscaler(t *testing.T) {
	for cause, later := range map[string][]string{"too many samples": nil, "gives none": {}, "gives NaN": {"NaN"}, "gives several": {"1", "2"}} {
		in := install(t, fmt.Sprintf(withLoads, `load: jobs_web, loadPerPod: "1.6"`))
		source, next := in.queued(later), now.Add(schemas.DefaultStep)
		in.measure(source)
		in.web(now)
		in.wantFloors(5, 8)
		if err := collector.New(source, collector.Options{})(t.Context(), in.env("later", next)); err != nil {
			t.Fatal(err)
		}
		if d := in.web(next); d.Reason != schemas.NoLoad || !strings.Contains(d.Message, cause) {
			t.Errorf("%s: %s; want NoLoad and %q", d.Reason, d.Message, cause)
		}
		in.wantFloors(5, 2)
	}
}

func TestAQueueGetsNoFloorFromItsCPU(t *testing.T) {
	for settings, want := range map[string]string{"maxWait: 1m": "set load to a query", "load: jobs_web": "needs loadPerPod", "load: salaries": "prometheus.loadMetrics"} {
		in := install(t, fmt.Sprintf(withLoads, settings))
		in.measure(in.queued(nil))
		if d := in.web(now); d.Reason != schemas.NoLoad || !strings.Contains(d.Message, want) {
			t.Errorf("%s: %s: %s; want NoLoad and %q", settings, d.Reason, d.Message, want)
		}
		in.wantFloors(5, 2)
		in.apply(fmt.Sprintf(withLoads, "metricKind: load"))
		if d := in.web(now.Add(time.Minute)); d.Policy.Queue != "" {
			t.Errorf("%s is still a queue", d.Policy.Queue)
		}
	}
}

func TestOnlyTheMaximumOfTheAutoscalerCanBeTooLow(t *testing.T) {
	in := install(t, fmt.Sprintf(withLoads, `load: jobs_web, loadPerPod: "1.6", maxReplicas: 4`))
	in.measure(in.queued(nil))
	if s := in.web(now).Shortage; s != nil {
		t.Errorf("under a bound of the floor: %s", s)
	}
	in.apply(fmt.Sprintf(withLoads, `load: jobs_web, loadPerPod: "0.35"`))
	if s := in.web(now.Add(time.Minute)).Shortage; s == nil || s.Replicas != 35 || s.Allowed != 30 {
		t.Errorf("shortage is %v, want 35 pods of 30", s)
	}
}
