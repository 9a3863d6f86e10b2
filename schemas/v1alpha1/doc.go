// Package v1alpha1 holds the ScalingPolicy. Its spec says what self-scaling may do for
// the components of one service, and its status says what self-scaling does. The
// controller creates a policy without settings when it finds a new service. From then
// on, the spec belongs to the operator.
//
// [CRD] is the CustomResourceDefinition as a cluster takes it.
//
// +kubebuilder:object:generate=true
package v1alpha1

import _ "embed"

//go:generate go run sigs.k8s.io/controller-tools/cmd/controller-gen@v0.19.0 object paths=./...;../
//go:generate go run ./generate

// The names under which a cluster knows the object.
const (
	Group    = "self-scaling.github.io"
	Version  = "v1alpha1"
	Kind     = "ScalingPolicy"
	Resource = "scalingpolicies"
)

// CRD is the CustomResourceDefinition, in YAML.
//
//go:embed scalingpolicies.yaml
var CRD []byte

// The names of a ScalingEvent. Its spec is a schemas.EventSpec, and its status a schemas.EventStatus.
const (
	EventKind     = "ScalingEvent"
	EventResource = "scalingevents"
)

// EventCRD is the CustomResourceDefinition of ScalingEvents, in YAML.
//
//go:embed scalingevents.yaml
var EventCRD []byte
