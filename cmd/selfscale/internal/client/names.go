package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

func name(id wire.ComponentID) string { return schemas.ComponentID(id).String() }

// typed returns a name as a user has typed it: without the parts that it lacks.
func typed(id schemas.ComponentID) string {
	parts := slices.DeleteFunc([]string{id.Namespace, id.Service, id.Component}, func(part string) bool { return part == "" })
	return strings.Join(parts, "/")
}

// candidate is a component that a name may mean.
type candidate struct {
	schemas.ComponentID
	workload string
}

// choose returns the component that a name means. The name may lack the namespace and the
// service. It may have the name of the workload instead of the component's or, in addition,
// the namespace instead of the service. A service with one component also stands for it. If a
// name fits several components, those of the namespace home count before all others.
func choose(name schemas.ComponentID, all []candidate, home string) (schemas.ComponentID, error) {
	var found []candidate
	for _, x := range all {
		place := name.Namespace == "" || name.Namespace == x.Namespace
		if name.Service != "" {
			place = place && (name.Service == x.Service || name.Namespace == "" && name.Service == x.Namespace)
		}
		if place && (name.Component == x.Component || name.Component == x.workload || name.Service == "" && name.Component == x.Service) {
			found = append(found, x)
		}
	}
	for _, nearer := range []func(candidate) bool{
		func(x candidate) bool { return x.Namespace == home },
		func(x candidate) bool { return x.Component == name.Component },
	} {
		if slices.ContainsFunc(found, nearer) {
			found = slices.DeleteFunc(found, func(x candidate) bool { return !nearer(x) })
		}
	}
	switch len(found) {
	case 0:
		return name, schemas.Errorf(schemas.CodeNotFound, "there is no workload %s: `selfscale workloads` lists them", typed(name))
	case 1:
		return found[0].ComponentID, nil
	}
	return name, schemas.Errorf(schemas.CodeInvalidConfig, "%q matches %d workloads: choose one of %s", typed(name), len(found), several(found))
}

// several lists candidates, the first ones if there are many.
func several[T fmt.Stringer](all []T) string {
	const most = 8
	var names []string
	for _, x := range all[:min(most, len(all))] {
		names = append(names, x.String())
	}
	if n := len(all) - most; n > 0 {
		names = append(names, fmt.Sprintf("%d others", n))
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// component returns the component that a name means, see [choose].
func (c *Connection) component(ctx context.Context, id schemas.ComponentID) (*wire.Component, error) {
	if id.Service != "" {
		if x, err := c.Component(ctx, wire.NewComponentID(id)); schemas.CodeOf(err) != schemas.CodeNotFound {
			return x, err
		}
	}
	listed, err := take(c.Components(ctx, client.Query{Namespace: id.Namespace, Page: largestPage}), 0)
	if err != nil {
		return nil, err
	}
	all := make([]candidate, len(listed.Items))
	for i := range listed.Items {
		x := &listed.Items[i]
		all[i].ComponentID = schemas.ComponentID(x.ID)
		if x.Target != nil {
			all[i].workload = x.Target.Name
		}
	}
	if id, err = choose(id, all, c.home); err != nil {
		return nil, err
	}
	return c.Component(ctx, wire.NewComponentID(id))
}

// service is a service of a namespace.
type service struct{ namespace, name string }

func (s service) String() string { return strings.TrimPrefix(s.namespace+"/"+s.name, "/") }

// service returns the service that a name means. The namespace may be "". If no component
// belongs to the service, the error is [schemas.CodeNotFound].
func (c *Connection) service(ctx context.Context, namespace, name string) (service, error) {
	asked := service{cmp.Or(namespace, c.home), name}
	listed, err := take(c.Components(ctx, client.Query{Namespace: namespace, Service: name, Page: largestPage}), 0)
	if err != nil {
		return asked, err
	}
	var found []service
	for i := range listed.Items {
		if s := (service{listed.Items[i].ID.Namespace, name}); !slices.Contains(found, s) {
			found = append(found, s)
		}
	}
	switch {
	case len(found) == 0:
		return asked, schemas.Errorf(schemas.CodeNotFound, "there is no group %s: `selfscale workloads` lists them", asked)
	case len(found) == 1:
		return found[0], nil
	case slices.Contains(found, asked):
		return asked, nil
	}
	return asked, schemas.Errorf(schemas.CodeInvalidConfig, "%q matches %d groups: choose one of %s with --namespace", name, len(found), several(found))
}
