package client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// withEvents calls do with a connection and the namespace of an event, which is empty for that of the
// installation.
func withEvents(ctx context.Context, o cli.EventOptions, do func(api *Connection, namespace string) error) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	namespace := cmp.Or(o.Namespace, api.home)
	if o.AllNamespaces {
		namespace = ""
	} else if namespace == "" {
		return schemas.Errorf(schemas.CodeInvalidConfig, "say where the event is, with --namespace or --all-namespaces")
	}
	return api.withoutEvents(ctx, do(api, namespace))
}

// withoutEvents replaces an error if its cause is a server that has no events.
func (c *Connection) withoutEvents(ctx context.Context, err error) error {
	if schemas.CodeOf(err) != schemas.CodeNotFound {
		return err
	}
	if status, failed := c.Status(ctx); failed == nil && !status.ScalingEvents {
		return schemas.Errorf(schemas.CodeInvalidConfig, "this server has no ScalingEvents, because it is a demonstration or an earlier release; use selfscale manage --announce")
	}
	return err
}

// CreateEvent is selfscale event create, selfscale event check and selfscale hold.
func CreateEvent(ctx context.Context, o cli.EventOptions, c cli.Console) error {
	return withEvents(ctx, o, func(api *Connection, namespace string) error {
		submit := api.CreateScalingEvent
		if o.DryRun {
			submit = api.CheckScalingEvent
		}
		e, err := submit(ctx, namespace, wire.NewScalingEvent{Name: cmp.Or(o.Name, time.Now().UTC().Format("hold-20060102-150405")), Spec: o.Spec})
		if err != nil {
			return err
		}
		done, err := cli.WriteAnswer(c.Out, o.Output, e)
		if !done {
			err = printEvent(c.Out, e, o.Output == cli.WideOutput, false)
			if o.DryRun {
				fmt.Fprintln(c.Out, "\nThis was a check. Nothing was created.")
			} else {
				fmt.Fprintf(c.Out, "\nCreated the event. To follow it, or to end it:\n  kubectl selfscale event show %[1]s -n %[2]s\n  kubectl selfscale event delete %[1]s -n %[2]s\n", e.Name, e.Namespace)
			}
		}
		if t := e.Status.Total; err == nil && o.Strict && (t.Blocked > 0 || t.Workloads == 0) {
			return schemas.Errorf(schemas.CodeInvalidData, "the event has not passed its check")
		}
		return err
	})
}

// ShowEvent is selfscale event show.
func ShowEvent(ctx context.Context, o cli.EventOptions, c cli.Console) error {
	return withEvents(ctx, o, func(api *Connection, namespace string) error {
		e, err := api.ScalingEvent(ctx, namespace, o.Name)
		if err != nil {
			return err
		}
		if done, err := cli.WriteAnswer(c.Out, o.Output, e); done {
			return err
		}
		if e.Status.Phase == "" || e.Status.Phase == schemas.EventInvalid {
			_, err = fmt.Fprintf(c.Out, "Event %s/%s is not carried out: %s\n", e.Namespace, e.Name, cmp.Or(e.Status.Message, "the controller has not seen it yet"))
			return err
		}
		return printEvent(c.Out, e, o.Output == cli.WideOutput, true)
	})
}

// DeleteEvent is selfscale event delete.
func DeleteEvent(ctx context.Context, o cli.EventOptions, c cli.Console) error {
	return withEvents(ctx, o, func(api *Connection, namespace string) error {
		err := api.DeleteScalingEvent(ctx, namespace, o.Name)
		if err != nil {
			return err
		}
		if done, err := cli.WriteAnswer(c.Out, o.Output, map[string]string{"deleted": o.Name}); done {
			return err
		}
		_, err = fmt.Fprintf(c.Out, "Deleted the event %s. Its floors end within seconds.\n", o.Name)
		return err
	})
}

// ListEvents is selfscale event list.
func ListEvents(ctx context.Context, o cli.EventOptions, c cli.Console) error {
	o.AllNamespaces = true
	return withEvents(ctx, o, func(api *Connection, _ string) error {
		list, err := api.ScalingEvents(ctx)
		if err != nil {
			return err
		}
		list.Items = slices.DeleteFunc(list.Items, func(e schemas.ScalingEvent) bool { return o.Namespace != "" && e.Namespace != o.Namespace })
		if done, err := cli.WriteAnswer(c.Out, o.Output, list); done {
			return err
		}
		if len(list.Items) == 0 {
			_, err = fmt.Fprintln(c.Out, "There are no events.")
			return err
		}
		table := cli.NewTable(cli.Left("NAMESPACE"), cli.Left("NAME"), cli.Left("PHASE"), cli.Left("START"), cli.Right("WORKLOADS"), cli.Right("BLOCKED"), cli.Right("READY"), cli.Left("AMOUNT"))
		for _, e := range list.Items {
			s := &e.Status
			table.Row(e.Namespace, e.Name, string(s.Phase), localTime(&e, s.Start), fmt.Sprint(s.Total.Workloads), fmt.Sprint(s.Total.Blocked), s.Pods, e.Spec.Amount())
		}
		return table.Print(c.Out)
	})
}

