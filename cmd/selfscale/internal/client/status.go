package client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// status is the answer of selfscale status.
type status struct {
	*wire.Summary
	// Events are those that are not over, the earliest first. EventsError says why they are unknown.
	Events      []schemas.ScalingEvent `json:"events"`
	EventsError string                 `json:"eventsError,omitempty"`

	hidden string // why the caller cannot see the namespace that was asked for
}

// Status is selfscale status.
func Status(ctx context.Context, o cli.StatusOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	summary, err := api.Summary(ctx, client.Query{Namespace: o.Namespace})
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		return schemas.Errorf(schemas.CodeInvalidConfig, "the installation is older than this command: use selfscale workloads and selfscale doctor, or upgrade it")
	}
	if err != nil {
		return err
	}
	s := status{Summary: summary, hidden: api.hidden(ctx, o.Namespace)}
	s.readEvents(ctx, api, o.Namespace)
	done, err := cli.WriteAnswer(c.Out, o.Output, s)
	if !done {
		err = s.tell(c, o)
	}
	if err == nil && !s.Healthy {
		return schemas.Errorf(schemas.CodeUnavailable, "the installation is not healthy")
	}
	return err
}

// readEvents finds the events that are running or coming. If they cannot be read, the rest is still worth showing.
func (s *status) readEvents(ctx context.Context, api *Connection, namespace string) {
	s.Events = []schemas.ScalingEvent{}
	list, err := api.ScalingEventsIn(ctx, namespace)
	if err != nil {
		s.EventsError = err.Error()
		return
	}
	for _, e := range list.Items {
		if e.Status.Phase != schemas.EventEnded {
			s.Events = append(s.Events, e)
		}
	}
	slices.SortStableFunc(s.Events, func(a, b schemas.ScalingEvent) int { return a.Status.Start.Compare(b.Status.Start) })
}

// The rows that fit one screen.
const (
	screenCauses     = 3
	screenNamespaces = 5
	screenEvents     = 2
)

// statusText is the text of selfscale status while it is written.
type statusText struct {
	explanation
	*status
	cli.StatusOptions
}

func (s *status) tell(c cli.Console, o cli.StatusOptions) error {
	t := &statusText{explanation: explanation{console: c}, status: s, StatusOptions: o}
	t.health()
	if s.Total.Workloads == 0 && o.Namespace != "" {
		t.say("", "%s", cmp.Or(s.hidden, "No workload was found in the namespace "+o.Namespace+"."))
	}
	if s.Total.Workloads > 0 {
		t.attention()
		if err := t.namespaces(); err != nil {
			return err
		}
	}
	t.events()
	t.opportunities()
	_, err := io.WriteString(c.Out, t.String())
	return err
}

// shown returns how many of some rows are printed, and how many are left out. One more row is as short as a line about it.
func (t *statusText) shown(rows, most int) (shown, others int) {
	if t.Output == cli.WideOutput || rows <= most+1 {
		return rows, 0
	}
	return most, rows - most
}

func (t *statusText) health() {
	if t.Healthy {
		t.say("", "No problem was found.%s", t.ages())
	} else {
		t.say("", "self-scaling is not healthy:")
	}
	for _, problem := range t.Problems {
		t.say("  ", "%s", problem)
	}
	for _, note := range t.Notes {
		t.say("", "%s", note)
	}
	t.say("", "Permissions, admission and CRDs were not checked: selfscale doctor does that.")
}

func (t *statusText) ages() string {
	f := t.Freshness
	if f.Samples == nil || f.Forecast == nil {
		return ""
	}
	minutes := func(at time.Time) string { return replicas.Count(int32(max(0, t.Now.Sub(at).Minutes())), "minute") }
	return fmt.Sprintf(" Usage is %s old, and floors are %s old.", minutes(*f.Samples), minutes(*f.Forecast))
}

