package wire

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// ComponentID names one component of one service.
type ComponentID struct {
	Namespace string `json:"namespace,omitempty" doc:"Namespace; absent without a cluster" example:"shop"`
	Service   string `json:"service" doc:"The name of the service, which is a group of workloads with one ScalingPolicy, and not a Kubernetes Service" example:"store"`
	Component string `json:"component" doc:"The name of the component, which is one workload of that group" example:"web"`
}

// Component is one component: its policy, its workload and its newest decision.
type Component struct {
	ID     ComponentID `json:"id"`
	Policy Policy      `json:"policy" doc:"The policy of the workload, with all defaults filled in"`
	// PolicyVersion is the ETag of [ComponentPolicy], which changes with the
	// policy alone.
	PolicyVersion string `json:"policyVersion,omitempty" doc:"ETag of the workload's policy, for If-Match in a change; absent if the policy cannot be changed here"`
	PolicyError   string `json:"policyError,omitempty" doc:"What is wrong with the settings. Until they are corrected, the default policy applies, in mode Shadow"`
	Paused        bool   `json:"paused,omitempty" doc:"Whether its service or the installation is paused. Its mode then counts as Off"`
	Withheld      string `json:"withheld,omitempty" doc:"Why its mode is Shadow although Auto is set, and what to change; absent unless the installation is read-only"`
	Profile       string `json:"profile,omitempty" doc:"The set of plugins that decides for the workload; absent if it is the installation's"`

	Labels    map[string]string `json:"labels,omitzero" required:"false" doc:"The labels that a selector is matched against: those of the workload and of its autoscaler, which take precedence. Absent if they are unknown"`
	Sources   map[string]string `json:"sources,omitempty" doc:"Where each setting comes from, by its name: a ScalingPolicy, an entry of the defaults, the autoscaler or a measurement. Other settings have their built-in defaults"`
	ModeNote  string            `json:"modeNote,omitempty" doc:"Why the mode is not the one that the defaults ask for, if it is unclear whether a person has chosen it"`
	Promotion *Promotion        `json:"promotion,omitempty" doc:"Whether its results in mode Shadow justify mode Auto; absent if it is not judged. In mode Auto, it is present only after a promotion"`

	Target          *Target            `json:"target,omitempty" doc:"The Kubernetes object that is scaled, such as a Deployment; absent if it is unknown"`
	Autoscaler      string             `json:"autoscaler,omitempty" doc:"The autoscaler whose floor self-scaling sets" example:"HorizontalPodAutoscaler/web"`
	Owned           bool               `json:"owned,omitempty" doc:"Whether self-scaling created that autoscaler"`
	AutoscalerMin   *int32             `json:"autoscalerMinReplicas,omitempty" doc:"The present minReplicas of that autoscaler"`
	AutoscalerAt    time.Time          `json:"-"` // when that number was read
	Floor           *int32             `json:"floor,omitempty" doc:"The present floor, in replicas. In mode Auto, it is the minReplicas of the autoscaler. In mode Shadow, it is the minReplicas that Auto would set: the higher of the forecast-based floor and the real-time floor"`
	FloorWhy        string             `json:"floorWhy,omitempty" doc:"One sentence that explains the present floor; absent in a list"`
	Floors          []FloorSource      `json:"floors,omitempty" doc:"What asks for or limits the minReplicas of the autoscaler now, and which of them wins; absent in a list"`
	Recorded        *RecordedFloors    `json:"-"` // nil without an autoscaler
	Attention       string             `json:"attention,omitempty" doc:"Why the workload needs attention, as a code; absent if it does not" example:"NoRequests"`
	LiveFloor       *LiveFloor         `json:"liveFloor,omitempty" doc:"The real-time floor, which is computed each minute from the latest usage; absent if the workload gets no real-time floors"`
	ScalingEvent    string             `json:"scalingEvent,omitempty" doc:"The namespace and the name of the ScalingEvent whose floor the autoscaler has now"`
	FloorLost       bool               `json:"floorLost,omitempty" doc:"Whether the floor of the newest decision was written, and something else has lowered minReplicas since"`
	CurrentReplicas *int32             `json:"currentReplicas,omitempty" doc:"The number of replicas in the spec of the workload or, without a cluster, the last known number"`
	Requests        map[string]float64 `json:"requests,omitempty" doc:"The requests of one pod: cpu in cores, memory in bytes. A resource without a request is absent"`

	NotForecast []string `json:"notForecast,omitempty" doc:"The metrics of the autoscaler that are not forecast, each with the reason" example:"jobs of HorizontalPodAutoscaler/web is not forecast, because it measures what waits (queue), which depends on the number of pods"`

	NextFloor *NextFloor `json:"nextFloor,omitempty" doc:"The scheduled floor that applies now, or the next one; absent if there is none"`

	SamplesUntil *time.Time `json:"samplesUntil,omitempty" doc:"The end of the data that the newest forecast was made from"`
	ForecastAt   *time.Time `json:"forecastAt,omitempty" doc:"The time of the newest forecast"`
	Decision     *Decision  `json:"decision,omitempty" doc:"The newest decision. In a list, it has no policy, histories, mixtures, demands and clamps"`

	Evidence *schemas.Evidence `json:"evidence,omitempty" doc:"What its SLO has shown about its pods up to the last night; absent without an SLO, and in a list"`

	NextRise *Rise    `json:"nextRise,omitempty" doc:"The largest rise of the floor in the next day, as forecast; absent if there is none"`
	Plan     *Plan    `json:"plan,omitempty" doc:"The floors of the next day, as forecast; absent in a list"`
	Error    *float64 `json:"error,omitempty" doc:"The mean absolute error of the forecasts, divided by that of repeating the day before, so below 1 is better. With several resources, it is the highest ratio. Absent if it is unknown"`
	Saved    *float64 `json:"savedHours,omitempty" doc:"The replica-hours that self-scaling saved on the last day, compared with the autoscaler alone. A negative number is a cost. Absent if it is unknown"`
	Stale
}

