package usage_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestAStartIsNoDemand(t *testing.T) {
	young := strings.Replace(pod("young", "web", true), "type: Ready,", "type: Ready, lastTransitionTime: '2026-03-09T11:58:00Z',", 1)
	pods := pod("warm", "web", true) + young + pod("starting", "web", false)
	for limits, want := range map[string]float64{"": 1, "limits: {cpu: 500m}, ": 1.3} {
		f := start(t)
		f.server.Load("k", strings.ReplaceAll(pods, "requests:", limits+"requests:")+metrics("warm", noon, "500m", "1Mi")+metrics("young", noon, "2", "1Mi")+metrics("starting", noon, "3", "1Mi"))
		if _, err := f.Read(t.Context()); err != nil {
			t.Fatal(err)
		}
		id := schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}
		recent, _ := f.Recent(id)
		for _, got := range []float64{f.samples(t, noon, noon.Add(step))[0].CPU.Max, recent[59], f.RecentUtilization(id)[59]} {
			if !(math.Abs(got-want) < 1e-9) {
				t.Errorf("with %q, the demand is %v, want %v", limits, got, want)
			}
		}
	}
}

func TestWarmUpAfterARolloutIsNoDemand(t *testing.T) {
	f := start(t)
	replaced := strings.Replace(pod("a", "web", true), "type: Ready,", "type: Ready, lastTransitionTime: '2026-03-09T12:00:30Z',", 1)
	for _, objects := range []string{pod("a", "web", true) + metrics("a", noon, "500m", "1Mi"), replaced + metrics("a", noon, "2", "1Mi")} {
		f.server.Load("k", objects)
		if _, err := f.Read(t.Context()); err != nil {
			t.Fatal(err)
		}
		f.clock.Step(time.Minute)
	}
	recent, _ := f.Recent(schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"})
	if stored := f.samples(t, noon, noon.Add(step))[0].CPU; stored.Max != .5 || stored.Count != 2 || recent[59] != .5 {
		t.Errorf("the demand is %+v in the sample and %v for live floors, want 0.5 as before the rollout", stored, recent[59])
	}
}

func TestTheCPUOfAStartAndOfAWarmUpIsRecorded(t *testing.T) {
	f := start(t)
	const workload = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web, uid: web}
spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {service: shop, app.kubernetes.io/servicecomponent: web}}, spec: {containers: [{name: a}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: web}, maxReplicas: 9}
---
`
	young := strings.Replace(pod("c", "web", true), "type: Ready,", "type: Ready, lastTransitionTime: '2026-03-09T11:58:00Z',", 1)
	pods := strings.ReplaceAll(pod("a", "web", true)+pod("b", "web", false)+young, "labels:", "ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: web, uid: web, controller: true}], labels:")
	f.server.Load("k", workload+pods+metrics("a", noon, "500m", "1Mi")+metrics("b", noon, "3", "1Mi")+metrics("c", noon, "2", "1Mi"))
	if _, err := f.Read(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := f.samples(t, noon, noon.Add(step))[0].Scaling; got == nil || got.Setup.StartCPU != 3 || got.Setup.WarmUp == nil || got.Setup.WarmUp.CPU != 1.5 {
		t.Errorf("the scaling is %+v, want a start of 3 cores and a warm-up of 1.5", got)
	}
}
