// Package clusterstate implements [controller.Cluster] for Kubernetes. The control loop uses
// it to read components and policies, to correct the floors and to write the status of each
// policy. [Events] reports changes as Events of Kubernetes.
package clusterstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/watch"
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
	cache  *watch.Cache
	quick  *cluster.Client // with the limit bind.QPS
	keeper *bind.Keeper
	paused atomic.Bool // the whole installation
	// changed has room for one signal. More are not needed, because the receiver
	// checks everything.
	changed chan struct{}

	mu       sync.Mutex
	listing  listing
	all      []*v1alpha1.ScalingPolicy // also those without an effect
	names    map[cluster.ServiceKey][]v1alpha1.GivenName
	policies cluster.Policies
	found    map[schemas.ComponentID]*cluster.Component
	// recorded are the components that the autoscalers named when found was made.
	recorded   map[string]bool
	ensured    error // why a service has no policy
	promotions promotions
	// unreadable are the policies that are already in the log, by namespace and name.
	unreadable map[string]bool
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
	cl.cache = watch.New(client, watch.Options{Namespaces: opts.Scope.Namespaces, Changed: cl.change, Clock: opts.Clock, Log: opts.Log})
	cl.quick = client
	if quick, err := client.WithLimit(bind.QPS); err == nil { // the same configuration has worked before
		cl.quick = quick
	}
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
func (cl *Cluster) Run(ctx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { cl.followPause(ctx) })
	cl.cache.Run(ctx)
	all.Wait()
}

// look returns the policies and autoscalers, and whether they come from the copy.
func (cl *Cluster) look(ctx context.Context) (w wishes, scalers *cluster.Autoscalers, copied bool, err error) {
	w, known := cl.copiedWishes()
	scalers, ok := cl.cache.Autoscalers()
	if known && ok {
		return w, scalers, true, nil
	}
	if w = cl.listedWishes(ctx); w.err != nil {
		return w, nil, false, w.err
	}
	scalers, err = cl.client.SharedAutoscalers(ctx, cl.opts.Scope.Namespaces...)
	return w, scalers, false, err
}

// Discover implements [controller.Cluster]. If a policy cannot be created, the next Publish
// returns the error, because the components are still valid.
func (cl *Cluster) Discover(ctx context.Context) ([]controller.Component, error) {
	// The policies are read before the components. A policy that is created in between
	// then belongs to a known component.
	w, scalers, copied, err := cl.look(ctx)
	if err != nil {
		return nil, err
	}
	scalers.UseNames(w.all)
	found, err := cl.components(ctx, scalers, copied)
	if err != nil {
		return nil, err
	}
	blocked := func(c *cluster.Component) error { return w.blocked(c.ID) }
	lacks := func(c *cluster.Component) bool { return w.policies[serviceOf(c.ID)] == nil && blocked(c) == nil }
	if copied && slices.ContainsFunc(found, lacks) {
		// The policies may exist, although the copy does not have them yet.
		if w = cl.listedWishes(ctx); w.err != nil {
			return nil, w.err
		}
	}
	cl.warn(w.unreadable)
	policies := w.policies
	without := slices.DeleteFunc(slices.Clone(found), func(c *cluster.Component) bool { return !lacks(c) })
	_, ensured := cl.client.EnsurePolicies(ctx, policies, without)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	cl.findTrials(found, policies)
	cl.mu.Lock()
	cl.recorded = map[string]bool{}
	for _, a := range scalers.All() {
		cl.recorded[a.Object.GetAnnotations()[cluster.AnnotationComponent]] = true
	}
	cl.all, cl.names = w.all, cluster.GivenNames(w.all, found)
	cl.policies, cl.ensured, cl.found = policies, ensured, make(map[schemas.ComponentID]*cluster.Component, len(found))
	for _, c := range found {
		cl.found[c.ID] = c
	}
	cl.mu.Unlock()
	out := make([]controller.Component, 0, len(found))
	for _, c := range found {
		out = append(out, component(c, policies, blocked(c)))
	}
	return out, nil
}

