//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// newReleaseWithKEDA is newRelease for a test that goes on beside others, on a cluster that has
// KEDA and whose pods reach a Prometheus of the test.
func newReleaseWithKEDA(t *testing.T) *release {
	t.Helper()
	t.Parallel()
	c := newCluster(t)
	if !c.own {
		t.Skip("needs KEDA, and a Prometheus that the cluster's pods reach: make cluster")
	}
	return newRelease(t, c)
}

// A ScaledObject in a repository has the floor as one of its triggers. Self-scaling writes
// nothing to it, and the workload has the replicas that the floor asks for. Once
// self-scaling is gone, the other triggers alone decide, and the workload scales down. Only
// with a trigger of type external it does not: KEDA asks the scaler even for the name of its
// metric, so that its fallback has nothing to stand in for.
func TestKEDA(t *testing.T) {
	r := newReleaseWithKEDA(t)
	names := []string{"prometheus", "metrics-api", "external"}
	var all []workload
	var past []series
	for _, name := range names {
		all = append(all, workload{name: name, cpu: "10m", load: "-base=0 -peak=0"})
		past = append(past, series{"shop", name, daily(.015, .02)})
	}
	r.deploy(t, all...)
	r.kubectl(t, "", "patch", "scalingpolicy/shop", "--namespace="+r.namespace, "--type=merge", `--patch={"spec":{"mode":"Shadow"}}`)
	r.install(t, "controller.replicas=1", "api.replicas=1", "api.keda.enabled=true",
		"schedules.cycle.suspend=true", "schedules.train.suspend=true")
	url := startPrometheus(t, t.TempDir(), fmt.Sprintf(`global: {scrape_interval: 5s}
scrape_configs: [{job_name: self-scaling, honor_labels: true, static_configs: [{targets: ["%s:9090"]}]}]
`, r.get(t, "service/"+r.name+"-controller", "{.spec.clusterIP}")))
	triggers := map[string]string{
		"prometheus": fmt.Sprintf(`
  - type: prometheus
    metadata:
      serverAddress: %s
      query: max(selfscaling_floor_replicas{namespace="%s", service="shop", component="prometheus"})
      threshold: "1"
`, url, r.namespace),
		"metrics-api": fmt.Sprintf(`
  - type: metrics-api
    metadata:
      url: http://%s-controller.%s.svc:9090/metrics
      format: prometheus
      valueLocation: selfscaling_floor_replicas{namespace="%[2]s", service="shop", component="metrics-api"}
      aggregateFromKubeServiceEndpoints: "true"
      aggregationType: max
      targetValue: "1"
  fallback: {failureThreshold: 3, replicas: 0}
`, r.name, r.namespace),
		"external": fmt.Sprintf(`
  - type: external
    metadata:
      scalerAddress: %s-api.%s:9091
      component: shop/external
`, r.name, r.namespace),
	}
	for _, name := range names {
		r.kubectl(t, fmt.Sprintf(`apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: %[1]s}
spec:
  scaleTargetRef: {name: %[1]s}
  minReplicaCount: 1
  maxReplicaCount: 8
  advanced: {horizontalPodAutoscalerConfig: {behavior: {scaleDown: {stabilizationWindowSeconds: 0}}}}
  triggers:
  - {type: cpu, metricType: Utilization, metadata: {value: "60"}}%[2]s`, name, triggers[name]), "apply", "--namespace="+r.namespace, "--filename=-")
	}
	written := func() string {
		return r.get(t, "scaledobjects", "{range .items[*]}{.metadata.name} {.metadata.generation} {.metadata.annotations}{end}")
	}
	before := written()
	r.seed(t, "seed", 10, time.Now().UTC().Truncate(15*time.Minute), past...)
	r.ended(t, r.argo(t, "submit", "--from=workflowtemplate/"+r.name+"-infer", "--output=name"), "Succeeded")
	for _, name := range names {
		began := time.Now()
		eventually(t, name+" has the replicas of its floor", 4*time.Minute, func() error {
			floor := r.status(t, name).Floor
			if n := r.replicas(t, name); floor == nil || *floor < 2 || n != *floor {
				return fmt.Errorf("%d Ready pods; %+v", n, r.status(t, name))
			}
			return nil
		})
		t.Logf("FIGURE %s had the pods of its floor after %.0f s", name, time.Since(began).Seconds())
	}
	if after := written(); after != before {
		t.Errorf("the ScaledObjects have changed: %s, before %s", after, before)
	}
	r.kubectl(t, "", "scale", "deployment/"+r.name+"-api", "deployment/"+r.name+"-controller", "--replicas=0", "--namespace="+r.namespace)
	for _, name := range names[:2] {
		began := time.Now()
		eventually(t, name+" scales down without self-scaling", 10*time.Minute, func() error {
			if n := r.replicas(t, name); n != 1 {
				hpa := r.get(t, "hpa/keda-hpa-"+name, "{.status.conditions}")
				return fmt.Errorf("%d Ready pods; %s", n, strings.TrimSpace(hpa))
			}
			return nil
		})
		t.Logf("FIGURE without self-scaling, %s was at one pod after %.0f s", name, time.Since(began).Seconds())
	}
	if n := r.replicas(t, "external"); n < 2 {
		t.Errorf("external has %d pods without its scaler: the manual says that it does not scale down", n)
	}
}
