// Package catalog lists the components of a cluster at one time. For each
// component it has the policy, the workload, the requests of its pods and, if a
// floor must not be written, the reason.
package catalog

import (
	"context"
	"log/slog"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Catalog has the components and policies for one run. It makes no request and
// does not change.
type Catalog struct {
	set     *workloads.Set
	entries map[schemas.ComponentID]*workloads.Workload
	// published is the time of the newest decisions that a controller which changes floors between
	// runs has published in the status of policies.
	published time.Time
}

// Load reads the components and policies of a scope. Profiles are the sets of
// plugins that a policy may name. Load logs each policy that is not valid, and
// uses the others.
func Load(ctx context.Context, client *cluster.Client, scope cluster.Scope, profiles []string, log *slog.Logger) (*Catalog, error) {
	source := workloads.NewSource(workloads.Options{Client: client, Scope: scope, Profiles: append([]string{}, profiles...), Clock: clock.RealClock{}, Log: log})
	set, err := source.Read(ctx, 0)
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "the cluster must know the resource %s.%s, but does not: install the CustomResourceDefinition, which comes with the chart: %w", v1alpha1.Resource, v1alpha1.GroupVersion.Group, err)
	}
	if err != nil {
		return nil, err
	}
	c := &Catalog{set: set, entries: make(map[schemas.ComponentID]*workloads.Workload, len(set.Components))}
	for _, p := range set.Effective {
		if at := p.Status.LastForecast; p.Status.MovesFloors && at != nil && at.After(c.published) {
			c.published = at.Time
		}
	}
	for _, w := range set.Workloads() {
		if w.Problem != nil {
			log.WarnContext(ctx, "a policy cannot be carried out", "component", w.ID.String(), "error", w.Problem)
		}
		c.entries[w.ID] = w
	}
	return c, nil
}

// Components returns the components of the cluster, sorted.
func (c *Catalog) Components() []*cluster.Component { return c.set.Components }

// Policies returns the policies that can be read.
func (c *Catalog) Policies() cluster.Policies { return c.set.Effective }

// Policy returns the policy of a component. If the policy is not valid or the
// component does not exist, it is the default policy, in mode Shadow.
func (c *Catalog) Policy(id schemas.ComponentID) schemas.Policy {
	if e := c.entries[id]; e != nil {
		return e.Policy
	}
	return schemas.DefaultPolicy()
}

// Target returns the workload of a component. It is never nil. A component that
// does not exist has one that cannot be scaled.
func (c *Catalog) Target(id schemas.ComponentID) *framework.Target {
	if e := c.entries[id]; e != nil {
		return e.Target
	}
	return &framework.Target{Kind: "component", Name: id.String(), Message: absent}
}

const absent = "it is not in the cluster, or not in a namespace that self-scaling watches and may read"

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
	return c.publishes(decided, now) && !slices.ContainsFunc(c.set.Components, func(x *cluster.Component) bool { return overdue(x, now) })
}

// MovesFloorOf is [Catalog.Moves] for one component, whatever happens to the floors of the others.
func (c *Catalog) MovesFloorOf(id schemas.ComponentID, decided, now time.Time) bool {
	e := c.entries[id]
	return c.publishes(decided, now) && (e == nil || !overdue(e.Component, now))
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
		return e.Requests
	}
	return nil
}

// Profile returns the set of plugins in the policy of a component, or "".
func (c *Catalog) Profile(id schemas.ComponentID) string {
	if e := c.entries[id]; e != nil {
		return e.Profile
	}
	return ""
}

// Problem explains why the policy of a component is not valid. It is nil if the
// policy is valid.
func (c *Catalog) Problem(id schemas.ComponentID) error {
	if e := c.entries[id]; e != nil {
		return e.Problem
	}
	return nil
}

// GiveBack returns the reason why a component may not have a floor, or "", as a
// [bind.GiveBack]. If a policy is not valid, it is probably only misspelled, so
// the floor stays until it expires. The same holds if the workload cannot be
// looked up now.
func (c *Catalog) GiveBack(id schemas.ComponentID, ours bool) string {
	return c.giveBack(c.set.Policies, id, ours)
}

func (c *Catalog) giveBack(policies *workloads.Policies, id schemas.ComponentID, ours bool) string {
	switch known := c.set.Find(id); {
	case known != nil:
		return policies.Resolve(known).Facts(ours).Reason()
	case c.set.Unread(id.Namespace) != nil:
		return floor.Facts{Paused: policies.AllPaused || policies.Effective.Paused(id)}.Reason()
	}
	return floor.Facts{Gone: absent}.Reason()
}

// GiveBackUnder is [Catalog.GiveBack] with policies that were read later: a pause or another mode in them
// ends a floor, too.
func (c *Catalog) GiveBackUnder(newer cluster.Policies, id schemas.ComponentID, ours bool) string {
	policies := *c.set.Policies
	policies.Effective = newer
	return c.giveBack(&policies, id, ours)
}

// About returns the object to which an Event about a component is attached: the
// policy of its service or, without a policy, its workload. It is nil if there is
// neither.
func (c *Catalog) About(id schemas.ComponentID) *corev1.ObjectReference {
	if p := c.set.Effective[workloads.GroupOf(id)]; p != nil {
		return &corev1.ObjectReference{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.Kind, Namespace: p.Namespace, Name: p.Name, UID: p.UID,
		}
	}
	e := c.entries[id]
	if e == nil || e.TargetUID == "" {
		return nil
	}
	t := e.Target
	return &corev1.ObjectReference{APIVersion: t.APIVersion, Kind: t.Kind, Namespace: id.Namespace, Name: t.Name, UID: types.UID(e.TargetUID)}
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
