package v1alpha1

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/schemas"
)

// ScalingPolicy is what an operator wants for the components of one service.
//
// +kubebuilder:object:root=true
type ScalingPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   ScalingPolicySpec   `json:"spec"`
	Status ScalingPolicyStatus `json:"status,omitempty"`
}

// ScalingPolicyList is a list of policies.
//
// +kubebuilder:object:root=true
type ScalingPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []ScalingPolicy `json:"items"`
}

// ScalingPolicySpec belongs to the operator. Settings given beside the service
// hold for all of its components; those of a component win over them.
type ScalingPolicySpec struct {
	// Service is the value of the service's label. It cannot be changed.
	Service          string `json:"service"`
	schemas.Settings `json:",inline"`
	// Components holds what differs for single components, by name.
	Components []ComponentSettings `json:"components,omitempty"`
}

// ComponentSettings are the settings of one component.
type ComponentSettings struct {
	// Name is the value of the component's label.
	Name             string `json:"name"`
	schemas.Settings `json:",inline"`
}

// The conditions of a policy.
const (
	// ConditionReady is True if the settings of the policy are valid. Helm and Flux wait for it, so
	// it depends on nothing else.
	ConditionReady = "Ready"
	// ConditionFloorsReady is True if every workload in mode Auto has its floor, or needs none.
	ConditionFloorsReady = "FloorsReady"
	// ConditionConflict is True where somebody else owns the number of replicas
	// of a component, so that it is left alone.
	ConditionConflict = "Conflict"
	// ConditionMaxReplicasTooLow is there, and True, while a component has a warning about that.
	ConditionMaxReplicasTooLow = "MaxReplicasTooLow"
	// ConditionBudgetLimited is there, and True, while the budget limits the floors of a component.
	ConditionBudgetLimited = "BudgetLimited"
)

// ScalingPolicyStatus is what became of the policy. It belongs to the
// controller.
type ScalingPolicyStatus struct {
	// ObservedGeneration is no longer written, because Helm and Flux would wait for the controller
	// after each edit. Each condition has the generation that it is about.
	ObservedGeneration int64              `json:"observedGeneration,omitempty"`
	Conditions         []metav1.Condition `json:"conditions,omitempty"`
	// Mode is the service's mode in words, which the spec need not be (see
	// [schemas.Mode.UnmarshalJSON]).
	Mode schemas.Mode `json:"mode,omitempty"`
	// LastForecast is when the newest forecast of any component was made.
	LastForecast *metav1.Time `json:"lastForecast,omitempty"`
	// MovesFloors says that the controller which has written this changes floors between runs.
	MovesFloors bool `json:"movesFloors,omitempty"`
	// Summary says how many components there are, and how many of them have a
	// floor, as in "2/3".
	Summary string `json:"summary,omitempty"`
	// Replicas is the floor of each component in words, as in "web=5 db=1",
	// because kubectl prints no more than one value of a list.
	Replicas string `json:"replicas,omitempty"`
	// NextFloor is the first of the components' next announced floors.
	NextFloor  string            `json:"nextFloor,omitempty"`
	Components []ComponentStatus `json:"components,omitempty"`
	// Note says what overrides the mode: a pause, another policy, or components in mode Auto.
	Note string `json:"note,omitempty"`
	// Names says which workload has, or had, the name of each component.
	Names []GivenName `json:"names,omitempty"`
}

// GivenName ties the name of a component, and with it the history, to a workload.
type GivenName struct {
	Name string `json:"name"`
	// Target is the workload, as in "Deployment/web", and Instance its label app.kubernetes.io/instance.
	Target   string `json:"target"`
	Instance string `json:"instance,omitempty"`
}

