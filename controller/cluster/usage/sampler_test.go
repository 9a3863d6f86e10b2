package usage_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/usage"
	"github.com/self-scaling/self-scaling/schemas"
)

var noon = time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)

const step = schemas.DefaultStep

func pod(name, component string, ready bool) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Pod
metadata: {name: %s, labels: {service: shop, app.kubernetes.io/servicecomponent: %s}}
spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}
status: {phase: Running, conditions: [{type: Ready, status: %q}]}
---
`, name, component, map[bool]string{true: "True", false: "False"}[ready])
}

func metrics(name string, at time.Time, cpu, memory string) string {
	return fmt.Sprintf(`apiVersion: metrics.k8s.io/v1beta1
kind: PodMetrics
metadata: {name: %s}
timestamp: %s
window: 15s
containers: [{name: a, usage: {cpu: %q, memory: %q}}, {name: b, usage: {cpu: 0, memory: 1Mi}}]
---
`, name, at.Format(time.RFC3339), cpu, memory)
}

type fixture struct {
	*usage.Sampler
	server *clustertest.Server
	clock  *clocktesting.FakeClock
}

func start(t testing.TB) *fixture {
	f := &fixture{server: clustertest.New(t, clustertest.Kinds()...), clock: clocktesting.NewFakeClock(noon)}
	client, err := cluster.NewClient(f.server.Config())
	if err != nil {
		t.Fatal(err)
	}
	f.Sampler = usage.New(client, usage.Options{Clock: f.clock, Log: slog.New(slog.NewTextHandler(io.Discard, nil))})
	return f
}

func (f *fixture) samples(t *testing.T, from, to time.Time) []schemas.Sample {
	t.Helper()
	var out []schemas.Sample
	err := f.Samples(t.Context(), from, to, step, func(s *schemas.Sample) error {
		if err := s.Validate(step); err != nil {
			t.Error(err)
		}
		out = append(out, *s)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func ptr[T any](v T) *T { return &v }

func TestReadingsBecomeBuckets(t *testing.T) {
	f := start(t)
	web := schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}
	f.server.Load("k", pod("a", "web", true)+pod("b", "web", true))
	for i, cpu := range []string{"1", "250m", "123456789n"} {
		f.clock.SetTime(noon.Add(time.Duration(i) * time.Minute))
		f.server.Load("k", metrics("a", f.clock.Now(), cpu, "100Mi")+metrics("b", f.clock.Now(), "1", "100Mi"))
		if missing, err := f.Read(t.Context()); err != nil || len(missing) != 0 {
			t.Fatal(missing, err)
		}
	}
	want := []schemas.Sample{{
		Component: web, Start: noon,
		CPU:      &schemas.Usage{Mean: (2 + 1.25 + 1.123456789) / 3, Max: 2, Count: 3},
		Memory:   &schemas.Usage{Mean: 202 << 20, Max: 202 << 20, Count: 3},
		Replicas: ptr(int32(2)), CPURequest: ptr(.5),
	}}
	if diff := cmp.Diff(want, f.samples(t, noon, noon.Add(step)), cmpopts.EquateApprox(1e-12, 0), cmpopts.IgnoreFields(schemas.Sample{}, "Minutes")); diff != "" {
		t.Errorf("samples (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(want, f.samples(t, noon, noon.Add(step)), cmpopts.EquateApprox(1e-12, 0), cmpopts.IgnoreFields(schemas.Sample{}, "Minutes")); diff != "" {
		t.Errorf("asked again (-want +got):\n%s", diff)
	}
	minutes := append(schemas.Readings{2, 1.25, 1.123456789}, slices.Repeat([]float64{math.NaN()}, 12)...)
	if diff := cmp.Diff(minutes, f.samples(t, noon, noon.Add(step))[0].Minutes[schemas.CPU], cmpopts.EquateApprox(1e-12, 0), cmpopts.EquateNaNs()); diff != "" {
		t.Errorf("readings by the minute (-want +got):\n%s", diff)
	}
}

// A bucket says how the component was scaled in each minute, and how its user has configured
// the autoscaler.
func TestReadingsHaveTheScaling(t *testing.T) {
	f := start(t)
	f.server.Load("k", `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, uid: web}
spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {service: shop, app.kubernetes.io/servicecomponent: web}}, spec: {containers: [{name: a}]}}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-1, uid: rs, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]}
spec: {replicas: 2}
---
`)
	hpa := func(manager string, least int, marks string) {
		f.server.Load(manager, fmt.Sprintf(`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, annotations: {%s}}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: %d
  maxReplicas: 8
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}}]
  behavior: {scaleDown: {stabilizationWindowSeconds: 60}}
---
`, marks, least))
	}
	owned := func(name string, ready bool) string {
		return strings.Replace(pod(name, "web", ready), "labels:", "ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: rs, controller: true}], labels:", 1)
	}
	hpa("k", 2, "")
	f.server.Load("k", owned("a", true)+metrics("a", noon, "1", "1Mi"))
	if _, err := f.Read(t.Context()); err != nil {
		t.Fatal(err)
	}
	f.clock.SetTime(noon.Add(2 * time.Minute))
	hpa(cluster.FieldManager, 5, `self-scaling.github.io/floor: "5", self-scaling.github.io/user-min-replicas: "2"`)
	f.server.Load("k", owned("b", false))
	if _, err := f.Read(t.Context()); err != nil {
		t.Fatal(err)
	}
	unknown := slices.Repeat([]int32{-1}, 12)
	want := &schemas.Scaling{
		Pods: append([]int32{1, -1, 2}, unknown...), Ready: append([]int32{1, -1, 1}, unknown...), Floor: append([]int32{2, -1, 5}, unknown...),
		Setup: schemas.Setup{
			MinReplicas: 2, MaxReplicas: 8, Requests: schemas.Requests{schemas.CPU: .5}, Utilization: map[schemas.Resource]float64{schemas.CPU: .6},
			Behavior: []byte(`{"scaleDown":{"stabilizationWindowSeconds":60}}`),
		},
	}
	if diff := cmp.Diff(want, f.samples(t, noon, noon.Add(step))[0].Scaling); diff != "" {
		t.Errorf("scaling (-want +got):\n%s", diff)
	}
}

func TestAComponentWithAMissingPodHasNoReading(t *testing.T) {
	for _, tt := range []struct {
		name, b string
		ready   bool
		missing int
		want    *schemas.Usage
	}{
		{"whose metrics are not there", "", true, 1, nil},
		{"whose metrics are old", metrics("b", noon.Add(-6*time.Minute), "1", "1Mi"), true, 1, nil},
		{"whose metrics lack a resource", strings.Replace(metrics("b", noon, "1", "1Mi"), `cpu: "1", `, "", 1), true, 1, nil},
		{"whose metrics are negative", metrics("b", noon, "-1", "1Mi"), true, 1, nil},
		{"which is not Ready yet", "", false, 0, &schemas.Usage{Mean: 1, Max: 1, Count: 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t)
			f.server.Load("k", pod("a", "web", true)+pod("b", "web", tt.ready)+pod("c", "api", true)+
				metrics("a", noon, "1", "1Mi")+tt.b+metrics("c", noon, "2", "1Mi")+metrics("stranger", noon, "9", "9Gi"))
			missing, err := f.Read(t.Context())
			if err != nil || len(missing) != tt.missing {
				t.Fatalf("missing %v, %v; want %d", missing, err, tt.missing)
			}
			got := f.samples(t, noon, noon.Add(step))
			if len(got) != 2 || got[0].CPU == nil || got[0].CPU.Mean != 2 {
				t.Fatalf("%+v, want api untouched", got)
			}
			if diff := cmp.Diff(tt.want, got[1].CPU); diff != "" {
				t.Errorf("CPU of web (-want +got):\n%s", diff)
			}
			if got[1].Replicas == nil || *got[1].Replicas != 2 {
				t.Errorf("replicas %v, want 2", got[1].Replicas)
			}
		})
	}
}

// deployment is one of a component, without pods.
func deployment(component string, replicas int) string {
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: %s}
spec: {replicas: %d, selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {service: shop, app.kubernetes.io/servicecomponent: %[1]s}}, spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}}}
---
`, component, replicas)
}

