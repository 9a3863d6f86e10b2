package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

func TestAComponentSaysWhatItsPodsWaitFor(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 3, 2, 8, minute, 0, 0, time.UTC) }
	waiting := func(name, scheduled string, minute int, status string) string {
		return strings.Replace(pod(name, shop, ofWeb, requests), "phase: Running",
			fmt.Sprintf("phase: Pending, conditions: [{type: PodScheduled, %s, lastTransitionTime: %q}], %s", scheduled, at(minute).Format(time.RFC3339), status), 1)
	}
	const placed, unplaced = `status: "True"`, `status: "False", reason: Unschedulable, message: `
	_, client := start(t, strings.Replace(deployment("web", shop, 9), "\n---", "\nstatus: {conditions: [{type: ReplicaFailure, status: 'True', message: exceeded quota}]}\n---", 1)+
		pod("web-a", shop, ofWeb, requests)+
		waiting("web-b", unplaced+"later", 5, "")+
		waiting("web-c", unplaced+"'0/3 nodes: Insufficient nvidia.com/gpu, default/web-a and secret/merger-7 are in the way.'", 1, "")+
		waiting("web-d", placed, 2, "containerStatuses: [{state: {waiting: {reason: ContainerCreating}}}]")+
		waiting("web-e", placed, 3, "initContainerStatuses: [{state: {waiting: {reason: ImagePullBackOff, message: no library/tool}}}], containerStatuses: [{state: {waiting: {reason: PodInitializing}}}]"))
	c, _ := firstUnderQuotas(t, client)
	want := []cluster.WaitingPods{
		{Count: 2, Since: at(1), Reason: "Unschedulable", Message: "0/3 nodes: Insufficient nvidia.com/gpu, default/web-a and (in another namespace) are in the way."},
		{Count: 1, Since: at(2), Reason: "ContainerCreating"},
		{Count: 1, Since: at(3), Reason: "ImagePullBackOff", Message: "no library/tool"},
	}
	if diff := cmp.Diff(want, []cluster.WaitingPods{c.Unscheduled, c.Starting, c.Failing}); diff != "" {
		t.Errorf("waiting pods (-want +got):\n%s", diff)
	}
	if c.ReplicaFailure != "exceeded quota" || c.OneByOne {
		t.Errorf("ReplicaFailure is %q, and OneByOne %t", c.ReplicaFailure, c.OneByOne)
	}
}

func TestARolloutSaysWhyItsPodsAreRefused(t *testing.T) {
	_, client := start(t, "apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: web}\nspec: {replicas: 3}\nstatus: {conditions: [{type: ReplicaFailure, status: 'True', message: denied}]}\n---\n"+
		pod("web-a", shop, "apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web", requests))
	if c, _ := firstUnderQuotas(t, client); c.ReplicaFailure != "denied" {
		t.Errorf("ReplicaFailure is %q: %s", c.ReplicaFailure, c.Target.Message)
	}
}

func TestAStatefulSetStartsItsPodsOneByOneUnlessItIsParallel(t *testing.T) {
	for fields, want := range map[string]bool{"": true, "podManagementPolicy: Parallel, ": false} {
		_, client := start(t, strings.Replace(database(0), "spec: {", "spec: {"+fields, 1))
		if c, _ := firstUnderQuotas(t, client); c.OneByOne != want {
			t.Errorf("with %q, OneByOne is %t", fields, c.OneByOne)
		}
	}
}
