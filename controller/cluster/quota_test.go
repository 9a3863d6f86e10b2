package cluster_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
)

func resourceQuota(name, spec, hard, used string) string {
	return fmt.Sprintf("apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: %s}\nspec: {%s}\nstatus: {hard: {%s}, used: {%s}}\n---\n", name, spec, hard, used)
}

// webWith is a Deployment whose pod has further fields in its spec.
func webWith(fields, requests string) string {
	return deployment("web", shop, 1) + strings.Replace(pod("web-a", shop, ofWeb, requests), "spec: {", "spec: {"+fields, 1)
}

func TestAPodCountsAsInAQuota(t *testing.T) {
	const (
		cores     = "requests.cpu: 10"
		one       = "{cpu: 1}"
		high      = "priorityClassName: high, "
		ephemeral = "volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {storageClassName: fast, resources: {requests: {storage: 2Gi}}}}}}], "
	)
	class := func(operator string) string {
		return "scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: " + operator + "}]}"
	}
	for _, tt := range []struct {
		name, fields, requests, scope, hard string
		want                                int32 // -1 if the quota does not count the pod
	}{
		{"an init container", "initContainers: [{name: i, resources: {requests: {cpu: 3}}}], ", one, "", cores, 3},
		{"a sidecar beside an init container", "initContainers: [{name: s, restartPolicy: Always, resources: {requests: {cpu: 1}}}, {name: i, resources: {requests: {cpu: 3}}}], ", one, "", cores, 2},
		{"a sidecar without a request", "initContainers: [{name: s, restartPolicy: Always}], ", one, "", cores, 9},
		{"overhead", "overhead: {cpu: 500m}, ", one, "", cores, 6},
		{"pod-level resources", "resources: {requests: {cpu: 4}}, ", one, "", cores, 2},
		{"tenths of a core", "", "{cpu: 100m}", "", "cpu: 3", 27},
		{"ephemeral storage", "", "{ephemeral-storage: 2Gi}", "", "requests.ephemeral-storage: 10Gi", 4},
		{"its limit", "", "{}, limits: {ephemeral-storage: 3Gi}", "", "limits.ephemeral-storage: 10Gi", 3},
		{"huge pages", "", "{cpu: 1, hugepages-2Mi: 1Gi}", "", "hugepages-2Mi: 10Gi", 9},
		{"NotTerminating", "", one, "scopes: [NotTerminating]", cores, 9},
		{"Terminating", "", one, "scopes: [Terminating]", cores, -1},
		{"all scopes must match", "", one, "scopes: [NotTerminating, BestEffort]", "pods: 10", -1},
		{"BestEffort", "overhead: {cpu: 1}, ", "{}", "scopes: [BestEffort]", "pods: 10", 9},
		{"NotBestEffort", "", one, "scopes: [NotBestEffort]", "count/pods: 10", 9},
		{"its class", high, one, class("In, values: [high]"), cores, 9},
		{"another class", high, one, class("In, values: [low]"), cores, -1},
		{"all but its class", high, one, class("NotIn, values: [high]"), cores, -1},
		{"any class, without one", "", one, "scopes: [PriorityClass]", cores, -1},
		{"no class", "", one, class("DoesNotExist"), cores, 9},
		{"affinity across namespaces", "affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{podAffinityTerm: {namespaceSelector: {}}}]}}, ", one, "scopes: [CrossNamespacePodAffinity]", "pods: 10", 9},
		{"no such affinity", "", one, "scopes: [CrossNamespacePodAffinity]", "pods: 10", -1},
		{"an ephemeral volume", ephemeral, one, "", "persistentvolumeclaims: 10", 9},
		{"its storage class", ephemeral, one, "", "fast.storageclass.storage.k8s.io/requests.storage: 10Gi", 4},
		{"another storage class", ephemeral, one, "", "slow.storageclass.storage.k8s.io/requests.storage: 10Gi", -1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, client := start(t, webWith(tt.fields, tt.requests)+resourceQuota("team", tt.scope, tt.hard, ""))
			wantRoom(t, client, tt.want)
		})
	}
}

