package bind_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"pgregory.net/rapid"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas"
)

var now = time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)

// workload is a Deployment or StatefulSet with one pod. Its requests are YAML.
func workload(kind, requests string) string {
	owner := "apiVersion: apps/v1, kind: StatefulSet, name: web"
	middle := ""
	if kind == "Deployment" {
		owner = "apiVersion: apps/v1, kind: ReplicaSet, name: web-1"
		middle = `
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web-1, uid: rs, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: web, controller: true}]}
spec: {replicas: 2}`
	}
	return fmt.Sprintf(`apiVersion: apps/v1
kind: %s
metadata: {name: web, uid: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web, service: shop, app.kubernetes.io/servicecomponent: web}}
    spec: {containers: [{name: a, resources: {requests: %s}}]}%s
---
apiVersion: v1
kind: Pod
metadata:
  name: web-0
  labels: {app: web, service: shop, app.kubernetes.io/servicecomponent: web}
  ownerReferences: [{%s, uid: x, controller: true}]
spec: {containers: [{name: a, resources: {requests: %s}}]}
status: {phase: Running}
---
`, kind, requests, middle, owner, requests)
}

const both = "{cpu: 250m, memory: 256Mi}"

const userHPA = `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, uid: hpa}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 8
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}}]
  behavior: {scaleDown: {stabilizationWindowSeconds: 60}}
---
`

const scaledObject = `apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: web, uid: so}
spec:
  scaleTargetRef: {name: web}
  minReplicaCount: 1
  maxReplicaCount: 8
  triggers: [{type: cron, metadata: {start: "0 8 * * *"}}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: keda-hpa-web, ownerReferences: [{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, name: web, uid: so, controller: true}]}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 1, maxReplicas: 8}
---
`

func vpa(policy string) string {
	return `apiVersion: autoscaling.k8s.io/v1
kind: VerticalPodAutoscaler
metadata: {name: web}
spec: {targetRef: {apiVersion: apps/v1, kind: Deployment, name: web}` + policy + `}
---
`
}

// fixture is a cluster with one component, shop/web.
type fixture struct {
	t       testing.TB
	server  *clustertest.Server
	client  *cluster.Client
	target  float64        // the target CPU utilization of the decisions, 0 for the user's own
	window  int32          // the stabilization window of the decisions, 0 for the user's own
	floors  []int32        // the floors of the decisions, one every five minutes; none if it stays the same
	reason  schemas.Reason // of the decisions, if it is not FloorRaised
	live    *schemas.Live  // of the decisions
	offPeak int32          // the off-peak minimum of the decisions, for 25 minutes; 0 for none
	daytime int32          // the minReplicas of the policy
}

func start(t testing.TB, documents string) *fixture {
	f := &fixture{t: t, server: clustertest.New(t, clustertest.Kinds()...)}
	f.server.Load("kubectl", documents)
	var err error
	if f.client, err = cluster.NewClient(f.server.Config()); err != nil {
		t.Fatal(err)
	}
	return f
}

// bind makes a run that decides for a floor, and returns how it ended.
func (f *fixture) bind(floor int32, at time.Time) *framework.Status {
	f.t.Helper()
	components, err := f.client.Components(f.t.Context(), cluster.Scope{})
	if err != nil {
		f.t.Fatal(err)
	}
	return f.write(components, floor, at)
}

func (f *fixture) write(components []*cluster.Component, floor int32, at time.Time) *framework.Status {
	f.t.Helper()
	if len(components) != 1 {
		f.t.Fatalf("%d components, want 1", len(components))
	}
	c := components[0]
	policy := c.BasePolicy()
	policy.Mode, policy.CreateHPA, policy.TunedTarget = schemas.Auto, true, f.target
	policy.TunedWindow = f.window
	policy.MinReplicas = max(policy.MinReplicas, f.daytime)
	d := &schemas.Decision{
		Component: c.ID, Time: at, Policy: policy, MinReplicas: floor, MaxReplicas: policy.MaxReplicas,
		Reason: schemas.FloorRaised, Message: "test", Expires: at.Add(time.Hour), Live: f.live,
	}
	if f.offPeak > 0 {
		d.Policy.OffPeakMinReplicas = f.offPeak
		d.OffPeak = &schemas.OffPeak{MinReplicas: f.offPeak, Until: at.Add(25 * time.Minute)}
	}
	if f.reason != "" {
		d.Reason = f.reason
	}
	for i, n := range f.floors {
		if i > 0 && n == f.floors[i-1] {
			continue
		}
		d.Moves = append(d.Moves, schemas.Move{From: at.Add(time.Duration(i) * 5 * time.Minute), MinReplicas: n})
	}
	candidate := &framework.Candidate{Component: c.ID, Now: at, Policy: policy, Requests: c.Requests, Target: c.Target}
	w := bind.NewWriter(f.client, components)
	for _, b := range []framework.BindPlugin{bind.Floor(w), bind.ScaledObject(w), bind.OwnedHPA(w)} {
		if st := b.Bind(f.t.Context(), nil, candidate, d); st.Code() != framework.Skip {
			return st.WithPlugin(b.Name())
		}
	}
	return framework.NewStatus(framework.Skip, "", "no binder")
}

