package floor

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Event is the floor that a ScalingEvent asks for now. It lies beside the [Plan] and does not expire with
// it, because an event must hold while no run succeeds. The zero value is no floor.
type Event struct {
	Replicas int32
	// Until is the end of the event. A controller that lives lowers or removes the floor before.
	Until time.Time
	// Name is the namespace and the name of the event.
	Name string
	// Before is the number of pods that the workload had before any event raised it.
	Before int32
}

const eventLayout = "%d until %s for %s (%d pods before)"

// String formats the floor for an annotation. It is empty for the zero value.
func (e Event) String() string {
	if e.Replicas == 0 {
		return ""
	}
	return fmt.Sprintf(eventLayout, e.Replicas, e.Until.UTC().Format(time.RFC3339), e.Name, e.Before)
}

// ParseEvent reads an annotation. One that it cannot read is no floor.
func ParseEvent(text string) Event {
	var e Event
	var until string
	_, err := fmt.Sscanf(text, eventLayout, &e.Replicas, &until, &e.Name, &e.Before)
	if err != nil || e.Replicas <= 0 || e.Before < 0 || strings.Trim(e.Name, "abcdefghijklmnopqrstuvwxyz0123456789-./") != "" {
		return Event{}
	}
	e.Until, err = time.Parse(time.RFC3339, until)
	if err != nil {
		return Event{}
	}
	return e
}

// Replicas returns the present floor, up to maxReplicas: that of the plan or of an event, whichever is higher.
func (r *Record) Replicas(maxReplicas int32) int32 {
	return max(r.Plan.Replicas(maxReplicas), min(r.Event.Replicas, maxReplicas))
}

// Unplanned reports whether the record is only that of an event, and has no decision.
func (r *Record) Unplanned() bool { return r.Event.Replicas > 0 && r.Event.Until.Equal(r.Expires) }

// scheduled returns the record with the event floor that holds at an instant, and reports whether that is
// another one than before. Under an event, a plan that has expired is replaced by an empty one, which lasts
// as long as the event.
func (r Record) scheduled(in *Intent, now time.Time) (Record, bool) {
	before, unplanned := r.Event, r.Unplanned()
	if r.Workload != "" && r.Workload != r.ScaleTarget { // both were for the workload that it scaled before
		r.Event, r.Expires = Event{}, time.Time{}
	}
	if in.Action == Schedule {
		r.Event = in.Event
		if min(r.Event.Replicas, r.MaxReplicas) <= r.ownMinimum() {
			r.Event = Event{}
		}
	}
	if !now.Before(r.Event.Until) {
		r.Event = Event{}
	}
	if unplanned && !r.Event.Until.Equal(before.Until) { // an empty plan ends with its event
		r.Expires = time.Time{}
	}
	if r.Event.Replicas == 0 {
		return r, before.Replicas > 0
	}
	if in.Action == Schedule {
		r.Component, r.Workload = in.Component, r.ScaleTarget
		r.Installation = cmp.Or(in.Installation, r.Installation)
	}
	if now.Before(r.Expires) {
		return r, r.Event.String() != before.String()
	}
	r.Plan = Plan{Floors: schemas.Moves{{}}, Expires: r.Event.Until}
	return r, true
}
