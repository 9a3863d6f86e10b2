package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/wire"
)

// Pauser is implemented by [Services] that can be paused. A pause outranks every mode, and changes no
// setting.
type Pauser interface {
	// Pause begins or ends the pause of a service or, if service is "", that of the installation. It
	// returns an error with CodeNotFound where there is no such service.
	Pause(ctx context.Context, namespace, service string, paused bool) error
	// AllPaused reports whether the installation was paused at the last look. It makes no request.
	AllPaused() bool
}

type pauseOutput struct{ Body wire.Pause }

func (s *Server) addPause(api huma.API) {
	pauser, ok := s.config.Services.(Pauser)
	if !ok {
		return
	}
	update := route{verb: access.Update, resource: "policies"}
	for _, x := range []struct {
		method, id, summary string
		paused              bool
	}{{http.MethodPut, "pause", "Restore the original autoscaler settings, and pause", true}, {http.MethodDelete, "resume", "End the pause of", false}} {
		set := func(ctx context.Context, p *wire.ServicePath) (*pauseOutput, error) {
			if p.Namespace == wire.NoNamespace {
				p.Namespace = ""
			}
			if err := pauser.Pause(ctx, p.Namespace, p.Service, x.paused); err != nil {
				return nil, fail(ctx, err)
			}
			s.refreshAfterChange(ctx, p.Namespace, p.Service)
			return &pauseOutput{wire.Pause{Namespace: p.Namespace, Service: p.Service, Paused: x.paused || pauser.AllPaused()}}, nil
		}
		huma.Register(api, s.operation(x.method, "/v1/pause/{namespace}/{service}", x.id+"-service", x.summary+" a service", update, http.StatusNotFound), set)
		huma.Register(api, s.operation(x.method, "/v1/pause", x.id+"-all", x.summary+" the installation", update),
			func(ctx context.Context, _ *struct{}) (*pauseOutput, error) { return set(ctx, &wire.ServicePath{}) })
	}
}

// paused returns whether the installation is paused, or nil if it cannot be.
func (s *Server) paused() *bool {
	pauser, ok := s.config.Services.(Pauser)
	if !ok {
		return nil
	}
	paused := pauser.AllPaused()
	return &paused
}
