package offline

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// autoscalers are the user's HPAs, which replace bounds and targets of the policy. It is the
// catalog of a run, and its source of usage.
type autoscalers struct {
	file   *history.File
	policy schemas.Policy
	flags  schemas.Triggers // of the components without an HPA
	of     map[schemas.ComponentID]*manifests.Autoscaler
	pods   map[schemas.ComponentID]history.Summary
}

// newAutoscalers returns the catalog of a file's components, and notes on it.
func newAutoscalers(hpas *manifests.File, file *history.File, o *cli.RunOptions) (a *autoscalers, notes []string) {
	a = &autoscalers{file: file, policy: o.Policy, flags: o.Triggers, pods: map[schemas.ComponentID]history.Summary{}}
	o.Load.Overlay(&a.policy)
	components := file.Summaries()
	a.of, notes = hpas.Match(components)
	for _, c := range components {
		a.pods[c.Component] = c
		if a.triggers(c.Component).Queue > 0 && (!c.Load || a.target(c.Component) == 0) {
			notes = append(notes, fmt.Sprintf("Warning: %s scales on a queue, so its floors need a column load with the work that arrives, and --load-per-pod.", c.Component))
		}
	}
	return a, notes
}

// triggers returns the metrics that a component scales on besides CPU and memory.
func (a *autoscalers) triggers(id schemas.ComponentID) schemas.Triggers {
	if h := a.of[id]; h != nil {
		return *cmp.Or(h.Triggers, &schemas.Triggers{})
	}
	return schemas.Triggers{Target: cmp.Or(a.flags.Target, a.pods[id].Requests[schemas.Custom]), Queue: a.flags.Queue}
}

// target returns the load for each pod of a component, or 0 if its column load plays no part.
func (a *autoscalers) target(id schemas.ComponentID) float64 {
	return cmp.Or(a.triggers(id).Target, a.policy.Serves(0))
}

// Samples implements [schemas.UsageSource]. A load has the target of its autoscaler.
func (a *autoscalers) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	return a.file.Samples(ctx, from, to, step, func(s *schemas.Sample) error {
		if s.Custom != nil {
			s.Custom.Target = a.target(s.Component)
		}
		if s.Custom != nil && s.Custom.Target == 0 {
			s.Custom = nil
			delete(s.Minutes, schemas.Custom)
		}
		return add(s)
	})
}

// Policy returns the policy of a component.
func (a *autoscalers) Policy(id schemas.ComponentID) schemas.Policy {
	p := a.policy
	p.LimitCPU(a.pods[id].CPULimit, a.pods[id].Requests[schemas.CPU])
	if a.flags.Queue > 0 {
		p.Queue = "its queue"
	}
	if h := a.of[id]; h != nil {
		p.MinReplicas, p.MaxReplicas, p.Queue = h.MinReplicas, h.MaxReplicas, h.Queue
		if p.Adopt(h.Kind+"/"+h.Name, h.Utilization); a.policy.StatesCapacity() {
			p.PeakUtilization, p.PeakUtilizationFrom = a.policy.PeakUtilization, a.policy.PeakUtilizationFrom
		}
	}
	return p
}

// Target returns the workload of a component, or nil.
func (a *autoscalers) Target(id schemas.ComponentID) *framework.Target {
	if h := a.of[id]; h != nil {
		return &framework.Target{APIVersion: h.Workload.APIVersion, Kind: h.Workload.Kind, Name: h.Workload.Name, Scalable: true, Conflict: h.Conflict}
	}
	return nil
}

// patch returns the command that gives a floor to an autoscaler, or "" if there is none that lasts.
func patch(h *manifests.Autoscaler, floor int32) string {
	if h == nil || h.Object == nil || h.Keeper != "" {
		return ""
	}
	kind, flags, field := "hpa", "", "minReplicas"
	if ns := h.Workload.Namespace; ns != "" {
		flags = " -n " + output.Word(ns)
	}
	if h.Kind == "ScaledObject" {
		kind, flags, field = strings.ToLower(h.Kind), flags+" --type merge", "minReplicaCount"
	}
	return fmt.Sprintf(`kubectl patch %s %s%s --patch '{"spec":{%q:%d}}'`, kind, output.Word(h.Name), flags, field, floor)
}