// everything returns all objects as they were given, without what a server adds.
func (f *fixture) everything() map[string]string {
	f.t.Helper()
	out := map[string]string{}
	for _, r := range []string{"deployments", "statefulsets", "horizontalpodautoscalers", "scaledobjects", "verticalpodautoscalers"} {
		for _, name := range []string{"web", "other", "keda-hpa-web", "shop-web"} {
			o := f.server.Get(r, "default", name)
			if o == nil {
				continue
			}
			o.SetManagedFields(nil)
			o.SetResourceVersion("")
			data, err := json.Marshal(o.Object)
			if err != nil {
				f.t.Fatal(err)
			}
			out[r+"/"+name] = string(data)
		}
	}
	return out
}

func (f *fixture) number(resource, name, field string) int64 {
	f.t.Helper()
	o := f.server.Get(resource, "default", name)
	if o == nil {
		return -1
	}
	n, _, _ := unstructured.NestedInt64(o.Object, "spec", field)
	return n
}

// Each case has the objects in the cluster, the effect of a floor on them, and the state after
// an uninstall. That is always the original state, with the present number of replicas.
func TestMatrix(t *testing.T) {
	const other = `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: other}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 1, maxReplicas: 3}
---
`
	for _, tt := range []struct {
		name, cluster string
		// where the floor of 5 ends up, as in "horizontalpodautoscalers/web minReplicas"
		where   string
		binder  string
		code    framework.Code
		reason  schemas.Reason
		message string
	}{
		{name: "no autoscaler: one of ours", cluster: workload("Deployment", both),
			where: "horizontalpodautoscalers/shop-web minReplicas", binder: bind.OwnedHPAName},
		{name: "a StatefulSet: the same", cluster: workload("StatefulSet", both),
			where: "horizontalpodautoscalers/shop-web minReplicas", binder: bind.OwnedHPAName},
		{name: "CPU request only: one of ours, by CPU", cluster: workload("Deployment", "{cpu: 250m}"),
			where: "horizontalpodautoscalers/shop-web minReplicas", binder: bind.OwnedHPAName},
		{name: "no requests: nothing to scale by", cluster: workload("Deployment", "{}"),
			binder: bind.OwnedHPAName, code: framework.Rejected, reason: schemas.NoRequests, message: "must request cpu or memory"},
		{name: "a user's autoscaler: its least number", cluster: workload("Deployment", both) + userHPA,
			where: "horizontalpodautoscalers/web minReplicas", binder: bind.FloorName},
		{name: "a ScaledObject: its least number, not that of the autoscaler under it", cluster: workload("Deployment", both) + scaledObject,
			where: "scaledobjects/web minReplicaCount", binder: bind.ScaledObjectName},
		{name: "a paused ScaledObject: none", cluster: workload("Deployment", both) + strings.Replace(scaledObject, "name: web, uid: so}", `name: web, uid: so, annotations: {autoscaling.keda.sh/paused-replicas: "0"}}`, 1),
			binder: bind.FloorName, code: framework.Rejected, reason: schemas.TargetNotScalable, message: "ScaledObject/web is paused"},
		{name: "two autoscalers: none", cluster: workload("Deployment", both) + userHPA + other,
			binder: bind.FloorName, code: framework.Rejected, reason: schemas.TargetNotScalable,
			message: "Deployment/web is scaled by HorizontalPodAutoscaler/other and HorizontalPodAutoscaler/web"},
		{name: "a ScaledObject and an autoscaler beside it: none", cluster: workload("Deployment", both) + scaledObject + other,
			binder: bind.FloorName, code: framework.Rejected, reason: schemas.TargetNotScalable,
			message: "Deployment/web is scaled by HorizontalPodAutoscaler/other and ScaledObject/web"},
		{name: "a vertical autoscaler of CPU: none", cluster: workload("Deployment", both) + userHPA + vpa(""),
			binder: bind.FloorName, code: framework.Rejected, reason: schemas.TargetNotScalable, message: "VerticalPodAutoscaler/web changes the cpu requests of Deployment/web"},
		{name: "a vertical autoscaler of another resource: a floor", cluster: workload("Deployment", both) + userHPA + vpa(`, resourcePolicy: {containerPolicies: [{containerName: "*", controlledResources: [memory]}]}`),
			where: "horizontalpodautoscalers/web minReplicas", binder: bind.FloorName},
		{name: "a vertical autoscaler that only recommends: a floor", cluster: workload("Deployment", both) + userHPA + vpa(`, updatePolicy: {updateMode: "Off"}`),
			where: "horizontalpodautoscalers/web minReplicas", binder: bind.FloorName},
		{name: "an autoscaler that an operator keeps: a floor",
			cluster: workload("Deployment", both) + strings.Replace(userHPA, "uid: hpa}", "uid: hpa, ownerReferences: [{apiVersion: x/v1, kind: Platform, name: p, uid: p, controller: true}]}", 1),
			binder:  bind.FloorName, where: "horizontalpodautoscalers/web minReplicas"},
		{name: "a canary of Flagger: none",
			cluster: workload("Deployment", both) + userHPA + strings.NewReplacer("name: web", "name: web-primary", "uid: hpa", "ownerReferences: [{apiVersion: flagger.app/v1beta1, kind: Canary, name: c, uid: c, controller: true}]").Replace(userHPA),
			binder:  bind.FloorName, code: framework.Rejected, reason: schemas.TargetNotScalable, message: "Deployment/web-primary gets the floors"},
		{name: "a ScaledObject that may not scale out: none", cluster: workload("Deployment", both) + strings.Replace(scaledObject, "uid: so}", `annotations: {autoscaling.keda.sh/paused-scale-out: "true"}}`, 1),
			binder: bind.FloorName, code: framework.Rejected, reason: schemas.TargetNotScalable, message: "ScaledObject/web is paused"},
		{name: "a ScaledObject that idles: none", cluster: workload("Deployment", both) + strings.Replace(scaledObject, "  triggers:", "  idleReplicaCount: 0\n  triggers:", 1),
			binder: bind.FloorName, code: framework.Rejected, reason: schemas.TargetNotScalable, message: "idleReplicaCount"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, tt.cluster)
			before := f.everything()
			st := f.bind(5, now)
			if st.Code() != tt.code || st.Reason() != tt.reason || !strings.Contains(st.Message(), tt.message) {
				t.Fatalf("install: %s %s %q, want %s %s %q", st.Code(), st.Reason(), st.Message(), tt.code, tt.reason, tt.message)
			}
			if tt.code != framework.Success {
				if diff := cmp.Diff(before, f.everything()); diff != "" {
					t.Errorf("nothing should be written (-want +got):\n%s", diff)
				}
			}
			if tt.code == framework.Success {
				object, field, _ := strings.Cut(tt.where, " ")
				resource, name, _ := strings.Cut(object, "/")
				for _, change := range []int32{5, 7, 4} {
					if st := f.bind(change, now); !st.IsSuccess() {
						t.Fatalf("change to %d: %s", change, st.Message())
					}
					if got := f.number(resource, name, field); got != int64(change) {
						t.Fatalf("%s is %d, want %d", tt.where, got, change)
					}
				}
			}
			if tt.binder == bind.OwnedHPAName { // what an autoscaler does to its workload
				f.server.Load("kube-controller-manager", strings.Replace(tt.cluster, "  replicas: 2", "  replicas: 6", 1))
				for name, object := range f.everything() {
					if _, ok := before[name]; ok {
						before[name] = object
					}
				}
			}
			if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(before, f.everything()); diff != "" {
				t.Errorf("uninstall should leave what install found (-want +got):\n%s", diff)
			}
		})
	}
}

