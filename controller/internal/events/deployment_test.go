package events

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Helm and Flux wait until status.observedGeneration is current, if an object has that field.
func TestAnEventHoldsUpNoDeployment(t *testing.T) {
	w := newWorld(t, workload("web", auto, ""))
	w.create("sale", "replicas: 8, duration: 1h")
	w.patch(resource, "sale", `{"metadata": {"generation": 2}}`)
	w.at(0)
	_, err := w.client.Dynamic.Resource(resource).Namespace("shop").Patch(t.Context(), "sale", types.MergePatchType, []byte(`{"status": {"observedGeneration": 2}}`), metav1.PatchOptions{}, "status")
	check(t, err) // as release 0.3.0 has written it
	w.at(0)
	u := w.server.Get(v1alpha1.EventResource, "shop", "sale")
	if _, found, _ := unstructured.NestedFieldNoCopy(u.Object, "status", "observedGeneration"); found {
		t.Errorf("the status has observedGeneration: %v", u.Object["status"])
	}
	if got := w.status("sale").ObservedGeneration; got == 0 || got != u.GetGeneration() {
		t.Errorf("the REST API gets the generation %d, want %d", got, u.GetGeneration())
	}
}
