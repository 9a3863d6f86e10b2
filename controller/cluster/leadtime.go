package cluster

import (
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// This file measures how long the pods of a workload take from their creation to Ready. The status
// of a pod has only the last time at which it became Ready. After one failed probe, that time tells
// the pod's age and no longer its start, so three things guard against it: the choice of conditions,
// a memory of what was seen first, and a comparison with the other pods.

// readyAt returns when a Ready pod met its last condition for that. The condition Ready itself is
// the fallback only, because it also changes whenever the pod's node is unreachable for a moment.
func readyAt(p *corev1.Pod, ready time.Time) time.Time {
	var last time.Time
	for _, c := range p.Status.Conditions {
		isGate := slices.Contains(p.Spec.ReadinessGates, corev1.PodReadinessGate{ConditionType: c.Type})
		if (isGate || c.Type == corev1.ContainersReady) && c.LastTransitionTime.After(last) {
			last = c.LastTransitionTime.Time
		}
	}
	if last.IsZero() || last.After(ready) {
		return ready
	}
	return last
}

// untilRunning returns the time from a pod's creation until its last container was started, or 0 if
// it is unknown. It is spent on finding a node, pulling images and init containers, and no probe
// changes it later.
func untilRunning(p *corev1.Pod) time.Duration {
	var longest time.Duration
	for _, c := range p.Status.ContainerStatuses {
		if c.State.Running != nil {
			longest = max(longest, c.State.Running.StartedAt.Sub(p.CreationTimestamp.Time))
		}
	}
	return longest
}

// A pod's containers may take this much longer to become Ready than those of the median pod.
const (
	slowerFactor = 2
	slowerMargin = 30 * time.Second
)

// leads returns the known lead times of the pods. It leaves out those whose containers seem to have
// needed far longer than the others, because a failed probe is the likely cause. A long wait for a
// node is never left out: the next pod may have to wait as long.
func (f *found) leads() []time.Duration {
	var startups []time.Duration
	for _, p := range f.pods {
		if p.Lead > 0 {
			startups = append(startups, p.startup())
		}
	}
	if startups == nil {
		return nil
	}
	slices.Sort(startups)
	longest := slowerFactor*startups[(len(startups)-1)/2] + slowerMargin
	var out []time.Duration
	for _, p := range f.pods {
		if p.Lead > 0 && p.startup() <= longest {
			out = append(out, p.Lead)
		}
	}
	return out
}

// startup returns the part of the lead time in which the containers were running.
func (p *Pod) startup() time.Duration { return max(0, p.Lead-p.untilRunning) }

// firstLeads remembers the lead time with which each pod was first seen Ready. A process that runs
// for long therefore knows the true one even after all pods of a workload have failed their probes.
type firstLeads struct {
	mu    sync.Mutex
	pods  map[types.UID]firstLead
	swept time.Time
}

type firstLead struct {
	lead time.Duration
	seen time.Time
}

// forgetAfter is the time after which a pod that is no longer listed is forgotten.
const forgetAfter = 30 * time.Minute

// of returns the first known lead time of a pod that has this one now. Zero is unknown.
func (m *firstLeads) of(pod types.UID, lead time.Duration, now time.Time) time.Duration {
	if m == nil || pod == "" {
		return lead
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if now.Sub(m.swept) > forgetAfter {
		maps.DeleteFunc(m.pods, func(_ types.UID, first firstLead) bool { return now.Sub(first.seen) > forgetAfter })
		m.swept = now
	}
	if first, ok := m.pods[pod]; ok {
		lead = first.lead
	}
	if m.pods == nil {
		m.pods = map[types.UID]firstLead{}
	}
	if lead > 0 {
		m.pods[pod] = firstLead{lead, now}
	}
	return lead
}
