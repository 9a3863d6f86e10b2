package events

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/controller/internal/eventcluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// minimum returns the minReplicas of the HPA web in a namespace.
func (w *world) minimum(namespace string) int32 {
	n, _ := (&cluster.Autoscaler{Resource: cluster.HPAResource, Object: w.server.Get("horizontalpodautoscalers", namespace, "web")}).Live()
	return n
}

// turn lets a runner that lives on take a turn, and returns the minReplicas of shop/web.
func (w *world) turn(r *Runner, after time.Duration) (int32, error) {
	w.clock.SetTime(noon.Add(after))
	_, err := r.Turn(w.t.Context(), w.clock.Now())
	return w.minimum("shop"), err
}

// sweep does what the end of a run does, without a controller. It returns the minReplicas of shop/web.
func (w *world) sweep(after time.Duration) int32 {
	w.t.Helper()
	known, err := catalog.Load(w.t.Context(), w.client, cluster.Scope{Namespaces: w.namespaces}, nil, w.options.Log)
	check(w.t, err)
	_, err = bind.Sweep(w.t.Context(), w.client, noon.Add(after), known.GiveBack, w.namespaces...)
	check(w.t, err)
	return w.minimum("shop")
}

// forbid refuses the requests whose method and path have all parts.
func (w *world) forbid(parts ...string) {
	w.server.Fail = func(method, path string) *apierrors.StatusError {
		if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(method+" "+path, part) }) {
			return nil
		}
		return apierrors.NewForbidden(schema.GroupResource{Resource: "things"}, "web", errors.New("change freeze until Monday"))
	}
}

func (w *world) createAtHome(name, spec string) {
	w.server.Load("kubectl", fmt.Sprintf("apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingEvent\nmetadata: {name: %s, namespace: home, creationTimestamp: %q}\nspec: {%s}",
		name, w.clock.Now().Format(time.RFC3339), spec))
}

func (w *world) wantWarning(name, part string) {
	w.t.Helper()
	if s := w.status(name); s.Phase != schemas.EventActive || !strings.Contains(strings.Join(s.Warnings, " "), part) {
		w.t.Errorf("the event is %s with the warnings %q, want Active and one with %q", s.Phase, s.Warnings, part)
	}
}

func (w *world) wantObstacle(name, reason, part string) {
	w.t.Helper()
	s := w.status(name)
	if o := obstacle(&s.Workloads[0], reason); o == nil || !strings.Contains(o.Message, part) || s.Conditions[0].Status != "False" {
		w.t.Errorf("the obstacles are %+v and Feasible is %s, want %s with %q", s.Workloads[0].Obstacles, s.Conditions[0].Status, reason, part)
	}
}

func TestAnyWriterGoesStraightFromOneEventToTheNext(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("long", "duration: 3h, replicas: 5")
	w.create("longer", "duration: 4h, replicas: 3")
	w.create("short", "duration: 1h, replicas: 6")
	w.has(0, 6)
	for i, want := range []int32{6, 5, 5, 3, 2} {
		if got := w.sweep(time.Duration(i) * time.Hour); got != want {
			t.Errorf("after %d hours without a controller, minReplicas is %d, want %d", i, got, want)
		}
	}
}

func TestAHoldTakesOverFromAnEventThatEndsAtItsStart(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 1h, replicas: 12")
	w.create("after", "start: '2026-11-27T13:00:00Z', duration: 1h, keep: true")
	w.has(0, 12)
	w.has(59*time.Minute+30*time.Second, 12)
	if got := w.sweep(time.Hour); got != 12 {
		t.Errorf("at the end of the sale, minReplicas is %d, want 12", got)
	}
}

func TestARunningEventKeepsItsPlanThroughAnInvalidEdit(t *testing.T) {
	for edit, warning := range map[string]string{
		`"timeZone":"Europe/Madird","duration":"5h"`: "Madird", `"rampDown":"8h"`: "rampDown", `"duration":"3 hours"`: "3 hours",
		`"keep":true`: "exactly one", `"namespaces":["bank"]`: "bank", `"selector":{"matchLabels":{"a b":"c"}}`: "selector",
	} {
		w := newWorld(t, workload("web", auto, ""))
		w.create("sale", "duration: 3h, replicas: 8")
		w.has(0, 8)
		w.patch(resource, "sale", `{"spec":{`+edit+`}}`)
		w.has(time.Minute, 8)
		w.has(2*time.Hour, 8)
		w.wantWarning("sale", warning)
		w.has(3*time.Hour, 2)
	}
}

