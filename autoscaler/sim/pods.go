package sim

import (
	"cmp"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Pods says how the pods of a workload really behave. No source of usage tells any of it. CPU is in
// shares of the request. The zero value is ideal pods: they use their part of the load and nothing
// else, and serve what they request.
type Pods struct {
	// Memory is what they use besides the workload's demand for memory.
	Memory schemas.PodMemory
	// Idle is the CPU of a Ready pod without load, and Starting that of one before it is Ready.
	Idle, Starting float64
	// WarmUp is the further CPU of a pod for WarmUpFor after Ready.
	WarmUp    float64
	WarmUpFor time.Duration
	// Capacity is the CPU above which its users suffer: 1 where it is 0.
	Capacity float64
	// Ceiling is the most CPU that its threads can use, 0 for any. Unlike a limit, it is in no manifest.
	Ceiling float64
	// NodeShare is the share of the scale-ups whose pods wait for a node, for NodeWait.
	NodeShare float64
	NodeWait  time.Duration
	// QueueLag is the age of the length of their queue when the autoscaler sees it. It is set once.
	QueueLag time.Duration
}

func (p *Pods) validate() error {
	least := min(p.Memory.Own, p.Memory.PerCore, p.Idle, p.Starting, p.WarmUp, p.Capacity, p.Ceiling, p.NodeShare, p.NodeWait.Seconds(), p.QueueLag.Seconds(), p.WarmUpFor.Seconds())
	if !(least >= 0) || p.Idle >= cmp.Or(p.Capacity, 1) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "pods must have no negative value, and idle below their capacity, but are %+v", *p)
	}
	return nil
}

// batch is pods that were created together. Its instants are those of package hpa.
type batch struct {
	pods             int32
	scheduled, ready time.Duration
	lead             time.Duration // from creation to Ready
	outdated         bool          // a rollout is replacing them
}

// most returns the cores that a pod cannot exceed.
func (w *Workload) most() float64 {
	return min(cmp.Or(w.CPULimit, math.Inf(1)), cmp.Or(w.Pods.Ceiling*w.Requests[schemas.CPU], math.Inf(1)))
}

// load returns the true demand for a resource, NaN where it is not known.
func (w *Workload) load(r schemas.Resource, at time.Time) float64 {
	trace, recorded := w.Demand[r]
	if r != schemas.Memory || w.Pods.Memory == (schemas.PodMemory{}) {
		return trace.At(at)
	}
	work := w.Pods.Memory.PerCore * w.load(schemas.CPU, at)
	if recorded {
		work += trace.At(at)
	}
	return work
}

// uses returns what a running pod uses at an instant, if each Ready one has a part of the load.
func (w *Workload) uses(r schemas.Resource, b *batch, at time.Duration, part float64) float64 {
	own := w.Pods.Idle
	if at < b.ready {
		part, own = 0, max(own, w.Pods.Starting)
	} else if at < b.ready+w.Pods.WarmUpFor {
		own += w.Pods.WarmUp
	}
	if r == schemas.Memory {
		return w.Pods.Memory.Own + part
	}
	return min(own*w.Requests[r]+part, w.most())
}

// serves returns the load that a Ready pod really takes. It is not above 0 if more pods are no remedy.
func (w *Workload) serves(r schemas.Resource) float64 {
	request := w.Requests[r]
	if r == schemas.Custom {
		return cmp.Or(w.Pods.Capacity, 1) * request
	}
	if r == schemas.Memory {
		return request - w.Pods.Memory.Own
	}
	return min(cmp.Or(w.Pods.Capacity, 1)*request, w.most()) - w.Pods.Idle*request
}
