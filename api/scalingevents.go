package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/wire"
	plans "github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// ScalingEvents has the ScalingEvents of a cluster. Errors with CodeInvalidConfig say what is wrong with
// an event.
type ScalingEvents interface {
	// Home returns the namespace of the installation, whose events may select workloads of all namespaces.
	Home() string
	// List returns all events, the oldest first.
	List(ctx context.Context) ([]schemas.ScalingEvent, error)
	// Check returns an event with the status that it would get now. It changes nothing.
	Check(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error)
	// Create is Check, and then creates the event. The error has CodeConflict if its name is taken.
	Create(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error)
	// Delete ends an event. The error has CodeNotFound if there is none.
	Delete(ctx context.Context, namespace, name string) error
}

type (
	eventInput struct {
		Namespace string `path:"namespace" maxLength:"63" doc:"The namespace of the event, or - for that of the installation, whose events select in all namespaces"`
		Body      wire.NewScalingEvent
	}
	eventPath struct {
		Namespace string `path:"namespace" maxLength:"63" doc:"The namespace of the event, or - for that of the installation"`
		Name      string `path:"name" maxLength:"253"`
	}
	eventListInput struct {
		Name      string `query:"name" maxLength:"253" doc:"Only the events of this name"`
		Namespace string `query:"namespace" maxLength:"63" doc:"Only the events that concern this namespace, and only their part in it"`
		Workloads bool   `query:"workloads" doc:"Whether each status lists its workloads"`
	}
	eventOutput     struct{ Body schemas.ScalingEvent }
	eventListOutput struct{ Body wire.ScalingEventList }
)

// eventCheckTime limits the check of an event, which in a large cluster takes longer than other answers may.
const eventCheckTime = 2 * time.Minute

func (s *Server) addScalingEvents(api huma.API) {
	events := s.config.ScalingEvents
	if events == nil {
		return
	}
	const all, one = "/v1/scalingevents", "/v1/scalingevents/{namespace}"
	may := func(verb string) route { return route{verb: verb, resource: "scalingevents"} }
	checking := func(verb string) route { return route{verb: verb, resource: "scalingevents", unlimited: true} }
	listing := route{verb: access.Get, resource: "scalingevents", filtered: true}
	huma.Register(api, s.operation(http.MethodGet, all, "list-scaling-events", "The ScalingEvents, the oldest first", listing), s.listScalingEvents)
	huma.Register(api, s.operation(http.MethodGet, one+"/{name}", "get-scaling-event", "One ScalingEvent, with its workloads", may(access.Get), http.StatusNotFound), s.getScalingEvent)

	submit := func(verb string, do func(context.Context, schemas.ScalingEvent) (schemas.ScalingEvent, error)) func(context.Context, *eventInput) (*eventOutput, error) {
		return func(ctx context.Context, in *eventInput) (*eventOutput, error) {
			namespace, err := s.eventNamespace(ctx, in.Namespace, verb)
			if err != nil {
				return nil, fail(ctx, err)
			}
			limited, cancel := context.WithTimeout(ctx, eventCheckTime)
			defer cancel()
			e, err := do(limited, schemas.ScalingEvent{Namespace: namespace, Name: in.Body.Name, Spec: in.Body.Spec})
			if err != nil && errors.Is(limited.Err(), context.DeadlineExceeded) {
				err = schemas.Errorf(schemas.CodeUnavailable, "the check of the event did not finish within %s, because the API server or the store answers slowly; try again, or select fewer namespaces", eventCheckTime)
			}
			if err != nil {
				return nil, fail(ctx, err)
			}
			return &eventOutput{e}, nil
		}
	}
	huma.Register(api, s.operation(http.MethodPost, one+"/check", "check-scaling-event", "Check a ScalingEvent without creating it", checking(access.Get)), submit(access.Get, events.Check))
	create := s.operation(http.MethodPost, one, "create-scaling-event", "Create a ScalingEvent, and return its check", checking(access.Create), http.StatusNotFound, http.StatusConflict)
	create.DefaultStatus = http.StatusCreated
	huma.Register(api, create, submit(access.Create, events.Create))

	huma.Register(api, s.operation(http.MethodDelete, one+"/{name}", "delete-scaling-event", "Delete a ScalingEvent, which ends its floors", may(access.Delete), http.StatusNotFound),
		func(ctx context.Context, in *eventPath) (*struct{}, error) {
			namespace, err := s.eventNamespace(ctx, in.Namespace, access.Delete)
			if err == nil {
				err = events.Delete(ctx, namespace, in.Name)
			}
			if err != nil {
				return nil, fail(ctx, err)
			}
			return nil, nil
		})
}

// eventNamespace returns the namespace that a path means. An event in that of the installation is about the
// workloads of all namespaces, so the caller needs the right in all of them.
func (s *Server) eventNamespace(ctx context.Context, named, verb string) (string, error) {
	home := s.config.ScalingEvents.Home()
	if named != noNamespace && named != home {
		return named, nil
	}
	if s.config.Access == nil {
		return home, nil
	}
	user := infoOf(ctx).user
	allowed, err := s.config.Access.Allows(ctx, user, access.Action{Verb: verb, Resource: "scalingevents"})
	if err == nil && !allowed {
		err = newProblem(http.StatusForbidden, "", user.Name+" must have the right to "+verb+" scalingevents."+access.Group+" in all namespaces, because an event in the namespace of the installation selects in all of them")
	}
	return home, err
}

func (s *Server) listScalingEvents(ctx context.Context, in *eventListInput) (*eventListOutput, error) {
	all, err := s.config.ScalingEvents.List(ctx)
	if err != nil {
		return nil, fail(ctx, err)
	}
	out := &eventListOutput{wire.ScalingEventList{Items: []schemas.ScalingEvent{}}}
	shown := func(namespace string) bool {
		return scopeOf(ctx).Has(namespace) && (in.Namespace == "" || in.Namespace == namespace)
	}
	for _, e := range all {
		e, visible := plans.Restrict(e, shown)
		if !in.Workloads {
			e.Status.Workloads = nil
		}
		if visible && (in.Name == "" || in.Name == e.Name) {
			out.Body.Items = append(out.Body.Items, e)
		}
	}
	return out, nil
}

func (s *Server) getScalingEvent(ctx context.Context, in *eventPath) (*eventOutput, error) {
	namespace, err := s.eventNamespace(ctx, in.Namespace, access.Get)
	if err != nil {
		return nil, fail(ctx, err)
	}
	all, err := s.config.ScalingEvents.List(ctx)
	if err != nil {
		return nil, fail(ctx, err)
	}
	i := slices.IndexFunc(all, func(e schemas.ScalingEvent) bool { return e.Namespace == namespace && e.Name == in.Name })
	if i < 0 {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "there is no event %q in namespace %q", in.Name, namespace))
	}
	return &eventOutput{all[i]}, nil
}
