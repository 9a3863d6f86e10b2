package clusterstate_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
	if s := clusterstate.Status(&p, states, noon); len(s.Conditions) != 3 || s.Components[0].Warning != "" {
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
	if s := clusterstate.Status(&p, states, noon); len(s.Conditions) != 3 || s.Components[0].Budget != "" {
		t.Errorf("then the status is %+v, want neither", s)
	}
}

func TestTheStatusSaysWhatAFloorThatWasCutNeeds(t *testing.T) {
	states := []controller.State{{Component: controller.Component{ID: id("web"), Mode: schemas.Auto}, Reason: schemas.NoRoom, Cut: "needs 5 replicas"}}
	s := clusterstate.Status(&v1alpha1.ScalingPolicy{}, states, noon)
	if c := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionFloorsReady); !strings.Contains(c.Message, "web needs 5 replicas") || strings.Contains(c.Message, "needs none") {
		t.Errorf("the condition says %q", c.Message)
	}
}

func TestTheStatusHasTheLiveFloorOfAShadow(t *testing.T) {
	live := schemas.LiveFloor{Replicas: 7, Message: "it rises"}
	states := []controller.State{{Component: controller.Component{ID: id("web"), Mode: schemas.Shadow, Live: &live}, Asked: &live.Replicas}}
	if c := clusterstate.Status(&v1alpha1.ScalingPolicy{}, states, noon).Components[0]; *c.Floor != 7 || c.LiveMessage != live.Message || c.Applied {
		t.Errorf("the status is %+v", c)
	}
}

// Helm and Flux wait while Ready is False, and while status.observedGeneration is behind.
func TestOnlyAnInvalidPolicyHoldsUpADeployment(t *testing.T) {
	state := func(c controller.Component, reason schemas.Reason) []controller.State {
		c.ID = id("web")
		return []controller.State{{Component: c, Reason: reason}}
	}
	typo := schemas.Settings{Announced: schemas.Announcements{{Name: "lunch", Start: "13:00", End: "14:00", MinReplicas: 5, TimeZone: "Europe/Madird"}}}
	for name, tt := range map[string]struct {
		spec   v1alpha1.ScalingPolicySpec
		states []controller.State
		ready  bool
		reason string // of FloorsReady
	}{
		"before its workloads exist":      {ready: true, reason: "NoComponents"},
		"on the first day":                {states: state(controller.Component{Mode: schemas.Auto}, schemas.InsufficientData), ready: true, reason: "InsufficientData"},
		"read-only":                       {states: state(controller.Component{Mode: schemas.Shadow, Withheld: "read-only"}, ""), ready: true, reason: "ReadOnly"},
		"paused":                          {states: state(controller.Component{Mode: schemas.Off, Paused: true}, ""), ready: true, reason: "Paused"},
		"at odds with the defaults":       {states: state(controller.Component{Problem: "maxReplicas must be"}, ""), ready: true, reason: "InvalidPolicy"},
		"with a typo":                     {spec: v1alpha1.ScalingPolicySpec{Settings: typo}, reason: "NoComponents"},
		"with a typo for just a workload": {spec: v1alpha1.ScalingPolicySpec{Components: []v1alpha1.ComponentSettings{{Name: "web", Settings: typo}}}, reason: "NoComponents"},
	} {
		p := v1alpha1.ScalingPolicy{Spec: tt.spec}
		p.Generation = 2
		p.Status.ObservedGeneration = 1 // as release 0.3.0 has left it
		p.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: "InsufficientData"}}
		s := clusterstate.Status(&p, tt.states, noon)
		floors := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionFloorsReady)
		if meta.IsStatusConditionTrue(s.Conditions, v1alpha1.ConditionReady) != tt.ready || s.ObservedGeneration != 0 || floors.Reason != tt.reason || floors.ObservedGeneration != 2 {
			t.Errorf("%s: the status is %+v, want Ready %t, and FloorsReady for the reason %s", name, s, tt.ready, tt.reason)
		}
	}
}
