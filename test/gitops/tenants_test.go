//go:build gitops

package gitops

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
)

// field returns a JSONPath of some objects, or "" if there are none.
func field(namespace, objects, path string) string {
	out, _ := run("", "kubectl", "get", objects, "--namespace="+namespace, "--output=jsonpath="+path)
	return out
}

// said returns both outputs of selfscale.
func said(args ...string) (string, error) {
	return run("", "sh", append([]string{"-c", `"$0" "$@" 2>&1`, *selfscale}, args...)...)
}

func contains(text, part string) error {
	if !strings.Contains(text, part) {
		return fmt.Errorf("got %q, want a text with %q", text, part)
	}
	return nil
}

func applyEventCRD(t *testing.T) {
	check(t, do(string(v1alpha1.EventCRD), "kubectl", "apply", "--server-side", "--force-conflicts", "--filename=-"))
	check(t, do("", "kubectl", "wait", "--for=condition=Established", "--timeout=1m", "crd", "--all"))
}

// teamChart has a policy and an event, whose specs change with each version.
func teamChart(version int) string {
	return fmt.Sprintf(`apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: team}
spec: {service: fresh, mode: Auto, budget: %d}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: without-workloads}
spec: {service: later, mode: Auto, budget: %[1]d}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingEvent
metadata: {name: sale}
spec: {selector: {}, replicas: %[1]d, duration: 1h}
`, 10+version)
}

func TestNoDeploymentWaitsForUs(t *testing.T) {
	f := newFleet(t, "team", 1, 3)
	applyEventCRD(t)
	for resource, format := range fleetObjects { // a workload without any history
		if resource != v1alpha1.GroupVersionResource {
			check(t, do("# YAML, not JSON\n"+fmt.Sprintf(format, "fresh", podsOfAWorkload), "kubectl", "apply", "--namespace=team", "--filename=-"))
		}
	}
	version := 0
	deploy := func() error {
		version++
		return helm("helm4", "team", "app", teamChart(version), "--wait", "--rollback-on-failure", "--timeout=30s")
	}
	// Helm passes an object without a status, so the upgrades begin when the controller has written one.
	installAndUpgrade := func(when, floors string) {
		t.Helper()
		check(t, do("", "helm4", "uninstall", "app", "--namespace=team", "--ignore-not-found"))
		check(t, deploy())
		check(t, eventually(func() error {
			return errors.Join(contains(field("team", "scalingpolicy/team", `{.status.conditions[?(@.type=="FloorsReady")]['status','reason']}`), floors),
				contains(field("team", "scalingevent/sale", "{.status.conditions[*].type}"), "Feasible"))
		}))
		check(t, errors.Join(deploy(), deploy()))
		t.Logf("FIGURE %s: helm install --wait and two upgrades have succeeded", when)
	}

	s := f.serve(t, "readOnly=true")
	installAndUpgrade("read-only", "False ReadOnly")
	s.stop()
	check(t, deploy())
	t.Log("FIGURE without a controller: helm upgrade --wait has succeeded")

	// Release 0.3.0 has left a status that holds up every upgrade.
	for object, status := range map[string]string{
		"ScalingPolicy, metadata: {name: team}": `{observedGeneration: 1, conditions: [{type: Ready, status: "False", reason: InsufficientData, message: old, lastTransitionTime: "2026-01-01T00:00:00Z"}]}`,
		"ScalingEvent, metadata: {name: sale}":  "{observedGeneration: 1}",
	} {
		check(t, do("# YAML, not JSON\n{apiVersion: self-scaling.github.io/v1alpha1, kind: "+object+", status: "+status+"}",
			"kubectl", "apply", "--server-side", "--force-conflicts", "--subresource=status", "--field-manager=self-scaling-status", "--namespace=team", "--filename=-"))
	}
	if err := helm("helm4", "team", "app", teamChart(version), "--wait", "--timeout=3s"); err == nil {
		t.Fatal("Helm does not wait for the status of release 0.3.0, so this test shows nothing")
	}
	s = f.serve(t, "readOnly=false")
	check(t, deploy())
	s.cycle(t)
	installAndUpgrade("on the first day", "False")

	check(t, errors.Join(os.Rename(f.store, filepath.Join(t.TempDir(), "away")), os.WriteFile(f.store, nil, 0o600)))
	installAndUpgrade("with the store down", "False")
	s.stop()

	check(t, errors.Join(do("", *selfscale, "release", "--all", "--namespace=team"), deploy()))
	t.Log("FIGURE after selfscale release: helm upgrade --wait has succeeded")
}

// fleets is the usage of several fleets.
type fleets []*fleet

func (all fleets) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) (err error) {
	for _, f := range all {
		err = errors.Join(err, f.Samples(ctx, from, to, step, add))
	}
	return err
}

func startControllers(t *testing.T, names string) {
	t.Cleanup(daemon("kube-controller-manager", "--kubeconfig="+os.Getenv("KUBECONFIG"), "--secure-port=0", "--leader-elect=false", "--controllers="+names))
}

