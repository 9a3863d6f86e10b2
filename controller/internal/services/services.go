// Package services implements the interfaces of the REST API over a Kubernetes cluster: its
// components, its ScalingPolicies and its train values.
package services

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/policyspec"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Options configure [Services].
type Options struct {
	Scope cluster.Scope
	Clock clock.PassiveClock // the default is the real one
	Log   *slog.Logger       // the default discards everything
}

// every is the time after which the workloads are read again. Policies are read each time.
const every = time.Minute

// Services implements [api.Services] and [api.TrainValuesStore].
type Services struct {
	client *cluster.Client
	quick  *cluster.Client // with the limit bind.QPS, for what a person waits for
	// namespace is the installation's own, where the train values are.
	namespace string
	options   Options

	looks *rate.Limiter // at single autoscalers

	paused  atomic.Bool // the whole installation, at the last look
	reading sync.Mutex  // held while workloads are read

	source *workloads.Source
	set    atomic.Pointer[workloads.Set] // nil before the first time
	// policies are those of the last look, or nil after a change.
	policies atomic.Pointer[workloads.Policies]
	// listed are those of the last look in any case.
	listed atomic.Pointer[workloads.Policies]

	overrides overrides
}

var (
	_ api.Services         = (*Services)(nil)
	_ api.TrainValuesStore = (*Services)(nil)
	_ api.PartReader       = (*Services)(nil)
)

// New returns the services of a cluster. It makes no request.
func New(client *cluster.Client, namespace string, o Options) *Services {
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	quick, err := client.WithLimit(bind.QPS)
	if err != nil { // the same configuration has worked before
		quick = client
	}
	source := workloads.NewSource(workloads.Options{Client: client, Quick: quick, Scope: o.Scope, Clock: o.Clock, Log: o.Log})
	return &Services{client: client, quick: quick, namespace: namespace, options: o, looks: rate.NewLimiter(looks, 4*looks), source: source}
}

// workloads returns the workloads, read anew where they are older than maxAge.
func (s *Services) workloads(ctx context.Context, maxAge time.Duration) (*workloads.Set, error) {
	s.reading.Lock()
	defer s.reading.Unlock()
	if known := s.set.Load(); known != nil && s.options.Clock.Since(known.Listed) < maxAge {
		return known, nil
	}
	set, err := s.source.Read(ctx, 0)
	if err == nil {
		s.set.Store(set)
	}
	return set, err
}

// read is [Services.workloads] under the newest policies.
func (s *Services) read(ctx context.Context, maxAge time.Duration) (*workloads.Set, error) {
	set, err := s.workloads(ctx, maxAge)
	if err != nil {
		return nil, err
	}
	policies, err := s.source.ListPolicies(ctx)
	if err != nil {
		return nil, err
	}
	s.policies.Store(policies)
	s.listed.Store(policies)
	s.paused.Store(policies.AllPaused)
	return set.Under(policies), nil
}

// readGroup is [Services.read] for one group, at a cost that does not grow with the cluster. The result may have
// other groups, too.
func (s *Services) readGroup(ctx context.Context, key cluster.ServiceKey) (*workloads.Set, error) {
	all, listed := s.set.Load(), s.listed.Load()
	if listed == nil {
		return s.read(ctx, every)
	}
	group := *all
	group.Components = componentsOf(all, key)
	if len(group.Components) == 0 { // its namespace may not even be watched
		return s.read(ctx, every)
	}
	group.Policies = s.source.GroupPolicies(ctx, listed, key)
	if group.Policies == nil {
		return s.read(ctx, every)
	}
	return &group, nil
}

func componentsOf(set *workloads.Set, key cluster.ServiceKey) (out []*cluster.Component) {
	for _, c := range set.Components {
		if workloads.GroupOf(c.ID) == key {
			out = append(out, c)
		}
	}
	return out
}

// ReadWorkloads implements [api.PartReader].
func (s *Services) ReadWorkloads(ctx context.Context) error {
	_, err := s.workloads(ctx, 10*time.Second)
	return err
}

// Service implements [api.PartReader].
func (s *Services) Service(ctx context.Context, namespace, service string) (api.ServicePolicy, []wire.Component, error) {
	key := cluster.ServiceKey{Namespace: namespace, Service: service}
	set, err := s.readGroup(ctx, key)
	if err != nil {
		return api.ServicePolicy{}, nil, err
	}
	policy, err := policyIn(set, key)
	return policy, s.describe(set, componentsOf(set, key)), err
}

