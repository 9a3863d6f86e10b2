package client

import (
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

// Balance is selfscale balance.
func Balance(ctx context.Context, o cli.BalanceOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	q := client.Query{Namespace: o.Namespace}
	if o.Component != nil {
		x, err := api.component(ctx, *o.Component)
		if err != nil {
			return err
		}
		q.Namespace, q.Service, q.Component = x.ID.Namespace, x.ID.Service, x.ID.Component
	}
	b, err := api.Balance(ctx, q)
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, balance{cli.List[wire.BalanceDay]{Items: b.Days}, b}); done {
		return err
	}
	if err := tellBalance(c, o.Output, b, o.Component != nil); err != nil {
		return err
	}
	savings, err := api.Savings(ctx, client.Query{Namespace: q.Namespace, Service: q.Service, Page: largestPage})
	if schemas.CodeOf(err) == schemas.CodeNotFound { // an older server
		return nil
	}
	if err != nil {
		return err
	}
	if err := tellMoney(c, savings, q.Service); err != nil {
		return err
	}
	return tellOffPeak(c, o.Output, savings.OffPeak, savings.Prices)
}

// tellMoney says what each mode saves or costs in a month, if the installation has prices. Savings are known for
// a group, and not for each of its workloads.
func tellMoney(c cli.Console, s *wire.Savings, group string) error {
	whose := "the workloads"
	if group != "" {
		whose += " of the group " + group
	}
	for _, m := range []struct {
		sum        *wire.SavingsSum
		mode, verb string
	}{{&s.Auto, "In mode Auto, ", "cost"}, {&s.Shadow, "If they were switched from Shadow to Auto, ", "would cost"}} {
		month := m.sum.CostPerMonth
		if month == nil || s.Prices == nil {
			continue
		}
		change := "less"
		if month.Saved < 0 {
			change = "more"
		}
		text := fmt.Sprintf("%s%s %s %.2f %s %s than under their HPAs alone: %.2f instead of %.2f, at the rate of %s with data.", m.mode, whose, m.verb,
			math.Abs(month.Saved), strings.TrimSpace(s.Prices.Currency+" a month"), change, month.With, month.Alone, replicas.Count(int32(m.sum.KnownDays), "day"))
		if _, err := fmt.Fprintf(c.Out, "\n%s\n", wrap(text, "", c.LineWidth())); err != nil {
			return err
		}
	}
	return nil
}

// balance is a list of days in JSON and YAML. It also has the fields of the REST interface, in
// which the days are named so.
type balance struct {
	cli.List[wire.BalanceDay]
	*wire.Balance
}

func tellBalance(c cli.Console, form string, b *wire.Balance, missed bool) error {
	columns := []cli.Column{cli.Left("\nDAY"), cli.Left("\nMODE"), cli.Right("\nWORKLOADS"),
		cli.Right("BAD MINUTES\nHPA ALONE"), cli.Right("SELF-\nSCALING"),
		cli.Right("REPLICA-HOURS\nHPA ALONE"), cli.Right("SELF-\nSCALING")}
	withSLO := slices.ContainsFunc(b.Days, func(d wire.BalanceDay) bool { return d.Auto.SLO.Known+d.Shadow.SLO.Known > 0 })
	if withSLO {
		columns = slices.Insert(columns, 5, cli.Right("SLO\nMISSED"))
	}
	t := cli.NewTable(columns...)
	known := 0
	for i := range b.Days {
		day := &b.Days[i]
		for _, s := range []struct {
			mode schemas.Mode
			sum  wire.BalanceSum
		}{{schemas.Auto, day.Auto}, {schemas.Shadow, day.Shadow}} {
			if s.sum.Components == 0 {
				continue
			}
			known++
			cells := []string{day.Day.UTC().Format("2006-01-02"), string(s.mode), strconv.Itoa(s.sum.Components),
				strconv.Itoa(s.sum.ShortMinutesAlone), strconv.Itoa(s.sum.ShortMinutes), hours(s.sum.ReplicaHoursAlone), hours(s.sum.ReplicaHours)}
			if withSLO {
				cells = slices.Insert(cells, 5, missedMinutes(s.sum.SLO))
			}
			t.Row(cells...)
		}
	}
	if known == 0 {
		_, err := fmt.Fprintln(c.Out, "There are no results yet. The first ones appear after a few hours of usage.")
		return err
	}
	if text := headline(&b.Days[len(b.Days)-1]); text != "" {
		if _, err := fmt.Fprintln(c.Out, wrap(text, "", c.LineWidth())); err != nil {
			return err
		}
	}
	if err := show(c, form, t); err != nil || !missed || len(b.Components) == 0 || len(b.Components[0].Missed) == 0 {
		return err
	}
	var text strings.Builder
	text.WriteString("\nBad minutes on the last day:\n")
	for _, m := range b.Components[0].Missed {
		fmt.Fprintf(&text, "  %s  for %d min: %d pods were needed, %d were Ready, and the floor was %d\n", m.Start.UTC().Format("15:04 UTC"), m.Minutes, m.Needed, m.Ready, m.Floor)
	}
	_, err := io.WriteString(c.Out, text.String())
	return err
}

// headline says in one sentence what came of the newest day, or nothing if that is not known.
func headline(day *wire.BalanceDay) string {
	when := day.Day.UTC().Format("On 2006-01-02")
	if day.Until != nil {
		when = "Today until " + day.Until.UTC().Format("15:04 UTC")
	}
	sum, verb, cost := day.Auto, "avoided", "It used %s more than the HPA alone at some times, and %s fewer at others."
	if sum.Components == 0 {
		sum, verb, cost = day.Shadow, "would have avoided", "It would have used %s more than the HPA alone at some times, and %s fewer at others."
	}
	if sum.Components == 0 {
		return ""
	}
	minutes := sum.AvoidedMinutes
	if minutes < 0 {
		verb, minutes = strings.Replace(verb, "avoided", "added", 1), -minutes
	}
	return fmt.Sprintf("%s, self-scaling %s %s. "+cost, when, verb, replicas.Count(int32(minutes), "bad minute"), replicas.Count(int32(math.RoundToEven(sum.SpentHours)), "replica-hour"), hours(sum.SavedHours))
}

func hours(h float64) string { return strconv.FormatFloat(h, 'f', 0, 64) }

func missedMinutes(m wire.SLOMinutes) string {
	if m.Known == 0 {
		return "unknown"
	}
	return strconv.Itoa(m.Missed)
}
