// Package event has the arithmetic of a ScalingEvent. It knows no Kubernetes and no store.
//
// [Planner.Plan] turns an event and its workloads into the next status, which is both the check beforehand
// and the plan that is carried out. [Floor] reads the floor of an instant from that status, and package floor
// decides how it reaches the autoscaler. The status also has what is observed of the autoscalers and their pods.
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

// Planner plans events.
type Planner struct {
	// CoreHour and GiBHour are the prices of requests. They are 0 if they are unknown.
	CoreHour, GiBHour float64
	Currency          string
}

// MostWorkloads keeps a status within the size of an object of Kubernetes.
const MostWorkloads = 2000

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

// Plan returns the status of a valid event at an instant, without its summary. The workloads must be sorted. They
// are not needed after the end of the event.
func (p Planner) Plan(e *schemas.ScalingEvent, workloads []Workload, now time.Time) schemas.EventStatus {
	s := schemas.EventStatus{Conditions: e.Status.Conditions, Total: schemas.EventTotal{Currency: p.Currency}}
	s.Start, s.End = Period(e)
	s.RampStart = s.Start
	if now.Before(s.End) {
		s.Workloads = p.planAll(e, workloads, now)
	} else {
		s.Workloads = slices.Clone(Planned(e))
	}
	for i := range s.Workloads {
		x := &s.Workloads[i]
		begin := x.ReadyBy.Add(-rampUp(&e.Spec))
		if now.Before(s.End) {
			begin = rampStart(&e.Spec, &workloads[i], x)
		} else {
			x.Held, x.MinReplicas = false, 0 // which nothing observes any more
		}
		s.RampStart = earliest(s.RampStart, cmp.Or(x.Since, latest(now, begin)))
	}
	s.Phase = phase(&e.Spec, &s, now)
	if s.Phase != schemas.EventScheduled && s.Phase != schemas.EventEnded {
		accepted := e.Spec
		s.Accepted = &accepted
	}
	if now.Before(s.End) {
		s.Unchecked = unchecked(&s, workloads)
		s.Warnings = warnings(e, &s, workloads, now)
	}
	return s
}

// Planned returns the workloads of the last plan of a valid event. With another start, it is another event.
func Planned(e *schemas.ScalingEvent) []schemas.EventWorkload {
	if start, _ := Period(e); !start.Equal(e.Status.Start) {
		return nil
	}
	return e.Status.Workloads
}

func (p Planner) planAll(e *schemas.ScalingEvent, workloads []Workload, now time.Time) []schemas.EventWorkload {
	begun := map[schemas.ComponentID]schemas.EventWorkload{}
	forecasts := map[schemas.ComponentID]*schemas.Usual{}
	for _, w := range Planned(e) {
		forecasts[w.ID()] = w.Usual
		if !w.Since.IsZero() {
			begun[w.ID()] = w
		}
	}
	out := make([]schemas.EventWorkload, len(workloads))
	granted := make([]int32, len(workloads))
	for i := range workloads {
		w := &workloads[i]
		last := begun[w.ID]
		out[i] = measure(e, w, last, forecasts[w.ID], now)
		ask(&e.Spec, &out[i], last.Floor)
		limit(&e.Spec, w, &out[i], &last)
		granted[i] = last.Floor
	}
	share(workloads, out, granted)
	for i := range out {
		w, x := &workloads[i], &out[i]
		// Nothing is measured of a workload that is missing.
		if x.Since.IsZero() && !(w.Uncertain && w.Fixed) && begins(&e.Spec, x, w, now) {
			x.Since = now
		}
		checkPace(w, x, now)
		checkOrder(w, x, now)
		observe(e, w, x, now)
		p.count(e, w, x, now)
	}
	shorten(out)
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
	if e.Spec.TimesCurrent > 0 && w.Base < w.Replicas {
		x.Base = w.Base
	}
	if p := &w.Policy; p.OffPeakMinReplicas > 0 && p.Mode == schemas.Auto && !w.Fixed && w.Replicas > 0 {
		x.Before = max(x.Before, p.MinReplicas) // an event gets no fewer pods because it begins in a quiet hour
	}
	return x
}

