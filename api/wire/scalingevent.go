package wire

import "github.com/self-scaling/self-scaling/schemas"

// NewScalingEvent is an event to check or to create.
type NewScalingEvent struct {
	Name string            `json:"name" minLength:"1" maxLength:"253" example:"black-friday"`
	Spec schemas.EventSpec `json:"spec"`
}

// ScalingEventList has the events that a caller may see.
type ScalingEventList struct {
	Items []schemas.ScalingEvent `json:"items" nullable:"false"`
}
