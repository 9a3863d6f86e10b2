package floor

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// Pace keeps a floor from rising faster than the user's scale-up policies allow. Kubernetes applies a
// higher minReplicas at once, whatever they say. The zero value is a floor that has not risen lately.
type Pace struct {
	// Ceiling is the highest floor until Until, which is a period after the last rise.
	Ceiling int32
	Until   time.Time
}

// clockSkew is how far the clocks of two writers may differ.
const clockSkew = time.Minute

// Step returns the floor on the way from the present to the desired one, and notes a rise. A floor may always
// rise to the pods that the workload has, because that starts none. The limit may be nil.
func (p *Pace) Step(l *schemas.ScaleUpLimit, present, desired, pods int32, now time.Time) int32 {
	if l == nil || desired <= present {
		return desired
	}
	ceiling := sizing.StepUp(l, present)
	if ceiling > present { // otherwise scaling up is disabled
		ceiling = max(ceiling, pods)
	}
	period := time.Duration(l.PeriodSeconds) * time.Second
	if left := p.Until.Sub(now); 0 < left && left <= period+clockSkew {
		ceiling = min(ceiling, p.Ceiling)
	}
	if ceiling <= present {
		return present
	}
	// An annotation has whole seconds.
	*p = Pace{ceiling, now.Add(period + time.Second - 1).Truncate(time.Second)}
	return min(desired, ceiling)
}

// Reach returns the floor that an event's writes reach within a time, from the pods of a steady workload.
func Reach(l *schemas.ScaleUpLimit, pods, desired int32, within time.Duration) int32 {
	var p Pace
	for at := time.Unix(0, 0); at.Sub(time.Unix(0, 0)) <= within; at = p.Until {
		next := p.Step(l, pods, desired, pods, at)
		if next == pods || next == desired {
			return next
		}
		pods = next
	}
	return pods
}

// String spells the pace for an annotation. It is empty for the zero value.
func (p Pace) String() string {
	if p.Until.IsZero() {
		return ""
	}
	return fmt.Sprintf("%d until %s", p.Ceiling, p.Until.UTC().Format(time.RFC3339))
}

// ParsePace reads an annotation. One that it cannot read is the zero value.
func ParsePace(text string) Pace {
	count, at, _ := strings.Cut(text, " until ")
	n, err := strconv.ParseUint(count, 10, 31)
	until, bad := time.Parse(time.RFC3339, at)
	if err != nil || bad != nil {
		return Pace{}
	}
	return Pace{int32(n), until}
}

// Rising reports whether the scale-up limit keeps minReplicas below the plan.
func (r *Record) Rising() bool {
	return r.ScaleUp != nil && r.Replicas(r.MaxReplicas) > max(int32(r.Fields[MinReplicas].Desired), r.ownMinimum())
}

// NextChange returns the first instant after now at which a tick changes the floor, or zero.
func (r *Record) NextChange(now time.Time) time.Time {
	var next time.Time
	if len(r.Floors) > 1 && r.Floors[1].From.After(now) {
		next = r.Floors[1].From
	}
	if until := r.Pace.Until; r.Rising() && until.After(now) && (next.IsZero() || until.Before(next)) {
		next = until
	}
	if until := r.OffPeak.Until; until.After(now) && (next.IsZero() || until.Before(next)) {
		next = until
	}
	if r.Event.Replicas > 0 { // admission keeps the floor only until the plan expires
		for _, end := range []time.Time{r.Event.Until, r.Expires} {
			if end.After(now) && (next.IsZero() || end.Before(next)) {
				next = end
			}
		}
	}
	return next
}

// pace lowers the desired minReplicas to what the scale-up limit allows now.
func (r *Record) pace(in *Intent, now time.Time) {
	f := &r.Fields[MinReplicas]
	if r.ScaleUp == nil || !f.Overridden() {
		return
	}
	if !in.Arrival.IsZero() {
		now = in.Arrival
	}
	present := max(int32(f.Live), r.ownMinimum())
	pods := in.Pods
	if in.Steady && r.Event.Replicas > 0 { // an event takes the step that the autoscaler itself could take now
		pods = sizing.StepUp(r.ScaleUp, pods)
	}
	kept := min(r.Event.Replicas, int32(f.Desired), in.Pods) // and keeps the pods that run, whatever the policies allow
	f.Desired = Value(max(kept, r.Pace.Step(r.ScaleUp, present, int32(f.Desired), pods, now)))
	if f.Desired == 0 { // it may have been absent
		f.Desired = f.Own
	}
}
