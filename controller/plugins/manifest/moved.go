// Package manifest forwards to the package of the same name below autoscaler.
//
// Deprecated: Import github.com/self-scaling/self-scaling/autoscaler/plugins/manifest.
package manifest

import moved "github.com/self-scaling/self-scaling/autoscaler/plugins/manifest"

// The types that have moved.
type (
	Binder = moved.Binder
)

// The constants that have moved.
const (
	AnnotationDescription = moved.AnnotationDescription
	BinderName            = moved.BinderName
	LabelManagedBy        = moved.LabelManagedBy
	LabelService          = moved.LabelService
	LabelServiceComponent = moved.LabelServiceComponent
	ManagedBy             = moved.ManagedBy
)

// The functions that have moved.
var (
	Encode = moved.Encode
	HPA    = moved.HPA
	Name   = moved.Name
	New    = moved.New
)
