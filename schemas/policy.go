package schemas

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"time"
)

// Mode says what self-scaling does for a component.
type Mode string

// The modes.
const (
	// Off: it neither forecasts nor decides.
	Off Mode = "Off"
	// Shadow: it forecasts and decides, but writes nothing. This is the mode of a
	// new component.
	Shadow Mode = "Shadow"
	// Auto: it also writes the floor to the cluster.
	Auto Mode = "Auto"
)

// UnmarshalJSON implements json.Unmarshaler. YAML 1.1 reads an unquoted Off as the
// boolean false, so that false is Off.
func (m *Mode) UnmarshalJSON(data []byte) error {
	if string(data) == "false" {
		*m = Off
		return nil
	}
	var s string
	if err := json.Unmarshal(data, &s); err != nil {
		return Errorf(CodeInvalidConfig, "mode must be Off, Shadow or Auto, but is %s", data)
	}
	*m = Mode(s)
	return nil
}

// Policy holds the settings of one component, with all defaults filled in: see
// [DefaultPolicy].
type Policy struct {
	Mode Mode `json:"mode"`
	// MinReplicas and MaxReplicas are the operator's own bounds. A floor never
	// leaves them. If MinReplicas is 0, the component may sleep.
	MinReplicas int32 `json:"minReplicas"`
	MaxReplicas int32 `json:"maxReplicas"`
	// OffPeakMinReplicas is the lowest number that may take the place of MinReplicas in quiet hours: see
	// [OffPeak]. With 0, none may.
	OffPeakMinReplicas int32 `json:"offPeakMinReplicas,omitempty"`
	// CPUUtilization and MemoryUtilization are the share of a pod's request that
	// should be in use, as in the target of a HorizontalPodAutoscaler: 0.7 is
	// 70 %.
	CPUUtilization    float64 `json:"cpuUtilization"`
	MemoryUtilization float64 `json:"memoryUtilization"`
	// PeakUtilization is the share of a pod's request that should be in use at the
	// highest reading of a bucket: see [Policy.Capacity].
	PeakUtilization float64 `json:"peakUtilization"`
	// CPULimit is the CPU limit of a pod as a share of its request, 0 if it has none.
	CPULimit float64 `json:"cpuLimit,omitempty"`
	// CPUCeiling is the cores at which the usage of a pod was seen to go flat below its limit, 0 if it was not.
	CPUCeiling float64 `json:"cpuCeiling,omitempty"`
	// SLO is a query of Prometheus that is above 0 in each minute in which the component misses its objective.
	SLO string `json:"slo,omitempty"`
	// SLOCapacity is the capacity that follows from the [Evidence], as a share of the CPU request, or 0.
	// SLOCapacityFrom is [FromMisses], [FromHeld] or [FromTrial].
	SLOCapacity     float64 `json:"sloCapacity,omitempty"`
	SLOCapacityFrom string  `json:"sloCapacityFrom,omitempty"`
	// CPUUtilizationFrom, MemoryUtilizationFrom and PeakUtilizationFrom name the
	// source of the shares: [FromPolicy], or the user's own autoscaler, such as
	// "HorizontalPodAutoscaler/web". They are empty for a default; see
	// [Policy.UtilizationFrom].
	CPUUtilizationFrom    string `json:"cpuUtilizationFrom,omitempty"`
	MemoryUtilizationFrom string `json:"memoryUtilizationFrom,omitempty"`
	PeakUtilizationFrom   string `json:"peakUtilizationFrom,omitempty"`
	// Quantile is the level of the forecast that the floor is computed from, between
	// 0 and 1. It applies to the peak of a bucket or, if peaks are unknown, to its
	// mean.
	Quantile float64 `json:"quantile"`
	// QuantileFrom is [FromPolicy], or [FromReplay] if a replay of the last days has chosen
	// the quantile. It is empty for the default.
	QuantileFrom string `json:"quantileFrom,omitempty"`
	// Choice is what that replay shows, if there was one. A decision has it in words.
	Choice *Choice `json:"-"`
	// Protection is the price of a minute with too few pods: the name of a price of package
	// tuning, or a number.
	Protection string `json:"protection,omitempty"`
	// Budget is the share of the replica-hours of the autoscaler alone that floors may add. 0 means
	// [DefaultBudget].
	Budget float64 `json:"budget,omitempty"`
	// Tuning is [TuningApply] if self-scaling sets the target of the autoscaler. Otherwise it
	// only advises a better one.
	Tuning string `json:"tuning,omitempty"`
	// MaxTarget is the highest target CPU utilization that self-scaling sets or advises. 0
	// means [DefaultMaxTarget].
	MaxTarget float64 `json:"maxTarget,omitempty"`
	// TunedTarget is the target CPU utilization that the decision sets in the autoscaler. 0
	// means that the user's own holds.
	TunedTarget float64 `json:"tunedTarget,omitempty"`
	// TunedWindow is the same for the stabilization window for scaling down, in seconds.
	TunedWindow int32 `json:"tunedWindow,omitempty"`
	// LeadTime is the time that a pod needs from its creation to Ready.
	LeadTime time.Duration `json:"leadTime"`
	// Hold is the time for which a floor is not lowered.
	Hold time.Duration `json:"hold"`
	// MaxStep is the largest rise of the floor in one decision, in replicas. 0 means
	// no limit except the bounds.
	MaxStep int32 `json:"maxStep"`
	// ScaleUp is the pace at which the user's autoscaler lets a floor rise. It is nil for any pace.
	ScaleUp *ScaleUpLimit `json:"scaleUp,omitempty"`
	// Announced are the floors that people announce.
	Announced Announcements `json:"announced,omitempty"`
	// Ignored are the periods whose usage must not be learned from.
	Ignored IgnoredPeriods `json:"ignored,omitempty"`
	// Events are the ScalingEvents of the last weeks that have selected the component. A decision keeps them for
	// the nightly guard, and has those that are over among its incidents, too.
	Events []EventPeriod `json:"events,omitempty"`
	// CreateHPA says whether self-scaling creates a HorizontalPodAutoscaler for a
	// workload that has no autoscaler.
	CreateHPA bool `json:"createHPA,omitempty"`

	// Load is a query of Prometheus for the work that arrives, and LoadPerPod what one pod serves
	// of it or of the autoscaler's own metric: see [Policy.Serves].
	Load       string `json:"load,omitempty"`
	LoadPerPod string `json:"loadPerPod,omitempty"`
	// MaxWait is the time for which work may wait. 0 means [DefaultMaxWait] for a queue.
	MaxWait Duration `json:"maxWait,omitempty"`
	// MetricKind says what the metrics of the autoscaler measure: [KindLoad] or [KindQueue]. If it
	// is empty, that follows from the autoscaler.
	MetricKind string `json:"metricKind,omitempty"`
	// Queue names the metric of the autoscaler that measures a queue, if it has one.
	Queue string `json:"queue,omitempty"`
	// Defaults is a digest of the entries of the installation's defaults that select the component, if any do.
	// It tells a controller that has just started whether a decision was made under other ones.
	Defaults string `json:"defaults,omitempty"`
}