// ask sets the floor that the event asks for. If that is unknown, the one that its ramp was granted stays.
func ask(spec *schemas.EventSpec, x *schemas.EventWorkload, granted int32) {
	switch {
	case spec.Keep:
		x.Floor = x.Before
	case spec.TimesCurrent > 0:
		x.Floor = max(x.Before, sizing.Ceil(spec.TimesCurrent*float64(cmp.Or(x.Base, x.Before)), 1))
	case spec.Replicas > 0:
		x.Floor = spec.Replicas
	case x.Usual != nil:
		x.Floor = sizing.Ceil(spec.Times*x.Usual.Pods, 1)
	default:
		x.Floor = granted
		block(x, NoForecast, "It has no forecast to multiply. The command explain says why. Events with timesCurrent or replicas need none.", "")
	}
	x.Asked = max(x.Floor, x.Before)
}

// limit lowers the floor to the limits of the workload alone. Last is its last plan, if its ramp has begun.
func limit(spec *schemas.EventSpec, w *Workload, x, last *schemas.EventWorkload) {
	barred := w.barredFrom(spec)
	switch {
	case w.Uncertain:
		x.Obstacles = append(x.Obstacles, *barred)
		x.Floor = min(x.Floor, last.Floor)
		return
	case w.Disputed:
		x.Obstacles = append(x.Obstacles, *barred)
		x.Floor = 0
		return
	case w.Fixed:
		limitFixed(w, x, last)
		return
	}
	if most := w.Policy.MaxReplicas; x.Floor > most {
		block(x, MaxReplicas, fmt.Sprintf("It needs %d pods, but its maxReplicas is %d.", x.Floor, most), w.RaiseMax(x.Floor))
		x.Floor = most
	}
	if barred != nil {
		x.Obstacles = slices.Insert(x.Obstacles, 0, *barred)
		x.Floor = 0
	}
	if room := max(w.existing(), last.Floor, x.Before); w.ClusterFull && x.Floor > room {
		block(x, ClusterFull, "The cluster is full: a pod that requests no more has waited for a node for a long time. Add nodes.", "")
		x.Floor = room
	}
}

// limitFixed is [limit] for a workload without an autoscaler. It keeps its pods in any mode, but gets no more.
func limitFixed(w *Workload, x, last *schemas.EventWorkload) {
	const lost = "Its autoscaler is gone. The floor returns as soon as there is one again."
	wasLost := slices.ContainsFunc(last.Obstacles, func(o schemas.EventObstacle) bool { return o.Reason == NoAutoscaler })
	switch {
	case last.Floor > 0 && (last.MinReplicas > 0 || wasLost):
		block(x, NoAutoscaler, lost, "")
		x.Floor = min(x.Floor, last.Floor)
	case x.Floor > w.Replicas:
		block(x, NoAutoscaler, fmt.Sprintf("It has no autoscaler that could hold a floor, and stays at %s.", sizing.Count(w.Replicas, "pod")), "")
		x.Floor = 0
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
		first[i] = max(w.existing(), min(granted[i], out[i].Floor))
		has[i] = first[i]
		if w.Quota != nil {
			w.Quota.Take(first[i] - w.existing())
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
			x.Floor = max(has[i], min(x.Floor, x.Before)) // the workload asks for these pods anyway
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
	first := latest(cmp.Or(x.Since, now), rampStart(&e.Spec, w, x))
	_, end := Period(e)
	lasts := end.Sub(first) - max(0, x.ReadyBy.Sub(first))/2 + time.Duration(e.Spec.RampDown)/2
	x.AddedCores, x.AddedMemoryGiB = rounded(cores), rounded(gib)
	x.Cost = rounded(max(0, lasts.Hours()) * (cores*p.CoreHour + gib*p.GiBHour))
}

func rounded(x float64) float64 { return math.Round(1000*x) / 1000 }

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
