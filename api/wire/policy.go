package wire

import "github.com/self-scaling/self-scaling/schemas"

// Settings are the settings of a service or a component. Unset ones are nil.
type Settings = schemas.Settings

// ComponentPolicy holds the settings of one component and the policy that results from
// them.
//
// A change is a JSON merge patch (RFC 7396) of [Settings]: null removes a setting, and an
// absent member leaves it unchanged.
type ComponentPolicy struct {
	ID       ComponentID `json:"id"`
	Settings Settings    `json:"settings" doc:"The settings of this workload"`
	Service  Settings    `json:"service" doc:"The settings of its service"`
	Policy   Policy      `json:"policy" doc:"The resulting policy, with all defaults filled in"`
}

// ServicePolicy holds the settings of a service and of its components.
type ServicePolicy struct {
	Namespace  string              `json:"namespace,omitempty"`
	Service    string              `json:"service"`
	Settings   Settings            `json:"settings" doc:"The settings of all its workloads"`
	Components map[string]Settings `json:"components" nullable:"false" doc:"The settings of single workloads, by name"`
}

// Pause is the state of a pause.
type Pause struct {
	Namespace string `json:"namespace,omitempty"`
	Service   string `json:"service,omitempty" doc:"Absent for the whole installation"`
	Paused    bool   `json:"paused" doc:"Whether it is paused now. A service that is resumed stays paused as long as the installation is"`
}

// Overrides are the autoscalers that do not have their original settings.
type Overrides struct {
	Items  []Override `json:"items"`
	Unread []string   `json:"unread,omitempty" doc:"The watched namespaces that were not checked, because they are deleted or may not be read"`
	// Unlisted includes Unread.
	Unlisted []string `json:"unlisted,omitempty" doc:"The watched namespaces whose workloads are in no list, because their autoscalers, pods or workloads cannot be read"`
}

// Override is an autoscaler with a floor, or with another setting of self-scaling.
type Override struct {
	Namespace  string   `json:"namespace"`
	Service    string   `json:"service,omitempty" doc:"The group of its workload"`
	Autoscaler string   `json:"autoscaler" doc:"Its kind and name, such as HorizontalPodAutoscaler/web"`
	Changes    []string `json:"changes" doc:"What a pause would restore, such as minReplicas 6 -> 2"`
}
