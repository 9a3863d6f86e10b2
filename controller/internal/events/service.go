package events

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Service implements [api.ScalingEvents] for a cluster.
type Service struct {
	installation
	checking chan struct{} // a check lists all pods, so only one runs at a time
}

var _ api.ScalingEvents = (*Service)(nil)

// NewService returns the events of an installation. It makes no request.
func NewService(o Options) *Service { return &Service{installation{o}, make(chan struct{}, 1)} }

// Home implements [api.ScalingEvents].
func (s *Service) Home() string { return s.Client.Installation }

// List implements [api.ScalingEvents].
func (s *Service) List(ctx context.Context) ([]schemas.ScalingEvent, error) {
	all, err := s.list(ctx)
	out := make([]schemas.ScalingEvent, len(all))
	for i, o := range all {
		out[i] = o.ScalingEvent
	}
	return out, err
}

// Check implements [api.ScalingEvents].
func (s *Service) Check(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	select {
	case s.checking <- struct{}{}:
		defer func() { <-s.checking }()
	case <-ctx.Done():
		return e, schemas.WithCode(schemas.CodeUnavailable, ctx.Err())
	}
	return s.check(ctx, e)
}

// forecastTimeout limits the time for which a check waits for the store.
const forecastTimeout = 20 * time.Second

func (s *Service) check(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	if len(validation.IsDNS1123Subdomain(e.Name)) > 0 {
		return e, schemas.Errorf(schemas.CodeInvalidConfig, "the name of an event may have only lower-case letters, digits, dashes and dots, as in black-friday, but is %.70q", e.Name)
	}
	now := s.now()
	e.Created, e.Status = now, schemas.EventStatus{}
	by, err := s.validate(&e)
	if err != nil {
		return e, err
	}
	all, err := s.list(ctx)
	if err != nil {
		return e, err
	}
	state, err := s.look(ctx)
	if err != nil {
		return e, err
	}
	var usual forecasts
	if e.Spec.Times > 0 { // the other events work without the store
		asks := map[ask]*event.Workload{}
		for _, m := range state.selected(&e, by) {
			asks[askOf(&e, m.Workload.ID)] = &m.Workload
		}
		limited, cancel := context.WithTimeout(ctx, forecastTimeout)
		defer cancel()
		usual, err = s.readForecasts(limited, asks)
		if err != nil {
			return e, schemas.Errorf(schemas.CodeUnavailable, "the forecasts cannot be read; a multiple of the current pods needs none: %w", err)
		}
	}
	var others []*schemas.ScalingEvent
	for _, o := range slices.DeleteFunc(all, func(o *object) bool { return o.Namespace == e.Namespace && o.Name == e.Name }) {
		others = append(others, &o.ScalingEvent)
	}
	e.Status = s.plan(state, &e, by, others, usual, now)
	e.Created = time.Time{}
	if e.Status.Phase == schemas.EventInvalid {
		return e, schemas.Errorf(schemas.CodeInvalidConfig, "%s", e.Status.Message)
	}
	return e, nil
}

// Create implements [api.ScalingEvents].
func (s *Service) Create(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	e, err := s.check(ctx, e)
	if err != nil {
		return e, err
	}
	if len(e.Status.Workloads) == 0 {
		return e, schemas.Errorf(schemas.CodeInvalidConfig, "no event was created, because its selector matches no workload; it is compared with the labels of autoscalers and workloads, not with those of pods")
	}
	var spec map[string]any
	err = convert(e.Spec, &spec)
	if err != nil {
		return e, schemas.WithCode(schemas.CodeInternal, err)
	}
	u := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.EventKind, "metadata": map[string]any{"name": e.Name, "namespace": e.Namespace}, "spec": spec,
	}}
	u, err = s.Client.Dynamic.Resource(resource).Namespace(e.Namespace).Create(ctx, u, metav1.CreateOptions{FieldManager: cluster.FieldManager})
	if err != nil {
		return e, explain(fmt.Sprintf("create ScalingEvent %s/%s", e.Namespace, e.Name), err)
	}
	e.Created = u.GetCreationTimestamp().UTC()
	return e, nil
}

// Delete implements [api.ScalingEvents].
func (s *Service) Delete(ctx context.Context, namespace, name string) error {
	if namespace != s.Home() && !s.watches(namespace) || len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name)) > 0 {
		return schemas.Errorf(schemas.CodeNotFound, "there is no event %.70q in namespace %.70q", name, namespace)
	}
	err := s.Client.Dynamic.Resource(resource).Namespace(namespace).Delete(ctx, name, metav1.DeleteOptions{})
	return cluster.Error(fmt.Sprintf("delete ScalingEvent %s/%s", namespace, name), err)
}
