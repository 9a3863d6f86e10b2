package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/schemas"
)

// A caller may have a right in some namespaces only, through RoleBindings. For such a caller, each
// route is of one of three kinds:
//
//   - Its first path parameter is {namespace}. The right is needed in that namespace, and the handler
//     answers about no other.
//   - It is marked as filtered. The handler takes everything from [Server.known] and [Server.roster],
//     or filters it by [scopeOf].
//   - Any other route is refused, so a new route shows nothing until somebody has filtered it.

// authorize returns an error if the caller of a request may not perform its action. Otherwise, it
// notes the caller's scope in the request's info.
func (s *Server) authorize(ctx context.Context, rt *route, a access.Action, i *info) error {
	allowed, err := s.config.Access.Allows(ctx, i.user, a)
	if err != nil {
		return err
	}
	if allowed {
		i.limited = a.Namespace != ""
		return nil
	}
	where := " in all namespaces, which takes a ClusterRoleBinding"
	switch {
	case a.Namespace != "":
		where = " in namespace " + a.Namespace
	case rt.filtered && !rt.namespaced():
		i.limited = true
		if err := s.ready(ctx); err != nil {
			return err
		}
		namespaces, err := s.config.Access.Namespaces(ctx, i.user, a, s.catalog.load().allNamespaces)
		if err != nil {
			return err
		}
		if len(namespaces) > 0 {
			i.scope = &view.Scope{Namespaces: namespaces}
			return nil
		}
		where = " in all namespaces, or in one that has workloads. A new RoleBinding can take some minutes to count here"
	}
	s.metrics.refused.WithLabelValues("no_right").Inc()
	return newProblem(http.StatusForbidden, "", i.user.Name+" must have the right to "+a.Verb+" "+a.Resource+"."+access.Group+where)
}

// scopeOf returns the namespaces that the caller of a filtered route may see or, if the route changes
// something, change. It is nil if the caller has the right in all namespaces.
func scopeOf(ctx context.Context) *view.Scope { return infoOf(ctx).scope }

// known returns the components and policies in the caller's scope.
func (s *Server) known(ctx context.Context) *known { return s.catalog.load().within(scopeOf(ctx)) }

// keptScopes is the number of scopes whose parts of one state of the catalog are remembered.
const keptScopes = 256

// within returns the part of the catalog that is in a scope.
func (k *known) within(scope *view.Scope) *known {
	if scope == nil {
		return k
	}
	key := strings.Join(scope.Namespaces, ",")
	if part, ok := k.parts.Get(key); ok {
		return part.(*known)
	}
	var components []*component
	for i := range k.components {
		if scope.Has(k.components[i].ID.Namespace) {
			components = append(components, &k.components[i])
		}
	}
	part := &known{components: make([]component, len(components)), seen: k.seen}
	for i, c := range components {
		part.components[i].Component = c.Component
	}
	part.policies = slices.DeleteFunc(slices.Clone(k.policies), func(p ServicePolicy) bool { return !scope.Has(p.Namespace) })
	part.index()
	k.parts.Add(key, part)
	return part
}

// scopedTag returns the ETag of an answer about a component. A path without a namespace may mean
// another component to each team, and a cache must not take the answer to one for that to another.
func scopedTag(ctx context.Context, tag string, id schemas.ComponentID) string {
	if scopeOf(ctx) == nil {
		return tag
	}
	return tag + "." + id.Namespace
}

// writable returns whether the caller may change the policies of all namespaces and, if not, the
// namespaces in which they may.
func (s *Server) writable(ctx context.Context) (all bool, namespaces []string, err error) {
	if s.config.Access == nil {
		return true, nil, nil
	}
	user, update := infoOf(ctx).user, access.Action{Verb: access.Update, Resource: "policies"}
	all, err = s.config.Access.Allows(ctx, user, update)
	if all || err != nil {
		return all, nil, err
	}
	namespaces, err = s.config.Access.Namespaces(ctx, user, update, s.known(ctx).allNamespaces)
	return false, namespaces, err
}
