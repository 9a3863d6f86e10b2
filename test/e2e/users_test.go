//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// slow is the latency above which a request counts against an SLO.
const slow = 550 * time.Millisecond

// users send the requests of each second at once. A pod that has a CPU limit at its request, and uses 78 % of it,
// thus answers the last one after about 780 ms, however fast the machine is.
type users struct {
	workload string
	since    time.Time
	// peak is the number of requests a second in two minutes of three, unless it is 0.
	peak atomic.Int64

	mu        sync.Mutex
	fast, all int
}

// startUsers sends some requests a second to the Service NAME-http, until the test ends.
func (r *release) startUsers(t *testing.T, name string, quiet int64) *users {
	u, url := &users{workload: name, since: time.Now()}, "http://"+r.get(t, "service/"+name+"-http", "{.spec.clusterIP}")+":8080/work"
	var sending sync.WaitGroup
	t.Cleanup(sending.Wait)
	sending.Go(func() {
		for now := range time.Tick(time.Second) {
			if t.Context().Err() != nil {
				return
			}
			n := quiet
			if now.Minute()%3 != 2 {
				n = max(n, u.peak.Load())
			}
			for range n {
				sending.Go(func() { u.ask(url) })
			}
		}
	})
	return u
}

// ask sends a request over a new connection, so that new pods get their part.
func (u *users) ask(url string) {
	client, began := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}, time.Now()
	answer, err := client.Get(url)
	if err == nil {
		answer.Body.Close()
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.all++
	if err == nil && answer.StatusCode == http.StatusOK && time.Since(began) <= slow {
		u.fast++
	}
}

// writeLatency writes the histogram that an ingress would have.
func (u *users) writeLatency(w io.Writer, namespace string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for limit, n := range map[string]int{fmt.Sprint(slow.Seconds()): u.fast, "2": u.all, "+Inf": u.all} {
		fmt.Fprintf(w, "http_request_duration_seconds_bucket{namespace=%q,deployment=%q,le=%q} %d\n", namespace, u.workload, limit, n)
	}
}

// scrapeOf returns the configuration of a Prometheus that scrapes the latency of some users, and the usage and state
// of the pods that serve them. Each of those requests some cores.
func (r *release) scrapeOf(t *testing.T, u *users, request float64) string {
	node := r.get(t, "nodes", "{.items[0].metadata.name}")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		u.writeLatency(w, r.namespace)
		usage, err := r.try(q.Context(), "", "get", "--raw=/api/v1/nodes/"+node+"/proxy/metrics/resource")
		if err != nil {
			t.Log(err)
		}
		for line := range strings.Lines(usage) {
			if strings.Contains(line, fmt.Sprintf(`container="load",namespace=%q`, r.namespace)) {
				io.WriteString(w, line)
			}
		}
		pods, err := r.try(q.Context(), "", "get", "pods", "--namespace="+r.namespace, "--selector=app.kubernetes.io/servicecomponent="+u.workload,
			`--output=jsonpath={range .items[*]}{.metadata.name} {.metadata.ownerReferences[0].name} {.status.phase} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}`)
		if err != nil {
			t.Log(err)
		}
		writeState(w, r.namespace, u.workload, request, pods)
	}))
	t.Cleanup(server.Close)
	// The made-up days before have no job. With one, these other pods of the same workload would be those of a second cluster.
	return fmt.Sprintf(`global: {scrape_interval: 10s}
scrape_configs: [{job_name: shop, static_configs: [{targets: [%q]}], metric_relabel_configs: [{action: labeldrop, regex: job}]}]
`, server.Listener.Addr())
}

// writeState writes what kube-state-metrics would say of the pods of a Deployment. Each line of pods has the name of
// one, its ReplicaSet, its phase, and whether it is Ready.
func writeState(w io.Writer, namespace, deployment string, request float64, pods string) {
	sets := map[string]bool{}
	for line := range strings.Lines(pods) {
		pod := append(strings.Fields(line), "False")
		of, ready := fmt.Sprintf("namespace=%q,pod=%q", namespace, pod[0]), 0
		if pod[3] == "True" {
			ready = 1
		}
		sets[pod[1]] = true
		fmt.Fprintf(w, `kube_pod_owner{%[1]s,owner_kind="ReplicaSet",owner_name=%[2]q,owner_is_controller="true"} 1
kube_pod_status_phase{%[1]s,phase=%[3]q} 1
kube_pod_status_ready{%[1]s,condition="true"} %[4]d
kube_pod_container_info{%[1]s,container="load"} 1
kube_pod_container_resource_requests{%[1]s,container="load",resource="cpu"} %[5]g
`, of, pod[1], pod[2], ready, request)
	}
	for set := range sets {
		fmt.Fprintf(w, `kube_replicaset_owner{namespace=%q,replicaset=%q,owner_kind="Deployment",owner_name=%q,owner_is_controller="true"} 1`+"\n", namespace, set, deployment)
	}
}
