package schemas

import "time"

// EventPhase says how far a ScalingEvent is.
type EventPhase string

// The phases.
const (
	EventScheduled   EventPhase = "Scheduled"
	EventRampingUp   EventPhase = "RampingUp"
	EventActive      EventPhase = "Active"
	EventRampingDown EventPhase = "RampingDown"
	EventEnded       EventPhase = "Ended"
	// EventInvalid means that the spec cannot be carried out, and that the event has no floors. An event that
	// has begun does not get this phase: it keeps its last valid plan.
	EventInvalid EventPhase = "Invalid"
)

// EventStatus is the check of a ScalingEvent, its progress and its result. The controller also keeps here
// what must not be measured again after a restart.
type EventStatus struct {
	ObservedGeneration int64      `json:"observedGeneration,omitempty" doc:"The generation of the spec that this status is about. In the cluster, only the conditions have it, so that no deployment waits for the controller."`
	Phase              EventPhase `json:"phase,omitempty" doc:"Scheduled, RampingUp, Active, RampingDown, Ended or Invalid."`
	Message            string     `json:"message,omitempty" doc:"The state in a sentence."`
	Amount             string     `json:"amount,omitempty" doc:"What the event asks for, in words."`
	RampStart          time.Time  `json:"rampStart,omitzero" doc:"When the first floors rise."`
	Start              time.Time  `json:"start,omitzero" doc:"When the pods are to be Ready."`
	End                time.Time  `json:"end,omitzero" doc:"When the floors begin to fall."`
	Pods               string     `json:"pods,omitempty" doc:"The Ready and the planned pods, such as 38/40."`

	Total      EventTotal       `json:"total,omitzero" doc:"The sums over all workloads."`
	Workloads  []EventWorkload  `json:"workloads,omitempty" doc:"The workloads that the event selects."`
	Conditions []EventCondition `json:"conditions,omitempty" doc:"Feasible is True if no obstacle was found. PodsReady is True while the planned pods are Ready. Ended is True afterwards."`

	Warnings  []string `json:"warnings,omitempty" doc:"What needs attention although it is no obstacle, such as an invalid edit that is ignored."`
	Unchecked []string `json:"unchecked,omitempty" doc:"What was not checked, and can still keep pods from starting, such as the room on nodes."`

	Verdict string       `json:"verdict,omitempty" doc:"The result of the check in a sentence. It is absent in an Invalid event, and in a status of release 0.3.0, which observed nothing."`
	Causes  []EventCause `json:"causes,omitempty" doc:"The obstacles of all workloads, grouped by their reason. The most frequent one is the first."`

	Accepted *EventSpec `json:"accepted,omitempty" doc:"The last valid spec of an event that has begun. It is carried out while an edit is invalid."`
}

// EventCause stands for all obstacles of a ScalingEvent that have one reason.
type EventCause struct {
	Reason    string `json:"reason" doc:"The reason of the obstacles."`
	Workloads int32  `json:"workloads" doc:"The number of workloads that have such an obstacle."`
	Example   string `json:"example" doc:"The first of these workloads, as namespace/service/component."`
	Message   string `json:"message" doc:"The obstacle of that workload. A long one is shortened."`
	Remedy    string `json:"remedy,omitempty" doc:"What removes these obstacles, in words."`
	Command   string `json:"command,omitempty" doc:"The shell command that removes them, if it is the same for all."`
	Commands  int32  `json:"commands,omitempty" doc:"The number of different commands that these obstacles have."`
}

// EventTotal has the sums of an [EventStatus].
type EventTotal struct {
	Workloads int32 `json:"workloads" doc:"The number of selected workloads."`
	Blocked   int32 `json:"blocked" doc:"The number of those that will not get the pods that the event asks for."`
	Held      int32 `json:"held,omitempty" doc:"The number of those whose autoscaler was seen to have the whole floor."`
	EventPods
	Currency string `json:"currency,omitempty" doc:"The currency of the costs."`
}

