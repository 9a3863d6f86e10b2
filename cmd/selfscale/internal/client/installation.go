// Package client implements the commands of selfscale that use the API of an installation
// or a store: listing components, changing their mode, starting runs, explaining decisions
// and returning to an earlier model.
package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// take returns the first items of a listing. With a limit of 0 it returns all.
func take[T any](items iter.Seq2[T, error], limit int) (cli.List[T], error) {
	all := cli.List[T]{Items: []T{}}
	for x, err := range items {
		if err != nil {
			return all, err
		}
		if all.Items = append(all.Items, x); len(all.Items) == limit {
			break
		}
	}
	return all, nil
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

// Manage is selfscale manage.
func Manage(ctx context.Context, o cli.ManageOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	if mode := o.Settings.Mode; mode != nil && *mode == schemas.Auto {
		defer api.warnIfReadOnly(ctx, c.Log, o.Namespace)
	}
	if o.All || o.Selector != "" {
		return manageSelected(ctx, api, o, c)
	}
	patch, err := patchOf(&o)
	if err != nil {
		return err
	}
	if o.Component == nil {
		s, err := api.service(ctx, o.Namespace, o.Service)
		if schemas.CodeOf(err) != schemas.CodeNotFound {
			if err != nil {
				return err
			}
			return manageService(ctx, api, s, o, patch, c)
		}
		x, err := api.component(ctx, schemas.ComponentID{Namespace: o.Namespace, Component: o.Service})
		switch {
		case schemas.CodeOf(err) == schemas.CodeNotFound: // the service may exist later
			return manageService(ctx, api, s, o, patch, c)
		case err != nil:
			return err
		}
		id := schemas.ComponentID(x.ID)
		o.Component = &id
	}
	id := wire.NewComponentID(*o.Component)
	x, err := api.component(ctx, *o.Component)
	switch {
	case err == nil:
		id = x.ID
	case schemas.CodeOf(err) != schemas.CodeNotFound || id.Service == "": // it may exist later
		return err
	}
	return manageComponent(ctx, api, id, o, patch, c)
}

func manageComponent(ctx context.Context, api *Connection, id wire.ComponentID, o cli.ManageOptions, patch map[string]any, c cli.Console) error {
	if o.DryRun {
		return wouldChange(c, o.Output, id, patch)
	}
	if o.ChangesLists() {
		now, err := api.ComponentPolicy(ctx, id)
		if err != nil {
			return err
		}
		if err := patchLists(patch, now.Policy.Announced, now.Policy.Ignored, &o); err != nil {
			return err
		}
	}
	p, err := api.SetComponent(ctx, id, patch)
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, p); done {
		return err
	}
	mode, paused := p.Policy.Mode, api.isPaused(ctx, p.ID.Namespace, p.ID.Service)
	if paused { // the resulting policy is in mode Off, whatever is set
		mode = *cmp.Or(p.Settings.Mode, p.Service.Mode, new(schemas.Mode))
	}
	return managed(c.Out, "workload "+name(p.ID), &o, mode, 0, paused)
}

func manageService(ctx context.Context, api *Connection, s service, o cli.ManageOptions, patch map[string]any, c cli.Console) error {
	if o.DryRun {
		return wouldChange(c, o.Output, wire.ComponentID{Namespace: s.namespace, Service: s.name}, patch)
	}
	if o.ChangesLists() {
		now, err := api.ServicePolicy(ctx, s.namespace, s.name)
		if err != nil {
			return err
		}
		if err := patchLists(patch, now.Settings.Announced, now.Settings.Ignored, &o); err != nil {
			return err
		}
	}
	p, err := api.SetService(ctx, s.namespace, s.name, patch)
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, p); done {
		return err
	}
	var mode schemas.Mode
	differ := 0
	paused := api.isPaused(ctx, p.Namespace, p.Service)
	if p.Settings.Mode != nil {
		mode = *p.Settings.Mode
	} else if !paused {
		mode = inheritedMode(ctx, api, p, patch)
	}
	if o.Settings.Mode != nil {
		differ = differing(p, mode)
	}
	return managed(c.Out, "group "+service{p.Namespace, p.Service}.String(), &o, mode, differ, paused)
}

// patchOf returns the JSON merge patch of the settings that a user has named.
func patchOf(o *cli.ManageOptions) (map[string]any, error) {
	patch := map[string]any{}
	data, err := json.Marshal(o.Settings)
	if err == nil {
		err = json.Unmarshal(data, &patch)
	}
	for _, setting := range o.Reset {
		patch[setting] = nil
	}
	return patch, schemas.WithCode(schemas.CodeInternal, err)
}

