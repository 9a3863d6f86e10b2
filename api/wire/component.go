package wire

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// ComponentID names one component of one service.
type ComponentID struct {
	Namespace string `json:"namespace,omitempty" doc:"Namespace; absent without a cluster" example:"shop"`
	Service   string `json:"service" doc:"Value of the service's label" example:"store"`
	Component string `json:"component" doc:"Value of the component's label" example:"web"`
}

// Component is one component: its policy, its workload and its newest decision.
type Component struct {
	ID     ComponentID `json:"id"`
	Policy Policy      `json:"policy" doc:"The policy of the component, with all defaults filled in"`
	// PolicyVersion is the ETag of [ComponentPolicy], which changes with the
	// policy alone.
	PolicyVersion string `json:"policyVersion,omitempty" doc:"ETag of the component's policy, for If-Match in a change; absent if the policy cannot be changed here"`
	PolicyError   string `json:"policyError,omitempty" doc:"The error in the settings. Because of it, the default policy holds, in mode Shadow"`
	Paused        bool   `json:"paused,omitempty" doc:"Whether its service or the installation is paused. Its mode then counts as Off"`
	Withheld      string `json:"withheld,omitempty" doc:"Why its mode is Shadow although Auto is set, and what to change; absent unless the installation is read-only"`
	Profile       string `json:"profile,omitempty" doc:"The set of plugins that decides for the component; absent if it is the installation's"`

	Labels    map[string]string `json:"labels,omitzero" required:"false" doc:"What a selector is matched against: the labels of the workload, with those of its autoscaler over them. Absent if they are unknown"`
	Sources   map[string]string `json:"sources,omitempty" doc:"Where each setting comes from, by its name: a ScalingPolicy, an entry of the defaults, the autoscaler or a measurement. Other settings have their built-in defaults"`
	ModeNote  string            `json:"modeNote,omitempty" doc:"Why the mode is not the one that the defaults ask for, if it is unclear whether a person has chosen it"`
	Promotion *Promotion        `json:"promotion,omitempty" doc:"Whether its results in mode Shadow justify mode Auto; absent if it is not judged. In mode Auto, it is present only after a promotion"`

	Target          *Target            `json:"target,omitempty" doc:"The workload of the component; absent if it is unknown"`
	Autoscaler      string             `json:"autoscaler,omitempty" doc:"The autoscaler whose floor self-scaling sets" example:"HorizontalPodAutoscaler/web"`
	Owned           bool               `json:"owned,omitempty" doc:"Whether self-scaling created that autoscaler"`
	AutoscalerMin   *int32             `json:"autoscalerMinReplicas,omitempty" doc:"The present minReplicas of that autoscaler"`
	AutoscalerAt    time.Time          `json:"-"` // when that number was read
	Floor           *int32             `json:"floor,omitempty" doc:"The present floor. In mode Auto, it is the number that the autoscaler has. In mode Shadow, it is the one that it would have: that of the newest decision, or the live floor if that is higher"`
	FloorWhy        string             `json:"floorWhy,omitempty" doc:"One sentence on why the floor is what it is; absent in a list"`
	LiveFloor       *LiveFloor         `json:"liveFloor,omitempty" doc:"The floor that the usage of the last minutes asks for; absent if the component may have none"`
	ScalingEvent    string             `json:"scalingEvent,omitempty" doc:"The namespace and the name of the ScalingEvent whose floor the autoscaler has now"`
	FloorLost       bool               `json:"floorLost,omitempty" doc:"Whether the floor of the newest decision was written, and is no longer in the autoscaler"`
	CurrentReplicas *int32             `json:"currentReplicas,omitempty" doc:"The number of replicas in the spec of the workload or, without a cluster, the last known number"`
	Requests        map[string]float64 `json:"requests,omitempty" doc:"The requests of one pod: cpu in cores, memory in bytes. A resource without a request is absent"`

	NotForecast []string `json:"notForecast,omitempty" doc:"The metrics of the autoscaler that are not forecast, each with the reason" example:"jobs of HorizontalPodAutoscaler/web is not forecast, because it measures what waits (queue), which depends on the number of pods"`

	NextFloor *NextFloor `json:"nextFloor,omitempty" doc:"The announced floor that holds now, or the next one; absent if there is none"`

	SamplesUntil *time.Time `json:"samplesUntil,omitempty" doc:"The end of the data that the newest forecast was made from"`
	ForecastAt   *time.Time `json:"forecastAt,omitempty" doc:"The time of the newest forecast"`
	Decision     *Decision  `json:"decision,omitempty" doc:"The newest decision. In a list, it has no policy, histories, mixtures, demands and clamps"`

	NextRise *Rise    `json:"nextRise,omitempty" doc:"The largest rise of the floor in the next day, as forecast; absent if there is none"`
	Plan     *Plan    `json:"plan,omitempty" doc:"The floors of the next day, as forecast; absent in a list"`
	Error    *float64 `json:"error,omitempty" doc:"The mean absolute error of the forecasts, divided by that of repeating the day before. Of several resources, the highest counts. Absent if it is unknown"`
	Saved    *float64 `json:"savedHours,omitempty" doc:"The replica-hours of the last day that self-scaling has saved. Below 0, it has spent them. Absent if they are unknown"`
	Stale
}

