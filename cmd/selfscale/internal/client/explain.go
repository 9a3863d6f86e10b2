package client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// Explain is selfscale explain.
func Explain(ctx context.Context, o cli.ExplainOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	x, err := api.component(ctx, o.Component)
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, x); done {
		return err
	}
	if err := tell(c, x, o.Output, api.blockedEvents(ctx, x.ID)...); err != nil || brief(x, o.Output) {
		return err
	}
	return tellSettings(c, x, o.Output)
}

// blockedEvents says what keeps running events from giving a workload its pods. Its autoscaler has no trace of that.
func (c *Connection) blockedEvents(ctx context.Context, id wire.ComponentID) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // the table is worth showing without them
	defer cancel()
	list, err := c.ScalingEventsWithWorkloads(ctx, id.Namespace)
	switch {
	case schemas.CodeOf(err) == schemas.CodeNotFound: // the installation has no events
		return nil
	case err != nil:
		return []string{"whether an event is blocked is unknown: " + err.Error()}
	}
	for _, e := range list.Items {
		if e.Status.Phase != schemas.EventRampingUp && e.Status.Phase != schemas.EventActive {
			continue
		}
		for _, w := range e.Status.Workloads {
			if w.ID() != schemas.ComponentID(id) || len(w.Obstacles) == 0 {
				continue
			}
			text := fmt.Sprintf("the event %s/%s asks for %s, but is blocked.", e.Namespace, e.Name, replicaCount(w.Asked))
			for _, o := range w.Obstacles {
				text += " " + o.Message
			}
			warnings = append(warnings, text)
		}
	}
	return warnings
}

// explanation is the text of selfscale explain while it is written.
type explanation struct {
	strings.Builder
	console cli.Console
}

// say adds sentences, wrapped to the width of the terminal.
func (e *explanation) say(indent, format string, args ...any) {
	e.WriteString(wrap(fmt.Sprintf(format, args...), indent, e.console.LineWidth()))
}

// paragraph makes sure that an empty line comes before the next sentence.
func (e *explanation) paragraph() {
	if !strings.HasSuffix(e.String(), "\n\n") {
		e.WriteString("\n")
	}
}

// brief reports whether the table of floors is all that is asked for. Older servers do not send it.
func brief(x *wire.Component, form string) bool { return len(x.Floors) > 0 && form != cli.WideOutput }

// tell explains a workload's floor and, unless that is brief, its newest decision step by step.
func tell(c cli.Console, x *wire.Component, form string, warnings ...string) error {
	warnWithheld(c.Log, *x)
	e := &explanation{console: c}
	e.say("", "%s.", title(x))
	if err := e.presentFloor(x); err != nil {
		return err
	}
	for _, text := range warnings {
		e.say("", "Warning: %s", text)
	}
	e.warnings(x)
	if brief(x, form) {
		e.target(x)
		e.say("", "-o wide shows how the forecast-based floor was computed, and the settings.")
		_, err := io.WriteString(c.Out, e.String())
		return err
	}
	if x.Policy.Mode != schemas.Off {
		e.nextFloors(x)
	}
	if d := x.Decision; d != nil {
		e.decision(x)
		if err := e.arithmetic(d, form); err != nil {
			return err
		}
		e.provenance(d, form)
	}
	_, err := io.WriteString(c.Out, e.String())
	return err
}

func title(x *wire.Component) string {
	text := fmt.Sprintf("%s is in mode %s", name(x.ID), x.Policy.Mode)
	if x.Paused {
		text = name(x.ID) + " is paused"
	}
	if x.Target != nil && x.Target.Name != "" {
		text += fmt.Sprintf(" and runs as %s/%s", x.Target.Kind, x.Target.Name)
	}
	if x.Autoscaler != "" {
		text += ", scaled by " + x.Autoscaler
	}
	return text
}

func replicaCount(n int32) string { return replicas.Count(n, "replica") }

