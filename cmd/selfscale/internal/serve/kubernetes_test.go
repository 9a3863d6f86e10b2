//go:build closedloop

package serve

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/usage"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
)

// mirror shows the simulated pods of a CPU workload as the objects of a fake API server, and gives the
// simulated HPA what self-scaling writes there. Sampler, catalog, watches and writer are the shipped ones.
type mirror struct {
	t        *testing.T
	server   *clustertest.Server
	client   *cluster.Client
	sampler  *usage.Sampler
	pods     *sim.Cluster
	workload *sim.Workload

	readySince []time.Time // of each pod; zero if it is not Ready
	replicas   int32
}

// newAPIServer returns a fake API server for a bubble of package synctest. It must be called outside of
// the bubble, because it listens, and stop inside, because its channels belong there.
func newAPIServer(t *testing.T) (server *clustertest.Server, stop func()) {
	deferred := &deferredCleanup{TB: t}
	server = clustertest.New(deferred, clustertest.Kinds()...)
	return server, deferred.cleanup
}

type deferredCleanup struct {
	testing.TB
	cleanup func()
}

func (d *deferredCleanup) Cleanup(f func()) { d.cleanup = f }

// inProcess carries requests to a handler without a network, whose waiting would stop a bubble's clock.
type inProcess struct{ http.Handler }

func (h inProcess) RoundTrip(q *http.Request) (*http.Response, error) {
	body, writer := io.Pipe()
	ctx, cancel := context.WithCancel(q.Context())
	w := &pipedResponse{PipeWriter: writer, header: http.Header{}, status: make(chan int, 1)}
	q = q.Clone(ctx)
	if q.Body == nil {
		q.Body = http.NoBody
	}
	context.AfterFunc(ctx, func() { writer.CloseWithError(ctx.Err()) })
	go func() {
		defer cancel()
		h.ServeHTTP(w, q)
		w.Flush()
		writer.Close()
	}()
	return &http.Response{StatusCode: <-w.status, Header: w.header, Body: body, Request: q}, nil
}

type pipedResponse struct {
	*io.PipeWriter
	header http.Header
	status chan int
	once   sync.Once
}

func (w *pipedResponse) Header() http.Header    { return w.header }
func (w *pipedResponse) WriteHeader(status int) { w.once.Do(func() { w.status <- status }) }
func (w *pipedResponse) Flush()                 { w.WriteHeader(http.StatusOK) }

func (w *pipedResponse) Write(data []byte) (int, error) {
	w.Flush()
	return w.PipeWriter.Write(data)
}

// newMirror creates the workload's objects, and turns the world of a simulated cluster into that of
// Kubernetes. The usage from before now comes from the simulator, as it would from Prometheus.
func newMirror(t *testing.T, server *clustertest.Server, w *world, pods *sim.Cluster, log *slog.Logger) *mirror {
	config := server.Config()
	config.Transport = inProcess{server}
	client, err := cluster.NewClient(config)
	check(t, err)
	client.Installation = "self-scaling"
	m := &mirror{t: t, server: server, client: client, sampler: usage.New(client, usage.Options{Log: log}), pods: pods, workload: pods.Workload(pods.Components()[0])}
	behavior := "null"
	if m.workload.Behavior != nil {
		behavior = string(replay.SpellBehavior(m.workload.Behavior))
	}
	server.Load("kubectl", fmt.Sprintf(`apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: %[1]s}
spec: {service: %[1]s, mode: Auto, tuning: %[1]s}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: %d
  maxReplicas: %d
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: %.0f}}}]
`, m.workload.Component.Service, m.workload.MinReplicas, m.workload.MaxReplicas, 100*m.workload.Target()))
	m.patchHPA(`{"spec":{"behavior":` + behavior + `}}`)
	m.show(time.Now().Add(-time.Hour))

	watched, installed := clusterstate.New(client, clusterstate.Options{Log: log}), time.Now()
	configure(w, func(c *controller.Config) {
		c.Cluster, c.Changed, c.Usage, c.Measured = watched, watched.Changed(), m.sampler, m.sampler.Measured()
	})
	w.inference = deciding(client, cluster.Scope{}, client.Installation, func() (*calendar.Calendars, error) { return calendar.Load(nil, nil) })
	w.collector = func(backfill time.Duration) jobs.Func {
		if time.Now().Equal(installed) {
			return collector.New(pods, collector.Options{Backfill: backfill})
		}
		return collector.New(m.sampler, collector.Options{Backfill: backfill})
	}
	w.run = func(ctx context.Context) error {
		watched.Run(ctx)
		return nil
	}
	return m
}