// Promotion says whether a component is ready for mode Auto.
type Promotion struct {
	Ready   bool   `json:"ready" doc:"Whether its floors would have been worth their cost, and within its budget"`
	Message string `json:"message" doc:"The evidence, or what is missing"`
}

// NextFloor is the next time at which an announced floor holds.
type NextFloor struct {
	Name        string    `json:"name" doc:"The name of the scheduled floor" example:"Friday evening"`
	Start       time.Time `json:"start"`
	End         time.Time `json:"end"`
	MinReplicas int32     `json:"minReplicas,omitempty" doc:"The floor, in replicas; absent if times is set"`
	Times       int32     `json:"times,omitempty" doc:"The floor, as a multiple of the replicas that the forecast needs; absent if minReplicas is set"`
}

// Target is the workload of a component.
type Target struct {
	APIVersion string `json:"apiVersion,omitempty" example:"apps/v1"`
	Kind       string `json:"kind,omitempty" example:"Deployment"`
	Name       string `json:"name,omitempty" example:"web"`
	Scalable   bool   `json:"scalable" doc:"Whether the workload has a scale subresource that can be read"`
	Conflict   string `json:"conflict,omitempty" doc:"The reason why self-scaling leaves the workload alone, such as a second autoscaler"`
	Message    string `json:"message,omitempty" doc:"The reason why the workload cannot be scaled"`
}

// ComponentList is a page of components.
type ComponentList struct {
	Items []Component `json:"items" nullable:"false"`
	Total int         `json:"total" doc:"The number of workloads that match, on all pages"`
	Next  string      `json:"next,omitempty" doc:"Cursor of the next page; absent on the last"`
	Stale
}

// Overview sums up all components.
type Overview struct {
	Components map[string]int `json:"components" nullable:"false" doc:"The number of workloads in each mode"`
	Raised     int            `json:"raised" doc:"The number of workloads whose floor is above your own minReplicas"`
	Attention  int            `json:"attention" doc:"The number of workloads that need attention, for example because their usage is missing, or because maxReplicas or the budget is too low"`
	Rises      []NamedRise    `json:"rises" nullable:"false" doc:"The largest rises of floors in the next day, the earliest first"`
	Stale
}

// NamedRise is the next rise of a component.
type NamedRise struct {
	Component ComponentID  `json:"component"`
	Mode      schemas.Mode `json:"mode" enum:"Off,Shadow,Auto"`
	Rise
}

