package report_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

var roundTrips = flag.Int("round-trips", 3, "number of workloads that follow their recommendations")

// follower is a workload that applies whatever a report writes.
type follower struct {
	options            cli.ReportOptions
	deployment, scaler string
	// demand has the cores of each minute of nine days. A core is a load of 100.
	demand []float64
	peak   int // MiB
}

func newFollower(seed uint64) *follower {
	r := rand.New(rand.NewPCG(seed, 38))
	f := &follower{peak: 200 + r.IntN(1000)}
	cores, height, opens, ramp := .3+2*r.Float64(), 4*r.Float64(), 300+r.IntN(300), []float64{1, 20, 240}[r.IntN(3)]
	for m := range 9 * 1440 {
		since := float64(m%1440 - opens)
		f.demand = append(f.demand, cores*(1+height*max(0, min(1, since/ramp, (600-since)/ramp)))*(.95+.1*r.Float64()))
	}
	least, percent := 1+r.IntN(10), 50+5*r.IntN(6)
	f.deployment = deployment(fmt.Sprintf("{name: app, resources: {requests: {cpu: %s, memory: %dGi}}}", []string{"500m", "750m", `"1"`, `"2"`}[r.IntN(4)], 1+r.IntN(4)))
	f.scaler = []string{
		hpaOn(least, strings.Replace(onCPU, "70", fmt.Sprint(percent), 1)),
		hpaOn(least, perPod("hits", percent)),
		kedaOn(least, fmt.Sprintf(`{type: cpu, metricType: Utilization, metadata: {value: "%d"}}`, percent)),
		kedaOn(least, fmt.Sprintf(`{type: prometheus, metadata: {query: "sum(rate(hits_total[2m]))", threshold: "%d"}}`, percent)),
	}[seed%4]
	if stated := r.IntN(2) == 0; stated && seed%2 == 1 {
		f.options.Load.LoadPerPod = ptr.To("110")
	} else if stated {
		f.options.Autoscaler.PeakUtilization = ptr.To[int32](100)
	}
	return f
}

var firstDay = time.Date(2026, 4, 6, 0, 0, 0, 0, time.UTC)

// live runs the nine days under the manifests, without floors. It makes them the history of the next
// report, and returns the last two.
func (f *follower) live(t *testing.T) (judged replay.Totals) {
	f.options.HPA = saved(t, "all.yaml", "# rendered\n"+f.deployment+"\n---\n# rendered\n"+f.scaler)
	file, err := manifests.Read(f.options.HPA, "")
	if err != nil {
		t.Fatal(err)
	}
	ref := file.All.Targets()[0]
	requests := cluster.PodRequests(&file.Workload(ref).Template.Spec)
	usage, policy := replay.Usage{Start: firstDay, CPU: f.demand}, schemas.DefaultPolicy()
	setup := file.All.Describe(ref, requests).Setup
	for i := 0; i < len(f.demand) && setup.Triggers != nil; i++ {
		usage.Load = append(usage.Load, 100*f.demand[i])
	}
	f.options.Load.Overlay(&policy)
	f.options.Autoscaler.Overlay(&policy)
	w, err := replay.Describe(&setup, policy, usage)
	if err != nil {
		t.Fatal(err)
	}
	rows, minute := []byte("time,cpu,load,replicas,cpu_request,memory_request,memory_peak,oom_kills"), 0
	_, err = replay.Run(replay.Config{}, w, firstDay, make([]int32, len(f.demand)), func(m *replay.Minute) {
		rows = fmt.Appendf(rows, "\n%d,%.5f,%.3f,%d,%g,%.0f,%dMi,0", m.Start.Unix(), f.demand[minute], 100*f.demand[minute], m.Ready, requests[schemas.CPU], requests[schemas.Memory], f.peak)
		if minute++; minute > 7*1440 {
			judged.Count(m)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	f.options.History = saved(t, "web.csv", string(rows))
	return judged
}

// under returns the last two days under a policy that a report has written.
func (f *follower) under(t *testing.T, policy string) report.Outcome {
	var tried cli.TriedPolicy
	if err := yaml.Unmarshal([]byte(policy), &tried.ScalingPolicy); err != nil {
		t.Fatal(err)
	}
	o := cli.ReplayOptions{UsageOptions: f.options.UsageOptions, Protection: "balanced", Output: cli.JSONOutput, Policies: []cli.TriedPolicy{tried}}
	o.Days = 14
	var out strings.Builder
	var ways report.Frontier
	if err := report.Replay(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(out.String()), &ways); err != nil {
		t.Fatal(err)
	}
	return ways.Ways[1].Outcome
}

// Each workload applies the patches and the policy of a report, lives the same days again, and reports
// again. It must get the figures that it was promised, and after five rounds at most there is no patch left.
func TestFollowingTheRecommendationsKeepsTheirPromiseAndEnds(t *testing.T) {
	rounds, mostRounds, hoursOff, minutesOff := 0, 0, 0., 0
	for seed := range uint64(*roundTrips) {
		f := newFollower(seed)
		f.live(t)
		for round := 1; ; round++ {
			w := write(t, f.options)
			var err, other error
			f.deployment, err = w.patched(f.deployment)
			f.scaler, other = w.patched(f.scaler)
			if err != nil || other != nil {
				t.Fatalf("seed %d, round %d: %v, %v", seed, round, err, other)
			}
			lived := f.live(t)
			got := report.Outcome{BadMinutes: lived.UnderProvisionedMinutes, ReplicaHours: lived.ReplicaHours()}
			if policy := w.files["policies/maps/atlas.yaml"]; policy != "" {
				got = f.under(t, policy)
			}
			hours, minutes := math.Abs(got.ReplicaHours/w.Recommended.ReplicaHours-1), got.BadMinutes-w.Recommended.BadMinutes
			if hours > .1 || 10*minutes > w.Recommended.BadMinutes {
				t.Errorf("seed %d, round %d: %q and %+v promised %+v, but came to %+v", seed, round, w.Advice.Text, w.Size, w.Recommended, got)
			}
			t.Logf("seed %d, round %d: %s %s", seed, round, w.Advice.Text, cmp.Or(w.Size, &report.Size{}).Text)
			rounds, mostRounds, hoursOff, minutesOff = rounds+1, max(mostRounds, round), max(hoursOff, hours), max(minutesOff, minutes)
			if w.files["apply/maps/web.sh"] == "" {
				break
			}
			if round > 5 {
				t.Errorf("seed %d: after five rounds, the report still recommends %q and %+v", seed, w.Advice.Text, w.Size)
				break
			}
		}
	}
	t.Logf("FIGURE %d workloads, %d reports, at most %d for one; replica-hours at most %.1f %% off, and at most %d more bad minutes than promised", *roundTrips, rounds, mostRounds, 100*hoursOff, minutesOff)
}
