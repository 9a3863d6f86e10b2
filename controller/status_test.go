package controller_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller"
	kube "github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// awaited returns what Helm and Flux wait for in the policy after a turn, and the condition FloorsReady.
func (s *shop) awaited() string {
	s.turn("components")
	p, err := s.client.Policy(s.Context(), "default", "shop")
	s.must(err)
	out := fmt.Sprint("generation ", p.Status.ObservedGeneration)
	for _, c := range p.Status.Conditions {
		if strings.HasSuffix(c.Type, "Ready") {
			out += fmt.Sprint(", ", c.Type, " ", c.Status, " ", c.Reason)
		}
	}
	return out
}

func TestAnOldStatusHoldsUpNoDeploymentWhileTheStoreIsDown(t *testing.T) {
	s := newShop(t)
	p, err := s.client.Policy(s.Context(), "default", "shop")
	s.must(err)
	_, err = s.client.UpdateStatus(s.Context(), p, v1alpha1.ScalingPolicyStatus{ObservedGeneration: 1, Conditions: []metav1.Condition{
		{Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: "StaleData", Message: "as release 0.3.0 has left it"},
	}})
	s.must(err)
	s.storeDown = true
	same(t, "the status", "generation 0, Ready True Valid, FloorsReady False StaleData", s.awaited())
}

func TestAPolicyClaimsNoFloorsWhileItsWorkloadsCannotBeRead(t *testing.T) {
	s := newShop(t)
	s.world = newWorld(t, func(c *controller.Config) {
		c.Cluster = clusterstate.New(s.client, clusterstate.Options{Clock: c.Clock, Scope: kube.Scope{Namespaces: []string{"default", "other"}}})
	})
	s.publish(func(d *schemas.Decision) { d.Applied, d.Pending, d.MinReplicas = true, false, 3 })
	s.turn("store")
	const fine = "generation 0, Ready True Valid, FloorsReady True Scaled"
	same(t, "the status at first", fine, s.awaited())
	s.server.Fail = func(_, url string) *apierrors.StatusError {
		if !strings.HasSuffix(url, "/namespaces/default/pods") {
			return nil
		}
		return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "", errors.New("no Role allows it"))
	}
	same(t, "the status without the pods", "generation 0, Ready True Valid, FloorsReady False NamespaceUnreadable", s.awaited())
	s.server.Fail = nil
	same(t, "the status afterwards", fine, s.awaited())
}

// The critical alert SelfScalingControllerStalled reads this time, and says that no floor at all is checked.
func TestAnAutoscalerThatRefusesItsReleaseIsNoStalledController(t *testing.T) {
	s := newShop(t)
	s.frozen = "db"
	s.at("13:30")
	if _, err := s.Turn(s.Context(), "guard", s.clock.Now()); err == nil {
		t.Error("the refusal is no error")
	}
	same(t, "the other autoscaler", "2 70", s.values("web"))
	if n := testutil.CollectAndCount(s.metrics, "selfscaling_controller_last_turn_timestamp_seconds"); n != 1 {
		t.Errorf("%d tasks have the time of a turn, want the guard", n)
	}
}
