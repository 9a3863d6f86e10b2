package clusterstate_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// The controller looks while the HPA is away, and therefore finds no component.
func TestARestoredAutoscalerKeepsItsFloorUntilItsWorkloadIsKnownToBeGone(t *testing.T) {
	f := start(t, policy("shop", "mode: Auto"))
	released := func() int {
		done, err := f.ReconcileFloors(t.Context(), noon, func(schemas.ComponentID) bool { return false })
		if err != nil {
			t.Fatal(err)
		}
		return len(done.Released)
	}
	look := func() {
		if _, err := f.Discover(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	look()
	f.server.Load("velero", "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: web"+floorUntil("web", noon.Add(time.Hour))+"}\n"+
		"spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 5, maxReplicas: 8}\n")
	if released() != 0 {
		t.Error("the floor was released because of a look from before the restore")
	}
	look()
	if released() != 1 {
		t.Error("the floor stays, although a look after the restore has found no workload")
	}
}
