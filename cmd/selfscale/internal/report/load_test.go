package report_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/schemas"
)

func saved(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// nineDays returns a file with the rows of each minute. Busy is 1 at night and 7 by day, and wavers.
func nineDays(t *testing.T, header string, rows func(at int, busy float64) string) string {
	return nineDaysEvery(t, 1, header, rows)
}

// nineDaysEvery is [nineDays] with a row every so many minutes.
func nineDaysEvery(t *testing.T, minutes int, header string, rows func(at int, busy float64) string) string {
	var text strings.Builder
	for m := 0; m < 9*1440; m += minutes {
		busy := 1 + .1*math.Sin(float64(m*m))
		if hour := m / 60 % 24; hour >= 8 && hour < 18 {
			busy += 6
		}
		text.WriteString("\n" + rows(1767225600+60*m, busy))
	}
	return saved(t, "web.csv", header+text.String())
}

func firstRow(t *testing.T, o cli.ReportOptions) comparison.Workload {
	t.Helper()
	o.Output = cli.JSONOutput
	var r comparison.Report
	if err := json.Unmarshal([]byte(run(t, o)), &r); err != nil {
		t.Fatal(err)
	}
	return r.Workloads[0]
}

func TestRequestsAreReplayedAsCPUIs(t *testing.T) {
	var cpu, requests cli.ReportOptions
	cpu.History = nineDays(t, "time,cpu,cpu_request", func(at int, busy float64) string { return fmt.Sprintf("%d,%.4f,1", at, busy) })
	requests.History = nineDays(t, "time,load,load_target", func(at int, busy float64) string { return fmt.Sprintf("%d,%.2f,70", at, 100*busy) })
	a, b := firstRow(t, cpu), firstRow(t, requests)
	if b.Load == nil || b.Load.PerPod != 100 || !b.Advice.SelfScaling || a.SelfScaling.BadMinutes != b.SelfScaling.BadMinutes || math.Abs(b.SelfScaling.ReplicaHours/a.SelfScaling.ReplicaHours-1) > .02 {
		t.Errorf("as requests %+v\nas CPU %+v", b, a)
	}
}

func TestAModelServerInAFileIsPricedByItsGPUs(t *testing.T) {
	o := cli.ReportOptions{Prices: cli.Prices{GPUHour: 3}, GPUs: 2}
	o.History = nineDays(t, "time,load", func(at int, busy float64) string { return fmt.Sprintf("%d,%.4f", at, busy) })
	o.HPA = saved(t, "keda.yaml", `apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: web}
spec: {scaleTargetRef: {name: web}, maxReplicaCount: 12, triggers: [{type: prometheus, metadata: {query: "sum(vllm:num_requests_waiting)", threshold: "5"}}]}`)
	if w := firstRow(t, o); !strings.HasPrefix(w.Advice.Text, "not simulated: set --load-per-pod") {
		t.Errorf("without a capacity: %s", w.Advice.Text)
	}
	o.Load.LoadPerPod = ptr.To("1")
	if w := firstRow(t, o); w.MinReplicas != 0 || w.Load.QueueTarget != 5 || w.Today.Cost != 6*w.Today.ReplicaHours || w.SelfScaling.BadMinutes >= w.Today.BadMinutes {
		t.Errorf("%+v", w)
	}
}

func TestTheLargestPodOfAFileDecidesOnMemory(t *testing.T) {
	for kills, want := range map[string]float64{"0": 2.5 * (1 << 30), "1": 0, "": 0} {
		var o cli.ReportOptions
		o.History = nineDays(t, "time,pod,cpu,memory,cpu_request,memory_request,oom_kills", func(at int, _ float64) string {
			return fmt.Sprintf("%d,web-0,0.1,1Gi,2,4Gi,%s\n%[1]d,web-1,0.1,2Gi,2,4Gi,", at, kills)
		})
		if s := firstRow(t, o).Size; s == nil || s.Requests[schemas.Memory] != want || s.Requests[schemas.CPU] != 1 || s.Saved.Cores != 2 || s.BadMinutes != 0 {
			t.Errorf("with %q kills: %+v", kills, s)
		}
	}
}
