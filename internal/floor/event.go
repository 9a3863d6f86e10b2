package floor

import (
	"cmp"
	"fmt"
	"slices"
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
	// Before is the number of pods that the event has started from.
	Before int32
	// InShadow means that the floor also holds in mode Shadow.
	InShadow bool
	// Below are the lower floors of other events that outlast this one. Any writer goes straight on to the next.
	Below []Event
}

// Highest returns the highest of some floors, with those below it that can still count.
func Highest(events []Event) Event {
	events = slices.SortedFunc(slices.Values(events), func(a, b Event) int {
		return cmp.Or(cmp.Compare(b.Replicas, a.Replicas), b.Until.Compare(a.Until), cmp.Compare(a.Name, b.Name))
	})
	var needed []Event
	for _, e := range events {
		covers := func(higher Event) bool { return !higher.Until.Before(e.Until) && (higher.InShadow || !e.InShadow) }
		if e.Replicas > 0 && !slices.ContainsFunc(needed, covers) {
			needed = append(needed, e)
		}
	}
	if needed == nil {
		return Event{}
	}
	highest := needed[0]
	highest.Below = needed[1:]
	return highest
}

// All returns the floor and those below it, one by one.
func (e Event) All() []Event {
	if e.Replicas == 0 {
		return nil
	}
	below := e.Below
	e.Below = nil
	return append([]Event{e}, below...)
}

// without returns the highest of the floors that have not ended.
func (e Event) without(ended func(Event) bool) Event {
	return Highest(slices.DeleteFunc(e.All(), ended))
}

// The form of an annotation. Release 0.3.0 reads only the first floor, without its suffix.
const (
	eventLayout    = "%d until %s for %s (%d pods before)"
	inShadowSuffix = " also in Shadow"
	eventSeparator = "; "
)

// String formats the floors for an annotation. It is empty for the zero value.
func (e Event) String() string {
	var texts []string
	for _, x := range e.All() {
		text := fmt.Sprintf(eventLayout, x.Replicas, x.Until.UTC().Format(time.RFC3339), x.Name, x.Before)
		if x.InShadow {
			text += inShadowSuffix
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, eventSeparator)
}

// mostEvents limits the floors that are read from one annotation.
const mostEvents = 100

// ParseEvent reads an annotation. A floor that it cannot read is none.
func ParseEvent(text string) Event {
	var all []Event
	for _, part := range strings.SplitN(text, eventSeparator, mostEvents) {
		all = append(all, parseOne(part))
	}
	return Highest(all)
}

func parseOne(text string) Event {
	e := Event{InShadow: strings.HasSuffix(text, inShadowSuffix)}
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

// inShadow turns the removal of a record in mode Shadow into a tick, if an event includes that mode. The plan and
// the floors of the other events go.
func (r Record) inShadow(in Intent, now time.Time) (Record, Intent) {
	included := r.Event.without(func(e Event) bool { return !e.InShadow || !now.Before(e.Until) })
	if included.Replicas == 0 || r.Owned {
		return r, in
	}
	r.Event = included
	r.Plan = Plan{Floors: schemas.Moves{{}}, Expires: included.Until}
	in.Action, in.Why = Tick, ""
	return r, in
}

// scheduled returns the record with the event floor that holds at an instant, and reports whether that is
// another one than before. Under an event, a plan that has expired is replaced by an empty one, which lasts
// as long as the event.
func (r Record) scheduled(in *Intent, now time.Time) (Record, bool) {
	before, unplanned := r.Event, r.Unplanned()
	if r.Workload != "" && r.Workload != r.ScaleTarget { // both were for the workload that it scaled before
		r.Event, r.Expires = Event{}, time.Time{}
	}
	if in.Action == Schedule {
		r.Event = in.Event // also one that the user's minimum covers, because a deployment may lower that
	}
	r.Event = r.Event.without(func(e Event) bool { return !now.Before(e.Until) })
	if unplanned && !r.Event.Until.Equal(before.Until) { // an empty plan ends with its event
		r.Expires = time.Time{}
	}
	if r.Event.Replicas == 0 {
		return r, before.Replicas > 0
	}
	if in.Action == Schedule {
		r.Component, r.Workload = cmp.Or(in.Component, r.Component), r.ScaleTarget
		r.Installation = cmp.Or(in.Installation, r.Installation)
	}
	if now.Before(r.Expires) {
		return r, r.Event.String() != before.String()
	}
	r.Plan = Plan{Floors: schemas.Moves{{}}, Expires: r.Event.Until}
	return r, true
}