// presentFloor says what asks for the floor, what limits it, and which of them wins.
func (e *explanation) presentFloor(x *wire.Component) error {
	if len(x.Floors) == 0 {
		e.floorInWords(x)
		return nil
	}
	t := cli.NewTable(cli.Left(""), cli.Right("REPLICAS"), cli.Left(""), cli.Left("WHY"))
	for _, f := range x.Floors {
		replicas, wins := "-", ""
		if f.Replicas != nil {
			replicas = strconv.Itoa(int(*f.Replicas))
		}
		if f.Wins {
			wins = "wins"
		}
		t.Row(f.Title, replicas, wins, f.Why)
	}
	e.paragraph()
	defer e.paragraph()
	return show(cli.Console{Out: e, Width: e.console.Width}, cli.TableOutput, t)
}

// floorInWords is [explanation.presentFloor] for an older server.
func (e *explanation) floorInWords(x *wire.Component) {
	if x.Decision == nil {
		e.say("", "No run has computed a floor for it yet.")
		return
	}
	e.say("", "%s", floorState(x))
	if x.Policy.Mode != schemas.Off && x.FloorWhy != "" {
		e.say("", "%s", x.FloorWhy)
	}
}

// warnings says what keeps a workload from getting the floors that it needs.
func (e *explanation) warnings(x *wire.Component) {
	if x.PolicyError != "" {
		e.say("", "Warning: its ScalingPolicy is not valid: %s.", x.PolicyError)
	}
	for _, why := range x.NotForecast {
		e.say("", "%s.", why)
	}
	d := x.Decision
	if d == nil || x.Policy.Mode == schemas.Off {
		return
	}
	if d.Shortage != nil {
		e.say("", "Warning: %s.", (*schemas.Shortage)(d.Shortage))
	}
	if d.Budget != nil && d.Budget.Message != "" {
		e.say("", "Warning: %s", d.Budget.Message)
	}
	if d.SLO != nil && d.SLO.Warning != "" {
		e.say("", "Warning: %s.", d.SLO.Warning)
	}
}

// target says what a raised CPU target assumes, and why one was withdrawn.
func (e *explanation) target(x *wire.Component) {
	d := x.Decision
	if d == nil || x.Policy.Mode != schemas.Auto {
		return
	}
	if p := d.Policy; p != nil && p.TunedTarget > p.CPUUtilization && d.Applied && !x.Paused {
		e.say("", "The newest decision has raised the CPU target from %g to %g %%. That holds if a pod serves peaks of %s.", p.CPUUtilization, p.TunedTarget, p.Capacity)
	}
	if w := d.Watch; w != nil && len(w.Withdrawals) > 0 {
		e.say("", "Warning: %s.", w.Withdrawals[len(w.Withdrawals)-1].Message)
	}
}

// floorState compares the floor of a workload that has a decision with the user's own minReplicas.
func floorState(x *wire.Component) string {
	floor, own := floorOf(x), x.Policy.MinReplicas
	is := "The floor is " + replicaCount(floor)
	switch {
	case x.Paused:
		return is + ": your own minReplicas applies until you run selfscale resume."
	case x.Policy.Mode == schemas.Off:
		return is + ": in mode Off, your own minReplicas applies."
	case x.Policy.Mode != schemas.Auto:
		return fmt.Sprintf("%s, but mode %s does not write it to the autoscaler, which keeps your own minReplicas of %d.", is, x.Policy.Mode, *cmp.Or(x.AutoscalerMin, &own))
	case x.FloorLost && x.AutoscalerMin != nil:
		return is + ": something else has reset minReplicas in " + x.Autoscaler + "."
	case x.ScalingEvent == "" && x.Decision.Reason.HasFloor() && !written(x.Decision, floor):
		return is + ": the newest decision was not written to the autoscaler."
	case floor == own:
		return is + ", which is your own minReplicas."
	}
	return fmt.Sprintf("%s, instead of your own minReplicas of %d.", is, own)
}

// written reports whether a decision has reached an autoscaler that has a floor, in its run or later.
func written(d *wire.Decision, floor int32) bool {
	planned := floor >= d.MinReplicas || slices.ContainsFunc(d.Moves, func(m wire.Move) bool { return m.MinReplicas == floor })
	return d.Applied || d.Pending && planned
}

