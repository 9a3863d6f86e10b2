package floor

import (
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// The places in [Record.Fields] of the fields that self-scaling overrides.
const (
	MinReplicas = iota
	Target      // the target CPU utilization, in percent
	Window      // the scale-down stabilization window, in seconds
	fieldCount
)

// Record is what self-scaling overrides in one autoscaler, and for how long.
type Record struct {
	Plan
	Event Event
	// Component and Workload are what the floor was decided for, and Installation is who has decided.
	Component, Workload, Installation string
	Fields                            [fieldCount]Field
	// Contested is the [Autoscaler.SetBy] of a tool that resets the floor again and again. Nothing is
	// overridden until that changes, or the record expires.
	Contested string
	Pace      Pace

	Autoscaler
}

// Autoscaler has the facts about the autoscaler that a record belongs to.
type Autoscaler struct {
	// Recorded means that it has a record. Otherwise, the [Record] is blank.
	Recorded bool
	// HPA is false for a ScaledObject, and Owned means that self-scaling has created it.
	HPA, Owned  bool
	Paused      bool
	MaxReplicas int32
	// ScaleUp is the pace at which its minReplicas may rise, or nil.
	ScaleUp *schemas.ScaleUpLimit
	// ScaleTarget is the workload that it scales now.
	ScaleTarget string
	// SetBy is its minReplicas and who has set that. It is needed only after a reset.
	SetBy string
}

// Field is a field that self-scaling can override.
type Field struct {
	State
	Desired Value
	Resets  Resets
}

// Overridden reports whether the field is to have another value than the user's.
func (f Field) Overridden() bool { return !f.Desired.Is(f.Own) }

// Changes reports whether the field has to be written.
func (f Field) Changes() bool { return !f.Desired.Is(f.Live) }

// Holds reports whether the record is needed: something is overridden, may be before the next decision, or
// is in a backoff after too many resets.
func (r *Record) Holds() bool {
	return r.Moves() || r.Event.Replicas > 0 || r.Rising() || slices.ContainsFunc(r.Fields[:], func(f Field) bool { return f.Overridden() || f.Resets.Contested() })
}

// Changes reports whether a field has to be written.
func (r *Record) Changes() bool { return slices.ContainsFunc(r.Fields[:], Field.Changes) }

// ownMinimum returns the user's minReplicas.
func (r *Record) ownMinimum() int32 { return int32(max(r.Fields[MinReplicas].Own, 0)) }

// restored returns the record with the user's original values.
func (r Record) restored() Record {
	r.Plan = Plan{Floors: schemas.Moves{{}}, Expires: r.Expires}
	r.Pace, r.Event = Pace{}, Event{}
	for i, f := range r.Fields {
		r.Fields[i] = Field{State: f.State, Desired: f.Own}
	}
	return r
}
