//go:build prometheus

package prometheus_test

import (
	"bufio"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus/prometheustest"
	"github.com/self-scaling/self-scaling/controller/cluster/usage"
	"github.com/self-scaling/self-scaling/schemas"
)

// member is a pod of a scene. Its times are minutes of the bucket that is compared.
type member struct {
	ready     int     // it has been there all the time
	cores     float64 // NaN if nobody measures it
	condition string  // "Failed", "deleted" or ""
}

// scene is a Deployment in a namespace of its own, whose HPA has minReplicas 3.
// Its container requests half a core.
type scene struct {
	name              string
	pods              []member
	limit, throttled  float64
	sidecar, podLevel bool

	demand, request float64 // in the last minute
}

const longAgo, never = -100, 100

var warm = member{ready: longAgo, cores: .4}

var scenes = []scene{
	{name: "warm", pods: []member{warm, {longAgo, .2, ""}}, demand: .6, request: .5},
	{name: "starting", pods: []member{warm, {never, 2, ""}}, demand: .4, request: .5},
	{name: "warming", pods: []member{warm, {11, 2, ""}}, demand: .8, request: .5},
	{name: "none-ready", pods: []member{{never, 2, ""}}, demand: math.NaN(), request: .5},
	{name: "unmeasured", pods: []member{warm, {longAgo, math.NaN(), ""}}, demand: math.NaN(), request: .5},
	{name: "ended", pods: []member{warm, {never, math.NaN(), "Failed"}, {longAgo, 1, "deleted"}}, demand: .4, request: .5},
	{name: "below-limit", pods: []member{warm}, limit: .6, demand: .4, request: .5},
	{name: "at-limit", pods: []member{{longAgo, .6, ""}}, limit: .6, demand: .78, request: .5},
	{name: "throttled", pods: []member{warm}, limit: .6, throttled: .8, demand: .6 / schemas.AtLimit, request: .5},
	{name: "sidecar", pods: []member{warm}, sidecar: true, demand: .5, request: .75},
	{name: "pod-level", pods: []member{warm}, podLevel: true, limit: 3, demand: .4, request: 2},
	{name: "asleep", demand: 0, request: .5},
}

// objects returns the scene in a minute, as the API server has it.
func (s *scene) objects(start time.Time, minute int) string {
	at := func(m int) string { return start.Add(time.Duration(m) * time.Minute).Format(time.RFC3339) }
	spec, sidecar := "containers: [{name: app, resources: {requests: {cpu: 500m}}}]", ""
	switch {
	case s.limit > 0 && !s.podLevel:
		spec = strings.Replace(spec, "requests", fmt.Sprintf("limits: {cpu: '%g'}, requests", s.limit), 1)
	case s.sidecar:
		spec += ", initContainers: [{name: setup, resources: {requests: {cpu: 4}}}, {name: mesh, restartPolicy: Always, resources: {requests: {cpu: 250m}}}]"
		sidecar = ", {name: mesh, usage: {cpu: 100m, memory: 1M}}"
	case s.podLevel:
		spec += ", resources: {requests: {cpu: 2}, limits: {cpu: 3}}"
	}
	out := fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: %[1]s}
spec: {replicas: %[2]d, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {%[3]s}}}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-1, namespace: %[1]s, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: x, controller: true}]}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: %[1]s}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 3
  maxReplicas: 9
  behavior: {scaleDown: {stabilizationWindowSeconds: 600}}
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}}]
---
`, s.name, len(s.pods), spec)
	for i, p := range s.pods {
		phase, deleted := "Running", ""
		if p.condition == "Failed" {
			phase = p.condition
		} else if p.condition != "" {
			deleted = fmt.Sprintf("deletionTimestamp: %q, ", at(never))
		}
		out += fmt.Sprintf(`apiVersion: v1
