package event

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	defaultRampUp      = 10 * time.Minute
	defaultNodeStartup = 3 * time.Minute
	// handOver is the time in which the controller writes a floor and the autoscaler acts on it.
	handOver = time.Minute
)

// Period returns the start and the end of a valid event.
func Period(e *schemas.ScalingEvent) (start, end time.Time) {
	start, _ = e.Spec.StartTime(e.Created)
	return start, start.Add(time.Duration(e.Spec.Duration))
}

// Released returns the time at which the last floor of a planned event ends.
func Released(e *schemas.ScalingEvent) time.Time {
	return e.Status.End.Add(time.Duration(e.Spec.RampDown))
}

func rampUp(spec *schemas.EventSpec) time.Duration {
	switch {
	case spec.Keep: // which starts no pod
		return 0
	case spec.RampUp != nil:
		return time.Duration(*spec.RampUp)
	case spec.Start == "":
		return 0
	}
	return defaultRampUp
}

// readyBy returns the time at which the ramp of a workload must end.
func readyBy(e *schemas.ScalingEvent, leadTime time.Duration) time.Time {
	start, _ := Period(e)
	if e.Spec.Start == "" {
		return start.Add(rampUp(&e.Spec))
	}
	if e.Spec.Keep { // so that it takes over from an event that ends at its start
		return start.Add(-handOver)
	}
	node := defaultNodeStartup
	if e.Spec.NodeStartup != nil {
		node = time.Duration(*e.Spec.NodeStartup)
	}
	return start.Add(-handOver - node - leadTime).Truncate(time.Second)
}

// longestOrderedStart limits how much earlier the ramp of a workload begins because it starts its pods one by one.
const longestOrderedStart = 6 * time.Hour

// orderedStart returns the time between the first and the last start of the pods that a workload adds one by one.
func orderedStart(w *Workload, x *schemas.EventWorkload) time.Duration {
	if !w.OneByOne {
		return 0
	}
	return time.Duration(max(0, x.Floor-x.Before-1)) * w.Policy.LeadTime
}

// rampStart returns the time at which the ramp of a workload must begin, unless its scale-up policies need longer.
func rampStart(spec *schemas.EventSpec, w *Workload, x *schemas.EventWorkload) time.Time {
	return x.ReadyBy.Add(-max(rampUp(spec), min(orderedStart(w, x), longestOrderedStart)))
}

// checkOrder notes if a workload that starts its pods one by one cannot have them in time.
func checkOrder(w *Workload, x *schemas.EventWorkload, now time.Time) {
	left := min(x.ReadyBy.Sub(cmp.Or(x.Since, now)), longestOrderedStart)
	if needed := orderedStart(w, x); needed > max(0, left)+handOver && w.Ready < x.Floor {
		block(x, OrderedStart, fmt.Sprintf("It starts its pods one by one, so the %d further ones take about %s.", x.Floor-x.Before, (needed+w.Policy.LeadTime).Round(time.Minute)), "")
	}
}

func phase(spec *schemas.EventSpec, s *schemas.EventStatus, now time.Time) schemas.EventPhase {
	switch {
	case !now.Before(s.End.Add(time.Duration(spec.RampDown))):
		return schemas.EventEnded
	case !now.Before(s.End):
		return schemas.EventRampingDown
	case spec.Start == "" && now.Before(s.Start.Add(rampUp(spec))) && rampUp(spec) > 0:
		return schemas.EventRampingUp
	case spec.Start == "" || !now.Before(s.Start):
		return schemas.EventActive
	case !now.Before(s.RampStart):
		return schemas.EventRampingUp
	}
	return schemas.EventScheduled
}

// begins reports whether the ramp of a workload is due. An event without a start begins at once, also if the
// clock of the API server is ahead.
func begins(spec *schemas.EventSpec, x *schemas.EventWorkload, w *Workload, now time.Time) bool {
	if spec.Start == "" || !now.Before(rampStart(spec, w, x)) {
		return true
	}
	return x.Floor > w.Replicas && paced(x, &w.Policy, now) >= max(1, w.Replicas)
}

// paced returns the floor from which the scale-up policies of a workload still reach its peak in time.
func paced(x *schemas.EventWorkload, p *schemas.Policy, now time.Time) int32 {
	return sizing.Ramp(p.ScaleUp, x.Floor, now, func(at time.Time) int32 {
		if at.Add(2 * sizing.MoveEvery).Before(x.ReadyBy) { // Ramp looks ahead in such steps, and one is to spare
			return 0
		}
		return x.Floor
	})
}

// checkPace notes if the scale-up policies of a workload do not let it reach its floor in time.
func checkPace(w *Workload, x *schemas.EventWorkload, now time.Time) {
	l := w.Policy.ScaleUp
	from := max(x.Before, w.Policy.MinReplicas)
	if l == nil || x.Floor <= max(from, w.MinReplicas) {
		return
	}
	if sizing.StepUp(l, from) == from {
		block(x, ScaleUpPolicy, "The behavior.scaleUp of its autoscaler is disabled, so it keeps its pods, and gets no more.", "")
		x.Floor = from
		return
	}
	left := min(max(0, x.ReadyBy.Sub(cmp.Or(x.Since, now))), sizing.LongestRamp)
	reached := floor.Reach(l, from, x.Floor, left)
	if !x.Since.IsZero() && now.After(latest(x.Since, x.ReadyBy).Add(creating)) { // by now, it can be observed
		reached = w.MinReplicas
	}
	if reached < x.Floor && w.Refusal == "" {
		block(x, ScaleUpPolicy, fmt.Sprintf("The behavior.scaleUp of its autoscaler allows only %d of its %d pods in time. The others follow at that pace.", reached, x.Floor), "")
	}
}

// Floor returns the floor of a workload of a planned event at an instant, or 0 for none.
func Floor(e *schemas.ScalingEvent, w *Workload, x *schemas.EventWorkload, now time.Time) int32 {
	end := e.Status.End
	switch {
	case x.Since.IsZero() || x.Floor == 0 || !now.Before(Released(e)):
		return 0
	case !now.Before(end):
		return x.Floor - due(x, x.Floor-w.Policy.MinReplicas, end, Released(e), now)
	}
	return rising(e, w, x, now)
}

// rising returns the floor of a workload at an instant between the beginning of its ramp and the end of the event.
func rising(e *schemas.ScalingEvent, w *Workload, x *schemas.EventWorkload, now time.Time) int32 {
	if w.OneByOne { // which spreads its starts itself
		return x.Floor
	}
	from := min(x.Before, x.Floor)
	ramp := from + due(x, x.Floor-from, latest(x.Since, x.ReadyBy.Add(-rampUp(&e.Spec))), x.ReadyBy, now)
	if e.Spec.Start == "" {
		return ramp
	}
	return max(ramp, paced(x, &w.Policy, now))
}

// due returns how many of some pods are due at an instant if they are spread over a period. Each workload has
// its own offset, because many that add one pod each would otherwise all do so at the same time.
func due(x *schemas.EventWorkload, pods int32, from, to, now time.Time) int32 {
	switch {
	case pods <= 0:
		return 0
	case !now.Before(to) || !from.Before(to):
		return pods
	case now.Before(from):
		return 0
	}
	sum := sha256.Sum256([]byte(x.ID().String()))
	offset := float64(binary.BigEndian.Uint16(sum[:])) / (1 << 16)
	return min(pods, int32(float64(pods)*float64(now.Sub(from))/float64(to.Sub(from))+offset))
}

func earliest(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