// DefaultPolicy returns the policy of a component without any settings.
func DefaultPolicy() Policy {
	return Policy{
		Mode:              Shadow,
		MinReplicas:       1,
		MaxReplicas:       10,
		CPUUtilization:    0.7,
		MemoryUtilization: 0.7,
		PeakUtilization:   1,
		Quantile:          0.8,
		Protection:        "balanced",
		LeadTime:          2 * time.Minute,
		Hold:              0,
		MaxStep:           0,
	}
}

// The values of [Policy.Tuning]. An empty one is TuningAdvise.
const (
	TuningAdvise = "advise"
	TuningApply  = "apply"
)

// DefaultMaxTarget is the highest target CPU utilization by default. Above it, pods run hot.
const DefaultMaxTarget = 0.8

// Utilization returns the target utilisation of a resource. A pod takes the whole target
// of a metric.
func (p *Policy) Utilization(r Resource) float64 {
	switch r {
	case Memory:
		return p.MemoryUtilization
	case Custom:
		return 1
	}
	return p.CPUUtilization
}

// MaxUtilization is the largest share of a request that can be wanted.
const MaxUtilization = 10

// Adopt takes over the target utilisation that an autoscaler has, by its name.
// A resource that is absent keeps what it has. A peak may use no less of a
// request than the autoscaler wants used all the time, or each floor would be
// above what the autoscaler itself asks for.
func (p *Policy) Adopt(autoscaler string, utilization map[Resource]float64) {
	if u, ok := utilization[CPU]; ok {
		p.CPUUtilization, p.CPUUtilizationFrom = u, autoscaler
	}
	if u, ok := utilization[Memory]; ok {
		p.MemoryUtilization, p.MemoryUtilizationFrom = u, autoscaler
	}
	for _, u := range utilization {
		if u > p.PeakUtilization {
			p.PeakUtilization, p.PeakUtilizationFrom = u, autoscaler
		}
	}
}

