package report_test

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

var (
	roundTrips     = flag.Int("round-trips", 3, "number of workloads that follow their recommendations")
	firstRoundTrip = flag.Int("first-round-trip", 0, "seed of the first one")
)

// follower is a workload that applies whatever a report writes.
type follower struct {
	options            cli.ReportOptions
	deployment, scaler string
	// available is the minAvailable of its PodDisruptionBudget, and defaults are those of its installation.
	available int32
	defaults  schemas.Settings
	// demand has the cores of each minute of nine days. A core is a load of 100.
	demand []float64
	peak   int // MiB
}

func newFollower(seed uint64) *follower {
	r := rand.New(rand.NewPCG(seed, 38))
	f := &follower{peak: 200 + r.IntN(1000)}
	cores, height, opens, ramp := .3+2*r.Float64(), 4*r.Float64(), 300+r.IntN(300), []float64{1, 20, 240}[r.IntN(3)]
	every := []int{1, 5}[r.IntN(2)] // minutes between two measurements
	for m := 0; m < 9*1440; m += every {
		since := float64(m%1440 - opens)
		v := cores * (1 + height*max(0, min(1, since/ramp, (600-since)/ramp))) * (.95 + .1*r.Float64())
		for range every {
			f.demand = append(f.demand, v)
		}
	}
	least, percent := 1+r.IntN([]int{6, 24}[r.IntN(2)]), 35+5*r.IntN(9)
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
	f.surround(r, least)
	return f
}

// surround gives some workloads an init container, a PodDisruptionBudget, defaults, or a wish for an off-peak minimum.
func (f *follower) surround(r *rand.Rand, least int) {
	if r.IntN(3) == 0 {
		first := fmt.Sprintf("spec: {initContainers: [{name: migrate, resources: {requests: {cpu: %dm, memory: %dMi}}}], containers:", 310+200*r.IntN(8), 700*(1+r.IntN(4)))
		f.deployment = strings.Replace(f.deployment, "spec: {containers:", first, 1)
	}
	if r.IntN(3) == 0 {
		f.available = int32(r.IntN(least))
	}
	f.options.Protection = "balanced"
	if r.IntN(2) == 0 {
		f.options.Protection = []string{"economy", "balanced", "strict"}[r.IntN(3)]
		f.options.Budget = ptr.To(int32(10 + 20*r.IntN(3)))
		f.defaults = schemas.Settings{Mode: ptr.To(schemas.Auto), Protection: &f.options.Protection, Budget: f.options.Budget}
	}
	if r.IntN(4) == 0 {
		f.options.OffPeakMin = int32(2 + r.IntN(3))
	}
	f.options.Prices = cli.Prices{CoreHour: .04, GiBHour: .005, Currency: "EUR"}
}

// unfloored is a workload under its manifests, without floors.
type unfloored struct {
	workload *replay.Workload
	judged   comparison.Outcome
	reserved schemas.Requests // by a pod
}

// month returns what a month costs at the replica-hours of the two judged days.
func (l *unfloored) month(o comparison.Outcome) float64 {
	return 15 * o.ReplicaHours * (.04*l.reserved[schemas.CPU] + .005*l.reserved[schemas.Memory]/(1<<30))
}

func outcomeOf(t replay.Totals) comparison.Outcome {
	return comparison.Outcome{BadMinutes: t.UnderProvisionedMinutes, ReplicaHours: t.ReplicaHours(), PodStarts: t.Starts}
}

var firstDay = time.Date(2026, 4, 6, 0, 0, 0, 0, time.UTC)

// live runs the nine days under the manifests, without floors. It makes them the history of the next
// report, and judges the last two.
func (f *follower) live(t *testing.T) *unfloored {
	var judged replay.Totals
	budget := fmt.Sprintf("{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: maps}, spec: {minAvailable: %d, selector: {}}}", f.available)
	f.options.HPA = saved(t, "all.yaml", "# rendered\n"+f.deployment+"\n---\n# rendered\n"+f.scaler+"\n---\n# rendered\n"+budget)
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
	return &unfloored{w, outcomeOf(judged), cluster.Reserved(&file.Workload(ref).Template.Spec)}
}