// database is a StatefulSet with one pod, and the claims of some pods.
func database(claims int) string {
	out := "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: db}\nspec: {replicas: 1, template: {metadata: {labels: " + shop + "}, spec: {containers: [{name: a}]}}, " +
		"volumeClaimTemplates: [{metadata: {name: data}, spec: {resources: {requests: {storage: 1Ti}}}}]}\n---\n" +
		pod("db-0", shop, "apiVersion: apps/v1, kind: StatefulSet, name: db", requests)
	for i := range claims {
		out += fmt.Sprintf("apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: data-db-%d}\nspec: {storageClassName: standard}\n---\n", i)
	}
	return out
}

func TestAStatefulSetNeedsQuotaOnlyForNewClaims(t *testing.T) {
	for _, tt := range []struct {
		entry, hard, used string
		claims            int
		want              int32
	}{
		{"persistentvolumeclaims", "10", "1", 1, 8},
		{"persistentvolumeclaims", "10", "10", 10, 9},
		{"requests.storage", "10Ti", "7Ti", 4, 5},
		{"standard.storageclass.storage.k8s.io/persistentvolumeclaims", "10", "5", 1, 4},
	} {
		_, client := start(t, database(tt.claims)+resourceQuota("team", "", tt.entry+": "+tt.hard, tt.entry+": "+tt.used))
		wantRoom(t, client, tt.want)
		c, quotas := firstUnderQuotas(t, client)
		for taken := range tt.want + 1 {
			quotas = quotas.Clone()
			quotas.Limit(c)
			if left, _ := c.Target.Shared.Left(); left != tt.want-taken || len(quotas.Needed(c)) > 0 {
				t.Errorf("%+v: after %d pods, %d are left, and the quota needs %v", tt, taken, left, quotas.Needed(c))
			}
			c.Target.Shared.Take(1)
		}
		if len(quotas.Needed(c)) != 1 {
			t.Errorf("%+v: one pod too many needs no higher quota", tt)
		}
	}
}

func firstUnderQuotas(t *testing.T, client *cluster.Client) (*cluster.Component, cluster.Quotas) {
	t.Helper()
	components, err := client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	quotas, err := client.Quotas(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	return components[0], quotas
}

func TestARemedyRaisesOnlyWhatStopsThePods(t *testing.T) {
	_, client := start(t, webWith("", "{cpu: 1}")+
		resourceQuota("team", "", "pods: 4, requests.cpu: 100, services.loadbalancers: 1, requests.nvidia.com/gpu: 1", "pods: 1, services.loadbalancers: 1, requests.nvidia.com/gpu: 1")+
		resourceQuota("jobs", "scopes: [Terminating]", "pods: 1", "pods: 1"))
	c, quotas := firstUnderQuotas(t, client)
	quotas.Limit(c)
	c.Target.Shared.Take(9)
	if got, _ := json.Marshal(quotas.Needed(c)); string(got) != `{"team":{"pods":"12"}}` {
		t.Errorf("ten pods need %s", got)
	}
}

func refuse(server *clustertest.Server, resource string) {
	server.Fail = func(_, path string) *apierrors.StatusError {
		if strings.HasSuffix(path, "/"+resource) {
			return apierrors.NewForbidden(schema.GroupResource{Resource: resource}, "", nil)
		}
		return nil
	}
}

func TestWhatIsUnknownOfAQuotaIsNamedAndCutsNoFloor(t *testing.T) {
	for _, tt := range []struct{ documents, refused, want string }{
		{webWith("", requests), "", ""},
		{webWith("", requests), "resourcequotas", "may not list the ResourceQuotas"},
		{database(5) + resourceQuota("team", "", "persistentvolumeclaims: 5", "persistentvolumeclaims: 5"), "persistentvolumeclaims", "PersistentVolumeClaims cannot be listed"},
		{database(0) + resourceQuota("team", "", "fast.storageclass.storage.k8s.io/requests.storage: 1", ""), "", "names no storage class"},
		{deployment("web", shop, 0) + resourceQuota("team", "", "limits.memory: 1", ""), "", "LimitRange"},
	} {
		server, client := start(t, tt.documents)
		if tt.refused != "" {
			refuse(server, tt.refused)
		}
		wantRoom(t, client, -1)
		c, quotas := firstUnderQuotas(t, client)
		if got := quotas.Clone().Unchecked(c); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("unchecked: %q, want %q", got, tt.want)
		}
	}
}