func TestAWorkloadThatIsScaledToZeroUsesNothing(t *testing.T) {
	f := start(t)
	// The pods of api do not exist yet, so their usage is unknown. The old
	// Deployment does not change that.
	old := strings.Replace(deployment("api", 0), "{name: api}", "{name: api-old}", 1)
	f.server.Load("k", deployment("web", 0)+deployment("api", 3)+old)
	if missing, err := f.Read(t.Context()); err != nil || len(missing) != 0 {
		t.Fatal(missing, err)
	}
	want := []schemas.Sample{{
		Component: schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}, Start: noon,
		CPU: &schemas.Usage{Count: 1}, Memory: &schemas.Usage{Count: 1}, Replicas: ptr(int32(0)), CPURequest: ptr(.5),
	}}
	if diff := cmp.Diff(want, f.samples(t, noon, noon.Add(step)), cmpopts.IgnoreFields(schemas.Sample{}, "Minutes")); diff != "" {
		t.Errorf("asleep (-want +got):\n%s", diff)
	}
	// It wakes within the bucket.
	f.clock.SetTime(noon.Add(time.Minute))
	owned := strings.Replace(pod("a", "web", true), "{name: a,", "{name: a, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: w, controller: true}],", 1)
	f.server.Load("k", deployment("web", 1)+owned+metrics("a", f.clock.Now(), "1", "1Mi"))
	if missing, err := f.Read(t.Context()); err != nil || len(missing) != 0 {
		t.Fatal(missing, err)
	}
	if got := f.samples(t, noon, noon.Add(step)); len(got) != 1 || *got[0].CPU != (schemas.Usage{Mean: .5, Max: 1, Count: 2}) || *got[0].Replicas != 1 {
		t.Errorf("%+v, want the mean of 0 and 1", got)
	}
}

// requests is the autoscaler of a component's Deployment, which scales on a metric and says
// how much of it a pod has; "" where it cannot read that.
func requests(component, metric, each string) string {
	status := "{type: Pods, pods: {metric: {name: " + metric + "}, current: {averageValue: " + each + "}}}"
	if each == "" {
		status = "{type: ''}"
	}
	return fmt.Sprintf(`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: %[1]s}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: %[1]s}, maxReplicas: 9, metrics: [{type: Pods, pods: {metric: {name: %[2]s}, target: {type: AverageValue, averageValue: 100}}}]}
status: {currentReplicas: 2, currentMetrics: [%[3]s]}
---
`, component, metric, status)
}