// warn logs each policy that cannot be read once.
func (cl *Cluster) warn(unreadable map[string]error) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	told := map[string]bool{}
	for name, err := range unreadable {
		if told[name] = true; !cl.unreadable[name] {
			cl.opts.Log.Warn("policy cannot be read", "policy", name, "error", err)
		}
	}
	cl.unreadable = told
}

// component converts a component for the control loop. Unreadable is the error of its policy.
func component(c *cluster.Component, policies cluster.Policies, unreadable error) controller.Component {
	out := controller.Component{ID: c.ID, Replicas: c.Replicas, Conflict: c.Owner.Conflict}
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
	own := policies[serviceOf(c.ID)]
	out.Withheld = policies.Withheld(c)
	switch policy, err := policies.Policy(c); {
	case policies.Paused(c.ID):
		out.Mode, out.Paused = schemas.Off, true
	case unreadable != nil:
		out.Problem = unreadable.Error()
	case err != nil:
		out.Problem = err.Error()
	case own != nil && own.UID == "":
		// Somebody created it at this moment. The next turn reads it.
		out.Problem = "its ScalingPolicy has only just been created"
	default:
		out.Mode, out.Unscaled, out.Settings = policy.Mode, c.Unscaled(&policy), settings(&policy)
		out.Defaults = policy.Defaults
		if c.Defaults.Matching(c.Labels()).HasCeiling() { // larger pods need more of it
			out.Settings += fmt.Sprint(" ", c.Requests[schemas.CPU])
		}
	}
	return out
}

// settings spells what people set in a policy or in the bounds of their autoscaler. What is measured or
// chosen by a replay is left out.
func settings(p *schemas.Policy) string {
	return fmt.Sprint(p.MinReplicas, p.MaxReplicas, p.CPUUtilization, p.Protection, p.Budget, p.Tuning, p.MaxTarget, p.MaxStep, p.Hold, p.CreateHPA, p.ScaleUp, p.Announced, p.Ignored)
}

func serviceOf(id schemas.ComponentID) cluster.ServiceKey {
	return cluster.ServiceKey{Namespace: id.Namespace, Service: id.Service}
}

// policyOf returns the namespace and name of the policy that self-scaling creates for a
// component.
func policyOf(id schemas.ComponentID) string {
	return id.Namespace + "/" + cluster.PolicyName(id.Service)
}

// ReconcileFloors implements [controller.Cluster].
func (cl *Cluster) ReconcileFloors(ctx context.Context, now time.Time, keep func(schemas.ComponentID) bool) (controller.Reconciled, error) {
	scalers, ok := cl.cache.Autoscalers()
	copied, known := cl.copiedWishes()
	if ok && known && !cl.keeper.Due(scalers, now, cl.unwanted(keep, func() wishes { return copied })) {
		return controller.Reconciled{Next: bind.NextChange(scalers, now)}, nil
	}
	// If the local clock is ahead, valid floors would all expire at once.
	ahead, err := cl.client.Ahead(ctx)
	if err != nil {
		return controller.Reconciled{}, err
	}
	now = now.Add(-ahead)
	if !ok {
		if scalers, err = cl.client.SharedAutoscalers(ctx, cl.opts.Scope.Namespaces...); err != nil {
			return controller.Reconciled{}, err
		}
	}
	suspected := cl.unwanted(keep, func() wishes { return copied })
	confirmed := cl.unwanted(keep, sync.OnceValue(func() wishes { return cl.listedWishes(ctx) }))
	done, err := cl.keeper.Reconcile(ctx, scalers, now, func(id schemas.ComponentID, ours bool) string {
		if known && suspected(id, ours) == "" { // only a release needs the newest policies
			return ""
		}
		return confirmed(id, ours)
	})
	t := controller.Reconciled{Replaced: done.Replaced, Restored: done.Restored, Contested: done.Contested, Untuned: done.Untuned, Moved: done.Moved}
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
	_, scalers, _, err := cl.look(ctx)
	if err != nil {
		return 0, err
	}
	return bind.SetLiveFloors(ctx, cl.quick, scalers, now, floors)
}

