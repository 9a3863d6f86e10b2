package prometheus_test

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/schemas"
)

var midnight = time.Date(2026, 3, 9, 0, 0, 0, 0, time.UTC)

const step = schemas.DefaultStep

// answer serves queries from a function of the query and its first and last instants.
func answer(t *testing.T, f func(query string, start, end time.Time) (int, string), more ...string) *prometheus.Source {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseForm(); err != nil {
			t.Error(err)
		}
		at := func(field string) time.Time {
			v, err := strconv.ParseFloat(r.Form.Get(field)+r.Form.Get("time"), 64)
			if err != nil {
				t.Errorf("%s: %v", field, err)
			}
			return time.Unix(int64(v), 0).UTC()
		}
		if strings.HasSuffix(r.URL.Path, "/query") {
			fmt.Fprint(w, strings.Replace(none, "matrix", "vector", 1))
			return
		}
		code, body := f(r.Form.Get("query"), at("start"), at("end"))
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)
	s, err := prometheus.New(server.URL, connect(t, more...), prometheus.Options{Clock: clocktesting.NewFakePassiveClock(midnight.Add(365 * 24 * time.Hour))})
	if err != nil {
		t.Fatal(err)
	}
	s.Pausing(func(time.Duration) {})
	return s
}

// workloads are those of the cluster that is measured.
const workloads = `apiVersion: apps/v1
kind: Deployment
metadata: {name: shop-web, namespace: ns}
spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {service: shop, app.kubernetes.io/servicecomponent: web}}}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: shop-web-1, namespace: ns, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: shop-web, uid: x, controller: true}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: nginx, namespace: ns}
spec: {selector: {matchLabels: {app: nginx}}, template: {metadata: {labels: {app: nginx}}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: nginx, namespace: ns}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: nginx}, maxReplicas: 3}
---
`

