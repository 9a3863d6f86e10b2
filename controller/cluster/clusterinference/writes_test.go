package clusterinference_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterinference"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func writesHPA(method, path string) bool {
	return method == http.MethodPatch && strings.Contains(path, "horizontalpodautoscalers")
}

func (in *installation) published() []schemas.Decision {
	in.t.Helper()
	set, _, err := forecasts.LatestDecisions(context.Background(), in.store)
	if err != nil {
		in.t.Error(err)
	}
	return set.Decisions
}

func TestASlowAutoscalerDoesNotHoldUpTheNextOne(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(steady{})
	second := make(chan struct{})
	arrive := sync.OnceFunc(func() { close(second) })
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		switch {
		case !writesHPA(method, path):
		case strings.HasSuffix(path, "/web"):
			arrive()
		default:
			select {
			case <-second:
			case <-time.After(time.Minute):
				t.Error("the write to web waits for that to api")
			}
		}
		return nil
	}
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(18, 18)
}

// journal is somebody's binder, which leaves every component to the next one. It has no lock.
type journal struct{ calls []string }

func (*journal) Name() string { return "Journal" }

func (j *journal) Bind(_ context.Context, _ *framework.CycleState, c *framework.Candidate, _ *schemas.Decision) *framework.Status {
	j.calls = append(j.calls, "bind "+c.Component.Component)
	return framework.NewStatus(framework.Skip, "", "not mine")
}

func (j *journal) PostBind(_ context.Context, _ *framework.CycleState, c *framework.Candidate, _ *schemas.Decision) {
	j.calls = append(j.calls, "tell "+c.Component.Component)
}

func TestAnotherBinderIsCalledOneByOneAndInOrder(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(steady{})
	in.server.Delete("horizontalpodautoscalers", "default", "api")
	in.server.Delete("horizontalpodautoscalers", "default", "web")
	var j journal
	if err := in.decide(now, &j); err != nil {
		t.Fatal(err)
	}
	if want := []string{"bind api", "tell api", "bind web", "tell web"}; !slices.Equal(j.calls, want) {
		t.Errorf("the calls are %q, want %q", j.calls, want)
	}
}

func TestAFloorThatCouldNotBeWrittenIsPending(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(steady{})
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		if writesHPA(method, path) && strings.HasSuffix(path, "/api") {
			return apierrors.NewServiceUnavailable("a webhook is down")
		}
		return nil
	}
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	for _, d := range in.published() {
		if want := d.Component.Component == "api"; d.Pending != want || d.Applied == want {
			t.Errorf("%s is pending: %t, and applied: %t", d.Component, d.Pending, d.Applied)
		}
	}
}

func TestASlowRunPublishesFirstAndEndsWhenItsFloorsAreWritten(t *testing.T) {
	clusterinference.SetPatience(t, time.Nanosecond)
	in := install(t, "mode: Auto")
	in.measure(steady{})
	var late atomic.Bool
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		if writesHPA(method, path) && slices.ContainsFunc(in.published(), func(d schemas.Decision) bool { return d.Pending }) {
			late.Store(true)
		}
		return nil
	}
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(18, 18)
	if !late.Load() {
		t.Error("no floor was written after it had been published as pending")
	}
}

func TestUnchangedFloorsMakeNoEvents(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(steady{})
	for _, at := range []time.Time{now, now.Add(15 * time.Minute)} {
		if err := in.decide(at); err != nil {
			t.Fatal(err)
		}
	}
	events := slices.DeleteFunc(in.server.Writes(), func(w string) bool { return !strings.Contains(w, "events") })
	if len(events) != 2 {
		t.Errorf("two runs with the same two floors have written %q, want two Events", events)
	}
}

// SelfScalingFloorsNotWritten tells of it. A failed run would say that the floors of all namespaces may expire.
func TestARoleThatLacksAVerbInOneOfSeveralNamespacesFailsNoRun(t *testing.T) {
	in := install(t, "mode: Auto")
	in.scope.Namespaces = []string{"default", "mail"}
	in.measure(steady{})
	in.server.Load("kubectl", `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  namespace: mail
  name: relay
  annotations: {self-scaling.github.io/component: mail/relay/relay, self-scaling.github.io/floor: "5", self-scaling.github.io/user-min-replicas: "2"}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: relay}, minReplicas: 5, maxReplicas: 9}`)
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		if !writesHPA(method, path) || strings.HasSuffix(path, "/web") {
			return nil
		}
		return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New(`User "inference" cannot patch resource "horizontalpodautoscalers"`))
	}
	if err := in.decide(now); err != nil {
		t.Error(err)
	}
	in.wantFloors(2, 18)
}
