package comparison

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
)

// maxRows is the largest number of workloads in the table on the screen.
const maxRows = 40

// width is the length of a line, and settingsWidth that of the column with the settings of the HPA.
const width, settingsWidth = 100, 16

// few is the number of minutes below which a change in percent says nothing.
const few = 20

// BadMinutes explains the most important column.
const BadMinutes = "bad min: minutes in which the load was more than the Ready pods could serve"

// aboutColumns explains the pairs of columns that are compared with the HPA today.
const aboutColumns = `floors only: the same HPA in mode Auto, where self-scaling raises minReplicas ahead of the load
as recommended: the result if you follow the recommendations that the row refers to`

// Print writes the report in one of its forms. Only the table has the lines that are said.
func (r *Report) Print(w io.Writer, form string, said []string) error {
	if form == terminal.CSVOutput {
		return r.writeCSV(w)
	}
	if done, err := terminal.WriteAnswer(w, form, r); done {
		return err
	}
	return r.writeTable(w, said)
}

// writeTable writes the table, what explains it, some lines that are said about files, and last the conclusion.
func (r *Report) writeTable(w io.Writer, said []string) error {
	if len(r.Workloads) == 0 {
		return writeParagraphs(w, []string{"There is no workload in " + r.Source + "."}, said)
	}
	table, recommendations := r.table()
	if _, err := fmt.Fprintf(w, "%s\n\n", wrapped(r.headline(), "")); err != nil {
		return err
	}
	if err := table.Print(w); err != nil {
		return err
	}
	if n := len(r.Workloads) - maxRows; n > 0 {
		if _, err := fmt.Fprintf(w, "... and %d more in the total; -o csv has all of them\n", n); err != nil {
			return err
		}
	}
	if _, err := fmt.Fprintln(w); err != nil {
		return err
	}
	legend := append([]string{BadMinutes, "cost: " + r.unit() + "; percentages compare with the HPA today"}, strings.Split(aboutColumns, "\n")...)
	return writeParagraphs(w, recommendations, legend, r.Notes, r.details(), said, r.conclusion())
}

// table returns the table of the first workloads, and a line for each recommendation that it refers to.
func (r *Report) table() (*terminal.Table, []string) {
	columns := []terminal.Column{terminal.Left("workload"), terminal.Left("HPA")}
	for _, heading := range []string{"HPA today", "floors only", "as recommended"} {
		columns = append(columns, terminal.Pair(heading, terminal.Right("bad min"), terminal.Right("cost"))...)
	}
	t := terminal.NewTable(append(columns, terminal.Left("see"))...)
	var texts []string
	for i := range r.Workloads[:min(len(r.Workloads), maxRows)] {
		x := &r.Workloads[i]
		cells := []string{"-", "-", "-", "-", "-", "-"}
		if !x.Advice.Skipped {
			cells = r.Cells(&x.Outcomes, false)
		}
		marks := ""
		for _, text := range x.verdicts() {
			if !slices.Contains(texts, text) {
				texts = append(texts, text)
			}
			marks += fmt.Sprintf("[%d]", 1+slices.Index(texts, text))
		}
		settings := strings.Split(breakLines(strings.TrimSuffix(x.of.settings(), " cpu"), settingsWidth), "\n")
		t.Row(slices.Concat([]string{breakLines(x.of.Label(), width), settings[0]}, cells, []string{marks})...)
		for _, line := range settings[1:] {
			t.Row("", line)
		}
	}
	t.Rule()
	t.Row(append([]string{"total", ""}, r.Cells(&r.Total, false)...)...)
	t.Fit(width)
	return t, r.numbered(texts)
}

// numbered returns a line for each of some recommendations, with the number of workloads that share it.
func (r *Report) numbered(texts []string) (lines []string) {
	shared := map[string]int{}
	for i := range r.Workloads {
		for _, text := range r.Workloads[i].verdicts() {
			shared[text]++
		}
	}
	for i, text := range texts {
		line := fmt.Sprintf("[%d] %s", i+1, text)
		if n := shared[text]; n > 1 {
			line += fmt.Sprintf(" (%d workloads)", n)
		}
		lines = append(lines, line)
	}
	return lines
}

// writeParagraphs writes those that have lines, with an empty line between two.
func writeParagraphs(w io.Writer, paragraphs ...[]string) error {
	var all []string
	for _, lines := range paragraphs {
		text := ""
		for _, line := range lines {
			text += wrapped(line, "    ") + "\n"
		}
		if text != "" {
			all = append(all, text)
		}
	}
	_, err := io.WriteString(w, strings.Join(all, "\n"))
	return err
}

// wrapped breaks a line that is too long, and indents what follows.
func wrapped(line, indent string) string {
	if utf8.RuneCountInString(line) <= width {
		return line
	}
	text := strings.TrimLeft(line, " ")
	return line[:len(line)-len(text)] + strings.ReplaceAll(breakLines(text, width-len(indent)), "\n", "\n"+indent)
}

// breakLines is [terminal.WrapText], but keeps a number with its percent sign, and breaks a name that is longer than a line.
func breakLines(text string, most int) string {
	const glued = "\u00a0%"
	var lines []string
	for line := range strings.SplitSeq(terminal.WrapText(strings.ReplaceAll(text, " %", glued), most), "\n") {
		lines = append(lines, breakName(line, most)...)
	}
	return strings.ReplaceAll(strings.Join(lines, "\n"), glued, " %")
}

// breakName breaks a word into lines, if possible after a slash. A command stays whole, so that it can be copied.
func breakName(word string, most int) (lines []string) {
	for utf8.RuneCountInString(word) > most && !strings.Contains(word, "`") {
		line := string([]rune(word)[:most])
		if i := strings.LastIndex(line, "/"); i > 0 {
			line = line[:i+1]
		}
		lines = append(lines, line)
		word = word[len(line):]
	}
	return append(lines, word)
}

