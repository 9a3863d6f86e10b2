package report

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
)

// maxRows is the largest number of workloads in the table on the screen.
const maxRows = 40

// adviceWidth is the length of a line of advice.
const adviceWidth = 46

// few is the number of minutes below which a change in percent says nothing.
const few = 20

// badMinutes explains the most important column.
const badMinutes = "bad min: minutes in which the load was more than the Ready pods could serve"

// aboutColumns explains the pairs of columns that are compared with the HPA today.
const aboutColumns = `floors only: the same HPA in mode Auto, in which self-scaling raises its minReplicas ahead of the load
as recommended: the result if you follow the recommendation in that row`

// write writes the report in one of its forms.
func (r *Report) write(w io.Writer, form string) error {
	if form == cli.CSVOutput {
		return r.writeCSV(w)
	}
	if done, err := cli.WriteAnswer(w, form, r); done {
		return err
	}
	return r.writeTable(w)
}

func (r *Report) writeTable(w io.Writer) error {
	if len(r.Workloads) == 0 {
		_, err := fmt.Fprintf(w, "There is no workload in %s.\n", r.Source)
		return err
	}
	columns := []cli.Column{cli.Left("workload"), cli.Left("HPA")}
	for _, heading := range []string{"HPA today", "floors only", "as recommended"} {
		columns = append(columns, cli.Pair(heading, cli.Right("bad min"), cli.Right("cost"))...)
	}
	t := cli.NewTable(append(columns, cli.Left("recommendation"))...)
	for i := range r.Workloads[:min(len(r.Workloads), maxRows)] {
		x := &r.Workloads[i]
		cells := []string{"-", "-", "-", "-", "-", "-"}
		if !x.Advice.Skipped {
			cells = r.cells(&x.Outcomes, false)
		}
		t.Row(slices.Concat([]string{x.of.label(), strings.TrimSuffix(x.of.settings(), " cpu")}, cells, []string{x.verdict()})...)
	}
	t.Rule()
	t.Row(append([]string{"total", ""}, r.cells(&r.Total, false)...)...)
	t.Wrap(adviceWidth)
	if _, err := fmt.Fprintf(w, "%s\n\n", r.headline()); err != nil {
		return err
	}
	if err := t.Print(w); err != nil {
		return err
	}
	if n := len(r.Workloads) - maxRows; n > 0 {
		if _, err := fmt.Fprintf(w, "... and %d more in the total; -o csv has all of them\n", n); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(w, "\n%s\ncost: %s; percentages compare with the HPA today\n%s\n\n%s\n", badMinutes, r.unit(), aboutColumns, r.conclusion())
	if err == nil && len(r.Notes) > 0 {
		_, err = fmt.Fprintf(w, "\n%s\n", strings.Join(r.Notes, "\n"))
	}
	return err
}

// headline says which days the table is about.
func (r *Report) headline() string {
	return fmt.Sprintf("%s of %s, %s to %s (UTC), from %s",
		replicas.Count(int32(r.To.Sub(r.From)/day), "day"), replicas.Count(int32(len(r.Workloads)), "workload"), r.From.Format("2 January"), r.lastDay().Format("2 January 2006"), r.Source)
}

// conclusion compares the totals.
func (r *Report) conclusion() string {
	if r.Total.Today.ReplicaHours == 0 {
		return "No workload could be simulated. The table gives the reasons."
	}
	return fmt.Sprintf(`Compared with the HPAs today:
  If you follow the recommendations: %s.
%s  With floors and --tuning apply for every workload: %s.
  With HPAs that are tuned each night, but no floors: %s.
Pod starts: %d today, and %d if you follow the recommendations.`,
		r.compared(&r.Total.Recommended), r.bargains(), r.compared(&r.Total.Applied), r.compared(&r.Total.TunedHPA), r.Total.Today.PodStarts, r.Total.Recommended.PodStarts)
}

// compared compares an outcome with that of today, such as "82 % fewer bad minutes, and 3 %
// more replica-hours".
func (r *Report) compared(o *Outcome) string {
	today := &r.Total.Today
	bad := "as many bad minutes"
	switch {
	case today.BadMinutes == 0 && o.BadMinutes == 0:
		bad = "still no bad minutes"
	case today.BadMinutes == 0:
		bad = replicas.Count(int32(o.BadMinutes), "bad minute") + " instead of none"
	case o.BadMinutes != today.BadMinutes && max(o.BadMinutes, today.BadMinutes) < few:
		bad = fmt.Sprintf("%s instead of %d", replicas.Count(int32(o.BadMinutes), "bad minute"), today.BadMinutes)
	case o.BadMinutes != today.BadMinutes:
		bad = moreOrLess(change(float64(o.BadMinutes), float64(today.BadMinutes)), "more bad minutes", "fewer bad minutes")
	}
	percent := change(r.cost(o), r.cost(today))
	if percent == 0 {
		return bad + ", and the same cost"
	}
	if r.Priced {
		return bad + ", and " + moreOrLess(percent, "higher cost", "lower cost")
	}
	return bad + ", and " + moreOrLess(percent, "more replica-hours", "fewer replica-hours")
}

// unit says what the cost is in.
func (r *Report) unit() string {
	if r.Priced {
		return "what the pods request, at your prices"
	}
	if r.Total.Recommended.SizedHours != r.Total.Recommended.ReplicaHours {
		return "replica-hours (one pod for one hour), with resized pods weighted by their CPU request"
	}
	return "replica-hours (one pod for one hour)"
}

func moreOrLess(percent float64, more, less string) string {
	if percent < 0 {
		return fmt.Sprintf("%.0f %% %s", -percent, less)
	}
	return fmt.Sprintf("%.0f %% %s", percent, more)
}

// change returns the difference from a value to another one, in whole percent of the latter.
func change(v, from float64) float64 {
	if from == 0 {
		return 0
	}
	if v > 0 { // something is left
		v = max(v, from/100)
	}
	return math.Round(100 * (v/from - 1))
}

// cost returns money or, without prices, replica-hours.
func (r *Report) cost(o *Outcome) float64 {
	if r.Priced {
		return o.Cost
	}
	return cmp.Or(o.SizedHours, o.ReplicaHours)
}

// amount formats a cost. A small one in money has cents.
func (r *Report) amount(cost float64) string {
	if r.Priced && r.Total.Today.Cost < 1000 {
		return fmt.Sprintf("%.2f", cost)
	}
	return fmt.Sprintf("%.0f", cost)
}

// cells formats the six figures of a row. The bad minutes are compared if compare is true.
func (r *Report) cells(o *Outcomes, compare bool) []string {
	out := []string{strconv.Itoa(o.Today.BadMinutes), r.amount(r.cost(&o.Today))}
	for _, x := range []*Outcome{&o.SelfScaling, &o.Recommended} {
		bad := strconv.Itoa(x.BadMinutes)
		if compare && o.Today.BadMinutes > 0 && x.BadMinutes != o.Today.BadMinutes {
			bad += fmt.Sprintf(" (%+.0f %%)", change(float64(x.BadMinutes), float64(o.Today.BadMinutes)))
		}
		cost := "same"
		if percent := change(r.cost(x), r.cost(&o.Today)); percent != 0 {
			cost = fmt.Sprintf("%+.0f %%", percent)
		}
		out = append(out, bad, cost)
	}
	return out
}

// writeCSV writes a line for each workload.
func (r *Report) writeCSV(w io.Writer) error {
	out := csv.NewWriter(w)
	header := []string{"namespace", "workload", "autoscaler", "min_replicas", "max_replicas", "cpu_percent", "memory_percent", "days"}
	for _, of := range []string{"today", "self_scaling", "advised", "tuned_hpa"} {
		header = append(header, of+"_bad_minutes", of+"_replica_hours", of+"_cost")
	}
	lines := [][]string{append(header, "match_percent", "advice", "capacity_percent", "today_pod_starts", "advised_pod_starts", "size_advice", "size_saved_cores", "size_saved_gib", "size_saved_cost",
		"recommended_bad_minutes", "recommended_replica_hours", "recommended_cost", "applied_bad_minutes", "applied_replica_hours", "applied_cost")}
	percent := func(p *int) string {
		if p == nil {
			return ""
		}
		return strconv.Itoa(*p)
	}
	for i := range r.Workloads {
		x := &r.Workloads[i]
		target := func(resource string) string {
			if v, ok := x.Targets[resource]; ok {
				return strconv.Itoa(v)
			}
			return ""
		}
		line := []string{x.Namespace, output.Cell(x.Name), x.Autoscaler, strconv.Itoa(int(x.MinReplicas)), strconv.Itoa(int(x.MaxReplicas)), target("cpu"), target("memory"), strconv.Itoa(x.Days)}
		figures := func(o *Outcome) []string {
			cells := []string{strconv.Itoa(o.BadMinutes), strconv.FormatFloat(o.ReplicaHours, 'f', 1, 64), strconv.FormatFloat(o.Cost, 'f', 2, 64)}
			if !r.Priced {
				cells[2] = ""
			}
			if x.Advice.Skipped {
				cells = []string{"", "", ""}
			}
			return cells
		}
		line = slices.Concat(line, figures(&x.Today), figures(&x.SelfScaling), figures(&x.Advised), figures(&x.TunedHPA))
		pods := make([]string, 7)
		if s := x.Size; s != nil {
			if pods[3], pods[4], pods[5] = s.Text, fmt.Sprintf("%.3f", s.Saved.Cores), fmt.Sprintf("%.3f", s.Saved.GiB); r.Priced {
				pods[6] = fmt.Sprintf("%.2f", s.Saved.Money)
			}
		}
		if x.CapacityPercent > 0 {
			pods[0] = strconv.Itoa(x.CapacityPercent)
		}
		if !x.Advice.Skipped {
			pods[1], pods[2] = strconv.Itoa(x.Today.PodStarts), strconv.Itoa(x.Advised.PodStarts)
		}
		lines = append(lines, slices.Concat(line, []string{percent(x.Match), x.Advice.Text}, pods, figures(&x.Recommended), figures(&x.Applied)))
	}
	return out.WriteAll(lines)
}
