package floor

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Action is what a writer wants to do with an autoscaler.
type Action int

// The actions.
const (
	Decide   Action = iota // apply a new decision
	Follow                 // change the live floor
	Tick                   // do what is due: expire, move, write again after a reset
	Expire                 // only expire
	Untune                 // restore the target, the window and a lowered minimum, and otherwise tick
	Withdraw               // restore everything, but keep a backoff
	Release                // restore everything
	Remove                 // the same, and delete an autoscaler that self-scaling has created
	Forget                 // remove a copy of a record, and change no value
	Schedule               // set or remove the floor of an event, and otherwise tick
)

// Intent is an action with its arguments.
type Intent struct {
	Action       Action
	Installation string // of the writer; without one, it may change every record
	Why          string // the reason for a release
	InShadow     bool   // that reason is the mode Shadow, in which an event may keep its floor

	Decision *schemas.Decision
	// Workload is the [Autoscaler.ScaleTarget] that the decision is about. It may be empty.
	Workload string
	// OwnedTarget is not nil if the decision is for an HPA of self-scaling. It is the target of its manifest.
	OwnedTarget *Value

	Live schemas.LiveFloor

	// Event is the floor to schedule, and Component names the workload that it is for.
	Event     Event
	Component string

	// Pods are the replicas of the workload, or 0 if they are unknown. Arrival is the time at which the
	// autoscaler gets the result, if that is later than the time of the intent. Both matter only for a [Pace].
	Pods    int32
	Steady  bool // the autoscaler has not changed them for a period of its scale-up policies
	Arrival time.Time
}

// Outcome is what happens on the way from one record to the next.
type Outcome struct {
	Untouched bool // nothing is written
	Foreign   bool // because the record is that of another installation
	Deleted   bool

	Why       string // everything is restored for this reason
	Expired   bool
	Untuned   bool // only the target and the window are restored
	Moved     bool // the time of the next planned floor has come
	Reapplied bool // a field is overridden again after a reset
	Contested bool // a field is given up after too many resets
}

// Next decides every write to an autoscaler. Once its result is written, the same intent changes nothing
// more. So a writer can stop after any request, and any other writer can go on.
func Next(r Record, in Intent, now time.Time) (Record, Outcome) {
	switch {
	case !in.opens() && !r.Recorded && !r.Owned: // the writer may still have to clean up
		return r, Outcome{Untouched: in.Action == Expire}
	case r.foreign(&in, now):
		return r, Outcome{Untouched: true, Foreign: true}
	}
	if in.InShadow {
		r, in = r.inShadow(in, now)
	}
	if next, out, over := r.end(&in); over {
		return next, out
	}
	if r.backsOff(&in, now) {
		return r.restored(), Outcome{}
	}
	if r.Contested != "" {
		r = r.ended()
		if !in.opens() {
			return r, Outcome{}
		}
	}
	return r.act(in, now)
}

// opens reports whether the intent may begin a record.
func (in *Intent) opens() bool {
	return in.Action == Decide || in.Action == Schedule && in.Event.Replicas > 0
}

// foreign reports whether the record belongs to another installation. One that has run out may be taken over.
func (r *Record) foreign(in *Intent, now time.Time) bool {
	other := in.Installation != "" && r.Installation != "" && in.Installation != r.Installation
	return other && (!in.opens() || now.Before(r.Expires) || now.Before(r.Event.Until))
}

// end reports whether the record ends whatever it has planned, and returns what is left of it.
func (r Record) end(in *Intent) (Record, Outcome, bool) {
	switch {
	case in.Action == Forget:
		for i := range r.Fields {
			r.Fields[i].Own = r.Fields[i].Live
		}
		return r.ended(), Outcome{}, true
	case in.Action == Remove && r.Owned:
		return r, Outcome{Deleted: true, Why: in.Why}, true
	case r.Paused:
		return r.ended(), Outcome{Why: cmp.Or(in.Why, Paused)}, true
	case cmp.Or(in.Workload, r.Workload, r.ScaleTarget) != r.ScaleTarget:
		return r.ended(), Outcome{Why: "the autoscaler scales another workload now"}, true
	}
	return r, Outcome{}, false
}

// backsOff reports whether the autoscaler is still left to a tool that has reset the floor too often.
func (r *Record) backsOff(in *Intent, now time.Time) bool {
	return r.Contested != "" && r.Contested == r.SetBy && now.Before(r.Expires) && in.Action != Release && in.Action != Remove
}

// act brings the floor of an event up to date, and then does what the intent asks for.
func (r Record) act(in Intent, now time.Time) (Record, Outcome) {
	if r.Fields[Target].Lowered && !r.Owned { // both were chosen for the user's earlier target
		r.Target, r.Window = 0, 0
	}
	unplanned := r.Unplanned()
	r, rescheduled := r.scheduled(&in, now)
	r, doubted := r.doubted(&in, r.deployed(), now)
	rescheduled = rescheduled || doubted
	switch in.Action {
	case Decide:
		return r.decide(in, now)
	case Follow:
		if rescheduled { // which is left to a tick
			return r, Outcome{Untouched: true}
		}
		return r.follow(in, now)
	case Withdraw, Release, Remove:
		return r.restored(), Outcome{Why: in.Why}
	}
	if !now.Before(r.Expires) {
		return r.expire(unplanned)
	}
	return r.tick(in, rescheduled, now)
}

