package events

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/internal/eventcluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	stored "github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

var noon = time.Date(2026, 11, 27, 12, 0, 0, 0, time.UTC)

// world is a cluster whose workloads follow their minReplicas. No pod runs in it.
type world struct {
	t       *testing.T
	server  *clustertest.Server
	clock   *clocktesting.FakePassiveClock
	store   *artifact.Store
	client  *cluster.Client
	options Options
	// namespaces are those that the installation watches.
	namespaces []string
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newWorld(t *testing.T, manifests ...string) *world {
	w := &world{t: t, server: clustertest.New(t, clustertest.Kinds()...), clock: clocktesting.NewFakePassiveClock(noon), store: artifact.New(membucket.New(nil), artifact.Options{})}
	w.server.Load("helm", strings.Join(manifests, "\n---\n"))
	client, err := cluster.NewClient(w.server.Config())
	check(t, err)
	client.Installation = "home"
	w.options = Options{Clock: w.clock, Log: slog.New(slog.DiscardHandler), Planner: event.Planner{CoreHour: 1}, Store: func(context.Context) (*artifact.Store, error) { return w.store, nil }}
	w.client = client
	w.watch()
	return w
}

// watch limits the installation to some namespaces, or to none.
func (w *world) watch(namespaces ...string) {
	w.namespaces = namespaces
	w.options.Cluster = eventcluster.New(workloads.NewSource(workloads.Options{Client: w.client, Scope: cluster.Scope{Namespaces: namespaces}, Clock: w.clock, Log: w.options.Log}))
}

var resource = v1alpha1.GroupVersion.WithResource(v1alpha1.EventResource)

// workload returns a workload of four pods in the namespace shop. More is added to the spec of its HPA.
func workload(name, policy, more string) string {
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, namespace: shop, labels: {tier: web}}
spec: {replicas: 4, selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: a, resources: {requests: {cpu: 500m, memory: 1Gi}}}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: %[1]s, namespace: shop}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: %[1]s}, minReplicas: 2, maxReplicas: 30,
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}], %[3]s}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: %[1]s, namespace: shop}
spec: {service: %[1]s, %[2]s}`, name, policy, more)
}

const auto = "mode: Auto"

func (w *world) create(name, spec string) {
	w.server.Load("kubectl", fmt.Sprintf("apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingEvent\nmetadata: {name: %s, namespace: shop, creationTimestamp: %q}\nspec: {selector: {matchLabels: {tier: web}}, %s}",
		name, w.clock.Now().Format(time.RFC3339), spec))
}

func (w *world) patch(resource schema.GroupVersionResource, name, patch string) {
	w.t.Helper()
	_, err := w.client.Dynamic.Resource(resource).Namespace("shop").Patch(w.t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{FieldManager: "other"})
	check(w.t, err)
}

func (w *world) scale(name string, replicas int32) {
	if w.server.Get("deployments", "shop", name) != nil {
		w.patch(cluster.Deployments, name, fmt.Sprintf(`{"spec":{"replicas":%d}}`, replicas))
	}
}

// at takes a turn at a time after noon, with a controller that has just started. It returns the minReplicas of
// all workloads.
func (w *world) at(after time.Duration) (floors []int32) {
	w.t.Helper()
	ctx := w.t.Context()
	w.clock.SetTime(noon.Add(after))
	w.watch(w.namespaces...)
	r := NewRunner(w.options)
	for news := true; news; {
		_, err := r.Turn(ctx, w.clock.Now())
		check(w.t, err)
		news, _ = r.reader.answer(ctx, &r.installation, <-r.reader.asked) // the store may be down
	}
	_, err := bind.Reconcile(ctx, w.client, w.clock.Now(), func(schemas.ComponentID, bool) string { return "" })
	check(w.t, err)
	all, err := w.client.Autoscalers(ctx)
	check(w.t, err)
	for _, a := range all.All() {
		n, _ := a.Live()
		floors = append(floors, n)
		if name := a.Object.GetName(); n > 4 && a.Object.GetNamespace() == "shop" {
			w.scale(name, n)
		}
	}
	return floors
}

func (w *world) has(after time.Duration, want ...int32) {
	w.t.Helper()
	if got := w.at(after); !slices.Equal(got, want) {
		w.t.Errorf("%s after noon, the HPAs have minReplicas %v, want %v", after, got, want)
	}
}

func (w *world) status(name string) schemas.EventStatus {
	return eventcluster.Decode(w.server.Get("scalingevents", "shop", name)).Status
}

func obstacles(s schemas.EventStatus) (out []string) {
	for _, w := range s.Workloads {
		for _, o := range w.Obstacles {
			out = append(out, fmt.Sprintf("%s %s: %s", w.Component, o.Reason, o.Command))
		}
	}
	return out
}

func TestAMultipleOfThePodsDoesNotCompound(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.options.Store = func(context.Context) (*artifact.Store, error) {
		return nil, schemas.Errorf(schemas.CodeUnavailable, "the store is down")
	}
	w.create("failover", "duration: 1h, timesCurrent: 1.5")
	w.has(0, 6)
	w.has(time.Minute, 6)
	w.patch(resource, "failover", `{"status":null}`) // as after a restore from a backup
	w.has(2*time.Minute, 6)
	w.create("again", "duration: 2h, timesCurrent: 1.5")
	w.has(3*time.Minute, 6)
	w.patch(resource, "again", `{"spec":{"timesCurrent":2}}`)
	w.has(4*time.Minute, 8)
	w.server.Delete("scalingevents", "shop", "again")
	w.has(5*time.Minute, 6)
	w.has(time.Hour, 2)
	if got := w.server.Get("horizontalpodautoscalers", "shop", "web").GetAnnotations(); len(got) > 0 {
		t.Errorf("the HPA keeps the annotations %v", got)
	}
}

func TestAKeepHoldsThePodsOfItsBeginning(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("outage", "duration: 1h, keep: true, rampDown: 10m")
	w.has(0, 4)
	w.scale("web", 9)
	w.has(time.Minute, 4)
	w.has(65*time.Minute, 3)
	w.has(70*time.Minute, 2)
}

func TestAStatusThatCannotBeWrittenRaisesNothing(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("failover", "duration: 1h, timesCurrent: 1.5")
	w.server.Fail = func(method, path string) *apierrors.StatusError {
		if method == http.MethodPatch && strings.HasSuffix(path, "/status") {
			return apierrors.NewServiceUnavailable("etcd is slow")
		}
		return nil
	}
	_, err := NewRunner(w.options).Turn(t.Context(), noon)
	if writes := w.server.Writes(); err == nil || slices.ContainsFunc(writes, func(s string) bool { return strings.Contains(s, "autoscalers") }) {
		t.Errorf("the turn ends with %v after %v; want an error and no floor", err, writes)
	}
}

// The default lead time is two minutes, a node takes three, and the hand-over one.
func TestARampEndsInTimeAndSpreadsItsStarts(t *testing.T) {
	var manifests []string
	for i := range 30 {
		manifests = append(manifests, workload(fmt.Sprint("web", i), auto, ""))
	}
	w := newWorld(t, manifests...)
	w.create("sale", "start: '2026-11-27T14:00', timeZone: Europe/Madrid, duration: 1h, replicas: 6")
	w.has(43*time.Minute, slices.Repeat([]int32{2}, 30)...)
	before := int32(30 * 4)
	for minute := 44; minute <= 54; minute++ {
		var pods int32
		for _, n := range w.at(time.Duration(minute) * time.Minute) {
			pods += n
		}
		if pods < before || pods-before > 60/5 {
			t.Errorf("the floors go from %d to %d pods at 12:%d; want at most a fifth of the 60 starts", before, pods, minute)
		}
		before = pods
	}
	if s := w.status("sale"); before != 30*6 || s.Phase != schemas.EventRampingUp || s.Total.AddedCores != 30 || s.Total.Cost < 35 || s.Total.Cost > 36 {
		t.Errorf("six minutes before the start, the floors have %d pods, and the status is %s with %+v; want 180, and 30 cores for 71 minutes", before, s.Phase, s.Total)
	}
}

func TestARampBeginsEarlyUnderASlowScaleUpPolicy(t *testing.T) {
	w := newWorld(t, workload("web", auto, "behavior: {scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 120}]}}"))
	w.pods(0, 24, ready) // so that none is missing
	w.create("sale", "start: '2026-11-27T13:30:00Z', duration: 1h, replicas: 24")
	before := int32(2)
	for minute := 0; minute <= 84; minute += 2 {
		n := w.at(time.Duration(minute) * time.Minute)[0]
		if n > max(before, 4)+1 || minute < 30 && n > 2 {
			t.Fatalf("after %d minutes, the floor goes from %d to %d", minute, before, n)
		}
		before = n
	}
	if s := w.status("sale"); before != 24 || s.Total.Blocked != 0 {
		t.Errorf("at the end of the ramp, the floor is %d, with the obstacles %v; want 24 and none", before, obstacles(s))
	}
}

func TestTheCheckNamesEachObstacleWithItsCommand(t *testing.T) {
	w := newWorld(t, workload("a", "mode: Shadow", ""), strings.Replace(workload("b", auto, ""), "maxReplicas: 30", "maxReplicas: 8", 1), workload("c", auto+", maxReplicas: 9", ""),
		strings.Replace(workload("d", auto, ""), "kind: ScalingPolicy\nmetadata: {", "kind: ScalingPolicy\nmetadata: {annotations: {self-scaling.github.io/paused: 'true'}, ", 1),
		workload("e", auto, "behavior: {scaleUp: {selectPolicy: Disabled}}"), workload("f", auto, ""))
	spec := schemas.EventSpec{Duration: schemas.Duration(time.Hour), Replicas: 10}
	checked, err := NewService(w.options).Check(t.Context(), schemas.ScalingEvent{Namespace: "shop", Name: "sale", Spec: spec})
	check(t, err)
	want := []string{
		"a Mode: ",
		`b MaxReplicas: kubectl patch hpa b --namespace shop --type merge --patch '{"spec":{"maxReplicas":10}}'`,
		"c MaxReplicas: kubectl selfscale manage shop/c/c --max 10", "d Paused: kubectl selfscale resume shop/d", "e ScaleUpPolicy: ",
	}
	if got := obstacles(checked.Status); !slices.Equal(got, want) || len(w.server.Writes()) > 0 {
		t.Errorf("the obstacles are %q after the writes %v, want %q and none", got, w.server.Writes(), want)
	}
	w.create("sale", "duration: 1h, replicas: 10")
	w.has(0, 2, 8, 9, 2, 4, 10)
	checked.Status.Total.Held = 4 // a check holds nothing
	if got := w.status("sale").Total; got != checked.Status.Total {
		t.Errorf("the event has %+v, and its check had %+v", got, checked.Status.Total)
	}
}

func TestWorkloadsAndEventsShareAQuota(t *testing.T) {
	w := newWorld(t, workload("a", auto, ""), workload("b", auto, ""),
		"apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team, namespace: shop}\nstatus: {hard: {requests.cpu: '10'}, used: {requests.cpu: '0'}}")
	w.create("sale", "duration: 1h, replicas: 20")
	w.has(0, 9, 9) // floors leave a tenth
	w.create("more", "duration: 1h, replicas: 25")
	w.has(time.Minute, 9, 9)
	const command = `kubectl patch resourcequota team --namespace shop --type merge --patch '{"spec":{"hard":{"requests.cpu":"28"}}}'`
	if got := obstacles(w.status("more")); len(got) != 2 || got[0] != "a Quota: "+command {
		t.Errorf("the obstacles are %q, want two with %s", got, command)
	}
	w.patch(schema.GroupVersionResource{Version: "v1", Resource: "resourcequotas"}, "team", `{"status":{"hard":{"requests.cpu":"28"}}}`)
	w.has(2*time.Minute, 25, 25)
}

var web = schemas.ComponentID{Namespace: "shop", Service: "web", Component: "web"}

// forecast stores the forecast of a day from a time on. It has one core, and twice that at 20:00.
func (w *world) forecast(from time.Time, scale float64) {
	f := &schemas.Forecast{Component: web, Resource: schemas.CPU, Origin: from, Step: schemas.DefaultStep, Levels: schemas.DefaultLevels(), Forecasters: slices.Repeat([]string{"Test"}, len(schemas.Bands(96)))}
	for i := range 96 {
		cores := scale
		if f.Time(i).Hour() == 20 {
			cores *= 2
		}
		f.Values = append(f.Values, slices.Repeat([]float64{cores}, len(f.Levels))...)
	}
	_, _, err := stored.Write(w.t.Context(), w.store, "test", stored.Set{Run: fmt.Sprint("infer-", from.Unix()), Now: from, DataUntil: from, Forecasts: []*schemas.Forecast{f}}, nil)
	check(w.t, err)
}

func TestAMultipleOfTheForecastIsFixedAndThenJudged(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "start: '2026-11-27T19:30:00Z', duration: 2h, times: 2.5")
	w.create("next-week", "start: '2026-12-04T03:00:00Z', duration: 2h, times: 1.5")
	w.has(0, 2)
	if got := obstacles(w.status("sale")); len(got) != 1 || !strings.HasPrefix(got[0], "web NoForecast") {
		t.Errorf("without a forecast, the obstacles are %q", got)
	}
	w.forecast(noon, 1)
	w.has(time.Minute, 2)
	if sale, later := w.status("sale").Total, w.status("next-week").Total; sale.Planned != 20 || later.Planned != 6 {
		t.Errorf("the events plan %d and %d pods, want 2.5 x 2 cores and 1.5 x 1 core at a quarter of a core each", sale.Planned, later.Planned)
	}
	w.has(7*time.Hour+30*time.Minute, 20)
	w.forecast(noon.Add(8*time.Hour), 3) // which has seen the event
	w.has(8*time.Hour, 20)

	table, set := samples.New(w.store, samples.Options{}), columnar.NewSamples(schemas.DefaultStep)
	for i := range 10 {
		cores := []float64{3, 4.2}[i%2]
		check(t, set.Add(&schemas.Sample{Component: web, Start: noon.Add(7*time.Hour + time.Duration(i)*schemas.DefaultStep), CPU: &schemas.Usage{Mean: cores, Max: cores, Count: 15}}))
	}
	stage := table.Stage("collect")
	check(t, stage.Add(t.Context(), set))
	staged, err := stage.Commit(t.Context())
	check(t, err)
	_, err = table.Merge(t.Context(), staged, noon.Add(10*time.Hour))
	check(t, err)
	w.has(10*time.Hour, 2)
	w.has(11*time.Hour, 2)
	if s := w.status("sale"); s.Phase != schemas.EventEnded || !strings.HasSuffix(s.Message, "The load peaked at 2.1 times the forecast, and the event assumed 2.5.") {
		t.Errorf("afterwards the status is %s: %s", s.Phase, s.Message)
	}
}

func TestThePolicyRemembersADeletedEvent(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	periods := func() []schemas.EventPeriod {
		policies, _, err := w.client.Policies(t.Context())
		check(t, err)
		components, err := w.client.Components(t.Context(), cluster.Scope{})
		check(t, err)
		policy, err := policies.Policy(components[0])
		check(t, err)
		return policy.Events
	}
	w.create("test", "duration: 3h, replicas: 12")
	w.at(0)
	w.server.Delete("scalingevents", "shop", "test")
	w.has(10*time.Minute, 2)
	w.at(time.Hour)
	end := noon.Add(10 * time.Minute)
	if got, want := periods(), (schemas.EventPeriod{Event: "shop/test", From: noon, To: end, Replicas: 12, Raised: noon, Released: end}); len(got) != 1 || got[0] != want {
		t.Errorf("the policy has %+v, want %+v", got, want)
	}
	w.at(36 * 24 * time.Hour)
	if got := w.server.Get("scalingpolicies", "shop", "web").GetAnnotations(); len(got) > 0 {
		t.Errorf("five weeks later, the policy still has %v", got)
	}
}

func TestBadEventsAreRefusedWithTheirCause(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	for want, edit := range map[string]func(*schemas.ScalingEvent){
		"exactly one of":                    func(e *schemas.ScalingEvent) { e.Spec.Keep = true },
		"from 1 to 100, but is 0.5":         func(e *schemas.ScalingEvent) { e.Spec.Replicas, e.Spec.Times = 0, .5 },
		"from 1s to 168h":                   func(e *schemas.ScalingEvent) { e.Spec.Duration *= 200 },
		"lies in the past":                  func(e *schemas.ScalingEvent) { e.Spec.Start = "2026-11-27T11:00Z" },
		"does not say its time zone":        func(e *schemas.ScalingEvent) { e.Spec.Start = "2026-11-28 11:00" },
		`but is "Madrid"`:                   func(e *schemas.ScalingEvent) { e.Spec.TimeZone = "Madrid" },
		"must be a time such as":            func(e *schemas.ScalingEvent) { e.Spec.Start = "2026-02-30T11:00Z" },
		"the selector is not valid":         func(e *schemas.ScalingEvent) { e.Spec.Selector.MatchLabels = map[string]string{"a b": "c"} },
		"matches no workload":               func(e *schemas.ScalingEvent) { e.Spec.Selector.MatchLabels = map[string]string{"app": "web"} },
		"namespace other does not exist":    func(e *schemas.ScalingEvent) { e.Namespace = "other" },
		"cannot select workloads in shop":   func(e *schemas.ScalingEvent) { e.Namespace, e.Spec.Namespaces = "other", []string{"shop"} },
		"not watch the namespace kube-syst": func(e *schemas.ScalingEvent) { e.Namespace, e.Spec.Namespaces = "home", []string{"kube-system"} },
		"namespace paymets does not exist":  func(e *schemas.ScalingEvent) { e.Namespace, e.Spec.Namespaces = "home", []string{"shop", "paymets"} },
		"only lower-case letters":           func(e *schemas.ScalingEvent) { e.Name = "Black Friday" },
	} {
		e := schemas.ScalingEvent{Namespace: "shop", Name: "sale", Spec: schemas.EventSpec{Duration: schemas.Duration(time.Hour), Replicas: 5}}
		edit(&e)
		_, err := NewService(w.options).Create(t.Context(), e)
		if schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	if writes := w.server.Writes(); len(writes) > 0 {
		t.Errorf("refused events have written %v", writes)
	}
}
