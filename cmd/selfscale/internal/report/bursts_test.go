//go:build prometheus

package report_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus/prometheustest"
	"github.com/self-scaling/self-scaling/schemas"
)

// life is that of a pod, in seconds.
type life struct{ born, ready, gone int }

// bursts returns a demand in cores for each minute, and the pods of one core that an autoscaler with
// a target of 70 % has for it.
func bursts(minutes int) (demand []float64, pods []*life) {
	random := rand.New(rand.NewPCG(7, 7))
	var running []*life
	var wishes []int
	burst := 0.
	for m := range minutes {
		if random.IntN(15) == 0 {
			burst = 1 + 3*random.Float64()
		} else if random.IntN(2) == 0 {
			burst = 0
		}
		demand = append(demand, 1+.3*random.Float64()+burst)
		wishes = append(wishes, int(math.Ceil(demand[max(0, m-1)]/.7)))
		want, now := slices.Max(wishes[max(0, m-4):]), 60*m+random.IntN(60)
		for len(running) < want {
			running = append(running, &life{now, now + 100, 60 * minutes})
			pods = append(pods, running[len(running)-1])
		}
		for ; len(running) > want; running = running[:len(running)-1] {
			running[len(running)-1].gone = now
		}
	}
	return demand, pods
}

// scraped writes the pods as a server has them. Boot is the CPU of a pod until it is Ready.
func scraped(w io.Writer, name string, begin time.Time, demand []float64, pods []*life, every int, boot float64) {
	seconds := 60 * len(demand)
	ready, used := make([]float64, seconds), make([]float64, seconds+1) // by a pod that is always Ready
	for _, p := range pods {
		for s := p.ready; s < p.gone; s++ {
			ready[s]++
		}
	}
	for s := range seconds {
		used[s+1] = used[s] + demand[s/60]/max(1, ready[s])
	}
	series := func(metric string, from, to, step, offset int, value func(int) float64) {
		for s := from + (offset+step-from%step)%step; s < to; s += step {
			fmt.Fprintf(w, "%s,namespace=%q} %.3f %d\n", metric, name, value(s), begin.Unix()+int64(s))
		}
	}
	state := func(metric string, from, to int, v float64) {
		series(metric, from, to, 30, 11, func(int) float64 { return v })
	}
	lately := seconds - 3600
	for i, p := range pods {
		pod := fmt.Sprintf(`{pod="api-%d"`, i)
		series("container_cpu_usage_seconds_total"+pod+`,container="a"`, p.born, p.gone, every, 7*i%every, func(s int) float64 {
			return boot*float64(min(s, p.ready)-p.born) + used[s] - used[min(s, p.ready)]
		})
		state("kube_pod_owner"+pod+`,owner_kind="StatefulSet",owner_name="api"`, p.born, p.gone, 1)
		state("kube_pod_status_ready"+pod+`,condition="true"`, p.born, min(p.ready, p.gone), 0)
		state("kube_pod_status_ready"+pod+`,condition="true"`, p.ready, p.gone, 1)
		state("kube_pod_container_resource_requests"+pod+`,container="a",resource="cpu"`, max(lately, p.born), p.gone, 1)
	}
	for metric, v := range map[string]float64{
		`info{scaletargetref_kind="StatefulSet",scaletargetref_name="api",`: 1, "spec_min_replicas{": 2, "spec_max_replicas{": 20,
		`spec_target_metric{metric_name="cpu",metric_target_type="utilization",`: 70,
	} {
		state("kube_horizontalpodautoscaler_"+metric+`horizontalpodautoscaler="api",container="exporter"`, lately, seconds, v)
	}
}

// Bursts of a minute or two come to the same from a file and from a server, though pods come and go
// all the time, and each is scraped at its own second.
func TestServersShowBurstsAsAFileDoes(t *testing.T) {
	begin := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -3)
	demand, pods := bursts(int(time.Since(begin)/time.Minute) + 10)
	ask := func(t *testing.T, o cli.UsageOptions) []comparison.Workload {
		t.Setenv("XDG_CACHE_HOME", t.TempDir())
		o.Days, o.Kubeconfig = 3, saved(t, "no-cluster", "")
		var out bytes.Buffer
		if err := report.Run(t.Context(), cli.ReportOptions{UsageOptions: o, Protection: "balanced", Output: cli.JSONOutput}, cli.Console{Out: &out, Log: io.Discard}); err != nil {
			t.Fatal(err)
		}
		var r comparison.Report
		if err := json.Unmarshal(out.Bytes(), &r); err != nil || len(r.Workloads) == 0 {
			t.Fatal(err, &out)
		}
		return r.Workloads
	}
	rows := []byte("time,cpu,cpu_request\n")
	for m, v := range demand[:3*24*60] {
		rows = fmt.Appendf(rows, "%d,%.3f,1\n", begin.Unix()+60*int64(m), v)
	}
	least, most := int32(2), int32(20)
	want := ask(t, cli.UsageOptions{History: saved(t, "api.csv", string(rows)), Autoscaler: schemas.Settings{MinReplicas: &least, MaxReplicas: &most}})[0].Today
	prometheustest.Each(t, prometheustest.Blocks(t, func(w *bufio.Writer) {
		scraped(w, "every-15s", begin, demand, pods, 15, 0)
		scraped(w, "every-30s", begin, demand, pods, 30, 0)
		scraped(w, "busy-start", begin, demand, pods, 30, 2)
		fmt.Fprintln(w, "# EOF")
	}), func(t *testing.T, url string) {
		if time.Since(begin) >= 4*24*time.Hour {
			t.Skip("midnight has passed, so that the server is asked for other days")
		}
		for _, namespace := range []string{"every-15s", "every-30s", "busy-start"} {
			got := ask(t, cli.UsageOptions{Prometheus: cli.PrometheusOptions{Server: url}, Namespaces: []string{namespace}})[0].Today
			t.Logf("FIGURE %s: %d bad minutes and %.1f replica-hours; from the file %d and %.1f", namespace, got.BadMinutes, got.ReplicaHours, want.BadMinutes, want.ReplicaHours)
			if !(math.Abs(float64(got.BadMinutes)/float64(want.BadMinutes)-1) <= .1 && math.Abs(got.ReplicaHours/want.ReplicaHours-1) <= .1) {
				t.Errorf("%s: they must be within 10 %%", namespace)
			}
		}
	})
}
