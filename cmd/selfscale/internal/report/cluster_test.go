package report_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
)

// objects are two workloads with an autoscaler and one without.
const objects = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: a, resources: {requests: {cpu: 500m, memory: 1Gi}}}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web-scaler, namespace: shop, labels: {team: a}}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 3, maxReplicas: 40, metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 80}}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gate, namespace: shop}
spec: {selector: {matchLabels: {app: gate}}, template: {metadata: {labels: {app: gate}}, spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: gate, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: gate}
  maxReplicas: 9
  metrics: [{type: Pods, pods: {metric: {name: http_requests}, target: {type: AverageValue, averageValue: 100}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cron, namespace: shop}
spec: {selector: {matchLabels: {app: cron}}, template: {metadata: {labels: {app: cron}}}}
`

// server is a Prometheus that knows the usage of web: it jumps at eight each morning.
func server(t *testing.T, queries *atomic.Int32) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		queries.Add(1)
		query := r.FormValue("query")
		if strings.HasSuffix(r.URL.Path, "/query") {
			fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, described(query))
			return
		}
		number := func(name string) int64 {
			v, err := strconv.ParseFloat(r.FormValue(name), 64)
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
			return int64(v)
		}
		cpu := strings.Contains(query, "round(irate(")
		if strings.Contains(query, "container_memory") && number("start") != number("end") { // only its peak counts
			t.Errorf("asked for %s", query)
		}
		if !cpu && !strings.Contains(query, "kube_pod_status_") && !strings.Contains(query, "kube_pod_owner") && !strings.Contains(query, "resource_requests") {
			fmt.Fprint(w, `{"status":"success","data":{"resultType":"matrix","result":[]}}`)
			return
		}
		var values []string
		for at := number("start"); at <= number("end"); at += number("step") {
			v := 1.
			switch {
			case cpu:
				if v = 1 + float64(at/60%5)/10; at%86400 > 8*3600 && at%86400 <= 18*3600 {
					v += 8
				}
			case strings.Contains(query, "resource_requests"):
				v = .5
			}
			values = append(values, fmt.Sprintf(`[%d,"%g"]`, at, v))
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[{"metric":{"namespace":"shop","pod":"web-a","container":"a","says":"request","resource":"cpu","owner_kind":"Deployment","owner_name":"web"},"values":[%s]}]}}`, strings.Join(values, ","))
	}))
	t.Cleanup(s.Close)
	return s.URL
}

// The numbers of queries for the first hour, which has those for the owners of pods, and for a day.
const anHour, aDay = 13, 11

// ofContainers is the number of queries for the sizes of pods.
const ofContainers = 15 * 5

// clusters are those of a server whose pods have the label cluster.
const clusters = `{"metric":{"cluster":"eu-1"},"value":[0,"7"]}`

// described answers for kube-state-metrics.
func described(query string) string {
	one := func(hpa, labels, value string) string {
		return fmt.Sprintf(`{"metric":{"namespace":"shop","horizontalpodautoscaler":%q%s},"value":[0,%q]}`, hpa, labels, value)
	}
	switch {
	case strings.Contains(query, "count without") && !strings.Contains(query, `cluster="`):
		return clusters
	case strings.Contains(query, "_info{"):
		return one("web-scaler", `,"scaletargetref_kind":"Deployment","scaletargetref_name":"web"`, "1") + "," + one("gate", `,"scaletargetref_kind":"Deployment","scaletargetref_name":"gate"`, "1")
	case strings.Contains(query, "_min_replicas{"):
		return one("web-scaler", "", "3") + "," + one("gate", "", "1")
	case strings.Contains(query, "_max_replicas{"):
		return one("web-scaler", "", "40") + "," + one("gate", "", "9")
	case strings.Contains(query, "_target_metric{"):
		return one("web-scaler", `,"metric_name":"cpu","metric_target_type":"utilization"`, "80") + "," + one("gate", `,"metric_name":"http_requests","metric_target_type":"average"`, "100")
	}
	return ""
}

