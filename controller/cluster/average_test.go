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
