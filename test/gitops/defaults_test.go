//go:build gitops

package gitops

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

var steady = flag.String("steady", "", "the `program` test/internal/steady")

// labelledWorkload takes a name, the labels of the Deployment and those of the HPA.
const labelledWorkload = `apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, labels: {%[2]s}}
spec: {selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: a, image: none, resources: {requests: {cpu: 500m}}}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: %[1]s, labels: {%[3]s}}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: %[1]s}
  minReplicas: 2
  maxReplicas: 40
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 60}}}]
---
`

// A restart with another flag is what helm upgrade does.
func TestDefaultsFor500(t *testing.T) {
	if *selfscale == "" || *steady == "" {
		t.Skip("make test-defaults runs it")
	}
	const namespace, n = "policy", 500
	var manifests strings.Builder
	matches := map[string]bool{}
	for i := range n {
		name := fmt.Sprint("s", i)
		labels := [][2]string{{"tier: web", ""}, {"", "tier: web"}, {"tier: db", "tier: web"}, {"tier: db", ""}, {"", ""}}[i%5]
		fmt.Fprintf(&manifests, labelledWorkload, name, labels[0], labels[1])
		matches[name] = i%5 < 3
	}
	check(t, do(manifests.String(), "kubectl", "apply", "--server-side", "--validate=false", "--namespace="+namespace, "--filename=-"))
	store, address := folder+"/defaults", "127.0.0.1:"+freePort()
	check(t, do("", *steady, "-data="+store, "-namespace="+namespace, "-services="+strconv.Itoa(n)))

	// look returns each HPA as text, and its minReplicas.
	look := func() (map[string]string, map[string]int32) {
		texts, floors := map[string]string{}, map[string]int32{}
		list := must(client.Dynamic.Resource(cluster.HPAResource).Namespace(namespace).List(t.Context(), metav1.ListOptions{}))
		for i := range list.Items {
			o := &list.Items[i]
			texts[o.GetName()] = fmt.Sprint(o.Object["spec"], o.GetLabels(), o.GetAnnotations())
			floors[o.GetName()], _ = (&cluster.Autoscaler{Resource: cluster.HPAResource, Object: o}).Live()
		}
		return texts, floors
	}
	original, _ := look()
	// only checks that some HPAs have a floor, and that all others equal their manifests.
	only := func(raised map[string]bool) error {
		texts, floors := look()
		for name := range matches {
			if raised[name] && floors[name] <= 2 || !raised[name] && texts[name] != original[name] {
				return fmt.Errorf("%s should have a floor: %t, but is %s", name, raised[name], texts[name])
			}
		}
		return nil
	}
	serve := func(entries string) (stop func()) {
		return daemon(*selfscale, "serve", "--data="+store, "--listen="+address, "--namespace="+namespace, "--watch-namespaces="+namespace, "--defaults="+entries)
	}
	infer := func() error {
		return eventually(func() error { return do("", *selfscale, "infer", "--wait", "--server=http://"+address) })
	}

	startMetricsAPI(t) // without it, a cycle that is due would keep trying, and other runs would wait for it
	t.Cleanup(func() { showLogs(t, "selfscale") })
	stop := serve("")
	defer stop()
	check(t, eventually(func() error {
		policies, _, err := client.Policies(t.Context(), namespace)
		return errors.Join(err, is(len(policies), n))
	}))
	check(t, errors.Join(infer(), only(nil)))
	stop()

	began := time.Now()
	stop = serve("[{selector: {matchLabels: {tier: web}}, mode: Auto}]")
	defer stop()
	check(t, eventually(func() error { return only(matches) })) // which allows two minutes
	t.Logf("FIGURE exactly the %d matching HPAs of %d had floors %.0f s after the entry was added", 3*n/5, n, time.Since(began).Seconds())
	check(t, errors.Join(infer(), only(matches)))
	stop()

	began = time.Now()
	stop = serve("")
	defer stop()
	check(t, eventually(func() error { return only(nil) }))
	t.Logf("FIGURE all %d HPAs equalled their manifests %.0f s after the entry was removed", n, time.Since(began).Seconds())
}

// showLogs prints the beginning of each log of a program if the test has failed.
func showLogs(t *testing.T, program string) {
	if !t.Failed() {
		return
	}
	for _, name := range must(filepath.Glob(filepath.Join(folder, program+"-*.log"))) {
		text := must(os.ReadFile(name))
		t.Logf("%s:\n%s", name, text[:min(len(text), 5000)])
	}
}