func TestAFloorIsMarkedAndLeavesNoTrace(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	if st := f.bind(5, now); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	want := map[string]string{
		cluster.AnnotationComponent: "default/shop/web", cluster.AnnotationFloor: "5",
		cluster.AnnotationUserMinReplicas: "2", cluster.AnnotationExpires: "2026-03-09T13:00:00Z",
		"self-scaling.github.io/workload": "Deployment/web",
	}
	if diff := cmp.Diff(want, f.server.Get("horizontalpodautoscalers", "default", "web").GetAnnotations()); diff != "" {
		t.Errorf("annotations (-want +got):\n%s", diff)
	}
	if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
		t.Fatal(err)
	}
	for _, entry := range f.server.Get("horizontalpodautoscalers", "default", "web").GetManagedFields() {
		if entry.Manager == cluster.FieldManager {
			t.Errorf("after release, %s still owns %s", entry.Manager, entry.FieldsV1)
		}
	}
}

// If a user deletes an autoscaler to stop scaling, self-scaling creates no new one.
func TestAnAutoscalerThatNobodyAsksForIsNotMade(t *testing.T) {
	f := start(t, workload("Deployment", both))
	components, err := f.client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	c := components[0]
	owned := bind.OwnedHPA(bind.NewWriter(f.client, components))
	for _, tt := range []struct {
		mode   schemas.Mode
		create bool
		code   framework.Code
	}{
		{schemas.Auto, false, framework.Rejected},
		{schemas.Auto, true, framework.Success},
		{schemas.Shadow, false, framework.Success}, // what the floor would be is worth knowing
	} {
		candidate := &framework.Candidate{Component: c.ID, Now: now, Policy: c.BasePolicy(), Requests: c.Requests, Target: c.Target}
		candidate.Policy.Mode, candidate.Policy.CreateHPA = tt.mode, tt.create
		st := owned.(framework.PermitPlugin).Permit(t.Context(), nil, candidate, &schemas.Decision{})
		if st.Code() != tt.code {
			t.Errorf("mode %s, createHPA %t: %s %q, want %s", tt.mode, tt.create, st.Code(), st.Message(), tt.code)
		}
		if st.Code() == framework.Rejected && (st.Reason() != schemas.NoAutoscaler || !strings.Contains(st.Message(), "Deployment/web has no autoscaler") || !strings.Contains(st.Message(), "set createHPA")) {
			t.Errorf("%s %q, want the reason and the remedy", st.Reason(), st.Message())
		}
		if tt.create {
			continue
		}
		if st := owned.Bind(t.Context(), nil, candidate, &schemas.Decision{Component: c.ID, Policy: candidate.Policy, MinReplicas: 5, MaxReplicas: 8}); st.Code() != framework.Skip {
			t.Errorf("%s %q, want it skipped", st.Code(), st.Message())
		}
	}
	if w := f.server.Writes(); len(w) > 0 {
		t.Errorf("wrote %v, want nothing", w)
	}
}

