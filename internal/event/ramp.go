package event

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"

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
	if e.Spec.Start == "" || e.Spec.Keep {
		return start.Add(rampUp(&e.Spec))
	}
	node := defaultNodeStartup
	if e.Spec.NodeStartup != nil {
		node = time.Duration(*e.Spec.NodeStartup)
	}
	return start.Add(-handOver - node - leadTime).Truncate(time.Second)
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
	if spec.Start == "" || !now.Before(x.ReadyBy.Add(-rampUp(spec))) {
		return true
	}
	// The first step of a scale-up policy takes the floor only to the pods that are there.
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
	if l == nil || x.Floor <= w.Policy.MinReplicas {
		return
	}
	if sizing.StepUp(l, x.Before) == x.Before {
		block(x, ScaleUpPolicy, "The behavior.scaleUp of its autoscaler is disabled, so its floor cannot rise.", "")
		x.Floor = 0
		return
	}
	left := min(max(0, x.ReadyBy.Sub(cmp.Or(x.Since, now))), sizing.LongestRamp)
	reached := x.Before
	for steps := 1 + int32(left/time.Second)/l.PeriodSeconds; steps > 0 && reached < x.Floor; steps-- {
		reached = sizing.StepUp(l, reached)
	}
	if reached < x.Floor {
		block(x, ScaleUpPolicy, fmt.Sprintf("The behavior.scaleUp of its autoscaler allows only %d of its %d pods in time. The others follow at that pace.", reached, x.Floor), "")
	}
}

// Floor returns the floor of a workload of a planned event at an instant, or 0 for none.
func Floor(e *schemas.ScalingEvent, x *schemas.EventWorkload, p *schemas.Policy, now time.Time) int32 {
	end := e.Status.End
	switch {
	case x.Since.IsZero() || x.Floor == 0 || !now.Before(Released(e)):
		return 0
	case !now.Before(end):
		return x.Floor - due(x, x.Floor-p.MinReplicas, end, Released(e), now)
	}
	from := min(x.Before, x.Floor)
	ramp := from + due(x, x.Floor-from, latest(x.Since, x.ReadyBy.Add(-rampUp(&e.Spec))), x.ReadyBy, now)
	if e.Spec.Start == "" {
		return ramp
	}
	return max(ramp, paced(x, p, now))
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
