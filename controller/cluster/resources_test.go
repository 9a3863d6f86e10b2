package cluster_test

import (
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestRequestsAndLimitsOfAWholePod(t *testing.T) {
	const small = "resources: {requests: {cpu: 250m, memory: 100}, limits: {cpu: 1}}"
	for text, want := range map[string][2]schemas.Requests{
		"{resources: {requests: {cpu: 2}}, containers: [{" + small + "}]}":                          {{schemas.CPU: 2, schemas.Memory: 100}, {schemas.CPU: 1}},
		"{resources: {requests: {cpu: 2}, limits: {cpu: 3}}, containers: [{}]}":                     {{schemas.CPU: 2}, {schemas.CPU: 3}},
		"{containers: [{" + small + "}], initContainers: [{restartPolicy: Always, " + small + "}]}": {{schemas.CPU: .5, schemas.Memory: 200}, {schemas.CPU: 2}},
		"{containers: [{" + small + "}, {}]}":                                                       {},
	} {
		var spec corev1.PodSpec
		if err := yaml.Unmarshal([]byte(text), &spec); err != nil {
			t.Fatal(err)
		}
		if requests, limits := cluster.PodRequests(&spec), cluster.PodLimits(&spec); !maps.Equal(requests, want[0]) || !maps.Equal(limits, want[1]) {
			t.Errorf("%s: %v and %v, want %v", text, requests, limits, want)
		}
	}
}
