package clusterinference_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterinference"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/usage"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

var now = time.Date(2026, 3, 16, 8, 0, 0, 0, time.UTC)

// steady is a source in which shop/web and shop/api have always used six cores.
type steady struct{}

func (steady) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	for _, name := range []string{"api", "web"} {
		for at := from; at.Before(to); at = at.Add(step) {
			id := schemas.ComponentID{Namespace: "default", Service: "shop", Component: name}
			if err := add(&schemas.Sample{Component: id, Start: at, CPU: &schemas.Usage{Mean: 6, Max: 6, Count: 15}}); err != nil {
				return err
			}
		}
	}
	return nil
}

// installation is a cluster with shop/web and shop/api, whose pods request half a core,
// and an empty store.
type installation struct {
	t      *testing.T
	server *clustertest.Server
	store  *artifact.Store
	// profile is another name for the default profile, as a file of one's own gives it.
	profile string
	scope   cluster.Scope
}

func install(t *testing.T, policy string) *installation {
	in := &installation{t: t, server: clustertest.New(t, clustertest.Kinds()...), store: artifact.New(membucket.New(nil), artifact.Options{})}
	for _, name := range []string{"api", "web"} {
		in.server.Load("kubectl", strings.ReplaceAll(`apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, uid: uid-NAME}
spec:
  replicas: 2
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME, service: shop, app.kubernetes.io/servicecomponent: NAME}}
    spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: NAME}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}, minReplicas: 2, maxReplicas: 30}
`, "NAME", name))
	}
	in.apply(policy)
	return in
}

// apply sets the spec of the service's policy, which is YAML.
func (in *installation) apply(policy string) {
	in.server.Load("kubectl", "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop}\nspec: {service: shop, maxReplicas: 30, "+policy+"}\n")
}

func (in *installation) env(run string, at time.Time) jobs.Env {
	return jobs.Env{Store: in.store, Log: slog.New(slog.DiscardHandler), Run: run, Now: at, Version: "test"}
}

// measure collects four days of samples.
func (in *installation) measure(from schemas.UsageSource) {
	in.t.Helper()
	if err := collector.New(from, collector.Options{Backfill: 4 * 24 * time.Hour})(in.t.Context(), in.env("collect", now)); err != nil {
		in.t.Fatal(err)
	}
}

func (in *installation) decide(at time.Time, own ...framework.Plugin) error {
	in.t.Helper()
	client, err := cluster.NewClient(in.server.Config())
	if err != nil {
		in.t.Fatal(err)
	}
	profile, err := plugins.Profile(plugins.DefaultProfile)
	if err != nil {
		in.t.Fatal(err)
	}
	profile.Name = cmp.Or(in.profile, profile.Name)
	return clusterinference.New(clusterinference.Options{Client: client, Scope: in.scope, Profile: profile, Named: plugins.Profile, Own: own})(in.t.Context(), in.env("infer-"+at.Format("1504"), at))
}

// wantFloors compares the minReplicas of the users' autoscalers.
func (in *installation) wantFloors(api, web int64) {
	in.t.Helper()
	for name, want := range map[string]int64{"api": api, "web": web} {
		if got, _, _ := unstructured.NestedInt64(in.server.Get("horizontalpodautoscalers", "default", name).Object, "spec", "minReplicas"); got != want {
			in.t.Errorf("minReplicas of %s is %d, want %d", name, got, want)
		}
	}
}

func TestFloorsFollowThePolicy(t *testing.T) {
	in := install(t, "mode: Auto, components: [{name: api, profile: classic}]")
	in.measure(steady{})
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(10, 18) // the classic formula ends at 10; six cores at 70 % of half a core are 18 pods

	in.apply("mode: Auto, components: [{name: web, mode: Off}, {name: api, profile: misspelt}]")
	if err := in.decide(now.Add(15 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(10, 2) // a floor stays until it expires where nobody knows what is wanted
	set, _, err := forecasts.Latest(t.Context(), in.store)
	if err != nil || len(set.Decisions) != 2 {
		t.Fatalf("%d decisions, %v; want 2", len(set.Decisions), err)
	}
	for i, want := range []schemas.Reason{schemas.InvalidPolicy, schemas.NotManaged} {
		if d := set.Decisions[i]; d.Reason != want {
			t.Errorf("decision about %s: %s (%s), want %s", d.Component, d.Reason, d.Message, want)
		}
	}
}

// daily is a source in which shop/web and shop/api use one core, and six from half past eight on.
type daily struct{}

func (daily) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	for _, name := range []string{"api", "web"} {
		for at := from; at.Before(to); at = at.Add(step) {
			cores := 1.
			if at.Hour() > 8 || at.Hour() == 8 && at.Minute() >= 30 {
				cores = 6
			}
			id := schemas.ComponentID{Namespace: "default", Service: "shop", Component: name}
			if err := add(&schemas.Sample{Component: id, Start: at, CPU: &schemas.Usage{Mean: cores, Max: cores, Count: 15}}); err != nil {
				return err
			}
		}
	}
	return nil
}

// A floor rises between two runs if the controller has shown that it lives. Otherwise it must be
// enough until the next run.
func TestAFloorWaitsForItsTimeIfTheControllerLives(t *testing.T) {
	for name, tt := range map[string]struct {
		published string // the time of the decisions that the controller has published
		want      int64
		next      string
	}{
		"it lives":                          {"2026-03-16T08:03:00Z", 3, "3, 18 from 2026-03-16T08:23:00Z"},
		"it has not published the last run": {"2026-03-16T07:48:00Z", 18, ""},
		"it has never published anything":   {"", 18, ""},
	} {
		t.Run(name, func(t *testing.T) {
			in := install(t, "mode: Auto")
			in.measure(daily{})
			if err := in.decide(now.Add(3 * time.Minute)); err != nil {
				t.Fatal(err)
			}
			in.wantFloors(3, 3)
			if tt.published != "" {
				in.server.Load("kubectl", "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop}\nspec: {service: shop, maxReplicas: 30, mode: Auto}\nstatus: {movesFloors: true, lastForecast: '"+tt.published+"'}\n")
			}
			if err := in.decide(now.Add(18 * time.Minute)); err != nil {
				t.Fatal(err)
			}
			in.wantFloors(tt.want, tt.want)
			if got := in.server.Get("horizontalpodautoscalers", "default", "web").GetAnnotations()[cluster.AnnotationDecided]; got != tt.next {
				t.Errorf("the next floors are %q, want %q", got, tt.next)
			}
		})
	}
}

// busy is what an installation reads of its autoscalers. That of web scales on the requests
// a second, which rise from 180 to 880 at eight every morning.
type busy struct{ *installation }

func (in busy) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	client, err := cluster.NewClient(in.server.Config())
	if err != nil {
		return err
	}
	clock := clocktesting.NewFakeClock(from)
	sampler := usage.New(client, usage.Options{Clock: clock})
	for at := from; at.Before(to); at = at.Add(step) {
		clock.SetTime(at)
		each := 90
		if at.Hour() >= 8 && at.Hour() < 20 {
			each = 440
		}
		in.server.Load("kubectl", fmt.Sprintf(`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 30
  metrics: [{type: Pods, pods: {metric: {name: http_requests}, target: {type: AverageValue, averageValue: 100}}}]
status: {currentReplicas: 2, currentMetrics: [{type: Pods, pods: {metric: {name: http_requests}, current: {averageValue: %d}}}]}
`, each))
		if _, err := sampler.Read(ctx); err != nil {
			return err
		}
		if err := sampler.Samples(ctx, at, at.Add(step), step, add); err != nil {
			return err
		}
	}
	return nil
}