// Stale marks an answer from the cache that could not be refreshed in time. The
// header Self-Scaling-Stale-Since says the same.
type Stale struct {
	StaleSince *time.Time `json:"staleSince,omitempty" doc:"The time since which the store does not answer. The data was read before that time. Absent if the store answers"`
}

// Policy is the policy of a component, with all defaults filled in. Its numbers have the units
// of [Settings].
type Policy struct {
	Mode              schemas.Mode `json:"mode" enum:"Off,Shadow,Auto" doc:"Off: self-scaling computes no floors. Shadow: it computes and shows floors, but leaves the autoscaler alone. Auto: it also writes them to the autoscaler's minReplicas"`
	MinReplicas       int32        `json:"minReplicas" doc:"The lowest floor, in replicas"`
	MaxReplicas       int32        `json:"maxReplicas" doc:"The highest floor, in replicas. It does not change the maxReplicas of your own autoscaler"`
	CPUUtilization    float64      `json:"cpuUtilization" doc:"The target CPU usage of a pod that floors are computed for, in percent of its request"`
	MemoryUtilization float64      `json:"memoryUtilization" doc:"The target memory usage of a pod that floors are computed for, in percent of its request"`
	PeakUtilization   float64      `json:"peakUtilization" doc:"The capacity of a pod: the highest usage at which it serves well, in percent of its request"`

	OffPeakMinReplicas int32 `json:"offPeakMinReplicas,omitempty" doc:"The lowest number to which self-scaling may lower minReplicas in quiet hours; absent if it never lowers it"`

	CPULimit float64 `json:"cpuLimit,omitempty" doc:"The CPU limit of a pod, in percent of its request; absent if it has none"`
	Capacity string  `json:"capacity,omitempty" doc:"The CPU usage that a pod is assumed to serve, and why" example:"100 % of its request, as you have stated"`

	SLO             string  `json:"slo,omitempty" doc:"The Prometheus query that is above 0 in each minute in which the workload misses its service level objective"`
	SLOCapacity     float64 `json:"sloCapacity,omitempty" doc:"The capacity of a pod that follows from the SLO, in percent of its request; only in the policy of a decision"`
	SLOCapacityFrom string  `json:"sloCapacityFrom,omitempty" doc:"How it follows from the SLO"`
	CPUCeiling      float64 `json:"cpuCeiling,omitempty" doc:"The cores at which the usage of a pod was seen to go flat below its limit; only in the policy of a decision"`

	CPUUtilizationFrom    string `json:"cpuUtilizationFrom,omitempty" doc:"The source of cpuUtilization: policy, or the workload's own autoscaler; absent for a default" example:"HorizontalPodAutoscaler/web"`
	MemoryUtilizationFrom string `json:"memoryUtilizationFrom,omitempty" doc:"The source of memoryUtilization"`
	PeakUtilizationFrom   string `json:"peakUtilizationFrom,omitempty" doc:"The source of peakUtilization"`

	Quantile     float64 `json:"quantile" doc:"The quantile of the forecast that the floor is computed from, in percent. 0 means that the nightly tuning has found no floor worth its cost"`
	QuantileFrom string  `json:"quantileFrom,omitempty" doc:"The source of quantile: policy, or replay if the nightly tuning has chosen it; absent for the default"`
	Protection   string  `json:"protection,omitempty" doc:"How much extra capacity self-scaling may spend to avoid one bad minute: economy, balanced, strict or a number from 1 to 9999"`
	Budget       float64 `json:"budget,omitempty" doc:"The most that floors may add to the replica-hours of the autoscaler alone, in percent; absent for the default, 50"`
	Tuning       string  `json:"tuning,omitempty" doc:"apply if self-scaling sets the CPU target and the scale-down stabilization window of the HPA; absent or advise if it only recommends better values"`
	MaxTarget    float64 `json:"maxTarget,omitempty" doc:"The highest target CPU utilization that self-scaling sets or recommends, in percent; absent for the default, 80"`
	TunedTarget  float64 `json:"tunedTarget,omitempty" doc:"The target CPU utilization that self-scaling sets in the autoscaler, in percent; absent if your own applies"`
	TunedWindow  int32   `json:"tunedWindow,omitempty" doc:"The stabilization window for scaling down that self-scaling sets in the autoscaler, in seconds; absent if your own applies"`
	LeadTime     string  `json:"leadTime" doc:"The time that a pod needs from its creation to Ready" example:"2m0s"`
	Hold         string  `json:"hold" doc:"The minimum time that a floor stays before it is lowered" example:"0s"`
	MaxStep      int32   `json:"maxStep" doc:"The largest rise of the floor in one decision, in replicas; 0 means no limit except the bounds"`

	ScaleUp *schemas.ScaleUpLimit `json:"scaleUp,omitempty" doc:"The pace at which the floor may rise, from behavior.scaleUp of the autoscaler; absent if that sets no limit. Without pods and percent, it may not rise"`

	Load       string           `json:"load,omitempty" doc:"The Prometheus query for the work that arrives"`
	LoadPerPod string           `json:"loadPerPod,omitempty" doc:"The load that one pod can serve; absent unless the policy sets it"`
	MaxWait    schemas.Duration `json:"maxWait,omitempty" doc:"The longest time that work may wait; absent unless the policy sets it"`
	MetricKind string           `json:"metricKind,omitempty" doc:"What the autoscaler's other metrics measure: load for arriving work, or queue for waiting work; absent unless the policy sets it"`
	Queue      string           `json:"queue,omitempty" doc:"The metric of the autoscaler that measures a queue"`
	Defaults   string           `json:"defaults,omitempty" doc:"A digest of the entries of the defaults that select the workload, which changes when they do"`

	Announced schemas.Announcements  `json:"announced,omitempty" doc:"The scheduled floors"`
	Ignored   schemas.IgnoredPeriods `json:"ignored,omitempty" doc:"The periods that self-scaling does not learn from"`
	Events    []schemas.EventPeriod  `json:"events,omitempty" doc:"The ScalingEvents of the last weeks that have selected the workload; only in the policy of a decision"`

	CreateHPA bool `json:"createHPA,omitempty" doc:"Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler"`
}

