// Package clusterstate implements [controller.Cluster] for Kubernetes. The control loop uses
// it to read components and policies, to correct the floors and to write the status of each
// policy. [Events] reports changes as Events of Kubernetes.
package clusterstate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Options configure a [Cluster]. The zero value works.
type Options struct {
	Scope cluster.Scope
	// Writes limits the number of policies that one call of Publish writes, because
	// other clients share the request limit. The default is 250. Important changes
	// come first.
	Writes int
	Clock  clock.PassiveClock // the default is the real one
	Log    *slog.Logger       // the default discards everything
}

// Cluster implements [controller.Cluster]. While [Cluster.Run] runs, it keeps a copy of the
// cluster's autoscalers and policies, and checks the copy for work. The API server refuses
// a write that rests on an outdated copy.
type Cluster struct {
	client *cluster.Client
	opts   Options
	source *workloads.Source
	quick  *cluster.Client // with the limit bind.QPS
	keeper *bind.Keeper
	// changed has room for one signal. More are not needed, because the receiver
	// checks everything.
	changed chan struct{}

	mu    sync.Mutex
	set   *workloads.Set // of the last discovery, or nil
	names map[cluster.ServiceKey][]v1alpha1.GivenName
	// recorded are the components that the autoscalers of the set name.
	recorded   map[string]bool
	ensured    error // why a service has no policy
	promotions promotions
	// defaultsWarnings are those that are already in the log.
	defaultsWarnings []string
}

var _ controller.Cluster = (*Cluster)(nil)

// New returns the cluster of a client.
func New(client *cluster.Client, opts Options) *Cluster {
	if opts.Writes == 0 {
		opts.Writes = 250
	}
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	cl := &Cluster{client: client, opts: opts, changed: make(chan struct{}, 1)}
	cl.quick = client
	if quick, err := client.WithLimit(bind.QPS); err == nil { // the same configuration has worked before
		cl.quick = quick
	}
	cl.source = workloads.NewSource(workloads.Options{Client: client, Quick: cl.quick, Scope: opts.Scope, Changed: cl.change, Clock: opts.Clock, Log: opts.Log})
	cl.keeper = bind.NewKeeper(cl.quick, opts.Scope.Namespaces...)
	return cl
}

func (cl *Cluster) change() {
	select {
	case cl.changed <- struct{}{}:
	default:
	}
}

// Changed returns a channel that receives a value when an autoscaler or a policy has changed,
// while [Cluster.Run] runs.
func (cl *Cluster) Changed() <-chan struct{} { return cl.changed }

// Run updates the copy until ctx ends. It may then be called again. Without Run, every call
// lists all objects.
func (cl *Cluster) Run(ctx context.Context) { cl.source.Run(ctx) }

// Source returns the workloads and their cache, for the other parts of the controller.
func (cl *Cluster) Source() *workloads.Source { return cl.source }

// listingAge is the time for which a list of workloads is used again. It is below that between two regular looks.
const listingAge = 55 * time.Second

// Discover implements [controller.Cluster]. If a policy cannot be created, the next Publish
// returns the error, because the components are still valid.
func (cl *Cluster) Discover(ctx context.Context) ([]controller.Component, error) {
	set, err := cl.source.Read(ctx, listingAge)
	if err != nil {
		return nil, err
	}
	if len(set.WithoutPolicy()) > 0 && cl.source.CachedPolicies() != nil { // the cache may not have them yet
		listed, err := cl.source.ListPolicies(ctx)
		if err != nil {
			return nil, err
		}
		set = set.Under(listed)
	}
	_, ensured := cl.client.EnsurePolicies(ctx, set.Effective, set.WithoutPolicy())
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	found := set.Workloads()
	cl.findTrials(found, set.Effective)
	cl.warnOfDefaults(set.Components, set.Autoscalers.Unread())
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.recorded = map[string]bool{}
	for _, a := range set.Autoscalers.All() {
		cl.recorded[a.Object.GetAnnotations()[cluster.AnnotationComponent]] = true
	}
	cl.set, cl.ensured, cl.names = set, ensured, cluster.GivenNames(set.All, set.Components)
	out := make([]controller.Component, 0, len(found))
	for _, w := range found {
		out = append(out, component(w, set.Effective))
	}
	return out, nil
}

