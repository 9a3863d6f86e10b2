package api

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/wire"
)

// OverrideLister is implemented by [Services] that can see whether a pause has taken effect.
type OverrideLister interface {
	// Overrides reads the autoscalers, and returns those that do not have their original settings.
	Overrides(ctx context.Context) (wire.Overrides, error)
}

type overridesOutput struct{ Body wire.Overrides }

func (s *Server) addOverrides(api huma.API) {
	lister, ok := s.config.Services.(OverrideLister)
	if !ok {
		return
	}
	read := route{verb: access.Get, resource: "components", filtered: true}
	huma.Register(api, s.operation(http.MethodGet, "/v1/overrides", "list-overrides", "The autoscalers that do not have their original settings now", read),
		func(ctx context.Context, _ *struct{}) (*overridesOutput, error) {
			all, err := overridesInScope(ctx, lister)
			if err != nil {
				return nil, fail(ctx, err)
			}
			return &overridesOutput{all}, nil
		})
}

// overridesInScope reads the autoscalers, and returns what the caller may see of them.
func overridesInScope(ctx context.Context, lister OverrideLister) (wire.Overrides, error) {
	all, err := lister.Overrides(ctx)
	if scope := scopeOf(ctx); scope != nil {
		all.Items = slices.DeleteFunc(slices.Clone(all.Items), func(o wire.Override) bool { return !scope.Has(o.Namespace) })
		foreign := func(namespace string) bool { return !scope.Has(namespace) }
		all.Unread = slices.DeleteFunc(slices.Clone(all.Unread), foreign)
		all.Unlisted = slices.DeleteFunc(slices.Clone(all.Unlisted), foreign)
	}
	return all, err
}