// Where a share of the request comes from, if not from an autoscaler.
const (
	FromDefault = "default" // nobody has said anything
	FromPolicy  = "policy"  // the operator has set it
	FromFormula = "formula" // the formula of the decision knows no other
	FromReplay  = "replay"  // a replay of the last days has chosen it
)

// UtilizationFrom says where the share of the request comes from that the mean
// or the peak of a resource may use. It is never empty.
func (p *Policy) UtilizationFrom(r Resource, s Statistic) string {
	standard := DefaultPolicy()
	from, share, untold := p.CPUUtilizationFrom, p.CPUUtilization, standard.CPUUtilization
	switch {
	case r == Custom:
		return FromFormula
	case s == Peak:
		from, share, untold = p.PeakUtilizationFrom, p.PeakUtilization, standard.PeakUtilization
	case r == Memory:
		from, share, untold = p.MemoryUtilizationFrom, p.MemoryUtilization, standard.MemoryUtilization
	}
	switch {
	case from != "":
		return from
	case share != untold: // as a policy file and flags set it
		return FromPolicy
	}
	return FromDefault
}

// Validate reports the first field that breaks a rule.
func (p *Policy) Validate() error {
	switch p.Mode {
	case Off, Shadow, Auto:
	default:
		return Errorf(CodeInvalidConfig, "mode must be Off, Shadow or Auto, but is %q", p.Mode)
	}
	if p.MinReplicas < 0 || p.MinReplicas > MaxReplicas {
		return Errorf(CodeInvalidConfig, "minReplicas must be from 0 to %d, but is %d", MaxReplicas, p.MinReplicas)
	}
	if p.MaxReplicas < 1 || p.MaxReplicas > MaxReplicas {
		return Errorf(CodeInvalidConfig, "maxReplicas must be from 1 to %d, but is %d", MaxReplicas, p.MaxReplicas)
	}
	if p.OffPeakMinReplicas < 0 || p.OffPeakMinReplicas > MaxReplicas {
		return Errorf(CodeInvalidConfig, "offPeakMinReplicas must be from 1 to %d, but is %d", MaxReplicas, p.OffPeakMinReplicas)
	}
	if p.MinReplicas > p.MaxReplicas {
		return Errorf(CodeInvalidConfig, "minReplicas (%d) exceeds maxReplicas (%d)", p.MinReplicas, p.MaxReplicas)
	}
	for _, f := range []struct {
		name  string
		value float64
		limit float64
	}{
		{"cpuUtilization", p.CPUUtilization, MaxUtilization}, {"memoryUtilization", p.MemoryUtilization, MaxUtilization},
		{"peakUtilization", p.PeakUtilization, MaxUtilization}, {"quantile", p.Quantile, 1},
	} {
		if f.name == "quantile" && f.value == 0 && p.QuantileFrom == FromReplay {
			continue // no floor
		}
		if math.IsNaN(f.value) || f.value <= 0 || f.value > f.limit || f.name == "quantile" && f.value == 1 {
			return Errorf(CodeInvalidConfig, "%s must be above 0 and below %g, but is %v", f.name, f.limit, f.value)
		}
	}
	for _, f := range []struct {
		name  string
		value time.Duration
	}{{"leadTime", p.LeadTime}, {"hold", p.Hold}} {
		if f.value < 0 || f.value > 24*time.Hour {
			return Errorf(CodeInvalidConfig, "%s must be from 0s to 24h, but is %s", f.name, f.value)
		}
	}
	if !(p.MaxTarget >= 0 && p.MaxTarget <= 1 && p.TunedTarget >= 0 && p.TunedTarget <= 1) {
		return Errorf(CodeInvalidConfig, "maxTarget and tunedTarget must be from 0 to 1, but are %v and %v", p.MaxTarget, p.TunedTarget)
	}
	if !(p.Budget >= 0 && p.Budget <= MaxBudget) {
		return Errorf(CodeInvalidConfig, "budget must be a share from 0 to %d, but is %v", MaxBudget, p.Budget)
	}
	if p.MaxStep < 0 {
		return Errorf(CodeInvalidConfig, "maxStep must not be negative, but is %d", p.MaxStep)
	}
	return cmp.Or(p.validateLoad(), p.Announced.Validate(), p.Ignored.Validate())
}

