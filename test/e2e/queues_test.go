//go:build e2e

package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	promapi "github.com/prometheus/client_golang/api"
	promv1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"sigs.k8s.io/yaml"
)

// The recipes of docs/requests-and-queues.md, beside twins under KEDA alone: a worker on a list of Redis, and
// llm-d's simulator of vLLM. Pods need a minute to start, and serve 2 items a second.
// One item has arrived each second for two days. Then 6 do, for which 7 times the usual is announced.
func TestQueues(t *testing.T) {
	const quiet, busy, lasts = 1, 6, 3 * time.Minute
	r := newReleaseWithKEDA(t)
	if left := time.Until(time.Now().Truncate(15 * time.Minute).Add(15 * time.Minute)); left < 3*time.Minute {
		time.Sleep(left) // the first run must find the newest bucket in the history
	}
	redis, targets, recipes := startRedis(t), filepath.Join(t.TempDir(), "targets.json"), readRecipes(t)
	url := startPrometheus(t, r.arrivals(t), fmt.Sprintf("global: {scrape_interval: 10s}\nscrape_configs: [{job_name: pods, file_sd_configs: [{files: [%s]}]}]", targets))
	var all []workload
	for _, name := range []string{"mail", "mail-twin", "llama", "llama-twin"} {
		kind, twin := strings.CutSuffix(name, "-twin")
		w := workload{name: name, cpu: "10m", load: "-base=0 -peak=0 -start=1m -queue=" + name + " -redis=" + redis, policy: `mode: "Off"`}
		if !twin {
			w.policy = fmt.Sprintf(`load: %q, loadPerPod: %q`, recipes[kind].Load, recipes[kind].LoadPerPod)
		}
		if kind == "llama" { // the five tokens of an answer take half a second
			w.image, w.ready = "llm-d-inference-sim", "/health/ready"
			w.load = "--model=" + name + " --port=8080 --force-dummy-tokenizer --startup-duration=1m --max-num-seqs=1 --time-to-first-token=20ms --inter-token-latency=120ms"
		}
		all = append(all, w)
	}
	r.deploy(t, all...)
	for _, w := range all {
		kind := strings.TrimSuffix(w.name, "-twin")
		r.kubectl(t, fmt.Sprintf("apiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {name: %s}\nspec: {scaleTargetRef: {name: %[1]s}, minReplicaCount: 1, maxReplicaCount: 6, triggers: %s}",
			w.name, strings.NewReplacer("redis.shop:6379", redis, "http://prometheus.monitoring:9090", url, kind, w.name).Replace(string(recipes[kind].Triggers))), "apply", "--namespace="+r.namespace, "--filename=-")
	}
	r.install(t, "prometheus.url="+url, "prometheus.loadMetrics={vllm:*,jobs_*}", "backfill=48h", "controller.replicas=1", "api.enabled=false", "training.onDemand=false", "schedules.train.suspend=true", "schedules.cycle.cron={0 0 1 1 *}")
	eventually(t, "the loads are forecast", 10*time.Minute, func() error {
		for name := range recipes {
			if s := r.status(t, name); s.Floor == nil || *s.Floor != 1 || !strings.Contains(s.Message, "load-") || r.replicas(t, name) == 0 {
				return fmt.Errorf("%+v", s)
			}
		}
		return nil
	})
	rise := time.Now().UTC().Add(4 * time.Minute).Truncate(time.Minute)
	r.kubectl(t, "", "patch", "scalingpolicy/shop", "--namespace="+r.namespace, "--type=merge",
		fmt.Sprintf(`--patch={"spec":{"announced":[{"name":"sale","start":%q,"end":%q,"times":7}]}}`, rise.Format("15:04"), rise.Add(time.Hour).Format("15:04")))

	s := newSender(t, redis)
	for now := range time.Tick(time.Second) {
		if now.After(rise.Add(lasts)) {
			break
		}
		if now.Second()%5 == 0 {
			s.busy.Go(func() { s.discover(r, targets) })
		}
		for i := range busy {
			if i < quiet || now.After(rise) {
				s.busy.Go(func() { time.Sleep(time.Duration(i) * time.Second / busy); s.send() })
			}
		}
		if now.Unix() == rise.Unix()+60 { // the twin serves a third of what arrives
			s.busy.Go(func() { wantArrivals(t, url, strings.ReplaceAll(recipes["llama"].Load, "llama", "llama-twin"), busy) })
		}
	}
	s.busy.Wait()
	for name, figure := range map[string]func(string) time.Duration{"mail": s.longestWait, "llama": s.firstToken} {
		with, alone := figure(name), figure(name+"-twin")
		t.Logf("FIGURE %s: %s with %d pods in the end; under KEDA alone %s with %d", name, with, r.replicas(t, name), alone, r.replicas(t, name+"-twin"))
		if 3*with >= alone {
			t.Errorf("%s: want at most a third; %+v", name, r.status(t, name))
		}
	}
}

// recipe has the triggers of a ScaledObject and the settings of a policy.
type recipe struct {
	Name, Load, LoadPerPod string
	Triggers               json.RawMessage
}

func readRecipes(t *testing.T) map[string]recipe {
	text, err := os.ReadFile("../../docs/requests-and-queues.md")
	out := map[string]recipe{}
	for _, m := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(text, -1) {
		var x recipe
		if yaml.Unmarshal(m[1], &x) == nil && x.Load != "" {
			out[x.Name] = x
		}
	}
	if len(out) != 2 {
		t.Fatalf("recipes of the manual: %v, %v", out, err)
	}
	return out
}

// arrivals returns the blocks of a Prometheus with two days of one item a second, up to now.
func (r *release) arrivals(t *testing.T) string {
	end, file := time.Now().Truncate(time.Minute), filepath.Join(t.TempDir(), "pods.om")
	err := writeOpenMetrics(file, r.namespace, requestCores, end.Add(-49*time.Hour), end, []series{{"shop", "mail", daily(.001, .001)}, {"shop", "llama", daily(.001, .001)}})
	pods, unread := os.ReadFile(file)
	if err != nil || unread != nil {
		t.Fatal(err, unread)
	}
	text := bytes.TrimSuffix(pods, []byte("# EOF\n"))
	for metric, rate := range map[string]int64{"jobs_enqueued_total": 1, "vllm:request_success_total": 1, "vllm:num_requests_waiting": 0} {
		for at := end.Unix() - 49*3600; at <= end.Unix(); at += 20 {
			text = fmt.Appendf(text, "%s{namespace=%q,queue=\"mail\",model_name=\"llama\"} %d %d\n", metric, r.namespace, rate*at, at)
		}
	}
	if err := os.WriteFile(file, append(text, "# EOF\n"...), 0o600); err != nil {
		t.Fatal(err)
	}
	blocks := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), debian("promtool"), "tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=168h", "-q", file, blocks).CombinedOutput(); err != nil {
		t.Fatalf("promtool: %v\n%s", err, out)
	}
	return blocks
}

func wantArrivals(t *testing.T, url, query string, want float64) {
	client, err := promapi.NewClient(promapi.Config{Address: url})
	if err != nil {
		t.Error(err)
		return
	}
	value, _, err := promv1.NewAPI(client).Query(t.Context(), query, time.Now())
	t.Logf("FIGURE under overload, the load is %v of %g", value, want)
	if v, _ := value.(model.Vector); len(v) != 1 || math.Abs(float64(v[0].Value)/want-1) > .25 {
		t.Errorf("want what arrives, and not what is served: %v", err)
	}
}
