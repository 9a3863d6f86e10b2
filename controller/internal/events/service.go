package events

import (
	"cmp"
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// Service is the ScalingEvents of the REST API.
type Service struct {
	installation
	// Unprivileged means that this program may not change autoscalers, which a dry run needs. It then asks Controller
	// for checks, if that is not nil and answers.
	Unprivileged bool
	Controller   func(context.Context, schemas.ScalingEvent) (schemas.ScalingEvent, error)

	checking chan struct{} // a check lists all pods, so only one runs at a time
}

// NewService makes no request.
func NewService(o Options) *Service {
	return &Service{installation: installation{o}, checking: make(chan struct{}, 1)}
}

// Home returns the namespace of the installation.
func (s *Service) Home() string { return s.Cluster.Home() }

// List returns the events, the oldest first. A team's namespace that cannot be read does not hide those of the others.
func (s *Service) List(ctx context.Context) ([]schemas.ScalingEvent, error) {
	all, unread := s.Cluster.List(ctx)
	err := refusalOf(unread, s.Home())
	for _, refusal := range unread {
		if schemas.CodeOf(refusal) == schemas.CodeUnavailable {
			err = cmp.Or(err, refusal)
		}
	}
	slices.SortFunc(all, oldestFirst)
	out := make([]schemas.ScalingEvent, len(all))
	for i, o := range all {
		out[i] = o.ScalingEvent
	}
	return out, err
}

// Check returns an event with the status that it would get now. It changes nothing.
func (s *Service) Check(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	select {
	case s.checking <- struct{}{}:
		defer func() { <-s.checking }()
	case <-ctx.Done():
		return e, schemas.WithCode(schemas.CodeUnavailable, ctx.Err())
	}
	return s.CheckNow(ctx, e)
}

// CheckNow is [Service.Check] without waiting for other checks.
func (s *Service) CheckNow(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	if s.Controller != nil {
		checked, err := s.Controller(ctx, e)
		if schemas.CodeOf(err) != schemas.CodeUnavailable {
			return checked, err
		}
	}
	a, f, with, err := s.gather(ctx, e)
	if err != nil {
		return e, err
	}
	now := s.now()
	a.Status = s.plan(f, a, with, now)
	if a.Status.Phase == schemas.EventInvalid {
		return e, schemas.Errorf(schemas.CodeInvalidConfig, "%s", a.Status.Message)
	}
	if s.Unprivileged {
		a.Status.Unchecked = append(a.Status.Unchecked, "whether the autoscalers accept the floors, because no controller has answered")
		event.Summarize(&a.Spec, &a.Status, now)
	} else {
		with.refusals = f.tryFloors(ctx, a, now, func(*schemas.EventWorkload) bool { return true })
		a.Status = schemas.EventStatus{}
		a.Status = s.plan(f, a, with, now)
	}
	a.Created = time.Time{}
	a.Status.Accepted = nil
	return a.ScalingEvent, nil
}

// gather validates a new event, and reads all that its plan depends on.
func (s *Service) gather(ctx context.Context, e schemas.ScalingEvent) (a *accepted, f *fleet, with inputs, err error) {
	if len(validation.IsDNS1123Subdomain(e.Name)) > 0 {
		return nil, nil, with, schemas.Errorf(schemas.CodeInvalidConfig, "the name of an event may have only lower-case letters, digits, dashes and dots, as in black-friday, but is %.70q", e.Name)
	}
	e.Created, e.Status = s.now(), schemas.EventStatus{}
	a, err = s.accept(&event.Object{ScalingEvent: e})
	if err != nil {
		return nil, nil, with, err
	}
	with.ahead, err = s.others(ctx, &e)
	if err != nil {
		return nil, nil, with, err
	}
	snapshot, err := s.Cluster.Look(ctx, 0)
	f = newFleet(snapshot, err)
	for _, name := range a.namespaces {
		err = cmp.Or(err, f.checkNamespace(name))
	}
	if err == nil && e.Spec.Times > 0 { // the other events work without the store
		with.usual, err = s.usual(ctx, &e, f.selected(a))
	}
	return a, f, with, err
}

// others returns the stored events but one, with the specs that are carried out.
func (s *Service) others(ctx context.Context, e *schemas.ScalingEvent) (out []*schemas.ScalingEvent, err error) {
	all, unread := s.Cluster.List(ctx)
	for _, o := range all {
		if other, err := s.accept(o); err == nil && event.Key(&o.ScalingEvent) != event.Key(e) {
			out = append(out, &other.ScalingEvent)
		}
	}
	return out, refusalOf(unread, e.Namespace)
}

// forecastTimeout limits the time for which a check waits for the store.
const forecastTimeout = 20 * time.Second

func (s *Service) usual(ctx context.Context, e *schemas.ScalingEvent, workloads []event.Workload) (forecasts, error) {
	asks := map[ask]*event.Workload{}
	for i := range workloads {
		asks[askOf(e, workloads[i].ID)] = &workloads[i]
	}
	ctx, cancel := context.WithTimeout(ctx, forecastTimeout)
	defer cancel()
	usual, err := s.readForecasts(ctx, asks)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeUnavailable, "the forecasts cannot be read; a multiple of the current pods needs none: %w", err)
	}
	return usual, nil
}

// Create checks an event, and then creates it. It does not wait for other checks, because a hold is urgent.
func (s *Service) Create(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	e, err := s.CheckNow(ctx, e)
	if err != nil {
		return e, err
	}
	if len(e.Status.Workloads) == 0 {
		return e, schemas.Errorf(schemas.CodeInvalidConfig, "no event was created, because its selector matches no workload; it is compared with the labels of autoscalers and workloads, not with those of pods")
	}
	e.Created, err = s.Cluster.Create(ctx, &e)
	return e, err
}

// Delete ends an event.
func (s *Service) Delete(ctx context.Context, namespace, name string) error {
	if namespace != s.Home() && (!s.Cluster.Watches(namespace) || len(validation.IsDNS1123Label(namespace)) > 0) || len(validation.IsDNS1123Subdomain(name)) > 0 {
		return schemas.Errorf(schemas.CodeNotFound, "there is no event %.70q in namespace %.70q", name, namespace)
	}
	return s.Cluster.Delete(ctx, namespace, name)
}
