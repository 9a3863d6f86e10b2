// Package event has the arithmetic of a ScalingEvent. It knows no Kubernetes and no store.
//
// [Planner.Plan] turns an event and its workloads into the next status, which is both the check beforehand
// and the plan that is carried out. [Floor] reads the floor of an instant from that status, and package floor
// decides how it reaches the autoscaler.
//
// An event raises pods, and pods are one of its inputs. So all that is measured about a workload is measured
// until its ramp begins, and from then on is taken from the status. A controller that restarts reads it there.
package event

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// Workload is the present state of a workload that an event selects.
type Workload struct {
	ID schemas.ComponentID
	// Replicas is the number in its spec, and Base the same without the pods that events have added.
	Replicas, Base int32
	Ready          int32
	Requests       schemas.Requests
	// Policy has its bounds, its lead time and the pace at which it may rise.
	Policy schemas.Policy
	// Usual is its forecast for the time of the event, or nil.
	Usual *schemas.Usual

	// Barred says why it can have no floor. It is nil if it can. If it is only Uncertain, a floor that has
	// begun stays.
	Barred    *schemas.EventObstacle
	Uncertain bool
	// RaiseMax returns the command that raises its maxReplicas to a number.
	RaiseMax func(int32) string

	// Existing is the number of its pods that already have room. Quota is the room for more, or nil
	// without a limit. ClusterFull means that no node has any.
	Existing    int32
	Quota       Room
	ClusterFull bool
}

// Room is room for pods that several workloads share.
type Room interface {
	// Left returns the number of further pods that fit, and explains it.
	Left() (pods int32, reason string)
	Take(pods int32)
}

// The reasons of obstacles that the plan finds.
const (
	MaxReplicas   = "MaxReplicas"
	Quota         = "Quota"
	ClusterFull   = "ClusterFull"
	ScaleUpPolicy = "ScaleUpPolicy"
	NoForecast    = "NoForecast"
)

// Planner plans events.
type Planner struct {
	// CoreHour and GiBHour are the prices of requests. They are 0 if they are unknown.
	CoreHour, GiBHour float64
	Currency          string
}

// mostWorkloads keeps a status within the size of an object of Kubernetes.
const mostWorkloads = 2000

// Validate returns why an event cannot be carried out, whatever it selects.
func Validate(e *schemas.ScalingEvent) error {
	err := e.Spec.Validate()
	if err != nil {
		return err
	}
	if _, end := Period(e); !end.After(e.Created) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "the event lies in the past: it ended at %s, before it was created; correct its start", stamp(end))
	}
	return nil
}

// Plan returns the status of a valid event at an instant. The workloads must be sorted. They are not needed
// after the end of the event.
func (p Planner) Plan(e *schemas.ScalingEvent, workloads []Workload, now time.Time) schemas.EventStatus {
	if len(workloads) > mostWorkloads {
		return Invalid(e, fmt.Errorf("the event selects %d workloads, and one event can have %d; split it by labels or namespaces", len(workloads), mostWorkloads), now)
	}
	s := schemas.EventStatus{Conditions: e.Status.Conditions, Total: schemas.EventTotal{Currency: p.Currency}}
	s.Start, s.End = Period(e)
	var known []schemas.EventWorkload
	if s.Start.Equal(e.Status.Start) { // with another start, it is another event
		known = e.Status.Workloads
	}
	s.Workloads = slices.Clone(known)
	if now.Before(s.End) {
		s.Workloads = p.planAll(e, known, workloads, now)
	}
	s.RampStart = s.Start
	for i := range s.Workloads {
		w := &s.Workloads[i]
		s.RampStart = earliest(s.RampStart, cmp.Or(w.Since, latest(now, w.ReadyBy.Add(-rampUp(&e.Spec)))))
	}
	s.Phase = phase(&e.Spec, &s, now)
	Summarize(&e.Spec, &s, now)
	return s
}

func (p Planner) planAll(e *schemas.ScalingEvent, known []schemas.EventWorkload, workloads []Workload, now time.Time) []schemas.EventWorkload {
	begun := map[schemas.ComponentID]schemas.EventWorkload{}
	forecasts := map[schemas.ComponentID]*schemas.Usual{}
	for _, w := range known {
		forecasts[w.ID()] = w.Usual
		if !w.Since.IsZero() {
			begun[w.ID()] = w
		}
	}
	out := make([]schemas.EventWorkload, len(workloads))
	granted := make([]int32, len(workloads))
	for i := range workloads {
		w := &workloads[i]
		out[i] = measure(e, w, begun[w.ID], forecasts[w.ID], now)
		limit(e, w, &out[i], begun[w.ID].Floor)
		granted[i] = begun[w.ID].Floor
	}
	share(workloads, out, granted)
	for i := range out {
		w, x := &workloads[i], &out[i]
		if x.Since.IsZero() && begins(&e.Spec, x, w, now) {
			x.Since = now
		}
		checkPace(w, x, now)
		p.count(e, w, x, now)
	}
	return out
}

// forecastWait is how long after the beginning of its ramp a forecast is still one of a usual day.
const forecastWait = 5 * time.Minute