func TestTheUsersBoundsHold(t *testing.T) {
	for _, tt := range []struct {
		name    string
		decided int32
		want    int64
	}{
		{"above the upper one", 50, 8},
		{"at the upper one", 8, 8},
		{"at the lower one", 2, 2},
		{"below the lower one", 1, 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, workload("Deployment", both)+userHPA)
			if st := f.bind(tt.decided, now); !st.IsSuccess() {
				t.Fatal(st.Message())
			}
			if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); got != tt.want {
				t.Errorf("minReplicas %d, want %d", got, tt.want)
			}
		})
	}
}

// Kubernetes disables a HorizontalPodAutoscaler with a floor while its workload has 0 replicas.
// The first request would then start no pod.
func TestAFloorWakesWhatItsAutoscalerHasPutToSleep(t *testing.T) {
	asleep := strings.Replace(workload("Deployment", both), "replicas: 2", "replicas: 0", 1)
	hpa := strings.Replace(userHPA, "minReplicas: 2", "minReplicas: 0", 1)
	scaledToZero := strings.Replace(hpa, "---", `status: {conditions: [{type: ScaledToZero, status: "True"}]}
---`, 1)
	object := strings.Replace(scaledObject, "minReplicaCount: 1", "minReplicaCount: 0", 1)
	for _, tt := range []struct {
		name, cluster, resource, field string
		want                           int64
		message                        string
	}{
		{"KEDA", asleep + object, "scaledobjects", "minReplicaCount", 1, ""},
		{"Kubernetes", asleep + scaledToZero, "horizontalpodautoscalers", "minReplicas", 1, ""},
		{"somebody, or an older Kubernetes", asleep + hpa, "horizontalpodautoscalers", "minReplicas", 0, "Deployment/web has 0 replicas, and a floor would disable HorizontalPodAutoscaler/web"},
		{"nobody", workload("Deployment", both) + hpa, "horizontalpodautoscalers", "minReplicas", 1, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, tt.cluster)
			if st := f.bind(1, now); st.Message() != tt.message {
				t.Errorf("%s: %q, want %q", st.Code(), st.Message(), tt.message)
			}
			if got := f.number(tt.resource, "web", tt.field); got != tt.want {
				t.Errorf("%s %d, want %d", tt.field, got, tt.want)
			}
			if st := f.bind(0, now); !st.IsSuccess() || f.number(tt.resource, "web", tt.field) != 0 {
				t.Errorf("%s: %q, and %s %d; want it to sleep again", st.Code(), st.Message(), tt.field, f.number(tt.resource, "web", tt.field))
			}
		})
	}
}

func TestANumberThatTheUserChangesMeanwhileIsTheirs(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	if st := f.bind(5, now); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	f.server.Load("kubectl", strings.Replace(userHPA, "minReplicas: 2", "minReplicas: 3", 1))
	if st := f.bind(6, now); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); got != 6 {
		t.Fatalf("minReplicas %d, want 6", got)
	}
	if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
		t.Fatal(err)
	}
	if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); got != 3 {
		t.Errorf("minReplicas %d after release, want the user's new 3", got)
	}
}

func TestANumberThatTheUserChangesDuringTheRunIsSeen(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	components, err := f.client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	f.server.Load("kubectl", strings.Replace(userHPA, "minReplicas: 2", "minReplicas: 7", 1))
	if st := f.write(components, 5, now); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); got != 7 {
		t.Errorf("minReplicas %d, want the user's 7: it is above the floor", got)
	}
}

