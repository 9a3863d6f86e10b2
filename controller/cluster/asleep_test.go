package cluster_test

import (
	"fmt"
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// rolloutUnderKEDA is a Rollout without pods. Its older ReplicaSet has the later name.
func rolloutUnderKEDA(replicas int) string {
	documents := fmt.Sprintf(`apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: storefront}
spec: {replicas: %d}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: storefront}
spec: {minReplicaCount: 0, maxReplicaCount: 40, scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: storefront}}
---
`, replicas)
	for _, set := range []struct{ hash, created, cpu string }{{"b", "2026-01-01", "2"}, {"a", "2026-02-01", "500m"}} {
		documents += fmt.Sprintf(`apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: storefront-%s, creationTimestamp: "%sT00:00:00Z", ownerReferences: [{apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: storefront, uid: x, controller: true}]}
spec: {template: {metadata: {labels: %s}, spec: {containers: [{name: a, resources: {requests: {cpu: %s}}}]}}}
---
`, set.hash, set.created, shop, set.cpu)
	}
	return documents
}

func TestARolloutAtZeroReplicasIsFound(t *testing.T) {
	_, client := start(t, rolloutUnderKEDA(0))

	c := onlyComponent(t, client)
	if c.ID.Service != "shop" || c.ID.Component != "web" || !c.Target.Scalable || c.Owner.User == nil || c.Requests[schemas.CPU] != 0.5 {
		t.Errorf("found %s with the target %+v and the requests %v, want shop/web, scalable, with its ScaledObject and 0.5 cores", c.ID, c.Target, c.Requests)
	}
	_, sampled, err := client.Pods(t.Context(), cluster.Scope{})
	if err != nil || !sampled[c.ID].Asleep {
		t.Errorf("the sampler gets %+v (error %v), want a workload that is asleep", sampled, err)
	}
}

func TestARolloutWhosePodsAreMissingIsNotAsleep(t *testing.T) {
	_, client := start(t, rolloutUnderKEDA(3))
	_, sampled, err := client.Pods(t.Context(), cluster.Scope{})
	if err != nil || len(sampled) > 0 {
		t.Errorf("the sampler gets %+v (error %v), want nothing, because the usage is unknown", sampled, err)
	}
}