// Components implements [api.Services].
func (s *Services) Components(ctx context.Context) ([]wire.Component, error) {
	set, err := s.read(ctx, every)
	if err != nil {
		return nil, err
	}
	return s.describe(set, set.Components), nil
}

func (s *Services) describe(set *workloads.Set, components []*cluster.Component) []wire.Component {
	out := make([]wire.Component, 0, len(components))
	for _, c := range components {
		w := set.Resolve(c)
		own := set.Effective[workloads.GroupOf(w.ID)]
		shown := component(w.Component, w.Policy, own, w.Problem)
		shown.Paused, shown.Withheld = w.Paused, set.Effective.Withheld(w.Component)
		describeSettings(&shown, w.Component, &w.Resolved)
		shown.Promotion = promotionOf(w.ID.Component, own, &w.Resolved)
		if shown.AutoscalerMin != nil {
			shown.AutoscalerAt = set.Listed
		}
		shown.NextFloor = wire.NewNextFloor(w.Policy.Announced, s.options.Clock.Now())
		out = append(out, shown)
	}
	return out
}

func component(c *cluster.Component, policy schemas.Policy, set *v1alpha1.ScalingPolicy, problem error) wire.Component {
	out := wire.Component{ID: wire.ComponentID(c.ID), Policy: wire.NewPolicy(&policy), NotForecast: c.NotForecast}
	if set != nil {
		out.Profile = set.Profile(c.ID.Component)
	}
	if problem != nil {
		out.PolicyError = problem.Error()
	}
	if t := c.Target; t != nil && t.Kind != "" {
		out.Target = &wire.Target{APIVersion: t.APIVersion, Kind: t.Kind, Name: t.Name, Scalable: t.Scalable, Conflict: t.Conflict, Message: t.Message}
		replicas := c.Replicas
		if !t.Scalable {
			replicas = t.CurrentReplicas
		}
		out.CurrentReplicas = &replicas
	}
	if a := cmp.Or(c.Owner.User, c.Owner.Ours); a != nil {
		out.Autoscaler, out.Owned = a.String(), a == c.Owner.Ours
		describeFloor(&out, a)
	}
	if policy.Mode == schemas.Shadow && set != nil {
		for _, x := range set.Status.Components {
			if x.Name == c.ID.Component && x.LiveMessage != "" && x.Floor != nil {
				out.LiveFloor = &wire.LiveFloor{Replicas: *x.Floor, Message: x.LiveMessage}
			}
		}
	}
	for r, v := range c.Requests {
		if out.Requests == nil {
			out.Requests = map[string]float64{}
		}
		out.Requests[string(r)] = v
	}
	return out
}

// Policies implements [api.Services]. A service without a policy has one in which
// nothing is set.
func (s *Services) Policies(ctx context.Context) ([]api.ServicePolicy, error) {
	set, err := s.workloads(ctx, every)
	if known := s.policies.Load(); err == nil && known != nil {
		set = set.Under(known)
	} else if err == nil {
		set, err = s.read(ctx, every)
	}
	if err != nil {
		return nil, err
	}
	found := map[cluster.ServiceKey]api.ServicePolicy{}
	for _, c := range set.Components {
		found[workloads.GroupOf(c.ID)] = none(workloads.GroupOf(c.ID))
	}
	for key, p := range set.Effective {
		found[key] = PolicyOf(p)
	}
	keys := slices.SortedFunc(maps.Keys(found), func(a, b cluster.ServiceKey) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Service, b.Service))
	})
	out := make([]api.ServicePolicy, 0, len(keys))
	for _, key := range keys {
		out = append(out, found[key])
	}
	return out, nil
}

// PolicyOf returns a policy as the REST interface has it.
func PolicyOf(p *v1alpha1.ScalingPolicy) api.ServicePolicy {
	shown := wire.ServicePolicy{Namespace: p.Namespace, Service: p.Spec.Service, Settings: cluster.ServiceSettings(p), Components: policyspec.ByName(p.Spec.Components)}
	return api.ServicePolicy{ServicePolicy: shown, Version: p.ResourceVersion}
}

func none(key cluster.ServiceKey) api.ServicePolicy {
	return api.ServicePolicy{ServicePolicy: wire.ServicePolicy{Namespace: key.Namespace, Service: key.Service, Components: map[string]wire.Settings{}}}
}

// Policy implements [api.Services].
func (s *Services) Policy(ctx context.Context, namespace, service string) (api.ServicePolicy, error) {
	key := cluster.ServiceKey{Namespace: namespace, Service: service}
	set, err := s.readGroup(ctx, key)
	if err != nil {
		return api.ServicePolicy{}, err
	}
	return policyIn(set, key)
}