func run(t *testing.T, o cli.ReportOptions) string {
	t.Helper()
	o.Days, o.Protection = 14, "balanced"
	var out strings.Builder
	if err := report.Run(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestAClusterIsReportedOnWithoutWritingToIt(t *testing.T) {
	api := clustertest.New(t, clustertest.Kinds()...)
	api.Load("kubectl", objects)
	api.Fail = readOnly(t)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var queries atomic.Int32
	options := cli.ReportOptions{UsageOptions: cli.UsageOptions{Prometheus: cli.PrometheusOptions{Server: server(t, &queries)}, Kubeconfig: kubeconfig(t, api)}, Output: cli.TableOutput}
	whole := run(t, options)
	for _, want := range []string{"7 days of 2 workloads", "shop/web   3-40 at 80 % ", "switch to Auto", "shop/gate", "not simulated: it also scales on", "http_requests, whose past is not known"} {
		if !strings.Contains(whole, want) {
			t.Errorf("the report lacks %q:\n%s", want, whole)
		}
	}
	// An hour, 13 days, and the last 23 hours.
	const asked = anHour + 14*aDay + ofContainers
	if n := queries.Load(); n != asked {
		t.Errorf("Prometheus was asked %d times, want %d", n, asked)
	}
	// The next report has the days already, and says the same. It asks for the containers again, which may have changed since.
	if again := run(t, options); again != whole || queries.Load() != asked+ofContainers {
		t.Errorf("asked %d times, the second report is\n%s", queries.Load(), again)
	}
	options.Selector = "team=a"
	if some := run(t, options); strings.Contains(some, "gate") || !strings.Contains(some, "shop/web") {
		t.Errorf("with a selector the report is\n%s", some)
	}
}

func TestTheBehaviorOfTheAutoscalerCounts(t *testing.T) {
	api := clustertest.New(t, clustertest.Kinds()...)
	// An autoscaler that never scales down has all pods of the day at night, too.
	api.Load("kubectl", strings.Replace(objects, "maxReplicas: 40,", "maxReplicas: 40, behavior: {scaleDown: {selectPolicy: Disabled}},", 1))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var queries atomic.Int32
	out := run(t, cli.ReportOptions{UsageOptions: cli.UsageOptions{Prometheus: cli.PrometheusOptions{Server: server(t, &queries)}, Kubeconfig: kubeconfig(t, api)}, Output: cli.TableOutput})
	if !strings.Contains(out, "keep the HPA as it is: it has no bad minutes") {
		t.Errorf("the report is\n%s", out)
	}
}

func TestWithoutRightsInTheClusterPrometheusDescribesTheAutoscalers(t *testing.T) {
	api := clustertest.New(t, clustertest.Kinds()...)
	api.Load("kubectl", objects)
	api.Deny("list", "horizontalpodautoscalers")
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var queries atomic.Int32
	out := run(t, cli.ReportOptions{UsageOptions: cli.UsageOptions{Prometheus: cli.PrometheusOptions{Server: server(t, &queries)}, Kubeconfig: kubeconfig(t, api)}, Output: cli.TableOutput})
	for _, want := range []string{"shop/web   3-40 at 80 % ", "it also scales on", "http_requests, whose past is not known", "The autoscalers are those that kube-state-metrics describes", "would get no floors"} {
		if !strings.Contains(out, want) {
			t.Errorf("the report lacks %q:\n%s", want, out)
		}
	}
}

func TestAnInterruptedReportGoesOn(t *testing.T) {
	api := clustertest.New(t, clustertest.Kinds()...)
	api.Load("kubectl", objects)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var queries atomic.Int32
	behind := server(t, &queries)
	target, err := url.Parse(behind)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	var broken atomic.Bool
	broken.Store(true)
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if broken.Load() && queries.Load() >= anHour+6*aDay {
			w.Header().Set("Retry-After", "3600")
			http.Error(w, "gone", http.StatusBadGateway)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer front.Close()
	o := cli.ReportOptions{UsageOptions: cli.UsageOptions{Prometheus: cli.PrometheusOptions{Server: front.URL}, Kubeconfig: kubeconfig(t, api), Days: 14}, Protection: "balanced", Output: cli.TableOutput}
	if err := report.Run(t.Context(), o, cli.Console{Out: io.Discard, Log: io.Discard}); err == nil {
		t.Fatal("a server that is gone is no error")
	}
	broken.Store(false)
	before := queries.Load()
	if out := run(t, o); !strings.Contains(out, "7 days of 2 workloads") {
		t.Errorf("the report is\n%s", out)
	}
	// Six days and an hour had been read: an hour, seven days, and the last 23 hours are left. A query
	// of the interrupted report may still have been on its way.
	if n := queries.Load() - before - ofContainers; n < anHour+8*aDay || n > 2+anHour+8*aDay {
		t.Errorf("asked %d times after the interruption, want only for the rest", n)
	}
}

// What one report has read serves only a report about the same cluster, and only if it was whole.
func TestAReportNeverShowsTheDaysOfAnotherCluster(t *testing.T) {
	api := clustertest.New(t, clustertest.Kinds()...)
	api.Load("kubectl", objects)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var queries atomic.Int32
	target, err := url.Parse(server(t, &queries))
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(r *http.Response) error {
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		body = bytes.TrimSuffix(body, []byte("}"))
		body = append(body, `,"warnings":["store 2 is away"]}`...)
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		r.Header.Set("Content-Length", strconv.Itoa(len(body)))
		return err
	}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch query := r.FormValue("query"); {
		case strings.Contains(query, "count without") && !strings.Contains(query, `cluster="`):
			fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s,{"metric":{"cluster":"us-1"},"value":[0,"7"]}]}}`, clusters)
		case strings.Contains(query, `cluster="nosuch"`):
			queries.Add(1)
			kind := "matrix"
			if strings.HasSuffix(r.URL.Path, "/query") {
				kind = "vector"
			}
			fmt.Fprintf(w, `{"status":"success","data":{"resultType":%q,"result":[]}}`, kind)
		default:
			form := r.Form.Encode()
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(form)), int64(len(form))
			if strings.Contains(query, `cluster="half"`) {
				proxy.ServeHTTP(w, r)
			} else {
				httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
			}
		}
	}))
	defer front.Close()
	config := kubeconfig(t, api)
	ask := func(cluster, login string) (string, int32) {
		var labels prometheus.Labels
		if cluster != "" {
			labels = prometheus.Labels{"cluster": cluster}
		}
		o := cli.ReportOptions{UsageOptions: cli.UsageOptions{
			Prometheus: cli.PrometheusOptions{Server: front.URL, Labels: labels, Login: login}, Kubeconfig: config, Days: 14,
		}, Protection: "balanced", Output: cli.TableOutput}
		var out strings.Builder
		before := queries.Load()
		if err := report.Run(t.Context(), o, cli.Console{Out: &out, Log: &out}); err != nil {
			return err.Error(), queries.Load() - before
		}
		return out.String(), queries.Load() - before
	}
	tenant := filepath.Join(t.TempDir(), "tenant")
	if err := os.WriteFile(tenant, []byte("http_headers: {X-Scope-OrgID: {values: [shop]}}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const all = 15 * aDay
	for _, tt := range []struct {
		cluster, login string
		asked          int32 // at least so many, or none for the usage
		want           string
	}{
		{"", "", 1, "has the pods of 2 clusters, such as eu-1 and us-1: name yours with --prometheus-label cluster=eu-1"},
		{"eu-1", "", all, "switch to Auto"},
		{"us-1", "", all, "switch to Auto"},
		{"eu-1", "", 0, "switch to Auto"},
		{"eu-1", tenant, all, "switch to Auto"},
		{"nosuch", "", all, "must have the metric"},
		{"nosuch", "", all, "must have the metric"}, // it may have data by now
		{"half", "", all, "Warning: the usage may lack data, so that the next report reads it again. The server says: store 2 is away"},
		{"half", "", all, "store 2 is away"},
	} {
		if out, asked := ask(tt.cluster, tt.login); asked < tt.asked || tt.asked == 0 && asked > ofContainers || !strings.Contains(out, tt.want) {
			t.Errorf("cluster %s, login %q: asked %d times, want %d, and %q in\n%s", tt.cluster, tt.login, asked, tt.asked, tt.want, out)
		}
	}
}

// readOnly fails a test whose program writes to the API server.
func readOnly(t *testing.T) func(method, path string) *apierrors.StatusError {
	return func(method, path string) *apierrors.StatusError {
		if method != http.MethodGet {
			t.Errorf("%s %s: the report must only read", method, path)
		}
		return nil
	}
}

func kubeconfig(t *testing.T, api *clustertest.Server) string {
	name := filepath.Join(t.TempDir(), "config")
	if err := os.WriteFile(name, []byte(api.Kubeconfig()), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}
