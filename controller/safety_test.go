package controller_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/controller"
	kube "github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestTheNightTakesBackWhatHasHarmed(t *testing.T) {
	w := newWorld(t)
	w.scaled(8*24*time.Hour, "web")
	w.decide(schemas.FloorKept, 2, "web")
	w.must(daily.Write(t.Context(), w.store, "test", daily.Table{Day: noon.Truncate(24*time.Hour).AddDate(0, 0, -2), Components: []daily.Component{
		{ID: web("web"), Balance: &daily.Balance{Minutes: 1440, With: daily.Scaling{Short: 30, Hours: 48}, Alone: daily.Scaling{Hours: 48}}},
	}}))
	w.turn("store", "accuracy")
	choices, err := tuning.Newest(t.Context(), w.store, noon)
	if c := choices[web("web")]; err != nil || c == nil || !strings.Contains(c.Worse, "had 30 bad minutes") {
		t.Errorf("the choice is %+v, %v; want it to tell of the harm", c, err)
	}
}

// utilized has the utilization of each component.
type utilized struct {
	readings
	of map[string][]float64
}

func (u *utilized) RecentUtilization(id schemas.ComponentID) []float64 { return u.of[id.Component] }

// RecentMisses says that the component "fine" has met its SLO, and that the others have no answer.
func (u *utilized) RecentMisses(context.Context, map[schemas.ComponentID]string, map[schemas.ComponentID]string, time.Time, int) map[schemas.ComponentID][]float64 {
	return map[schemas.ComponentID][]float64{web("fine"): {0, 0, math.NaN()}, web("web"): {math.NaN()}}
}

// tunedWorkload is a Deployment whose HPA has a floor of 3, and a target of 80 % in place of 70 %.
const tunedWorkload = `apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, uid: NAME}
spec:
  replicas: 3
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME, service: shop, app.kubernetes.io/servicecomponent: NAME}}
    spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: NAME
  annotations:
    self-scaling.github.io/component: default/shop/NAME
    self-scaling.github.io/expires: "2026-03-16T13:00:00Z"
    self-scaling.github.io/floor: "3"
    self-scaling.github.io/user-min-replicas: "2"
    self-scaling.github.io/target: "80"
    self-scaling.github.io/user-target: "70"
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}
  minReplicas: 3
  maxReplicas: 9
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 80}}}]
`

func TestPodsThatGoFlatGetTheirOwnTargetBack(t *testing.T) {
	server := clustertest.New(t, clustertest.Kinds()...)
	server.Load("kubectl", "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop}\nspec: {service: shop, mode: Auto, tuning: apply}\n")
	client, err := kube.NewClient(server.Config())
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(t, func(c *controller.Config) {
		c.Cluster = clusterstate.New(client, clusterstate.Options{Clock: c.Clock})
		c.Usage = &utilized{of: map[string][]float64{"db": {.8, .85, .78, .83, .85, .8}, "fine": slices.Repeat([]float64{.85}, 6), "web": slices.Repeat([]float64{.85}, 6)}}
	})
	set, until := forecasts.Set{Run: w.run(), Now: noon, DataUntil: noon}, noon.Add(time.Hour)
	for _, name := range []string{"db", "fine", "web"} {
		server.Load("kubectl", strings.ReplaceAll(tunedWorkload, "NAME", name))
		d := schemas.Decision{Component: web(name), Time: noon, Policy: schemas.DefaultPolicy(), From: noon, To: until, Expires: until, MinReplicas: 3, MaxReplicas: 9, Reason: schemas.FloorKept, Applied: true}
		d.Policy.Mode, d.Policy.TunedTarget, d.Policy.SLO = schemas.Auto, .8, "late"
		set.Decisions = append(set.Decisions, d)
	}
	_, _, err = forecasts.Write(t.Context(), w.store, "test", set, nil)
	w.must(err)
	values := func(name string) string {
		hpa := kube.Autoscaler{Resource: kube.HPAResource, Object: server.Get("horizontalpodautoscalers", "default", name)}
		least, _ := hpa.Live()
		target, _ := hpa.LiveTarget()
		return fmt.Sprint(least, target)
	}

	w.turn("store", "components", "live")
	server.Break("patch", "horizontalpodautoscalers")
	if _, err := w.Turn(t.Context(), "guard", noon); err == nil || len(w.told()) > 0 {
		t.Errorf("while the API server is down, the turn ends with %v; want an error, and no Event", err)
	}
	server.Mend()
	w.at("12:03")
	w.turn("live", "guard", "live", "guard")
	same(t, "minReplicas and target of the flat pods", "3 70", values("web"))
	same(t, "those of the others", "3 80", values("db"))
	same(t, "those of flat pods that meet their SLO", "3 80", values("fine"))
	if told := w.told(); len(told) != 1 || !strings.HasPrefix(told[0], "TargetGivenBack web: the pods stay at 85 %") {
		t.Errorf("operators are told %q", told)
	}
}
