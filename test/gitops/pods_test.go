//go:build gitops

package gitops

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

func deployment(name string) string {
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s}
spec: {selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: a, image: none}]}}}
---
`, name)
}

// The metric asks for 3 pods.
const (
	load   = "apiVersion: external.metrics.k8s.io/v1beta1\nkind: ExternalMetricValue\nmetadata: {name: load}\nmetricName: loads\nvalue: '3'\n"
	loaded = `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: counted}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: counted}
  minReplicas: %d
  maxReplicas: 40
  metrics: [{type: External, external: {metric: {name: loads}, target: {type: AverageValue, averageValue: "1"}}}]
`
)

// Kubernetes' own controllers scale the workload, and look ten times a second. Nobody writes the floor
// again. Without admission, the first deployment costs pods, which shows that the test can see it.
func TestFiftyDeploymentsDeleteNoPod(t *testing.T) {
	defer daemon("kube-controller-manager", "--kubeconfig="+os.Getenv("KUBECONFIG"), "--secure-port=0", "--leader-elect=false", "--kube-api-qps=200",
		"--controllers=deployment,replicaset,horizontalpodautoscaling", "--horizontal-pod-autoscaler-sync-period=100ms")()
	for _, way := range ways {
		t.Run(way, func(t *testing.T) {
			m := orders.Manifest{Namespace: way, Name: "counted"}
			defer remove(m)
			pods := func() (names []string) {
				for _, p := range must(client.Metadata.Resource(cluster.Pods).Namespace(way).List(t.Context(), metav1.ListOptions{})).Items {
					names = append(names, p.Name)
				}
				return names
			}
			become := func(n int) error { return eventually(func() error { return is(len(pods()), n) }) }
			deploy := func(i int) error {
				how := [][]string{{"apply"}, {"apply", "--server-side"}, {"replace"}}[i%3]
				return do(fmt.Sprintf(loaded, 1+i%2), "kubectl", append(how, "--namespace="+way, "--filename=-")...)
			}
			check(t, errors.Join(do(deployment(m.Name)+load, "kubectl", "create", "--namespace="+way, "--filename=-"), deploy(0), become(3)))
			check(t, errors.Join(decide(m, 12, false), become(12)))
			if way == "none" {
				check(t, errors.Join(deploy(1), become(3)))
				return
			}
			before := pods()
			for i := range 50 {
				check(t, deploy(i))
				time.Sleep(100 * time.Millisecond)
			}
			check(t, is(fmt.Sprint(pods()), fmt.Sprint(before)))
		})
	}
}
