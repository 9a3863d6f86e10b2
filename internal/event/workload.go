package event

import (
	"time"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// Workload is the present state of a workload.
type Workload struct {
	ID schemas.ComponentID
	// Labels are what a selector is compared with. LabelsUnknown means that some of them cannot be looked up now.
	Labels        map[string]string
	LabelsUnknown bool
	// Replicas is the number in its spec, and Pods the number that exist.
	Replicas, Pods, Ready int32
	Requests              schemas.Requests
	// Policy has its mode, its bounds, its lead time and the pace at which it may rise.
	Policy schemas.Policy
	// OneByOne means that it starts a pod only when the one before is Ready.
	OneByOne bool

	// Fixed means that it has no autoscaler. Otherwise, MinReplicas is the number in that, and Raised the floors
	// of events that it has recorded.
	Fixed       bool
	MinReplicas int32
	Raised      floor.Event
	// Disputed means that it has several autoscalers. None of them can hold a floor, so it is also Fixed and Barred.
	Disputed bool
	// RaiseMax returns the command that raises its maxReplicas to a number.
	RaiseMax func(int32) string

	// Barred says why it can have no floor in any mode, such as for a pause. It is nil if it can. If it is only
	// Uncertain, a floor that has begun stays.
	Barred    *schemas.EventObstacle
	Uncertain bool
	// ClusterFull means that no node has room for a further pod.
	ClusterFull bool
	// Unchecked names what may stop its pods, and could not be looked at. It names no workload and no namespace.
	Unchecked string

	// ReplicaFailure says why its pods cannot be created, and Pending why some do not start. Both are in the words
	// of Kubernetes, and empty if there is no such trouble.
	ReplicaFailure, Pending string
	PendingSince            time.Time

	// The rest is for one event. Usual is the forecast for its time, or nil.
	Usual *schemas.Usual
	// Base is the number of pods that a running multiple of the current pods has started from, or 0.
	Base int32
	// Promised is the highest floor of the events that come first in a quota. Quota is the room for more pods,
	// or nil without a limit.
	Promised int32
	Quota    Room
	// Refusal says why its autoscaler does not accept the floor.
	Refusal string
}

// The reasons of obstacles.
const (
	MaxReplicas    = "MaxReplicas"
	Quota          = "Quota"
	ClusterFull    = "ClusterFull"
	ScaleUpPolicy  = "ScaleUpPolicy"
	OrderedStart   = "OrderedStart"
	NoForecast     = "NoForecast"
	Mode           = "Mode"
	NoAutoscaler   = "NoAutoscaler"
	Unreadable     = "Unreadable"
	WriteRefused   = "WriteRefused"
	ReplicaFailure = "ReplicaFailure"
	PodsPending    = "PodsPending"
	PodsMissing    = "PodsMissing"
)

// existing returns the number of pods that already have room.
func (w *Workload) existing() int32 { return max(w.Pods, w.Promised) }

// barredFrom returns why an event can give the workload no floor, or nil.
func (w *Workload) barredFrom(spec *schemas.EventSpec) *schemas.EventObstacle {
	switch mode := w.Policy.Mode; {
	case w.Barred != nil:
		return w.Barred
	case mode == schemas.Auto, mode == schemas.Shadow && spec.IncludeShadow:
		return nil
	default:
		return &schemas.EventObstacle{Reason: Mode, Message: "Its mode is " + string(mode) + ", in which self-scaling writes no floor."}
	}
}

// Takes reports whether the workload takes the floor of an event that has begun. In doubt, it does.
func (w *Workload) Takes(spec *schemas.EventSpec) bool {
	return !w.Fixed && (w.Uncertain || w.barredFrom(spec) == nil)
}

// Missing returns a workload of a planned event that is not found now. The obstacle says why.
func Missing(x *schemas.EventWorkload, why schemas.EventObstacle) Workload {
	return Workload{ID: x.ID(), Replicas: x.Before, Fixed: true, Barred: &why, Uncertain: true, Policy: schemas.DefaultPolicy()}
}
