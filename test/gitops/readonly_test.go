//go:build gitops

package gitops

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

// All policies say Auto. The audit log also has the requests that the API server refuses.
func TestAReadOnlyTrialWritesToNoAutoscaler(t *testing.T) {
	f, begun := newFleet(t, "trial", 10, 3), time.Now()
	f.install(t, "readOnly=true,engine=jobs")
	for range 3 {
		time.Sleep(time.Second) // a run within the same second is not newer
		check(t, f.infer("-read-only"))
	}
	s := f.serve(t, "readOnly=true")
	for range 3 {
		time.Sleep(time.Second)
		s.cycle(t)
	}
	const remedy = "--set readOnly=false"
	check(t, eventually(func() error {
		ready := must(run("", "kubectl", "get", "scalingpolicy/w0", "--namespace=trial", `--output=jsonpath={.status.conditions[?(@.type=="FloorsReady")].message} {.status.components[0].floor}`))
		return is(strings.Contains(ready, remedy) && !strings.HasSuffix(ready, " "), true)
	}))
	said := must(run("", "sh", "-c", `"$0" manage trial/w1 --mode Auto --server="$1" 2>&1`, *selfscale, s.url))
	findings, _ := run("", *selfscale, "doctor", "--namespace=trial") // no pod runs, so it fails in any case
	check(t, errors.Join(is(strings.Contains(said, remedy), true), is(strings.Contains(findings, remedy), true)))
	s.stop()

	requests, written := f.requests(begun), map[string]int{}
	for _, r := range requests {
		if r.writes() {
			written[r.ObjectRef.Resource]++
		}
	}
	t.Logf("FIGURE in 6 cycles, %d requests have written to %v", len(requests), written)
	check(t, is(written["scalingpolicies"] >= f.size, true))
	delete(written, "scalingpolicies")
	delete(written, "events")
	check(t, errors.Join(is(len(written), 0), is(f.floors(), 0)))

	// The end of the trial needs only the value, which also shows that the log would have had the writes.
	f.serve(t, "readOnly=false").cycle(t)
	check(t, is(len(writesTo("horizontalpodautoscalers", f.requests(begun))) >= f.size, true))
}

func TestAnUpgradeToReadOnlyLeavesNoFloorBehind(t *testing.T) {
	m := orders.Manifest{Namespace: "back", Name: "web", Min: 2, Max: 40, Target: 60}
	check(t, release(m.Namespace, "mode=standalone"))
	check(t, errors.Join(apply(m, "tool"), decide(m, 12, false)))
	if err := release(m.Namespace, "mode=standalone", "readOnly=true"); err == nil || !strings.Contains(err.Error(), "back/web has a floor") {
		t.Errorf("with a floor, the upgrade ends with %v", err)
	}
	check(t, bind.Release(t.Context(), client, live(m)))
	check(t, release(m.Namespace, "mode=standalone", "readOnly=true"))
	admission := must(run("", "kubectl", "get", "mutatingadmissionpolicies,mutatingwebhookconfigurations,validatingadmissionpolicies", "--output=name"))
	check(t, is(strings.Contains(admission, "/back-"), false))
}
