package client

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

const (
	// mostNames is the largest number of names that the shell offers one by one.
	mostNames = 200
	// largestPage is the largest number of components that the server sends at once.
	largestPage = 500
)

// Names returns the names that begin with what a user has typed, for completions in the shell.
// If they are too many, it returns the parts up to the next slash.
func Names(ctx context.Context, o cli.NamesOptions) ([]string, error) {
	if o.Kind == cli.Contexts {
		return cluster.Contexts(o.Cluster.Kubeconfig)
	}
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return nil, err
	}
	defer api.Close()
	switch o.Kind {
	case cli.RunIDs:
		return api.runIDs(ctx, o.Typed)
	case cli.Announced:
		return api.announced(ctx, o)
	}
	all, err := api.names(ctx, o.Kind, o.Typed)
	if err != nil && !(errors.Is(err, context.DeadlineExceeded) && len(all) > 0) { // some names are better than none
		return nil, err
	}
	if len(all) > mostNames {
		all = upToSlash(all, len(o.Typed))
	}
	return all, nil
}

// names returns the names of components, or of their namespaces, that begin with what is typed.
// It does not read the rest of a large namespace if that changes nothing.
func (c *Connection) names(ctx context.Context, kind cli.Named, typed string) (all []string, err error) {
	namespace, began := "", 0 // of the newest component, and the place of the first one there
	for at := 0; ; {
		page, err := c.ComponentPage(ctx, client.Query{Search: typed, Offset: at, Page: largestPage})
		if err != nil {
			return all, err
		}
		for i := range page.Items {
			id := page.Items[i].ID
			if id.Namespace != namespace {
				namespace, began = id.Namespace, at+i
			}
			found := name(id)
			if kind == cli.Namespaced {
				found = id.Namespace
			}
			if found != "" && strings.HasPrefix(found, typed) && (len(all) == 0 || all[len(all)-1] != found) {
				all = append(all, found)
			}
		}
		whole := began <= at // the page has one namespace
		if at += len(page.Items); at >= page.Total || len(page.Items) == 0 {
			return all, nil
		}
		if whole && namespace != "" && !strings.Contains(typed, "/") {
			rest, err := c.ComponentPage(ctx, client.Query{Search: typed, Namespace: namespace, Page: 1})
			if err != nil {
				return all, err
			}
			at = max(at, began+rest.Total)
		}
	}
}

// upToSlash cuts names after the first slash that follows what is typed, and returns each of
// the parts once.
func upToSlash(names []string, typed int) []string {
	var parts []string
	for _, name := range names {
		if i := strings.IndexByte(name[typed:], '/'); i >= 0 {
			name = name[:typed+i+1]
		}
		if len(parts) == 0 || parts[len(parts)-1] != name {
			parts = append(parts, name)
		}
	}
	return parts
}

// runIDs returns the newest runs whose names begin with what is typed. These names begin with
// the pipeline.
func (c *Connection) runIDs(ctx context.Context, typed string) ([]string, error) {
	q := client.Query{}
	if pipeline, _, ok := strings.Cut(typed, "-"); ok && slices.ContainsFunc(workflows.All(), func(p workflows.Pipeline) bool { return p.Name == pipeline }) {
		q.Pipeline = pipeline
	}
	runs, err := take(c.Runs(ctx, q), mostNames)
	var all []string
	for i := range runs.Items {
		if id := runs.Items[i].ID; strings.HasPrefix(id, typed) {
			all = append(all, id)
		}
	}
	return all, err
}

// announced returns the names of the announced floors of a service or component.
func (c *Connection) announced(ctx context.Context, o cli.NamesOptions) ([]string, error) {
	var floors schemas.Announcements
	id := o.Component
	if id == nil {
		s, err := c.service(ctx, o.Namespace, o.Service)
		switch {
		case schemas.CodeOf(err) == schemas.CodeNotFound:
			id = &schemas.ComponentID{Namespace: o.Namespace, Component: o.Service}
		case err != nil:
			return nil, err
		default:
			p, err := c.ServicePolicy(ctx, s.namespace, s.name)
			if err != nil {
				return nil, err
			}
			floors = p.Settings.Announced
		}
	}
	if id != nil {
		x, err := c.component(ctx, *id)
		if err != nil {
			return nil, err
		}
		p, err := c.ComponentPolicy(ctx, x.ID)
		if err != nil {
			return nil, err
		}
		floors = p.Policy.Announced
	}
	var all []string
	for i := range floors {
		all = append(all, floors[i].Name)
	}
	return all, nil
}