// EventPods has the numbers of a workload or of a whole event.
type EventPods struct {
	Before  int32 `json:"before" doc:"The pods now or, once the floors have begun to rise, the pods before that."`
	Asked   int32 `json:"asked" doc:"The pods that the event asks for. A workload without a forecast adds none."`
	Planned int32 `json:"planned" doc:"The pods at the peak, within all limits."`
	Ready   int32 `json:"ready" doc:"The planned pods that are Ready."`

	AddedCores     float64 `json:"addedCores" doc:"The CPU requests of the added pods."`
	AddedMemoryGiB float64 `json:"addedMemoryGiB" doc:"The memory requests of the added pods."`
	Cost           float64 `json:"cost,omitempty" doc:"The price of these requests from the first to the last added pod. It is absent if the installation has no prices."`

	ObservedTimes float64 `json:"observedTimes,omitempty" doc:"After the event: the highest usage of a quarter of an hour, as a multiple of the forecast."`
}

// EventWorkload is the part of one workload in a ScalingEvent.
type EventWorkload struct {
	Namespace string `json:"namespace" doc:"The namespace of the workload."`
	Service   string `json:"service" doc:"The group of the workload, which has one ScalingPolicy."`
	Component string `json:"component" doc:"The name of the workload within that group."`
	EventPods
	Floor     int32           `json:"floor,omitempty" doc:"The floor at the peak. It is absent if the workload can have none."`
	Base      int32           `json:"base,omitempty" doc:"The pods that timesCurrent multiplies, if another event had already added some."`
	Since     time.Time       `json:"since,omitzero" doc:"When its ramp began. From then on, its pods and its forecast are not measured again."`
	ReadyBy   time.Time       `json:"readyBy,omitzero" doc:"When its ramp ends, so that its last pod is Ready at the start."`
	Usual     *Usual          `json:"usual,omitempty" doc:"Its forecast for the time of the event."`
	Obstacles []EventObstacle `json:"obstacles,omitempty" doc:"Why it will not get the pods that the event asks for."`

	MinReplicas int32 `json:"minReplicas,omitempty" doc:"The minReplicas that its autoscaler was seen to have. It is absent if there is no autoscaler, or if that cannot be read."`
	Held        bool  `json:"held,omitempty" doc:"True while the event runs and the workload was seen to have the whole floor, on its autoscaler or as a fixed number of replicas."`
}

// ID returns the name of the workload.
func (w *EventWorkload) ID() ComponentID {
	return ComponentID{Namespace: w.Namespace, Service: w.Service, Component: w.Component}
}

// EventObstacle keeps a workload from getting its pods.
type EventObstacle struct {
	Reason  string `json:"reason" doc:"MaxReplicas, Quota, ClusterFull, ScaleUpPolicy, Mode, Paused, ReadOnly, NoForecast, NoAutoscaler, NotScalable, InvalidPolicy, OrderedStart, WriteRefused, ReplicaFailure, PodsPending, PodsMissing or Unreadable."`
	Message string `json:"message" doc:"The obstacle in a sentence."`
	Command string `json:"command,omitempty" doc:"A shell command that removes it."`
}

// EventCondition is a condition of Kubernetes.
type EventCondition struct {
	Type               string    `json:"type" doc:"Feasible, PodsReady or Ended."`
	Status             string    `json:"status" doc:"True or False."`
	ObservedGeneration int64     `json:"observedGeneration,omitempty" doc:"The generation of the spec that it is about."`
	LastTransitionTime time.Time `json:"lastTransitionTime" doc:"When the status last changed."`
	Reason             string    `json:"reason" doc:"The reason in one word."`
	Message            string    `json:"message,omitempty" doc:"The reason in a sentence."`
}

// ScalingEvent is an event with its name.
type ScalingEvent struct {
	Namespace string      `json:"namespace" doc:"The namespace of the event."`
	Name      string      `json:"name" doc:"The name of the event."`
	Created   time.Time   `json:"created,omitzero" doc:"When it was created. It is absent in a dry run."`
	Spec      EventSpec   `json:"spec" doc:"What is asked for."`
	Status    EventStatus `json:"status" doc:"The check, the progress and the result."`
}
