// Package catalog lists the components of a cluster at one time. For each
// component it has the policy, the workload, the requests of its pods and, if a
// floor must not be written, the reason.
package catalog

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Catalog has the components and policies for one run. It makes no request and
// does not change.
type Catalog struct {
	components []*cluster.Component
	policies   cluster.Policies
	entries    map[schemas.ComponentID]*entry
	// published is the time of the newest decisions that a controller which changes floors between
	// runs has published in the status of policies.
	published time.Time
}

// entry is one component of the cluster.
type entry struct {
	component *cluster.Component
	policy    schemas.Policy
	profile   string
	problem   error // why the policy is not valid
}

// Load reads the components and policies of a scope. Profiles are the sets of
// plugins that a policy may name. Load logs each policy that is not valid, and
// uses the others.
func Load(ctx context.Context, client *cluster.Client, scope cluster.Scope, profiles []string, log *slog.Logger) (*Catalog, error) {
	policies, unreadable, err := client.Policies(ctx, scope.Namespaces...)
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "the cluster must know the resource %s.%s, but does not: install the CustomResourceDefinition, which comes with the chart: %w", v1alpha1.Resource, v1alpha1.GroupVersion.Group, err)
	}
	if err != nil {
		return nil, err
	}
	components, err := client.Components(ctx, scope)
	if err != nil {
		return nil, err
	}
	c := &Catalog{components: components, policies: policies, entries: make(map[schemas.ComponentID]*entry, len(components))}
	for _, p := range policies {
		if at := p.Status.LastForecast; p.Status.MovesFloors && at != nil && at.After(c.published) {
			c.published = at.Time
		}
	}
	problems := map[cluster.ServiceKey]error{}
	for name, err := range unreadable {
		log.WarnContext(ctx, "a policy cannot be read", "policy", name, "error", err)
		var p *cluster.UnreadablePolicy
		if errors.As(err, &p) {
			problems[p.Key] = err
		}
	}
	for _, component := range components {
		e := &entry{component: component}
		resolved, err := policies.Resolve(component)
		e.policy, e.profile, e.problem = resolved.Policy, resolved.Profile, err
		key := cluster.ServiceKey{Namespace: component.ID.Namespace, Service: component.ID.Service}
		source := resolved.Sources["profile"]
		if p := policies[key]; p == nil && problems[key] != nil {
			e.problem = problems[key]
		} else if p != nil && p.Profile(component.ID.Component) != "" {
			source = v1alpha1.Kind + " " + p.Namespace + "/" + p.Name
		}
		if e.problem == nil && e.profile != "" && !slices.Contains(profiles, e.profile) {
			e.problem = schemas.Errorf(schemas.CodeInvalidConfig, "%s: component %s: profile must be one of %s, but is %q",
				source, component.ID.Component, strings.Join(profiles, ", "), e.profile)
		}
		if e.problem != nil {
			// The intention is unknown, so nothing is written.
			e.policy, e.profile = component.BasePolicy(), ""
			log.WarnContext(ctx, "a policy cannot be carried out", "component", component.ID.String(), "error", e.problem)
		}
		c.entries[component.ID] = e
	}
	return c, nil
}

// Components returns the components of the cluster, sorted.
func (c *Catalog) Components() []*cluster.Component { return c.components }

// Policies returns the policies that can be read.
func (c *Catalog) Policies() cluster.Policies { return c.policies }

// Policy returns the policy of a component. If the policy is not valid or the
// component does not exist, it is the default policy, in mode Shadow.
func (c *Catalog) Policy(id schemas.ComponentID) schemas.Policy {
	if e := c.entries[id]; e != nil {
		return e.policy
	}
	return schemas.DefaultPolicy()
}

// Target returns the workload of a component. It is never nil. A component that
// does not exist has one that cannot be scaled.
func (c *Catalog) Target(id schemas.ComponentID) *framework.Target {
	if e := c.entries[id]; e != nil {
		return e.component.Target
	}
	return &framework.Target{Kind: "component", Name: id.String(), Message: absent}
}

const absent = "it is not in the cluster, or not in the namespaces that are watched"

const (
	// publishing is the time after a decision by which a controller that lives has published it.
	publishing = 5 * time.Minute
	// writing is the time after which it has written a floor.
	writing = time.Minute
)

// Moves reports whether the controller changes floors between runs, as far as is known: it has
// written all floors whose time has come, and has published the decisions before. If these are very
// new, it may have published only earlier ones.
func (c *Catalog) Moves(decided, now time.Time) bool {
	return c.publishes(decided, now) && !slices.ContainsFunc(c.components, func(x *cluster.Component) bool { return overdue(x, now) })
}