// tuned returns the judged days, each with the target and the window that were the cheapest in the week before it.
func (l *unfloored) tuned(t *testing.T, price tuning.Price) comparison.Outcome {
	days := func(w replay.Workload) (all [9]replay.Totals) {
		minute := 0
		_, err := replay.Run(replay.Config{}, &w, firstDay, make([]int32, 9*1440), func(m *replay.Minute) {
			all[minute/1440].Count(m)
			minute++
		})
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	all := [][9]replay.Totals{days(*l.workload)}
	for target := 8; target >= 4; target-- {
		for _, window := range []time.Duration{5, 15, 30} {
			w := *l.workload
			w.SetTarget(float64(target) / 10)
			w.StabilizeDown(window * time.Minute)
			all = append(all, days(w))
		}
	}
	var sum replay.Totals
	for day := 7; day < 9; day++ {
		week := func(days [9]replay.Totals) *replay.Totals {
			var week replay.Totals
			for _, d := range days[day-7 : day] {
				week.Add(d)
			}
			return &week
		}
		sum.Add(slices.MinFunc(all, func(a, b [9]replay.Totals) int {
			return cmp.Compare(price.CostOf(week(a), week(all[0])), price.CostOf(week(b), week(all[0])))
		})[day])
	}
	return outcomeOf(sum)
}

// under returns the judged days under each of some policies, which inherit from the defaults.
func (f *follower) under(t *testing.T, policies ...string) (all []comparison.Outcome) {
	o := cli.ReplayOptions{UsageOptions: f.options.UsageOptions, Protection: "balanced", Output: cli.JSONOutput}
	o.Days = 14
	for _, policy := range policies {
		var tried cli.TriedPolicy
		inherited, _ := json.Marshal(f.defaults)
		if err := cmp.Or(json.Unmarshal(inherited, &tried.Spec.Settings), yaml.Unmarshal([]byte(policy), &tried.ScalingPolicy)); err != nil {
			t.Fatal(err)
		}
		if f.defaults.Mode != nil && *tried.Spec.Mode != *f.defaults.Mode {
			t.Errorf("the other workloads of the group lose their mode:\n%s", policy)
		}
		o.Policies = append(o.Policies, tried)
	}
	var out strings.Builder
	var ways report.Frontier
	if err := report.Replay(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(out.String()), &ways); err != nil {
		t.Fatal(err)
	}
	for _, way := range ways.Ways[1:] {
		all = append(all, way.Outcome)
	}
	return all
}

var pageData = regexp.MustCompile(`(?s)<script type="application/json" id="data">(.*?)</script>`)

// report returns what a report writes. It has said its table, and its page has the figures of the JSON.
func (f *follower) report(t *testing.T) written {
	o, folder := f.options, t.TempDir()
	o.Write, o.Out, o.Output, o.Days = filepath.Join(folder, "advice"), filepath.Join(folder, "report.html"), cli.TableOutput, 14
	var table strings.Builder
	if err := report.Run(t.Context(), o, cli.Console{Out: &table, Log: io.Discard}); err != nil {
		t.Fatal(err)
	}
	var r comparison.Report
	page, err := os.ReadFile(o.Out)
	if err == nil {
		err = json.Unmarshal(pageData.FindSubmatch(page)[1], &r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return written{r.Workloads[0], table.String(), filesIn(t, o.Write)}
}

// audit compares what a report has printed with what has come of it.
type audit struct {
	*testing.T
	text   string // without its layout
	before *unfloored
	// points and minutes are the largest differences so far: of a cost in points of today's, and of bad minutes.
	points  float64
	minutes int
}

// printed returns the number that the group of a pattern matches. It is 0 if that group is left out.
func (a *audit) printed(pattern string) float64 {
	m := regexp.MustCompile(pattern).FindStringSubmatch(a.text)
	if m == nil {
		a.Fatalf("the report lacks %s:\n%s", pattern, a.text)
	}
	v, _ := strconv.ParseFloat(m[1], 64)
	return v
}

// near wants a figure to be within a tenth of the true one, or within some slack.
func (a *audit) near(name string, said, got, slack float64) {
	a.Helper()
	if math.Abs(said-got) > max(slack, math.Abs(got)/10) {
		a.Errorf("%s: the report says %.2f, but it came to %.2f", name, said, got)
	}
}

// total checks the bad minutes of a total, and the change of the cost that is printed for it.
func (a *audit) total(name string, said comparison.Outcome, change float64, got comparison.Outcome, pods *unfloored) {
	a.Helper()
	today := a.before.judged
	really := 100 * (pods.month(got)/a.before.month(today) - 1)
	a.near(name+": change of the cost", change, really, 2)
	a.near(name+": bad minutes", float64(said.BadMinutes), float64(got.BadMinutes), 2)
	a.points = max(a.points, math.Abs(change-really))
	a.minutes = max(a.minutes, said.BadMinutes-got.BadMinutes, got.BadMinutes-said.BadMinutes)
}

// concluded returns the change of the cost in a line of the conclusion, in percent.
func (a *audit) concluded(label string) float64 {
	const either = `: [^:]*?, and (?:the same|%s %% higher|%s %% lower) cost\.`
	return a.printed(label+fmt.Sprintf(either, `(\d+)`, `\d+`)) - a.printed(label+fmt.Sprintf(either, `\d+`, `(\d+)`))
}

// The policies that two labels of a report name.
const (
	floorsOnly  = "spec: {mode: Auto}"
	tuningApply = "spec: {mode: Auto, tuning: apply}"
)

// compared checks the totals that the recommendations are compared with.
func (a *audit) compared(w *written, floors, applied, tuned comparison.Outcome) {
	today := a.before.judged
	a.near("today's bad minutes", a.printed(` total (\d+) `), float64(today.BadMinutes), 0)
	a.near("today's cost", a.printed(` total \d+ (\S+) `), a.before.month(today), 0)
	a.near("today's pod starts", a.printed(`Pod starts: (\d+) today`), float64(today.PodStarts), 2)
	a.total("floors only", w.SelfScaling, a.printed(` total \d+ \S+ \d+ (?:same|(\S+) %)`), floors, a.before)
	a.total("tuning: apply", w.Applied, a.concluded("apply for all"), applied, a.before)
	a.total("tuned HPA", w.TunedHPA, a.concluded("no floors"), tuned, a.before)
}

// followed checks the totals of the recommendations. After is under their patches, and got under their policy as well.
func (a *audit) followed(w *written, after *unfloored, got comparison.Outcome) {
	today := a.before.judged
	a.total("as recommended", w.Recommended, a.printed(` total \d+ \S+ \d+ (?:same|\S+ %) \d+ (?:same|(\S+) %)`), got, after)
	a.total("the conclusion", w.Recommended, a.concluded("follow the recommendations"), got, after)
	saved := a.printed(`The recommendations (?:add|save (\S+))`) - a.printed(`The recommendations (?:save|add (\S+))`)
	a.near("the money of a month", saved, a.before.month(today)-after.month(got), a.before.month(today)/50)
	a.near("pod starts", a.printed(`and (\d+) if you follow`), float64(got.PodStarts), 2)
	if w.Size == nil {
		return
	}
	resized := today
	if w.Size.CPUPercent > 0 {
		resized = after.judged
	}
	a.near("the money of another size", w.Size.Saved.MoneyPerMonth, a.before.month(today)-after.month(resized), a.before.month(today)/50)
}

// round follows one report, and returns it with the workload under its patches.
func (f *follower) round(a *audit) (written, *unfloored) {
	t := a.T
	w := f.report(t)
	a.text = strings.Join(strings.Fields(w.said), " ")
	policies := []string{floorsOnly, tuningApply}
	policy, patched := w.files["policies/maps/atlas.yaml"], w.files["apply/maps/web.sh"] != ""
	if policy != "" && !patched { // one replay makes the forecasts once
		policies = append(policies, policy)
	}
	under := f.under(t, policies...)
	a.compared(&w, under[0], under[1], a.before.tuned(t, tuning.PriceOf(f.options.Protection)))

	var err, other error
	f.deployment, err = w.patched(f.deployment)
	f.scaler, other = w.patched(f.scaler)
	if err != nil || other != nil {
		t.Fatalf("%v, %v", err, other)
	}
	after := f.live(t)
	got := after.judged
	switch {
	case policy != "" && patched:
		got = f.under(t, policy)[0]
	case policy != "":
		got = under[2]
	}
	a.followed(&w, after, got)
	if least := cmp.Or(w.Advice.OffPeakMinReplicas, after.workload.MinReplicas); least <= f.available {
		t.Errorf("%d pods cannot be drained under a minAvailable of %d", least, f.available)
	}
	return w, after
}

// Each workload applies the patches and the policy of a report, lives the same days again, and reports again. Each
// total must be what its label comes to, and after five rounds at most there is no patch left.
func TestFollowingTheRecommendationsKeepsTheirPromiseAndEnds(t *testing.T) {
	a, rounds, mostRounds := &audit{}, 0, 0
	for seed := *firstRoundTrip; seed < *firstRoundTrip+*roundTrips; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			f := newFollower(uint64(seed))
			a.T, a.before = t, f.live(t)
			for round := 1; ; round++ {
				w, after := f.round(a)
				t.Logf("round %d: %s %s", round, w.Advice.Text, cmp.Or(w.Size, &comparison.Size{}).Text)
				a.before = after
				rounds, mostRounds = rounds+1, max(mostRounds, round)
				if w.files["apply/maps/web.sh"] == "" {
					return
				}
				if round > 5 {
					t.Fatal("after five rounds, the report still has a patch")
				}
			}
		})
	}
	t.Logf("FIGURE %d workloads, %d reports, at most %d for one; costs at most %.1f points off, and bad minutes at most %d", *roundTrips, rounds, mostRounds, a.points, a.minutes)
}