// expire restores the user's values. That is worth a message only if a decision has raised the floor.
func (r Record) expire(unplanned bool) (Record, Outcome) {
	if unplanned || !r.Recorded || r.Owned && !r.Fields[MinReplicas].Borrowed() {
		return r.restored(), Outcome{}
	}
	return r.restored(), Outcome{Why: "it has expired", Expired: true}
}

// tick does what is due under a plan that still holds.
func (r Record) tick(in Intent, rescheduled bool, now time.Time) (Record, Outcome) {
	if in.Action == Untune && (r.Target > 0 || r.Window > 0) {
		r.Target, r.Window = 0, 0
		untuned, out := r.apply(&in, now)
		out.Untuned = true
		return untuned, out
	}
	idle := r.Owned && len(r.at(now).Floors) == len(r.Floors) && !r.Rising()
	if !rescheduled && (in.Action == Expire || idle) {
		return r, Outcome{Untouched: true}
	}
	return r.apply(&in, now)
}

// ended is [Record.restored] without a backoff.
func (r Record) ended() Record {
	r.Contested = ""
	return r.restored()
}

// apply gives each field the value that the plan asks for at an instant, unless it is contested.
func (r Record) apply(in *Intent, now time.Time) (Record, Outcome) {
	floors := len(r.Floors)
	r.Plan = r.at(now)
	out := Outcome{Moved: len(r.Floors) < floors}
	for i, desired := range r.desired() {
		f := &r.Fields[i]
		if f.Resets.Contested() && !now.Before(f.Resets.Until()) {
			f.Resets = Resets{}
		}
		f.Desired = desired
		if f.Reset && f.Overridden() && !r.Owned && !f.Resets.Contested() {
			f.Resets = f.Resets.Add(now)
			out.Contested = out.Contested || f.Resets.Contested()
			out.Reapplied = out.Reapplied || !f.Resets.Contested()
		}
		if f.Resets.Contested() {
			f.Desired = f.Own
		}
	}
	if resets := r.Fields[MinReplicas].Resets; resets.Contested() {
		// The target and the window are safe only above floors.
		r.Contested, r.Expires = r.SetBy, resets.Until()
		return r.restored(), Outcome{Contested: true}
	}
	r.pace(in, now)
	return r, out
}

// desired returns the value of each field: that of the plan where it applies, and otherwise the user's.
func (r *Record) desired() (values [fieldCount]Value) {
	for i, f := range r.Fields {
		values[i] = f.Own
	}
	if n := r.Replicas(r.MaxReplicas); n > r.ownMinimum() || r.OffPeak.Lowers() {
		values[MinReplicas] = Value(n)
	}
	if own := values[Target]; own > 0 && Value(r.Target) > own {
		values[Target] = Value(r.Target)
	}
	if r.HPA && r.Window > 0 {
		values[Window] = Value(r.Window)
	}
	return values
}

func (r Record) decide(in Intent, now time.Time) (Record, Outcome) {
	d := in.Decision
	r.Component, r.Workload, r.Installation = d.Component.String(), in.Workload, cmp.Or(in.Installation, r.Installation)
	before := r.OffPeak
	r.Plan = PlanOf(d, r.Live, now)
	if before.backsOff() && d.Policy.OffPeakMinReplicas > 0 {
		r.OffPeak = before
	}
	r, _ = r.doubted(&in, r.Fields[MinReplicas].Reset, now)
	if in.OwnedTarget != nil {
		r = r.own(d, *in.OwnedTarget)
		r.pace(&in, now)
		return r, Outcome{}
	}
	r.Plan = r.above(r.ownMinimum())
	fromHPA := strings.HasPrefix(d.Policy.CPUUtilizationFrom, "HorizontalPodAutoscaler/")
	if fromHPA && r.Fields[Target].Own < Value(percent(d.Policy.CPUUtilization)) { // lowered while the run was under way
		r.Target, r.Window = 0, 0
	}
	return r.apply(&in, now)
}

// own returns the record of an HPA that self-scaling creates. Its original values are those of the policy.
func (r Record) own(d *schemas.Decision, target Value) Record {
	r.Owned = true
	r.Fields[MinReplicas].Own = Value(min(d.Policy.MinReplicas, d.MaxReplicas))
	r.Fields[MinReplicas].Desired = Value(r.Replicas(d.MaxReplicas))
	r.Fields[Target] = Field{State: State{Live: target, Own: target}, Desired: target}
	if r.Target > 0 {
		r.Fields[Target].Own = min(target, Value(percent(d.Policy.CPUUtilization)))
	}
	return r
}

// follow sets the live floor, where a decision allows one. One that reaches the user's minReplicas ends an off-peak
// minimum in any case. It leaves expiry and resets to a tick.
func (r Record) follow(in Intent, now time.Time) (Record, Outcome) {
	live := in.Live
	reset := !r.Owned && slices.ContainsFunc(r.Fields[:], func(f Field) bool { return f.Reset })
	offPeak := r.OffPeak.under(live.Replicas, now)
	ends := offPeak != r.OffPeak
	if r.Live == nil && !ends || !now.Before(r.Expires) || reset {
		return r, Outcome{Untouched: true}
	}
	r.OffPeak = offPeak
	if r.Live == nil {
		return r.apply(&in, now)
	}
	if live.Replicas > 0 && min(live.Replicas, r.MaxReplicas) <= r.lowestMinimum() {
		live = schemas.LiveFloor{}
	}
	// A floor keeps the explanation with which it began.
	same := live == *r.Live || live.Replicas > 0 && live.Replicas == r.Live.Replicas
	if same && !ends && !r.Rising() {
		return r, Outcome{}
	}
	if !same {
		r.Live = &live
	}
	return r.apply(&in, now)
}