// nextFloors says how the floor may change until the next decision, and names the next scheduled floor.
func (e *explanation) nextFloors(x *wire.Component) {
	if d := x.Decision; d != nil && d.Reason.HasFloor() {
		e.paragraph()
		if len(d.Moves) > 1 {
			var floors []string
			for _, m := range d.Moves {
				floors = append(floors, fmt.Sprintf("%d from %s", m.MinReplicas, m.From.UTC().Format("15:04")))
			}
			e.say("", "The forecast-based floors are %s UTC.", strings.Join(floors, ", "))
		}
		e.say("", "The newest decision expires at %s, unless a run renews it.", stamp(d.Expires))
		if x.LiveFloor != nil && d.Live != nil {
			e.realTimeFloor(d.Live, x.LiveFloor, x.Policy.MinReplicas)
		}
	}
	if n := x.NextFloor; n != nil {
		amount := replicaCount(n.MinReplicas)
		if n.Times > 0 {
			amount = fmt.Sprintf("%d times the usual number of replicas", n.Times)
		}
		e.say("", "The scheduled floor %q is %s, from %s to %s.", n.Name, amount, stamp(n.Start), stamp(n.End))
	}
}

func (e *explanation) realTimeFloor(terms *wire.Live, now *wire.LiveFloor, own int32) {
	e.say("", "Each minute, the controller also computes a real-time floor of up to %s from the latest usage, and the higher of the two floors applies. "+
		"It adds a pod if that lowers the risk of a bad minute by at least 1 in %.0f.", replicaCount(terms.MaxReplicas), terms.Price)
	if now.Replicas > 0 {
		e.say("", "The real-time floor is %s. When it was set, %s.", replicaCount(now.Replicas), now.Message)
		return
	}
	if terms.MaxReplicas <= own {
		e.say("", "There is no real-time floor now: it may not rise above your own minReplicas.")
		return
	}
	e.say("", "There is no real-time floor now: %s.", cmp.Or(now.Message, "your own minReplicas is enough for the latest usage"))
}

// decision gives the reason of the newest decision, the results of the nightly tuning, and its recommendation.
func (e *explanation) decision(x *wire.Component) {
	d := x.Decision
	e.paragraph()
	if x.Policy.Mode == schemas.Off {
		e.say("", "The last decision, from %s, no longer applies:", stamp(d.Time))
	} else {
		e.say("", "The newest decision is from %s:", stamp(d.Time))
	}
	e.say("  ", "%s: %s.", d.Reason, d.Message)
	if d.SLO != nil {
		e.say("  ", "%s", d.SLO.Message)
	} else if d.Policy != nil && d.Policy.Capacity != "" && d.Formula != string(schemas.FormulaClassic) && x.Requests[string(schemas.CPU)] > 0 {
		e.say("  ", "A pod is assumed to serve a CPU usage of %s.", d.Policy.Capacity)
	}
	if d.Replay != "" {
		e.say("  ", "%s", d.Replay)
	}
	if strings.Contains(d.Replay, "bad minute") {
		e.say("  ", "In a bad minute, the load is more than the Ready pods can serve.")
	}
	if d.Advice == "" {
		return
	}
	e.paragraph()
	e.say("", "%s", d.Advice)
	if strings.HasPrefix(x.Autoscaler, "HorizontalPodAutoscaler/") {
		// Each command is in one piece, so that it can be copied.
		fmt.Fprintf(e, "To let self-scaling apply it, run:\n  selfscale manage %s --tuning apply\n", name(x.ID))
		if strings.HasPrefix(d.AdviceCommand, "kubectl") {
			fmt.Fprintf(e, "To change the HPA yourself, run:\n  %s\n", d.AdviceCommand)
		}
	}
}

