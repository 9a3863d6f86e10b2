package events

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// pods gives the Deployment web the pods from one number up to another.
func (w *world) pods(from, to int, status string) {
	for i := from; i < to; i++ {
		w.server.Load("kubernetes", fmt.Sprintf(`apiVersion: v1
kind: Pod
metadata: {name: web-%d, namespace: shop, labels: {app: web}, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: a, controller: true}]}
spec: {containers: [{name: a, resources: {requests: {cpu: 500m, memory: 1Gi}}}]}
status: %s`, i, status))
	}
}

const ready = "{phase: Running, conditions: [{type: Ready, status: 'True'}]}"

func TestARefusedWriteIsAnObstacle(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.forbid(http.MethodPatch, "horizontalpodautoscalers")
	spec := schemas.EventSpec{Duration: schemas.Duration(time.Hour), Replicas: 12}
	if got := obstacles(w.check(spec)); !slices.Equal(got, []string{"web WriteRefused: "}) {
		t.Errorf("the check finds %q, want the refusal of its dry run", got)
	}
	w.create("sale", "start: '2026-11-27T13:00:00Z', duration: 3h, replicas: 20")
	r := NewRunner(w.options)
	for _, after := range []time.Duration{0, time.Second, 50 * time.Minute, time.Hour, time.Hour + time.Second} {
		_, err := w.turn(r, after)
		w.wantObstacle("sale", "WriteRefused", "change freeze until Monday")
		if after >= time.Hour && err == nil {
			t.Error("the task succeeds")
		}
	}
	if text, _ := testutil.CollectAndFormat(r, expfmt.TypeTextPlain, "selfscaling_event_feasible"); !strings.HasSuffix(string(text), "} 0\n") {
		t.Errorf("the metric is %s, want 0", text)
	}
	w.server.Fail = nil
	w.pods(0, 20, ready)
	got, err := w.turn(r, time.Hour+time.Minute)
	if s := w.status("sale"); got != 20 || err != nil || s.Total.Held != 1 || s.Total.Blocked != 0 || s.Workloads[0].MinReplicas != 20 {
		t.Errorf("after the freeze, minReplicas is %d, the error %v, and the status %+v", got, err, s)
	}
}

func TestAWriteThatAdmissionChangesIsAnObstacle(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.server.Admit = func(_, o *unstructured.Unstructured, _ string) {
		if n, _, _ := unstructured.NestedInt64(o.Object, "spec", "minReplicas"); n > 5 {
			check(t, unstructured.SetNestedField(o.Object, int64(5), "spec", "minReplicas"))
		}
	}
	w.create("sale", "duration: 3h, replicas: 20")
	_, _ = w.turn(NewRunner(w.options), 0) // the status has its error
	w.wantObstacle("sale", "WriteRefused", "web")
}

func TestACheckWithoutAControllerSaysThatItTriedNoWrite(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.forbid(http.MethodPatch)
	service := NewService(w.options)
	service.Unprivileged = true
	service.Controller = func(context.Context, schemas.ScalingEvent) (schemas.ScalingEvent, error) {
		return schemas.ScalingEvent{}, schemas.Errorf(schemas.CodeUnavailable, "it does not answer")
	}
	checked, err := service.Check(t.Context(), schemas.ScalingEvent{Namespace: "shop", Name: "sale", Spec: schemas.EventSpec{Duration: schemas.Duration(time.Hour), Replicas: 12}})
	check(t, err)
	if s := checked.Status; s.Total.Blocked != 0 || !strings.Contains(s.Message, "room on nodes") || !strings.Contains(s.Message, "accept the floors") {
		t.Errorf("the check says: %s", s.Message)
	}
}