func connect(t *testing.T, more ...string) *cluster.Client {
	t.Helper()
	server := clustertest.New(t, clustertest.Kinds()...)
	server.Load("kubectl", workloads+strings.Join(more, "---\n"))
	client, err := cluster.NewClient(server.Config())
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// none is an answer without series.
const none = `{"status":"success","data":{"resultType":"matrix","result":[]}}`

func matrix(values ...string) string {
	return `{"status":"success","data":{"resultType":"matrix","result":[{"metric":{"namespace":"ns","pod":"shop-web-6b-x2x4z","container":"a"},"values":[` + strings.Join(values, ",") + `]},
{"metric":{"namespace":"ns","pod":"unknown"},"values":[[0,"1"]]}]}}`
}

// isCPU reports whether a query is that for the usage of CPU.
func isCPU(query string) bool { return strings.Contains(query, "round(irate(") }

func collect(t *testing.T, s *prometheus.Source, from, to time.Time) ([]schemas.Sample, error) {
	var out []schemas.Sample
	err := s.Samples(t.Context(), from, to, step, func(x *schemas.Sample) error {
		if err := x.Validate(step); err != nil {
			t.Error(err)
		}
		out = append(out, *x)
		return nil
	})
	return out, err
}

func TestTheQueriesAreAsDocumented(t *testing.T) {
	s, err := prometheus.New("http://prometheus.example", nil, prometheus.Options{Scope: cluster.Scope{Namespaces: []string{"a", "b.c"}}})
	if err != nil {
		t.Fatal(err)
	}
	queries := s.Queries(step)
	for i, parts := range [][]string{
		{`round(irate(container_cpu_usage_seconds_total{container!="",container!="POD",namespace=~"a|b\\.c"}[2m30s])`},
		{`last_over_time(kube_pod_status_ready{condition="true",`, `namespace=~"a|b\\.c"}[1m16s])`},
	} {
		for _, want := range parts {
			if !strings.Contains(queries[i].Text, want) {
				t.Errorf("query %d lacks %s:\n%s", i, want, queries[i].Text)
			}
		}
	}
}

func TestReadingsBecomeBucketsNamedByTheirStart(t *testing.T) {
	s := answer(t, func(query string, _, _ time.Time) (int, string) {
		at := func(minute int, v string) string {
			return fmt.Sprintf("[%d,%q]", midnight.Add(time.Duration(minute)*time.Minute).Unix(), v)
		}
		switch {
		case isCPU(query):
			return 200, matrix(at(0, "9"), at(1, "1"), at(14, "2"), at(15, "1.5"), at(16, "NaN"), at(30, "-Inf"), at(46, ".25"), at(60, ".75"), at(61, "9"))
		case strings.Contains(query, "status_phase"):
			return 200, matrix(at(15, "1"), at(45, "1"))
		case strings.Contains(query, "resource_requests"):
			return 200, strings.Replace(matrix(at(15, "1000"), at(45, "2000")), `"pod"`, `"says":"request","resource":"memory","pod"`, 1)
		}
		return 200, none
	})
	got, err := collect(t, s, midnight, midnight.Add(4*step))
	if err != nil {
		t.Fatal(err)
	}
	id := schemas.ComponentID{Namespace: "ns", Service: "shop", Component: "web"}
	one, request, resized := int32(1), 1000., 2000.
	minutes := func(known map[int]float64) map[schemas.Resource]schemas.Readings {
		out := make(schemas.Readings, step/time.Minute)
		for i := range out {
			out[i] = math.NaN()
			if v, ok := known[i]; ok {
				out[i] = v
			}
		}
		return map[schemas.Resource]schemas.Readings{schemas.CPU: out}
	}
	want := []schemas.Sample{
		{Component: id, Start: midnight, CPU: &schemas.Usage{Mean: 1.5, Max: 2, Count: 3}, Replicas: &one, MemoryRequest: &request,
			Minutes: minutes(map[int]float64{0: 1, 13: 2, 14: 1.5})},
		// In the second bucket no reading is a number: it is as if there were none.
		{Component: id, Start: midnight.Add(2 * step), Replicas: &one, MemoryRequest: &resized},
		{Component: id, Start: midnight.Add(3 * step), CPU: &schemas.Usage{Mean: .5, Max: .75, Count: 2}, Minutes: minutes(map[int]float64{0: .25, 14: .75})},
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateNaNs()); diff != "" {
		t.Errorf("samples (-want +got):\n%s", diff)
	}
}

// scaled is an autoscaler of shop-web that scales on two metrics and on a queue.
const scaled = `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: ns}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: shop-web}
  maxReplicas: 9
  metrics:
  - {type: Pods, pods: {metric: {name: http_requests}, target: {type: AverageValue, averageValue: 100}}}
  - {type: External, external: {metric: {name: sessions}, target: {type: AverageValue, averageValue: 4}}}
  - {type: External, external: {metric: {name: queue}, target: {type: AverageValue, averageValue: 1}}}
`

func TestTheMetricsOfAutoscalersAreRead(t *testing.T) {
	s := answer(t, func(query string, _, _ time.Time) (int, string) {
		var series []string
		if strings.Contains(query, "kube_horizontalpodautoscaler_status_target_metric") {
			for metric, values := range map[string][3]string{"http_requests": {"200", "500", "100"}, "sessions": {"12", "12", "+Inf"}, "queue": {"99", "99", "99"}} {
				series = append(series, fmt.Sprintf(`{"metric":{"namespace":"ns","owner_kind":"Deployment","owner_name":"shop-web","metric_name":%q},"values":[[%d,%q],[%d,%q],[%d,%q]]}`,
					metric, midnight.Add(time.Minute).Unix(), values[0], midnight.Add(2*time.Minute).Unix(), values[1], midnight.Add(3*time.Minute).Unix(), values[2]))
			}
		}
		return 200, `{"status":"success","data":{"resultType":"matrix","result":[` + strings.Join(series, ",") + `]}}`
	}, scaled)
	got, err := collect(t, s, midnight, midnight.Add(step))
	if err != nil {
		t.Fatal(err)
	}
	want := []schemas.Sample{{Component: schemas.ComponentID{Namespace: "ns", Service: "shop", Component: "web"}, Start: midnight,
		Custom: &schemas.Metric{Name: "the largest of http_requests, sessions (in pods)", Target: 1, Usage: &schemas.Usage{Mean: 4, Max: 5, Count: 2}}}}
	unknown := slices.Repeat(schemas.Readings{math.NaN()}, 15)
	want[0].Minutes = map[schemas.Resource]schemas.Readings{schemas.Custom: append(schemas.Readings{3, 5}, unknown[2:]...)}
	want[0].Backlog = append(schemas.Readings{99, 99, 99}, unknown[3:]...)
	if diff := cmp.Diff(want, got, cmpopts.EquateNaNs(), cmpopts.IgnoreFields(schemas.Sample{}, "Scaling")); diff != "" {
		t.Errorf("samples (-want +got):\n%s", diff)
	}
}

// The autoscaler's mean is that of one pod, and two more wait for a node.
func TestPodsThatWaitAreNoLoad(t *testing.T) {
	if diff := cmp.Diff(&schemas.Usage{Mean: 2, Max: 2, Count: 15}, loadOfThreePods(t, "0", "")); diff != "" {
		t.Errorf("the load in pods (-want +got):\n%s", diff)
	}
}

// The autoscaler counts two replicas, and its mean of 300 is that of three pods.
func TestThePodsOfASurgeCarryLoad(t *testing.T) {
	if diff := cmp.Diff(&schemas.Usage{Mean: 9, Max: 9, Count: 15}, loadOfThreePods(t, "1", "2")); diff != "" {
		t.Errorf("the load in pods (-want +got):\n%s", diff)
	}
}

// loadOfThreePods returns the load if the autoscaler's mean times its replicas is 600. The first pod is
// Ready, and othersReady says whether the others are. Resting is the number of replicas, if the
// autoscaler wants no other.
func loadOfThreePods(t *testing.T, othersReady, resting string) *schemas.Usage {
	t.Helper()
	s := answer(t, func(query string, start, end time.Time) (int, string) {
		var series []string
		add := func(labels, value string) {
			var values []string
			for at := start; !at.After(end); at = at.Add(time.Minute) {
				values = append(values, fmt.Sprintf(`[%d,%q]`, at.Unix(), value))
			}
			series = append(series, fmt.Sprintf(`{"metric":{"namespace":"ns",%s},"values":[%s]}`, labels, strings.Join(values, ",")))
		}
		const owner = `"owner_kind":"Deployment","owner_name":"shop-web"`
		for pod, ready := range map[string]string{`"pod":"a"`: "1", `"pod":"b"`: othersReady, `"pod":"c"`: othersReady} {
			switch {
			case strings.Contains(query, "kube_pod_status_ready"):
				add(pod, ready)
			case strings.Contains(query, "kube_pod_status_phase"):
				add(pod, "1")
			case strings.Contains(query, "kube_pod_owner"):
				add(pod+","+owner, "1")
			}
		}
		if strings.Contains(query, "status_target_metric") {
			add(owner+`,"metric_name":"http_requests"`, "600")
		}
		if strings.Contains(query, "status_desired_replicas") && resting != "" {
			add(`"horizontalpodautoscaler":"web","says":"resting"`, resting)
		}
		return 200, `{"status":"success","data":{"resultType":"matrix","result":[` + strings.Join(series, ",") + `]}}`
	}, scaled)
	got, err := collect(t, s, midnight, midnight.Add(step))
	if err != nil {
		t.Fatal(err)
	}
	return got[0].Custom.Usage
}

// What is asked of a server at a time is bounded, however many workloads there are.
func TestABackfillIsGentle(t *testing.T) {
	for _, tt := range []struct {
		workloads, queries int // the queries are those for 60 hours
	}{
		{0, 4 * 11},
		{100, 4 * 13},
		{1000, 11 * 13},
	} {
		t.Run(fmt.Sprintf("%d workloads", tt.workloads), func(t *testing.T) {
			var series []string
			for i := range tt.workloads {
				series = append(series, fmt.Sprintf(`{"metric":{"namespace":"ns","pod":"c%d"},"values":[]}`, i))
			}
			body := `{"status":"success","data":{"resultType":"matrix","result":[` + strings.Join(series, ",") + `]}}`
			var mu sync.Mutex
			var queries, running, most, largest int
			covered := map[string]time.Duration{}
			s := answer(t, func(query string, start, end time.Time) (int, string) {
				every := step
				if isCPU(query) {
					every = time.Minute
				}
				mu.Lock()
				queries++
				running++
				most = max(most, running)
				largest = max(largest, tt.workloads*int(end.Sub(start)/every+1))
				if strings.Contains(query, "resource_requests") { // others have some minutes around, too
					covered[query] += end.Sub(start)
				}
				mu.Unlock()
				defer func() { mu.Lock(); running--; mu.Unlock() }()
				if !isCPU(query) {
					return 200, none
				}
				return 200, body
			})
			if _, err := collect(t, s, midnight, midnight.Add(60*time.Hour)); err != nil {
				t.Fatal(err)
			}
			if queries != tt.queries || most > prometheus.AtOnce || largest > prometheus.MaxReadings {
				t.Errorf("%d queries, %d at a time, with up to %d readings; want %d, %d and %d", queries, most, largest, tt.queries, prometheus.AtOnce, prometheus.MaxReadings)
			}
			for query, d := range covered {
				if d != 60*time.Hour {
					t.Errorf("asked for %s in all, want 60 hours: %s", d, query)
				}
			}
		})
	}
}

func TestAChunkThatIsTooLargeIsHalved(t *testing.T) {
	buckets := map[time.Time]int{}
	refused := 0
	var mu sync.Mutex // queries arrive side by side
	s := answer(t, func(query string, start, end time.Time) (int, string) {
		mu.Lock()
		defer mu.Unlock()
		if end.Sub(start) > 3*time.Hour+schemas.SettledAfter {
			refused++
			return 422, `{"status":"error","errorType":"execution","error":"query processing would load too many samples into memory in query execution"}`
		}
		if !strings.Contains(query, "kube_pod_status_phase") {
			return 200, none
		}
		var values []string
		for at := start.Add(schemas.SettledAfter).Truncate(step).Add(2 * step); !at.After(end); at = at.Add(step) {
			buckets[at]++
			values = append(values, fmt.Sprintf(`[%d,"1"]`, at.Unix()))
		}
		return 200, matrix(values...)
	})
	got, err := collect(t, s, midnight, midnight.Add(24*time.Hour))
	if err != nil || len(got) != 96 || len(buckets) != 96 {
		t.Errorf("%d samples of %d buckets, %v; want 96", len(got), len(buckets), err)
	}
	for i, x := range got {
		if !x.Start.Equal(midnight.Add(time.Duration(i) * step)) {
			t.Fatalf("sample %d starts at %s", i, x.Start)
		}
	}
	if refused < 3 || refused > 3*prometheus.AtOnce { // 23 h, 11.5 h, 5.75 h
		t.Errorf("the server refused %d times, want 3 chunks: what it has refused is not asked for again", refused)
	}
}

func TestErrorsSayWhoMustAct(t *testing.T) {
	for _, tt := range []struct {
		name, kind string
		status     int
		want       schemas.Code
	}{
		{"a server that is starting", "unavailable", 503, schemas.CodeUnavailable},
		{"a server that stays busy", "", 429, schemas.CodeUnavailable},
		{"a query that it cannot read", "bad_data", 400, schemas.CodeInvalidConfig},
		{"a bucket that is too large even alone", "execution", 422, schemas.CodeUnavailable},
	} {
		t.Run(tt.name, func(t *testing.T) {
			body, err := json.Marshal(map[string]string{"status": "error", "errorType": tt.kind, "error": "no"})
			if err != nil {
				t.Fatal(err)
			}
			s := answer(t, func(string, time.Time, time.Time) (int, string) { return tt.status, string(body) })
			if _, err := collect(t, s, midnight, midnight.Add(2*step)); schemas.CodeOf(err) != tt.want {
				t.Errorf("error %v with code %s, want %s", err, schemas.CodeOf(err), tt.want)
			}
		})
	}
	if _, err := prometheus.New("prometheus:9090", nil, prometheus.Options{}); schemas.CodeOf(err) != schemas.CodeInvalidConfig {
		t.Errorf("error %v, want one of the configuration", err)
	}
}

func TestAServerThatDoesNotAnswerIsGivenUpOn(t *testing.T) {
	end := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-end }))
	defer server.Close()
	defer close(end)
	s, err := prometheus.New(server.URL, connect(t), prometheus.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s.GiveUpAfter(time.Millisecond)
	if _, err := collect(t, s, midnight, midnight.Add(step)); schemas.CodeOf(err) != schemas.CodeUnavailable {
		t.Errorf("error %v, want an unavailable one", err)
	}
}