func (t *statusText) attention() {
	t.paragraph()
	if t.Total.Attention == 0 {
		t.say("", "No workload needs attention.")
		return
	}
	t.say("", "Attention is needed for %s (selfscale workloads --attention):", replicas.Count(int32(t.Total.Attention), "workload"))
	shown, others := t.shown(len(t.Attention), screenCauses)
	for _, x := range t.Attention[:shown] {
		example := name(x.Example)
		if x.Workloads > 1 {
			example += fmt.Sprintf(" and %d more", x.Workloads-1)
		}
		t.say("  ", "%s: %s", x.Message, example)
	}
	if others > 0 {
		t.say("  ", "-o wide shows %d more causes.", others)
	}
}

func (t *statusText) namespaces() error {
	withSLO := t.Total.Savings.SLO != nil
	table := cli.NewTable(slices.Concat(
		[]cli.Column{cli.Left("NAMESPACE"), cli.Right("WORKLOADS"), cli.Right("AUTO"), cli.Right("ATTENTION")}, savingsColumns(t.Prices, withSLO))...)
	row := func(name string, x wire.NamespaceSummary) {
		counts := []string{name, strconv.Itoa(x.Workloads), strconv.Itoa(x.Auto), strconv.Itoa(x.Attention)}
		table.Row(append(counts, savingsCells(x.Savings, t.Prices, withSLO)...)...)
	}
	shown, others := t.shown(len(t.Namespaces), screenNamespaces)
	for _, x := range t.Namespaces[:shown] {
		if x.Namespace == "" {
			x.Namespace = "(none)"
		}
		row(x.Namespace, x)
	}
	if others > 0 {
		table.Row(fmt.Sprintf("%d more", others))
	}
	if len(t.Namespaces) > 1 {
		row("total", t.Total)
	}
	t.paragraph()
	if err := show(cli.Console{Out: t, Width: t.console.Width}, t.Output, table); err != nil {
		return err
	}
	if t.Total.Savings.KnownDays == 0 {
		t.say("", "Savings appear once a workload has had floors, which takes a day of usage.")
		return nil
	}
	t.say("", "%s", savedInWords(schemas.Mode(t.Mode), t.Total.Savings, t.Prices))
	return nil
}

func (t *statusText) events() {
	t.paragraph()
	switch {
	case t.EventsError != "":
		t.say("", "The events are unknown: %s", t.EventsError)
	case len(t.Events) == 0 && t.hidden == "":
		t.say("", "No event is running or scheduled.")
	}
	shown, others := t.shown(len(t.Events), screenEvents)
	for i := range t.Events[:shown] {
		t.say("", "%s", eventLine(&t.Events[i]))
	}
	if others > 0 {
		t.say("", "selfscale event list shows %d more events.", others)
	}
}

// eventLine says when an event runs, and whether its workloads get their pods.
func eventLine(e *schemas.ScalingEvent) string {
	s, key := &e.Status, e.Namespace+"/"+e.Name
	total := replicas.Count(s.Total.Workloads, "workload")
	text := fmt.Sprintf("The event %s runs until %s, and holds %d of %s", key, stamp(s.End), s.Total.Held, total)
	switch s.Phase {
	case "":
		return "The event " + key + " has not been checked yet."
	case schemas.EventInvalid:
		return "The event " + key + " is not valid, so it will not run."
	case schemas.EventScheduled:
		text = fmt.Sprintf("The event %s starts at %s for %s", key, stamp(s.Start), total)
	}
	if s.Total.Blocked > 0 {
		text += fmt.Sprintf("; %d will lack pods", s.Total.Blocked)
	}
	if len(s.Warnings) > 0 {
		text += ", with a warning"
	}
	return text + "."
}

func (t *statusText) opportunities() {
	if len(t.Opportunities) > 0 {
		t.paragraph()
	}
	for _, o := range t.Opportunities {
		fmt.Fprintf(t, "%s  %s\n", wrap(o.Message, "", t.console.LineWidth()), o.Command) // in one piece, so that it can be copied
	}
}