func TestAFloorIsThereBeforeTheRequestsRise(t *testing.T) {
	in := install(t, "mode: Auto")
	for _, name := range []string{"web-a", "web-b"} {
		in.server.Load("kubectl", `apiVersion: v1
kind: Pod
metadata:
  name: `+name+`
  labels: {app: web, service: shop, app.kubernetes.io/servicecomponent: web}
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: uid-web, controller: true}]
spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
`)
	}
	in.measure(busy{in})
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(2, 9)
	set, _, err := forecasts.Latest(t.Context(), in.store)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range set.Decisions {
		if d.Component.Component == "web" && !(strings.Contains(d.Message, "http_requests is forecast to reach 880 ") && strings.Contains(d.Message, "needs 9 replicas if each serves 100")) {
			t.Errorf("decision about %s: %s", d.Component, d.Message)
		}
	}
}

func TestAPolicyMayNameTheProfileThatDecidesForAll(t *testing.T) {
	in := install(t, "mode: Auto, profile: mine")
	in.profile = "mine"
	in.measure(steady{})
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(18, 18)
}

func TestAFloorThatIsRefusedIsAnErrorAndTheOthersAreWritten(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(steady{})
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		if method == http.MethodPatch && strings.HasSuffix(path, "/api") {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "horizontalpodautoscalers"}, "api", errors.New(`User "inference" cannot patch resource "horizontalpodautoscalers"`))
		}
		return nil
	}
	err := in.decide(now)
	if schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), "1 of the floors could not be written: write HorizontalPodAutoscaler/api in default") {
		t.Errorf("error %v, want one of the configuration that names the autoscaler", err)
	}
	in.wantFloors(2, 18)
}

func TestAnExpiredFloorIsGivenBackWithoutAForecast(t *testing.T) {
	const expiry = 47 * time.Minute // three intervals and the lead time
	for _, tt := range []struct {
		name    string
		prepare func(*installation)
		after   time.Duration
		code    schemas.Code // of the run's error
		floor   int64        // of both
	}{
		{"a floor that holds stays where policies cannot be read", func(in *installation) { in.server.Deny("list", "scalingpolicies") }, expiry - time.Minute, schemas.CodeInvalidConfig, 18},
		{"one that has expired goes", func(in *installation) { in.server.Deny("list", "scalingpolicies") }, expiry, schemas.CodeInvalidConfig, 2},
		{"it goes where the samples are lost", func(in *installation) { in.store = artifact.New(membucket.New(nil), artifact.Options{}) }, expiry, "", 2},
		{"it waits where nobody answers", func(in *installation) { in.server.Break("list", "scalingpolicies") }, expiry, schemas.CodeUnavailable, 18},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := install(t, "mode: Auto")
			in.measure(steady{})
			if err := in.decide(now); err != nil {
				t.Fatal(err)
			}
			in.wantFloors(18, 18)
			tt.prepare(in)
			if err := in.decide(now.Add(tt.after)); schemas.CodeOf(err) != tt.code {
				t.Errorf("error %v, want one with code %q", err, tt.code)
			}
			in.wantFloors(tt.floor, tt.floor)
		})
	}
}

// Somebody changes the setting of one component a minute after a cycle, and a run decides about all.
// The controller lives, but has not read the decisions of the minute before yet.
func TestARunSoonAfterAnotherOneChangesNothing(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(daily{})
	if err := in.decide(now.Add(3 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	in.server.Load("kubectl", "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop}\nspec: {service: shop, maxReplicas: 30, mode: Auto}\nstatus: {movesFloors: true, lastForecast: '2026-03-16T08:03:00Z'}\n")
	if err := in.decide(now.Add(18 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(3, 3)
	if err := in.decide(now.Add(19 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(3, 3)
}