// Pods that run while the server knows nothing of any are no success.
func TestWhatLacksIsNamed(t *testing.T) {
	now := midnight.Add(12*time.Hour + 20*time.Second)
	const pod = `apiVersion: v1
kind: Pod
metadata: {name: web-a, namespace: ns, creationTimestamp: %q, labels: {service: shop, app.kubernetes.io/servicecomponent: web}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: shop-web-1, uid: x, controller: true}]}
spec: {containers: []}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
`
	old, young := fmt.Sprintf(pod, midnight.Format(time.RFC3339)), fmt.Sprintf(pod, now.Add(-time.Minute).Format(time.RFC3339))
	for _, tt := range []struct {
		name, pod, lacks string
		to               time.Time
		want             string // of the error
	}{
		{"the usage of containers", old, "container_cpu_usage_seconds_total", now, "must have the metric container_cpu_usage_seconds_total, but has no series of it: let it scrape /metrics/cadvisor of every kubelet"},
		{"the owners of pods", old, "kube_pod_owner", now, "must have the metric kube_pod_owner, but has no series of it: let it scrape kube-state-metrics"},
		{"this cluster", old, "", now, "has no usage of any workload, such as pod ns/web-a"},
		{"a pod that was made just now", young, "kube_pod_owner", now, ""},
		{"pods", "", "kube_pod_owner", now, ""},
		{"what was long ago", old, "kube_pod_owner", now.Add(-24 * time.Hour), ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				kind, result := "matrix", ""
				if strings.HasSuffix(r.URL.Path, "/query") {
					kind = "vector"
					if tt.lacks == "" || !strings.Contains(r.FormValue("query"), tt.lacks) {
						result = `{"metric":{},"value":[0,"7"]}`
					}
				}
				fmt.Fprintf(w, `{"status":"success","data":{"resultType":%q,"result":[%s]}}`, kind, result)
			}))
			defer server.Close()
			s, err := prometheus.New(server.URL, connect(t, tt.pod), prometheus.Options{Clock: clocktesting.NewFakePassiveClock(now)})
			if err != nil {
				t.Fatal(err)
			}
			to := tt.to.Truncate(step)
			got, err := collect(t, s, to.Add(-step), to)
			switch {
			case tt.want == "" && err != nil, tt.want != "" && (schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), tt.want)):
				t.Errorf("error %v, want %q", err, tt.want)
			case len(got) > 0:
				t.Errorf("%d samples, want none", len(got))
			}
		})
	}
}