// runJobs stands for a node: it runs the Jobs of a standalone installation with their own accounts, until the test ends.
func (f *fleet) runJobs(t *testing.T) {
	var done sync.WaitGroup
	t.Cleanup(done.Wait)
	done.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(500 * time.Millisecond) {
			var list batchv1.JobList
			must(0, json.Unmarshal([]byte(must(run("", "kubectl", "get", "jobs", "--namespace="+f.namespace, "--output=json"))), &list))
			for _, job := range slices.DeleteFunc(list.Items, func(j batchv1.Job) bool { return j.Status.StartTime != nil }) {
				pod := job.Spec.Template.Spec
				kubeconfig := f.kubeconfig(strings.TrimPrefix(pod.ServiceAccountName, "self-scaling-"))
				out, err := run("", "sh", slices.Concat([]string{"-c", `KUBECONFIG="$0" "$@" 2>&1`, kubeconfig, *selfscale, "hook"}, pod.Containers[0].Args)...)
				t.Logf("Job %s: %s", job.Name, out)
				if err != nil {
					t.Errorf("Job %s has failed: %v", job.Name, err)
				}
				status := fmt.Sprintf(`{"status": {"startTime": %[1]q, "completionTime": %[1]q, "succeeded": 1, "conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}}`, time.Now().UTC().Format(time.RFC3339))
				must(run("", "kubectl", "patch", "job", job.Name, "--namespace="+f.namespace, "--subresource=status", "--type=merge", "--patch="+status))
			}
		}
	})
}

func TestADeletedNamespaceAffectsOnlyItself(t *testing.T) {
	one, two, gone := newFleet(t, "one", 4, 1), newFleet(t, "two", 3, 1), newFleet(t, "gone", 2, 1)
	home := &fleet{namespace: "home", store: t.TempDir()}
	env := jobs.Env{Store: artifact.New(must(filebucket.New(home.store)), artifact.Options{}), Log: slog.New(slog.DiscardHandler), Run: "seed", Now: time.Now()}
	check(t, collector.New(fleets{one, two, gone}, collector.Options{Backfill: 72 * time.Hour, ByDay: true})(t.Context(), env))
	applyEventCRD(t)
	startControllers(t, "namespace,garbagecollector")
	upgrade := func(watched string) error {
		return do("", "helm4", "upgrade", "--install", "self-scaling", chart, "--namespace=home", "--create-namespace",
			"--set=mode=standalone,crds.enabled=false,admissionPolicy.keepFloors=none,watchNamespaces={"+watched+"}")
	}
	check(t, upgrade("one,gone,two"))
	s := home.start(t)
	floors := func(want int) error {
		return eventually(func() error { return is(one.floors()+two.floors(), want) })
	}
	s.cycle(t)
	check(t, floors(7))

	check(t, do("", "kubectl", "delete", "namespace", "gone", "--timeout=2m"))
	expiries := func() []string {
		const path = `{.items[*].metadata.annotations.self-scaling\.github\.io/expires}`
		return strings.Fields(field("one", "hpa", path) + " " + field("two", "hpa", path))
	}
	check(t, do("", "kubectl", "annotate", "hpa", "--all", "--namespace=one", "--overwrite", "self-scaling.github.io/expires="+time.Now().Add(5*time.Minute).UTC().Format(time.RFC3339)))
	check(t, do("", "kubectl", "annotate", "hpa", "--all", "--namespace=two", "--overwrite", "self-scaling.github.io/expires="+time.Now().Add(5*time.Minute).UTC().Format(time.RFC3339)))
	before := expiries()
	s.cycle(t)
	after := expiries()
	check(t, errors.Join(is(len(after), 7), is(slices.Min(after) > slices.Max(before), true)))
	t.Log("FIGURE 7 of 7 floors were renewed")
	findings, _ := said("doctor", "--namespace=home") // no pod runs, so it fails in any case
	check(t, contains(findings, "namespace gone does not exist"))

	out, err := said("pause", "--all", "--server="+s.url)
	t.Logf("FIGURE pause --all says: %s", out)
	check(t, errors.Join(err, contains(out, "restored: 7, remaining: 0"), contains(out, "in gone were not checked"), is(one.floors()+two.floors(), 0)))
	must(said("resume", "--all", "--server="+s.url))
	s.cycle(t)
	check(t, floors(7))

	check(t, contains(fmt.Sprint(upgrade("one")), "HorizontalPodAutoscaler two/w0 has a floor"))
	s.stop() // as the deletion of its pod would
	home.runJobs(t)
	check(t, do("", "helm4", "uninstall", "self-scaling", "--namespace=home", "--timeout=2m"))
	check(t, is(one.floors()+two.floors(), 0))
	check(t, eventually(func() error { return is(field("one", "roles,rolebindings", "{.items[*].metadata.name}"), "") }))
	t.Log("FIGURE helm uninstall has succeeded, and restored 7 of 7 floors")
}