func TestANumberThatTheUserChangesWhileAFloorIsGivenBackStays(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	f.mustBind(5, now)
	patches := 0
	f.server.Fail = func(method, _ string) *apierrors.StatusError {
		if method == http.MethodPatch {
			if patches++; patches == 1 {
				f.server.Load("kubectl", strings.Replace(userHPA, "minReplicas: 2", "minReplicas: 7", 1))
			}
		}
		return nil
	}
	if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
		t.Fatal(err)
	}
	if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); got != 7 {
		t.Errorf("minReplicas %d, want the user's new 7", got)
	}
}

func TestAnUnchangedFloorCostsOneWriteARun(t *testing.T) {
	for _, tt := range []struct {
		name, documents string
		writes          int // of a new expiry
	}{
		{"a user's autoscaler", workload("Deployment", both) + userHPA, 1},
		{"a ScaledObject", workload("Deployment", both) + scaledObject, 1},
		{"one of ours", workload("Deployment", both), 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, tt.documents)
			f.mustBind(5, now)
			f.server.Writes()
			for _, at := range []time.Duration{15, 30, 45} {
				f.mustBind(5, now.Add(at*time.Minute))
				f.mustBind(5, now.Add(at*time.Minute)) // a repeated run writes nothing
				if n := len(f.server.Writes()); n != tt.writes {
					t.Errorf("%d writes after %d minutes, want %d", n, at, tt.writes)
				}
			}
		})
	}
}

func TestAFloorExpiresNoLaterThanItsDecisionSays(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	f.mustBind(5, now.Add(time.Hour)) // by a clock that is ahead
	f.mustBind(5, now)
	o := f.server.Get("horizontalpodautoscalers", "default", "web")
	if got, want := o.GetAnnotations()[cluster.AnnotationExpires], now.Add(time.Hour).Format(time.RFC3339); got != want {
		t.Errorf("the floor expires at %s, want %s", got, want)
	}
}

func TestAnExpiredFloorGoes(t *testing.T) {
	for _, tt := range []struct{ name, documents, object, field string }{
		{"from a user's autoscaler", workload("Deployment", both) + userHPA, "horizontalpodautoscalers/web", "minReplicas"},
		{"from a ScaledObject", workload("Deployment", both) + scaledObject, "scaledobjects/web", "minReplicaCount"},
		{"from one of ours, which stays", workload("Deployment", both), "horizontalpodautoscalers/shop-web", "minReplicas"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, tt.documents)
			resource, name, _ := strings.Cut(tt.object, "/")
			user := f.number(resource, name, tt.field)
			if user < 0 {
				user = 1 // the operator's own, by default
			}
			if st := f.bind(5, now); !st.IsSuccess() {
				t.Fatal(st.Message())
			}
			for _, step := range []struct {
				after    time.Duration
				released int
				want     int64
			}{{59 * time.Minute, 0, 5}, {time.Hour, 1, user}, {2 * time.Hour, 0, user}} {
				back, err := bind.Sweep(t.Context(), f.client, now.Add(step.after), all(""))
				if err != nil || len(back) != step.released {
					t.Errorf("after %s: released %v, %v; want %d", step.after, back, err, step.released)
				}
				if got := f.number(resource, name, tt.field); got != step.want {
					t.Errorf("after %s: %s is %d, want %d", step.after, tt.field, got, step.want)
				}
			}
		})
	}
}

func TestOursMakesRoomForTheUsers(t *testing.T) {
	for name, yield := range map[string]func(f *fixture) error{
		"at the next run": func(f *fixture) error { return f.bind(5, now).Err() },
		"as soon as a look": func(f *fixture) error {
			if done := f.reconcile(now); len(done.Replaced) != 1 || done.Replaced[0].Component != "web" {
				return fmt.Errorf("%v are told to have made room, want web", done.Replaced)
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, workload("Deployment", both))
			if st := f.bind(5, now); !st.IsSuccess() {
				t.Fatal(st.Message())
			}
			f.server.Load("kubectl", userHPA)
			if err := yield(f); err != nil {
				t.Fatal(err)
			}
			if f.server.Get("horizontalpodautoscalers", "default", "shop-web") != nil || f.server.Get("horizontalpodautoscalers", "default", "web") == nil {
				t.Error("want the user's autoscaler alone")
			}
		})
	}
}

func TestAnAutoscalerThatTakesThePlaceOfOursIsNotDeleted(t *testing.T) {
	f := start(t, workload("Deployment", both))
	f.mustBind(5, now)
	f.server.Fail = func(method, _ string) *apierrors.StatusError {
		if method == http.MethodDelete {
			f.server.Delete("horizontalpodautoscalers", "default", "shop-web")
			f.server.Load("kubectl", strings.Replace(userHPA, "name: web, uid: hpa", "name: shop-web, uid: theirs", 1))
		}
		return nil
	}
	_, err := bind.ReleaseAll(t.Context(), f.client)
	if o := f.server.Get("horizontalpodautoscalers", "default", "shop-web"); err == nil || o == nil || o.GetUID() != "theirs" {
		t.Errorf("error %v, autoscaler %v; want the user's to stay, and to be told", err, o)
	}
}

