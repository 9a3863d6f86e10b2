package uninstall_test

import (
	"net/http"
	"slices"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/uninstall"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

const policies = `apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: shop, namespace: prod}
spec: {service: shop, mode: Auto}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: fresh, namespace: prod}
spec: {service: fresh}
`

func TestAPolicyShowsNoFloorThatNobodyHolds(t *testing.T) {
	t.Parallel()
	server := clustertest.New(t, clustertest.Kinds()...)
	server.Load("kubectl", policies)
	client := connect(t, server)
	all, _, err := client.Policies(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	floor := int32(9)
	_, err = client.UpdateStatus(t.Context(), all[cluster.ServiceKey{Namespace: "prod", Service: "shop"}], v1alpha1.ScalingPolicyStatus{
		Mode: schemas.Auto, Summary: "1/1", Replicas: "web=9", MovesFloors: true,
		Conditions: []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue, Reason: "Scaled"}, {Type: v1alpha1.ConditionConflict, Status: metav1.ConditionFalse, Reason: "NoConflict"}},
		Components: []v1alpha1.ComponentStatus{{Name: "web", Mode: schemas.Auto, Floor: &floor, Applied: true}},
	})
	if err != nil {
		t.Fatal(err)
	}
	writes := 0
	server.Fail = func(method, _ string) *apierrors.StatusError {
		if method == http.MethodPatch {
			writes++
		}
		return nil
	}
	for range 2 { // the second time, there is nothing to do
		if err := uninstall.Forget(t.Context(), client); err != nil {
			t.Fatal(err)
		}
	}
	status := server.Get("scalingpolicies", "prod", "shop").Object["status"].(map[string]any)
	conditions := status["conditions"].([]any)
	var got []string
	for _, c := range conditions {
		c := c.(map[string]any)
		got = append(got, c["type"].(string)+" "+c["status"].(string)+" "+c["reason"].(string))
	}
	if want := []string{"Ready True Released", "FloorsReady False Released"}; !slices.Equal(got, want) {
		t.Errorf("conditions are %q, want %q", got, want)
	}
	for _, field := range []string{"observedGeneration", "mode", "summary", "replicas", "movesFloors", "components"} {
		if v, ok := status[field]; ok {
			t.Errorf("status still has %s: %v", field, v)
		}
	}
	if fresh := server.Get("scalingpolicies", "prod", "fresh").Object["status"]; fresh != nil || writes != 1 {
		t.Errorf("a policy without a status got %v in %d writes, want none in 1", fresh, writes)
	}
}

func TestTheDefinitionOfPoliciesMayBeGone(t *testing.T) {
	t.Parallel()
	server := clustertest.New(t, clustertest.Kind{APIVersion: "v1", Kind: "ConfigMap", Resource: "configmaps"})
	if err := uninstall.Forget(t.Context(), connect(t, server)); err != nil {
		t.Errorf("error %v (%s), want none", err, schemas.CodeOf(err))
	}
}
