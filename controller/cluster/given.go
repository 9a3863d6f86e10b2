package cluster

import (
	"context"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// The history of a component is stored under its name. So a name stays with its workload, whatever
// happens to the neighbours. The status of the policies has the names that were given.

// labelInstance tells two installations of one chart apart.
const labelInstance = "app.kubernetes.io/instance"

// mostFormerNames limits the names of a service whose workloads are gone.
const mostFormerNames = 100

// given has the given names of each service.
type given map[ServiceKey][]v1alpha1.GivenName

func givenIn(policies []*v1alpha1.ScalingPolicy) given {
	out := given{}
	for _, p := range policies {
		names := p.Status.Names
		if len(names) == 0 { // an earlier release has written the status
			for _, c := range p.Status.Components {
				if c.Target != "" {
					names = append(names, v1alpha1.GivenName{Name: c.Name, Target: c.Target})
				}
			}
		}
		if key := (ServiceKey{p.Namespace, p.Spec.Service}); len(names) > len(out[key]) {
			out[key] = names
		}
	}
	return out
}

// UseNames lets [Client.ComponentsUnder] take the given names from these policies, instead of listing them.
func (s *Autoscalers) UseNames(policies []*v1alpha1.ScalingPolicy) {
	s.given, s.policies = givenIn(policies), NewPolicies(policies)
}

// GivenNames returns the names for the status of each service: those of the components, and then the
// former ones.
func GivenNames(policies []*v1alpha1.ScalingPolicy, components []*Component) map[ServiceKey][]v1alpha1.GivenName {
	out := given{}
	for _, c := range components {
		if key := (ServiceKey{c.ID.Namespace, c.ID.Service}); c.Target.Scalable {
			out[key] = append(out[key], v1alpha1.GivenName{Name: c.ID.Component, Target: c.Ref().String(), Instance: c.Instance})
		}
	}
	for key, names := range givenIn(policies) {
		most := len(out[key]) + mostFormerNames
		for _, n := range names {
			if len(out[key]) < most && out.holder(schemas.ComponentID{Namespace: key.Namespace, Service: key.Service, Component: n.Name}) == nil {
				out[key] = append(out[key], n)
			}
		}
	}
	return out
}

// givenNames returns the given names and the policies. There are none without an installation, or
// for who may not read them.
func (w *workloads) givenNames(ctx context.Context, scope Scope) (given, Policies, error) {
	if w.scalers.given != nil {
		return w.scalers.given, w.scalers.policies, nil
	}
	policies, _, err := w.client.ListPolicies(ctx, scope.Namespaces...)
	if IsForbidden(err) || schemas.CodeOf(err) == schemas.CodeNotFound {
		err = nil
	}
	return givenIn(policies), NewPolicies(policies), err
}

// holder returns the entry of a name, or nil.
func (g given) holder(id schemas.ComponentID) *v1alpha1.GivenName {
	names := g[ServiceKey{id.Namespace, id.Service}]
	if i := slices.IndexFunc(names, func(n v1alpha1.GivenName) bool { return n.Name == id.Component }); i >= 0 {
		return &names[i]
	}
	return nil
}

// own returns the name that a workload has got after itself, and not after its labels, or "".
func (g given) own(ref Ref, service string) string {
	name := short(ref.Name)
	for range 2 {
		if h := g.holder(schemas.ComponentID{Namespace: ref.Namespace, Service: service, Component: name}); h != nil && h.Target == ref.String() {
			return name
		}
		name = short(name + "-" + strings.ToLower(ref.Kind))
	}
	return ""
}

// heirs returns those of the workloads with the labels of a name that may have it: its holder or, if that
// is gone, a successor of the same instance that has never had a name of its own.
func (g given) heirs(id schemas.ComponentID, list, all []*found) []*found {
	h := g.holder(id)
	if h == nil {
		return list
	}
	holds := func(f *found) bool { return f.ref.Namespace == id.Namespace && f.ref.String() == h.Target }
	if i := slices.IndexFunc(list, holds); i >= 0 {
		return list[i : i+1]
	}
	inUse := slices.ContainsFunc(all, func(f *found) bool { return holds(f) && f.id != id && g.own(f.ref, id.Service) == id.Component })
	return slices.DeleteFunc(slices.Clone(list), func(f *found) bool {
		return inUse || f.instance != h.Instance || g.own(f.ref, id.Service) != ""
	})
}

// reserved reports whether a name is that of another workload. One that has only changed its kind, such as
// from a Deployment to a Rollout, is the same.
func (g given) reserved(id schemas.ComponentID, ref Ref, all []*found) bool {
	h := g.holder(id)
	return h != nil && h.Target != ref.String() && (!strings.HasSuffix(h.Target, "/"+ref.Name) ||
		slices.ContainsFunc(all, func(f *found) bool { return f.ref.Namespace == id.Namespace && f.ref.String() == h.Target }))
}
