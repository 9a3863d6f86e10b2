package event

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// remembered is how long after its end a period is kept. Usage is kept for less.
	remembered = 35 * 24 * time.Hour
	// mostPeriods is the number of periods that a workload keeps. They are the newest.
	mostPeriods = 50
)

// PeriodOf returns the period of a workload whose ramp has begun.
func PeriodOf(e *schemas.ScalingEvent, x *schemas.EventWorkload) schemas.EventPeriod {
	return schemas.EventPeriod{Event: Key(e), From: e.Status.Start, To: e.Status.End, Replicas: x.Floor, Raised: x.Since, Released: Released(e)}
}

// Remember returns the periods of a workload after an instant: those of the events that select it now, and
// the known ones. A known period whose event is gone ends with that instant, unless it stays.
func Remember(known, present []schemas.EventPeriod, stays func(event string) bool, now time.Time) []schemas.EventPeriod {
	out := slices.Clone(present)
	for _, p := range known {
		i := slices.IndexFunc(out, func(q schemas.EventPeriod) bool { return q.Event == p.Event && q.From.Equal(p.From) })
		if i >= 0 {
			out[i].Replicas, out[i].Raised = max(out[i].Replicas, p.Replicas), earliest(out[i].Raised, p.Raised)
			continue
		}
		if !stays(p.Event) {
			p.To, p.Released = earliest(p.To, now), earliest(p.Released, now)
		}
		out = append(out, p)
	}
	out = slices.DeleteFunc(out, func(p schemas.EventPeriod) bool { return now.Sub(p.Released) > remembered })
	slices.SortFunc(out, comparePeriods)
	return out[max(0, len(out)-mostPeriods):]
}
