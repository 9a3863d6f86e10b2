package cluster

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file finds and names components.
//
// A component is a workload that has an autoscaler, or whose labels name a service and a
// component ([Preset]). The workload of a pod is found through owner references: it is the
// owner that an autoscaler names or, without one, the topmost owner with a scale subresource.
// The labels are those of the pod template. If they name nothing, those of the pods count.
// The workloads of self-scaling itself are no components.
//
// A component has the name in its labels. If several workloads of a namespace have the same
// labels, and run or have an autoscaler, only one of them gets that name: the oldest one with
// an autoscaler or, without autoscalers, the oldest one. A canary therefore does not take the
// name of the workload beside it. The others get the name of the workload, as does a workload
// without such labels. Their service is the one in the labels or, without such a label, again
// the name of the workload. A name that was given once stays with its workload, see given.go.

// found is a workload, or a group of pods without an owner.
type found struct {
	id      schemas.ComponentID
	ref     Ref    // without a kind if the pods have no owner
	message string // explains why it cannot be scaled; empty if it can
	err     error  // the reason for which the workload is unknown
	pods    []*Pod
	service string // the service in the labels, if they name no component
	// template means that the name comes from the labels of a pod template.
	template bool
	instance string // the value of labelInstance

	stated   schemas.Policy // see [workloads.stated]
	triggers triggers
}

