//go:build gitops

package gitops

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

const (
	podsPerNode = 40
	nodeStartup = 90 * time.Second
)

// simulateCluster runs Kubernetes' controllers and its scheduler, and kwok as the kubelet of all nodes.
func simulateCluster(t *testing.T) {
	var module struct{ Dir string }
	check(t, json.Unmarshal([]byte(must(run("", "go", "-C", folder, "mod", "download", "-json", "sigs.k8s.io/kwok@v0.8.0"))), &module))
	var stages strings.Builder
	for _, name := range []string{"node/fast/node-initialize.yaml", "pod/fast/pod-ready.yaml", "pod/fast/pod-delete.yaml"} {
		fmt.Fprintf(&stages, "---\n%s\n", must(os.ReadFile(filepath.Join(module.Dir, "kustomize/stage", name))))
	}
	kubeconfig := "--kubeconfig=" + os.Getenv("KUBECONFIG")
	t.Cleanup(daemon("kwok", kubeconfig, "--config="+file("kwok.yaml", stages.String()), "--manage-all-nodes", "--cidr=10.250.0.0/16"))
	t.Cleanup(daemon("kube-scheduler", kubeconfig, "--secure-port=0", "--leader-elect=false"))
	t.Cleanup(daemon("kube-controller-manager", kubeconfig, "--secure-port=0", "--leader-elect=false", "--kube-api-qps=100",
		"--controllers=deployment,replicaset,statefulset,horizontalpodautoscaling,resourcequota,persistentvolume-binder,ephemeral-volume"))
}

func addNodes(from, to int) error {
	var nodes strings.Builder
	for i := from; i < to; i++ {
		fmt.Fprintf(&nodes, "apiVersion: v1\nkind: Node\nmetadata: {name: n%d}\nstatus:\n  allocatable: {cpu: %dm, memory: 64Gi, pods: '110'}\n---\n", i, 100*podsPerNode)
	}
	return do(nodes.String(), "kubectl", "create", "--validate=false", "--filename=-")
}

func listPods(ctx context.Context) (out []corev1.Pod) {
	for _, namespace := range []string{"policy", "none"} {
		for _, o := range must(client.Dynamic.Resource(cluster.Pods).Namespace(namespace).List(ctx, metav1.ListOptions{})).Items {
			var p corev1.Pod
			must(0, runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &p))
			out = append(out, p)
		}
	}
	return out
}

// readyAt returns when a pod became Ready, or zero.
func readyAt(p *corev1.Pod) time.Time {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
			return c.LastTransitionTime.Time
		}
	}
	return time.Time{}
}

// scaleNodes is a node autoscaler until a time. It orders a node only for pods that find no room, and the
// node takes nodeStartup to come.
func scaleNodes(t *testing.T, nodes int, until time.Time, meanwhile func()) {
	var ordered []time.Time
	for ; time.Now().Before(until); time.Sleep(10 * time.Second) {
		waiting := must(client.Metadata.Resource(cluster.Pods).List(t.Context(), metav1.ListOptions{FieldSelector: "spec.nodeName="}))
		old := slices.DeleteFunc(waiting.Items, func(p metav1.PartialObjectMetadata) bool { return time.Since(p.CreationTimestamp.Time) < 5*time.Second })
		for podsPerNode*len(ordered) < len(old) {
			ordered = append(ordered, time.Now())
		}
		for len(ordered) > 0 && time.Since(ordered[0]) >= nodeStartup {
			check(t, addNodes(nodes, nodes+1))
			nodes, ordered = nodes+1, ordered[1:]
		}
		meanwhile()
	}
}

// seed gives workloads three days of usage that asks for just under two pods.
func (f *eventFleet) seed(ids [][2]string) {
	end := time.Now().UTC().Truncate(15 * time.Minute)
	var csv strings.Builder
	csv.WriteString("time,service,component,cpu,namespace\n")
	for at := end.AddDate(0, 0, -3); at.Before(end); at = at.Add(15 * time.Minute) {
		for i, id := range ids {
			fmt.Fprintf(&csv, "%s,%[2]s,%[2]s,%.3f,%s\n", at.Format(time.RFC3339), id[1], .09+.01*float64(i%5), id[0])
		}
	}
	check(f.t, do("", programs()+"/collector", "-run=seed", "-history="+file("usage.csv", csv.String()), "-now="+end.Format(time.RFC3339), "-store=file://"+f.store))
}

