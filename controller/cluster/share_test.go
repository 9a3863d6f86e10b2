package cluster_test

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas"
)

func serving(t *testing.T, format string, values ...int) *cluster.Client {
	server := clustertest.New(t, clustertest.Kinds()...)
	for i, v := range values {
		server.Load("kubectl", fmt.Sprintf(format, i, v))
	}
	client, err := cluster.NewClient(server.Config())
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func TestSharedAutoscalersKeepTheirValues(t *testing.T) {
	client := serving(t, `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web%[1]d}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web%[1]d}
  maxReplicas: 9
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: %[2]d}}}]
  behavior: {scaleDown: {stabilizationWindowSeconds: %[2]d}}
`, 50, 50, 70)
	shared, err := client.SharedAutoscalers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	own, err := client.Autoscalers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(shared.All(), own.All()) {
		t.Errorf("shared autoscalers are %v, want %v", shared.All(), own.All())
	}
	same := func(all *cluster.Autoscalers) bool {
		behavior := func(i int) uintptr {
			return reflect.ValueOf(all.All()[i].Object.Object["spec"].(map[string]any)["behavior"]).Pointer()
		}
		return behavior(0) == behavior(1)
	}
	if !same(shared) || same(own) {
		t.Errorf("equal behaviors are one: %t if shared, %t if not", same(shared), same(own))
	}
}

func TestPodsOfOneOwnerKeepWhatDiffers(t *testing.T) {
	requests := []int{1, 1, 2, 1}
	client := serving(t, `apiVersion: v1
kind: Pod
metadata:
  name: web-%[1]d
  labels: {service: shop, app.kubernetes.io/servicecomponent: web, size: "%[2]d"}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: web, uid: web, controller: true}]
spec: {containers: [{name: a, resources: {requests: {cpu: "%[2]d"}}}]}
`, requests...)
	pods, _, err := client.Pods(t.Context(), cluster.Scope{})
	if err != nil || len(pods) != len(requests) {
		t.Fatalf("%d pods, %v", len(pods), err)
	}
	for i, p := range pods {
		if p.Requests[schemas.CPU] != float64(requests[i]) || p.Labels["size"] != fmt.Sprint(requests[i]) {
			t.Errorf("%s requests %v and has the labels %v, want %d in both", p.Name, p.Requests, p.Labels, requests[i])
		}
	}
}
