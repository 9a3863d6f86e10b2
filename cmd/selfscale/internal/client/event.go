package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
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
		return schemas.Errorf(schemas.CodeInvalidConfig, "this server has no ScalingEvents, because it is of an earlier release; upgrade it")
	}
	return err
}

// CreateEvent is selfscale event create, selfscale event check and selfscale hold.
func CreateEvent(ctx context.Context, o cli.EventOptions, c cli.Console) error {
	return withEvents(ctx, o, func(api *Connection, namespace string) error {
		e, err := submitEvent(ctx, api, namespace, o)
		if err != nil {
			return err
		}
		if o.Wait > 0 && !o.DryRun {
			return followHold(ctx, api, e, o, c)
		}
		report := newEventReport(e, o, c)
		report.closing = createdNote(e, o)
		if o.DryRun {
			report.closing = []string{"This was a check. Nothing was created."}
		}
		report.closing = append(report.closing, report.status.Verdict)
		err = report.print()
		if t := e.Status.Total; err == nil && o.Strict && (t.Blocked > 0 || t.Workloads == 0) {
			return schemas.Errorf(schemas.CodeInvalidData, "the event has not passed its check")
		}
		return err
	})
}

// submitEvent checks or creates an event.
func submitEvent(ctx context.Context, api *Connection, namespace string, o cli.EventOptions) (*schemas.ScalingEvent, error) {
	asked := wire.NewScalingEvent{Name: cmp.Or(o.Name, time.Now().UTC().Format("hold-20060102-150405")), Spec: o.Spec}
	if namespace != "" && len(asked.Spec.Namespaces) == 0 && !o.Manifest {
		asked.Spec.Namespaces = []string{namespace} // in that of the installation, it would select in all
	}
	submit := api.CreateScalingEvent
	outcome := fmt.Sprintf("the event %s may have been created, which selfscale event list shows", asked.Name)
	if o.DryRun {
		submit = api.CheckScalingEvent
		outcome = "nothing was created"
	}
	e, err := submit(ctx, namespace, asked)
	switch {
	case err == nil:
		return e, nil
	case ctx.Err() != nil:
		return nil, cli.Interrupted(outcome)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, schemas.Errorf(schemas.CodeUnavailable, "the connection was closed before the check had finished, as by a proxy's time limit, "+
			"a restart, or a server of release 0.3.0 after 30 seconds; %s; try again, or select fewer namespaces", outcome)
	case refusesField(err, "body.spec.includeShadow"):
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "this server is of release 0.3.0, whose events cannot include workloads in Shadow; upgrade it, or leave --include-shadow out")
	case len(asked.Spec.Namespaces) > 0 && api.simulated(ctx):
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "the workloads of the demo have no namespace; use --all-namespaces (-A) without --only-in")
	}
	return nil, err
}

// simulated reports whether the server is known to be the demo.
func (c *Connection) simulated(ctx context.Context) bool {
	status, err := c.Status(ctx)
	return err == nil && status.Simulated
}

// refusesField reports whether an error is the server's refusal of one field of the request.
func refusesField(err error, location string) bool {
	p := client.ProblemOf(err)
	return p != nil && len(p.Errors) == 1 && p.Errors[0].Location == location
}

func createdNote(e *schemas.ScalingEvent, o cli.EventOptions) []string {
	return []string{"Created the event. To follow it, or to end it:", "  " + eventCommand("show", e, o), "  " + eventCommand("delete", e, o)}
}

// eventCommand returns a command about an event. A server that was reached by its URL may have no cluster.
func eventCommand(verb string, e *schemas.ScalingEvent, o cli.EventOptions) string {
	program := "kubectl selfscale"
	if o.Server != "" {
		program = "selfscale"
	}
	return fmt.Sprintf("%s event %s %s -n %s", program, verb, e.Name, e.Namespace)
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
		report := newEventReport(e, o, c)
		report.begun = e.Status.Phase != schemas.EventScheduled
		report.closing = report.state()
		return report.print()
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
		_, err = fmt.Fprintf(c.Out, "Deleted the event %s. The controller now removes its floors, which MINPODS of kubectl get hpa shows.\n", o.Name)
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
			table.Row(e.Namespace, e.Name, string(s.Phase), localTime(&e, s.Start), fmt.Sprint(s.Total.Workloads), fmt.Sprint(s.Total.Blocked), s.Pods, cmp.Or(s.Amount, e.Spec.Amount()))
		}
		err = table.Print(c.Out)
		for i := range list.Items {
			e := &list.Items[i]
			for _, warning := range warningsOf(&e.Status) {
				fmt.Fprintf(c.Log, "Warning: %s/%s: %s\n", e.Namespace, e.Name, printable(warning))
			}
		}
		return err
	})
}

// warningsOf returns what a list says of an event besides its row.
func warningsOf(s *schemas.EventStatus) []string {
	if s.Phase == schemas.EventInvalid {
		return []string{"It is not carried out: " + s.Message}
	}
	return s.Warnings
}

// localTime formats a time in the zone of an event.
func localTime(e *schemas.ScalingEvent, at time.Time) string {
	zone, err := time.LoadLocation(e.Spec.TimeZone)
	if err != nil { // an edit that is ignored
		zone = time.UTC
	}
	if at.IsZero() {
		return ""
	}
	return at.In(zone).Format("2006-01-02 15:04 MST")
}