func TestAnAutoscalerOfOursIsWhole(t *testing.T) {
	f := start(t, workload("Deployment", "{cpu: 250m}"))
	if st := f.bind(5, now); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	o := f.server.Get("horizontalpodautoscalers", "default", "shop-web")
	want := map[string]any{
		"scaleTargetRef": map[string]any{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
		"minReplicas":    int64(5), "maxReplicas": int64(10),
		"metrics": []any{map[string]any{"type": "Resource", "resource": map[string]any{
			"name": "cpu", "target": map[string]any{"type": "Utilization", "averageUtilization": int64(70)}}}},
	}
	if diff := cmp.Diff(want, o.Object["spec"]); diff != "" {
		t.Errorf("spec (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: "web", UID: "web"}}, o.GetOwnerReferences()); diff != "" {
		t.Errorf("owner (-want +got):\n%s", diff)
	}
	if o.GetLabels()["app.kubernetes.io/managed-by"] != "self-scaling" || o.GetLabels()["service"] != "shop" {
		t.Errorf("labels are %v", o.GetLabels())
	}
}

// The classic formula has a maxReplicas of its own, which may be below the operator's
// minReplicas.
func TestWhatIsGivenBackInOursIsNotAboveItsMaximum(t *testing.T) {
	f := start(t, workload("Deployment", both))
	components, err := f.client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	c := components[0]
	policy := c.BasePolicy()
	policy.Mode, policy.CreateHPA, policy.MinReplicas, policy.MaxReplicas = schemas.Auto, true, 20, 30
	d := &schemas.Decision{Component: c.ID, Time: now, Policy: policy, MinReplicas: 10, MaxReplicas: 13, Reason: schemas.FloorRaised, Expires: now.Add(time.Hour)}
	candidate := &framework.Candidate{Component: c.ID, Now: now, Policy: policy, Requests: c.Requests, Target: c.Target}
	if st := bind.OwnedHPA(bind.NewWriter(f.client, components)).Bind(t.Context(), nil, candidate, d); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	if _, err := bind.Sweep(t.Context(), f.client, now.Add(time.Hour), all("")); err != nil {
		t.Fatal(err)
	}
	if got := f.number("horizontalpodautoscalers", "shop-web", "minReplicas"); got != 13 {
		t.Errorf("minReplicas %d after the floor, want 13, which is maxReplicas", got)
	}
}

func TestAnAutoscalerOfTheSameNameIsNotTakenOver(t *testing.T) {
	f := start(t, workload("Deployment", both)+strings.NewReplacer("name: web, uid: hpa", "name: shop-web", "name: web}", "name: elsewhere}").Replace(userHPA))
	st := f.bind(5, now)
	if st.Code() != framework.Rejected || !strings.Contains(st.Message(), "HorizontalPodAutoscaler/shop-web already exists") {
		t.Errorf("%s %q, want a rejection", st.Code(), st.Message())
	}
}

func TestAnAutoscalerOfAnotherWorkloadThatSelectsThePodsIsNotMadeAmbiguous(t *testing.T) {
	f := start(t, workload("Deployment", both)+`apiVersion: apps/v1
kind: Deployment
metadata: {name: wide}
spec: {replicas: 1, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}}}
---
`+strings.ReplaceAll(userHPA, "name: web", "name: wide"))
	components, err := f.client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	st := f.write(components[:1], 5, now) // the second is wide
	if st.Code() != framework.Rejected || !strings.Contains(st.Message(), "HorizontalPodAutoscaler/wide of Deployment/wide selects pod web-0 too") {
		t.Errorf("%s %q, want a rejection", st.Code(), st.Message())
	}
}

func TestWhatWeMayNoLongerHoldIsGivenBack(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	before := f.everything()
	if st := f.bind(5, now); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	f.server.Load("kubectl", vpa(""))
	if st := f.bind(5, now); st.Code() != framework.Rejected {
		t.Fatalf("%s, want a rejection", st.Code())
	}
	f.server.Delete("verticalpodautoscalers", "default", "web")
	if diff := cmp.Diff(before, f.everything()); diff != "" {
		t.Errorf("the floor should be gone (-want +got):\n%s", diff)
	}
}

func TestAServerThatRefusesIsAnErrorThatNamesTheObject(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	f.server.Fail = func(method, path string) *apierrors.StatusError {
		if method == http.MethodPatch {
			return apierrors.NewForbidden(cluster.HPAResource.GroupResource(), "web", fmt.Errorf("no"))
		}
		return nil
	}
	st := f.bind(5, now)
	if schemas.CodeOf(st.Err()) != schemas.CodeInvalidConfig || !strings.Contains(st.Message(), "write HorizontalPodAutoscaler/web in default") {
		t.Errorf("%s %q, want an error that names the autoscaler", st.Code(), st.Message())
	}
}

// An uninstall restores the user's last number, regardless of earlier changes to the floor and
// to that number.
func TestReleaseRestoresEveryHistory(t *testing.T) {
	f := start(t, "")
	rapid.Check(t, func(r *rapid.T) {
		keda := rapid.Bool().Draw(r, "keda")
		object, resource, name, field := userHPA, "horizontalpodautoscalers", "web", "minReplicas"
		given := "minReplicas: 2"
		if keda {
			object, _, _ = strings.Cut(scaledObject, "---\n")
			resource, field, given = "scaledobjects", "minReplicaCount", "minReplicaCount: 1"
		}
		f.server.Delete("horizontalpodautoscalers", "default", "web")
		f.server.Delete("scaledobjects", "default", "web")
		f.server.Load("kubectl", workload("Deployment", both)+object)
		for _, action := range rapid.SliceOfN(rapid.SampledFrom([]string{"bind", "user", "expire", "release", "reconcile", "live"}), 1, 8).Draw(r, "actions") {
			at := now.Add(time.Duration(rapid.IntRange(0, 90).Draw(r, "minutes")) * time.Minute)
			switch action {
			case "bind":
				f.window = rapid.SampledFrom([]int32{0, 60, 600}).Draw(r, "window")
				f.target = rapid.SampledFrom([]float64{0, .5, .7, .8}).Draw(r, "target")
				f.live = rapid.SampledFrom([]*schemas.Live{nil, {MaxReplicas: 7}}).Draw(r, "live")
				f.floors = rapid.SliceOfN(rapid.Int32Range(1, 12), 0, 6).Draw(r, "floors")
				if st := f.bind(rapid.Int32Range(1, 12).Draw(r, "floor"), at); !st.IsSuccess() {
					r.Fatal(st.Message())
				}
			case "user":
				// A change to exactly the number of the floor cannot be detected.
				live, number := f.number(resource, name, field), rapid.Int64Range(1, 8).Draw(r, "number")
				if number == live || fmt.Sprint(number) == f.server.Get(resource, "default", name).GetAnnotations()[cluster.AnnotationFloor] {
					continue
				}
				changed := fmt.Sprintf("%s: %d", field, number)
				object = strings.Replace(object, given, changed, 1)
				given = changed
				annotations, _ := json.Marshal(f.server.Get(resource, "default", name).GetAnnotations()) // as kubectl apply: what we added stays
				f.server.Load("kubectl", strings.Replace(object, "name: web, uid:", "name: web, annotations: "+string(annotations)+", uid:", 1))
			case "live":
				f.setLive(rapid.Int32Range(0, 12).Draw(r, "live floor"), at)
			case "expire":
				if _, err := bind.Sweep(t.Context(), f.client, at, all("")); err != nil {
					r.Fatal(err)
				}
			case "reconcile":
				if _, err := bind.Reconcile(t.Context(), f.client, at, all("")); err != nil {
					r.Fatal(err)
				}
			case "release":
				if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
					r.Fatal(err)
				}
			}
		}
		if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
			r.Fatal(err)
		}
		got := f.everything()
		f.server.Delete(resource, "default", name)
		f.server.Load("kubectl", object)
		if diff := cmp.Diff(f.everything(), got); diff != "" {
			r.Fatalf("after release (-want +got):\n%s", diff)
		}
	})
}