// MovesFloorOf is [Catalog.Moves] for one component, whatever happens to the floors of the others.
func (c *Catalog) MovesFloorOf(id schemas.ComponentID, decided, now time.Time) bool {
	e := c.entries[id]
	return c.publishes(decided, now) && (e == nil || !overdue(e.component, now))
}

// overdue reports whether a floor of a component should have been written by now.
func overdue(x *cluster.Component, now time.Time) bool {
	return slices.ContainsFunc(slices.Concat(x.Owner.Users, []*cluster.Autoscaler{x.Owner.Ours}), func(a *cluster.Autoscaler) bool {
		return a != nil && !a.NextMove().IsZero() && now.Sub(a.NextMove()) > writing
	})
}

func (c *Catalog) publishes(decided, now time.Time) bool {
	return !c.published.Before(decided.Truncate(time.Second)) || now.Sub(c.published) < schemas.DefaultStep+publishing
}

// Requests returns the requests of a component's pods, or nil if the component
// does not exist.
func (c *Catalog) Requests(id schemas.ComponentID) schemas.Requests {
	if e := c.entries[id]; e != nil {
		return e.component.Requests
	}
	return nil
}

// Profile returns the set of plugins in the policy of a component, or "".
func (c *Catalog) Profile(id schemas.ComponentID) string {
	if e := c.entries[id]; e != nil {
		return e.profile
	}
	return ""
}

// Problem explains why the policy of a component is not valid. It is nil if the
// policy is valid.
func (c *Catalog) Problem(id schemas.ComponentID) error {
	if e := c.entries[id]; e != nil {
		return e.problem
	}
	return nil
}

// GiveBack returns the reason why a component may not have a floor, or "", as a
// [bind.GiveBack]. If a policy is not valid, it is probably only misspelled, so
// the floor stays until it expires. The same holds if the workload cannot be
// looked up now.
func (c *Catalog) GiveBack(id schemas.ComponentID, ours bool) string {
	e := c.entries[id]
	if e == nil {
		return floor.Facts{Gone: absent}.Reason()
	}
	return e.giveBack(c.policies.Paused(id), ours)
}

func (e *entry) giveBack(paused, ours bool) string {
	facts := floor.Facts{Paused: paused}
	if e.problem == nil {
		facts.Mode = e.policy.Mode
	}
	if e.problem == nil && !e.component.Unknown {
		facts.UnwantedHPA, facts.Hindrance = ours && !e.policy.CreateHPA, e.component.Target.Hindrance()
	}
	return facts.Reason()
}

// GiveBackUnder is [Catalog.GiveBack] with policies that were read later: a pause or another mode in them
// ends a floor, too.
func (c *Catalog) GiveBackUnder(newer cluster.Policies, id schemas.ComponentID, ours bool) string {
	known := c.entries[id]
	if known == nil || known.problem != nil && !newer.Paused(id) {
		return c.GiveBack(id, ours)
	}
	e := &entry{component: known.component}
	e.policy, e.problem = newer.Policy(e.component)
	return e.giveBack(newer.Paused(id), ours)
}

// About returns the object to which an Event about a component is attached: the
// policy of its service or, without a policy, its workload. It is nil if there is
// neither.
func (c *Catalog) About(id schemas.ComponentID) *corev1.ObjectReference {
	if p := c.policies[cluster.ServiceKey{Namespace: id.Namespace, Service: id.Service}]; p != nil {
		return &corev1.ObjectReference{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.Kind, Namespace: p.Namespace, Name: p.Name, UID: p.UID,
		}
	}
	e := c.entries[id]
	if e == nil || e.component.TargetUID == "" {
		return nil
	}
	t := e.component.Target
	return &corev1.ObjectReference{APIVersion: t.APIVersion, Kind: t.Kind, Namespace: id.Namespace, Name: t.Name, UID: types.UID(e.component.TargetUID)}
}

// FilterName is the name of the plugin that [Catalog.Filter] returns.
const FilterName = "ReadablePolicy"

// Filter returns the plugin that rejects components whose policy is not valid.
// Their decisions then have the reason.
func (c *Catalog) Filter() framework.FilterPlugin { return filter{c} }

type filter struct{ catalog *Catalog }

func (filter) Name() string { return FilterName }

func (f filter) Filter(_ context.Context, _ *framework.CycleState, c *framework.Candidate) *framework.Status {
	if err := f.catalog.Problem(c.Component); err != nil {
		return framework.NewStatus(framework.Rejected, schemas.InvalidPolicy, err.Error())
	}
	return nil
}