// discovered returns the workloads of the last discovery, or nil.
func (cl *Cluster) discovered() *workloads.Set {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.set
}

// policyOf returns the policy of a group at the last discovery, or nil.
func (cl *Cluster) policyOf(group cluster.ServiceKey) *v1alpha1.ScalingPolicy {
	if set := cl.discovered(); set != nil {
		return set.Effective[group]
	}
	return nil
}

// component converts a workload for the control loop.
func component(c *workloads.Workload, policies cluster.Policies) controller.Component {
	out := controller.Component{ID: c.ID, Replicas: c.Replicas, Conflict: c.Owner.Conflict, RollingOut: c.Target.RollingOut}
	if c.Target.Name != "" {
		out.Target = c.Target.Kind + "/" + c.Target.Name
	}
	if !c.Target.Scalable {
		out.Problem = c.Target.Message
	}
	for _, a := range slices.Concat(c.Owner.Users, []*cluster.Autoscaler{c.Owner.Ours}) {
		if a == nil {
			continue
		}
		if floor, expires, ok := a.Floor(); ok {
			out.Floor, out.Expires = &floor, expires
		}
		_, out.Held = a.Object.GetAnnotations()[cluster.AnnotationFloor]
		if n, ok := a.Live(); ok {
			out.MinReplicas = &n
		}
		out.Live, out.Contest, out.Event = a.LiveFloor(), a.Contest(), a.Event()
		out.Least, out.Most = a.Bounds().Min, a.Bounds().Max
	}
	out.Withheld = policies.Withheld(c.Component)
	switch own := policies[workloads.GroupOf(c.ID)]; {
	case c.Paused:
		out.Mode, out.Paused = schemas.Off, true
	case c.Problem != nil:
		out.Problem = c.Problem.Error()
	case own != nil && own.UID == "":
		// Somebody created it at this moment. The next turn reads it.
		out.Problem = "its ScalingPolicy has only just been created"
	default:
		out.Mode, out.Unscaled, out.Settings = c.Policy.Mode, c.Unscaled(&c.Policy), settings(c)
		out.Defaults = c.Policy.Defaults
		out.Edited = own != nil && len(own.Status.Conditions) > 0 && own.Status.Conditions[0].ObservedGeneration < own.Generation
	}
	return out
}

// settings spells the effective settings of a workload, without what is measured on its pods.
func settings(w *workloads.Workload) string {
	p, cores := w.Policy, 0.0
	p.CPULimit = 0
	if w.Sources["leadTime"] == "" {
		p.LeadTime = 0
	}
	if w.Entries.HasCeiling() { // larger pods need more of it
		cores = w.Requests[schemas.CPU]
	}
	text, _ := json.Marshal([]any{p, w.Profile, cores}) // a valid policy has only finite numbers
	return string(text)
}

// ReconcileFloors implements [controller.Cluster].
func (cl *Cluster) ReconcileFloors(ctx context.Context, now time.Time, keep func(schemas.ComponentID) bool) (controller.Reconciled, error) {
	scalers, ok, err := cl.source.Autoscalers(ctx)
	if err != nil {
		return controller.Reconciled{}, err
	}
	cached := cl.source.CachedPolicies()
	suspected := cl.unwanted(keep, func() *workloads.Policies { return cached })
	if ok && cached != nil && !cl.keeper.Due(scalers, now, suspected) {
		return controller.Reconciled{Next: bind.NextChange(scalers, now)}, nil
	}
	// If the local clock is ahead, valid floors would all expire at once.
	ahead, err := cl.client.Ahead(ctx)
	if err != nil {
		return controller.Reconciled{}, err
	}
	now = now.Add(-ahead)
	confirmed := cl.unwanted(keep, sync.OnceValue(func() *workloads.Policies {
		listed, _ := cl.source.ListPolicies(ctx) // without them, floors stay until they expire
		return listed
	}))
	done, err := cl.keeper.Reconcile(ctx, scalers, now, func(id schemas.ComponentID, ours bool) string {
		if cached != nil && suspected(id, ours) == "" { // only a release needs the newest policies
			return ""
		}
		return confirmed(id, ours)
	})
	t := controller.Reconciled{Replaced: done.Replaced, Restored: done.Restored, Contested: done.Contested, Untuned: done.Untuned, Moved: done.Moved}
	t.Checked = err != nil && ctx.Err() == nil
	if ok { // otherwise, there is no copy
		// A change of an autoscaler causes another turn.
		if next := bind.NextChange(scalers, now); !next.IsZero() {
			t.Next = next.Add(ahead)
		}
	}
	for _, back := range done.GivenBack {
		list := &t.Released
		if back.Expired {
			list = &t.Expired
		}
		*list = append(*list, back.Component)
	}
	return t, err
}