// all returns a reason for every component, or none.
func all(why string) bind.GiveBack {
	return func(schemas.ComponentID, bool) string { return why }
}

func TestSweepGivesBackWhatNobodyHolds(t *testing.T) {
	for _, tt := range []struct {
		name, documents, why string
		after                time.Duration
		want                 string
	}{
		{"nothing, while the floor holds", workload("Deployment", both) + userHPA, "", 59 * time.Minute, ""},
		{"a floor that has expired", workload("Deployment", both) + userHPA, "", time.Hour, "default/shop/web HorizontalPodAutoscaler/web 5 2: it has expired"},
		{"a floor that may not be any more", workload("Deployment", both) + userHPA, "the mode is Off", 0, "default/shop/web HorizontalPodAutoscaler/web 5 2: the mode is Off"},
		{"that of a ScaledObject", workload("Deployment", both) + scaledObject, "the mode is Off", 0, "default/shop/web ScaledObject/web 5 1: the mode is Off"},
		{"one of ours that has expired, which stays", workload("Deployment", both), "", time.Hour, "default/shop/web HorizontalPodAutoscaler/shop-web 5 1: it has expired"},
		{"one of ours, whole", workload("Deployment", both), "the mode is Shadow", 0, "default/shop/web HorizontalPodAutoscaler/shop-web 5 none: the mode is Shadow"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, tt.documents)
			before := f.everything()
			if st := f.bind(5, now); !st.IsSuccess() {
				t.Fatal(st.Message())
			}
			back, err := bind.Sweep(t.Context(), f.client, now.Add(tt.after), all(tt.why))
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			for _, b := range back {
				after := "none"
				if b.After != nil {
					after = fmt.Sprint(*b.After)
				}
				got += fmt.Sprintf("%s %s %d %s: %s", b.Component, b.Autoscaler, *b.Before, after, b.Why)
			}
			if got != tt.want {
				t.Errorf("gave back %q, want %q", got, tt.want)
			}
			if diff := cmp.Diff(before, f.everything()); tt.why != "" && diff != "" {
				t.Errorf("afterwards all should be as before (-want +got):\n%s", diff)
			}
			f.server.Writes()
			if _, err := bind.Sweep(t.Context(), f.client, now.Add(tt.after), all(tt.why)); err != nil || len(f.server.Writes()) != 0 {
				t.Errorf("a second sweep wrote something, %v", err)
			}
		})
	}
}

