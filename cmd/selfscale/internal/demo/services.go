package demo

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/internal/policyspec"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Services implements the cluster for the API.
type Services struct{ *Cluster }

var _ api.Services = Services{}

// Components implements [api.Services].
func (s Services) Components(context.Context) ([]wire.Component, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []wire.Component
	for _, id := range s.sim.Components() {
		policy, target := s.policy(id), s.sim.Target(id)
		c := wire.Component{
			ID: wire.NewComponentID(id), Policy: wire.NewPolicy(&policy),
			Target:     &wire.Target{APIVersion: target.APIVersion, Kind: target.Kind, Name: target.Name, Scalable: true},
			Autoscaler: "HorizontalPodAutoscaler/" + target.Name, CurrentReplicas: &target.CurrentReplicas, Requests: map[string]float64{},
			LiveFloor: (*wire.LiveFloor)(s.records[id].Live), Paused: s.isPaused(id.Service), Labels: labelsOf(id),
		}
		record := s.read(id)
		c.ScalingEvent = eventOf(&record)
		c.Recorded = &wire.RecordedFloors{
			Own: int32(record.Fields[floor.MinReplicas].Own), Decided: record.Floors,
			Event: record.Event.Replicas, EventName: record.Event.Name, EventUntil: record.Event.Until,
		}
		if policy.Mode == schemas.Shadow {
			c.LiveFloor = (*wire.LiveFloor)(s.shadows[id])
		}
		if least, _, err := s.sim.Bounds(id); err == nil {
			c.AutoscalerMin = &least
		}
		for r, v := range s.sim.Workload(id).Requests {
			c.Requests[string(r)] = v
		}
		out = append(out, c)
	}
	return out, nil
}

// Policies implements [api.Services].
func (s Services) Policies(context.Context) ([]api.ServicePolicy, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []api.ServicePolicy
	for _, name := range slices.Sorted(maps.Keys(s.policies)) {
		out = append(out, shown(s.policies[name]))
	}
	return out, nil
}

// Policy implements [api.Services].
func (s Services) Policy(_ context.Context, namespace, service string) (api.ServicePolicy, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.policies[service]
	if p == nil || namespace != "" {
		return api.ServicePolicy{}, schemas.Errorf(schemas.CodeNotFound, "there is no group %s/%s", namespace, service)
	}
	return shown(p), nil
}

func shown(p *v1alpha1.ScalingPolicy) api.ServicePolicy {
	policy := wire.ServicePolicy{Service: p.Spec.Service, Settings: p.Spec.Settings, Components: policyspec.ByName(p.Spec.Components)}
	return api.ServicePolicy{ServicePolicy: policy, Version: p.ResourceVersion}
}

// Replace implements [api.Services].
func (s Services) Replace(_ context.Context, policies []api.ServicePolicy) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	replaced := map[string]*v1alpha1.ScalingPolicy{}
	for i := range policies {
		wanted := &policies[i]
		old := s.policies[wanted.Service]
		switch {
		case old == nil || wanted.Namespace != "":
			return schemas.Errorf(schemas.CodeNotFound, "there is no group %s/%s", wanted.Namespace, wanted.Service)
		case old.ResourceVersion != wanted.Version:
			return schemas.Errorf(schemas.CodeConflict, "the policy of %s has changed since it was read", wanted.Service)
		}
		p, err := kept(old, wanted)
		if err != nil {
			return err
		}
		if err := s.check(p); err != nil {
			return err
		}
		replaced[wanted.Service] = p
	}
	after := maps.Clone(s.policies)
	maps.Copy(after, replaced)
	if err := s.keep(after, s.trainValues); err != nil {
		return err
	}
	s.policies = after
	return nil
}

// check returns an error for a policy that is not valid.
func (c *Cluster) check(p *v1alpha1.ScalingPolicy) error {
	for _, id := range c.sim.Components() {
		if id.Service == p.Spec.Service {
			if _, err := p.Policy(id.Component, c.base(id)); err != nil {
				return err
			}
		}
	}
	return nil
}

// Discover implements [api.Services]. It does nothing, because the components never change.
func (Services) Discover(context.Context) error { return nil }

// kept returns the stored form of a policy, with a new version.
func kept(old *v1alpha1.ScalingPolicy, wanted *api.ServicePolicy) (*v1alpha1.ScalingPolicy, error) {
	version, err := strconv.Atoi(old.ResourceVersion)
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	p := &v1alpha1.ScalingPolicy{}
	p.Name, p.ResourceVersion = old.Name, strconv.Itoa(version+1)
	p.Spec = v1alpha1.ScalingPolicySpec{Service: wanted.Service, Settings: wanted.Settings, Components: policyspec.List(wanted.Components, old.Spec.Components)}
	return p, nil
}

// TrainValues keeps the train values in memory.
type TrainValues struct{ *Cluster }

var _ api.TrainValuesStore = TrainValues{}

// TrainValues implements [api.TrainValuesStore].
func (t TrainValues) TrainValues(context.Context) (api.TrainValues, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.trainValues, nil
}

// SetTrainValues implements [api.TrainValuesStore].
func (t TrainValues) SetTrainValues(_ context.Context, v api.TrainValues) error {
	if err := v.Validate(); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.keep(t.policies, v); err != nil {
		return err
	}
	t.trainValues = v
	return nil
}
