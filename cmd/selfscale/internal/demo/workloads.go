package demo

import (
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/recorded"
	"github.com/self-scaling/self-scaling/schemas"
)

// ReplayStart and ReplayEnd limit the days of the workloads that are replayed. The data before them is history.
var ReplayStart, ReplayEnd = recorded.ReplayStart, recorded.ReplayEnd

// Workloads returns the workloads, whose load ends with [ReplayEnd].
func Workloads() ([]sim.Workload, error) { return recorded.Workloads() }

// realPods gives a workload pods like those of a Java service: a fixed heap, an expensive start, a
// CPU limit, and now and then a wait for a node.
func realPods(w *sim.Workload) {
	const memory = 512 << 20
	w.Requests[schemas.Memory], w.CPULimit = memory, 4*recorded.Request
	w.Pods = sim.Pods{
		Memory: schemas.PodMemory{Own: .85 * memory}, Idle: .02, Starting: 2, WarmUp: .3, WarmUpFor: 2 * time.Minute,
		NodeShare: .05, NodeWait: 2 * time.Minute,
	}
}

// Catalog has the policies and workloads of the simulated cluster.
type Catalog struct{ Cluster *sim.Cluster }

// Policy returns the default policy with the bounds and the target of the
// workload's own autoscaler.
func (c Catalog) Policy(id schemas.ComponentID) schemas.Policy {
	p := schemas.DefaultPolicy()
	w := c.Cluster.Workload(id)
	if w == nil {
		p.Mode = schemas.Off
		return p
	}
	p.Mode = schemas.Auto
	p.MinReplicas, p.MaxReplicas = w.MinReplicas, w.MaxReplicas
	p.Adopt("HorizontalPodAutoscaler/"+c.Target(id).Name, w.Utilization)
	_, setup := c.Cluster.Measured(id, 0)
	p.LeadTime = time.Duration(setup.StartUp)
	p.ScaleUp = replay.ScaleUpLimit(w.Behavior)
	w.State(&p)
	if w.Objective != nil {
		p.SLO = w.Objective.Query
	}
	p.LimitCPU(w.CPULimit, w.Requests[schemas.CPU])
	return p
}

// Target returns the workload.
func (c Catalog) Target(id schemas.ComponentID) *framework.Target { return c.Cluster.Target(id) }
