package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// eventColumn is a column of numbers in the table of an event.
type eventColumn struct {
	heading string
	shown   bool
	cell    func(*schemas.EventWorkload) string
}

func (r *eventReport) columns() []eventColumn {
	type row = *schemas.EventWorkload
	total := &r.status.Total
	running := r.begun && r.status.Phase != schemas.EventEnded
	return slices.DeleteFunc([]eventColumn{
		{"NOW", !r.begun, func(w row) string { return fmt.Sprint(w.Before) }},
		{"BEFORE", r.begun, func(w row) string { return fmt.Sprint(w.Before) }},
		{"ASKED", true, func(w row) string { return fmt.Sprint(w.Asked) }},
		{"FLOOR", true, func(w row) string { return countOrDash(w.Floor) }},
		{"MINPODS", running && r.event.Status.Verdict != "", func(w row) string { return countOrDash(w.MinReplicas) }},
		{"PEAK", !running || r.form == cli.WideOutput, func(w row) string { return fmt.Sprint(w.Planned) }},
		{"READY", r.begun, func(w row) string { return fmt.Sprint(w.Ready) }},
		{"+CORES", true, func(w row) string { return fmt.Sprintf("%.2f", w.AddedCores) }},
		{"+GiB", true, func(w row) string { return fmt.Sprintf("%.2f", w.AddedMemoryGiB) }},
		{strings.TrimSpace("COST " + total.Currency), total.Cost > 0, func(w row) string { return fmt.Sprintf("%.2f", w.Cost) }},
		{"LOAD/FORECAST", total.ObservedTimes > 0, func(w row) string {
			if w.ObservedTimes == 0 {
				return "unknown"
			}
			return fmt.Sprintf("%.1f", w.ObservedTimes)
		}},
	}, func(c eventColumn) bool { return !c.shown })
}

func countOrDash(n int32) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}

// table returns a number of workloads and the total of all. If it leaves any out, those with obstacles come first.
func (r *eventReport) table(rows int) *cli.Table {
	columns := r.columns()
	headings := []cli.Column{cli.Left("WORKLOAD")}
	for _, c := range columns {
		headings = append(headings, cli.Right(c.heading))
	}
	table := cli.NewTable(append(headings, cli.Left("OBSTACLES"))...)
	add := func(name string, w *schemas.EventWorkload) {
		cells := []string{name}
		for _, c := range columns {
			cells = append(cells, c.cell(w))
		}
		var reasons []string
		for _, o := range w.Obstacles {
			reasons = append(reasons, o.Reason)
		}
		table.Row(append(cells, strings.Join(reasons, ", "))...)
	}
	workloads := slices.Clone(r.status.Workloads)
	if rows < len(workloads) {
		slices.SortStableFunc(workloads, func(a, b schemas.EventWorkload) int { return cmp.Compare(r.urgency(&b), r.urgency(&a)) })
	}
	sum := schemas.EventWorkload{EventPods: r.status.Total.EventPods}
	for i := range workloads {
		w := &workloads[i]
		sum.Floor += w.Floor
		sum.MinReplicas += w.MinReplicas
		if i < rows {
			add(w.ID().String(), w)
		}
	}
	if rows == 0 {
		table.Row("-o wide lists them all")
	} else if rows < len(workloads) {
		table.Row(fmt.Sprintf("%d more, see -o wide", len(workloads)-rows))
	}
	table.Rule()
	add(sizing.Count(r.status.Total.Workloads, "workload"), &sum)
	return table
}

// urgency is higher for a workload that the reader should see sooner.
func (r *eventReport) urgency(w *schemas.EventWorkload) int {
	switch {
	case len(w.Obstacles) > 0:
		return 2
	case r.begun && !w.Held:
		return 1
	}
	return 0
}