// sizing returns the pod whose requests and limits stand for those of the next pods, or nil if there
// are no pods. That is the newest pod, unless it may be larger only for its start: a startup boost
// raises the request of a new pod until it is Ready, or for a short time longer. A pod is known to
// have no boost if it requests what the template does, or if it is warm.
func (w *workloads) sizing(f *found) *Pod {
	template := w.known[f.ref.key()]
	now := time.Now() // the times of conditions are those of the cluster
	trust := func(p *Pod) int {
		switch {
		case template != nil && maps.Equal(p.Requests, template.requests), p.Ready && now.Sub(p.ReadySince) >= schemas.WarmAfter:
			return 2
		case p.Ready:
			return 1
		}
		return 0
	}
	if len(f.pods) == 0 {
		return nil
	}
	return slices.MaxFunc(f.pods, func(a, b *Pod) int {
		return cmp.Or(cmp.Compare(trust(a), trust(b)), a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
	})
}

// find returns the components of a scope, sorted.
func (w *workloads) find(ctx context.Context, scope Scope) ([]*found, error) {
	if err := w.list(ctx, scope.Namespaces); err != nil {
		return nil, err
	}
	type key struct {
		ref Ref
		id  schemas.ComponentID // of pods without an owner
	}
	all := map[key]*found{}
	join := func(namespace string, owner *metav1.OwnerReference, id schemas.ComponentID) *found {
		f := &found{}
		f.ref, f.message, f.err = w.above(ctx, namespace, owner)
		k := key{ref: f.ref}
		if f.ref.Kind == "" {
			k.id = id
		}
		if all[k] == nil {
			all[k] = f
		}
		return all[k]
	}
	presets := scope.presets()
	listed := slices.SortedFunc(maps.Values(w.known), func(a, b *workload) int { return a.ref.compare(b.ref) })
	addWorkload := func(l *workload) {
		owner := &metav1.OwnerReference{APIVersion: l.ref.APIVersion, Kind: l.ref.Kind, Name: l.ref.Name}
		if id, ok := match(presets, l.ref.Namespace, l.template); !isOurs(l.template) && (ok || w.autoscaled(l.ref.Namespace, owner)) {
			f := join(l.ref.Namespace, owner, id)
			f.name(id, service(presets, l.template))
			f.instance = max(f.instance, l.template[labelInstance])
			f.template = f.template || ok
		}
	}
	for _, l := range listed {
		if !scope.leavesAlone(l.ref.Namespace) {
			addWorkload(l)
		}
	}
	pods, err := w.pods(ctx, scope)
	if err != nil {
		return nil, err
	}
	for _, p := range pods {
		f := join(p.Namespace, p.Owner, p.Component)
		f.pods = append(f.pods, p)
		if !f.template {
			f.name(p.Component, service(presets, p.Labels))
			f.instance = max(f.instance, p.Labels[labelInstance])
		}
	}
	running := map[Ref]bool{}
	for k := range all {
		running[k.ref.key()] = true
	}
	for _, l := range w.asleep(ctx, scope, running) {
		addWorkload(l)
	}
	if ctx.Err() != nil { // the error is not one of a component
		return nil, Error("look up workloads", context.Cause(ctx))
	}
	maps.DeleteFunc(all, func(k key, _ *found) bool { return w.scalers.unread[k.ref.Namespace] != nil })
	names, policies, err := w.givenNames(ctx, scope)
	if err != nil {
		return nil, err
	}
	out := w.tellApart(ctx, names, slices.SortedFunc(maps.Values(all), func(a, b *found) int {
		return cmp.Or(a.ref.compare(b.ref), a.id.Compare(b.id))
	}))
	for _, f := range out {
		f.stated = w.stated(ctx, f, policies, scope)
		f.triggers = w.scalers.triggers(f.ref, f.stated.MetricKind)
		for _, p := range f.pods {
			p.Component = f.id
		}
	}
	return out, nil
}

// name adds the names in the labels of a pod or a template. The first name in alphabetical
// order counts, so the result does not depend on the order of the calls.
func (f *found) name(id schemas.ComponentID, service string) {
	if id != (schemas.ComponentID{}) && (f.id == (schemas.ComponentID{}) || id.Compare(f.id) < 0) {
		f.id = id
	}
	if service != "" && (f.service == "" || service < f.service) {
		f.service = service
	}
}

// isOurs reports whether labels are those of self-scaling's own pods.
func isOurs(labels map[string]string) bool {
	return labels["app.kubernetes.io/part-of"] == FieldManager
}

// autoscaled reports whether an owner, or a listed owner above it, has an autoscaler. It
// makes no request.
func (w *workloads) autoscaled(namespace string, owner *metav1.OwnerReference) bool {
	if owner == nil {
		return false
	}
	ref := &Ref{namespace, owner.APIVersion, owner.Kind, owner.Name}
	for depth := 0; ref != nil && depth < maxDepth; depth++ {
		if w.scalers.scales(*ref) {
			return true
		}
		p := w.parents[*ref]
		if p == nil {
			return false
		}
		ref = p.ref
	}
	return false
}

// tellApart gives every component a unique name.
func (w *workloads) tellApart(ctx context.Context, names given, all []*found) []*found {
	same := map[schemas.ComponentID][]*found{}
	var out, unnamed []*found
	for _, f := range all {
		if f.id != (schemas.ComponentID{}) {
			same[f.id] = append(same[f.id], f)
		} else if f.ref.Kind != "" {
			unnamed = append(unnamed, f)
		}
	}
	taken := map[schemas.ComponentID]bool{}
	for id, list := range same {
		if len(list) > 1 {
			list = w.active(ctx, list)
		}
		var first *found
		if heirs := names.heirs(id, list, all); len(heirs) > 0 {
			first, taken[id] = slices.MinFunc(heirs, w.precede), true
			out = append(out, first)
		}
		unnamed = append(unnamed, slices.DeleteFunc(slices.Clone(list), func(f *found) bool { return f == first })...)
	}
	slices.SortFunc(unnamed, func(a, b *found) int { return a.ref.compare(b.ref) })
	for _, f := range unnamed {
		id := schemas.ComponentID{Namespace: f.ref.Namespace, Service: short(cmp.Or(f.id.Service, f.service, f.ref.Name)), Component: short(f.ref.Name)}
		id.Component = cmp.Or(names.own(f.ref, id.Service), id.Component)
		for taken[id] || names.reserved(id, f.ref, all) {
			id.Component = short(id.Component + "-" + strings.ToLower(f.ref.Kind))
		}
		if id.Validate() == nil {
			f.id, taken[id] = id, true
			out = append(out, f)
		}
	}
	slices.SortFunc(out, func(a, b *found) int { return a.id.Compare(b.id) })
	return out
}

// precede sorts workloads with the same labels: first those with an autoscaler, then by age.
func (w *workloads) precede(a, b *found) int {
	order := func(f *found) (scaled int, created time.Time) {
		if !w.scalers.scales(f.ref) {
			scaled = 1
		}
		if l := w.known[f.ref.key()]; l != nil {
			created = l.created
		}
		return scaled, created
	}
	scaledA, createdA := order(a)
	scaledB, createdB := order(b)
	return cmp.Or(cmp.Compare(scaledA, scaledB), createdA.Compare(createdB), a.ref.compare(b.ref))
}

// active returns the workloads that have an autoscaler, or that run and can be scaled. If
// there are none, it returns all workloads as one component with a message that explains the
// problem.
func (w *workloads) active(ctx context.Context, all []*found) []*found {
	var out []*found
	for _, f := range all {
		active := w.scalers.scales(f.ref)
		if !active && f.message == "" && f.err == nil {
			l, err := w.get(ctx, f.ref)
			active = err == nil && l != nil && len(f.pods)+int(l.replicas) > 0
		}
		if active {
			out = append(out, f)
		}
	}
	if len(out) > 0 {
		return out
	}
	one := *all[0]
	one.message = fmt.Sprintf("its labels are on the pods of %d workloads, such as %s and %s", len(all), describe(all[0].ref), describe(all[1].ref))
	for _, f := range all[1:] {
		one.err = cmp.Or(one.err, f.err)
		one.pods = append(one.pods, f.pods...)
	}
	return []*found{&one}
}

func describe(r Ref) string {
	if r.Kind == "" {
		return "pods without an owner"
	}
	return r.String()
}

// short shortens a name to the longest one that a component may have, with a hash at its end.
func short(name string) string {
	const most = 63
	if len(name) <= most {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return strings.TrimRight(name[:most-9], "-.") + "-" + hex.EncodeToString(sum[:4])
}

// Names finds the component of a pod by the pod's owner.
type Names struct {
	components map[Ref]schemas.ComponentID // by a reference without a version
	parents    map[Ref]*parent
	oldest     *Pod
	// Metrics are the metrics that the autoscalers of components scale on. See
	// [Autoscalers.Metric].
	Metrics map[schemas.ComponentID]*Metrics
	// Workloads are those of the components.
	Workloads map[schemas.ComponentID]Named
}

// Names returns the names of the components of a scope.
func (c *Client) Names(ctx context.Context, scope Scope) (*Names, error) {
	scalers, err := c.Autoscalers(ctx, scope.Namespaces...)
	if err != nil {
		return nil, err
	}
	w := newWorkloads(c, scalers)
	all, err := w.find(ctx, scope)
	if err != nil {
		return nil, err
	}
	out := &Names{components: map[Ref]schemas.ComponentID{}, parents: map[Ref]*parent{}, Metrics: map[schemas.ComponentID]*Metrics{}, Workloads: map[schemas.ComponentID]Named{}}
	for _, f := range all {
		if f.ref.Kind == "" {
			continue
		}
		out.components[f.ref.plain()], out.Workloads[f.id] = f.id, w.named(f)
		if m := f.triggers.metrics(); m != nil {
			out.Metrics[f.id] = m
		}
		for _, p := range f.pods {
			if p.Ready && (out.oldest == nil || p.Created.Before(out.oldest.Created)) {
				out.oldest = p
			}
		}
	}
	for ref, p := range w.parents {
		out.parents[ref.plain()] = p
	}
	return out, nil
}

// Component returns the component of the pods that an owner has.
func (n *Names) Component(namespace, kind, name string) (schemas.ComponentID, bool) {
	ref := &Ref{Namespace: namespace, Kind: kind, Name: name}
	for depth := 0; ref != nil && ref.Kind != "" && depth < maxDepth; depth++ {
		if id, ok := n.components[ref.plain()]; ok {
			return id, true
		}
		p := n.parents[ref.plain()]
		if p == nil {
			break
		}
		ref = p.ref
	}
	return schemas.ComponentID{}, false
}

// Running returns a Ready pod of a component that was created before a time, or nil.
func (n *Names) Running(before time.Time) *Pod {
	if n.oldest == nil || !n.oldest.Created.Before(before) {
		return nil
	}
	return n.oldest
}