func TestAnEventOfTheLastReleaseKeepsAStartThatIsNowRefused(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "start: '2026-11-27T12:00:00Z', duration: 3h, replicas: 8")
	w.has(0, 8)
	w.patch(resource, "sale", `{"spec":{"timeZone":"Asia/Tokyo"},"status":{"accepted":null}}`)
	w.has(time.Minute, 8)
	w.wantWarning("sale", "Asia/Tokyo")
}

func TestARefusedListEndsNoEvent(t *testing.T) {
	for _, refused := range []string{"scalingevents", "scalingpolicies", "pods", "deployments", "horizontalpodautoscalers", "resourcequotas"} {
		for _, namespaces := range [][]string{nil, {"bank", "shop"}} {
			w := newWorld(t, workload("web", auto, ""))
			w.watch(namespaces...)
			w.create("sale", "duration: 3h, replicas: 20")
			r := NewRunner(w.options)
			_, err := w.turn(r, 0)
			check(t, err)
			w.forbid(http.MethodGet, strings.Repeat("/shop/", len(namespaces)/2), "/"+refused)
			for name, runner := range map[string]*Runner{"the same": r, "a new": NewRunner(w.options)} {
				if got, _ := w.turn(runner, time.Hour); got != 20 {
					t.Errorf("without the %s of %q, %s controller takes minReplicas from 20 to %d", refused, namespaces, name, got)
				}
			}
			if s := w.status("sale"); len(s.Warnings)+len(s.Unchecked) == 0 || len(s.Workloads) != 1 || s.Workloads[0].Floor != 20 {
				t.Errorf("without the %s of %q, the status is %+v, want the plan and a warning", refused, namespaces, s)
			}
			w.server.Fail = nil
			w.has(2*time.Hour, 20)
			if periods := cluster.EventPeriods(policyOf(w, "web"))["web"]; len(periods) != 1 || !periods[0].To.Equal(noon.Add(3*time.Hour)) {
				t.Errorf("after the %s could not be read, the policy has the periods %+v", refused, periods)
			}
		}
	}
}

func policyOf(w *world, name string) *v1alpha1.ScalingPolicy {
	p, err := cluster.DecodePolicy(w.server.Get("scalingpolicies", "shop", name))
	check(w.t, err)
	return p
}

func TestARampGoesOnWhileItsEventCannotBeListed(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 3h, rampUp: 10m, replicas: 20")
	r := NewRunner(w.options)
	_, err := w.turn(r, 0)
	check(t, err)
	w.forbid(http.MethodGet, "/scalingevents")
	if got, _ := w.turn(r, 10*time.Minute); got != 20 {
		t.Errorf("at the end of the ramp, minReplicas is %d, want 20", got)
	}
	w.wantWarning("sale", "last known plan")
	w.server.Delete("scalingevents", "shop", "sale")
	w.server.Fail = nil
	if got, _ := w.turn(r, 11*time.Minute); got != 2 {
		t.Errorf("after the event was seen to be deleted, minReplicas is %d, want 2", got)
	}
}

func TestADeletedNamespaceStopsNoEventElsewhere(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.watch("gone", "shop")
	w.forbid("/namespaces/gone/")
	w.createAtHome("failover", "selector: {}, duration: 1h, timesCurrent: 1.5")
	w.has(0, 6)
	service := NewService(w.options)
	listed, err := service.List(t.Context())
	check(t, err)
	if s := listed[0].Status; !strings.Contains(s.Message, "1 watched namespace that cannot be read") || strings.Contains(s.Message, "gone") {
		t.Errorf("the status says: %s", s.Message)
	}
	w.server.Delete("scalingevents", "home", "failover")
	w.has(time.Minute, 2)
}

func TestAMultipleSurvivesAMissingAutoscaler(t *testing.T) {
	manifests := workload("web", auto, "")
	w := newWorld(t, manifests)
	w.create("failover", "duration: 1h, timesCurrent: 1.5")
	w.has(0, 6)
	w.server.Delete("horizontalpodautoscalers", "shop", "web")
	w.at(time.Minute)
	w.at(2 * time.Minute)
	w.wantObstacle("failover", "NoAutoscaler", "is gone")
	w.server.Load("helm", strings.Split(manifests, "---\n")[1])
	w.has(3*time.Minute, 6)
}

