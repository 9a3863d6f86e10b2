package api_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/workflows"
	"github.com/self-scaling/self-scaling/workflows/local"
)

func TestASummarySaysWhyThereIsNoData(t *testing.T) {
	w := apitest.New(t, []schemas.ComponentID{apitest.Shop("web")})
	w.Step(workflows.CollectorJob, func(context.Context, local.Args) error {
		return schemas.Errorf(schemas.CodeInvalidConfig, "metrics.k8s.io does not answer")
	})
	if _, err := w.Submitter.Submit(t.Context(), workflows.Request{Pipeline: "collect", RunID: "first", Parameters: map[string]string{"now": "2026-03-09T12:00:00Z"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Submitter.Wait(t.Context(), "first"); err != nil {
		t.Fatal(err)
	}
	s := read[wire.Summary](t, w, "/v1/summary")
	if s.Healthy || len(s.Problems) != 1 || !strings.HasPrefix(s.Problems[0], "No usage has been measured yet.") || !strings.Contains(s.Problems[0], "metrics.k8s.io does not answer") {
		t.Errorf("it is healthy: %t, with the problems %q", s.Healthy, s.Problems)
	}
}

func TestASummaryNoticesOldDataAndASilentStore(t *testing.T) {
	ids := []schemas.ComponentID{apitest.Shop("web")}
	w := apitest.New(t, ids)
	w.Fill(t, ids, 2, 1)
	if s := read[wire.Summary](t, w, "/v1/summary"); !s.Healthy || s.Total.Workloads != 1 {
		t.Fatalf("a fresh installation has the summary %+v", s)
	}
	w.Clock.SetTime(apitest.Now.Add(3 * time.Hour))
	w.Bucket.Down(true)
	if w.Server.Refresh(t.Context()) == nil {
		t.Fatal("the store answers")
	}
	s := read[wire.Summary](t, w, "/v1/summary")
	if got := strings.Join(s.Problems, "\n"); s.Healthy || !strings.Contains(got, "The store has not answered since") || !strings.Contains(got, "No usage has been measured since 2026-03-09 12:00 UTC") {
		t.Errorf("it is healthy: %t, with the problems\n%s", s.Healthy, got)
	}
}

func TestASummaryAndAListAgreeOnWhatNeedsAttention(t *testing.T) {
	w, _ := raised(t, func(d *schemas.Decision) { d.Shortage = &schemas.Shortage{Replicas: 14, Allowed: 10, From: d.Time} })
	s, listed := read[wire.Summary](t, w, "/v1/summary"), read[wire.ComponentList](t, w, "/v1/components?state=attention").Items
	if len(s.Attention) != 1 || len(listed) != 1 || s.Attention[0].Reason != "MaxReplicasTooLow" || listed[0].Attention != "MaxReplicasTooLow" || s.Namespaces[0].Attention != 1 {
		t.Errorf("the summary is %+v, and the list %+v", s, listed)
	}
	if other := read[wire.Summary](t, w, "/v1/summary?namespace=other"); other.Total.Workloads != 0 || len(other.Attention) != 0 {
		t.Errorf("another namespace has the summary %+v", other)
	}
}

func TestAStoreThatHasLostItsDataIsAProblem(t *testing.T) {
	ids := []schemas.ComponentID{apitest.Shop("web")}
	w := apitest.New(t, ids)
	w.Fill(t, ids, 2, 1)
	var keys []string
	if err := w.Bucket.List(t.Context(), "", func(o artifact.ObjectInfo) bool { keys = append(keys, o.Key); return true }); err != nil {
		t.Fatal(err)
	}
	for _, key := range keys {
		if err := w.Bucket.Delete(t.Context(), key); err != nil {
			t.Fatal(err)
		}
	}
	if s := read[wire.Summary](t, w, "/v1/summary"); s.Healthy || !strings.Contains(strings.Join(s.Problems, " "), "The store no longer has") {
		t.Errorf("it is healthy: %t, with the problems %q", s.Healthy, s.Problems)
	}
}

// A failure counts for everybody, but its text may name other namespaces.
func TestATeamLearnsOfAFailureWithoutItsText(t *testing.T) {
	failure := schemas.Errorf(schemas.CodeInvalidConfig, "a-secret does not answer")
	for name, fail := range map[string]func(*apitest.World, *error){
		"a reading": func(_ *apitest.World, reading *error) { *reading = failure },
		"a run": func(w *apitest.World, _ *error) {
			w.Step(workflows.CollectorJob, func(context.Context, local.Args) error { return failure })
			if _, err := w.Submitter.Submit(t.Context(), workflows.Request{Pipeline: "collect", RunID: "first", Parameters: map[string]string{"now": "2026-03-09T12:00:00Z"}}); err != nil {
				t.Fatal(err)
			}
			if _, err := w.Submitter.Wait(t.Context(), "first"); err != nil {
				t.Fatal(err)
			}
		},
	} {
		var reading error
		ids := []schemas.ComponentID{apitest.Shop("web")}
		w := apitest.New(t, ids, func(c *api.Config) {
			c.Access = access.NewCache(roleBindings{}, c.Clock)
			c.Measuring = func() error { return reading }
		})
		w.Fill(t, ids, 2, 1)
		fail(w, &reading)
		for user, told := range map[string]bool{"admin": true, "team": false} {
			got := do(t, w, call{method: "GET", path: "/v1/summary"}.with(user))
			if !strings.Contains(got.body, `"healthy":false`) || strings.Contains(got.body, "a-secret") != told {
				t.Errorf("after %s has failed, %s gets %s", name, user, got.body)
			}
		}
	}
}

// pausedServices is paused, and its autoscalers still have their floors.
type pausedServices struct{ pausableServices }

func (pausedServices) AllPaused() bool { return true }

func TestAPauseThatHasNotReachedTheAutoscalersIsAProblem(t *testing.T) {
	ids := []schemas.ComponentID{{Namespace: "a-secret", Service: "shop", Component: "web"}, apitest.Shop("web")}
	w := apitest.New(t, ids, func(c *api.Config) {
		c.Access = access.NewCache(roleBindings{}, c.Clock)
		c.Services = pausedServices{pausableServices{c.Services.(*apitest.Services)}}
	})
	w.Fill(t, ids, 2, 1)
	for user, want := range map[string]string{"admin": "2 autoscalers, such as HorizontalPodAutoscaler/web in a-secret", "team": "1 autoscaler, such as HorizontalPodAutoscaler/web in prod"} {
		got := do(t, w, call{method: "GET", path: "/v1/summary"}.with(user))
		if !strings.Contains(got.body, `"healthy":false`) || !strings.Contains(got.body, "The pause has not yet restored "+want) {
			t.Errorf("%s gets %s", user, got.body)
		}
		if named := strings.Contains(got.body, "may not be read: a-secret"); named != (user == "admin") {
			t.Errorf("only the admin must learn of the namespace that was not read, but %s gets %s", user, got.body)
		}
	}
}

func TestAMissingMetricsAPIIsAProblemBeforeTheFirstWorkload(t *testing.T) {
	w := apitest.New(t, nil, func(c *api.Config) {
		c.Measuring = func() error { return schemas.Errorf(schemas.CodeInvalidConfig, "metrics.k8s.io does not answer") }
	})
	if s := read[wire.Summary](t, w, "/v1/summary"); s.Healthy || !strings.Contains(strings.Join(s.Problems, " "), "metrics.k8s.io does not answer") {
		t.Errorf("it is healthy: %t, with the problems %q", s.Healthy, s.Problems)
	}
}