// localTime formats a time in the zone of an event.
func localTime(e *schemas.ScalingEvent, at time.Time) string {
	zone, err := time.LoadLocation(e.Spec.TimeZone)
	if err != nil || at.IsZero() {
		return ""
	}
	return at.In(zone).Format("2006-01-02 15:04 MST")
}

// mostRows is the number of workloads without an obstacle that a table shows unless it is wide.
const mostRows = 20

// printEvent prints the check of an event. With progress, it also has what has become of it.
func printEvent(out io.Writer, e *schemas.ScalingEvent, wide, progress bool) error {
	s := &e.Status
	fmt.Fprintf(out, "Event %s/%s: %s, from %s to %s.\n", e.Namespace, e.Name, e.Spec.Amount(), localTime(e, s.Start), localTime(e, s.End))
	if s.RampStart.Before(s.Start) {
		fmt.Fprintf(out, "The floors rise from %s on.\n", localTime(e, s.RampStart))
	}
	if progress && s.Phase != schemas.EventScheduled {
		fmt.Fprintf(out, "%s: %s\n", s.Phase, s.Message)
	}
	if len(s.Workloads) == 0 {
		_, err := fmt.Fprintln(out, "The selector matches no workload. It is compared with the labels of autoscalers and workloads, not with those of pods.")
		return err
	}
	fmt.Fprintln(out)
	err := workloadTable(s, wide, progress).Print(out)
	printObstacles(out, s)
	return err
}

func workloadTable(s *schemas.EventStatus, wide, progress bool) *cli.Table {
	begun := progress && s.Phase != schemas.EventScheduled
	first := "NOW"
	if begun {
		first = "BEFORE"
	}
	type column struct {
		heading string
		shown   bool
		cell    func(*schemas.EventPods) string
	}
	columns := slices.DeleteFunc([]column{
		{first, true, func(p *schemas.EventPods) string { return fmt.Sprint(p.Before) }},
		{"ASKED", true, func(p *schemas.EventPods) string { return fmt.Sprint(p.Asked) }},
		{"PEAK", true, func(p *schemas.EventPods) string { return fmt.Sprint(p.Planned) }},
		{"READY", begun, func(p *schemas.EventPods) string { return fmt.Sprint(p.Ready) }},
		{"+CORES", true, func(p *schemas.EventPods) string { return fmt.Sprintf("%.2f", p.AddedCores) }},
		{"+GiB", true, func(p *schemas.EventPods) string { return fmt.Sprintf("%.2f", p.AddedMemoryGiB) }},
		{strings.TrimSpace("COST " + s.Total.Currency), s.Total.Cost > 0, func(p *schemas.EventPods) string { return fmt.Sprintf("%.2f", p.Cost) }},
		{"LOAD/FORECAST", s.Total.ObservedTimes > 0, func(p *schemas.EventPods) string {
			if p.ObservedTimes == 0 {
				return "unknown"
			}
			return fmt.Sprintf("%.1f", p.ObservedTimes)
		}},
	}, func(c column) bool { return !c.shown })
	headings := []cli.Column{cli.Left("WORKLOAD")}
	for _, c := range columns {
		headings = append(headings, cli.Right(c.heading))
	}
	table := cli.NewTable(append(headings, cli.Left("OBSTACLES"))...)
	row := func(name string, p *schemas.EventPods, obstacles []schemas.EventObstacle) {
		cells, reasons := []string{name}, []string(nil)
		for _, c := range columns {
			cells = append(cells, c.cell(p))
		}
		for _, o := range obstacles {
			reasons = append(reasons, o.Reason)
		}
		table.Row(append(cells, strings.Join(reasons, ", "))...)
	}
	free := 0
	for i := range s.Workloads {
		w := &s.Workloads[i]
		if len(w.Obstacles) == 0 {
			free++
		}
		if wide || free <= mostRows || len(w.Obstacles) > 0 {
			row(w.ID().String(), &w.EventPods, w.Obstacles)
		}
	}
	if !wide && free > mostRows {
		table.Row(fmt.Sprintf("%d more, see -o wide", free-mostRows))
	}
	table.Rule()
	row(replicas.Count(s.Total.Workloads, "workload"), &s.Total.EventPods, nil)
	return table
}

func printObstacles(out io.Writer, s *schemas.EventStatus) {
	if s.Total.Blocked == 0 {
		fmt.Fprintln(out, "\nEvery workload can get its pods.")
		return
	}
	fmt.Fprintf(out, "\n%d of %s will not get all the pods that the event asks for:\n", s.Total.Blocked, replicas.Count(s.Total.Workloads, "workload"))
	var commands []string
	for i := range s.Workloads {
		for _, o := range s.Workloads[i].Obstacles {
			fmt.Fprintf(out, "  %s: %s\n", s.Workloads[i].ID(), o.Message)
			if o.Command != "" && !slices.Contains(commands, o.Command) {
				commands = append(commands, o.Command)
			}
		}
	}
	if commands != nil {
		fmt.Fprintf(out, "\nThese commands remove the obstacles. If the objects come from Git, change them there.\n  %s\n", strings.Join(commands, "\n  "))
	}
}