// Of 200 workloads, 5 have too low a maxReplicas, 5 are in mode Shadow, 5 have no history, and 10 share a
// quota. The controller is killed in the middle of the ramp.
func TestARampOfTwoHundredOnSlowNodes(t *testing.T) {
	if !*eventFigures {
		t.Skip("make test-events")
	}
	f := newEventFleet(t, "sale")
	simulateCluster(t)
	manifests := "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team, namespace: none}\nspec: {hard: {requests.cpu: '3'}}\n---\n"
	var measured [][2]string
	for i := range 200 {
		namespace, name, mode, most := "policy", fmt.Sprintf("w%03d", i), "Auto", 20
		switch i / 5 {
		case 0:
			most = 3
		case 1:
			mode = "Shadow"
		case 3, 4:
			namespace = "none"
		}
		if i/5 != 2 {
			measured = append(measured, [2]string{namespace, name})
		}
		manifests += f.workload(namespace, name, mode, most)
	}
	const nodes = 400 / podsPerNode // which are full
	check(t, addNodes(0, nodes))
	f.create(manifests)
	f.seed(measured)
	check(t, eventually(func() error {
		return is(len(slices.DeleteFunc(listPods(t.Context()), func(p corev1.Pod) bool { return readyAt(&p).IsZero() })), 400)
	}))
	f.serve()
	check(t, eventually(func() error { _, err := f.ask("infer", "--wait"); return err }))

	created := time.Now()
	start := created.Add(16 * time.Minute).Truncate(time.Second) // 10 for the ramp, 3 for nodes, and the lead time
	flags := []string{"event", "create", "sale", "--all-namespaces", "--selector=fleet=sale", "--start=" + start.Format(time.RFC3339), "--for=1m", "--times=2.5", "--ramp-down=1m"}
	checked := f.event(append(flags, "--dry-run")...)
	t.Log(must(f.ask(flags...)))
	killed := false
	scaleNodes(t, nodes, start, func() {
		if !killed && time.Since(checked.Status.RampStart) > 5*time.Minute {
			killed = true
			f.kill()
			time.Sleep(15 * time.Second)
			f.serve()
		}
	})
	check(t, do("", "kubectl", "wait", "--for=condition=PodsReady", "--namespace="+home, "scalingevent/sale", "--timeout=0"))
	t.Log(must(run("", "kubectl", "get", "scalingevents", "--all-namespaces")))

	ready, cores, longestWait := map[string]int32{}, 0.0, time.Duration(0)
	var starts []time.Time
	var last time.Time
	for _, p := range listPods(t.Context()) {
		at := readyAt(&p)
		if !at.IsZero() && !at.After(start) {
			ready[p.Labels["app"]]++
		}
		if p.CreationTimestamp.After(created) {
			starts, cores = append(starts, p.CreationTimestamp.Time), cores+p.Spec.Containers[0].Resources.Requests.Cpu().AsApproximateFloat64()
			longestWait, last = max(longestWait, at.Sub(p.CreationTimestamp.Time)), slices.MaxFunc([]time.Time{last, at}, time.Time.Compare)
		}
	}
	var pods, short int32
	for _, w := range checked.Status.Workloads {
		has := ready[w.Component]
		pods += has
		if has < w.Planned {
			t.Errorf("%s has %d Ready pods at the start, want the %d of the check", w.Component, has, w.Planned)
		}
		if has < 4 { // the lowest usage asks for that many
			short++
		}
		if (has < 4 || has < w.Asked) && len(w.Obstacles) == 0 {
			t.Errorf("%s has only %d pods, and the check has not named it", w.Component, has)
		}
	}
	busiest := 0
	for _, from := range starts {
		busiest = max(busiest, len(slices.DeleteFunc(slices.Clone(starts), func(at time.Time) bool { return at.Before(from) || at.Sub(from) >= time.Minute })))
	}
	total := checked.Status.Total
	t.Logf("FIGURE %d of %d planned pods were Ready at the start, the last one %s before it; the longest wait for a node was %s", pods, total.Planned, start.Sub(last), longestWait)
	t.Logf("FIGURE the busiest minute had %d of %d starts", busiest, len(starts))
	t.Logf("FIGURE the check said %.1f added cores, and %.1f were added; it named %d workloads, and %d fell short", total.AddedCores, cores, total.Blocked, short)
	check(t, errors.Join(is(5*busiest <= len(starts), true), is(longestWait >= nodeStartup, true), is(total.Blocked, 25),
		is(math.Abs(cores/total.AddedCores-1) <= .1, true), is(math.Abs(float64(pods)/float64(total.Planned)-1) <= .1, true)))

	check(t, do("", "kubectl", "wait", "--for=condition=Ended", "--namespace="+home, "scalingevent/sale", "--timeout=4m"))
	f.restored()
	t.Log("FIGURE each HPA equals its manifest afterwards")
}
