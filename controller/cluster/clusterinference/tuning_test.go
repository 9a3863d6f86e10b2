package clusterinference_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	results "github.com/self-scaling/self-scaling/store/daily"
)

// tunedWithoutLiveFloors returns an installation whose night has chosen 80 % and 60 seconds without live floors,
// as it does for a policy with hold or maxStep, and for pods that start slowly. The forecast asks for 18 pods.
func tunedWithoutLiveFloors(t *testing.T) *installation {
	in := install(t, "mode: Shadow")
	for _, name := range []string{"api", "web"} {
		in.server.Load("kubectl", strings.ReplaceAll(`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: NAME}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}
  minReplicas: 2
  maxReplicas: 30
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]
`, "NAME", name))
	}
	in.measure(steady{})
	table := results.Table{Day: now.Truncate(24*time.Hour).AddDate(0, 0, -1)}
	for _, d := range in.decided(0, "mode: Shadow") {
		table.Of(d.Component).Choice = &schemas.Choice{
			Days: 7, Alone: schemas.Outcome{Hours: 2000, Target: .7}, Reached: schemas.Level{Cores: .5, At: now},
			Floor: schemas.Outcome{Quantile: .9, Target: .7}, Best: schemas.Outcome{Quantile: .9, Target: .8, StabilizationSeconds: 60},
		}
	}
	if err := results.Write(t.Context(), in.store, "test", table); err != nil {
		t.Fatal(err)
	}
	return in
}

func TestAShortWindowNeedsItsFloor(t *testing.T) {
	for _, tt := range []struct {
		name, objects, settings string
		minutes                 time.Duration
		want                    string // minReplicas, target and window
	}{
		{name: "the floor is there", minutes: 1, want: "18 80 60"},
		{name: "a quota cuts the floor", minutes: 1, want: "2 70 0", objects: "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team}\nstatus: {hard: {pods: 10}, used: {pods: 9}}\n"},
		{name: "no forecast, but a small announcement", minutes: 27 * 60, want: "3 70 0", settings: ", announced: [{name: day, start: '06:00', end: '22:00', minReplicas: 3}]"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := tunedWithoutLiveFloors(t)
			in.server.Load("kubectl", tt.objects)
			d := in.decided(tt.minutes, "mode: Auto, tuning: apply, hold: 10m"+tt.settings)[1]
			a := cluster.Autoscaler{Resource: cluster.HPAResource, Object: in.server.Get("horizontalpodautoscalers", "default", "web")}
			least, _ := a.Live()
			target, _ := a.LiveTarget()
			window, _ := a.LiveWindow()
			if got := fmt.Sprint(least, target, window); got != tt.want || d.Policy.TunedWindow != window {
				t.Errorf("the HPA has %s, want %s; the decision has the reason %s and a window of %d s", got, tt.want, d.Reason, d.Policy.TunedWindow)
			}
		})
	}
}