// NewComponentID returns a component's name for the REST interface.
func NewComponentID(id schemas.ComponentID) ComponentID { return ComponentID(id) }

// NewPolicy returns a policy for the REST interface.
func NewPolicy(p *schemas.Policy) Policy {
	return Policy{
		Mode: p.Mode, MinReplicas: p.MinReplicas, MaxReplicas: p.MaxReplicas, OffPeakMinReplicas: p.OffPeakMinReplicas,
		CPUUtilization: percent(p.CPUUtilization), MemoryUtilization: percent(p.MemoryUtilization), PeakUtilization: percent(p.PeakUtilization),
		CPUUtilizationFrom: p.CPUUtilizationFrom, MemoryUtilizationFrom: p.MemoryUtilizationFrom, PeakUtilizationFrom: p.PeakUtilizationFrom,
		Quantile: percent(p.Quantile), QuantileFrom: p.QuantileFrom, Protection: p.Protection, Budget: percent(p.Budget), Tuning: p.Tuning, MaxTarget: percent(p.MaxTarget), TunedTarget: percent(p.TunedTarget), TunedWindow: p.TunedWindow,
		SLO: p.SLO, SLOCapacity: percent(p.SLOCapacity), SLOCapacityFrom: p.SLOCapacityFrom, CPUCeiling: p.CPUCeiling,
		CPULimit: percent(p.CPULimit), Capacity: p.Capacity(schemas.CPU).String(),
		LeadTime: p.LeadTime.String(), Hold: p.Hold.String(), MaxStep: p.MaxStep, ScaleUp: p.ScaleUp, Announced: p.Announced, Ignored: p.Ignored, CreateHPA: p.CreateHPA,
		Load: p.Load, LoadPerPod: p.LoadPerPod, MaxWait: p.MaxWait, MetricKind: p.MetricKind, Queue: p.Queue, Defaults: p.Defaults,
	}
}

// percent returns a share in percent, as settings have it. Rounding removes the noise of the
// multiplication.
func percent(share float64) float64 { return math.Round(share*1e8) / 1e6 }

// NewNextFloor returns the next of the announced floors as it travels, nil where there is none.
func NewNextFloor(list schemas.Announcements, now time.Time) *NextFloor {
	o, ok := list.Next(now)
	if !ok {
		return nil
	}
	return &NextFloor{Name: o.Name, Start: o.Start.UTC(), End: o.End.UTC(), MinReplicas: o.MinReplicas, Times: o.Times}
}