// headline says which days the table is about.
func (r *Report) headline() string {
	return fmt.Sprintf("%s of %s, %s to %s (UTC), from %s",
		replicas.Count(int32(r.To.Sub(r.From)/day), "day"), replicas.Count(int32(len(r.Workloads)), "workload"), r.From.Format("2 January"), r.lastDay().Format("2 January 2006"), r.Source)
}

// details returns what the recommendations do besides the totals of the conclusion.
func (r *Report) details() []string {
	if r.Total.Today.ReplicaHours == 0 {
		return nil
	}
	return append(r.bargains(), fmt.Sprintf("Pod starts: %d today, and %d if you follow the recommendations.", r.Total.Today.PodStarts, r.Total.Recommended.PodStarts))
}

// conclusion compares the totals, in at most five lines.
func (r *Report) conclusion() []string {
	if r.Total.Today.ReplicaHours == 0 {
		return []string{"No workload could be simulated. The table gives the reasons."}
	}
	lines := []string{
		"Compared with the HPAs today:",
		"  HPAs tuned each night, no floors: " + r.compared(&r.Total.TunedHPA) + ".",
		"  Auto and --tuning apply for all: " + r.compared(&r.Total.Applied) + ".",
		"  If you follow the recommendations: " + r.compared(&r.Total.Recommended) + ".",
	}
	if r.Priced {
		lines = append(lines, r.monthly())
	}
	return lines
}

// monthly says the money that the recommendations save or cost, or is "" without prices or results.
func (r *Report) monthly() string {
	if !r.Priced || r.Total.Today.ReplicaHours == 0 {
		return ""
	}
	today, then := r.Total.Today.CostPerMonth, r.Total.Recommended.CostPerMonth
	change := fmt.Sprintf("save %s %s", r.amount(today-then), r.money())
	if then > today {
		change = fmt.Sprintf("add %s %s", r.amount(then-today), r.money())
	}
	return fmt.Sprintf("The recommendations %s: you pay %s instead of %s.", change, r.amount(then), r.amount(today))
}

// money is the unit of a cost at the user's prices.
func (r *Report) money() string { return strings.TrimSpace(r.Currency + " a month") }

// weighted reports whether a total has resized pods, whose hours count by their CPU request.
func (r *Report) weighted() bool {
	return r.Total.Recommended.SizedHours != r.Total.Recommended.ReplicaHours
}

// shortUnit is the unit of a cost, in a word or two.
func (r *Report) shortUnit() string {
	switch {
	case r.Priced:
		return r.money()
	case r.weighted():
		return "replica-hours of today's size"
	}
	return "replica-hours"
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
	case o.BadMinutes != today.BadMinutes && today.BadMinutes < few:
		bad = fmt.Sprintf("%s instead of %d", replicas.Count(int32(o.BadMinutes), "bad minute"), today.BadMinutes)
	case o.BadMinutes != today.BadMinutes:
		bad = moreOrLess(change(float64(o.BadMinutes), float64(today.BadMinutes)), "more bad minutes", "fewer bad minutes")
	}
	percent := change(r.cost(o), r.cost(today))
	if percent == 0 {
		return bad + ", and the same cost"
	}
	if r.Priced || o.SizedHours != 0 && o.SizedHours != o.ReplicaHours {
		return bad + ", and " + moreOrLess(percent, "higher cost", "lower cost")
	}
	return bad + ", and " + moreOrLess(percent, "more replica-hours", "fewer replica-hours")
}

// unit says what the cost is in.
func (r *Report) unit() string {
	if r.Priced {
		return "what the pods request, in " + cmp.Or(r.Currency, "the currency of your prices") + " for 30 days"
	}
	if r.weighted() {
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

// cost returns the money of a month or, without prices, replica-hours.
func (r *Report) cost(o *Outcome) float64 {
	if r.Priced {
		return o.CostPerMonth
	}
	return cmp.Or(o.SizedHours, o.ReplicaHours)
}

// amount formats a cost. A small one in money has cents.
func (r *Report) amount(cost float64) string {
	if r.Priced && r.Total.Today.CostPerMonth < 1000 {
		return fmt.Sprintf("%.2f", cost)
	}
	return fmt.Sprintf("%.0f", cost)
}

// Cells formats the six figures of a row. The bad minutes are compared if compare is true.
func (r *Report) Cells(o *Outcomes, compare bool) []string {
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
		"recommended_bad_minutes", "recommended_replica_hours", "recommended_cost", "applied_bad_minutes", "applied_replica_hours", "applied_cost",
		"recommended_sized_hours", "recommended_pod_starts", "today_cost_per_month", "recommended_cost_per_month", "currency")}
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
		lines = append(lines, slices.Concat(line, []string{percent(x.Match), x.Advice.Text}, pods, figures(&x.Recommended), figures(&x.Applied), r.forwarded(x)))
	}
	return out.WriteAll(lines)
}

// forwarded returns the cells of the CSV with the other figures that the table and the conclusion are made of.
func (r *Report) forwarded(x *Workload) []string {
	cells := make([]string, 5)
	if x.Advice.Skipped {
		return cells
	}
	cells[0] = fmt.Sprintf("%.1f", x.Recommended.SizedHours)
	cells[1] = strconv.Itoa(x.Recommended.PodStarts)
	if r.Priced {
		cells[2] = fmt.Sprintf("%.2f", x.Today.CostPerMonth)
		cells[3] = fmt.Sprintf("%.2f", x.Recommended.CostPerMonth)
		cells[4] = r.Currency
	}
	return cells
}
