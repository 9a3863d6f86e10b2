package runtime

import (
	"fmt"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file keeps the floors of a group of components below the Ceiling of their targets.

// holdRoom reserves room for all floors that the previous decision still allows, and asks for those of the new one. A
// decision that is not on record as applied may have been written all the same, or may still be.
func (r *Result) holdRoom() {
	c, previous := r.Candidate, r.Candidate.Previous
	if c.Target == nil || c.Target.Ceiling == nil {
		return
	}
	holds := previous != nil && previous.Policy.Mode == schemas.Auto && c.Now.Before(previous.Expires)
	if holds {
		c.Target.Ceiling.Hold(replicas.Top(previous))
	}
	d := r.Decision
	if d.Policy.Mode != schemas.Auto || c.Target.Hindrance() != "" {
		return
	}
	if fair, ok := c.Target.Ceiling.(framework.FairCeiling); ok {
		room := c.Room() // a share beyond it would be lost to all
		fair.Ask(min(d.MinReplicas, room), min(plannedTop(d), room), min(replicas.Top(d), room))
	} else if holds {
		c.Target.Ceiling.Keep(min(previous.MinReplicas, d.MinReplicas))
	}
}

// plannedTop returns the highest floor of a decision without its live floors.
func plannedTop(d *schemas.Decision) int32 {
	planned := *d
	planned.Live = nil
	return replicas.Top(&planned)
}

// grant returns the part of a floor that fits.
func (r *Result) grant(floor int32) (int32, string) {
	t := r.Candidate.Target
	if t == nil || t.Ceiling == nil {
		return floor, ""
	}
	return t.Ceiling.Grant(floor, r.Decision.Policy.Mode == schemas.Auto)
}

// fitFloor limits the floor of a decision, whether it is forecast, scheduled or kept from the run before.
func (r *Result) fitFloor() {
	d := r.Decision
	granted, reason := r.grant(d.MinReplicas)
	if granted >= d.MinReplicas {
		return
	}
	replicas.Limit(d, replicas.ClampCapacity, granted, reason)
	if d.Reason.UsesForecast() {
		replicas.Conclude(d)
	} else {
		d.Message += fmt.Sprintf("; limited to %d, because %s", granted, reason)
	}
}

// reserveMoves takes room for the planned floors of a decision. They come before the live floors of all workloads, which
// may never be needed. Since they reach beyond the next run, that run finds the room for a rise free.
func (r *Result) reserveMoves() { r.grant(plannedTop(r.Decision)) }

// fitLaterFloors limits the planned and the live floors that may follow a decision.
func (r *Result) fitLaterFloors() {
	d := r.Decision
	top := replicas.Top(d)
	if granted, reason := r.grant(top); granted < top {
		replicas.Cap(d, max(granted, d.MinReplicas))
		d.Message += fmt.Sprintf("%s%d, because %s", sizing.LaterLimit, max(granted, d.MinReplicas), reason)
	}
}
