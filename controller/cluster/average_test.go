package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// Four pods serve 100 each, and a floor has added six.
func TestPodsThatStartAreNoLoad(t *testing.T) {
	const (
		ofPods      = "{type: Pods, pods: {metric: {name: hits}, %s: {type: AverageValue, averageValue: 100}}}"
		ofContainer = "{type: ContainerResource, containerResource: {name: cpu, container: app, %s: {type: Utilization, averageUtilization: 100}}}"
		external    = "{type: External, external: {metric: {name: hits}, %s: {type: AverageValue, averageValue: 100}}}"
		unknown     = -1
	)
	for _, tt := range []struct {
		name, metric string
		readyFor     time.Duration // the six; 0: not yet
		want         float64
	}{
		{"they start", ofPods, 0, 400},
		{"they may not have reported yet", ofPods, time.Second, unknown},
		{"they serve", ofPods, 2 * time.Minute, 1000},
		{"their containers start", ofContainer, 0, 400},
		{"their containers warm up", ofContainer, 2 * time.Minute, unknown},
		{"their containers are warm", ofContainer, 6 * time.Minute, 1000},
		{"the autoscaler has divided a total by all pods", external, 0, 1000},
	} {
		t.Run(tt.name, func(t *testing.T) {
			documents := deployment("web", shop, 10) +
				scales("web", "", fmt.Sprintf(tt.metric, "target"), "currentReplicas: 10, currentMetrics: ["+fmt.Sprintf(tt.metric, "current")+"]")
			for i := range 10 {
				status, readyFor := "phase: Pending", tt.readyFor
				if i < 4 {
					readyFor = time.Hour
				}
				if readyFor > 0 {
					status = fmt.Sprintf(`phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: %q}]`, time.Now().Add(-readyFor).UTC().Format(time.RFC3339))
				}
				documents += strings.Replace(pod(fmt.Sprint("web-", i), shop, ofWeb, requests), "phase: Running", status, 1)
			}
			_, client := start(t, documents)
			pods, components, err := client.Pods(t.Context(), cluster.Scope{})
			if err != nil {
				t.Fatal(err)
			}
			got := float64(unknown)
			if u := components[pods[0].Component].Metric.Usage; u != nil {
				got = u.Mean
			}
			if got != tt.want {
				t.Errorf("the load is %g, want %g", got, tt.want)
			}
		})
	}
}

// The autoscaler wants 10 replicas, and its status has an average of 60 for each pod.
func TestTheAverageCountsForThePodsThatExist(t *testing.T) {
	const (
		ofPods   = "{type: Pods, pods: {metric: {name: hits}, %s: {type: AverageValue, averageValue: 60}}}"
		external = "{type: External, external: {metric: {name: hits}, %s: {type: AverageValue, averageValue: 60}}}"
	)
	for _, tt := range []struct {
		name, metric  string
		desired, pods int
		want          float64
	}{
		{"a surge", external, 10, 13, 780},
		{"a canary beside all stable pods", external, 10, 20, 1200},
		{"a canary, with a metric of each pod", ofPods, 10, 20, 1200},
		{"a quota holds pods back", external, 10, 4, 240},
		{"the autoscaler has scaled up since it took the average", external, 20, 20, 600},
	} {
		t.Run(tt.name, func(t *testing.T) {
			status := fmt.Sprintf("currentReplicas: 10, desiredReplicas: %d, currentMetrics: [%s]", tt.desired, fmt.Sprintf(tt.metric, "current"))
			documents := deployment("web", shop, tt.desired) + scales("web", "", fmt.Sprintf(tt.metric, "target"), status)
			for i := range tt.pods {
				documents += startedPod{name: fmt.Sprint("web-", i), age: time.Hour, ready: time.Second}.String()
			}
			_, client := start(t, documents)
			pods, components, err := client.Pods(t.Context(), cluster.Scope{})
			if err != nil {
				t.Fatal(err)
			}
			if got := components[pods[0].Component].Metric.Usage; got == nil || got.Mean != tt.want {
				t.Errorf("the load is %+v, want %g", got, tt.want)
			}
		})
	}
}
