//go:build e2e

package e2e

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	results "github.com/self-scaling/self-scaling/store/daily"
)

// followsAll allows live floors for all components of TestScale, and measures the controller.
func (r *release) followsAll(t *testing.T) {
	table := results.Table{Day: time.Now().UTC().Truncate(24 * time.Hour)} // no review replaces that of today
	live := schemas.Outcome{Target: .7, Hours: 500, Quantile: .75, LivePrice: 45}
	for i := range scaleComponents {
		table.Of(schemas.ComponentID{Namespace: r.namespace, Service: "fleet", Component: fmt.Sprint("c", i)}).Choice = &schemas.Choice{
			Days: 7, Alone: schemas.Outcome{Target: .7, Hours: 500}, Floor: live, Best: live, Fallback: &schemas.Outcome{Target: .7, Hours: 500, Quantile: .75},
		}
	}
	if err := results.Write(t.Context(), r.open(t, artifact.Options{}), "test", table); err != nil {
		t.Fatal(err)
	}
	// The API server counts requests by their FlowSchema.
	r.kubectl(t, fmt.Sprintf(`apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: %[1]s}
spec:
  priorityLevelConfiguration: {name: workload-low}
  rules:
  - subjects: [{kind: ServiceAccount, serviceAccount: {namespace: %[1]s, name: %[2]s-controller}}]
    resourceRules: [{verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"], clusterScope: true}]
    nonResourceRules: [{verbs: ["*"], nonResourceURLs: ["*"]}]
`, r.namespace, r.name), "apply", "--filename=-")
	t.Cleanup(func() { r.afterwards(t, "delete", "flowschema/"+r.namespace) })
	r.ended(t, r.submit(t, "infer", nil), "Succeeded")

	pod := strings.TrimSpace(r.kubectl(t, "", "get", "pods", "--namespace="+r.namespace, "--selector=app.kubernetes.io/component=controller", "--output=name"))
	metrics := fmt.Sprintf("/api/v1/namespaces/%s/pods/%s:9090/proxy/metrics", r.namespace, strings.TrimPrefix(pod, "pod/"))
	value := func(path, series string) (n float64) {
		if m := regexp.MustCompile(`(?m)^\w*` + series + `\S* (\S+)$`).FindStringSubmatch(r.kubectl(t, "", "get", "--raw="+path)); m != nil {
			n, _ = strconv.ParseFloat(m[1], 64)
		}
		return n
	}
	eventually(t, "the controller follows all components", 10*time.Minute, func() error {
		if n := value(metrics, `live_floors\{usage="known"`); int(n) != scaleComponents {
			wait(t, 10*time.Second)
			return fmt.Errorf("it follows %g", n)
		}
		return nil
	})
	count := func() (requests, writes float64) {
		return value("/metrics", `dispatched_requests_total\{flow_schema="`+r.namespace), value(metrics, "live_floor_writes_total")
	}
	requests, writes := count()
	began := time.Now()
	wait(t, 2*time.Minute)
	requestsNow, writesNow := count()
	minutes := time.Since(began).Minutes()
	peak, limit := r.memoryPeak(t, pod), resource.MustParse(r.get(t, pod, "{.spec.containers[0].resources.limits.memory}"))
	t.Logf("FIGURE the controller follows %d components: at most %d MiB resident of %s; %.0f requests a minute, of which %.0f write live floors",
		scaleComponents, peak>>20, &limit, (requestsNow-requests)/minutes, (writesNow-writes)/minutes)
	if restarts := r.get(t, pod, "{.status.containerStatuses[0].restartCount}"); int64(peak) >= limit.Value()/2 || restarts != "0" {
		t.Errorf("want less than half of the limit and no restart; there were %s", restarts)
	}
}