// The pods of a Deployment have the names of its ReplicaSets, which come and go.
func TestThePodsOfAWorkloadAreFoundByTheirOwners(t *testing.T) {
	t.Run("as they were written", func(t *testing.T) { findByOwners(t, strings.Clone) })
	t.Run("in lower case, as from Azure", func(t *testing.T) { findByOwners(t, strings.ToLower) })
}

func findByOwners(t *testing.T, returned func(labels string) string) {
	s := answer(t, func(query string, start, end time.Time) (int, string) {
		var all []string
		series := func(v int, labels string, args ...any) {
			var values []string
			for at := start; !at.After(end); at = at.Add(time.Minute) {
				if v != 2 || !at.Equal(midnight.Add(20*time.Minute)) {
					values = append(values, fmt.Sprintf(`[%d,"%d"]`, at.Unix(), v))
				}
			}
			all = append(all, fmt.Sprintf(`{"metric":{"namespace":"ns",%s},"values":[%s]}`, returned(fmt.Sprintf(labels, args...)), strings.Join(values, ",")))
		}
		// The API server knows the first ReplicaSet, and Prometheus the second.
		for i, p := range [][3]string{{"a", "ReplicaSet", "shop-web-1"}, {"b", "ReplicaSet", "old"}, {"shop-web-6b-x2x4z", "DaemonSet", "shop-web-6b"}} {
			switch {
			case isCPU(query):
				series(i+1, `"pod":%q,"container":"a"`, p[0])
			case strings.Contains(query, "last_over_time(kube_pod_owner"), strings.Contains(query, "kube_pod_status_"):
				series(1, `"pod":%q,"owner_kind":%q,"owner_name":%q`, p[0], p[1], p[2])
			case strings.Contains(query, "kube_replicaset_owner"):
				series(1, `"replicaset":"old","owner_kind":"Deployment","owner_name":"shop-web"`)
			}
		}
		return 200, `{"status":"success","data":{"resultType":"matrix","result":[` + strings.Join(all, ",") + `]}}`
	})
	got, err := collect(t, s, midnight, midnight.Add(2*step))
	if err != nil || len(got) != 2 {
		t.Fatalf("%d samples, %v; want 2", len(got), err)
	}
	for i, count := range []int32{15, 14} { // in the twentieth minute, a Ready pod has no reading
		if diff := cmp.Diff(&schemas.Usage{Mean: 3, Max: 3, Count: count}, got[i].CPU); diff != "" {
			t.Errorf("CPU of bucket %d (-want +got):\n%s", i, diff)
		}
	}
}

