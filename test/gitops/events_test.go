//go:build gitops

package gitops

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

var eventFigures = flag.Bool("event-figures", false, "run the events with 200 workloads, and the ramp on kwok")

// programs returns the folder with selfscale and the collector, which it builds once.
var programs = sync.OnceValue(func() string {
	must(run("", "go", "-C", "../..", "build", "-o", folder+"/programs/", "./cmd/selfscale", "./cmd/collector"))
	return folder + "/programs"
})

// eventFleet is an installation in one process, and workloads with HPAs in the namespaces policy, which has
// the chart's admission, and none.
type eventFleet struct {
	t            *testing.T
	label, store string
	address      string
	watched      string // the namespaces
	kill         func()
	specs        map[string]string // of the HPAs before any event
}

const home = "installed"

func newEventFleet(t *testing.T, label string) *eventFleet {
	_ = do("", "kubectl", "create", "namespace", home) // an earlier test may have done so
	check(t, do(string(v1alpha1.EventCRD), "kubectl", "apply", "--server-side", "--filename=-"))
	f := &eventFleet{t: t, label: label, store: filepath.Join(folder, "store-"+label), address: "127.0.0.1:" + freePort(), watched: "policy,none", kill: func() {}}
	t.Cleanup(func() {
		f.kill()
		for _, namespace := range []string{home, "policy", "none"} {
			for _, path := range []string{"self-scaling.github.io/v1alpha1/%s/scalingevents", "self-scaling.github.io/v1alpha1/%s/scalingpolicies", "autoscaling/v2/%s/horizontalpodautoscalers", "apps/v1/%s/deployments", "apps/v1/%s/replicasets"} {
				check(t, do("", "kubectl", "delete", "--raw=/apis/"+fmt.Sprintf(path, "namespaces/"+namespace)))
			}
		}
	})
	return f
}