// Promotion says whether a component is ready for mode Auto.
type Promotion struct {
	Ready   bool   `json:"ready" doc:"Whether its floors would have paid, within its budget"`
	Message string `json:"message" doc:"The evidence, or what is missing"`
}

// NextFloor is the next time at which an announced floor holds.
type NextFloor struct {
	Name        string    `json:"name" doc:"Why" example:"Friday evening"`
	Start       time.Time `json:"start"`
	End         time.Time `json:"end"`
	MinReplicas int32     `json:"minReplicas,omitempty" doc:"The least number of replicas"`
	Times       int32     `json:"times,omitempty" doc:"The multiple of the usual number of replicas, if that is announced instead"`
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
	Total int         `json:"total" doc:"The number of components that match, on all pages"`
	Next  string      `json:"next,omitempty" doc:"Cursor of the next page; absent on the last"`
	Stale
}

// Overview sums up all components.
type Overview struct {
	Components map[string]int `json:"components" nullable:"false" doc:"The number of components in each mode"`
	Raised     int            `json:"raised" doc:"The number of components whose floor is above the operator's own minReplicas"`
	Attention  int            `json:"attention" doc:"The number of components without a decision that could be made as it should"`
	Rises      []NamedRise    `json:"rises" nullable:"false" doc:"The largest rises of floors in the next day, in the order of time"`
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
	Mode              schemas.Mode `json:"mode" enum:"Off,Shadow,Auto" doc:"Off: self-scaling neither forecasts nor decides. Shadow: it forecasts and decides, but writes nothing. Auto: it also writes the floor"`
	MinReplicas       int32        `json:"minReplicas" doc:"The lower bound of the floor"`
	MaxReplicas       int32        `json:"maxReplicas" doc:"The upper bound of the floor"`
	CPUUtilization    float64      `json:"cpuUtilization" doc:"The target CPU usage of a pod, in percent of its request"`
	MemoryUtilization float64      `json:"memoryUtilization" doc:"The target memory usage of a pod, in percent of its request"`
	PeakUtilization   float64      `json:"peakUtilization" doc:"The target usage of a pod at the highest reading of a bucket, in percent of its request"`

	CPULimit float64 `json:"cpuLimit,omitempty" doc:"The CPU limit of a pod, in percent of its request; absent if it has none"`
	Capacity string  `json:"capacity,omitempty" doc:"The CPU usage that a pod is taken to serve, and why" example:"100 % of its request, as stated"`

	CPUUtilizationFrom    string `json:"cpuUtilizationFrom,omitempty" doc:"The source of cpuUtilization: policy, or the component's own autoscaler; absent for a default" example:"HorizontalPodAutoscaler/web"`
	MemoryUtilizationFrom string `json:"memoryUtilizationFrom,omitempty" doc:"The source of memoryUtilization"`
	PeakUtilizationFrom   string `json:"peakUtilizationFrom,omitempty" doc:"The source of peakUtilization"`

	Quantile     float64 `json:"quantile" doc:"The quantile of the forecast that the floor is computed from, in percent. 0 means that a floor is not worth its price"`
	QuantileFrom string  `json:"quantileFrom,omitempty" doc:"The source of quantile: policy, or replay if a replay of the last days has chosen it; absent for the default"`
	Protection   string  `json:"protection,omitempty" doc:"The price of a bad minute, for that choice: economy, balanced, strict or a number"`
	Budget       float64 `json:"budget,omitempty" doc:"The most that floors may add to the replica-hours of the autoscaler alone, in percent; absent for the default, 50"`
	Tuning       string  `json:"tuning,omitempty" doc:"apply if self-scaling sets the target of the autoscaler; absent or advise if it only advises a better one"`
	MaxTarget    float64 `json:"maxTarget,omitempty" doc:"The highest target CPU utilization that self-scaling sets or advises, in percent; absent for the default, 80"`
	TunedTarget  float64 `json:"tunedTarget,omitempty" doc:"The target CPU utilization that self-scaling sets in the autoscaler, in percent; absent if the user's own holds"`
	TunedWindow  int32   `json:"tunedWindow,omitempty" doc:"The stabilization window for scaling down that self-scaling sets in the autoscaler, in seconds; absent if the user's own holds"`
	LeadTime     string  `json:"leadTime" doc:"The time that a pod needs from its creation to Ready" example:"2m0s"`
	Hold         string  `json:"hold" doc:"The time for which a floor is not lowered" example:"0s"`
	MaxStep      int32   `json:"maxStep" doc:"The largest rise of the floor in one decision, in replicas; 0 means no limit except the bounds"`

	ScaleUp *schemas.ScaleUpLimit `json:"scaleUp,omitempty" doc:"The pace at which the floor may rise, from behavior.scaleUp of the autoscaler; absent if that sets no limit. Without pods and percent, it may not rise"`

	Load       string           `json:"load,omitempty" doc:"The Prometheus query for the work that arrives"`
	LoadPerPod string           `json:"loadPerPod,omitempty" doc:"The load that one pod serves, if it is stated"`
	MaxWait    schemas.Duration `json:"maxWait,omitempty" doc:"The time for which work may wait, if it is stated"`
	MetricKind string           `json:"metricKind,omitempty" doc:"What the metrics of the autoscaler measure, if it is stated: load or queue"`
	Queue      string           `json:"queue,omitempty" doc:"The metric of the autoscaler that measures a queue"`
	Defaults   string           `json:"defaults,omitempty" doc:"A digest of the entries of the defaults that select the component, which changes when they do"`

	Announced schemas.Announcements  `json:"announced,omitempty" doc:"The announced floors"`
	Ignored   schemas.IgnoredPeriods `json:"ignored,omitempty" doc:"The periods whose usage is not learned from"`

	CreateHPA bool `json:"createHPA,omitempty" doc:"Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler"`
}

// NewComponentID returns a component's name for the REST interface.
func NewComponentID(id schemas.ComponentID) ComponentID { return ComponentID(id) }

// NewPolicy returns a policy for the REST interface.
func NewPolicy(p *schemas.Policy) Policy {
	return Policy{
		Mode: p.Mode, MinReplicas: p.MinReplicas, MaxReplicas: p.MaxReplicas,
		CPUUtilization: percent(p.CPUUtilization), MemoryUtilization: percent(p.MemoryUtilization), PeakUtilization: percent(p.PeakUtilization),
		CPUUtilizationFrom: p.CPUUtilizationFrom, MemoryUtilizationFrom: p.MemoryUtilizationFrom, PeakUtilizationFrom: p.PeakUtilizationFrom,
		Quantile: percent(p.Quantile), QuantileFrom: p.QuantileFrom, Protection: p.Protection, Budget: percent(p.Budget), Tuning: p.Tuning, MaxTarget: percent(p.MaxTarget), TunedTarget: percent(p.TunedTarget), TunedWindow: p.TunedWindow,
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