func TestTheMetricOfAnAutoscalerIsReadWithTheRest(t *testing.T) {
	type minute struct {
		metric, each string
		replicas     int
	}
	for _, tt := range []struct {
		name    string
		minutes []minute
		want    *schemas.Metric
	}{
		{"its total over the pods", []minute{{"rps", "50", 2}, {"rps", "100", 2}}, &schemas.Metric{Name: "rps", Target: 100, Usage: &schemas.Usage{Mean: 150, Max: 200, Count: 2}}},
		{"a minute without it is a gap", []minute{{"rps", "50", 2}, {"rps", "", 2}, {"rps", "100", 2}}, &schemas.Metric{Name: "rps", Target: 100, Usage: &schemas.Usage{Mean: 150, Max: 200, Count: 2}}},
		{"one that is never there is unknown", []minute{{"rps", "", 2}}, &schemas.Metric{Name: "rps", Target: 100}},
		{"another one begins anew", []minute{{"rps", "50", 2}, {"sessions", "3", 2}}, &schemas.Metric{Name: "sessions", Target: 100, Usage: &schemas.Usage{Mean: 6, Max: 6, Count: 1}}},
		{"a workload that is scaled to 0 serves nothing", []minute{{"rps", "50", 0}}, &schemas.Metric{Name: "rps", Target: 100, Usage: &schemas.Usage{Count: 1}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t)
			for i, m := range tt.minutes {
				f.clock.SetTime(noon.Add(time.Duration(i) * time.Minute))
				f.server.Load("k", deployment("web", m.replicas)+requests("web", m.metric, m.each))
				for _, name := range []string{"a", "b"}[:m.replicas] { // without metrics of its own: the one does not need the other
					f.server.Load("k", strings.Replace(pod(name, "web", true), "{name: "+name+",", "{name: "+name+", ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: w, controller: true}],", 1))
				}
				if _, err := f.Read(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			got := f.samples(t, noon, noon.Add(step))
			if len(got) != 1 {
				t.Fatalf("%d samples, want 1", len(got))
			}
			if m := tt.want; m != nil && m.Usage != nil {
				if recent := f.RecentMetric(got[0].Component, m.Name); !slices.Contains(recent, m.Usage.Max) || !slices.Contains(got[0].Minutes[schemas.Custom], m.Usage.Max) {
					t.Errorf("the last hour is %v and the bucket %v, want the readings in both", recent, got[0].Minutes)
				}
			}
			if diff := cmp.Diff(tt.want, got[0].Custom); diff != "" {
				t.Errorf("metric (-want +got):\n%s", diff)
			}
		})
	}
}

func TestAnOutageIsAGap(t *testing.T) {
	f := start(t)
	f.server.Load("k", pod("a", "web", true))
	down := false
	f.server.Fail = func(_, path string) *apierrors.StatusError {
		if down && strings.Contains(path, "metrics.k8s.io") {
			return apierrors.NewServiceUnavailable("metrics-server is away")
		}
		return nil
	}
	for i := range 3 * 15 {
		f.clock.SetTime(noon.Add(time.Duration(i) * time.Minute))
		f.server.Load("k", metrics("a", f.clock.Now(), "1", "1Mi"))
		down = i >= 10 && i < 35
		_, err := f.Read(t.Context())
		if down != (err != nil) {
			t.Fatalf("minute %d: %v", i, err)
		}
	}
	var got []string
	for _, s := range f.samples(t, noon, noon.Add(3*step)) {
		got = append(got, fmt.Sprintf("%s %d", s.Start.Format("15:04"), s.CPU.Count))
	}
	if diff := cmp.Diff([]string{"12:00 10", "12:30 10"}, got); diff != "" {
		t.Errorf("buckets and counts (-want +got):\n%s", diff)
	}
	err := f.Samples(t.Context(), noon.Add(step), noon.Add(2*step), step, func(*schemas.Sample) error { return nil })
	if schemas.CodeOf(err) != schemas.CodeUnavailable || !strings.Contains(err.Error(), "metrics-server is away") {
		t.Errorf("error %v, want an unavailable one that says why", err)
	}
	// Another request cannot restore older readings.
	f.clock.SetTime(noon.Add(3 * step))
	if got := f.samples(t, noon.Add(step), noon.Add(2*step)); len(got) != 0 {
		t.Errorf("%+v, want nothing of an outage that is over", got)
	}
	if got := f.samples(t, noon.Add(-step), noon); len(got) != 0 {
		t.Errorf("%+v, want nothing of a time in which it did not run", got)
	}
}

func TestRunReadsEveryFullMinuteUntilItsContextEnds(t *testing.T) {
	f := start(t)
	f.server.Load("k", pod("a", "web", true)+metrics("a", noon, "1", "1Mi"))
	reads := make(chan struct{}, 16)
	f.server.Fail = func(_, path string) *apierrors.StatusError {
		if strings.Contains(path, "metrics.k8s.io") {
			reads <- struct{}{}
		}
		return nil
	}
	f.clock.SetTime(noon.Add(20 * time.Second))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { f.Run(ctx); close(done) }()
	for _, at := range []time.Duration{time.Minute, 2 * time.Minute} {
		for !f.clock.HasWaiters() {
			runtime.Gosched()
		}
		f.clock.SetTime(noon.Add(at))
		<-reads
	}
	cancel()
	<-done
	if got := f.samples(t, noon, noon.Add(step)); len(got) != 1 || got[0].CPU.Count < 1 {
		t.Errorf("%+v, want readings of web", got)
	}
}

func TestAnotherStepIsRefused(t *testing.T) {
	err := start(t).Samples(t.Context(), noon, noon.Add(time.Hour), time.Hour, nil)
	if schemas.CodeOf(err) != schemas.CodeInvalidConfig {
		t.Errorf("error %v, want one of the configuration", err)
	}
}

// server answers the lists of a cluster with 10,000 pods of 1,000 Deployments, each of
// which has an autoscaler and ten ReplicaSets, in pages of the size that is asked for.
func server(b *testing.B, pods int, now time.Time) *rest.Config {
	render := func(n int, kind, apiVersion string, item func(i int) string) http.HandlerFunc {
		items := make([]string, n)
		for i := range items {
			items[i] = item(i)
		}
		return func(w http.ResponseWriter, r *http.Request) {
			from, _ := strconv.Atoi(r.URL.Query().Get("continue"))
			to, token := n, ""
			if limit, _ := strconv.Atoi(r.URL.Query().Get("limit")); limit > 0 && from+limit < n {
				to, token = from+limit, strconv.Itoa(from+limit)
			}
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"kind":%q,"apiVersion":%q,"metadata":{"continue":%q},"items":[`, kind, apiVersion, token)
			for i := from; i < to; i++ {
				if i > from {
					io.WriteString(w, ",")
				}
				io.WriteString(w, items[i])
			}
			io.WriteString(w, "]}")
		}
	}
	name := func(i int) string { return fmt.Sprintf("web-%05d-5f7d8c9b6d-%05d", i/10, i) }
	env := strings.Repeat(`{"name":"SETTING_OF_SOME_LENGTH","value":"a value as long as they usually are"},`, 20)
	mux := http.NewServeMux()
	for _, resource := range []string{"apps/v1/statefulsets", "keda.sh/v1alpha1/scaledobjects", "autoscaling.k8s.io/v1/verticalpodautoscalers"} {
		mux.Handle("/apis/"+resource, render(0, "List", "v1", nil))
	}
	mux.Handle("/apis/autoscaling/v2/horizontalpodautoscalers", render(pods/10, "HorizontalPodAutoscalerList", "autoscaling/v2", func(i int) string {
		return fmt.Sprintf(`{"metadata":{"name":"web-%05[1]d","namespace":"default"},"spec":{"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"web-%05[1]d"},"minReplicas":1,"maxReplicas":20}}`, i)
	}))
	mux.Handle("/apis/apps/v1/deployments", render(pods/10, "DeploymentList", "apps/v1", func(i int) string {
		return fmt.Sprintf(`{"metadata":{"name":"web-%05[1]d","namespace":"default"},"spec":{"replicas":10,"selector":{"matchLabels":{"app":"web-%05[1]d"}},
"template":{"metadata":{"labels":{"service":"s%[2]d","app.kubernetes.io/servicecomponent":"c%[1]d"}},"spec":{"containers":[{"name":"a","env":[%[3]s{"name":"x"}],"resources":{"requests":{"cpu":"250m","memory":"256Mi"}}}]}}}}`, i, i/10, env)
	}))
	mux.Handle("/apis/apps/v1/replicasets", render(pods, "PartialObjectMetadataList", "meta.k8s.io/v1", func(i int) string {
		return fmt.Sprintf(`{"metadata":{"name":"web-%05[1]d-%[2]d","namespace":"default","ownerReferences":[{"apiVersion":"apps/v1","kind":"Deployment","name":"web-%05[1]d","uid":"x","controller":true}]}}`, i/10, i%10)
	}))
	mux.Handle("/api/v1/pods", render(pods, "PodList", "v1", func(i int) string {
		return fmt.Sprintf(`{"metadata":{"name":%q,"namespace":"default","labels":{"service":"s%d","app.kubernetes.io/servicecomponent":"c%d","pod-template-hash":"5f7d8c9b6d"},
"ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"web-%05[3]d-9","uid":"x","controller":true}]},
"spec":{"containers":[{"name":"a","image":"registry.example/shop/web:1.0","env":[%s{"name":"x"}],"resources":{"requests":{"cpu":"250m","memory":"256Mi"}}},{"name":"proxy","resources":{"requests":{"cpu":"50m","memory":"64Mi"}}}]},
"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True","lastTransitionTime":"2026-03-09T11:00:00Z"},{"type":"PodScheduled","status":"True","lastTransitionTime":"2026-03-09T10:59:00Z"}]}}`,
			name(i), i/100, i/10, env)
	}))
	mux.Handle("/apis/metrics.k8s.io/v1beta1/pods", render(pods, "PodMetricsList", "metrics.k8s.io/v1beta1", func(i int) string {
		return fmt.Sprintf(`{"metadata":{"name":%q,"namespace":"default","labels":{"service":"s%d"}},"timestamp":%q,"window":"15s","containers":[{"name":"a","usage":{"cpu":"123456789n","memory":"123456Ki"}},{"name":"proxy","usage":{"cpu":"1234567n","memory":"12345Ki"}}]}`,
			name(i), i/100, now.Format(time.RFC3339))
	}))
	none := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, `{"items":[]}`)
	}
	mux.HandleFunc("/apis/apps/v1/deployments", none)
	mux.HandleFunc("/apis/apps/v1/statefulsets", none)
	s := httptest.NewServer(mux)
	b.Cleanup(s.Close)
	return &rest.Config{Host: s.URL, QPS: -1}
}

// BenchmarkRead measures one reading of 10,000 pods over HTTP in JSON, the slowest encoding
// of a server. "heap-MiB" is the largest heap, without the test's own server and its 40 MB
// of responses.
func BenchmarkRead(b *testing.B) {
	client, err := cluster.NewClient(server(b, 10_000, noon))
	if err != nil {
		b.Fatal(err)
	}
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	before, peak := m.HeapAlloc, uint64(0)
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-stop:
				return
			case <-tick.C:
				var m runtime.MemStats
				runtime.ReadMemStats(&m)
				peak = max(peak, m.HeapAlloc)
			}
		}
	}()
	b.ReportAllocs()
	for b.Loop() {
		s := usage.New(client, usage.Options{Clock: clocktesting.NewFakeClock(noon)})
		missing, err := s.Read(b.Context())
		if err != nil || len(missing) != 0 {
			b.Fatal(missing, err)
		}
		n := 0
		err = s.Samples(b.Context(), noon, noon.Add(step), step, func(x *schemas.Sample) error { n++; return x.Validate(step) })
		if err != nil || n != 1000 {
			b.Fatalf("%d samples, %v; want 1000", n, err)
		}
	}
	close(stop)
	<-stopped
	b.ReportMetric(float64(peak-min(peak, before))/(1<<20), "heap-MiB")
}

