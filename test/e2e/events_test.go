//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

var resourceVersions = regexp.MustCompile(`"resourceVersion": "\d+",`)

// A hundred HPAs go through overlapping events, a typo, a refused list and a hold during a sale. Three have real pods,
// and scale down without delay, so any dip of a floor would delete one.
func TestEventsLoseNoPod(t *testing.T) {
	const hpas, withPods = 100, 3
	r := newRelease(t, newCluster(t))
	var manifests strings.Builder
	for i := range hpas {
		text := workload{name: fmt.Sprintf("web%02d", i), cpu: "10m", load: "-base=0 -peak=0", hpas: 1}.manifest()
		text = strings.Replace(text, "maxReplicas: 8", "maxReplicas: 20\n  behavior: {scaleDown: {stabilizationWindowSeconds: 0}}", 1)
		if i >= withPods {
			text = strings.Replace(text, "  replicas: 1\n", "  replicas: 1\n  paused: true\n", 1)
		}
		_, text, _ = strings.Cut(text, "---\n") // without its Service
		manifests.WriteString("---\n" + text)
	}
	r.kubectl(t, manifests.String(), "apply", "--namespace="+r.namespace, "--filename=-")
	r.deploy(t)
	r.install(t)
	address, token := r.forward(t, r.namespace, "service/"+r.name+"-api", 80), r.operator(t)

	var least atomic.Int64
	dips := []*atomic.Int64{r.watchDips(t, "hpa", "{.spec.minReplicas}", &least), r.watchDips(t, "deployments", "{.spec.replicas}", &least)}
	settle := func(what string, want int) {
		t.Helper()
		eventually(t, what, 3*time.Minute, func() error {
			numbers := strings.Fields(r.get(t, "hpa", "{.items[*].spec.minReplicas}") + " " + r.kubectl(t, "", "get", "deployments", "--namespace="+r.namespace, "--selector=!app.kubernetes.io/instance", "--output=jsonpath={.items[*].spec.replicas}"))
			if len(numbers) != 2*hpas || slices.ContainsFunc(numbers, func(n string) bool { return n != strconv.Itoa(want) }) {
				return fmt.Errorf("the minimums and the replicas are %v, want %d", numbers, want)
			}
			return nil
		})
	}
	create := func(name, spec string) {
		r.kubectl(t, "{apiVersion: self-scaling.github.io/v1alpha1, kind: ScalingEvent, metadata: {name: "+name+"}, spec: {selector: {}, "+spec+"}}", "apply", "--namespace="+r.namespace, "--filename=-")
	}
	warns := func(part string) {
		t.Helper()
		eventually(t, "the event warns", time.Minute, func() error {
			if got := r.get(t, "scalingevent/sale", "{.status.phase} {.status.warnings}"); !strings.HasPrefix(got, "Active") || !strings.Contains(got, part) {
				return fmt.Errorf("its status is %s", got)
			}
			return nil
		})
	}

	create("sale", "duration: 1h, replicas: 4")
	settle("the sale has its floors", 4)
	least.Store(4)
	create("short", "duration: 60s, replicas: 5")
	settle("the higher event has its floors", 5)
	eventually(t, "the higher event has ended", 3*time.Minute, func() error {
		if got := r.get(t, "hpa", "{.items[*].spec.minReplicas}"); strings.Trim(got, "4 ") != "" {
			return fmt.Errorf("the minimums are %s", got)
		}
		return nil
	})
	scale := []string{"scale", "--namespace=" + r.namespace, "--replicas=4"}
	for i := withPods; i < hpas; i++ { // an HPA without pods has no metrics, so it never scales down
		scale = append(scale, fmt.Sprintf("deployment/web%02d", i))
	}
	r.kubectl(t, "", scale...)
	settle("the pods of the higher event are gone", 4)

	r.kubectl(t, "", "patch", "scalingevent/sale", "--namespace="+r.namespace, "--type=merge", `--patch={"spec":{"duration":"2h","timeZone":"Europe/Madird"}}`)
	warns("Madird")

	roles := r.kubectl(t, "", "get", "roles", "--namespace="+r.namespace, "--output=json", "--selector=app.kubernetes.io/instance="+r.name)
	r.kubectl(t, strings.ReplaceAll(roles, `"scalingevents"`, `"nothing"`), "replace", "--filename=-")
	warns("last known plan")
	r.kubectl(t, "", "rollout", "restart", "deployment/"+r.name+"-controller", "--namespace="+r.namespace)
	r.kubectl(t, "", "rollout", "status", "deployment/"+r.name+"-controller", "--namespace="+r.namespace, "--timeout=3m")
	time.Sleep(30 * time.Second) // in which the new controller leads
	r.kubectl(t, resourceVersions.ReplaceAllString(roles, ""), "replace", "--filename=-")

	out, err := r.selfscale(t, address, token, "hold", "--namespace="+r.namespace, "--all", "--times=1.5", "--name=failover")
	if err != nil || !strings.Contains(out, "100 of 100 workloads are held") || strings.Contains(out, "no controller has answered") {
		t.Errorf("hold ends with %v:\n%s", err, out)
	}
	settle("the hold has multiplied the pods of the sale", 6)
	least.Store(6)
	r.kubectl(t, "", "delete", "scalingevent/sale", "--namespace="+r.namespace)
	time.Sleep(30 * time.Second)
	eventually(t, "the status names the workloads without pods, and only those", time.Minute, func() error {
		if got, want := r.get(t, "scalingevent/failover", "{.status.total.blocked} {.status.total.ready}"), fmt.Sprint(hpas-withPods, 6*withPods); got != want {
			return fmt.Errorf("the blocked workloads and the Ready pods are %s, want %s", got, want)
		}
		return nil
	})

	least.Store(0)
	r.kubectl(t, "", "delete", "scalingevent/failover", "--namespace="+r.namespace)
	eventually(t, "all minimums are restored", time.Minute, func() error {
		if got := r.get(t, "hpa", "{.items[*].spec.minReplicas}"); strings.Trim(got, "1 ") != "" {
			return fmt.Errorf("they are %s", got)
		}
		return nil
	})
	t.Logf("FIGURE events: %d dips of %d floors, and %d scale-downs below a floor", dips[0].Load(), hpas, dips[1].Load())
}

// watchDips fails the test for each version of a workload's object in which a number is below a bound.
func (r *release) watchDips(t *testing.T, resource, number string, least *atomic.Int64) *atomic.Int64 {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), r.programs["kubectl"], "--kubeconfig="+r.kubeconfig, "get", resource, "--namespace="+r.namespace, "--watch", `--output=jsonpath={.metadata.name} `+number+`{"\n"}`)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var dips atomic.Int64
	done := make(chan struct{})
	go func() {
		defer close(done)
		reached := map[string]int64{} // so that a version which arrives late does not count
		for lines := bufio.NewScanner(out); lines.Scan(); {
			name, text, _ := strings.Cut(lines.Text(), " ")
			n, _ := strconv.ParseInt(text, 10, 64)
			if bound := min(least.Load(), reached[name]); strings.HasPrefix(name, "web") && n < bound {
				dips.Add(1)
				t.Errorf("%s %s has fallen to %d, below %d", resource, name, n, bound)
			}
			reached[name] = max(reached[name], n)
		}
		if t.Context().Err() == nil {
			t.Errorf("the watch of %s has ended early", resource)
		}
	}()
	t.Cleanup(func() {
		<-done
		_ = cmd.Wait() // it was killed
	})
	return &dips
}