func TestRemovingAWatchedNamespaceStrandsNoFloor(t *testing.T) {
	kept, removed := newFleet(t, "kept", 1, 1), newFleet(t, "removed", 2, 1)
	applyEventCRD(t)
	upgrade := func(watched string) error {
		return do("", "helm", "upgrade", "--install", "self-scaling", chart, "--namespace=kept",
			"--set=mode=standalone,crds.enabled=false,admissionPolicy.keepFloors=none,watchNamespaces={"+watched+"}")
	}
	check(t, upgrade("kept,removed"))
	kept.start(t)
	check(t, do("apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingEvent\nmetadata: {name: sale}\nspec: {selector: {}, replicas: 6, duration: 1h}", "kubectl", "apply", "--namespace=removed", "--filename=-"))
	check(t, eventually(func() error { return is(removed.floors(), 2) }))

	_, remedy, refused := strings.Cut(fmt.Sprint(upgrade("kept")), "is not in watchNamespaces: run ")
	check(t, is(refused, true))
	remedy, _, _ = strings.Cut(remedy, ",")
	check(t, do("", "sh", "-c", remedy))
	check(t, eventually(func() error { return upgrade("kept") }))
	check(t, is(removed.floors(), 0))

	// Without a cluster to look at, the chart cannot refuse. Then doctor finds what is left.
	check(t, do("", "kubectl", "patch", "hpa/w0", "--namespace=removed", "--type=merge", `--patch={"spec": {"minReplicas": 6}, "metadata": {"annotations": {
"self-scaling.github.io/floor": "6", "self-scaling.github.io/user-min-replicas": "3", "self-scaling.github.io/installation": "kept"}}}`))
	findings, _ := said("doctor", "--namespace=kept")
	check(t, errors.Join(contains(findings, "selfscale release --all --installation kept --namespace "), contains(findings, "the installation may read kept")))
}

func TestAnOldCRDDropsNoSetting(t *testing.T) {
	s := newFleet(t, "skewed", 1, 1).serve(t, "")
	applyEventCRD(t)
	apply := func(crd string) { check(t, do(crd, "kubectl", "replace", "--filename=-")) }
	apply(strings.ReplaceAll(string(v1alpha1.CRD), " budget:", " other:"))
	defer apply(string(v1alpha1.CRD))
	budget := 20
	check(t, eventually(func() error {
		budget++
		_, err := said("manage", "skewed/w0", fmt.Sprint("--budget=", budget), "--server="+s.url)
		return contains(fmt.Sprint(err), "CRD is older than this program")
	}))
	findings, _ := said("doctor", "--namespace=skewed")
	check(t, contains(findings, "cannot be stored: spec.budget"))
}

func TestManageBySelectorIsLinear(t *testing.T) {
	for _, size := range []int{100, 1000} {
		namespace := fmt.Sprint("many", size)
		s := newFleet(t, namespace, 1, 1).serve(t, "")
		(&fleet{namespace: namespace, size: size}).create(t) // after the server has listed the workloads
		time.Sleep(10 * time.Second)
		began := time.Now()
		out, err := said("manage", "--selector=!absent", "--budget=17", "--server="+s.url)
		t.Logf("FIGURE manage --selector has changed %d workloads in %.1f s", strings.Count(out, "is changed"), time.Since(began).Seconds())
		check(t, errors.Join(err, is(strings.Count(field(namespace, "scalingpolicies", "{.items[*].spec.budget}"), "17"), size)))
		s.stop()
	}
}

// No node runs the pod, so it never becomes Ready.
func TestACorrectedReleaseReplacesAPodThatCannotStart(t *testing.T) {
	if *selfscale == "" {
		t.Skip("by hand, with -selfscale")
	}
	startControllers(t, "statefulset,garbagecollector")
	for i, tt := range []struct{ helm, first, policy string }{
		{"helm", "rbac.create=true", "Parallel"},
		{"helm4", "rbac.create=true", "Parallel"},
		{"helm", "rbac.create=false", "OrderedReady"}, // as all earlier releases have made it
		{"helm4", "rbac.create=false", "OrderedReady"},
	} {
		namespace := fmt.Sprint("stuck", i)
		upgrade := func(values string) error {
			return do("", tt.helm, "upgrade", "--install", "self-scaling", chart, "--namespace="+namespace, "--create-namespace",
				"--set=mode=standalone,crds.enabled=false,admissionPolicy.keepFloors=none,watchNamespaces={"+namespace+"},"+values)
		}
		runs := func(tag string) error {
			return eventually(func() error {
				return contains(field(namespace, "pod/self-scaling-standalone-0", "{.spec.containers[0].image}"), ":"+tag)
			})
		}
		check(t, errors.Join(upgrade("image.tag=wrong,"+tt.first), runs("wrong")))
		volume := field(namespace, "pvc", "{.items[*].metadata.uid}")
		check(t, errors.Join(upgrade("image.tag=right"), runs("right")))
		check(t, errors.Join(is(field(namespace, "pvc", "{.items[*].metadata.uid}"), volume), is(field(namespace, "statefulsets", "{.items[*].spec.podManagementPolicy}"), tt.policy)))
		check(t, do("", tt.helm, "rollback", "self-scaling", "--namespace="+namespace))
		if tt.policy == "Parallel" {
			check(t, runs("wrong"))
		}
	}
}