// Requests is what one pod of a component requests. A resource that is not
// requested, or whose request is not known, is absent. Of a metric, a pod requests what
// the autoscaler wants for each pod.
type Requests map[Resource]float64 // cores, bytes, or the unit of the metric

// policyJSON is a policy as files and records spell it: durations as Go writes
// them ("2m0s").
type policyJSON struct {
	*policyFields
	LeadTime *Duration `json:"leadTime"`
	Hold     *Duration `json:"hold"`
}

type policyFields Policy

// MarshalJSON implements json.Marshaler.
func (p Policy) MarshalJSON() ([]byte, error) {
	return json.Marshal(p.spelled())
}

// UnmarshalJSON implements json.Unmarshaler. Fields that are not given keep
// their values, and fields that a policy does not have are passed over, because
// records are read for longer than their writers live; [ParsePolicy] is for
// what people write.
func (p *Policy) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, p.spelled())
}

func (p *Policy) spelled() *policyJSON {
	return &policyJSON{(*policyFields)(p), (*Duration)(&p.LeadTime), (*Duration)(&p.Hold)}
}

// ParsePolicy reads a policy, in JSON, that somebody wrote: what it leaves open
// has its default, and a field that a policy does not have is an error.
func ParsePolicy(data []byte) (Policy, error) {
	p := DefaultPolicy()
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(p.spelled()); err != nil {
		return Policy{}, Errorf(CodeInvalidConfig, "%w", err)
	}
	if p.TunedTarget != 0 || p.TunedWindow != 0 {
		return Policy{}, Errorf(CodeInvalidConfig, "tunedTarget and tunedWindow must not be set: they are recorded")
	}
	if p.CPUCeiling != 0 || p.SLOCapacity != 0 || p.SLOCapacityFrom != "" {
		return Policy{}, Errorf(CodeInvalidConfig, "cpuCeiling, sloCapacity and sloCapacityFrom must not be set: they are measured")
	}
	if p.CPUUtilizationFrom != "" || p.MemoryUtilizationFrom != "" || p.PeakUtilizationFrom != "" || p.QuantileFrom != "" {
		return Policy{}, Errorf(CodeInvalidConfig, "where a utilization or the quantile comes from must not be set: it is recorded")
	}
	return p, p.Validate()
}
