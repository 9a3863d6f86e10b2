package bind_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

const aPodAMinute = "scaleUp: {policies: [{type: Pods, value: 1, periodSeconds: 60}]}"

func slowHPA(scaleUp string) string {
	return strings.Replace(userHPA, "behavior: {", "behavior: {"+scaleUp+", ", 1)
}

func (f *fixture) patchHPA(name, patch string) {
	f.t.Helper()
	_, err := f.client.Dynamic.Resource(cluster.HPAResource).Namespace("default").Patch(f.t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{FieldManager: "other"})
	if err != nil {
		f.t.Fatal(err)
	}
}

// The workload has 4 pods, so the floor may rise to 4 at once.
func TestEachKindOfAutoscalerRisesAtItsPace(t *testing.T) {
	for _, tt := range []struct{ name, documents, hpa, object, field string }{
		{"a user's HPA", slowHPA(aPodAMinute), "web", "horizontalpodautoscalers/web", "minReplicas"},
		{"a ScaledObject", strings.Replace(scaledObject, "  triggers:", "  advanced: {horizontalPodAutoscalerConfig: {behavior: {"+aPodAMinute+"}}}\n  triggers:", 1), "keda-hpa-web", "scaledobjects/web", "minReplicaCount"},
		{"one of ours", "", "shop-web", "horizontalpodautoscalers/shop-web", "minReplicas"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := start(t, workload("Deployment", both)+tt.documents)
			f.mustBind(1, now)
			f.patchHPA(tt.hpa, `{"spec":{"behavior":{"scaleUp":{"policies":[{"type":"Pods","value":1,"periodSeconds":60}]}}},"status":{"desiredReplicas":4}}`)
			f.mustBind(6, now)
			resource, name, _ := strings.Cut(tt.object, "/")
			var floors []int64
			var waits []time.Duration
			for at := now; at.Before(now.Add(3 * time.Minute)); at = at.Add(30 * time.Second) {
				f.reconcile(at)
				floors = append(floors, f.number(resource, name, tt.field))
				if next := bind.NextChange(f.autoscalers(), at); !next.IsZero() {
					waits = append(waits, next.Sub(at))
				}
			}
			if got, want := fmt.Sprint(floors, waits), "[4 4 5 5 6 6] [1m0s 30s 1m0s 30s]"; got != want {
				t.Errorf("the floors of each half minute, and the times until the next step, are %s, want %s", got, want)
			}
		})
	}
}

func TestThePeriodBeginsWhenALateRunWrites(t *testing.T) {
	f := start(t, workload("Deployment", both)+slowHPA(aPodAMinute))
	components, err := f.client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	written, w := now.Add(5*time.Minute), bind.NewWriter(f.client, components)
	w.Clock = clocktesting.NewFakePassiveClock(written)
	d := &schemas.Decision{MinReplicas: 8, Reason: schemas.FloorRaised, Expires: now.Add(time.Hour)}
	if status := bind.Floor(w).Bind(t.Context(), nil, &framework.Candidate{Component: web, Now: now}, d); !status.IsSuccess() {
		t.Fatal(status.Message())
	}
	f.reconcile(written.Add(time.Second))
	f.has("a second after the write", "3 60 60")
}

// Runs, ticks, live floors and deployments come in any order. The pods follow minReplicas up and down.
func TestNoOrderOfWritesOutrunsTheScaleUpPolicy(t *testing.T) {
	type change struct {
		at   time.Time
		pods int64
	}
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 0))
		step, period := int64(1+random.IntN(2)), []time.Duration{15, 60, 100, 300}[random.IntN(4)]*time.Second
		manifest := slowHPA(fmt.Sprintf("scaleUp: {policies: [{type: Pods, value: %d, periodSeconds: %d}]}", step, period/time.Second))
		f := start(t, workload("Deployment", both))
		f.mustApply("helm", manifest)
		f.admit()
		f.live = &schemas.Live{MaxReplicas: 8}
		at, history, highest := now, []change{{pods: 2}}, int64(0)
		for range 60 {
			at = at.Add(time.Duration(random.Int64N(int64(period) * 3 / 4)).Truncate(time.Second))
			switch random.IntN(6) {
			case 0:
				f.mustBind([]int32{2, 5, 8, 8}[random.IntN(4)], at)
			case 1:
				f.mustApply("helm", manifest)
			case 2:
				if _, err := bind.SetLiveFloors(t.Context(), f.client, f.autoscalers(), at, map[schemas.ComponentID]schemas.LiveFloor{web: {Replicas: random.Int32N(9)}}); err != nil {
					t.Fatal(err)
				}
			default:
				f.reconcile(at)
			}
			pods, before := f.number("horizontalpodautoscalers", "web", "minReplicas"), int64(0)
			for _, c := range history {
				if !c.at.After(at.Add(-period)) {
					before = c.pods
				}
			}
			if pods > before+step {
				t.Fatalf("seed %d: %d pods, after %d a period of %s ago; want at most %d more", seed, pods, before, period, step)
			}
			history, highest = append(history, change{at, pods}), max(highest, pods)
		}
		if highest < 4 {
			t.Errorf("seed %d: the floor has only reached %d", seed, highest)
		}
	}
}
