//go:build prometheus

package prometheus_test

import (
	"bufio"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus/prometheustest"
	"github.com/self-scaling/self-scaling/schemas"
)

// The source against a real server over back-dated blocks. It needs prometheus
// and promtool in the PATH, as make test-prometheus puts them there.
func TestServerAnswersForWeeks(t *testing.T) {
	const days = 14
	end := time.Now().UTC().Truncate(24 * time.Hour)
	begin := end.Add(-days * 24 * time.Hour)
	address := prometheustest.Start(t, prometheustest.Blocks(t, func(w *bufio.Writer) { history(w, begin, end) }))
	s, err := prometheus.New(address, connect(t, scaled), prometheus.Options{})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]map[time.Time]schemas.Sample{}
	started := time.Now()
	err = s.Samples(t.Context(), begin, end, step, func(x *schemas.Sample) error {
		if err := x.Validate(step); err != nil {
			t.Error(err)
		}
		id := x.Component.String()
		if got[id] == nil {
			got[id] = map[time.Time]schemas.Sample{}
		}
		got[id][x.Start] = *x
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d days of %d components in %s", days, len(got), time.Since(started).Round(time.Millisecond))
	if len(got) != 2 {
		t.Fatalf("%d components, want ns/shop/web and ns/nginx/nginx", len(got))
	}
	valid := 0
	for at := begin.Add(step); at.Before(end); at = at.Add(step) {
		x, known := got["ns/shop/web"][at]
		from, to := gap(begin)
		switch {
		case !at.Before(from.Add(step)) && !at.Add(step).After(to): // a reading looks back by minutes, not by a bucket
			if known && (x.CPU != nil || x.Memory != nil) {
				t.Errorf("%s lies in a gap, but has %+v", at, x)
			}
			continue
		case !at.Before(from.Add(-step)) && at.Before(to.Add(step)):
			continue // partly
		}
		want := 2 * cores(at.Add(step/2)) // two pods
		if x.CPU == nil || math.Abs(x.CPU.Mean-want) > .02*want || x.CPU.Count != 15 {
			t.Fatalf("%s: CPU %+v, want about %.3f over 15 readings", at, x.CPU, want)
		}
		if x.Memory == nil || x.Memory.Mean != 2*200e6 || x.Memory.Max != 2*200e6 {
			t.Fatalf("%s: memory %+v, want 400 MB", at, x.Memory)
		}
		if x.Replicas == nil || *x.Replicas != 2 || x.CPURequest == nil || *x.CPURequest != .35 || x.MemoryRequest != nil {
			t.Fatalf("%s: replicas %v, requests %v and %v; want 2, 0.35 and none", at, x.Replicas, x.CPURequest, x.MemoryRequest)
		}
		week := begin.Add(7 * 24 * time.Hour)
		pods := 3 * max(cores(at.Add(step/2)), .25) // of 100 requests or 4 sessions
		switch m := x.Custom; {
		case m == nil || !at.Before(week) && at.Before(week.Add(time.Hour)) != (m.Usage == nil):
			t.Fatalf("%s: metric %+v, want none for an hour after the first week", at, m)
		case m.Usage != nil && math.Abs(m.Usage.Mean-pods) > .02*pods+.01:
			t.Fatalf("%s: metric %+v, want about %.3f pods", at, m.Usage, pods)
		}
		valid++
	}
	if valid < days*96-20 {
		t.Errorf("%d buckets were compared, want nearly all of %d", valid, days*96)
	}
	// The pod of nginx is Ready from the second day on, but its usage is known
	// from the third. On the first day, nginx is asleep.
	for at, x := range got["ns/nginx/nginx"] {
		if at.Before(begin.Add(24 * time.Hour)) {
			if x.CPU == nil || x.CPU.Max != 0 {
				t.Fatalf("%s: %+v, want 0 without pods", at, x.CPU)
			}
		} else if at.Before(begin.Add(48*time.Hour)) && x.CPU != nil {
			t.Fatalf("%s: %+v, want none before it was measured", at, x.CPU)
		}
	}
}

// cores is what one pod of web uses.
func cores(at time.Time) float64 {
	return 1 + .8*math.Sin(2*math.Pi*float64(at.Unix()%86400)/86400)
}

// gap is when nothing was scraped.
func gap(begin time.Time) (from, to time.Time) {
	return begin.Add(100 * time.Hour), begin.Add(103 * time.Hour)
}

// history writes what a server that scrapes every 30 seconds would hold.
func history(w *bufio.Writer, begin, end time.Time) {
	from, to := gap(begin)
	span := func(name, labels string, since, until time.Time, value func(time.Time) float64) {
		for at := since; !at.After(until); at = at.Add(30 * time.Second) {
			if at.Before(from) || at.After(to) {
				fmt.Fprintf(w, "%s{namespace=\"ns\",%s} %v %d\n", name, labels, value(at), at.Unix())
			}
		}
	}
	series := func(name, labels string, since time.Time, value func(time.Time) float64) {
		span(name, labels, since, end, value)
	}
	one := func(time.Time) float64 { return 1 }
	type pod struct {
		name     string
		workload string
		since    time.Time // when its usage is first known
	}
	pods := []pod{{"web-0", "shop-web", begin}, {"web-1", "shop-web", begin}, {"nginx-0", "nginx", begin.Add(48 * time.Hour)}}
	family := func(name, kind string, write func(name string, p pod)) {
		fmt.Fprintf(w, "# TYPE %s %s\n", name, kind)
		for _, p := range pods {
			write(name, p)
		}
	}
	total := 0.0
	counter := func(at time.Time) float64 {
		if at.Equal(begin) {
			total = 0
		}
		total += 30 * cores(at)
		return math.Round(total*1e3) / 1e3
	}
	family("container_cpu_usage_seconds_total", "unknown", func(n string, p pod) {
		total = 0
		series(n, fmt.Sprintf(`pod=%q,container="a"`, p.name), p.since, counter)
		total = 0
		series(n, fmt.Sprintf(`pod=%q,container=""`, p.name), p.since, counter) // the pod's own cgroup
	})
	family("container_memory_working_set_bytes", "gauge", func(n string, p pod) {
		series(n, fmt.Sprintf(`pod=%q,container="a"`, p.name), p.since, func(time.Time) float64 { return 150e6 })
		series(n, fmt.Sprintf(`pod=%q,container="proxy"`, p.name), p.since, func(time.Time) float64 { return 50e6 })
	})
	ready := begin.Add(24 * time.Hour)
	// The ReplicaSets of the first week are no longer in the cluster. In another namespace,
	// objects have changed their owners: that must not keep a query from being answered.
	week := begin.Add(7 * 24 * time.Hour)
	const owner = `owner_kind=%q,owner_name=%q,owner_is_controller="true"`
	other := func(n, label string) {
		for _, name := range []string{"a", "b"} {
			fmt.Fprintf(w, "%s{namespace=\"other\",%s=\"x\",%s} 1 %d\n", n, label, fmt.Sprintf(owner, "StatefulSet", name), week.Unix())
		}
	}
	family("kube_pod_owner", "gauge", func(n string, p pod) {
		since := begin
		if p.since.After(begin) {
			since = ready
		}
		span(n, fmt.Sprintf(`pod=%q,`+owner, p.name, "ReplicaSet", p.workload+"-0"), since, week, one)
		series(n, fmt.Sprintf(`pod=%q,`+owner, p.name, "ReplicaSet", p.workload+"-1"), week, one)
	})
	other("kube_pod_owner", "pod")
	family("kube_replicaset_owner", "gauge", func(n string, p pod) {
		if p.name == "web-1" {
			other(n, "replicaset")
			return
		}
		for i := range 2 {
			series(n, fmt.Sprintf(`replicaset="%s-%d",`+owner, p.workload, i, "Deployment", p.workload), begin, one)
		}
	})
	family("kube_pod_status_ready", "gauge", func(n string, p pod) {
		if p.since.After(begin) {
			series(n, fmt.Sprintf(`pod=%q,condition="true"`, p.name), ready, one)
			return
		}
		series(n, fmt.Sprintf(`pod=%q,condition="true"`, p.name), begin, one)
	})
	family("kube_pod_status_phase", "gauge", func(n string, p pod) {
		series(n, fmt.Sprintf(`pod=%q,phase="Running"`, p.name), p.since, one)
		series(n, fmt.Sprintf(`pod=%q,phase="Failed"`, p.name), p.since, func(time.Time) float64 { return 0 })
	})
	family("kube_pod_container_info", "gauge", func(n string, p pod) {
		series(n, fmt.Sprintf(`pod=%q,container="a"`, p.name), p.since, one)
		series(n, fmt.Sprintf(`pod=%q,container="proxy"`, p.name), p.since, one)
	})
	family("kube_pod_container_resource_requests", "gauge", func(n string, p pod) {
		series(n, fmt.Sprintf(`pod=%q,container="a",resource="cpu"`, p.name), p.since, func(time.Time) float64 { return .25 })
		series(n, fmt.Sprintf(`pod=%q,container="proxy",resource="cpu"`, p.name), p.since, func(time.Time) float64 { return .1 })
		series(n, fmt.Sprintf(`pod=%q,container="a",resource="memory"`, p.name), p.since, func(time.Time) float64 { return 256e6 })
	})
	// After the first week, the autoscaler cannot read one of its metrics for an hour.
	broken := func(at time.Time) float64 {
		if !at.Before(week) && !at.After(week.Add(time.Hour)) {
			return 0
		}
		return 1
	}
	for _, f := range []struct {
		name, labels string
		value        func(time.Time) float64
	}{
		{"info", `scaletargetref_kind="Deployment",scaletargetref_name="shop-web"`, one},
		{"spec_target_metric", `metric_name="http_requests",metric_target_type="average"`, one},
		{"spec_target_metric", `metric_name="sessions",metric_target_type="average"`, one},
		{"status_condition", `condition="ScalingActive",status="true"`, broken},
		{"status_current_replicas", `container=""`, func(time.Time) float64 { return 3 }},
		{"status_target_metric", `metric_name="http_requests",metric_target_type="average"`, func(at time.Time) float64 { return 100 * cores(at) }},
		{"status_target_metric", `metric_name="sessions",metric_target_type="average"`, one},
	} {
		series("kube_horizontalpodautoscaler_"+f.name, `horizontalpodautoscaler="web",`+f.labels, begin, f.value)
	}
	fmt.Fprintln(w, "# EOF")
}
