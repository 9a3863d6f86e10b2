package event

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// creating is the time that an autoscaler and a workload's controller may take to create the pods of a floor.
	creating = 40 * time.Second
	// scheduling is the time for which a pod of a running event may wait without being an obstacle.
	scheduling = 20 * time.Second
)

// observe compares the plan of a workload with its autoscaler and its pods. This also finds the limits that no
// check can foresee.
func observe(e *schemas.ScalingEvent, w *Workload, x *schemas.EventWorkload, now time.Time) {
	x.MinReplicas = w.MinReplicas
	if x.Floor == 0 || w.Uncertain && w.Fixed {
		return
	}
	begun, has := !x.Since.IsZero(), w.MinReplicas
	if w.Fixed {
		has = w.Replicas
	}
	written := begun && has >= x.Floor
	// A limit can leave a floor below the pods that the event is to keep.
	x.Held = written && (has >= x.Before || !e.Spec.Keep && e.Spec.TimesCurrent == 0)
	if w.Refusal != "" && !written {
		block(x, WriteRefused, w.Refusal, "")
	}
	patience := scheduling
	if !begun {
		patience = defaultNodeStartup
	}
	switch {
	case w.Ready >= x.Floor:
	case w.ReplicaFailure != "":
		block(x, ReplicaFailure, "Kubernetes cannot create its pods: "+w.ReplicaFailure, "")
	case w.Pending != "" && now.Sub(w.PendingSince) >= patience:
		block(x, PodsPending, w.Pending, "")
	case begun && len(x.Obstacles) == 0:
		observePods(e, w, x, now)
	}
}

// observePods notes if a workload whose ramp has begun lacks pods, and Kubernetes does not say why.
func observePods(e *schemas.ScalingEvent, w *Workload, x *schemas.EventWorkload, now time.Time) {
	start, _ := Period(e)
	asked, waitsForItsTurn := int32(0), w.OneByOne && w.Ready < w.Pods
	if earlier := now.Add(-creating); !earlier.Before(x.Since) {
		asked = min(w.MinReplicas, rising(e, w, x, earlier))
	}
	switch due := latest(start, latest(x.Since, x.ReadyBy).Add(handOver+w.Policy.LeadTime)); {
	case w.Pods < asked && !waitsForItsTurn:
		block(x, PodsMissing, fmt.Sprintf("Its minReplicas is %d, but only %d pods exist.", w.MinReplicas, w.Pods), "")
	case !now.Before(due):
		block(x, PodsMissing, fmt.Sprintf("Only %d of its %d pods are Ready, and its minReplicas is %d.", w.Ready, x.Floor, w.MinReplicas), "")
	}
}

// unchecked returns what can keep the pods of a planned event from starting, although no obstacle was found.
func unchecked(s *schemas.EventStatus, workloads []Workload) []string {
	var out []string
	for i := range workloads {
		w, x := &workloads[i], &s.Workloads[i]
		if w.Fixed && x.Floor > 0 && !w.Uncertain {
			out = append(out, "whether anything else scales the workloads that have no autoscaler")
		}
		if x.Floor > w.Ready {
			out = append(out, "the room on nodes, new volumes, and admission rules for pods")
		}
		if x.Floor > w.Pods && w.Unchecked != "" {
			out = append(out, w.Unchecked)
		}
	}
	out = slices.Compact(slices.Sorted(slices.Values(out)))
	return out[:min(len(out), 5)]
}

// warnings returns what a planned event may get wrong, although each workload can get its floor.
func warnings(e *schemas.ScalingEvent, s *schemas.EventStatus, workloads []Workload, now time.Time) (out []string) {
	var forecastEnd time.Time
	late := 0
	for i := range s.Workloads {
		w, x := &workloads[i], &s.Workloads[i]
		if x.Usual != nil && !x.Usual.Until.IsZero() {
			forecastEnd = earliest(cmp.Or(forecastEnd, x.Usual.Until), x.Usual.Until)
		}
		if x.Floor > w.Ready && x.Floor > x.Before && cmp.Or(x.Since, now).Add(handOver+w.Policy.LeadTime).After(s.Start) {
			late++
		}
	}
	// Until the ramp begins, the forecast moves on with the time.
	if reach := forecastEnd.Add(max(0, s.RampStart.Sub(now))); e.Spec.Times > 0 && !forecastEnd.IsZero() && s.End.After(reach) {
		out = append(out, fmt.Sprintf("The event outlasts the forecast that it multiplies, which ends about %s. Later hours count like those of its last day, "+
			"so a busier day gets too few pods. Create one event for each day, or ask for a number of pods.", stamp(reach.Truncate(time.Hour))))
	}
	if late > 0 && e.Spec.Start != "" && now.Before(s.Start) {
		out = append(out, fmt.Sprintf("The start is too near: the pods of %d of its workloads need longer to become Ready.", late))
	}
	return out
}

// The limits of the messages of obstacles, in characters, which keep a status within the size of an object.
const (
	longestObstacle = 600
	allObstacles    = 300_000
)

// shorten cuts the messages of obstacles. The first one of each reason stays long.
func shorten(workloads []schemas.EventWorkload) {
	count, seen := 1, map[string]bool{}
	for i := range workloads {
		count += len(workloads[i].Obstacles)
	}
	for i := range workloads {
		for k := range workloads[i].Obstacles {
			o, most := &workloads[i].Obstacles[k], longestObstacle
			if seen[o.Reason] {
				most = min(most, allObstacles/count)
			}
			seen[o.Reason] = true
			if letters := []rune(o.Message); len(letters) > most {
				o.Message = string(letters[:most-1]) + "…"
			}
		}
	}
}