// workload returns the manifests of a workload with two pods.
func (f *eventFleet) workload(namespace, name, mode string, most int) string {
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: %[2]s, namespace: %[1]s, labels: {fleet: %[5]s}}
spec:
  replicas: 2
  selector: {matchLabels: {app: %[2]s}}
  template:
    metadata: {labels: {app: %[2]s}}
    spec:
      tolerations: [{operator: Exists}]
      containers: [{name: a, image: none, resources: {requests: {cpu: 100m, memory: 128Mi}}}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: %[2]s, namespace: %[1]s, labels: {name: %[2]s}}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: %[2]s}
  minReplicas: 2
  maxReplicas: %[4]d
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: %[2]s, namespace: %[1]s}
spec: {service: %[2]s, mode: %[3]s}
---
`, namespace, name, mode, most, f.label)
}

func (f *eventFleet) create(manifests string) {
	check(f.t, do(manifests, "kubectl", "create", "--validate=false", "--filename=-"))
	f.specs = f.autoscalers()
}

// autoscalers returns the spec and the annotations of each HPA.
func (f *eventFleet) autoscalers() map[string]string {
	out := map[string]string{}
	for _, o := range must(client.Dynamic.Resource(cluster.HPAResource).List(f.t.Context(), metav1.ListOptions{LabelSelector: "name"})).Items {
		out[o.GetName()] = fmt.Sprint(o.Object["spec"], o.GetAnnotations())
	}
	return out
}

// minimums returns the minReplicas of each HPA.
func (f *eventFleet) minimums() map[string]int32 {
	out := map[string]int32{}
	for _, o := range must(client.Dynamic.Resource(cluster.HPAResource).List(f.t.Context(), metav1.ListOptions{LabelSelector: "name"})).Items {
		out[o.GetName()], _ = (&cluster.Autoscaler{Resource: cluster.HPAResource, Object: &o}).Live()
	}
	return out
}

func (f *eventFleet) reaches(want string) {
	f.t.Helper()
	check(f.t, eventually(func() error { return is(fmt.Sprint(f.minimums()), "map["+want+"]") }))
}

// restored waits until each HPA equals its manifest.
func (f *eventFleet) restored() {
	f.t.Helper()
	check(f.t, eventually(func() error {
		for name, has := range f.autoscalers() {
			if err := is(has, f.specs[name]); err != nil {
				return err
			}
		}
		return nil
	}))
}

// serve starts the installation, which kill then ends with SIGKILL.
func (f *eventFleet) serve() {
	f.kill = daemon(programs()+"/selfscale", "serve", "--data="+f.store, "--listen="+f.address, "--namespace="+home, "--watch-namespaces="+f.watched,
		"--price-core-hour=0.04", "--price-gib-hour=0.005", "--price-currency=EUR")
	check(f.t, eventually(func() error { _, err := f.ask("event", "list"); return err }))
}

func (f *eventFleet) ask(args ...string) (string, error) {
	return run("", programs()+"/selfscale", append(args, "--server=http://"+f.address)...)
}

func (f *eventFleet) event(args ...string) (e schemas.ScalingEvent) {
	f.t.Helper()
	out, err := f.ask(append(args, "--output=json")...)
	check(f.t, err)
	check(f.t, json.Unmarshal([]byte(out), &e))
	return e
}

func applyEvent(namespace, name, spec string) error {
	return do(fmt.Sprintf("apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingEvent\nmetadata: {name: %s}\nspec: {%s}", name, spec), "kubectl", "apply", "--namespace="+namespace, "--filename=-")
}

func says(text, want string) error {
	if !strings.Contains(text, want) {
		return fmt.Errorf("got %q, want %q in it", text, want)
	}
	return nil
}

// No workload has any history, and no pod runs.
func TestEventsWithTheBuiltProgram(t *testing.T) {
	f := newEventFleet(t, "quick")
	f.create(f.workload("policy", "a", "Auto", 20) + f.workload("policy", "b", "Auto", 5) + f.workload("policy", "c", "Shadow", 20) + f.workload("none", "d", "Auto", 20))
	f.serve()
	const all = "selector: {matchLabels: {fleet: quick}}, duration: 1h, "

	for spec, want := range map[string]string{
		all + "replicas: 3, keep: true":                "exactly one of",
		all + "replicas: 3, start: '2030-01-01T10:00'": "time zone",
		"duration: 1h, replicas: 3":                    "spec.selector: Required",
	} {
		check(t, says(fmt.Sprint(applyEvent("policy", "refused", spec)), want))
	}
	for name, x := range map[string]struct{ spec, want string }{
		"selector": {"selector: {matchExpressions: [{key: fleet, operator: In}]}, duration: 1h, replicas: 9", "the selector is not valid"},
		"past":     {all + "replicas: 9, start: '2020-01-01T10:00', timeZone: Europe/Madrid", "lies in the past"},
		"foreign":  {all + "replicas: 9, namespaces: [policy]", "an event in namespace none cannot select workloads in policy"},
	} {
		check(t, applyEvent("none", name, x.spec))
		check(t, eventually(func() error {
			return says(must(run("", "kubectl", "get", "scalingevent", name, "--namespace=none", "--output=wide")), x.want)
		}))
	}
	f.restored()

	check(t, applyEvent("policy", "team", all+"replicas: 4"))
	f.reaches("a:4 b:4 c:2 d:2")
	check(t, do("", "kubectl", "scale", "--namespace=policy", "--replicas=4", "deployment/a", "deployment/b")) // as their HPAs would
	held := f.event("hold", "--all-namespaces", "--selector=fleet=quick", "--times=3", "--name=failover")
	check(t, is(held.Status.Total.Blocked, 2))
	f.reaches("a:12 b:5 c:2 d:6")

	check(t, do("", "kubectl", "scale", "--namespace=policy", "--replicas=12", "deployment/a"))
	f.kill()
	must(run("", "kubectl", "delete", "scalingevent/failover", "--namespace="+home))
	f.serve()
	f.reaches("a:4 b:4 c:2 d:2")

	must(f.ask("pause", "policy/a"))
	f.reaches("a:2 b:4 c:2 d:2")
	must(f.ask("event", "delete", "team", "--namespace=policy"))
	f.restored()

	check(t, applyEvent("none", "short", "selector: {}, duration: 4s, timesCurrent: 1.5"))
	f.reaches("a:2 b:2 c:2 d:3")
	check(t, do("", "kubectl", "wait", "--for=condition=Ended", "--namespace=none", "scalingevent/short", "--timeout=1m"))
	f.restored()

	check(t, applyEvent("none", "last", all+"replicas: 7"))
	f.reaches("a:2 b:2 c:2 d:7")
	f.kill()
	check(t, do("", programs()+"/selfscale", "hook", "restore", "-cluster", "-namespace="+home, "-watch-namespaces=policy,none"))
	f.restored()
	check(t, says(must(run("", "kubectl", "get", "scalingevent/last", "--namespace=none", "--output=wide")), "uninstalled"))
}

func TestAHoldOfTwoHundred(t *testing.T) {
	if !*eventFigures {
		t.Skip("make test-events")
	}
	f := newEventFleet(t, "incident")
	var manifests strings.Builder
	for i := range 200 {
		manifests.WriteString(f.workload("policy", fmt.Sprint("h", i), "Auto", 20))
	}
	f.create(manifests.String())
	f.serve()
	check(t, errors.Join(os.RemoveAll(f.store), os.WriteFile(f.store, nil, 0o600))) // the store can be neither read nor written
	began := time.Now()
	must(f.ask("hold", "--namespace=policy", "--selector=fleet=incident", "--times=1.5", "--name=incident"))
	check(t, eventually(func() error {
		for _, n := range f.minimums() {
			if err := is(n, 3); err != nil {
				return err
			}
		}
		return nil
	}))
	took := time.Since(began)
	t.Logf("FIGURE from the command to the last of 200 floors: %.1f s", took.Seconds())
	if took > 15*time.Second {
		t.Error("want at most 15 s")
	}
	must(f.ask("event", "delete", "incident", "--namespace=policy"))
	f.restored()
}
