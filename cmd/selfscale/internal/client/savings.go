package client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// savings is the answer of selfscale savings in JSON and YAML.
type savings struct {
	cli.List[wire.SavingsItem]
	Days    int                  `json:"days"`
	Prices  *wire.Prices         `json:"prices,omitempty"`
	Auto    wire.SavingsSum      `json:"auto"`
	Shadow  wire.SavingsSum      `json:"shadow"`
	OffPeak []wire.OffPeakSaving `json:"offPeak,omitempty"`
}

// Savings is selfscale savings for groups of workloads.
func Savings(ctx context.Context, o cli.SavingsOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	all, err := api.Savings(ctx, client.Query{Namespace: o.Namespace, Days: o.Days, Page: largestPage})
	if err != nil {
		return err
	}
	if all.Loading {
		fmt.Fprintln(c.Log, "Warning: the server has just started, and has not read the oldest days yet.")
	}
	out := savings{List: cli.List[wire.SavingsItem]{Items: all.Items}, Days: o.Days, Prices: all.Prices, Auto: all.Auto, Shadow: all.Shadow, OffPeak: all.OffPeak}
	none := "There are no results yet. They appear once a workload has had floors, which takes a day of usage."
	if o.Selector != "" || o.Attention {
		chosen, err := api.filtered(ctx, o.Filter, "")
		if err != nil {
			return err
		}
		out.keep(chosen.Items)
		if len(chosen.Items) == 0 {
			none = noWorkload(o.Filter, "")
		}
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, out); done {
		return err
	}
	if len(out.Items) == 0 {
		_, err := io.WriteString(c.Out, wrap(cmp.Or(api.hidden(ctx, o.Namespace), none), "", c.LineWidth()))
		return err
	}
	if err := out.tell(c, o.Output); err != nil {
		return err
	}
	return tellOffPeak(c, o.Output, out.OffPeak, out.Prices)
}

// keep leaves the groups of some components, and their totals.
func (s *savings) keep(components []wire.Component) {
	groups := map[service]bool{}
	for i := range components {
		groups[service{components[i].ID.Namespace, components[i].ID.Service}] = true
	}
	s.Items = slices.DeleteFunc(s.Items, func(x wire.SavingsItem) bool { return !groups[service{x.Namespace, x.Service}] })
	s.OffPeak = slices.DeleteFunc(s.OffPeak, func(x wire.OffPeakSaving) bool { return !groups[service{x.Component.Namespace, x.Component.Service}] })
	s.Auto, s.Shadow = wire.SavingsSum{}, wire.SavingsSum{}
	for _, x := range s.Items {
		if x.Mode == schemas.Auto {
			s.Auto.Add(x.SavingsSum)
		} else {
			s.Shadow.Add(x.SavingsSum)
		}
	}
}

func (s *savings) tell(c cli.Console, form string) error {
	withSLO := s.Auto.SLO != nil || s.Shadow.SLO != nil
	t := cli.NewTable(slices.Concat([]cli.Column{cli.Left("GROUP"), cli.Left("MODE")}, savingsColumns(s.Prices, withSLO), []cli.Column{cli.Right("DAYS")})...)
	row := func(name string, mode schemas.Mode, sum wire.SavingsSum) {
		t.Row(slices.Concat([]string{name, string(mode)}, savingsCells(sum, s.Prices, withSLO), []string{strconv.Itoa(sum.KnownDays)})...)
	}
	for _, x := range s.Items {
		row(service{x.Namespace, x.Service}.String(), x.Mode, x.SavingsSum)
	}
	t.Rule()
	var text strings.Builder
	for _, total := range []wire.SavingsItem{{Mode: schemas.Auto, SavingsSum: s.Auto}, {Mode: schemas.Shadow, SavingsSum: s.Shadow}} {
		if total.KnownDays > 0 {
			row("total", total.Mode, total.SavingsSum)
			text.WriteString(wrap(savedInWords(total.Mode, total.SavingsSum, s.Prices), "", c.LineWidth()))
		}
	}
	if err := show(c, form, t); err != nil {
		return err
	}
	if s.Prices == nil {
		text.WriteString("To see money, set the Helm value prices.\n")
	}
	_, err := io.WriteString(c.Out, "\n"+text.String())
	return err
}