func TestPodsThatDoNotComeAreAnObstacleWithinAMinute(t *testing.T) {
	unscheduled := fmt.Sprintf("{phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: no zone has the volume, lastTransitionTime: %q}]}", noon.Format(time.RFC3339))
	for _, tt := range []struct {
		reason, message string
		after           time.Duration
		happen          func(*world)
	}{
		{"ReplicaFailure", "exceeded quota: hidden", 10 * time.Second, func(w *world) {
			w.patch(cluster.Deployments, "web", `{"status":{"conditions":[{"type":"ReplicaFailure","status":"True","message":"exceeded quota: hidden"}]}}`)
		}},
		{"PodsPending", "no zone has the volume", 30 * time.Second, func(w *world) { w.pods(4, 10, unscheduled) }},
		{"PodsMissing", "only 4 pods exist", 50 * time.Second, func(*world) {}},
		{"PodsMissing", "Only 4 of its 10 pods are Ready", 3 * time.Minute, func(w *world) { w.pods(4, 10, "{phase: Running}") }},
	} {
		w := newWorld(t, workload("web", auto+", leadTime: 2m", ""))
		w.pods(0, 4, ready)
		w.create("sale", "duration: 1h, replicas: 10")
		w.has(0, 10)
		if got := obstacles(w.status("sale")); got != nil {
			t.Errorf("at once, the obstacles are %q", got)
		}
		tt.happen(w)
		w.has(tt.after, 10)
		w.wantObstacle("sale", tt.reason, tt.message)
		w.pods(4, 10, ready)
		w.has(tt.after+time.Minute, 10)
		if got := obstacles(w.status("sale")); got != nil {
			t.Errorf("with all pods Ready, the obstacles are %q", got)
		}
	}
}

func TestTheCheckAndTheWriterHaveOnePace(t *testing.T) {
	for _, tt := range []struct {
		lastScaled time.Duration // before the event
		times      string
		first      int32
		blocked    bool
	}{{time.Hour, "1.5", 15, false}, {time.Hour, "3", 20, true}, {time.Minute, "1.5", 10, true}} {
		w := newWorld(t, workload("web", auto, "behavior: {scaleUp: {policies: [{type: Percent, value: 100, periodSeconds: 300}]}}"))
		w.scale("web", 10)
		w.pods(0, 30, ready)
		w.patch(cluster.HPAResource, "web", fmt.Sprintf(`{"status":{"desiredReplicas":10,"lastScaleTime":%q}}`, noon.Add(-tt.lastScaled).Format(time.RFC3339)))
		w.create("failover", "duration: 1h, timesCurrent: "+tt.times)
		w.has(0, tt.first)
		w.has(50*time.Second, tt.first)
		if got := obstacles(w.status("failover")); slices.Equal(got, []string{"web ScaleUpPolicy: "}) != tt.blocked {
			t.Errorf("%+v: the obstacles are %q", tt, got)
		}
	}
}

func TestAWorkloadWithFixedReplicasKeepsItsPods(t *testing.T) {
	parts := strings.Split(strings.Replace(workload("web", "mode: Shadow", ""), "labels: {app: web}}", "labels: {app: web, app.kubernetes.io/name: web}}", 1), "---\n")
	w := newWorld(t, parts[0], parts[2])
	w.pods(0, 4, ready)
	w.create("outage", "duration: 1h, keep: true")
	w.create("sale", "duration: 1h, replicas: 9")
	w.at(0)
	if s := w.status("outage"); s.Total.Held != 1 || s.Total.Blocked != 0 {
		t.Errorf("a hold holds %d workloads, with the obstacles %q", s.Total.Held, obstacles(s))
	}
	if s := w.status("sale"); s.Total.Held != 0 || !slices.Equal(obstacles(s), []string{"web NoAutoscaler: "}) {
		t.Errorf("a sale holds %d workloads, with the obstacles %q", s.Total.Held, obstacles(s))
	}
}

func TestAWorkloadWithTwoAutoscalersIsNotHeld(t *testing.T) {
	parts := strings.Split(workload("web", "mode: Auto", ""), "---\n")
	w := newWorld(t, append(parts, strings.Replace(parts[1], "name: web", "name: second", 1))...)
	w.pods(0, 4, ready)
	w.create("outage", "duration: 1h, keep: true")
	w.at(0)
	if s := w.status("outage"); s.Total.Held != 0 || !slices.Equal(obstacles(s), []string{"web NotScalable: "}) {
		t.Errorf("a hold holds %d workloads, with the obstacles %q", s.Total.Held, obstacles(s))
	}
}

