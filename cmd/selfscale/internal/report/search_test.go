package report_test

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
)

// gentleDays needs 2 pods of half a core at night and 21 at noon, under a target of 70 %.
func gentleDays(t *testing.T) (o cli.ReportOptions) {
	o.History = nineDaysEvery(t, 5, "time,cpu,cpu_request", func(at int, _ float64) string {
		hour := float64(at%86400) / 3600
		return fmt.Sprintf("%d,%.3f,0.5", at, .6+6.5*math.Pow(max(0, math.Sin(math.Pi*(hour-5)/14)), 2))
	})
	return o
}

// guaranteed is a workload whose pods keep their size.
var guaranteed = deployment(`{name: app, resources: {limits: {cpu: 500m, memory: 1Gi}}}`)

func saving(w *written) float64 { return 100 * (1 - w.Recommended.ReplicaHours/w.Today.ReplicaHours) }

func TestAHighMinimumFallsForGoodOrInQuietHours(t *testing.T) {
	o := gentleDays(t)
	w := write(t, o, guaranteed, hpaOn(18, onCPU))
	if w.Advice.MinReplicas != 3 || saving(&w) < 35 || w.Recommended.BadMinutes > 0 {
		t.Errorf("%q saves %.0f %%, want a minReplicas of 3", w.Advice.Text, saving(&w))
	}
	o.OffPeakMin = 3
	asked := write(t, o, guaranteed, hpaOn(18, onCPU))
	if text := asked.files["policies/maps/atlas.yaml"]; len(asked.files) != 1 || !strings.Contains(text, "offPeakMinReplicas: 3") || saving(&asked) < 30 || !strings.Contains(asked.said, "is gone at night") {
		t.Errorf("with --off-peak-min, %q saves %.0f %%, and the files are %v", asked.Advice.Text, saving(&asked), asked.files)
	}
	if want := fmt.Sprintf("--off-peak-min 3, which would save %.0f %%", saving(&asked)); !strings.Contains(w.said, want) {
		t.Errorf("the first report lacks %q:\n%s", want, w.said)
	}
}

func TestAWithheldMinimumIsNamedWithItsBudget(t *testing.T) {
	const budget = "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: maps}, spec: {minAvailable: 11, selector: {}}}"
	w := write(t, gentleDays(t), guaranteed, hpaOn(18, onCPU), budget)
	if w.Advice.MinReplicas != 12 || !regexp.MustCompile(`minReplicas 3 would save \d+ % of the replica-hours instead of \d+ % .* a PodDisruptionBudget needs 12 pods`).MatchString(w.said) {
		t.Errorf("the advice is %q, and the notes are\n%s", w.Advice.Text, w.said)
	}
}

func TestAWithheldTargetNamesAllConditionsAndWhatTheFlagAloneGives(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDaysEvery(t, 5, "time,cpu,cpu_request", func(at int, _ float64) string {
		if (at-1767225600)/3600 == 14 { // on the first day, pods reach about 75 %
			return fmt.Sprintf("%d,6.2,0.5", at)
		}
		return fmt.Sprintf("%d,%.3f,0.5", at, 4+float64(at/300%7)/100)
	})
	scaler := hpaOn(2, strings.Replace(onCPU, "70", "48", 1))
	w := write(t, o, scaler)
	o.Autoscaler.PeakUtilization = ptr.To[int32](100)
	stated := write(t, o, scaler)
	want := fmt.Sprintf(`does not show that a pod can serve 100 %%, and pods were not seen above \d+ %% in the last week.*; with --peak-percent 100 alone, the saving is %.0f %%`, saving(&stated))
	if saving(&stated) < saving(&w)+3 || !regexp.MustCompile(want).MatchString(w.said) {
		t.Errorf("the notes lack %q:\n%s", want, w.said)
	}
	if !strings.Contains(stated.Advice.Text, "if a pod serves well up to") {
		t.Errorf("the advice %q lacks its condition", stated.Advice.Text)
	}
}

func TestSmallerPodsDoNotHideALargerSaving(t *testing.T) {
	w := write(t, idlePods(t, sizes, always("2,4Gi,1Gi,0")), deployment(app), hpaOn(24, onCPU))
	if w.Advice.MinReplicas != 3 || w.Size == nil || w.Size.CPUPercent != 0 {
		t.Errorf("the advice is %q and %+v, want 3 pods instead of 24, with less memory and the same CPU", w.Advice.Text, w.Size)
	}
}

func TestTheTableFitsATerminalAndEndsWithTheMoneyOfAMonth(t *testing.T) {
	long := strings.Repeat("a-very-long-name-", 3) + "x"
	o := cli.ReportOptions{Output: cli.TableOutput, Prices: cli.Prices{CoreHour: .05, Currency: "SEK"}, Write: t.TempDir() + "/advice"}
	o.Autoscaler.MinReplicas, o.Autoscaler.MaxReplicas = ptr.To[int32](120), ptr.To[int32](10000)
	o.History = nineDaysEvery(t, 60, "time,service,component,cpu,cpu_request", func(at int, _ float64) string {
		return fmt.Sprintf("%d,maps,web,0.3,1\n%[1]d,maps,api,0.3,1\n%[1]d,maps,%s,0.3,1", at, long)
	})
	out := run(t, o)
	for line := range strings.Lines(out) {
		if utf8.RuneCountInString(line) > 101 {
			t.Errorf("this line is too long: %s", line)
		}
	}
	conclusion := out[strings.LastIndex(out, "\n\n")+2:]
	if strings.Count(out, "lower minReplicas from 120 to 3") != 1 || !strings.Contains(out, "(3 workloads)") || !strings.Contains(out, "\nmaps/"+long+"\n") || strings.Count(conclusion, "\n") > 5 ||
		!strings.HasSuffix(conclusion, "save 12636 SEK a month: you pay 324 instead of 12960.\n") {
		t.Errorf("the report is\n%s", out)
	}
}

func TestTheLongestNamesFitATerminal(t *testing.T) {
	group, name := strings.Repeat("g", 63), strings.Repeat("web", 21)
	o := cli.ReportOptions{Output: cli.TableOutput}
	o.History = nineDaysEvery(t, 60, "time,service,component,cpu,cpu_request", func(at int, _ float64) string {
		return fmt.Sprintf("%d,%s,%s,0.3,1", at, group, name)
	})
	out := run(t, o)
	for line := range strings.Lines(out) {
		if utf8.RuneCountInString(line) > 101 {
			t.Errorf("this line is too long: %s", line)
		}
	}
	if !strings.Contains(out, "\n"+group+"/\n"+name+"\n") {
		t.Errorf("the name must break after its slash:\n%s", out)
	}
}

func TestAnOffPeakMinimumThatLowersNothingIsNamed(t *testing.T) {
	o := idlePods(t, sizes, always("2,4Gi,1Gi,0"))
	o.OffPeakMin = 9
	if w := write(t, o, deployment(app), hpaOn(9, onCPU)); !strings.Contains(w.said, "--off-peak-min 9 is not below the minReplicas of maps/web") {
		t.Errorf("the notes are\n%s", w.said)
	}
}