func TestAHoldMultipliesThePodsOfASale(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 4h30m, replicas: 16")
	w.has(0, 16)
	w.has(4*time.Hour, 16)
	w.create("failover", "duration: 1h, timesCurrent: 1.5")
	w.has(4*time.Hour+time.Minute, 24)
	w.create("again", "duration: 2h, timesCurrent: 1.5")
	w.has(4*time.Hour+2*time.Minute, 24)
	w.create("less", "duration: 3h, timesCurrent: 1.1") // which still asks for no fewer pods than run
	w.has(4*time.Hour+3*time.Minute, 24)
	w.has(6*time.Hour+30*time.Minute, 24)
}

func TestNoScaleUpPolicyAndNoFullClusterStopsAHold(t *testing.T) {
	for _, behavior := range []string{"selectPolicy: Disabled", "policies: [{type: Pods, value: 1, periodSeconds: 600}]"} {
		w := newWorld(t, workload("web", auto, "behavior: {scaleUp: {"+behavior+"}}"), waitingPod(""))
		w.scale("web", 9)
		w.create("outage", "duration: 1h, keep: true")
		w.has(0, 9)
		if s := w.status("outage"); s.Total.Held != 1 || s.Total.Blocked != 0 {
			t.Errorf("with %s, %d workloads are held, with the obstacles %q", behavior, s.Total.Held, obstacles(s))
		}
	}
}

