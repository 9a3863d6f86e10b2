package report

import (
	"cmp"
	"strings"

	"github.com/self-scaling/self-scaling/schemas"
)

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
			return schemas.Errorf(schemas.CodeInvalidConfig, "--load must differ for each workload, but is the same for %s and %s: use $namespace and $workload in it, or --selector", other, w.Label())
		}
		w.Stated, queries[query] = s, w.Label()
		w.Stated.Load = &query
	}
	if s.Load != nil && len(queries) == 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "--load must be for workloads that scale on a queue, or for a single one, but there are %d others: use --metric-kind or --selector", len(in.Workloads))
	}
	return nil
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