// SetLiveFloors implements [controller.Cluster].
func (cl *Cluster) SetLiveFloors(ctx context.Context, now time.Time, floors map[schemas.ComponentID]schemas.LiveFloor) (int, error) {
	scalers, _, err := cl.source.Autoscalers(ctx)
	if err != nil {
		return 0, err
	}
	return bind.SetLiveFloors(ctx, cl.quick, scalers, now, floors)
}

// unwanted returns a function with the reason why a component may no longer have a floor. If
// the policies are nil, or that of the component is not valid, a floor stays until it expires.
func (cl *Cluster) unwanted(keep func(schemas.ComponentID) bool, read func() *workloads.Policies) bind.GiveBack {
	cl.mu.Lock()
	set, recorded := cl.set, cl.recorded
	cl.mu.Unlock()
	return func(id schemas.ComponentID, ours bool) string {
		c := set.Find(id)
		// A workload without labels is found by its autoscaler, which may have been restored since the last look.
		unknown := c == nil && (recorded != nil && !recorded[id.String()] || set.Unread(id.Namespace) != nil)
		if c == nil && !keep(id) && !unknown {
			return floor.Facts{Gone: "the workload is gone"}.Reason()
		}
		facts := floor.Facts{Paused: cl.source.AllPaused()}
		if policies := read(); policies != nil {
			facts = policies.Resolve(cmp.Or(c, cluster.Undiscovered(id, cl.opts.Scope))).Facts(ours)
		}
		facts.Hindrance = "" // the last discovery may be a minute old, and the keeper sees conflicts itself
		facts.Distrusted = !keep(id) && !unknown
		return facts.Reason()
	}
}

// update is a status to write.
type update struct {
	policy *v1alpha1.ScalingPolicy
	status v1alpha1.ScalingPolicyStatus
	// important means that the state has changed, and not only its details.
	important bool
}

// Publish implements [controller.Cluster]. It also updates the policies of services without a
// component.
func (cl *Cluster) Publish(ctx context.Context, states []controller.State) (int, error) {
	cl.mu.Lock()
	set, names, ensured := cl.set, cl.names, cl.ensured
	cl.mu.Unlock()
	if set == nil {
		return 0, nil
	}
	all, policies := set.All, set.Effective
	of := map[cluster.ServiceKey][]controller.State{}
	for _, s := range states {
		key := cluster.ServiceKey{Namespace: s.ID.Namespace, Service: s.ID.Service}
		of[key] = append(of[key], s)
	}
	var updates []update
	now := cl.opts.Clock.Now()
	for key, p := range policies {
		if p.UID == "" {
			continue
		}
		if cause := set.Unread(p.Namespace); cause != nil {
			status := unreadable(p, cause, now)
			updates = append(updates, update{p, status, differs(&p.Status, &status)})
			continue
		}
		status := Status(p, of[key], now)
		inheritMode(&status, p)
		cl.addVerdicts(&status, p)
		status.Names = names[key]
		updates = append(updates, update{p, status, differs(&p.Status, &status)})
	}
	for _, p := range all {
		if key := (cluster.ServiceKey{Namespace: p.Namespace, Service: p.Spec.Service}); policies[key].Name != p.Name {
			status := overridden(p, policies[key], now)
			status.Names = names[key]
			updates = append(updates, update{p, status, differs(&p.Status, &status)})
		}
	}
	written, err := cl.write(ctx, set, updates)
	return written, errors.Join(ensured, err)
}

