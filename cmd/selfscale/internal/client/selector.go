package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// selected returns what a selector matches in a namespace, or in all. A service whose components all match is
// returned once, without the name of a component. An empty selector matches everything.
func (c *Connection) selected(ctx context.Context, namespace, text string) ([]wire.ComponentID, error) {
	selector, err := labels.Parse(text)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "--selector: %w", err)
	}
	all, err := take(c.Components(ctx, client.Query{Namespace: namespace, Page: largestPage, Fresh: true}), 0)
	if err != nil {
		return nil, err
	}
	var matches []wire.ComponentID
	partly, labelled := map[wire.ComponentID]bool{}, false
	c.listed = map[service][]wire.Component{}
	for i := range all.Items {
		x := &all.Items[i]
		group := service{x.ID.Namespace, x.ID.Service}
		c.listed[group] = append(c.listed[group], *x)
		labelled = labelled || x.Labels != nil
		if chooses(selector, x) {
			matches = append(matches, x.ID)
		} else {
			partly[serviceID(x.ID)] = true
		}
	}
	switch {
	case len(all.Items) == 0:
		return nil, schemas.Errorf(schemas.CodeNotFound, "there are no workloads to change: selfscale workloads lists those of all namespaces")
	case len(matches) == 0 && !labelled:
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "this server knows no labels, because it is an earlier release or has no cluster: name a group instead")
	case len(matches) == 0:
		return nil, schemas.Errorf(schemas.CodeNotFound, "none of %d workloads matches %q: selfscale workloads -o yaml shows their labels", len(all.Items), text)
	}
	for i, id := range matches {
		if !partly[serviceID(id)] {
			matches[i] = serviceID(id)
		}
	}
	return distinct(matches), nil
}

// warnOfUnread names the namespaces whose workloads a selector cannot reach. A server that does not tell is no error.
func (c *Connection) warnOfUnread(ctx context.Context, namespace string, log io.Writer) {
	ctx, cancel := context.WithTimeout(ctx, briefLook)
	defer cancel()
	all, err := c.Overrides(ctx)
	if err != nil {
		return
	}
	unread := slices.DeleteFunc(all.Unlisted, func(name string) bool { return namespace != "" && name != namespace })
	if len(unread) > 0 {
		fmt.Fprintf(log, "Warning: this command selects nothing in %s, because the namespace is deleted or the installation may not read it.\n", strings.Join(unread, ", "))
	}
}

func serviceID(id wire.ComponentID) wire.ComponentID {
	id.Component = ""
	return id
}

func distinct(ids []wire.ComponentID) []wire.ComponentID {
	slices.SortFunc(ids, func(a, b wire.ComponentID) int { return schemas.ComponentID(a).Compare(schemas.ComponentID(b)) })
	return slices.Compact(ids)
}

// subject names a component or, without the name of one, a service.
func subject(id wire.ComponentID) string {
	if id.Component == "" {
		return "group " + service{id.Namespace, id.Service}.String()
	}
	return "workload " + name(id)
}

// change is a service or a component in the JSON or YAML output of a command that changes several, or only shows what it would.
type change struct {
	Namespace string         `json:"namespace,omitempty"`
	Service   string         `json:"service"`
	Component string         `json:"component,omitempty"`
	Patch     map[string]any `json:"patch,omitempty"`
	Error     string         `json:"error,omitempty"`
}

// sentencesOnly returns a console for sentences, which drops them if the output is JSON or YAML.
func sentencesOnly(c cli.Console, form string) cli.Console {
	if form == cli.JSONOutput || form == cli.YAMLOutput {
		c.Out = io.Discard
	}
	return c
}

const (
	// changesPerSecond is just below what a server accepts from one caller.
	changesPerSecond = 45
	// changesAtOnce makes up for the time that each request travels.
	changesAtOnce = 8
)

// attempt is one change of many. Its other fields may be read when done is closed.
type attempt struct {
	done  chan struct{}
	begun bool
	said  strings.Builder
	err   error
}

