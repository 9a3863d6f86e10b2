//go:build demo

package demo

import (
	"encoding/json"
	"flag"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/docsample"
)

var rewrite = flag.Bool("rewrite", false, "write the real numbers into the samples of the manual")

// What is promised, on two cores.
const (
	maxBad       = 0.27             // of the minutes of the HPA as it is
	maxCost      = 1.005            // of its replica-hours
	maxTime      = 60 * time.Second // on cores idle otherwise
	cores        = 2
	maxMemory    = 512 << 20 // bytes
	maxPage      = 1 << 20   // bytes
	minWorkloads = 12
)

type outcome struct {
	BadMinutes   int     `json:"badMinutes"`
	ReplicaHours float64 `json:"replicaHours"`
}

type outcomes struct {
	Today       outcome `json:"today"`
	SelfScaling outcome `json:"selfScaling"`
	Advised     outcome `json:"advised"`
	Applied     outcome `json:"applied"`
	Recommended outcome `json:"recommended"`
	TunedHPA    outcome `json:"tunedHPA"`
}

type summary struct {
	Total     outcomes `json:"total"`
	Workloads []struct {
		Name string `json:"name"`
		outcomes
		Advice struct{ Text string } `json:"advice"`
	} `json:"workloads"`
}

func TestDemoKeepsItsPromises(t *testing.T) {
	bin := filepath.Join(t.TempDir(), "demo")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", bin, "github.com/self-scaling/self-scaling/cmd/selfscale/demo").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	dir := filepath.Join(t.TempDir(), "out")
	cmd := exec.CommandContext(t.Context(), bin, "--out", dir)
	cmd.Env = append(os.Environ(), "GOMAXPROCS="+strconv.Itoa(cores))
	began := time.Now()
	out, err := cmd.CombinedOutput()
	took := time.Since(began)
	t.Logf("selfscale demo\n%s", out)
	if err != nil {
		t.Fatalf("selfscale demo: %v", err)
	}
	if !strings.Contains(string(out), "  selfscale report\n") {
		t.Error("the output does not say how to do the same for one's own services")
	}
	holdSamples(t, string(out))

	data, err := os.ReadFile(filepath.Join(dir, "summary.json"))
	if err != nil {
		t.Fatal(err)
	}
	var s summary
	if err := json.Unmarshal(data, &s); err != nil {
		t.Fatalf("summary.json: %v", err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "report.html"))
	if err != nil {
		t.Fatal(err)
	}
	if len(page) > maxPage {
		t.Errorf("report.html has %d bytes, want at most %d", len(page), maxPage)
	}
	if n := len(s.Workloads); n < minWorkloads {
		t.Errorf("%d workloads were replayed, want at least %d", n, minWorkloads)
	}
	var sum outcomes
	for _, w := range s.Workloads {
		sum.Today.add(w.Today)
		sum.SelfScaling.add(w.SelfScaling)
		sum.Advised.add(w.Advised)
		sum.TunedHPA.add(w.TunedHPA)
		if w.Advice.Text == "" || !strings.Contains(string(page), w.Name) {
			t.Errorf("%s has the advice %q and must be in report.html", w.Name, w.Advice.Text)
		}
	}
	total := s.Total
	if !sum.Today.near(total.Today) || !sum.SelfScaling.near(total.SelfScaling) || !sum.Advised.near(total.Advised) || !sum.TunedHPA.near(total.TunedHPA) {
		t.Errorf("totals are %+v, want the sums of the workloads, %+v", total, sum)
	}

	if total.Today.BadMinutes <= 0 {
		t.Fatalf("the HPA as it is comes to %+v, want too few pods at times", total.Today)
	}
	share := func(o outcome) (bad, cost float64) {
		return float64(o.BadMinutes) / float64(total.Today.BadMinutes), o.ReplicaHours / total.Today.ReplicaHours
	}
	bad, cost := share(total.Applied)
	tunedBad, tunedCost := share(total.TunedHPA)
	t.Logf("bad minutes %.3f of those today (at most %.2f), replica-hours %.3f (at most %.2f); a tuned HPA alone: %.3f and %.3f", bad, maxBad, cost, maxCost, tunedBad, tunedCost)
	if bad > maxBad || cost > maxCost {
		t.Errorf("bad minutes are %.3f of those today and replica-hours %.3f, want at most %.2f and %.2f", bad, cost, maxBad, maxCost)
	}
	if bad >= tunedBad && cost >= tunedCost {
		t.Errorf("an HPA alone that is tuned as well is better: %.3f of the bad minutes for %.3f of the replica-hours", tunedBad, tunedCost)
	}
	holdReadme(t, 100*(1-bad), 100*(cost-1))
	if bad, cost := share(total.Recommended); bad > maxBad || cost > maxCost {
		t.Errorf("as recommended, bad minutes are %.3f of those today and replica-hours %.3f, want at most %.2f and %.2f", bad, cost, maxBad, maxCost)
	}

	// A machine that is busy with something else is no reason to fail, so that
	// only the processors' time is held to what was promised.
	used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	t.Logf("took %.1f s and %.1f s of processors' time (at most %s on %d idle cores)", took.Seconds(), used.Seconds(), maxTime, cores)
	if used > cores*maxTime {
		t.Errorf("took %.1f s of processors' time, want at most %s on each of %d cores", used.Seconds(), maxTime, cores)
	}
	if peak, ok := peakMemory(cmd.ProcessState); ok {
		t.Logf("used up to %d MiB (at most %d)", peak>>20, maxMemory>>20)
		if peak > maxMemory {
			t.Errorf("used up to %d MiB, want at most %d", peak>>20, maxMemory>>20)
		}
	} else {
		t.Logf("peak memory is not known on %s", runtime.GOOS)
	}
}

