// Package runtime forwards to the package of the same name below autoscaler.
//
// Deprecated: Import github.com/self-scaling/self-scaling/autoscaler/framework/runtime.
package runtime

import moved "github.com/self-scaling/self-scaling/autoscaler/framework/runtime"

// The types that have moved.
type (
	Factory    = moved.Factory
	Framework  = moved.Framework
	Note       = moved.Note
	Options    = moved.Options
	PanicError = moved.PanicError
	Profile    = moved.Profile
	Registry   = moved.Registry
	Result     = moved.Result
	Session    = moved.Session
)

// The constants that have moved.
const (
	DefaultHorizon  = moved.DefaultHorizon
	DefaultInterval = moved.DefaultInterval
)

// The functions that have moved.
var (
	New          = moved.New
	ParseProfile = moved.ParseProfile
)
