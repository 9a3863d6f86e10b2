package clusterinference_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	results "github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// afterANight returns an installation in which both components have a choice. Six cores need 12 pods
// at their capacity, and live floors may go up to 18.
func afterANight(t *testing.T, floor schemas.Outcome) *installation {
	return afterANightOf(t, steady{}, floor)
}

func afterANightOf(t *testing.T, usage schemas.UsageSource, floor schemas.Outcome) *installation {
	in := install(t, "mode: Shadow")
	for _, name := range []string{"api", "web"} {
		in.server.Load("kubectl", strings.ReplaceAll(`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: NAME}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}
  minReplicas: 2
  maxReplicas: 30
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 90}}}]
`, "NAME", name))
	}
	in.measure(usage)
	table := results.Table{Day: now.Truncate(24*time.Hour).AddDate(0, 0, -1)}
	for _, d := range in.decided(0, "mode: Shadow") {
		table.Of(d.Component).Choice = &schemas.Choice{Days: 7, Alone: schemas.Outcome{Hours: 2000}, Floor: floor, Best: floor}
	}
	if err := results.Write(t.Context(), in.store, "test", table); err != nil {
		t.Fatal(err)
	}
	return in
}

var withLiveFloors = schemas.Outcome{Quantile: .9, LivePrice: 45}

// decided returns the decisions of a run some minutes from now, under a controller that lives.
func (in *installation) decided(minutes time.Duration, policy string, own ...framework.Plugin) []schemas.Decision {
	in.t.Helper()
	at := now.Add(minutes * time.Minute)
	in.apply(policy + "}\nstatus: {movesFloors: true, lastForecast: '" + at.Format(time.RFC3339) + "'")
	if err := in.decide(at, own...); err != nil {
		in.t.Fatal(err)
	}
	set, _, err := forecasts.LatestDecisions(in.t.Context(), in.store)
	if err != nil {
		in.t.Fatal(err)
	}
	return set.Decisions
}

// connections permits as many pods as a database takes.
type connections int32

func (connections) Name() string { return "Connections" }

func (n connections) Permit(_ context.Context, _ *framework.CycleState, _ *framework.Candidate, d *schemas.Decision) *framework.Status {
	d.MinReplicas = min(d.MinReplicas, int32(n))
	return nil
}

func TestPermitIsTheCeilingOfLiveFloors(t *testing.T) {
	d := afterANight(t, withLiveFloors).decided(1, "mode: Auto", connections(16))[1]
	if d.MinReplicas != 14 || d.Live == nil || d.Live.MaxReplicas != 16 {
		t.Errorf("the floor is %d, and live floors are %+v; want 14, and up to 16", d.MinReplicas, d.Live)
	}
}

func TestAllFloorsShareAQuota(t *testing.T) {
	for hard, want := range map[string][2]int32{"20": {14, 4}, "38": {18, 16}} {
		in := afterANight(t, withLiveFloors)
		in.server.Load("kubectl", "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team}\nstatus: {hard: {pods: "+hard+"}}\n")
		all := in.decided(1, "mode: Auto")
		if got := [2]int32{replicas.Top(&all[0]), replicas.Top(&all[1])}; got != want {
			t.Errorf("under a quota of %s pods, floors go up to %v, want %v", hard, got, want)
		}
	}
}

func TestASaleOutranksACalmWeek(t *testing.T) {
	in := afterANight(t, schemas.Outcome{})
	in.decided(1, "mode: Auto, components: [{name: web, announced: [{name: sale, date: '2026-03-16', times: 2}]}]")
	in.wantFloors(2, 27)
}

func TestAFrozenAutoscalerConcernsNoOther(t *testing.T) {
	in := afterANight(t, withLiveFloors)
	const policy = "mode: Auto, components: [{name: api, announced: [{name: mail, start: '08:15', end: '09:00', minReplicas: 25}]}]"
	in.decided(1, policy)
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		if method == http.MethodPatch && strings.HasSuffix(path, "horizontalpodautoscalers/api") {
			return apierrors.NewForbidden(cluster.HPAResource.GroupResource(), "api", errors.New("no changes today"))
		}
		return nil
	}
	all := in.decided(16, policy)
	if api, web := all[0], all[1]; api.Live != nil || !strings.Contains(api.Message, "no changes today") || web.Live == nil || !web.Applied {
		t.Errorf("api: %s; web has the live floors %+v", api.Message, web.Live)
	}
	in.decided(60, "mode: Shadow, components: [{name: api, mode: Auto}]") // its floor has expired, and is the only one
}