// wishes has the policies, or the error of reading them.
type wishes struct {
	policies   cluster.Policies
	unreadable map[string]error
	err        error
	all        []*v1alpha1.ScalingPolicy // also those without an effect
	paused     bool                      // the whole installation
}

func (cl *Cluster) wishesOf(all []*v1alpha1.ScalingPolicy, unreadable map[string]error, err error) wishes {
	w := wishes{cluster.NewPolicies(all), unreadable, err, all, cl.paused.Load()}
	if w.paused {
		w.policies.Pause()
	}
	return w
}

func (cl *Cluster) copiedWishes() (wishes, bool) {
	all, unreadable, ok := cl.cache.ListPolicies()
	return cl.wishesOf(all, unreadable, nil), ok
}

func (cl *Cluster) listedWishes(ctx context.Context) wishes {
	if paused, err := cl.quick.AllPaused(ctx); err == nil && cl.paused.Swap(paused) != paused { // followPause logs an error
		cl.change()
	}
	return cl.wishesOf(cl.quick.ListPolicies(ctx, cl.opts.Scope.Namespaces...))
}

// blocked returns the error of a component's policy, if that cannot be read.
func (w *wishes) blocked(id schemas.ComponentID) error {
	for _, err := range w.unreadable {
		var p *cluster.UnreadablePolicy
		if errors.As(err, &p) && p.Key == serviceOf(id) && w.policies[p.Key] == nil {
			return err
		}
	}
	return w.unreadable[policyOf(id)]
}

// unwanted returns a function with the reason why a component may no longer have a floor. If
// a policy cannot be read or is not valid, a floor stays until it expires.
func (cl *Cluster) unwanted(keep func(schemas.ComponentID) bool, read func() wishes) bind.GiveBack {
	cl.mu.Lock()
	found, recorded := cl.found, cl.recorded
	cl.mu.Unlock()
	return func(id schemas.ComponentID, ours bool) string {
		c := found[id]
		// A workload without labels is found by its autoscaler, which may have been restored since the last look.
		restored := c == nil && recorded != nil && !recorded[id.String()]
		if c == nil && !keep(id) && !restored {
			return floor.Facts{Gone: "the workload is gone"}.Reason()
		}
		if c == nil { // not discovered yet
			c, ours = cluster.Undiscovered(id, cl.opts.Scope), false // whether it may keep its autoscaler is unknown
		}
		w := read()
		facts := floor.Facts{Paused: w.paused || w.policies.Paused(id), Distrusted: !keep(id) && !restored}
		if policy, err := w.policies.Policy(c); cmp.Or(err, w.err, w.blocked(id)) == nil {
			facts.Mode, facts.UnwantedHPA = policy.Mode, ours && !policy.CreateHPA
		}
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
	all, names, policies, ensured := cl.all, cl.names, cl.policies, cl.ensured
	cl.mu.Unlock()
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
	slices.SortFunc(updates, func(a, b update) int {
		return cmp.Or(-compareBool(a.important, b.important), forecastOf(a.policy).Compare(forecastOf(b.policy)),
			cmp.Compare(a.policy.Namespace, b.policy.Namespace), cmp.Compare(a.policy.Name, b.policy.Name))
	})
	written, errs := 0, []error{ensured}
	for _, u := range updates {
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
			errs = append(errs, err)
		}
		if ctx.Err() != nil || len(errs) > maxErrors {
			break
		}
	}
	if err := errors.Join(errs...); err != nil {
		return written, fmt.Errorf("%d of %d policies written: %w", written, len(updates), err)
	}
	return written, nil
}

// maxErrors is the number of failed writes after which Publish stops.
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