func TestARefusalIsTriedAgain(t *testing.T) {
	refusals := make(chan int, 3)
	for _, code := range []int{429, 502, 500} {
		refusals <- code
	}
	close(refusals)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("query") == "" {
			t.Error("a request has lost its query")
		}
		code := <-refusals
		if code == 429 {
			w.Header().Set("Retry-After", "7")
		}
		w.WriteHeader(max(code, 200))
		fmt.Fprint(w, `{"status":"success","data":{"resultType":"vector","result":[{"metric":{},"value":[0,"1"]}]}}`)
	}))
	defer server.Close()
	s, err := prometheus.New(server.URL, nil, prometheus.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var pauses []time.Duration
	s.Pausing(func(d time.Duration) { pauses = append(pauses, d) })
	if err := s.Check(t.Context(), midnight); err != nil || fmt.Sprint(pauses) != "[7s 1s 2s]" {
		t.Errorf("%v after the pauses %v, want success after 7s, 1s and 2s", err, pauses)
	}
}

// An endless answer is not read into memory: shorter periods are asked for.
func TestAnswersThatAreTooLongAreNotRead(t *testing.T) {
	long := strings.Repeat(" ", 1<<20)
	read := 0
	var mu sync.Mutex // queries arrive side by side
	s := answer(t, func(_ string, start, end time.Time) (int, string) {
		if end.Sub(start) > 2*time.Hour {
			return 200, strings.Repeat(long, prometheus.MaxAnswer>>20) + none
		}
		mu.Lock()
		defer mu.Unlock()
		read++
		return 200, none
	})
	if _, err := collect(t, s, midnight, midnight.Add(5*time.Hour)); err != nil || read == 0 {
		t.Errorf("%v after %d answers, want all of them in shorter parts", err, read)
	}
}