kind: Pod
metadata: {name: web-%d, namespace: %s, creationTimestamp: %q, %sownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-1, uid: x, controller: true}]}
spec: {%s}
status: {phase: %s, conditions: [{type: Ready, status: %q, lastTransitionTime: %q}]}
---
`, i, s.name, at(longAgo-1), deleted, spec, phase, map[bool]string{true: "True", false: "False"}[minute >= p.ready], at(p.ready))
		if !math.IsNaN(p.cores) {
			out += fmt.Sprintf("apiVersion: metrics.k8s.io/v1beta1\nkind: PodMetrics\nmetadata: {name: web-%d, namespace: %s}\ntimestamp: %s\ncontainers: [{name: app, usage: {cpu: '%g', memory: 1M}}%s]\n---\n",
				i, s.name, at(minute), p.cores, sidecar)
		}
	}
	return out
}

// scrape writes the scene as a server has it.
func (s *scene) scrape(w *bufio.Writer, start time.Time) {
	const first = -3595 // seconds
	series := func(metric, labels string, value func(second int) float64) {
		for second := first; second < 1800; second += 30 {
			fmt.Fprintf(w, "%s{namespace=%q,%s} %g %d\n", metric, s.name, labels, value(second), start.Unix()+int64(second))
		}
	}
	gauge := func(metric, labels string, v float64) { series(metric, labels, func(int) float64 { return v }) }
	counter := func(metric, labels string, rate float64) {
		series(metric, labels, func(second int) float64 { return rate * float64(second-first) })
	}
	gauge("kube_replicaset_owner", `replicaset="web-1",owner_kind="Deployment",owner_name="web"`, 1)
	gauge("kube_horizontalpodautoscaler_spec_min_replicas", `horizontalpodautoscaler="web"`, 3)
	one := map[bool]float64{true: 1}
	for i, p := range s.pods {
		pod := fmt.Sprintf(`pod="web-%d"`, i)
		app := pod + `,container="app"`
		gauge("kube_pod_owner", pod+`,owner_kind="ReplicaSet",owner_name="web-1"`, 1)
		gauge("kube_pod_status_phase", pod+`,phase="Running"`, one[p.condition != "Failed"])
		series("kube_pod_status_ready", pod+`,condition="true"`, func(second int) float64 { return one[second >= 60*p.ready] })
		gauge("kube_pod_container_resource_requests", app+`,resource="cpu"`, .5+one[p.condition != ""])
		if p.condition == "deleted" {
			gauge("kube_pod_deletion_timestamp", pod, 1)
		}
		if !math.IsNaN(p.cores) {
			counter("container_cpu_usage_seconds_total", app, p.cores)
			gauge("container_memory_working_set_bytes", app, 1e6)
		}
		if s.limit > 0 && !s.podLevel {
			gauge("kube_pod_container_resource_limits", app+`,resource="cpu"`, s.limit)
			counter("container_cpu_cfs_periods_total", app, 10)
			counter("container_cpu_cfs_throttled_periods_total", app, 10*s.throttled)
		}
		if s.sidecar {
			gauge("kube_pod_init_container_resource_requests", pod+`,container="setup",resource="cpu"`, 4)
			gauge("kube_pod_init_container_resource_requests", pod+`,container="mesh",resource="cpu"`, .25)
			counter("container_cpu_usage_seconds_total", pod+`,container="mesh"`, .1)
			gauge("container_memory_working_set_bytes", pod+`,container="mesh"`, 1e6)
		}
	}
}

// The sampler and each server give the same samples of the same pods. Balance, guards and the
// nightly choice see nothing but these samples.
func TestServersAndTheSamplerAgree(t *testing.T) {
	start := time.Now().UTC().Add(-24 * time.Hour).Truncate(step)
	api := clustertest.New(t, clustertest.Kinds()...)
	client, err := cluster.NewClient(api.Config())
	if err != nil {
		t.Fatal(err)
	}
	quiet, clock := slog.New(slog.DiscardHandler), clocktesting.NewFakeClock(start)
	sampler := usage.New(client, usage.Options{Clock: clock, Log: quiet})
	for minute := range 15 {
		for _, s := range scenes {
			api.Load("kubectl", s.objects(start, minute))
		}
		if _, err := sampler.Read(t.Context()); err != nil {
			t.Fatal(err)
		}
		clock.Step(time.Minute)
	}
	alike := cmp.Options{cmpopts.EquateApprox(1e-6, 0), cmpopts.EquateNaNs()}
	suite := func(t *testing.T, source schemas.UsageSource) map[string]schemas.Sample {
		got := map[string]schemas.Sample{}
		if err := source.Samples(t.Context(), start, start.Add(step), step, func(s *schemas.Sample) error {
			got[s.Component.Namespace] = *s
			return s.Validate(step)
		}); err != nil {
			t.Fatal(err)
		}
		for _, s := range scenes {
			x, demand := got[s.name], math.NaN()
			if s.throttled > 0 { // the metrics API does not tell
				if delete(got, s.name); source == schemas.UsageSource(sampler) {
					continue
				}
			}
			if x.Scaling == nil || x.CPURequest == nil {
				t.Fatalf("%s: %+v lacks its scaling or its request", s.name, x)
			}
			if x.CPU != nil {
				demand = x.Minutes[schemas.CPU][14]
			}
			if diff := cmp.Diff([]float64{s.demand, s.request, s.limit, 3}, []float64{demand, *x.CPURequest, x.Scaling.Setup.CPULimit, float64(x.Scaling.Floor[14])}, alike); diff != "" {
				t.Errorf("%s: demand, request, limit and floor (-want +got):\n%s", s.name, diff)
			}
			for _, p := range s.pods {
				if p.ready > 0 && p.ready < never { // scrapes do not show whether it has worked in its first minute
					x.CPU, x.Minutes[schemas.CPU] = nil, slices.Delete(x.Minutes[schemas.CPU], p.ready, p.ready+1)
					got[s.name] = x
				}
			}
		}
		return got
	}
	want := suite(t, sampler)
	prometheustest.Each(t, prometheustest.Blocks(t, func(w *bufio.Writer) {
		for _, s := range scenes {
			s.scrape(w, start)
		}
		fmt.Fprintln(w, "# EOF")
	}), func(t *testing.T, url string) {
		source, err := prometheus.New(url, client, prometheus.Options{Log: quiet})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, suite(t, source), alike); diff != "" {
			t.Errorf("samples (-sampler +server):\n%s", diff)
		}
	})
}