func policyIn(set *workloads.Set, key cluster.ServiceKey) (api.ServicePolicy, error) {
	if p := set.Effective[key]; p != nil {
		return PolicyOf(p), nil
	}
	if err := cmp.Or(set.Unreadable(key), set.Unread(key.Namespace)); err != nil {
		return api.ServicePolicy{}, err
	}
	if len(componentsOf(set, key)) == 0 {
		return api.ServicePolicy{}, schemas.Errorf(schemas.CodeNotFound, "group %q: there is none in namespace %q", key.Service, key.Namespace)
	}
	return none(key), nil
}

// Replace implements [api.Services]. Several policies are several objects: the API
// server first looks at all of them without changing any, and what was changed when
// one is refused after all is changed back.
func (s *Services) Replace(ctx context.Context, wanted []api.ServicePolicy) error {
	type change struct {
		from *v1alpha1.ScalingPolicy
		spec v1alpha1.ScalingPolicySpec
	}
	var changes []change
	for i := range wanted {
		w := &wanted[i]
		key := cluster.ServiceKey{Namespace: w.Namespace, Service: w.Service}
		set, err := s.readGroup(ctx, key)
		if err != nil {
			return err
		}
		from := set.Effective[key]
		if from == nil {
			from = &v1alpha1.ScalingPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: cluster.PolicyName(key.Service) + s.client.PolicySuffix}}
		}
		if from.ResourceVersion != w.Version {
			return schemas.Errorf(schemas.CodeConflict, "policy of group %s has changed", w.Service)
		}
		spec := v1alpha1.ScalingPolicySpec{Service: w.Service, Settings: w.Settings, Components: policyspec.List(w.Components, from.Spec.Components)}
		if err := holds(key, spec, set); err != nil {
			return err
		}
		changes = append(changes, change{from, spec})
	}
	passes := []bool{true, false}
	if len(changes) == 1 { // there is nothing to change back
		passes = passes[1:]
	}
	for _, dryRun := range passes {
		for i, c := range changes {
			after, err := s.quick.SetSpec(ctx, c.from, c.spec, dryRun)
			if err != nil && !dryRun {
				for _, done := range changes[:i] {
					s.undo(ctx, done.from, done.spec)
				}
			}
			if err != nil {
				return err
			}
			if !dryRun {
				// What undo goes on from.
				changes[i].from = &v1alpha1.ScalingPolicy{ObjectMeta: after.ObjectMeta, Spec: c.from.Spec}
				changes[i].from.Spec.Service = after.Spec.Service
			}
		}
	}
	s.policies.Store(nil)
	return nil
}

// undo gives a policy its spec from before.
func (s *Services) undo(ctx context.Context, changed *v1alpha1.ScalingPolicy, spec v1alpha1.ScalingPolicySpec) {
	before := changed.Spec
	now := *changed
	now.Spec = spec
	// The caller may have gone; the change must not stay half-way all the same.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if _, err := s.client.SetSpec(ctx, &now, before, false); err != nil {
		s.options.Log.Error("a policy could not be changed back after another one was refused", "namespace", changed.Namespace, "policy", changed.Name, "error", err)
	}
}

// holds reports the first component of a service for which the outcome of a spec
// breaks a rule.
func holds(key cluster.ServiceKey, spec v1alpha1.ScalingPolicySpec, set *workloads.Set) error {
	one := *set.Policies
	one.Effective = cluster.Policies{key: {ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: cluster.PolicyName(key.Service)}, Spec: spec}}
	for _, c := range componentsOf(set, key) {
		if err := one.Resolve(c).Problem; err != nil {
			return err
		}
	}
	return nil
}

// Discover implements [api.Services]: it reads the workloads now, and makes a policy
// without settings for each service that has none.
func (s *Services) Discover(ctx context.Context) error {
	set, err := s.read(ctx, 0)
	if err != nil {
		return err
	}
	s.policies.Store(nil)
	_, err = s.client.EnsurePolicies(ctx, maps.Clone(set.Effective), set.WithoutPolicy())
	return err
}

// TrainValues implements [api.TrainValuesStore].
func (s *Services) TrainValues(ctx context.Context) (api.TrainValues, error) {
	v, err := s.client.TrainValues(ctx, s.namespace)
	return api.TrainValues{History: v.HistoryDays, Future: v.FutureDays}, err
}

// SetTrainValues implements [api.TrainValuesStore].
func (s *Services) SetTrainValues(ctx context.Context, v api.TrainValues) error {
	return s.client.SetTrainValues(ctx, s.namespace, cluster.TrainValues{HistoryDays: v.History, FutureDays: v.Future})
}