func TestRecentReadingsAreThoseOfReadyPods(t *testing.T) {
	f := start(t)
	web := schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}
	f.server.Load("k", pod("a", "web", true)+pod("new", "web", true)+pod("starting", "web", false))
	nan := math.NaN()
	for _, step := range []struct {
		name   string
		minute time.Duration
		cpu    string
		want   []float64
	}{
		{"the first reading", 0, "1", []float64{nan, nan, nan, 1}},
		{"the next one", 1, "2", []float64{nan, nan, 1, 2}},
		{"a minute is left out", 3, "3", []float64{1, 2, nan, 3}},
		{"the clock goes back", 2, "4", []float64{nan, nan, nan, 4}},
		{"the metrics are outdated", 9, "", []float64{nan, nan, nan, nan}},
		{"for an hour", 63, "", nil},
	} {
		now := noon.Add(step.minute * time.Minute)
		f.clock.SetTime(now.Add(time.Second))
		if step.cpu != "" {
			f.server.Load("k", metrics("a", now, step.cpu, "1Mi")+metrics("starting", now, "8", "1Mi"))
		}
		if _, err := f.Read(t.Context()); err != nil {
			t.Fatal(err)
		}
		<-f.Measured()
		got, at := f.Recent(web)
		if diff := cmp.Diff(step.want, got[max(0, len(got)-4):], cmpopts.EquateNaNs()); diff != "" || !at.Equal(now) {
			t.Errorf("%s: up to %s (-want +got):\n%s", step.name, at, diff)
		}
	}
}

func TestAFailureIsKnownUntilAReadingSucceeds(t *testing.T) {
	f := start(t)
	f.server.Fail = func(string, string) *apierrors.StatusError { return apierrors.NewBadRequest("there is no such API") }
	if _, err := f.Read(t.Context()); err == nil || f.Failure() == nil {
		t.Errorf("after a reading with the error %v, the failure is %v", err, f.Failure())
	}
	f.server.Fail = nil
	if _, err := f.Read(t.Context()); err != nil || f.Failure() != nil {
		t.Errorf("after a reading with the error %v, the failure is %v", err, f.Failure())
	}
}