// holdSamples fails the test if the manual shows output that the demo does not print.
func holdSamples(t *testing.T, output string) {
	pages, err := docsample.Pages("../..")
	if err != nil {
		t.Fatal(err)
	}
	all, err := docsample.Read(pages...)
	all = slices.DeleteFunc(all, func(s docsample.Sample) bool { return !slices.Equal(s.Args(), []string{"demo"}) })
	if err != nil || len(all) == 0 {
		t.Fatalf("the manual has no sample of the demo (%v)", err)
	}
	for _, s := range all {
		if *rewrite {
			if err := s.Rewrite(output); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Compare(output); err != nil {
			t.Errorf("%v\nTo update the numbers, run go test -tags demo ./test/demo -args -rewrite, and then check the text around the sample.", err)
		}
	}
}

var claim = regexp.MustCompile(`\*\*(\d+) % fewer bad minutes, for (\d+) % (more|fewer) replica-hours\*\*`)

// holdReadme fails the test if the README promises more than was measured, or much less.
func holdReadme(t *testing.T, fewer, more float64) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	m := claim.FindStringSubmatch(string(readme))
	if m == nil {
		t.Fatalf("README.md must have a sentence like %s", claim)
	}
	said := [2]float64{}
	for i := range said {
		if said[i], err = strconv.ParseFloat(m[i+1], 64); err != nil {
			t.Fatal(err)
		}
	}
	if m[3] == "fewer" {
		said[1] = -said[1]
	}
	if math.Abs(fewer-said[0]) > 1 || math.Abs(more-said[1]) > 1 {
		t.Errorf("README.md says %q, but it is %.1f %% fewer minutes for %+.1f %% replica-hours", m[0], fewer, more)
	}
}

func (o *outcome) add(x outcome) {
	o.BadMinutes += x.BadMinutes
	o.ReplicaHours += x.ReplicaHours
}

// near allows for the rounding of sums.
func (o outcome) near(x outcome) bool {
	return o.BadMinutes == x.BadMinutes && math.Abs(o.ReplicaHours-x.ReplicaHours) < 1e-6*(1+o.ReplicaHours)
}
