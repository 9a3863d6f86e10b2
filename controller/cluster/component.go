package cluster

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Component is a component in the cluster.
type Component struct {
	ID schemas.ComponentID
	// Target is never nil. It has the Conflict of Owner.
	Target *framework.Target
	// Unknown means that the workload cannot be looked up now. Target has the
	// reason. The component may still have a floor.
	Unknown bool
	// TargetUID is the UID of the workload, for owner references. It is empty
	// if it is unknown.
	TargetUID string
	// Replicas is the number in the spec of the workload.
	Replicas int32
	// Ready is the number of its pods that are Ready.
	Ready int32
	// Requests are the requests of the newest pod that has no startup boost or,
	// without pods, of the pod template. See [PodRequests].
	Requests schemas.Requests
	// Limits are the limits of the same pod.
	Limits schemas.Requests
	// Extended is what else that pod requests, such as GPUs.
	Extended map[corev1.ResourceName]float64
	// LeadTime is measured on the number of pods in Starts. It is 0 if there
	// are none. See [LeadTime].
	LeadTime time.Duration
	Starts   int
	Owner    Owner
	// NotForecast explains which metrics of the autoscaler are not forecast,
	// and why.
	NotForecast []string
	// Queue names the one of them that measures a queue, if any does.
	Queue string
	// ReadOnly is that of the client that has found it.
	ReadOnly bool
	// Instance is the workload's label app.kubernetes.io/instance.
	Instance string
	// WorkloadLabels are the labels of the workload itself, see [Component.Labels]. LabelsUnknown means that they
	// cannot be looked up now.
	WorkloadLabels map[string]string
	LabelsUnknown  bool
	// Defaults are the entries of [Scope.Defaults] for its namespace.
	Defaults defaults.List

	// OneByOne means that it is a StatefulSet with the policy OrderedReady, which creates a pod only when the one
	// before is Ready. So n further pods take n times LeadTime.
	OneByOne bool
	// ReplicaFailure is the message of the workload's condition of that name: why the API server refuses its pods,
	// such as for a quota or an admission rule. It is empty without that condition. A StatefulSet never has it: its
	// refused pods show only in that Target.CurrentReplicas stays below Replicas.
	ReplicaFailure string
	// Unscheduled are its Pending pods that have no node, with the scheduler's reason and message. Every new pod is
	// among them for a moment, so mind Since.
	Unscheduled WaitingPods
	// Failing are its pods that have a node, and a container that cannot start. The reason is that of the container,
	// such as ImagePullBackOff, CreateContainerConfigError or CrashLoopBackOff.
	Failing WaitingPods
	// Starting are its other Pending pods. They pull images, mount volumes or run init containers, and report no
	// error. Only a wait far beyond LeadTime shows that one is stuck.
	Starting WaitingPods

	podLabels    []map[string]string // of its template and of one pod, as far as they are known
	footprint    *footprint          // of the pod or template that Requests are from
	keptClaims   []claim             // of a StatefulSet, whose pods are numbered from firstOrdinal
	firstOrdinal int32
}

// Ref returns the reference to the workload.
func (c *Component) Ref() Ref {
	return Ref{c.ID.Namespace, c.Target.APIVersion, c.Target.Kind, c.Target.Name}
}

// Unscaled explains why a component in mode Auto cannot have a floor, because it has no
// autoscaler. It returns "" if the component can have one.
func (c *Component) Unscaled(p *schemas.Policy) string {
	if p.Mode != schemas.Auto || p.CreateHPA || len(c.Owner.Users) > 0 {
		return ""
	}
	return fmt.Sprintf("%s has no autoscaler: create a HorizontalPodAutoscaler for it, or set createHPA in the %s to let self-scaling create one", c.Ref(), v1alpha1.Kind)
}