// managed says what a change has done. differ is the number of components of a service that
// have another mode of their own. The mode is empty if a pause hides it.
func managed(w io.Writer, what string, o *cli.ManageOptions, mode schemas.Mode, differ int, paused bool) error {
	text := what + " is changed"
	switch {
	case o.Settings.Mode != nil:
		text = fmt.Sprintf("%s is in mode %s", what, mode)
	case mode != "":
		text += ". Its mode is " + string(mode)
	}
	switch differ {
	case 0:
	case 1:
		text += "; 1 of its workloads has a mode of its own"
	default:
		text += fmt.Sprintf("; %d of its workloads have a mode of their own", differ)
	}
	if paused {
		text += ". It is paused, so it gets no floors until you run selfscale resume"
	}
	_, err := fmt.Fprintln(w, text)
	return err
}

func differing(p *wire.ServicePolicy, mode schemas.Mode) (n int) {
	for _, s := range p.Components {
		if s.Mode != nil && *s.Mode != mode {
			n++
		}
	}
	return n
}

// Start is selfscale train and selfscale infer.
func Start(ctx context.Context, o cli.StartOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	run, err := api.Start(ctx, wire.RunRequest{Pipeline: o.Pipeline}, "")
	if err != nil {
		return err
	}
	return told(ctx, api.Client, run, o.ServerOptions, o.Wait, c)
}

// told prints a run. With wait, it prints the run after its end.
func told(ctx context.Context, api *client.Client, run *wire.Run, o cli.ServerOptions, wait bool, c cli.Console) error {
	if wait && !run.Phase.Done() {
		stage := c.Progress.Stage("run "+run.ID, run.Progress.Total)
		ended, err := api.Follow(ctx, run.ID, func(r *wire.Run) { stage.Set(r.Progress.Done, r.Progress.Total) })
		stage.Done()
		if err != nil {
			return err
		}
		run = ended
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, run); !done {
		err = describeRun(c.Out, run)
		if err != nil {
			return err
		}
	} else if err != nil {
		return err
	}
	if wait && run.Phase != workflows.Succeeded {
		return schemas.Errorf(schemas.CodeUnavailable, "run %s is %s: %s", run.ID, run.Phase, cmp.Or(run.Message, "the server does not say why"))
	}
	return nil
}

func describeRun(w io.Writer, r *wire.Run) error {
	fmt.Fprintf(w, "%s  %s", r.ID, r.Phase)
	if r.Message != "" {
		fmt.Fprintf(w, ": %s", r.Message)
	}
	fmt.Fprintln(w)
	if r.Workflow != nil {
		fmt.Fprintf(w, "Workflow %s in %s", r.Workflow.Name, r.Workflow.Namespace)
		if r.Workflow.UIURL != "" {
			fmt.Fprintf(w, ": %s", r.Workflow.UIURL)
		}
		fmt.Fprintln(w)
	}
	if len(r.Steps) == 0 {
		return nil
	}
	t := cli.NewTable(cli.Left("STEP"), cli.Left("PHASE"), cli.Right("ATTEMPTS"), cli.Right("TOOK"), cli.Left("MESSAGE"))
	for i := range r.Steps {
		s := &r.Steps[i]
		step := s.Step
		if s.Shard != "" {
			step += " " + s.Shard
		}
		t.Row(step, string(s.Phase), strconv.Itoa(s.Attempts), took(s.Started, s.Finished), s.Message)
	}
	return t.Print(w)
}

func took(from, to *time.Time) string {
	if from == nil || to == nil {
		return "-"
	}
	return to.Sub(*from).Round(time.Second).String()
}

// Runs is selfscale runs.
func Runs(ctx context.Context, o cli.RunsOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	if o.Run != "" {
		var run *wire.Run
		switch {
		case o.Stop:
			run, err = api.Stop(ctx, o.Run)
		case o.Retry:
			run, err = api.Retry(ctx, o.Run)
		default:
			run, err = api.Run(ctx, o.Run)
		}
		if err != nil {
			return err
		}
		return told(ctx, api.Client, run, o.ServerOptions, o.Wait, c)
	}
	look := func() (cli.List[wire.Run], error) {
		return take(api.Runs(ctx, client.Query{Pipeline: o.Pipeline, Phase: o.Phase}), o.Limit)
	}
	if o.Watch {
		return watch(ctx, c, o.Output, func() (*cli.Table, error) {
			all, err := look()
			slices.Reverse(all.Items) // what is new comes last
			return tableOfRuns(all.Items), err
		})
	}
	all, err := look()
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, all); done {
		return err
	}
	return show(c, o.Output, tableOfRuns(all.Items))
}

