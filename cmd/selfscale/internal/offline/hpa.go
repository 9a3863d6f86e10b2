package offline

import (
	"fmt"
	"strings"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// autoscalers are the user's HPAs, which replace bounds and targets of the policy. It is the
// catalog of a run.
type autoscalers struct {
	policy schemas.Policy
	of     map[schemas.ComponentID]*manifests.Autoscaler
	pods   map[schemas.ComponentID]history.Summary
}

// newAutoscalers returns the catalog of a file's components, and notes on it.
func newAutoscalers(hpas *manifests.File, components []history.Summary, policy schemas.Policy) (a *autoscalers, notes []string) {
	a = &autoscalers{policy: policy, pods: map[schemas.ComponentID]history.Summary{}}
	for _, c := range components {
		a.pods[c.Component] = c
	}
	a.of, notes = hpas.Match(components)
	return a, notes
}

// Policy returns the policy of a component.
func (a *autoscalers) Policy(id schemas.ComponentID) schemas.Policy {
	p := a.policy
	p.LimitCPU(a.pods[id].CPULimit, a.pods[id].Requests[schemas.CPU])
	if h := a.of[id]; h != nil {
		p.MinReplicas, p.MaxReplicas = max(1, h.MinReplicas), h.MaxReplicas
		if p.Adopt(h.Kind+"/"+h.Name, h.Utilization); a.policy.StatesCapacity() {
			p.PeakUtilization, p.PeakUtilizationFrom = a.policy.PeakUtilization, a.policy.PeakUtilizationFrom
		}
	}
	return p
}

// Target returns the workload of a component, or nil.
func (a *autoscalers) Target(id schemas.ComponentID) *framework.Target {
	if h := a.of[id]; h != nil {
		return &framework.Target{APIVersion: h.Workload.APIVersion, Kind: h.Workload.Kind, Name: h.Workload.Name, Scalable: true}
	}
	return nil
}

// patch returns the command that gives a floor to an autoscaler, or "" if there is none that lasts.
func patch(h *manifests.Autoscaler, floor int32) string {
	if h == nil || h.Keeper != "" {
		return ""
	}
	if floor == max(1, h.MinReplicas) {
		floor = h.MinReplicas // which may be 0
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