func (m *mirror) patchHPA(patch string) {
	_, err := m.client.Dynamic.Resource(cluster.HPAResource).Namespace("default").Patch(m.t.Context(), "web", types.MergePatchType, []byte(patch), metav1.PatchOptions{FieldManager: "kubernetes"})
	check(m.t, err)
}

// read shows the last simulated minute, and has the sampler read it.
func (m *mirror) read() {
	m.show(time.Now().Truncate(time.Minute))
	missing, err := m.sampler.Read(m.t.Context())
	if err != nil || len(missing) > 0 {
		m.t.Fatalf("the sampler misses %v: %v", missing, err)
	}
}

// show brings the objects to the state of the last simulated minute. Pods that are Ready for the first time
// have been so since an instant.
func (m *mirror) show(since time.Time) {
	w := m.workload
	u, _ := m.pods.Measured(w.Component, 1)
	all, ready := int(u.Pods[0]), int(u.Ready[0])
	labels := fmt.Sprintf("{app: web, service: %s, app.kubernetes.io/servicecomponent: %s}", w.Component.Service, w.Component.Component)
	spec := fmt.Sprintf("{containers: [{name: a, resources: {requests: {cpu: %g, memory: %.0f}}}]}", w.Requests[schemas.CPU], w.Requests[schemas.Memory])
	if replicas := m.pods.Target(w.Component).CurrentReplicas; replicas != m.replicas {
		m.replicas = replicas
		m.server.Load("kubernetes", fmt.Sprintf("apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web, uid: web}\n"+
			"spec: {replicas: %d, selector: {matchLabels: {app: web}}, template: {metadata: {labels: %s}, spec: %s}}", replicas, labels, spec))
		m.patchHPA(fmt.Sprintf(`{"status":{"currentReplicas":%[1]d,"desiredReplicas":%[1]d}}`, replicas))
	}
	for ; len(m.readySince) > all; m.readySince = m.readySince[:len(m.readySince)-1] {
		m.server.Delete("pods", "default", fmt.Sprint("web-", len(m.readySince)-1))
	}
	for i := range all {
		created := i == len(m.readySince)
		if created {
			m.readySince = append(m.readySince, time.Time{})
		}
		if isReady := i < ready; created || isReady == m.readySince[i].IsZero() {
			status, start := "False", since
			m.readySince[i] = time.Time{}
			if isReady {
				status, start, m.readySince[i] = "True", since.Add(-w.StartUp), since
			}
			m.server.Delete("pods", "default", fmt.Sprint("web-", i)) // the server keeps the time of creation
			m.server.Load("kubernetes", fmt.Sprintf("apiVersion: v1\nkind: Pod\nmetadata: {name: web-%d, labels: %s, creationTimestamp: %q, "+
				"ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]}\nspec: %s\n"+
				"status: {phase: Running, conditions: [{type: Ready, status: %q, lastTransitionTime: %q}]}", i, labels, stamp(start), spec, status, stamp(since)))
		}
		cores := 0.
		if i < ready {
			cores = u.CPU[0] / float64(ready)
		}
		m.server.Load("kubernetes", fmt.Sprintf("apiVersion: metrics.k8s.io/v1beta1\nkind: PodMetrics\nmetadata: {name: web-%d}\ntimestamp: %q\n"+
			"containers: [{name: a, usage: {cpu: %.0fn, memory: '%.0f'}}]", i, stamp(time.Now()), math.Round(1e9*cores), u.Memory[0]/float64(all)))
	}
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// apply gives the simulated HPA the values of the object. It sees a new minReplicas after a delay.
func (m *mirror) apply(delay time.Duration) {
	id := m.workload.Component
	a := cluster.Autoscaler{Resource: cluster.HPAResource, Object: m.server.Get("horizontalpodautoscalers", "default", "web")}
	least, _ := a.Live()
	before, _, err := m.pods.Bounds(id)
	check(m.t, err)
	if least != before {
		check(m.t, m.pods.SetBoundsAfter(id, least, a.Bounds().Max, delay))
	}
	var target, window int32
	if a.HasTarget() {
		target, _ = a.LiveTarget()
	}
	if a.HasWindow() {
		window, _ = a.LiveWindow()
	}
	check(m.t, m.pods.Tune(id, float64(target)/100, window))
}
