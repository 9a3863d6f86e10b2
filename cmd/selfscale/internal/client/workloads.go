package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// Services is selfscale workloads.
func Services(ctx context.Context, o cli.ServicesOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	table := tableOfComponents
	if o.Promotion {
		o.Mode, table = string(schemas.Shadow), tableOfPromotions
	}
	if o.Watch {
		return watch(ctx, c, o.Output, func() (*cli.Table, error) {
			all, err := api.filtered(ctx, o.Filter, o.Mode)
			return table(all.Items), err
		})
	}
	all, err := api.filtered(ctx, o.Filter, o.Mode)
	if err != nil {
		return err
	}
	warnWithheld(c.Log, all.Items...)
	if status, err := api.Status(ctx); err == nil && !status.Store.OK && status.Store.Since != nil {
		fmt.Fprintf(c.Log, "Warning: the store has not answered since %s, so floors and reasons may be outdated: %s\n", stamp(*status.Store.Since), status.Store.Message)
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, all); done {
		return err
	}
	if len(all.Items) == 0 {
		_, err := fmt.Fprintln(c.Out, cmp.Or(api.hidden(ctx, o.Namespace), noWorkload(o.Filter, o.Mode)))
		return err
	}
	return show(c, o.Output, table(all.Items))
}

// hidden says that the caller sees only other namespaces than one, or returns "".
func (c *Connection) hidden(ctx context.Context, namespace string) string {
	if namespace == "" {
		return ""
	}
	status, err := c.Status(ctx)
	if err != nil || len(status.Namespaces) == 0 || slices.Contains(status.Namespaces, namespace) {
		return ""
	}
	return fmt.Sprintf("You may see only the workloads in %s, so nothing is known about the namespace %s.", strings.Join(status.Namespaces, ", "), namespace)
}

// noWorkload says why a list of workloads is empty.
func noWorkload(f cli.Filter, mode string) string {
	where := ""
	if f.Namespace != "" {
		where = " in the namespace " + f.Namespace
	}
	if f.Selector != "" {
		where += " with the labels " + f.Selector
	}
	switch {
	case f.Attention && mode != "":
		return fmt.Sprintf("No workload%s is in mode %s and needs attention.", where, mode)
	case f.Attention:
		return fmt.Sprintf("No workload%s needs attention.", where)
	case mode != "":
		return fmt.Sprintf("No workload%s is in mode %s.", where, mode)
	}
	return fmt.Sprintf("No workload was found%s. `selfscale doctor` says what self-scaling looks for.", where)
}

// filtered lists the components that a filter chooses. An empty mode means any.
func (c *Connection) filtered(ctx context.Context, f cli.Filter, mode string) (cli.List[wire.Component], error) {
	selector, err := labels.Parse(f.Selector)
	if err != nil {
		return cli.List[wire.Component]{}, schemas.Errorf(schemas.CodeInvalidConfig, "--selector: %w", err)
	}
	q := client.Query{Mode: mode, Namespace: f.Namespace, Page: largestPage}
	if f.Attention {
		q.State = "attention"
	}
	all, err := take(c.Components(ctx, q), 0)
	all.Items = slices.DeleteFunc(all.Items, func(x wire.Component) bool { return !chooses(selector, &x) })
	return all, err
}

// chooses reports whether a selector chooses a component. Unknown labels match only the empty selector.
func chooses(selector labels.Selector, x *wire.Component) bool {
	return selector.Empty() || x.Labels != nil && selector.Matches(labels.Set(x.Labels))
}

func tableOfComponents(all []wire.Component) *cli.Table {
	t := cli.NewTable(cli.Left("WORKLOAD"), cli.Left("MODE"), cli.Wide(cli.Left("TARGET")),
		cli.Right("REPLICAS"), cli.Right("FLOOR"), cli.Wide(cli.Left("DECIDED")), cli.Left("REASON"))
	for i := range all {
		x := &all[i]
		target, replicas, floor, decided := "-", "-", "-", "-"
		if x.Target != nil && x.Target.Name != "" {
			target = x.Target.Kind + "/" + x.Target.Name
		}
		if x.CurrentReplicas != nil {
			replicas = strconv.Itoa(int(*x.CurrentReplicas))
		}
		if x.Decision != nil || x.ScalingEvent != "" || x.AutoscalerMin != nil && x.Policy.Mode != schemas.Shadow {
			floor = strconv.Itoa(int(floorOf(x)))
		}
		if x.Decision != nil {
			decided = stamp(x.Decision.Time)
		}
		t.Row(name(x.ID), string(x.Policy.Mode), target, replicas, floor, decided, reasonOf(x))
	}
	return t
}

// reasonOf says in a word or two why a component has its floor, and whether it needs attention.
func reasonOf(x *wire.Component) string {
	reason := "-"
	switch {
	case x.Paused:
		return string(schemas.NotManaged) + " (paused)"
	case x.Policy.Mode == schemas.Off: // whatever was decided before
		reason = string(schemas.NotManaged)
	case x.ScalingEvent != "":
		reason = "ScalingEvent"
	case x.Decision != nil:
		reason = string(x.Decision.Reason)
	}
	switch {
	case x.FloorLost:
		return reason + " (not applied)"
	case x.Attention != "" && reason == "ScalingEvent":
		return reason + ", " + x.Attention
	}
	return cmp.Or(x.Attention, reason)
}

// floorOf returns the present floor of a component with a decision, an event or a known minReplicas. Older servers do not tell it.
func floorOf(x *wire.Component) int32 {
	switch {
	case x.AutoscalerMin != nil && (x.Policy.Mode != schemas.Shadow || x.ScalingEvent != ""):
		return *x.AutoscalerMin
	case x.Policy.Mode == schemas.Off:
		return x.Policy.MinReplicas
	case x.Floor != nil:
		return *x.Floor
	}
	return x.Decision.MinReplicas
}
