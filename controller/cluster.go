package controller

import (
	"cmp"
	"context"
	"fmt"
	"time"

	floors "github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// Cluster is the cluster that a controller works on. Package controller/cluster/clusterstate implements
// it for Kubernetes. All methods return soon after their context ends. The controller may call them
// again after an error. ReconcileFloors and SetLiveFloors may run at the same time as another method.
type Cluster interface {
	// Discover returns the components, sorted. It creates a policy without settings for
	// each service that has none.
	Discover(ctx context.Context) ([]Component, error)
	// Publish writes the state of each component to its policy. The controller calls it after
	// Discover, with the components in the same order. It returns the number of objects that it
	// changed, and may leave some for the next call.
	Publish(ctx context.Context, states []State) (int, error)
	// ReconcileFloors corrects the floors in the cluster. It releases a floor that has expired, or
	// whose component may not have one. If keep returns false for a component, the controller no longer
	// trusts its decision: a component that is gone loses its floor, and any other one gets at least its
	// own target and window back. It deletes an autoscaler that self-scaling created if the user has
	// created one for the same workload. It restores a floor that somebody removed before it expired,
	// and writes the next floor of a decision when its time has come. It continues after an error and
	// returns what it did.
	ReconcileFloors(ctx context.Context, now time.Time, keep func(schemas.ComponentID) bool) (Reconciled, error)
	// SetLiveFloors writes the live floors of the components whose decisions allow them. A component
	// without an entry has none. One that reaches the user's minReplicas ends an off-peak minimum, whatever the
	// decision allows. It returns the number of autoscalers that it changed, and may leave
	// some for the next call.
	SetLiveFloors(ctx context.Context, now time.Time, floors map[schemas.ComponentID]schemas.LiveFloor) (int, error)
}

// Reconciled is the result of [Cluster.ReconcileFloors].
type Reconciled struct {
	Expired  []schemas.ComponentID // floors that had expired
	Released []schemas.ComponentID // floors of components that may not have one
	Replaced []schemas.ComponentID // autoscalers of self-scaling that were deleted, because the user has created one
	Untuned  []schemas.ComponentID // autoscalers that keep their floor, and have their own target and window again

	Restored  []schemas.ComponentID // floors that somebody had removed
	Contested []schemas.ComponentID // floors that are not restored, because somebody removes them again and again

	Moved int       // floors that were changed because the time of the next one had come
	Next  time.Time // the time of the next such change, or zero

	// Checked says that the floors were checked in spite of an error, which concerns only writes to single autoscalers.
	Checked bool
}

// Component is the state of a component in the cluster.
type Component struct {
	ID schemas.ComponentID
	// Mode is the mode in its policy, or empty if the policy is not valid.
	Mode schemas.Mode
	// Settings spells what people have set about its floor, in any form. A change asks for a new
	// decision.
	Settings string
	// Edited means that its policy has changed since a controller last wrote its status.
	Edited bool
	// Defaults is [schemas.Policy.Defaults] of its policy.
	Defaults string
	// Target is the workload, such as "Deployment/web". It may be empty.
	Target string
	// Replicas is the number in the workload's spec.
	Replicas int32
	// RollingOut means that its pods are of several revisions.
	RollingOut bool
	// Floor is the current floor, if there is one, and Expires is the time at which it ends.
	Floor   *int32
	Expires time.Time
	// Live is the live floor in the autoscaler. It is nil if the component may have none. In the
	// [State] of mode Shadow, it is the one that mode Auto would write.
	Live *schemas.LiveFloor
	// Event is the ScalingEvent whose floor the autoscaler has, as in "shop/sale". It is otherwise empty.
	Event string
	// Held says that the autoscaler has the record of a floor, which may be the user's own number for
	// now. Least and Most are the user's own bounds.
	Held        bool
	Least, Most int32
	// Conflict names what else controls the number of replicas. It is empty if nothing does.
	Conflict string
	// Problem explains why the component cannot be scaled, or why its policy is not valid.
	Problem string
	// Unscaled explains why the component has no autoscaler for a floor, although its mode is
	// Auto. It is otherwise empty.
	Unscaled string
	// Withheld says why the mode is Shadow although Auto is asked for, and what to set. It is otherwise empty.
	Withheld string
	// Paused says that the mode is Off because of a pause.
	Paused bool
	// Contest names the fields of the autoscaler that are given up, because somebody resets them again
	// and again. It is empty if there are none.
	Contest string
	// MinReplicas is the number that the autoscaler has, whoever has set it. It is nil if that is unknown.
	MinReplicas *int32
}

// mayHold reports whether the component may have a floor. If its policy is not valid, it keeps its floor
// until that expires.
func (c *Component) mayHold() bool { return floors.Facts{Mode: c.Mode}.Reason() == "" }

// scaled reports whether a run writes floors for the component.
func (c *Component) scaled() bool {
	return c.Mode == schemas.Auto && c.Conflict == "" && c.Problem == "" && c.Unscaled == ""
}

// State is the state of a component and of its newest decision.
type State struct {
	Component
	// Asked is the floor that the autoscaler has or, in mode Shadow, would have. It is nil if the
	// newest decision asks for none.
	Asked *int32
	// Reason and Message explain Asked.
	Reason  schemas.Reason
	Message string
	// LastForecast is the time at which the newest forecast of the component was used. It is zero
	// if there is none.
	LastForecast time.Time
	// Accuracy is in percent, see package accuracy. A resource without a known accuracy has no
	// entry.
	Accuracy map[schemas.Resource]int32
	// Advice says that another target of the autoscaler would be better, and how to set it. It is
	// empty if none would.
	Advice string
	// Shortage says that the forecast of the next day needs more than maxReplicas. It is otherwise nil.
	Shortage *schemas.Shortage
	// Budget says that the budget limits the floors, and what a larger one would buy. It is otherwise empty.
	Budget string
	// Cut says that a limit keeps the floor below what the component needs. It is otherwise empty.
	Cut string
	// Unapplied says that the autoscaler is below the floor of the newest decision, and why. It is otherwise
	// empty.
	Unapplied string
}

// Good reports whether the newest decision is as it should be: its floor applies, or would apply
// in mode Auto, or the component needs none.
func (s *State) Good() bool {
	return s.Reason.HasFloor() || s.Reason == schemas.NothingToGain
}

// state returns the state of a component at now. Decision is the newest one, or nil.
func state(c Component, decision *schemas.Decision, accuracy map[schemas.Resource]int32, now time.Time) State {
	s := State{Component: c, Accuracy: accuracy}
	if decision != nil {
		s.Reason, s.Message, s.Advice = decision.Reason, decision.Message, decision.Advice
		if decision.AdviceCommand != "" {
			s.Advice += ` To apply it, set "tuning: apply" in the ScalingPolicy, or run ` + decision.AdviceCommand
		}
		if decision.Reason.HasFloor() {
			floor := decision.FloorAt(now)
			if c.Live != nil && floors.Higher(floor, c.Live.Replicas, decision.MaxReplicas) > floor {
				floor = floors.Higher(floor, c.Live.Replicas, decision.MaxReplicas)
				s.Message = fmt.Sprintf("the real-time floor is %d, because %s; from the forecast: %s", floor, c.Live.Message, s.Message)
			}
			if has := c.MinReplicas; c.Mode == schemas.Auto && has != nil && *has != floor && c.Event == "" && !(decision.OffPeak.Lowers(now) && *has < decision.Policy.MinReplicas) {
				cause := ""
				if decision.Policy.ScaleUp != nil && *has < floor {
					cause = ", because its behavior.scaleUp limits how fast a floor may rise"
				}
				s.Message = fmt.Sprintf("self-scaling has computed a floor of %d, but the autoscaler has a minReplicas of %d%s: %s", floor, *has, cause, s.Message)
				floor = *has
			}
			s.Asked = &floor
		}
		if decision.Reason.UsesForecast() && decision.Reason != schemas.FloorAnnounced || decision.Reason == schemas.NothingToGain {
			s.LastForecast = decision.Time
		}
	}
	switch {
	case c.Paused:
		s.Asked, s.Reason, s.Message = nil, schemas.NotManaged, "self-scaling is paused for this workload, so your own minReplicas applies"
	case c.Mode == schemas.Off:
		s.Asked, s.Reason, s.Message = nil, schemas.NotManaged, "the mode is Off, so your own minReplicas applies"
	case c.Conflict != "":
		s.Asked, s.Reason, s.Message = nil, schemas.TargetNotScalable, c.Conflict
	case c.Problem != "":
		s.Asked, s.Reason, s.Message = nil, schemas.TargetNotScalable, c.Problem
	case c.Unscaled != "":
		s.Asked, s.Reason, s.Message = nil, schemas.NoAutoscaler, c.Unscaled
	case decision == nil:
		s.Reason, s.Message = schemas.InsufficientData, "no run has computed a floor for it yet"
	case !now.Before(decision.Expires):
		s.Asked, s.Reason = nil, schemas.FloorReleased
		s.Message = "no run has computed a floor since " + decision.Time.UTC().Format(time.RFC3339) + ", and that floor has expired, so your own minReplicas applies"
	default:
		s.Shortage, s.Budget = decision.Shortage, decision.BudgetWarning()
		s.Cut = cmp.Or(sizing.Cut(decision.Clamps, decision.MinReplicas), sizing.Capped(decision.Message, decision.FloorAt(now)))
	}
	switch {
	case c.Floor == nil:
	case c.Event != "" && !c.Paused:
		s.Asked, s.Message = c.Floor, fmt.Sprintf("the ScalingEvent %s has set the floor to %d; without it: %s", c.Event, *c.Floor, s.Message)
	case s.Asked == nil || c.Mode != schemas.Auto: // its release is refused, or still to come
		s.Asked = c.Floor
		s.Message = fmt.Sprintf("the autoscaler still has a floor of %d; without it: %s", *c.Floor, s.Message)
	}
	s.noteOffPeak(decision, now)
	return s
}
