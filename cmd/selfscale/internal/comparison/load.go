package comparison

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/schemas"
)

// Load describes the load of a workload that is not replayed by its CPU alone.
type Load struct {
	// Target and QueueTarget are the load and the length of the queue that the autoscaler wants for each pod.
	Target      float64 `json:"target,omitempty"`
	QueueTarget float64 `json:"queueTarget,omitempty"`
	// PerPod is what a pod is taken to serve, and SuggestedPerPod what it has served under a backlog.
	PerPod          float64 `json:"perPod"`
	SuggestedPerPod float64 `json:"suggestedPerPod,omitempty"`
	MaxWaitSeconds  float64 `json:"maxWaitSeconds,omitempty"`
}

// Policy returns the default policy with what is stated about the load.
func (w *Subject) Policy() schemas.Policy {
	p := schemas.DefaultPolicy()
	w.Stated.Overlay(&p)
	return p
}

// explained says why a workload cannot be replayed, with flags in place of the settings of a policy.
func (w *Subject) explained(err error) string {
	if w.WhyNoLoad != "" && w.Load == nil {
		return w.WhyNoLoad
	}
	return WithFlags.Replace(err.Error())
}

// WithFlags puts flags in place of the settings of a policy.
var WithFlags = strings.NewReplacer("loadPerPod", "--load-per-pod", "metricKind", "--metric-kind", "peakUtilization", "--peak-percent",
	"set load ", "set --load (in a file, a column load) ", "out load,", "out --load,")

// carry adds the load of a replayed workload to its row.
func (x *Workload) carry(d *savings.Workload) {
	const r = schemas.Custom
	w := x.of
	usage := replay.Usage{Load: d.Demand[r].Values, Backlog: widen(w.Backlog), Ready: widen(w.Ready), Pods: widen(w.Replicas)}
	x.Load = &Load{cmp.Or(w.Triggers, &schemas.Triggers{}).Target, d.QueueTarget, d.Serves(r), usage.SuggestPerPod(), d.MaxWait.Seconds()}
	x.Capacity = "a load of " + replicas.Quantity(r, x.Load.PerPod)
	if d.Capacity[r].From != schemas.FromPolicy {
		x.Capacity += ", judging by the target of its autoscaler (--load-per-pod states it)"
	}
	if v := x.Load.SuggestedPerPod; v > 0 {
		x.Capacity += fmt.Sprintf(" (under a backlog, it has served %s)", replicas.Quantity(r, v))
	}
	if d.QueueTarget > 0 {
		x.Capacity += ", and its trigger to count only the work that waits"
	}
	if d.MaxWait > 0 {
		x.Capacity += fmt.Sprintf("; a minute is bad if work waits for more than %s", d.MaxWait)
	}
}