// measure returns the inputs of a workload: the recorded ones if its ramp has begun, and otherwise the
// present ones. The last known forecast counts while the store does not answer.
func measure(e *schemas.ScalingEvent, w *Workload, begun schemas.EventWorkload, last *schemas.Usual, now time.Time) schemas.EventWorkload {
	x := schemas.EventWorkload{Namespace: w.ID.Namespace, Service: w.ID.Service, Component: w.ID.Component}
	if !begun.Since.IsZero() {
		x.Before, x.Base, x.Since, x.ReadyBy, x.Usual = begun.Before, begun.Base, begun.Since, begun.ReadyBy, begun.Usual
		if x.Usual == nil && (e.Spec.Times > 0 || now.Sub(x.Since) < forecastWait) {
			x.Usual = w.Usual
		}
		return x
	}
	x.Before, x.ReadyBy, x.Usual = w.Replicas, readyBy(e, w.Policy.LeadTime), cmp.Or(w.Usual, last)
	if w.Base < w.Replicas {
		x.Base = w.Base
	}
	return x
}

// limit sets the floor that the event asks for, within the limits of the workload alone. Granted is the floor
// that it has had so far.
func limit(e *schemas.ScalingEvent, w *Workload, x *schemas.EventWorkload, granted int32) {
	switch spec := &e.Spec; {
	case spec.Keep:
		x.Floor = x.Before
	case spec.TimesCurrent > 0:
		x.Floor = sizing.Ceil(spec.TimesCurrent*float64(cmp.Or(x.Base, x.Before)), 1)
	case spec.Replicas > 0:
		x.Floor = spec.Replicas
	case x.Usual != nil:
		x.Floor = sizing.Ceil(spec.Times*x.Usual.Pods, 1)
	default:
		block(x, NoForecast, "It has no forecast to multiply. The command explain says why. Events with timesCurrent or replicas need none.", "")
	}
	x.Asked = max(x.Floor, x.Before)
	if w.Barred != nil && w.Uncertain && granted > 0 {
		x.Floor = min(x.Floor, granted)
		return
	}
	if most := w.Policy.MaxReplicas; x.Floor > most && !w.Uncertain {
		block(x, MaxReplicas, fmt.Sprintf("It needs %d pods, but its maxReplicas is %d.", x.Floor, most), w.RaiseMax(x.Floor))
		x.Floor = most
	}
	if w.Barred != nil {
		x.Obstacles, x.Floor = slices.Insert(x.Obstacles, 0, *w.Barred), 0
	}
	if room := max(w.Existing, granted); w.ClusterFull && x.Floor > room {
		block(x, ClusterFull, "The cluster is full: a pod that requests no more has waited for a node for a long time. Add nodes.", "")
		x.Floor = room
	}
}

func block(x *schemas.EventWorkload, reason, message, command string) {
	x.Obstacles = append(x.Obstacles, schemas.EventObstacle{Reason: reason, Message: message, Command: command})
}

// share limits the floors to the quotas. What was granted to a ramp that has begun stays. The rest is handed
// out in rounds, so that each workload of a namespace gets about the same part of what it lacks.
func share(workloads []Workload, out []schemas.EventWorkload, granted []int32) {
	const rounds = 20
	first, has := make([]int32, len(out)), make([]int32, len(out))
	for i := range out {
		w := &workloads[i]
		first[i] = max(w.Existing, min(granted[i], out[i].Floor))
		has[i] = first[i]
		if w.Quota != nil {
			w.Quota.Take(first[i] - w.Existing)
		}
	}
	for round := int32(1); round <= rounds; round++ {
		for i := range out {
			due := first[i] + (out[i].Floor-first[i])*round/rounds
			if q := workloads[i].Quota; q != nil && due > has[i] {
				left, _ := q.Left()
				n := min(left, due-has[i])
				q.Take(n)
				has[i] += n
			}
		}
	}
	for i := range out {
		if q, x := workloads[i].Quota, &out[i]; q != nil && has[i] < x.Floor {
			_, why := q.Left()
			block(x, Quota, fmt.Sprintf("There is room for %d of its %d pods: %s.", has[i], x.Floor, why), "")
			x.Floor = has[i]
		}
	}
}

// count sets the pods of a workload at the peak, and what they add.
func (p Planner) count(e *schemas.ScalingEvent, w *Workload, x *schemas.EventWorkload, now time.Time) {
	x.Planned = max(x.Floor, min(x.Before, w.Replicas))
	x.Ready = min(w.Ready, x.Planned)
	added := float64(max(0, x.Floor-x.Before))
	cores, gib := added*w.Requests[schemas.CPU], added*w.Requests[schemas.Memory]/(1<<30)
	// A pod of a ramp is there for half of it, on average.
	first := latest(cmp.Or(x.Since, now), x.ReadyBy.Add(-rampUp(&e.Spec)))
	_, end := Period(e)
	lasts := end.Sub(first) - max(0, x.ReadyBy.Sub(first))/2 + time.Duration(e.Spec.RampDown)/2
	x.AddedCores, x.AddedMemoryGiB = rounded(cores), rounded(gib)
	x.Cost = rounded(max(0, lasts.Hours()) * (cores*p.CoreHour + gib*p.GiBHour))
}

func rounded(x float64) float64 { return math.Round(1000*x) / 1000 }

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