// ComponentStatus is what became of one component.
type ComponentStatus struct {
	Name string       `json:"name"`
	Mode schemas.Mode `json:"mode,omitempty"`
	// Target is the workload, as in "Deployment/web".
	Target string `json:"target,omitempty"`
	// Floor is the number of replicas that the autoscaler has as its least or, in mode
	// Shadow, would have. Applied says whether it is in force, until Expires.
	Floor   *int32       `json:"floor,omitempty"`
	Applied bool         `json:"applied"`
	Expires *metav1.Time `json:"expires,omitempty"`
	// Reason is a machine word, see [schemas.Reason].
	Reason  schemas.Reason `json:"reason,omitempty"`
	Message string         `json:"message,omitempty"`
	// LiveMessage has the reading that asks for the floor, if that is a live floor in mode Shadow.
	LiveMessage string `json:"liveMessage,omitempty"`
	// Warning says that the forecast of the next day needs more than maxReplicas.
	Warning string `json:"warning,omitempty"`
	// Budget says that the budget limits the floors, and what a larger one would buy.
	Budget string `json:"budget,omitempty"`
	// ReadyForAuto says that the results of mode Shadow justify mode Auto. Promotion has the evidence, or says
	// what is missing.
	ReadyForAuto bool   `json:"readyForAuto,omitempty"`
	Promotion    string `json:"promotion,omitempty"`
	// Advice says that another target of the autoscaler would be better.
	Advice string `json:"advice,omitempty"`
	// NextFloor is the next floor that is announced, as in "20 at Fri 18:00".
	NextFloor    string       `json:"nextFloor,omitempty"`
	LastForecast *metav1.Time `json:"lastForecast,omitempty"`
	// Accuracy is 100 x (1 - sum|actual - median| / sum actual) over the last
	// whole UTC day, at least 0, in percent. A resource that could not be
	// judged is absent.
	Accuracy map[schemas.Resource]int32 `json:"accuracy,omitempty"`
}

// Summarize fills in Summary and Replicas from the components.
func (s *ScalingPolicyStatus) Summarize() {
	applied, floors := 0, []string(nil)
	for _, c := range s.Components {
		if c.Applied {
			applied++
		}
		if c.Floor != nil {
			floors = append(floors, fmt.Sprintf("%s=%d", c.Name, *c.Floor))
		}
	}
	s.Summary = fmt.Sprintf("%d/%d", applied, len(s.Components))
	s.Replicas = strings.Join(floors, " ")
}

// Policy returns the policy of a component: base, overlaid with what the
// service and then the component set. It returns an error with
// [schemas.CodeInvalidConfig] where the outcome breaks a rule, as for bounds
// that are in order each for itself but not together.
func (p *ScalingPolicy) Policy(component string, base schemas.Policy) (schemas.Policy, error) {
	p.Spec.Overlay(&base)
	for i := range p.Spec.Components {
		if c := &p.Spec.Components[i]; c.Name == component {
			c.Overlay(&base)
		}
	}
	if err := base.Validate(); err != nil {
		return schemas.Policy{}, schemas.Errorf(schemas.CodeInvalidConfig, "%s %s: component %s: %w", Kind, strings.TrimPrefix(p.Namespace+"/"+p.Name, "/"), component, err)
	}
	return base, nil
}

// Announced returns the floors that are announced for a component.
func (p *ScalingPolicy) Announced(component string) schemas.Announcements {
	for i := range p.Spec.Components {
		if c := &p.Spec.Components[i]; c.Name == component && c.Announced != nil {
			return c.Announced
		}
	}
	return p.Spec.Announced
}

// Profile returns the name of the set of plugins that decides for a component,
// empty where the policy leaves it open.
func (p *ScalingPolicy) Profile(component string) string {
	for i := range p.Spec.Components {
		if c := &p.Spec.Components[i]; c.Name == component && c.Profile != nil {
			return *c.Profile
		}
	}
	if p.Spec.Profile != nil {
		return *p.Spec.Profile
	}
	return ""
}

// Mode returns the mode of the service, which holds for all components that have none of
// their own.
func (p *ScalingPolicy) Mode() schemas.Mode {
	if p.Spec.Mode == nil {
		return schemas.Shadow
	}
	return *p.Spec.Mode
}

// LeadTimeSet reports whether the policy sets the lead time of a component, so
// that a measured one must not be used.
func (p *ScalingPolicy) LeadTimeSet(component string) bool {
	for i := range p.Spec.Components {
		if c := &p.Spec.Components[i]; c.Name == component && c.LeadTime != nil {
			return true
		}
	}
	return p.Spec.LeadTime != nil
}
