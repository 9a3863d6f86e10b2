package bind_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

func (f *fixture) hpa() *cluster.Autoscaler {
	return &cluster.Autoscaler{Resource: cluster.HPAResource, Object: f.server.Get("horizontalpodautoscalers", "default", "web")}
}

// has checks the minimum, the target and the window.
func (f *fixture) has(when, want string) {
	f.t.Helper()
	least, _ := f.hpa().Live()
	window, _ := f.hpa().LiveWindow()
	if got := fmt.Sprint(least, f.utilization(), window); got != want {
		f.t.Errorf("%s, minimum, target and window are %s, want %s", when, got, want)
	}
}

func (f *fixture) uninstall() {
	f.t.Helper()
	if _, err := bind.ReleaseAll(f.t.Context(), f.client); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) autoscalers() *cluster.Autoscalers {
	f.t.Helper()
	scalers, err := f.client.Autoscalers(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	return scalers
}

// tuned returns a cluster in which all three fields are borrowed.
func tuned(t *testing.T, manifest string) *fixture {
	f := start(t, workload("Deployment", both))
	f.client.Installation = "ours"
	f.mustApply("helm", manifest)
	f.target, f.window = .8, 30
	f.mustBind(7, now)
	f.has("at first", "7 80 30")
	return f
}

func TestOnlyAContestedFieldIsGivenUp(t *testing.T) {
	git := strings.NewReplacer("  minReplicas: 2\n", "", "  behavior: {scaleDown: {stabilizationWindowSeconds: 60}}\n", "").Replace(userHPA)
	f := tuned(t, git)
	for range 6 {
		f.mustApply("helm", git)
		f.reconcile(now)
	}
	f.has("after six corrections", "7 60 30")
	if got := f.hpa().Contest(); !strings.Contains(got, "averageUtilization") || strings.Contains(got, "minReplicas") || f.conflict() != "" {
		t.Errorf("the contest is %q and the conflict %q, want only the target named", got, f.conflict())
	}
	f.mustBind(6, now.Add(59*time.Minute))
	f.has("during the truce", "6 60 30")
	f.mustBind(6, now.Add(time.Hour))
	f.has("after the truce", "6 80 30")
	f.uninstall()
	f.has("after an uninstall", "1 60 0")
}

func TestARunKeepsATruce(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	early, err := f.client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	at := f.contest("argocd-controller")
	for _, status := range []*framework.Status{f.write(early, 6, at), f.bind(6, at), f.bind(6, at)} {
		if status.Code() != framework.Rejected {
			t.Errorf("%s %q, want a rejection", status.Code(), status.Message())
		}
	}
	f.has("after three runs", "2 60 60")
}

func TestARenewedFloorDoesNotExpire(t *testing.T) {
	f := tuned(t, userHPA)
	outdated, late := f.autoscalers(), now.Add(time.Hour)
	f.mustBind(6, late)
	if done, err := bind.NewKeeper(f.client).Reconcile(t.Context(), outdated, late, all("")); err != nil || len(done.GivenBack) > 0 {
		t.Errorf("%+v, %v; want nothing given back", done, err)
	}
	f.has("afterwards", "6 80 30")
}

func TestTargetAndWindowNeedAForecast(t *testing.T) {
	for reason, want := range map[schemas.Reason]string{schemas.NothingToGain: "2 80 30", schemas.InsufficientData: "2 60 60"} {
		f := tuned(t, userHPA)
		f.reason = reason
		f.mustBind(2, now)
		f.has("with "+string(reason), want)
	}
}

func TestTuningGoesWithTheLastController(t *testing.T) {
	f := tuned(t, userHPA)
	if n, err := bind.ReleaseTuning(t.Context(), f.client, now); n != 1 || err != nil {
		t.Fatalf("%d, %v; want 1", n, err)
	}
	f.reconcile(now)
	f.has("afterwards", "7 60 60")
}

func TestAnotherMetricChangesNoRecord(t *testing.T) {
	f := tuned(t, userHPA)
	f.mustApply("helm", strings.Replace(manifest("80"), "metrics: [", "metrics: [{type: Resource, resource: {name: memory, target: {type: Utilization, averageUtilization: 90}}}, ", 1))
	f.uninstall()
	f.has("afterwards", "2 60 60")
}

// The annotations and managers are those that the earlier releases leave.
func TestEarlierRecordsAreContinued(t *testing.T) {
	const entry = `{manager: %s, operation: Apply, apiVersion: autoscaling/v2, fieldsType: FieldsV1, fieldsV1: {"f:metadata": {"f:annotations": {"f:@%s": {}}}%s}}`
	for name, tt := range map[string]struct{ marks, managers, target, held string }{
		"format 1": {"", fmt.Sprintf(entry, "self-scaling", "floor", `, "f:spec": {"f:minReplicas": {}}`), "60", "7 60 60"},
		"format 2": {`, @target: "80", @user-target: 60 helm, @stabilization-window: "60", @user-stabilization-window: 300 helm`,
			fmt.Sprintf(entry+", "+entry, "self-scaling", "floor", "", "helm", "user-min-replicas", `, "f:spec": {"f:maxReplicas": {}}`), "80", "7 80 60"},
	} {
		t.Run(name, func(t *testing.T) {
			marked := strings.NewReplacer("minReplicas: 2", "minReplicas: 7", "uid: hpa", `annotations: {@component: default/shop/web, @floor: "7", @user-min-replicas: "2", @expires: "2026-03-09T13:00:00Z"`+tt.marks+"}").Replace(manifest(tt.target))
			spell := strings.NewReplacer("@", "self-scaling.github.io/").Replace
			f := start(t, spell(marked))
			f.server.Load("self-scaling", spell(strings.Replace(marked, "annotations:", "managedFields: ["+tt.managers+"], annotations:", 1)))
			f.reconcile(now)
			f.reconcile(now)
			f.has("after the upgrade", tt.held)
			f.uninstall()
			f.has("after an uninstall", map[string]string{"format 1": "2 60 60", "format 2": "2 60 300"}[name])
		})
	}
}

func TestAnInstallationTouchesOnlyItsOwnRecords(t *testing.T) {
	f := tuned(t, userHPA)
	f.server.Load("kubectl", strings.Replace(userHPA, "uid: hpa", `namespace: kube-x, annotations: {self-scaling.github.io/floor: "2"}`, 1))
	f.client.Installation = "other"
	f.server.Writes()
	f.uninstall()
	f.reconcile(now.Add(2 * time.Hour))
	if status := f.bind(5, now); !strings.Contains(status.Message(), `installation in namespace "ours"`) || len(f.server.Writes()) > 0 {
		t.Errorf("%q, want a rejection and no write", status.Message())
	}
	f.mustBind(5, now.Add(time.Hour)) // that one is gone
	f.client.Installation = ""
	got, err := bind.ListBorrowed(t.Context(), f.client, "default")
	want := []bind.Borrowed{{Namespace: "default", Component: "default/shop/web", Autoscaler: "HorizontalPodAutoscaler/web", Changes: []string{"minReplicas 5 -> 2", "averageUtilization 80 -> 60", "stabilizationWindowSeconds 30 -> 60"}}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	f.uninstall()
	f.has("afterwards", "2 60 60")
}

func TestAPauseKeepsAnAutoscalerOfOurs(t *testing.T) {
	f := start(t, workload("Deployment", both))
	target := func(want int32) {
		t.Helper()
		if got, _ := f.autoscalers().All()[0].LiveTarget(); got != want {
			t.Errorf("the target is %d, want %d", got, want)
		}
	}
	f.target = .8
	f.mustBind(5, now)
	target(80)
	defer target(70)
	for _, want := range []int{1, 0} {
		back, err := bind.Sweep(t.Context(), f.client, now, all(cluster.Paused))
		if got := f.number("horizontalpodautoscalers", "shop-web", "minReplicas"); err != nil || len(back) != want || got != 1 {
			t.Errorf("gave back %v, %v, and minReplicas is %d; want %d and 1", back, err, got, want)
		}
	}
}

func TestAnAutoscalerThatKeepsFailingWaits(t *testing.T) {
	f := tuned(t, userHPA)
	keeper, scalers := bind.NewKeeper(f.client), f.autoscalers()
	f.server.Deny("patch", "horizontalpodautoscalers")
	before := f.server.Requests()
	for range 10 {
		if _, err := keeper.Reconcile(t.Context(), scalers, now, all("the mode is Off")); err == nil {
			t.Fatal("the error is not told")
		}
	}
	if n := f.server.Requests() - before; n != 2 {
		t.Errorf("%d requests, want 2", n)
	}
	f.server.Mend()
	if _, err := keeper.Reconcile(t.Context(), scalers, now.Add(30*time.Second), all("the mode is Off")); err != nil {
		t.Fatal(err)
	}
	f.has("afterwards", "2 60 60")
}

// One call writes at most 2,000 live floors.
func TestTheLargestRisesComeFirst(t *testing.T) {
	f := start(t, workload("Deployment", both)+userHPA)
	f.live = &schemas.Live{MaxReplicas: 8}
	f.mustBind(2, now)
	scalers, floors := f.autoscalers(), map[schemas.ComponentID]schemas.LiveFloor{web: {Replicas: 8}}
	for i := range 2000 {
		o, id := f.hpa().Object, schemas.ComponentID{Namespace: "default", Service: "shop", Component: fmt.Sprint("a", i)}
		marks := o.GetAnnotations()
		marks[cluster.AnnotationComponent], floors[id] = id.String(), schemas.LiveFloor{Replicas: 3}
		o.SetName(id.Component)
		o.SetAnnotations(marks)
		scalers.Add(cluster.HPAResource, o)
	}
	f.server.Fail = func(method, path string) *apierrors.StatusError {
		if method == http.MethodPatch && !strings.HasSuffix(path, "/web") {
			return apierrors.NewNotFound(cluster.HPAResource.GroupResource(), path)
		}
		return nil
	}
	if _, err := bind.SetLiveFloors(t.Context(), f.client, scalers, now, floors); err != nil {
		t.Fatal(err)
	}
	f.has("after one call", "8 60 60")
}

func TestThePauseOfAnAutoscalerHoldsForOurOwn(t *testing.T) {
	f := start(t, workload("Deployment", both))
	f.mustBind(5, now)
	patch := []byte(`{"metadata":{"annotations":{"` + cluster.AnnotationPaused + `":"true"}}}`)
	_, err := f.client.Dynamic.Resource(cluster.HPAResource).Namespace("default").Patch(t.Context(), "shop-web", types.MergePatchType, patch, metav1.PatchOptions{FieldManager: "pause"})
	if err != nil {
		t.Fatal(err)
	}
	f.reconcile(now.Add(time.Second))
	afterPause := f.number("horizontalpodautoscalers", "shop-web", "minReplicas")
	status := f.bind(7, now.Add(15*time.Minute))
	if n := f.number("horizontalpodautoscalers", "shop-web", "minReplicas"); afterPause != 1 || n != 1 || !strings.Contains(status.Message(), "is paused") {
		t.Errorf("the paused HPA has minReplicas %d, and %d after a run that says %q; want 1", afterPause, n, status.Message())
	}
}

// A blue-green switch points the HPA at another workload, which may be in mode Off.
func TestAFloorStaysWithItsWorkload(t *testing.T) {
	for _, admitted := range []bool{false, true} {
		f := tuned(t, userHPA)
		if admitted {
			f.admit()
		}
		underWay, err := f.client.Components(t.Context(), cluster.Scope{})
		if err != nil {
			t.Fatal(err)
		}
		f.mustApply("helm", strings.Replace(userHPA, "kind: Deployment, name: web", "kind: Deployment, name: other", 1))
		f.has("right after the switch", "2 60 60")
		f.reconcile(now.Add(time.Second))
		f.has("after the controller has looked", "2 60 60")
		if status := f.write(underWay, 6, now); status.Code() != framework.Rejected {
			t.Errorf("a run that had read the earlier workload ends with %s, want a rejection", status.Code())
		}
		f.has("after that run", "2 60 60")
	}
}
