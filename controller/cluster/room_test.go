package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// pending is a pod that the scheduler has not placed for some time.
func pending(name, requests, message string, since time.Duration) string {
	return strings.Replace(pod(name, "{app: other}", "", requests), "phase: Running", fmt.Sprintf(
		`phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: %q, lastTransitionTime: %q}]`,
		message, time.Now().Add(-since).UTC().Format(time.RFC3339)), 1)
}

// A cluster is full for a component if a pod that needs no more has waited for room.
func TestAFullClusterHasNoRoomForMore(t *testing.T) {
	const full = "0/3 nodes are available: 3 Insufficient cpu."
	for _, tt := range []struct {
		name, documents string
		full            bool
	}{
		{"nobody waits", "", false},
		{"a pod has waited", pending("a", "{cpu: 250m, memory: 1Mi}", full, time.Hour), true},
		{"a pod has just begun to wait", pending("a", "{cpu: 250m, memory: 1Mi}", full, time.Minute), false},
		{"a pod waits for its pool", strings.Replace(pending("a", "{cpu: 1m}", full, time.Hour), "containers:", "nodeSelector: {pool: gpu}, containers:", 1), false},
		{"a pod waits for its one node", strings.Replace(pending("a", "{cpu: 1m}", full, time.Hour), "containers:",
			"affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}}}, containers:", 1), false},
		{"a pod waits for the zone of its volume", strings.Replace(pending("a", "{cpu: 1m}", full, time.Hour), "containers:", "volumes: [{name: v, persistentVolumeClaim: {claimName: v}}], containers:", 1), false},
		{"a pod of a lower priority waits", strings.Replace(pending("a", "{cpu: 1m}", full, time.Hour), "containers:", "priority: -10, containers:", 1), false},
		{"a pod of a higher priority waits", strings.Replace(pending("a", "{cpu: 1m}", full, time.Hour), "containers:", "priority: 10, containers:", 1), true},
		{"a pod that preempts none waits", strings.Replace(pending("a", "{cpu: 1m}", full, time.Hour), "containers:", "preemptionPolicy: Never, containers:", 1), false},
		{"a pod with a large init container waits", strings.Replace(pending("a", "{cpu: 1m}", full, time.Hour), "containers:", "initContainers: [{name: i, resources: {requests: {cpu: 8}}}], containers:", 1), false},
		{"a larger pod waits", pending("a", "{cpu: 2, memory: 1Mi}", full, time.Hour), false},
		{"a pod waits for a node of another kind", pending("a", "{cpu: 1m}", "0/3 nodes are available: 3 node(s) didn't match Pod's node affinity/selector.", time.Hour), false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, client := start(t, deployment("web", shop, 1)+pod("web-a", shop, ofWeb, requests)+tt.documents)
			components, err := client.Components(t.Context(), cluster.Scope{})
			if err != nil {
				t.Fatal(err)
			}
			target := components[0].Target
			if got := target.CapacityLeft != nil && *target.CapacityLeft == 0; got != tt.full || got && !strings.Contains(target.CapacityReason, "pod default/a") {
				t.Errorf("full: %t (%s), want %t", got, target.CapacityReason, tt.full)
			}
		})
	}
}

func TestAFullClusterNamesNoPodOfAnotherNamespace(t *testing.T) {
	_, client := start(t, webWith("", requests)+pending("merger, namespace: secret", "{cpu: 1m}", "0/3 nodes are available: 3 Insufficient cpu.", time.Hour))
	c, _ := firstUnderQuotas(t, client)
	if why := c.Target.CapacityReason; !strings.Contains(why, "full") || strings.Contains(why, "merger") || strings.Contains(why, "secret") {
		t.Errorf("the team reads %q", why)
	}
}

// Floors leave a tenth of a quota to others.
func TestAQuotaLimitsTheRoom(t *testing.T) {
	quota := func(spec, hard, used string) string { return resourceQuota("team", spec, hard, used) }
	for _, tt := range []struct {
		name, documents string
		want            int32 // -1 for unknown
	}{
		{"none", "", -1},
		{"of CPU", quota("", "requests.cpu: 10", "requests.cpu: 4"), 20},
		{"of memory, which is scarcer", quota("", "requests.cpu: 10, requests.memory: 2Gi", "requests.cpu: 4, requests.memory: 1Gi"), 3},
		{"of limits", quota("", "limits.cpu: 10", "limits.cpu: 4"), 5},
		{"of pods", quota("", "pods: 10", "pods: 7"), 2},
		{"that is used up", quota("", "cpu: 1", "cpu: 950m"), 0},
		{"of something else", quota("", "services: 1", "services: 1"), -1},
		{"of some pods only", quota("scopes: [BestEffort]", "pods: 1", "pods: 1"), -1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server, client := start(t, deployment("web", shop, 1)+pod("web-a", shop, ofWeb, requests+", limits: {cpu: 1}")+tt.documents)
			wantRoom(t, client, tt.want)
			server.Fail = func(_, path string) *apierrors.StatusError {
				return apierrors.NewForbidden(schema.GroupResource{Resource: "resourcequotas"}, "", nil)
			}
			if quotas, err := client.Quotas(t.Context(), cluster.Scope{}); err != nil || !quotas.Refused("default") {
				t.Errorf("without the permission: %v, %v; want no error, and a refusal on record", quotas, err)
			}
		})
	}
}

func TestGPUsLimitTheRoom(t *testing.T) {
	const full = "0/3 nodes are available: 3 Insufficient nvidia.com/gpu."
	const quota = "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team}\nstatus: {hard: {requests.nvidia.com/gpu: 20}, used: {requests.nvidia.com/gpu: 12}}\n---\n"
	for _, tt := range []struct {
		name, requests, documents string
		want                      int32 // -1 for unknown
	}{
		{"a quota", "{cpu: 1, nvidia.com/gpu: 2}", quota, 3},
		{"a quota, for pods without a GPU", "{cpu: 1}", quota, -1},
		{"a pod waits for one", "{cpu: 1, nvidia.com/gpu: 2}", pending("a", "{nvidia.com/gpu: 1}", full, time.Hour), 0},
		{"a pod waits for more", "{cpu: 1, nvidia.com/gpu: 2}", pending("a", "{nvidia.com/gpu: 8}", full, time.Hour), -1},
		{"a pod waits, for pods without a GPU", "{cpu: 1}", pending("a", "{nvidia.com/gpu: 1}", full, time.Hour), -1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, client := start(t, deployment("web", shop, 1)+pod("web-a", shop, ofWeb, tt.requests)+tt.documents)
			wantRoom(t, client, tt.want)
		})
	}
}

// wantRoom checks the room of the first component under the quotas. -1 is unknown.
func wantRoom(t *testing.T, client *cluster.Client, want int32) {
	t.Helper()
	components, err := client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	quotas, err := client.Quotas(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	quotas.Limit(components[0])
	got := int32(-1)
	if left := components[0].Target.CapacityLeft; left != nil {
		got = *left
	}
	if got != want {
		t.Errorf("there is room for %d more (%s), want %d", got, components[0].Target.CapacityReason, want)
	}
}
