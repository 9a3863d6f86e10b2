//go:build prometheus

package prometheus_test

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus/prometheustest"
	"github.com/self-scaling/self-scaling/schemas"
)

// recorded is a pod that uses one core and requests two, as a server has it.
type recorded struct {
	name, owner string   // the owner is a Deployment, or ""
	labels      string   // of all its series
	target      string   // further labels of kube-state-metrics
	parts       []string // the labels of the series that its usage is split into
	every       int      // seconds between scrapes
	stateFrom   int      // second from which kube-state-metrics has it
	unscraped   bool
}

func (p recorded) write(w *bufio.Writer, namespace string, start time.Time) {
	random := rand.New(rand.NewPCG(1, 2))
	series := func(metric, labels string, from int, rate, v float64) {
		for second := from; second < 4*3600; second += cmp.Or(p.every, 30) {
			at := second
			if rate > 0 && p.every == 0 { // cAdvisor stamps its samples itself
				at -= random.IntN(15)
			}
			fmt.Fprintf(w, "%s{namespace=%q,%s%s} %g %d\n", metric, namespace, labels, p.labels, v+rate*float64(at), start.Unix()+int64(at))
		}
	}
	pod := fmt.Sprintf("pod=%q", p.name)
	state := func(metric, labels string, v float64) { series(metric, labels+p.target, p.stateFrom+7, 0, v) }
	if p.parts == nil {
		p.parts = []string{`,container="app"`}
	}
	for _, part := range p.parts {
		if !p.unscraped {
			series("container_cpu_usage_seconds_total", pod+part, 20, 1/float64(len(p.parts)), 0)
		}
	}
	owner := ""
	if p.owner != "" {
		owner = fmt.Sprintf(`,owner_kind="ReplicaSet",owner_name=%q`, "of-"+p.name)
		state("kube_replicaset_owner", fmt.Sprintf(`replicaset=%q,owner_kind="Deployment",owner_name=%q`, "of-"+p.name, p.owner), 1)
	}
	state("kube_pod_owner", pod+owner, 1)
	state("kube_pod_status_ready", pod+`,condition="true"`, 1)
	state("kube_pod_status_phase", pod+`,phase="Running"`, 1)
	state("kube_pod_container_resource_requests", pod+`,container="app",resource="cpu"`, 2)
}

func TestServersAsTheyAreRun(t *testing.T) {
	const a, b = "api-6c8d7f5b94-k2vxq", "api-6c8d7f5b94-zt7wn"
	sidecar := []recorded{{name: a, owner: "api", parts: []string{`,container="app"`, `,container="mesh"`}}}
	var many []recorded // more than VictoriaMetrics gives at once
	for i := range 30 {
		many = append(many, recorded{name: fmt.Sprint("api-", i), owner: "api", every: 120})
	}
	shapes := []struct {
		name           string
		pods           []recorded
		container      string
		cores, request float64 // cores in every minute
		says           string
	}{
		{"uneven", []recorded{{name: a, owner: "api"}}, "", 1, 2, "a window of about 30s"},
		{"often", []recorded{{name: a, owner: "api", every: 15}}, "", 1, 2, "a window of about 15s"},
		{"seldom", []recorded{{name: a, owner: "api", every: 300}}, "", 1, 2, "a window of about 5m"},
		{"strangers", []recorded{{name: a, owner: "api"}, {name: b, owner: "other"}, {name: "api-client"}}, "", 1, 2, ""},
		{"processors", []recorded{{name: a, owner: "api", parts: []string{`,container="app",cpu="cpu00"`, `,container="app",cpu="cpu01"`}}}, "", 1, 2, ""},
		{"whole-pods", []recorded{{name: a, owner: "api", parts: []string{""}}}, "", 1, 2, ""},
		{"late-state", []recorded{{name: a, owner: "api", stateFrom: 9000}}, "", 1, 2, "known only by their names"},
		{"unscraped", []recorded{{name: a, owner: "api"}, {name: b, owner: "api", unscraped: true}}, "", 2, 2, `no reading, such as "unscraped/` + b},
		{"one-container", sidecar, "app", .5, 2, ""},
		{"unknown-sidecar", sidecar, "", 1, 0, a + `/mesh" have no CPU request`},
		{"many", many, "", 30, 2, ""},
		{"pair", []recorded{{name: a, owner: "api", labels: `,twin="a"`}, {name: a, owner: "api", labels: `,twin="b"`}}, "", 1, 2, ""},
		{"shards", []recorded{{name: a, owner: "api", target: `,instance="a"`}, {name: b, owner: "api", target: `,instance="b"`}}, "", 2, 2, ""},
		{"clusters", []recorded{{name: a, owner: "api", labels: `,fleet="a"`}, {name: b, owner: "api", labels: `,fleet="b"`}}, "", 0, 0, "--prometheus-label fleet=a"},
		{"local-and-remote", []recorded{{name: a, owner: "api"}, {name: b, owner: "api", labels: `,cluster="b"`}}, "", 0, 0, "--prometheus-label cluster=-"},
	}
	start := time.Now().UTC().Add(-24 * time.Hour).Truncate(step)
	// The limit of points refuses every first chunk. It allows a single bucket with the minutes around
	// it, which are 56 at the longest scrape interval.
	prometheustest.Each(t, prometheustest.Blocks(t, func(w *bufio.Writer) {
		for _, tt := range shapes {
			for _, p := range tt.pods {
				p.write(w, tt.name, start)
			}
		}
		fmt.Fprintln(w, "# EOF")
	}), func(t *testing.T, url string) {
		for _, tt := range shapes {
			id, ref := schemas.ComponentID{Namespace: tt.name, Service: "api", Component: "api"}, cluster.Ref{Namespace: tt.name, Kind: "Deployment", Name: "api"}
			names := cluster.NewNames(map[cluster.Ref]schemas.ComponentID{ref: id})
			names.Workloads[id] = cluster.Named{Ref: ref, Container: tt.container}
			s, err := prometheus.New(url, nil, prometheus.Options{
				Estimate: true, Log: slog.New(slog.DiscardHandler), Names: func(context.Context) (*cluster.Names, error) { return names, nil },
			})
			if err != nil {
				t.Fatal(err)
			}
			end := start.Add(14 * step)
			got, err := collect(t, s, start.Add(2*step), end)
			if said := fmt.Sprint(err, s.Findings().Sentences()); !strings.Contains(said, tt.says) || (len(got) == 12) != (tt.cores > 0) {
				t.Errorf("%s: %d samples with %s, want %q", tt.name, len(got), said, tt.says)
			}
			for _, x := range got {
				if x.CPU == nil || x.CPU.Count != 15 || math.Abs(x.CPU.Mean-tt.cores)+math.Abs(x.CPU.Max-tt.cores) > 1e-6 {
					t.Errorf("%s at %s: %v, want %v cores", tt.name, x.Start.Sub(start), x.Minutes, tt.cores)
				}
			}
			if requests, err := s.Requests(t.Context(), end); requests[id][schemas.CPU] != tt.request {
				t.Errorf("%s: requests %v, %v; want %v", tt.name, requests, err, tt.request)
			}
		}
	}, "-search.maxPointsPerTimeseries=60", "-search.maxUniqueTimeseries=24")
}