// PublishValidity writes whether each policy is valid, and leaves what its status says about floors.
func (cl *Cluster) PublishValidity(ctx context.Context) (int, error) {
	set := cl.discovered()
	if set == nil {
		return 0, nil
	}
	var updates []update
	for _, p := range set.All {
		if len(p.Status.Conditions) > 0 { // nobody waits for a policy without a status
			updates = append(updates, update{p, validated(p, cl.opts.Clock.Now()), true})
		}
	}
	return cl.write(ctx, set, updates)
}

// write writes the most urgent statuses, and returns the number of policies that it has changed.
func (cl *Cluster) write(ctx context.Context, set *workloads.Set, updates []update) (int, error) {
	slices.SortFunc(updates, func(a, b update) int {
		return cmp.Or(-compareBool(a.important, b.important), forecastOf(a.policy).Compare(forecastOf(b.policy)),
			cmp.Compare(a.policy.Namespace, b.policy.Namespace), cmp.Compare(a.policy.Name, b.policy.Name))
	})
	var errs []error
	written, failures := 0, map[string]int{}
	for _, u := range updates {
		if failures[u.policy.Namespace] >= maxErrors {
			continue
		}
		if written == cl.opts.Writes {
			if u.important { // it need not wait for the next minute
				cl.change()
			}
			break
		}
		yielded, err := cl.client.Yield(ctx, u.policy)
		if err != nil && !cluster.IsForbidden(err) { // Roles that were written for an earlier release lack the right
			errs = append(errs, err)
		}
		yielded = yielded && err == nil
		done, err := cl.client.UpdateStatus(ctx, u.policy, u.status)
		if done || yielded {
			written++
		}
		if err != nil {
			failures[u.policy.Namespace]++
		}
		if err != nil && set.Unread(u.policy.Namespace) == nil { // it may be deleted, with our Role
			errs = append(errs, err)
		}
		if ctx.Err() != nil || schemas.CodeOf(err) == schemas.CodeUnavailable && len(errs) >= maxErrors {
			break
		}
	}
	if err := errors.Join(errs...); err != nil {
		return written, fmt.Errorf("%d of %d policies written: %w", written, len(updates), err)
	}
	return written, nil
}

// maxErrors is the number of failed writes after which Publish gives up on a namespace, or on a server that is down.
const maxErrors = 5

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// differs reports whether two statuses differ in more than details.
func differs(a, b *v1alpha1.ScalingPolicyStatus) bool {
	if a.ObservedGeneration != b.ObservedGeneration || a.Mode != b.Mode || a.Note != b.Note || a.Summary != b.Summary || len(a.Components) != len(b.Components) || len(a.Conditions) != len(b.Conditions) {
		return true
	}
	for i := range a.Conditions {
		if a.Conditions[i].Status != b.Conditions[i].Status || a.Conditions[i].Reason != b.Conditions[i].Reason || a.Conditions[i].ObservedGeneration != b.Conditions[i].ObservedGeneration {
			return true
		}
	}
	for i := range a.Components {
		if x, y := &a.Components[i], &b.Components[i]; x.Name != y.Name || x.Mode != y.Mode || x.Applied != y.Applied || x.Reason != y.Reason ||
			x.LiveMessage+y.LiveMessage == "" && !ptr.Equal(x.Floor, y.Floor) { // live floors of mode Shadow must not crowd out the rest
			return true
		}
	}
	return false
}

// forecastOf returns the time of the last forecast in the status of a policy, or the zero time.
func forecastOf(p *v1alpha1.ScalingPolicy) time.Time {
	return ptr.Deref(p.Status.LastForecast, metav1.Time{}).Time
}
