package report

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

// policy returns the default policy with what is stated about the load.
func (w *workload) policy() schemas.Policy {
	p := schemas.DefaultPolicy()
	w.Stated.Overlay(&p)
	return p
}

// queued reports whether the workload scales on a queue, and on no load.
func (w *workload) queued() bool {
	return w.Triggers != nil && w.Triggers.Queue > 0 && w.Triggers.Target == 0
}

// triggered sets the other metrics of the autoscaler, and its minReplicas. Only they can wake it from 0.
func (w *workload) triggered(s *schemas.Setup) {
	if w.Triggers, w.MinReplicas = s.Triggers, s.MinReplicas; s.Triggers == nil {
		w.MinReplicas = max(1, s.MinReplicas)
	}
}

// state gives the workloads what the flags say about loads. A query is for those that scale on a
// queue, or for the only one.
func (in *input) state(s schemas.Settings) error {
	queries := map[string]string{}
	for _, w := range in.Workloads {
		w.Stated.SLO = s.SLO
		if s.Load == nil {
			w.Stated = s
			continue
		}
		if !w.queued() && len(in.Workloads) > 1 {
			continue
		}
		query := strings.NewReplacer("$namespace", w.Namespace, "$workload", w.Name).Replace(*s.Load) // names of Kubernetes need no quoting
		if other, taken := queries[query]; taken {
			return schemas.Errorf(schemas.CodeInvalidConfig, "--load must differ for each workload, but is the same for %s and %s: use $namespace and $workload in it, or --selector", other, w.label())
		}
		w.Stated, queries[query] = s, w.label()
		w.Stated.Load = &query
	}
	if s.Load != nil && len(queries) == 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "--load must be for workloads that scale on a queue, or for a single one, but there are %d others: use --metric-kind or --selector", len(in.Workloads))
	}
	return nil
}

// explained says why a workload cannot be replayed, with flags in place of the settings of a policy.
func (w *workload) explained(err error) string {
	if w.problem != "" && w.Load == nil {
		return "--load: " + w.problem
	}
	if w.scaler != nil && w.scaler.Metrics != nil && w.Load == nil {
		return "it also scales on " + w.scaler.MetricName() + ", whose past is not known"
	}
	return withFlags.Replace(err.Error())
}

// withFlags puts flags in place of the settings of a policy.
var withFlags = strings.NewReplacer("loadPerPod", "--load-per-pod", "metricKind", "--metric-kind", "peakUtilization", "--peak-percent",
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

// stored takes what the newest policy in a store says about the load, unless the flags say it. The policy may be nil.
func (w *workload) stored(h *schemas.History, flags schemas.Settings, policy *schemas.Policy) {
	w.Stated = flags
	if policy != nil && policy.SLO != "" {
		w.Stated.SLO = &policy.SLO
	}
	if s := h.Series[schemas.Custom]; s == nil || policy == nil {
		return
	}
	own := policy.Settings()
	w.Stated.MaxWait = cmp.Or(flags.MaxWait, own.MaxWait)
	if policy.Load != "" {
		w.Stated.Load = own.Load
	}
	if policy.LoadPerPod != "" {
		w.Stated.LoadPerPod = cmp.Or(flags.LoadPerPod, own.LoadPerPod)
	}
}
