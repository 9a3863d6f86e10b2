package cluster

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas"
)

// Scope selects pods.
type Scope struct {
	// Presets are tried in order. The default is [Presets].
	Presets []Preset
	// Namespaces are the namespaces to read. The default is all except those of Kubernetes itself,
	// whose names begin with kube-.
	Namespaces []string
	// Defaults are the settings of components whose policies leave them open.
	Defaults defaults.List
}

// leavesAlone reports whether the scope excludes a namespace.
func (s *Scope) leavesAlone(namespace string) bool {
	return len(s.Namespaces) == 0 && strings.HasPrefix(namespace, "kube-")
}

func (s *Scope) presets() []Preset {
	if len(s.Presets) == 0 {
		return Presets()
	}
	return s.Presets
}

func (s *Scope) namespaces() []string {
	if len(s.Namespaces) == 0 {
		return []string{metav1.NamespaceAll}
	}
	return s.Namespaces
}

// Pod is a pod of a component.
type Pod struct {
	Component schemas.ComponentID
	Namespace string
	Name      string
	Created   time.Time
	Running   bool // otherwise it is Pending
	Ready     bool
	// ReadySince is the time at which a Ready pod has last become so.
	ReadySince time.Time
	// Requests and Limits are those of the pod, see [PodRequests].
	Requests, Limits schemas.Requests
	// Lead is the time from its creation to Ready, or 0 if it is unknown.
	Lead time.Duration
	// Labels and Owner identify the workload.
	Labels map[string]string
	Owner  *metav1.OwnerReference

	untilRunning time.Duration // the first part of Lead
	placement    placement
	footprint    *footprint
	wait         *wait // nil if it has started
	podLevel     bool  // it sets resources as a whole
}

// Scaled has the state of a component's workload and autoscaler.
type Scaled struct {
	// Asleep means that the workload is scaled to 0.
	Asleep bool
	// Requests are those of [Component].
	Requests schemas.Requests
	// Metric is the result of [Autoscalers.Metric], for the pods that serve: see [Average].
	Metric *schemas.Metric
	// Setup and Floor are the result of [Autoscalers.Setup].
	Setup *schemas.Setup
	Floor int32
}

// Pods returns the pods of all components, without those that have ended or are being
// deleted, and without those of jobs. It also returns all components that have pods or
// are scaled to 0.
func (c *Client) Pods(ctx context.Context, scope Scope) (pods []*Pod, components map[schemas.ComponentID]Scaled, err error) {
	defer c.takeTurn(ctx)()
	scalers, err := c.SharedAutoscalers(ctx, scope.Namespaces...)
	if err != nil {
		return nil, nil, err
	}
	w := newWorkloads(c, scalers)
	all, err := w.find(ctx, scope)
	components = map[schemas.ComponentID]Scaled{}
	for _, f := range all {
		pods = append(pods, f.pods...)
		var s Scaled
		if l := w.known[f.ref.key()]; len(f.pods) == 0 {
			if l == nil || l.replicas != 0 {
				continue // its usage is unknown
			}
			s.Asleep, s.Requests = true, l.requests
		}
		s.Metric = largest(f.triggers.servedBy(f.pods, time.Now()))
		sizing := w.sizing(f)
		if sizing != nil {
			s.Requests = sizing.Requests
		}
		s.Setup, s.Floor = scalers.setup(f.ref, s.Requests, f.leads(), f.triggers)
		if sizing != nil && s.Setup != nil {
			s.Setup.CPULimit = sizing.Limits[schemas.CPU]
		}
		components[f.id] = s
	}
	return pods, components, err
}

// pods returns the pods whose labels name a component, and those whose owner has an
// autoscaler. Only the former have a Component.
func (w *workloads) pods(ctx context.Context, scope Scope) ([]*Pod, error) {
	presets, now := scope.presets(), time.Now() // the times of conditions are those of the cluster
	var out []*Pod
	err := w.scalers.unread.Each(scope.Namespaces, func(ns string) error {
		before := len(out) // a restart removes only the pods of this namespace
		return pages(ctx, "pods", func() { out = out[:before] }, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
			opts.FieldSelector = "status.phase!=Succeeded,status.phase!=Failed"
			return each(ctx, w.client, Pods, ns, opts, "", func(p *corev1.Pod) {
				if scope.leavesAlone(p.Namespace) {
					return
				}
				if waits(p, now) {
					w.waiting = append(w.waiting, newPod(schemas.ComponentID{}, p))
				}
				id, ok := match(presets, p.Namespace, p.Labels)
				if !ok && !w.autoscaled(p.Namespace, metav1.GetControllerOfNoCopy(p)) || isOurs(p.Labels) ||
					ofJob(p) || p.DeletionTimestamp != nil || p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed {
					return
				}
				pod := newPod(id, p)
				pod.Lead = w.client.firstLeads.of(p.UID, pod.Lead, now)
				if len(out) > before { // a list is sorted by name
					pod.shareWith(out[len(out)-1])
				}
				out = append(out, pod)
			})
		})
	})
	return out, err
}

