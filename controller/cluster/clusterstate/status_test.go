package clusterstate_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

func TestTheStatusWarnsWhileMaxReplicasIsTooLow(t *testing.T) {
	var p v1alpha1.ScalingPolicy
	states := []controller.State{{Component: controller.Component{ID: id("web"), Mode: schemas.Shadow}, Shortage: &schemas.Shortage{Replicas: 14, Allowed: 10, From: noon}}}
	p.Status = clusterstate.Status(&p, states, noon)
	if !meta.IsStatusConditionTrue(p.Status.Conditions, v1alpha1.ConditionMaxReplicasTooLow) || !strings.Contains(p.Status.Components[0].Warning, "14 pods") {
		t.Errorf("the status is %+v, want a warning", p.Status)
	}
	states[0].Shortage = nil
	if s := clusterstate.Status(&p, states, noon); len(s.Conditions) != 2 || s.Components[0].Warning != "" {
		t.Errorf("then the status is %+v, want no warning", s)
	}
}

func TestTheStatusSaysWhileTheBudgetLimitsFloors(t *testing.T) {
	var p v1alpha1.ScalingPolicy
	states := []controller.State{{Component: controller.Component{ID: id("web"), Mode: schemas.Auto}, Budget: "Floors are limited."}}
	p.Status = clusterstate.Status(&p, states, noon)
	if c := meta.FindStatusCondition(p.Status.Conditions, v1alpha1.ConditionBudgetLimited); c == nil || c.Message != "web: Floors are limited." || p.Status.Components[0].Budget == "" {
		t.Errorf("the status is %+v, want the condition and the message", p.Status)
	}
	states[0].Budget = ""
	if s := clusterstate.Status(&p, states, noon); len(s.Conditions) != 2 || s.Components[0].Budget != "" {
		t.Errorf("then the status is %+v, want neither", s)
	}
}

func TestTheStatusHasTheLiveFloorOfAShadow(t *testing.T) {
	live := schemas.LiveFloor{Replicas: 7, Message: "it rises"}
	states := []controller.State{{Component: controller.Component{ID: id("web"), Mode: schemas.Shadow, Live: &live}, Asked: &live.Replicas}}
	if c := clusterstate.Status(&v1alpha1.ScalingPolicy{}, states, noon).Components[0]; *c.Floor != 7 || c.LiveMessage != live.Message || c.Applied {
		t.Errorf("the status is %+v", c)
	}
}