// BasePolicy returns the policy without the operator's settings. It is the default
// policy with the bounds and the target utilization of the user's own autoscaler, and
// with the measured lead time. An autoscaler that self-scaling created has its target
// from the policy, and is therefore not read.
func (c *Component) BasePolicy() schemas.Policy {
	p := schemas.DefaultPolicy()
	p.LimitCPU(c.Limits[schemas.CPU], c.Requests[schemas.CPU])
	p.Queue = c.Queue
	if c.LeadTime > 0 {
		p.LeadTime = c.LeadTime
	}
	if a := cmp.Or(c.Owner.User, c.Owner.Ours); a != nil {
		p.ScaleUp = a.ScaleUpLimit()
	}
	if c.Owner.Ours != nil {
		// The first release created autoscalers without being asked, and only it wrote this annotation.
		_, p.CreateHPA = c.Owner.Ours.Object.GetAnnotations()["self-scaling.github.io/user-replicas"]
	}
	if c.Owner.User != nil {
		b := c.Owner.User.Bounds()
		p.MinReplicas = b.Min
		p.MaxReplicas = max(1, b.Min, b.Max)
		p.Adopt(c.Owner.User.String(), c.Owner.User.Utilization(c.Requests))
	}
	return p
}

// Components returns the components of the scope, sorted. If a component is not valid,
// its Target has the reason. The file find.go describes how components are found and
// named.
func (c *Client) Components(ctx context.Context, scope Scope) ([]*Component, error) {
	scalers, err := c.Autoscalers(ctx, scope.Namespaces...)
	if err != nil {
		return nil, err
	}
	all, err := c.ComponentsUnder(ctx, scope, scalers)
	for _, name := range scope.Namespaces {
		err = cmp.Or(err, scalers.unread[name])
	}
	return all, err
}

// ComponentsUnder is [Client.Components] for callers that have already listed the
// autoscalers. One of several namespaces that refuses is no error, see [Autoscalers.Unread].
func (c *Client) ComponentsUnder(ctx context.Context, scope Scope, scalers *Autoscalers) ([]*Component, error) {
	defer c.takeTurn(ctx)()
	w := newWorkloads(c, scalers)
	all, err := w.find(ctx, scope)
	if err != nil {
		return nil, err
	}
	out := make([]*Component, 0, len(all))
	for _, f := range all {
		component := w.component(ctx, f)
		component.ReadOnly = c.ReadOnly
		component.Owner = scalers.Owner(component.Ref(), component.Requests)
		component.Defaults = scope.Defaults.In(f.id.Namespace)
		component.NotForecast, component.Queue = f.triggers.left(), f.triggers.queue()
		component.Target.NoAutoscaler = len(component.Owner.Users) == 0
		if user := component.Owner.User; user != nil {
			component.Target.MaxReplicas = user.Bounds().Max
		}
		if component.Owner.Conflict == "" && !component.Unknown {
			component.Owner.Conflict = w.overlap(ctx, component, f.pods)
		}
		if ctx.Err() != nil { // the error is not one of the component
			return nil, Error("look up workloads", context.Cause(ctx))
		}
		component.Target.Conflict = component.Owner.Conflict
		w.crowd(component, f)
		out = append(out, component)
	}
	return out, nil
}

func (w *workloads) component(ctx context.Context, f *found) *Component {
	out := &Component{ID: f.id, Instance: f.instance, Requests: schemas.Requests{}, Target: &framework.Target{
		APIVersion: f.ref.APIVersion, Kind: f.ref.Kind, Name: f.ref.Name, CurrentReplicas: int32(len(f.pods)), Message: f.message,
	}}
	for _, p := range f.pods {
		if p.Ready {
			out.Ready++
		}
		out.countWait(p.wait)
	}
	out.Target.RollingOut = rollingOut(f.pods)
	if len(f.pods) > 0 {
		out.podLabels = append(out.podLabels, f.pods[0].Labels)
	}
	sizing, leads := w.sizing(f), f.leads()
	out.LeadTime, out.Starts = LeadTime(leads), len(leads)
	if sizing != nil {
		out.setSize(sizing.Requests, sizing.Limits, sizing.footprint)
	}
	if f.err != nil {
		out.unknown(f.err)
	}
	if out.Target.Message != "" {
		return out
	}
	l, err := w.get(ctx, f.ref)
	if err != nil {
		out.unknown(err)
		return out
	}
	if l == nil {
		out.Target.Message = fmt.Sprintf("the scale of %s cannot be read", f.ref)
		return out
	}
	out.Target.Scalable, out.TargetUID, out.Replicas = true, l.uid, l.replicas
	out.WorkloadLabels, out.LabelsUnknown = l.labels, l.labelsUnknown
	if sizing == nil && l.requests != nil {
		out.setSize(l.requests, l.limits, l.footprint)
	}
	if l.template != nil {
		out.podLabels = append(out.podLabels, l.template)
	}
	out.OneByOne = l.oneByOne
	out.keptClaims = l.keptClaims
	out.firstOrdinal = l.firstOrdinal
	out.ReplicaFailure = w.replicaFailure(ctx, l, len(f.pods))
	return out
}