func TestTheRampOfAnOrderedStatefulSetBeginsEarlier(t *testing.T) {
	w := newWorld(t, strings.ReplaceAll(workload("web", auto+", leadTime: 2m", ""), "Deployment", "StatefulSet"))
	spec := schemas.EventSpec{Start: "2026-11-27T15:00:00Z", Duration: schemas.Duration(time.Hour), Replicas: 24}
	if s := w.check(spec); s.Start.Sub(s.RampStart) < 20*2*time.Minute || s.Total.Blocked != 0 {
		t.Errorf("the ramp for 20 pods of two minutes begins %s ahead, with the obstacles %q", s.Start.Sub(s.RampStart), obstacles(s))
	}
	spec.Start = "2026-11-27T12:30:00Z"
	if got := obstacles(w.check(spec)); !slices.Equal(got, []string{"web OrderedStart: "}) {
		t.Errorf("half an hour ahead, the obstacles are %q", got)
	}
}

func TestTheCheckWarnsOfWhatTimeDoesNotAllow(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.forecast(noon, 1)
	for _, tt := range []struct {
		start string
		hours time.Duration
		want  string
	}{{"2026-11-27T14:00:00Z", 20, ""}, {"2026-12-05T14:00:00Z", 20, ""}, {"2026-11-27T14:00:00Z", 84, "outlasts the forecast"}, {"2026-11-27T12:01:00Z", 1, "too near"}} {
		s := w.check(schemas.EventSpec{Start: tt.start, Duration: schemas.Duration(tt.hours * time.Hour), Times: 2})
		if got := strings.Join(s.Warnings, " "); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%d hours from %s: the warnings are %q, want %q", tt.hours, tt.start, got, tt.want)
		}
	}
}

func TestTheRemedyForAQuotaHasRoomForThatOfMaxReplicas(t *testing.T) {
	w := newWorld(t, workload("a", auto+", maxReplicas: 2", ""), workload("b", auto, ""),
		"apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team, namespace: shop}\nstatus: {hard: {pods: '20'}, used: {pods: '0'}}")
	w.create("sale", "duration: 1h, replicas: 17")
	w.has(0, 2, 16)
	if got := obstacles(w.status("sale")); len(got) != 2 || !strings.Contains(got[1], `{"pods":"38"}`) {
		t.Errorf("the obstacles are %q, want a quota for twice 17 pods and a tenth to spare", got)
	}
}

func TestAnEventHasNotEndedWhileItsFloorCannotBeRemoved(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "duration: 1h, replicas: 8")
	w.has(0, 8)
	w.forbid(http.MethodPatch, "horizontalpodautoscalers")
	r := NewRunner(w.options)
	got, _ := w.turn(r, time.Hour)
	if s := w.status("sale"); got != 8 || s.Conditions[2].Reason != "FloorsRemain" || s.Conditions[2].Status != "False" || !strings.Contains(s.Message, "still have its floors") {
		t.Errorf("during the freeze, minReplicas is %d and the status %+v", got, s)
	}
	w.server.Fail = nil
	got, err := w.turn(r, time.Hour+time.Minute)
	if s := w.status("sale"); got != 2 || err != nil || s.Conditions[2].Status != "True" || strings.Contains(s.Message, "still have") {
		t.Errorf("after the freeze, minReplicas is %d, the error %v, and the status %+v", got, err, s)
	}
}

func TestTheRemedyForMaxReplicasRaisesAQuotaOnlyIfItsPodsNeedThat(t *testing.T) {
	for hard, want := range map[string]bool{"10": true, "100": false} {
		w := newWorld(t, workload("a", auto+", maxReplicas: 2", ""),
			"apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team, namespace: shop}\nstatus: {hard: {pods: '"+hard+"'}, used: {pods: '0'}}")
		w.create("sale", "duration: 1h, replicas: 17")
		w.has(0, 2)
		if got := obstacles(w.status("sale")); len(got) != 1 || strings.Contains(got[0], `{"pods":"19"}`) != want || strings.Contains(got[0], "resourcequota") != want {
			t.Errorf("under a quota of %s pods, the obstacles are %q", hard, got)
		}
	}
}
