package cluster_test

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

var testsBegan = time.Now().Truncate(time.Second)

// startedPod is a pod of the Deployment web. Its times count from its creation.
type startedPod struct {
	name    string
	age     time.Duration
	cpu     string        // its request; the default is the template's
	running time.Duration // when its container was started
	ready   time.Duration // when its container last became Ready; 0: not yet
	gate    time.Duration // when its readiness gate opened; 0: it has none
	// nodeBack is when its node came back, which changes the condition Ready alone.
	nodeBack time.Duration
}

func (p startedPod) String() string {
	at := func(d time.Duration) string { return testsBegan.Add(d - p.age).UTC().Format(time.RFC3339) }
	condition := func(kind string, d time.Duration) string {
		return fmt.Sprintf(`{type: %s, status: "True", lastTransitionTime: %q},`, kind, at(d))
	}
	var gates, conditions string
	if p.ready > 0 {
		conditions = condition("ContainersReady", p.ready) + condition("Ready", max(p.ready, p.gate, p.nodeBack))
	}
	if p.gate > 0 {
		gates = "{conditionType: example.com/registered}"
		conditions += condition("example.com/registered", p.gate)
	}
	return fmt.Sprintf(`apiVersion: v1
kind: Pod
metadata: {name: %s, uid: %[1]s, creationTimestamp: %q, labels: %s, ownerReferences: [{%s, uid: x, controller: true}]}
spec: {readinessGates: [%s], containers: [{name: a, resources: {requests: {cpu: %s}}}]}
status: {phase: Running, conditions: [%s], containerStatuses: [{name: a, state: {running: {startedAt: %q}}}]}
---
`, p.name, at(0), shop, ofWeb, gates, cmp.Or(p.cpu, "500m"), conditions, at(p.running))
}

func podsOfWeb(pods ...startedPod) string {
	var documents string
	for i, p := range pods {
		p.name = fmt.Sprint("web-", i)
		p.age = cmp.Or(p.age, 2*time.Hour)
		documents += p.String()
	}
	return documents
}

func onlyComponent(t *testing.T, client *cluster.Client) *cluster.Component {
	t.Helper()
	components, err := client.Components(t.Context(), cluster.Scope{})
	if err != nil || len(components) != 1 {
		t.Fatalf("%d components, error %v; want one", len(components), err)
	}
	return components[0]
}

func TestTheLeadTimeIsThatOfAStart(t *testing.T) {
	const s, m = time.Second, time.Minute
	quick := startedPod{running: s, ready: 3 * s}
	flapped := startedPod{running: s, ready: 4*m + 7*s}
	afterNodeOutage := startedPod{running: s, ready: 3 * s, nodeBack: 41 * m}
	for _, tt := range []struct {
		name string
		pods []startedPod
		want time.Duration
	}{
		{"one of four pods has failed a probe", []startedPod{quick, quick, quick, flapped}, 3 * s},
		{"one of two has", []startedPod{flapped, quick}, 3 * s},
		{"the node of all pods was away", []startedPod{afterNodeOutage, afterNodeOutage}, 3 * s},
		{"one pod has waited for a node", []startedPod{quick, quick, {running: 4 * m, ready: 4*m + 2*s}}, 4*m + 2*s},
		{"slow starts differ", []startedPod{{ready: 3 * m}, {ready: 4 * m}, {ready: 6 * m}}, 6 * m},
		{"one pod has found its model in a cache", []startedPod{{ready: 10 * s}, {ready: 5 * m}, {ready: 6 * m}}, 6 * m},
		{"a load balancer must register the pod", []startedPod{{ready: 3 * s, gate: 45 * s}}, 45 * s},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, client := start(t, deployment("web", shop, len(tt.pods))+podsOfWeb(tt.pods...))
			if got := onlyComponent(t, client).LeadTime; got != tt.want {
				t.Errorf("the lead time is %s, want %s", got, tt.want)
			}
		})
	}
}

func TestTheLeadTimeOutlastsFailedProbesOfAllPods(t *testing.T) {
	quick, flapped := startedPod{ready: 3 * time.Second}, startedPod{ready: 20 * time.Minute}
	server, client := start(t, deployment("web", shop, 2)+podsOfWeb(quick, quick))
	onlyComponent(t, client)

	for _, name := range []string{"web-0", "web-1"} {
		server.Delete("pods", "default", name)
	}
	server.Load("kubelet", podsOfWeb(flapped, flapped))

	if got := onlyComponent(t, client).LeadTime; got != 3*time.Second {
		t.Errorf("the lead time is %s, want the 3s that were seen first", got)
	}
}

// The template requests 500m.
func TestAStartupBoostIsNotTheSizeOfAPod(t *testing.T) {
	const s = time.Second
	warm, withSidecar := startedPod{ready: s}, startedPod{ready: s, cpu: "600m"}
	for _, tt := range []struct {
		name string
		pods []startedPod
		want float64
	}{
		{"a boosted pod starts", []startedPod{warm, warm, {age: 5 * s, cpu: "1500m"}}, 0.5},
		{"it keeps its boost for a while after Ready", []startedPod{warm, {age: time.Minute, ready: s, cpu: "1500m"}}, 0.5},
		{"all pods have an injected sidecar", []startedPod{withSidecar, {age: 5 * s, cpu: "1600m"}}, 0.6},
		{"no pod is warm yet", []startedPod{{age: time.Minute, ready: s, cpu: "600m"}, {age: 5 * s, cpu: "1600m"}}, 0.6},
		{"a rollout brings the template's new request", []startedPod{{ready: s, cpu: "2"}, {age: 5 * s}}, 0.5},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, client := start(t, deployment("web", shop, len(tt.pods))+podsOfWeb(tt.pods...))
			component := onlyComponent(t, client)
			_, sampled, err := client.Pods(t.Context(), cluster.Scope{})
			if err != nil {
				t.Fatal(err)
			}
			forFloors, forSamples := component.Requests[schemas.CPU], sampled[component.ID].Requests[schemas.CPU]
			if forFloors != tt.want || forSamples != tt.want {
				t.Errorf("the request is %g for floors and %g for samples, want %g", forFloors, forSamples, tt.want)
			}
		})
	}
}