func (c *Component) setSize(requests, limits schemas.Requests, pod *footprint) {
	c.Requests = requests
	c.Limits = limits
	c.Extended = pod.extended()
	c.footprint = pod
}

func (c *Component) unknown(err error) {
	c.LabelsUnknown = true
	c.Unknown, c.Target.Message = true, "its workload cannot be looked up now: "+err.Error()
}

// overlap names the autoscaler of another workload that also selects the component's
// pods. The autoscaler of Kubernetes then works for neither workload
// (AmbiguousSelector), so a new autoscaler would break the existing one.
func (w *workloads) overlap(ctx context.Context, c *Component, pods []*Pod) string {
	in := w.selecting(ctx, c.ID.Namespace)
	own := c.Ref().key()
	var first *selecting
	var selected *Pod
	for _, p := range pods {
		in.each(p.Labels, func(x *selecting) {
			if (first == nil || x.order < first.order) && x.target.key() != own && x.selector.Matches(labels.Set(p.Labels)) {
				first, selected = x, p
			}
		})
	}
	if first == nil {
		return ""
	}
	return fmt.Sprintf("%s of %s selects pod %s too", first.autoscaler, first.target, selected.Name)
}

// selecting is a HorizontalPodAutoscaler with the selector of its workload.
type selecting struct {
	order      int
	autoscaler *Autoscaler
	target     Ref
	selector   labels.Selector
}

// selectors are the selectors of one namespace. An index by a required label makes the
// match of every pod fast.
type selectors struct {
	byLabel map[string][]*selecting // by "key=value"
	others  []*selecting
}

// each calls visit for the selectors that may match labels.
func (s *selectors) each(set map[string]string, visit func(*selecting)) {
	for k, v := range set {
		for _, x := range s.byLabel[k+"="+v] {
			visit(x)
		}
	}
	for _, x := range s.others {
		visit(x)
	}
}

func (w *workloads) selecting(ctx context.Context, namespace string) *selectors {
	if out := w.selectors[namespace]; out != nil {
		return out
	}
	out := &selectors{byLabel: map[string][]*selecting{}}
	for i, a := range w.scalers.inNamespace(namespace) {
		if a.Resource != HPAResource {
			continue
		}
		target := a.Target()
		// The autoscaler of Kubernetes does not work for such a workload
		// either.
		l, err := w.get(ctx, target)
		if err != nil || l == nil || l.selector == nil {
			continue
		}
		x := &selecting{i, a, target, l.selector}
		if label, ok := asksFor(l.selector); ok {
			out.byLabel[label] = append(out.byLabel[label], x)
		} else {
			out.others = append(out.others, x)
		}
	}
	w.selectors[namespace] = out
	return out
}

// asksFor returns a label that a selector requires, as "key=value".
func asksFor(s labels.Selector) (string, bool) {
	requirements, _ := s.Requirements()
	for _, r := range requirements {
		if values := r.ValuesUnsorted(); len(values) == 1 && (r.Operator() == selection.In || r.Operator() == selection.Equals || r.Operator() == selection.DoubleEquals) {
			return r.Key() + "=" + values[0], true
		}
	}
	return "", false
}

func (s *Autoscalers) inNamespace(ns string) []*Autoscaler {
	if s.byNamespace == nil {
		s.byNamespace = map[string][]*Autoscaler{}
		for _, a := range s.All() {
			s.byNamespace[a.Object.GetNamespace()] = append(s.byNamespace[a.Object.GetNamespace()], a)
		}
	}
	return s.byNamespace[ns]
}