// tellOffPeak lists the workloads that would save most with an off-peak minimum.
func tellOffPeak(c cli.Console, form string, list []wire.OffPeakSaving, prices *wire.Prices) error {
	if len(list) == 0 {
		return nil
	}
	columns := []cli.Column{cli.Left("\nWORKLOAD"), cli.Right("MIN\nREPLICAS"), cli.Right("OFF-PEAK\nMINIMUM"), cli.Right("REPLICA-HOURS\nSAVED")}
	if prices != nil {
		columns = append(columns, cli.Right("SAVED\n"+strings.TrimSpace(prices.Currency+" A MONTH")))
	}
	t := cli.NewTable(columns...)
	for _, x := range list {
		row := []string{name(x.Component), fmt.Sprint(x.MinReplicas), fmt.Sprint(x.OffPeakMinReplicas), fmt.Sprintf("%s of %s", hours(x.ReplicaHours.Saved), hours(x.ReplicaHours.Without)), "unknown"}
		if x.CostPerMonth != nil {
			row[4] = fmt.Sprintf("%.2f", x.CostPerMonth.Saved)
		}
		t.Row(row[:len(columns)]...)
	}
	first := list[0]
	lead := fmt.Sprintf("These workloads would save most if self-scaling could lower their minReplicas in quiet hours. In a simulation of the last %d days, that added no bad minute:", first.Days)
	if _, err := fmt.Fprintf(c.Out, "\n%s\n", wrap(lead, "", c.LineWidth())); err != nil {
		return err
	}
	if err := show(c, form, t); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.Out, "To allow it for the first one, run:\n  selfscale manage %s --off-peak-min %d\n", name(first.Component), first.OffPeakMinReplicas)
	return err
}

// savingsColumns are the columns that [savingsCells] fills.
func savingsColumns(prices *wire.Prices, withSLO bool) []cli.Column {
	columns := cli.Pair("BAD MINUTES", cli.Right("ALONE"), cli.Right("WITH"))
	if withSLO {
		columns = append(columns, cli.Right("SLO\nMISSED"))
	}
	columns = append(columns, cli.Pair("REPLICA-HOURS", cli.Right("ALONE"), cli.Right("WITH"))...)
	if prices != nil {
		columns = append(columns, cli.Right(strings.TrimSpace("SAVED "+prices.Currency)))
	}
	return columns
}

func comparisonCells(x *wire.Comparison) []string {
	if x == nil {
		return []string{"-", "-"}
	}
	return []string{hours(x.Alone), hours(x.With)}
}

func savingsCells(sum wire.SavingsSum, prices *wire.Prices, withSLO bool) []string {
	cells := comparisonCells(sum.BadMinutes)
	if withSLO {
		cells = append(cells, missedMinutes(*cmp.Or(sum.SLO, &wire.SLOMinutes{})))
	}
	cells = append(cells, comparisonCells(sum.ReplicaHours)...)
	switch {
	case prices == nil:
		return cells
	case sum.Cost == nil:
		return append(cells, "-")
	}
	return append(cells, fmt.Sprintf("%.2f", sum.Cost.Saved))
}

// savedInWords gives the result of the days in one mode in a sentence.
func savedInWords(mode schemas.Mode, sum wire.SavingsSum, prices *wire.Prices) string {
	verb := "had"
	if mode == schemas.Shadow {
		verb = "would have had"
	}
	text := fmt.Sprintf("On %s in mode %s, self-scaling %s %s and %s than the autoscalers alone", replicas.Count(int32(sum.KnownDays), "day"), mode, verb,
		fewerOrMore(sum.BadMinutes, "bad minutes"), fewerOrMore(sum.ReplicaHours, "replica-hours"))
	if prices == nil || sum.Cost == nil {
		return text + "."
	}
	amount, result := sum.Cost.Saved, "a saving"
	if amount < 0 {
		amount, result = -amount, "an extra cost"
	}
	money := func(amount float64) string { return strings.TrimSpace(fmt.Sprintf("%.2f %s", amount, prices.Currency)) }
	text += fmt.Sprintf(", which is %s of %s", result, money(amount))
	if month := sum.CostPerMonth; month != nil && month.Saved*sum.Cost.Saved > 0 {
		text += ", or " + money(math.Abs(month.Saved)) + " a month"
	}
	return text + "."
}

func fewerOrMore(x *wire.Comparison, things string) string {
	switch {
	case x == nil:
		return "an unknown number of fewer or more " + things
	case x.Saved < 0:
		return hours(-x.Saved) + " more " + things
	}
	return hours(x.Saved) + " fewer " + things
}
