// Package replicas forwards to the package of the same name below autoscaler.
//
// Deprecated: Import github.com/self-scaling/self-scaling/autoscaler/replicas.
package replicas

import moved "github.com/self-scaling/self-scaling/autoscaler/replicas"

// The types that have moved.
type (
	Input = moved.Input
)

// The constants that have moved.
const (
	ClampHold        = moved.ClampHold
	ClampKept        = moved.ClampKept
	ClampMaxReplicas = moved.ClampMaxReplicas
	ClampMaxStep     = moved.ClampMaxStep
	ClampMinReplicas = moved.ClampMinReplicas
	ClampReleased    = moved.ClampReleased
	RangeFactor      = moved.RangeFactor
)

// The functions that have moved.
var (
	Ceil      = moved.Ceil
	Conclude  = moved.Conclude
	Count     = moved.Count
	Keep      = moved.Keep
	Limit     = moved.Limit
	Origin    = moved.Origin
	Plan      = moved.Plan
	Quantity  = moved.Quantity
	Recompute = moved.Recompute
	Release   = moved.Release
)
