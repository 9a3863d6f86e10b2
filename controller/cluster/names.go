package cluster

import "github.com/self-scaling/self-scaling/schemas"

// NewNames returns the names of workloads that are already known. Their metrics are not.
func NewNames(workloads map[Ref]schemas.ComponentID) *Names {
	out := &Names{components: map[Ref]schemas.ComponentID{}, Workloads: map[schemas.ComponentID]Named{}}
	for ref, id := range workloads {
		out.components[ref.plain()] = id
		out.Workloads[id] = Named{Ref: ref}
	}
	return out
}

// Named is the workload of a component as it is now, for a source that reads its past.
type Named struct {
	Ref Ref
	// Setup is that of its autoscaler, or nil. HPA names the HorizontalPodAutoscaler.
	Setup *schemas.Setup
	HPA   string
	// Requests and CPULimit are those of a pod. PodLevel says that the pod sets them as a whole.
	Requests schemas.Requests
	CPULimit float64
	PodLevel bool
	// Container is the one whose usage counts, or "" for all.
	Container string
	// Stated has what its policy says about the load and the SLO. Queue names the metric of its queue, if it has one.
	Stated schemas.Policy
	Queue  string
}

// named describes a workload that was found.
func (w *workloads) named(f *found) Named {
	n := Named{Ref: f.ref, Stated: f.stated, Queue: f.triggers.queue()}
	if p := w.sizing(f); p != nil {
		n.Requests, n.CPULimit, n.PodLevel = p.Requests, p.Limits[schemas.CPU], p.podLevel
	} else if l := w.known[f.ref.key()]; l != nil {
		n.Requests = l.requests
	}
	if n.Setup, _ = w.scalers.setup(f.ref, n.Requests, f.leads(), f.triggers); n.Setup == nil {
		return n
	}
	n.Setup.CPULimit = n.CPULimit
	for _, a := range w.scalers.byTarget[f.ref.key()] {
		if a.Resource == HPAResource {
			n.HPA = a.Object.GetName()
		}
	}
	return n
}