// attemptEach begins the changes in their order, several at a time. Those of one service follow each other, because
// they share a policy. After ctx has ended, it begins no more.
func attemptEach(ctx context.Context, c cli.Console, ids []wire.ComponentID, do func(wire.ComponentID, cli.Console) error) []attempt {
	attempts := make([]attempt, len(ids))
	for i := range attempts {
		attempts[i].done = make(chan struct{})
	}
	pace, running := rate.NewLimiter(changesPerSecond, changesPerSecond), make(chan struct{}, changesAtOnce)
	go func() {
		for i, id := range ids {
			if i > 0 && serviceID(ids[i-1]) == serviceID(id) {
				<-attempts[i-1].done
			}
			running <- struct{}{}
			go func(a *attempt, c cli.Console) {
				defer func() { <-running }()
				defer close(a.done)
				a.begun = pace.Wait(ctx) == nil
				if a.begun {
					c.Out = &a.said
					a.err = do(id, c)
				}
			}(&attempts[i], c)
		}
	}()
	return attempts
}

// changeEach changes several services or components, which are sorted. One that fails stops no other.
func changeEach(ctx context.Context, c cli.Console, form string, ids []wire.ComponentID, do func(wire.ComponentID, cli.Console) error) error {
	out := sentencesOnly(c, form).Out
	var changes cli.List[change]
	var failures []error
	attempts := attemptEach(ctx, c, ids, do)
	for i, id := range ids {
		a := &attempts[i]
		<-a.done
		if !a.begun {
			return schemas.Errorf(schemas.CodeUnavailable, "interrupted after %d of %d changes; run the command again for the rest", i, len(ids))
		}
		fmt.Fprint(out, a.said.String())
		done := change{Namespace: id.Namespace, Service: id.Service, Component: id.Component}
		if a.err != nil {
			done.Error = a.err.Error()
			failures = append(failures, fmt.Errorf("%s: %w", subject(id), a.err))
			fmt.Fprintf(out, "%s is not changed: %s\n", subject(id), a.err)
		}
		changes.Items = append(changes.Items, done)
	}
	if _, err := cli.WriteAnswer(c.Out, form, changes); err != nil {
		return err
	}
	if len(failures) > 0 {
		return fmt.Errorf("%d of %d changes have failed, such as that of %w", len(failures), len(ids), failures[0])
	}
	return nil
}

// manageSelected is selfscale manage with --selector or --all.
func manageSelected(ctx context.Context, api *Connection, o cli.ManageOptions, c cli.Console) error {
	defer api.warnOfUnread(ctx, o.Namespace, c.Log)
	ids, err := api.selected(ctx, o.Namespace, o.Selector)
	if err != nil {
		return err
	}
	return changeEach(ctx, c, o.Output, ids, func(id wire.ComponentID, c cli.Console) error {
		patch, err := patchOf(&o) // each one adds its own lists to it
		if err != nil {
			return err
		}
		if id.Component == "" {
			return manageService(ctx, api, service{id.Namespace, id.Service}, o, patch, c)
		}
		return manageComponent(ctx, api, id, o, patch, c)
	})
}

// pauseSelected is selfscale pause and selfscale resume with --selector.
func pauseSelected(ctx context.Context, api *Connection, o cli.PauseOptions, c cli.Console) error {
	defer api.warnOfUnread(ctx, o.Namespace, c.Log)
	ids, err := api.selected(ctx, o.Namespace, o.Selector)
	if err != nil {
		return err
	}
	for i, id := range ids {
		ids[i] = serviceID(id)
	}
	ids = distinct(ids)
	set := func(id wire.ComponentID, c cli.Console) error {
		_, err := setPause(ctx, api, service{id.Namespace, id.Service}, o, c)
		return err
	}
	if !o.Paused {
		return changeEach(ctx, c, o.Output, ids, set)
	}
	services := make([]service, len(ids))
	for i, id := range ids {
		services[i] = service{id.Namespace, id.Service}
	}
	restoring := observeRestoration(ctx, api.Client, services...)
	refused := changeEach(ctx, c, o.Output, ids, set)
	result, err := restoring.wait(ctx)
	result.write(sentencesOnly(c, o.Output).Out, c.Log)
	return cmp.Or(refused, err)
}

// wouldChange is the output of --dry-run for one service or component.
func wouldChange(c cli.Console, form string, id wire.ComponentID, patch map[string]any) error {
	if done, err := cli.WriteAnswer(c.Out, form, change{Namespace: id.Namespace, Service: id.Service, Component: id.Component, Patch: patch}); done {
		return err
	}
	text := subject(id) + " would be changed"
	if data, err := json.Marshal(patch); err == nil && len(patch) > 0 {
		text += ": " + string(data)
	}
	_, err := fmt.Fprintln(c.Out, text, "(dry run)")
	return err
}