func tableOfRuns(all []wire.Run) *cli.Table {
	t := cli.NewTable(cli.Left("RUN"), cli.Wide(cli.Left("PIPELINE")), cli.Left("PHASE"), cli.Right("PROGRESS"),
		cli.Wide(cli.Left("SUBMITTED")), cli.Right("TOOK"), cli.Left("MESSAGE"))
	for i := range all {
		r := &all[i]
		t.Row(r.ID, r.Pipeline, string(r.Phase), fmt.Sprintf("%d/%d", r.Progress.Done, r.Progress.Total), stamp(r.Submitted), took(r.Started, r.Finished), r.Message)
	}
	return t
}

// Decisions is selfscale decisions.
func Decisions(ctx context.Context, o cli.DecisionsOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	q := client.Query{Reason: o.Reason}
	if o.Since > 0 {
		status, err := api.Status(ctx)
		if err != nil {
			return err
		}
		q.From = status.Now.Add(-o.Since)
	}
	if o.Component != nil {
		id := *o.Component
		x, err := api.component(ctx, id)
		switch {
		case err == nil:
			id = schemas.ComponentID(x.ID)
		case schemas.CodeOf(err) != schemas.CodeNotFound || id.Service == "": // a deleted component still has decisions
			return err
		}
		q.Namespace, q.Service, q.Component = id.Namespace, id.Service, id.Component
	}
	look := func() (cli.List[wire.Decision], error) { return take(api.Decisions(ctx, q), o.Limit) }
	if o.Watch {
		return watch(ctx, c, o.Output, func() (*cli.Table, error) {
			all, err := look()
			slices.SortStableFunc(all.Items, func(a, b wire.Decision) int { return a.Time.Compare(b.Time) }) // what is new comes last
			return tableOfDecisions(all.Items, o.Output), err
		})
	}
	all, err := look()
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, all); done {
		return err
	}
	return show(c, o.Output, tableOfDecisions(all.Items, o.Output))
}

func tableOfDecisions(all []wire.Decision, form string) *cli.Table {
	if form != cli.WideOutput {
		t := cli.NewTable(cli.Left("TIME (UTC)"), cli.Left("WORKLOAD"), cli.Right("PLANNED"), cli.Left("REASON"), cli.Left("MESSAGE"))
		for i := range all {
			d := &all[i]
			t.Row(d.Time.UTC().Format("01-02 15:04"), name(d.Component), strconv.Itoa(int(d.MinReplicas)), string(d.Reason), shortly(d))
		}
		return t
	}
	t := cli.NewTable(cli.Left("TIME (UTC)"), cli.Left("WORKLOAD"), cli.Right("PLANNED"),
		cli.Left("WRITTEN"), cli.Left("REASON"), cli.Left("RUN"), cli.Left("MESSAGE"))
	for i := range all {
		d := &all[i]
		written := "no"
		if d.Applied {
			written = "yes"
		}
		t.Row(d.Time.UTC().Format("2006-01-02 15:04"), name(d.Component), strconv.Itoa(int(d.MinReplicas)), written, string(d.Reason), d.Run, d.Message)
	}
	return t
}

// shortly says what a floor follows from: the usage that asks for the most replicas, and the last
// limit that has changed their number. Where no forecast was used, it is the message.
func shortly(d *wire.Decision) string {
	text := d.Message
	if d.Reason.UsesForecast() && len(d.Demands) > 0 {
		m := slices.MaxFunc(d.Demands, func(a, b wire.Demand) int { return cmp.Compare(a.Replicas, b.Replicas) })
		text = fmt.Sprintf("%s at %s", usage(&m), m.Bucket.UTC().Format("15:04"))
		for _, k := range slices.Backward(d.Clamps) {
			if k.Before != k.After {
				text += "; " + k.Message
				break
			}
		}
	}
	if !d.Applied {
		text = "not written: " + text
	}
	return text
}

// usage says how much of what is forecast, such as "cpu 1.5 cores".
func usage(m *wire.Demand) string {
	return cmp.Or(m.Metric, string(m.Resource)) + " " + replicas.Quantity(m.Resource, cmp.Or(m.Forecast, m.Usage))
}
