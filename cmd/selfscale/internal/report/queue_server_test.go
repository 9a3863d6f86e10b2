//go:build prometheus

package report_test

import (
	"bufio"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus/prometheustest"
	"github.com/self-scaling/self-scaling/schemas"
)

// One pod with a GPU and a sidecar serves 2 items a second. In the first hour of each day, 3 arrive,
// and otherwise 1.
func queueHistory(w *bufio.Writer) {
	end := time.Now().UTC().Truncate(24 * time.Hour)
	series := func(name, labels string, value func(minute float64) float64) {
		for m := range 8*1440 + 1 + int(time.Since(end).Minutes()) {
			fmt.Fprintf(w, "%s{namespace=\"shop\",%s} %g %d\n", name, labels, value(float64(m)), end.Unix()+60*int64(m-8*1440))
		}
	}
	is := func(v float64) func(float64) float64 { return func(float64) float64 { return v } }
	const pod, hpa = `pod="gate-6b-x2x4z"`, `horizontalpodautoscaler="gate"`
	series("container_cpu_usage_seconds_total", pod+`,container="a"`, func(m float64) float64 { return m })
	series("container_memory_working_set_bytes", pod+`,container="a"`, is(1<<29))
	series("kube_pod_status_ready", pod+`,condition="true"`, is(1))
	series("kube_pod_status_phase", pod+`,phase="Running"`, is(1))
	series("kube_pod_container_status_restarts_total", pod+`,container="a"`, is(0))
	for labels, v := range map[string]float64{`"a",resource="memory"`: 1 << 30, `"a",resource="nvidia_com_gpu"`: 1, `"istio-proxy",resource="cpu"`: 1} {
		series("kube_pod_container_resource_requests", pod+",container="+labels, is(v))
	}
	series("jobs_total", `queue="gate"`, func(m float64) float64 { return 60 * (m + 120*math.Floor(m/1440) + 2*min(60, math.Mod(m, 1440))) })
	series("kube_horizontalpodautoscaler_info", hpa+`,scaletargetref_kind="Deployment",scaletargetref_name="gate"`, is(1))
	series("kube_horizontalpodautoscaler_status_current_replicas", hpa, is(1))
	series("kube_horizontalpodautoscaler_status_condition", hpa+`,condition="ScalingActive",status="true"`, is(1))
	series("kube_horizontalpodautoscaler_status_target_metric", hpa+`,metric_name="jobs_waiting",metric_target_type="average"`, func(m float64) float64 { return 60 * max(0, 60-math.Abs(math.Mod(m, 1440)-60)) })
	fmt.Fprintln(w, "# EOF")
}

func TestServerWithAQueue(t *testing.T) {
	prometheustest.Each(t, prometheustest.Blocks(t, queueHistory), func(t *testing.T, url string) {
		t.Setenv("XDG_CACHE_HOME", t.TempDir())
		api := clustertest.New(t, clustertest.Kinds()...)
		api.Load("kubectl", strings.NewReplacer("http_requests", "jobs_waiting", "{cpu: 500m}", "{cpu: 500m, memory: 1Gi}").Replace(objects))
		o := cli.ReportOptions{Prices: cli.Prices{GPUHour: 1}}
		o.Prometheus.Server, o.Kubeconfig, o.Selector = url, kubeconfig(t, api), "!team"
		o.Load.Load = ptr.To(`sum(rate(jobs_total{queue="$workload"}[2m]))`)
		if w := firstRow(t, o); !strings.HasSuffix(w.Advice.Text, "a pod has served 2") {
			t.Errorf("without a capacity: %s", w.Advice.Text)
		}
		o.Load.LoadPerPod, o.Write = ptr.To("2"), filepath.Join(t.TempDir(), "advice")
		if w := firstRow(t, o); w.Today.Cost != w.Today.ReplicaHours || w.Today.BadMinutes == 0 || w.SelfScaling.BadMinutes > 0 {
			t.Errorf("%+v", w)
		}
		for file, want := range map[string]string{"policies/shop/gate.yaml": `load: sum(rate(jobs_total{queue="gate"}[2m]))`, "sizes/shop/gate-2-pods.yaml": `containers/0/resources/requests/memory, value: "640Mi"`} {
			if got, err := os.ReadFile(filepath.Join(o.Write, file)); !strings.Contains(strings.Join(strings.Fields(string(got)), " "), want) {
				t.Errorf("%s lacks %s: %v\n%s", file, want, err, got)
			}
		}
		api.Load("kubectl", "apiVersion: autoscaling.k8s.io/v1\nkind: VerticalPodAutoscaler\nmetadata: {name: gate, namespace: shop}\nspec: {targetRef: {apiVersion: apps/v1, kind: Deployment, name: gate}}")
		if o.Write = ""; firstRow(t, o).Size != nil {
			t.Error("there is advice on the size of pods that a VerticalPodAutoscaler sets")
		}
	})
}

// Each namespace is scraped at another interval, and gets 6 items a second from two pods.
func TestServerAnswersTheDocumentedQueriesAtEachScrapeInterval(t *testing.T) {
	intervals, end := []int64{15, 30, 45, 60, 120, 300}, time.Now().Truncate(time.Minute)
	blocks := prometheustest.Blocks(t, func(w *bufio.Writer) {
		for metric, rate := range map[string]int64{"jobs_enqueued_total": 3, "vllm:request_success_total": 2, "vllm:num_requests_waiting": 1} {
			for _, every := range intervals {
				for pod := range int64(2) {
					for since := 7 * pod; since < 7200; since += every {
						fmt.Fprintf(w, "%s{namespace=\"n%d\",pod=\"p%d\",queue=\"mail\",model_name=\"llama\"} %d %d\n", metric, every, pod, rate*(since+1000), end.Unix()-7199+since)
					}
				}
			}
		}
		fmt.Fprintln(w, "# EOF")
	})
	manual, err := os.ReadFile("../../../../docs/requests-and-queues.md")
	queries := map[schemas.ComponentID]string{}
	for _, m := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(manual, -1) {
		var recipe struct{ Name, Load string }
		for i := 0; yaml.Unmarshal(m[1], &recipe) == nil && recipe.Load != "" && i < len(intervals); i++ {
			queries[schemas.ComponentID{Namespace: fmt.Sprint("n", intervals[i]), Component: recipe.Name}] = recipe.Load
		}
	}
	if err != nil || len(queries) < 2*len(intervals) {
		t.Fatal(err, queries)
	}
	prometheustest.Each(t, blocks, func(t *testing.T, url string) {
		source, err := prometheus.New(url, nil, prometheus.Options{Allowed: prometheus.Allowed{"*"}})
		if err != nil {
			t.Fatal(err)
		}
		for id, readings := range source.RecentLoads(t.Context(), queries, end.Add(-5*time.Minute)) {
			for _, v := range readings {
				if !(math.Abs(v-6) < .06) {
					t.Errorf("%s has the loads %v, want 6", id, readings)
					break
				}
			}
		}
	})
}