func TestAnAnnotationSpeaksForNoOtherNamespace(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	if st := f.bind(5, now); !st.IsSuccess() {
		t.Fatal(st.Message())
	}
	forged := f.server.Get("horizontalpodautoscalers", "default", "web")
	forged.SetAnnotations(map[string]string{cluster.AnnotationComponent: "victim/shop/web", cluster.AnnotationFloor: "5",
		cluster.AnnotationUserMinReplicas: "2", cluster.AnnotationExpires: now.Add(time.Hour).Format(time.RFC3339)})
	data, err := json.Marshal(forged.Object)
	if err != nil {
		t.Fatal(err)
	}
	f.server.Load("kubectl", string(data))
	back, err := bind.Sweep(t.Context(), f.client, now, func(id schemas.ComponentID, _ bool) string {
		t.Errorf("the floor in the namespace default is taken for that of %s", id)
		return ""
	})
	if err != nil || len(back) != 1 || back[0].Component != (schemas.ComponentID{}) {
		t.Errorf("gave back %+v, %v; want one floor of no known component", back, err)
	}
}

func TestAnUninstallReleasesSeveralFloorsAtATime(t *testing.T) {
	f := start(t, "")
	for _, name := range []string{"a", "b"} {
		f.server.Load("kubectl", strings.Replace(userHPA, "name: web", `annotations: {self-scaling.github.io/floor: "2"}, name: `+name, 1))
	}
	var waiting sync.WaitGroup
	waiting.Add(2)
	var first sync.Map
	f.server.Fail = func(method, path string) *apierrors.StatusError {
		if _, known := first.LoadOrStore(path, true); method == http.MethodPatch && !known {
			waiting.Done()
			waiting.Wait() // for the other one
		}
		return nil
	}
	if n, err := bind.ReleaseAll(t.Context(), f.client); n != 2 || err != nil {
		t.Errorf("released %d, %v; want 2", n, err)
	}
}

func TestSweepLeavesWhatBearsNoMarkOfOurs(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	f.server.Writes()
	back, err := bind.Sweep(t.Context(), f.client, now, all("the mode is Off"))
	if writes := f.server.Writes(); err != nil || len(back) != 0 || len(writes) != 0 {
		t.Errorf("gave back %v, %v, and wrote %v; want nothing", back, err, writes)
	}
}

func TestSweepGoesOnAfterAnError(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA+strings.ReplaceAll(userHPA, "name: web", "name: other"))
	marked := `{self-scaling.github.io/component: default/shop/%[1]s, self-scaling.github.io/floor: "2", self-scaling.github.io/user-min-replicas: "1"}`
	for _, name := range []string{"other", "web"} {
		f.server.Load("self-scaling", strings.Replace(strings.ReplaceAll(userHPA, "name: web", "name: "+name), "uid: hpa}", "annotations: "+fmt.Sprintf(marked, name)+"}", 1))
	}
	f.server.Fail = func(method, path string) *apierrors.StatusError {
		if method == http.MethodPatch && strings.HasSuffix(path, "/other") {
			return apierrors.NewInternalError(fmt.Errorf("a webhook does not answer"))
		}
		return nil
	}
	back, err := bind.Sweep(t.Context(), f.client, now, all("the mode is Off"))
	if schemas.CodeOf(err) != schemas.CodeUnavailable || !strings.Contains(err.Error(), "HorizontalPodAutoscaler/other in default") || len(back) != 1 || back[0].Component.Component != "web" {
		t.Errorf("gave back %v, %v; want web, and an error about other", back, err)
	}
}