// arithmetic lists the replicas that each forecast needs, and the limits that changed the highest number.
func (e *explanation) arithmetic(d *wire.Decision, form string) error {
	if len(d.Demands) > 0 {
		e.paragraph()
		e.say("", "What the forecast needs from %s to %s UTC (the most replicas count):", d.From.UTC().Format("15:04"), d.To.UTC().Format("15:04"))
		t := cli.NewTable(cli.Left("  USAGE"), cli.Right("QUANTILE"), cli.Right("FORECAST"), cli.Left("AT"), cli.Right("REPLICAS"), cli.Left("ONE POD SERVES"))
		for _, m := range d.Demands {
			t.Row("  "+cmp.Or(m.Metric, string(m.Resource))+", "+string(m.Statistic), fmt.Sprintf("%g %%", math.Round(1000*m.Level)/10),
				replicas.Quantity(m.Resource, cmp.Or(m.Forecast, m.Usage)), m.Bucket.UTC().Format("15:04"), strconv.Itoa(int(m.Replicas)), serves(&m))
		}
		if err := show(cli.Console{Out: e, Width: e.console.Width}, form, t); err != nil {
			return err
		}
		e.say("  ", "QUANTILE is the probability that the usage stays below FORECAST.")
		for _, m := range d.Demands {
			if m.Forecast > 0 {
				e.say("  ", "REPLICAS is computed from the %s of those %s that this floor covers.", replicas.Quantity(m.Resource, m.Usage), replicas.Quantity(m.Resource, m.Forecast))
			}
		}
		for _, text := range origins(d.Demands) {
			e.say("  ", "%s", text)
		}
	}
	if len(d.Clamps) > 0 {
		e.paragraph()
		e.say("", "Limits that changed the number of replicas, in order:")
	}
	for _, k := range d.Clamps {
		start := fmt.Sprintf("  %-14s %d -> %d  ", k.Name, k.Before, k.After)
		message := cli.WrapText(k.Message, e.console.LineWidth()-len(start))
		e.WriteString(start + strings.ReplaceAll(message, "\n", "\n"+strings.Repeat(" ", len(start))) + "\n")
	}
	return nil
}

// provenance says what made a decision, and whether its record leads to the same floor again.
func (e *explanation) provenance(d *wire.Decision, form string) {
	if form == cli.WideOutput {
		e.paragraph()
		text := "The decision is from run " + cmp.Or(d.Run, "unknown")
		if d.Profile != "" {
			text += ", with the profile " + d.Profile
		}
		for _, r := range slices.Sorted(maps.Keys(d.Forecasters)) {
			text += ". The forecaster of " + strings.Replace(r, string(schemas.Custom), "the metric", 1) + " was " + d.Forecasters[r]
		}
		e.say("", "%s.", text)
	}
	if d.Policy == nil {
		return
	}
	e.paragraph()
	floor, err := recompute(d)
	if err != nil {
		e.say("", "Computing the decision again from its stored inputs does not give the same floor: %s.", err)
		return
	}
	text := "Computing the decision again from its stored inputs gives " + replicaCount(floor) + "."
	if len(d.Moves) > 1 {
		text += " That is the highest forecast-based floor until the next decision."
	}
	if d.Live != nil {
		text += " A real-time floor may be higher."
	}
	e.say("", "%s", text)
}

// serves returns the usage that one pod serves, as the divisor of a demand.
func serves(m *wire.Demand) string {
	request := replicas.Quantity(m.Resource, m.Request)
	if m.Resource == schemas.Custom {
		return request
	}
	return fmt.Sprintf("%.0f %% of %s", 100*m.Utilization, request)
}

// origins says where the shares of the requests that pods may use come from, if somebody has set
// them.
func origins(demands []wire.Demand) []string {
	var all []string
	for i := range demands {
		m := &demands[i]
		if replicas.Origin(m.UtilizationFrom) == "" || m.Resource == schemas.Custom {
			continue
		}
		term, from := "target", m.UtilizationFrom
		if m.Statistic == schemas.Peak {
			term = "capacity"
		}
		if !strings.Contains(from, "/") { // no name of an autoscaler
			from = "the " + from
		}
		if text := fmt.Sprintf("The %s of %.0f %% for %s comes from %s.", term, 100*m.Utilization, m.Resource, from); !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// recompute computes the floor of a decision again from its record.
func recompute(d *wire.Decision) (int32, error) {
	record, err := d.Record()
	if err != nil {
		return 0, err
	}
	return replicas.Recompute(&record)
}