// ofJob reports whether a pod belongs to a job, such as those of self-scaling's
// pipelines. A job cannot be scaled, and its usage has no rhythm.
func ofJob(p *corev1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(p)
	if owner == nil {
		return p.Spec.RestartPolicy == corev1.RestartPolicyNever || p.Spec.RestartPolicy == corev1.RestartPolicyOnFailure
	}
	group, _, _ := strings.Cut(owner.APIVersion, "/")
	return group == "batch" && owner.Kind == "Job" || group == "argoproj.io" && owner.Kind == "Workflow"
}

func newPod(id schemas.ComponentID, p *corev1.Pod) *Pod {
	out := &Pod{
		Component: id, Namespace: p.Namespace, Name: p.Name, Created: p.CreationTimestamp.Time,
		Running:  p.Status.Phase == corev1.PodRunning,
		Requests: PodRequests(&p.Spec), Limits: PodLimits(&p.Spec), placement: placementOf(p), podLevel: p.Spec.Resources != nil,
		Labels: p.Labels, Owner: metav1.GetControllerOfNoCopy(p), untilRunning: untilRunning(p),
		footprint: footprintOf(&p.Spec).shared(), wait: waitOf(p),
	}
	if out.Owner != nil {
		owner := *out.Owner // a copy, so that the page can be freed
		out.Owner = &owner
	}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
			out.Ready, out.ReadySince, out.Lead = true, c.LastTransitionTime.Time, lead(p, readyAt(p, c.LastTransitionTime.Time))
		}
	}
	return out
}

// quantity returns cores or bytes. Cores are exact to the nanocore, the resolution of
// the kubelet.
func quantity(q *resource.Quantity, r schemas.Resource) float64 {
	if r == schemas.CPU {
		if n := q.ScaledValue(resource.Nano); n != math.MaxInt64 && n != math.MinInt64 {
			return float64(n) / 1e9
		}
	}
	return q.AsApproximateFloat64()
}

// Quantity returns a quantity in the base unit of its resource: cores or bytes.
func Quantity(q *resource.Quantity, r schemas.Resource) float64 { return quantity(q, r) }

// maxLead is the longest plausible start of a pod.
const maxLead = time.Hour

// lead returns the time from a pod's creation to Ready, the wait for a node included. It is 0
// for a pod that has restarted, because the status has only the last time at which it became
// Ready.
func lead(p *corev1.Pod, ready time.Time) time.Duration {
	d := ready.Sub(p.CreationTimestamp.Time)
	if d <= 0 || d > maxLead || slices.ContainsFunc(p.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool { return c.RestartCount > 0 }) {
		return 0
	}
	return d
}

// LeadQuantile is the quantile of the pods' lead times that counts. A rise needs its
// slowest pods, but one unusual pod must not decide.
const LeadQuantile = 0.9

// LeadTime returns the [LeadQuantile] of lead times by the nearest rank, or 0 if there
// are none. It sorts its argument.
func LeadTime(leads []time.Duration) time.Duration {
	if len(leads) == 0 {
		return 0
	}
	slices.Sort(leads)
	return leads[int(math.Ceil(LeadQuantile*float64(len(leads))))-1]
}

// turnWait limits the wait for another listing, so that one which hangs costs no reading of usage.
const turnWait = 15 * time.Second

// takeTurn waits until the client lists all pods for nobody else, and returns what ends the turn. Such a listing
// takes more memory than all that a controller keeps.
func (c *Client) takeTurn(ctx context.Context) (end func()) {
	if c.listing == nil {
		return func() {}
	}
	timer := time.NewTimer(turnWait)
	defer timer.Stop()
	select {
	case c.listing <- struct{}{}:
		return func() { <-c.listing }
	case <-timer.C:
	case <-ctx.Done():
	}
	return func() {}
}