// waitingPod has waited for a node for an hour, in the namespace batch.
func waitingPod(spec string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Pod
metadata: {name: job-1, namespace: batch}
spec: {%s containers: [{name: a, resources: {requests: {cpu: 100m, memory: 1Mi}}}]}
status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "0/3 nodes are available: 3 Insufficient cpu.", lastTransitionTime: %q}]}`,
		spec, time.Now().Add(-time.Hour).UTC().Format(time.RFC3339))
}

func TestTheCheckAndTheControllerSeeTheSameRoom(t *testing.T) {
	for pod, want := range map[string]int32{"": 4, "priority: -10,": 12} {
		for _, unrelated := range []bool{false, true} {
			w := newWorld(t, workload("web", auto, ""), waitingPod(pod))
			if unrelated {
				w.createAtHome("next-month", "selector: {matchLabels: {team: other}}, start: '2026-12-24T12:00:00Z', duration: 1h, replicas: 5")
			}
			checked := w.check(schemas.EventSpec{Duration: schemas.Duration(time.Hour), Replicas: 12})
			w.create("sale", "duration: 1h, replicas: 12")
			if got := w.at(0)[0]; got != want || checked.Total.Planned != want {
				t.Errorf("beside a pod with %q, the check says %d and minReplicas is %d, want %d", pod, checked.Total.Planned, got, want)
			}
		}
	}
}

func (w *world) check(spec schemas.EventSpec) schemas.EventStatus {
	w.t.Helper()
	checked, err := NewService(w.options).Check(w.t.Context(), schemas.ScalingEvent{Namespace: "shop", Name: "checked", Spec: spec})
	check(w.t, err)
	return checked.Status
}

func TestAnEventIncludesShadowOnlyForItsOwnFloor(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 3h, replicas: 12")
	w.create("outage", "duration: 1h, replicas: 8, includeShadow: true")
	w.has(0, 12)
	w.patch(v1alpha1.GroupVersionResource, "web", `{"spec":{"mode":"Shadow"}}`)
	if got := w.sweep(time.Minute); got != 8 {
		t.Errorf("after a run in mode Shadow, minReplicas is %d, want 8", got)
	}
	w.has(2*time.Minute, 8)
	for _, stop := range []string{`{"spec":{"mode":"Off"}}`, `{"metadata":{"annotations":{"self-scaling.github.io/paused":"true"}}}`} {
		w.patch(v1alpha1.GroupVersionResource, "web", stop)
		w.has(3*time.Minute, 2)
		w.patch(v1alpha1.GroupVersionResource, "web", `{"spec":{"mode":"Shadow"},"metadata":{"annotations":{"self-scaling.github.io/paused":null}}}`)
		w.has(3*time.Minute, 8)
	}
	if got := w.sweep(time.Hour); got != 2 || len(w.server.Get("horizontalpodautoscalers", "shop", "web").GetAnnotations()) > 0 {
		t.Errorf("afterwards, minReplicas is %d, or annotations stay", got)
	}
}

func TestAPauseOfAllAndReadOnlyWinOverAnEvent(t *testing.T) {
	w := newWorld(t, strings.Split(workload("web", auto, ""), "---\napiVersion: self-scaling")[0]) // without a policy to pause
	w.create("outage", "duration: 1h, replicas: 8, includeShadow: true")
	w.client.ReadOnly = true
	w.has(0, 2)
	w.client.ReadOnly = false
	w.has(time.Minute, 8)
	check(t, w.client.PauseAll(t.Context(), true))
	w.has(2*time.Minute, 2)
	if got := obstacles(w.status("outage")); !slices.Equal(got, []string{"web Paused: kubectl selfscale resume --all"}) {
		t.Errorf("the obstacles are %q", got)
	}
}

func TestAStatusReachesNoOtherNamespace(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""), strings.ReplaceAll(workload("web", auto, ""), "shop", "bank"))
	w.create("sale", "duration: 1h, rampDown: 1h, replicas: 8")
	w.has(0, 2, 8)
	w.patch(resource, "sale", `{"status":{"workloads":[{"namespace":"bank","service":"web","component":"web","floor":30,"since":"2026-11-27T12:00:00Z"}]}}`)
	w.has(time.Hour, 2, 2)
}

func TestAYearOfDailyEventsFitsIntoThePolicyOfALargeGroup(t *testing.T) {
	const workloads = 60
	var manifests []string
	for i := range workloads {
		name := fmt.Sprint("web", i)
		text, _, _ := strings.Cut(workload(name, auto, ""), "---\napiVersion: self-scaling")
		manifests = append(manifests, strings.Replace(text, "template: {metadata: {labels: {", "template: {metadata: {labels: {app.kubernetes.io/part-of: shop, app.kubernetes.io/name: "+name+", ", 1))
	}
	w := newWorld(t, append(manifests, "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop, namespace: shop}\nspec: {service: shop}")...)
	for day := range time.Duration(38) { // periods are kept for five weeks, so later days are alike
		name := noon.Add(day * 24 * time.Hour).Format("sale-2006-01-02")
		w.clock.SetTime(noon.Add(day * 24 * time.Hour))
		w.create(name, "duration: 3h, replicas: 8")
		_, err := NewRunner(w.options).Turn(t.Context(), w.clock.Now())
		check(t, err)
		w.server.Delete("scalingevents", "shop", name)
		check(t, apivalidation.ValidateAnnotationsSize(policyOf(w, "shop").Annotations))
	}
	if got := len(cluster.EventPeriods(policyOf(w, "shop"))["web59"]); got != 36 {
		t.Errorf("the last workload has %d periods, want those of five weeks", got)
	}
}

func TestAnyWriterGoesOnToAnEventThatFollows(t *testing.T) {
	for replicas, want := range map[int]int32{8: 8, 20: 12} {
		w := newWorld(t, workload("web", auto, ""))
		w.create("sale", "duration: 1h, replicas: 12")
		w.create("after", fmt.Sprintf("start: '2026-11-27T13:00:00Z', duration: 1h, replicas: %d", replicas))
		w.create("later", "start: '2026-11-27T15:00:00Z', duration: 1h, replicas: 9")
		w.has(0, 12)
		if got := w.sweep(time.Hour); got != want {
			t.Errorf("without a controller, minReplicas is %d between an event of 12 and one of %d, want %d", got, replicas, want)
		}
		if got := w.sweep(2 * time.Hour); got != 2 {
			t.Errorf("after both events, minReplicas is %d, want 2", got)
		}
	}
}

func TestAnEventThatFollowsKeepsNothingAfterTheFirstIsDeleted(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 1h, replicas: 12")
	w.create("after", "start: '2026-11-27T13:00:00Z', duration: 1h, replicas: 8")
	w.has(0, 12)
	w.server.Delete("scalingevents", "shop", "sale")
	w.has(time.Minute, 2)
}

func TestAnEventWithAnIgnoredEditStaysEnded(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 1h, replicas: 8")
	w.has(0, 8)
	w.patch(resource, "sale", `{"spec":{"timeZone":"Europe/Madird"}}`)
	for _, after := range []time.Duration{time.Hour, 2 * time.Hour, 3 * time.Hour} {
		w.has(after, 2)
		if s := w.status("sale"); s.Phase != schemas.EventEnded || !strings.Contains(strings.Join(s.Warnings, " "), "Madird") {
			t.Errorf("after %s, the event is %s with the warnings %q, want Ended and the mistake", after, s.Phase, s.Warnings)
		}
	}
}

func TestAServerErrorInOneNamespaceStopsNoEventElsewhere(t *testing.T) {
	for _, broken := range []string{"scalingpolicies", "pods", "deployments", "horizontalpodautoscalers", "resourcequotas"} {
		w := newWorld(t, workload("web", auto, ""))
		w.watch("bank", "shop")
		w.create("sale", "duration: 1h, replicas: 8")
		w.server.Fail = func(_, path string) *apierrors.StatusError {
			if strings.HasSuffix(path, "/bank/"+broken) {
				return apierrors.NewInternalError(errors.New("an object cannot be decoded"))
			}
			return nil
		}
		if got, err := w.turn(NewRunner(w.options), 0); got != 8 {
			t.Errorf("without the %s of another namespace, minReplicas is %d, want 8: %v", broken, got, err)
		}
	}
}

func TestAnEditThatSelectsNothingDropsNoFloor(t *testing.T) {
	for edit, warning := range map[string]string{`"selector":{"matchLabels":{"tier":"wbe"}}`: "matches no workload", `"namespaces":["shpo"]`: "shpo"} {
		w := newWorld(t, workload("web", auto, ""))
		change := func(fields string) []string {
			_, err := w.client.Dynamic.Resource(resource).Namespace("home").Patch(t.Context(), "sale", types.MergePatchType, []byte(`{"spec":{`+fields+`}}`), metav1.PatchOptions{})
			check(t, err)
			w.at(w.clock.Since(noon) + time.Minute)
			return eventcluster.Decode(w.server.Get("scalingevents", "home", "sale")).Status.Warnings
		}
		w.createAtHome("sale", "selector: {matchLabels: {tier: web}}, namespaces: [shop], duration: 1h, replicas: 8")
		w.has(0, 8)
		if got := change(edit + `,"duration":"3h"`); !strings.Contains(fmt.Sprint(got), warning) {
			t.Errorf("after %s, the warnings are %q, want one with %q", edit, got, warning)
		}
		w.has(2*time.Hour, 8)
		if got := change(`"selector":{"matchLabels":{"tier":"web"}},"namespaces":["shop"]`); len(got) > 0 {
			t.Errorf("after the correction, the warnings are %q", got)
		}
		w.has(3*time.Hour, 2)
	}
}

func TestAnEditToAForecastThatIsMissingDropsNoFloor(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 3h, replicas: 8")
	w.has(0, 8)
	w.patch(resource, "sale", `{"spec":{"replicas":null,"times":3}}`)
	w.has(time.Minute, 8)
	w.wantObstacle("sale", "NoForecast", "no forecast")
}

func TestAFloorBelowThePodsOfAHoldIsNotHeld(t *testing.T) {
	for _, amount := range []string{"keep: true", "timesCurrent: 2"} {
		w := newWorld(t, workload("web", auto+", maxReplicas: 3", ""))
		w.create("hold", "duration: 1h, "+amount)
		w.has(0, 3)
		if s := w.status("hold"); s.Total.Held != 0 {
			t.Errorf("with %s, a floor of 3 counts as holding 4 pods", amount)
		}
	}
}

func TestAHoldRemembersThePodsOfAPausedWorkloadWhoseAutoscalerIsReplaced(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.scale("web", 9)
	w.create("outage", "duration: 1h, keep: true")
	w.has(0, 9)
	check(t, w.client.PauseAll(t.Context(), true))
	w.has(time.Minute, 2)
	w.server.Delete("horizontalpodautoscalers", "shop", "web")
	w.has(2 * time.Minute)
	w.server.Load("helm", workload("web", auto, ""))
	check(t, w.client.PauseAll(t.Context(), false))
	w.has(3*time.Minute, 9)
}

// The CRD of release 0.3.0 drops the accepted spec from a status.
func TestAnInvalidEditDropsNoFloorIfTheLastSpecIsUnknown(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 3h, replicas: 8")
	w.has(0, 8)
	w.patch(resource, "sale", `{"spec":{"rampDown":"8h"},"status":{"accepted":null}}`)
	w.has(time.Minute, 8)
	w.has(2*time.Hour, 8)
	w.wantWarning("sale", "rampDown")
	w.has(3*time.Hour, 2)
}
