package schemas

import (
	"encoding/json"
	"math"
	"strings"
	"time"
	"unicode/utf8"
)

// Limits beyond which a measurement is taken for a mistake in its unit or its
// source, not for usage.
const (
	MaxCPU      = 1e6     // cores, total of one component
	MaxMemory   = 1 << 53 // bytes (8 PiB), total of one component
	MaxCustom   = 1e14    // in the unit of the metric, total of one component
	MaxReplicas = 100_000
)

// Limit returns the largest believable usage of a resource, in its base unit.
func (r Resource) Limit() float64 {
	switch r {
	case CPU:
		return MaxCPU
	case Custom:
		return MaxCustom
	}
	return MaxMemory
}

// Usage is the usage of one resource by one component in one bucket, summed over its pods.
// It is a sum because an average per pod changes with the number of pods.
type Usage struct {
	Mean  float64 `json:"mean"`  // cores, bytes, or the unit of the metric
	Max   float64 `json:"max"`   // the highest single reading, in the same unit
	Count int32   `json:"count"` // readings in the bucket, at least 1
}

// Readings are single readings, one for each minute, NaN where there is none. In JSON, NaN
// is null.
type Readings []float64

// MarshalJSON implements json.Marshaler.
func (r Readings) MarshalJSON() ([]byte, error) {
	out := make([]*float64, len(r))
	for i := range r {
		if !math.IsNaN(r[i]) {
			out[i] = &r[i]
		}
	}
	return json.Marshal(out)
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *Readings) UnmarshalJSON(data []byte) error {
	var in []*float64
	if err := json.Unmarshal(data, &in); err != nil {
		return err
	}
	*r = make(Readings, len(in))
	for i, v := range in {
		if (*r)[i] = math.NaN(); v != nil {
			(*r)[i] = *v
		}
	}
	return nil
}

// Metric is a metric that the autoscaler of a component scales on, such as requests a
// second, for one bucket.
type Metric struct {
	// Name is the name that the autoscaler has for it.
	Name string `json:"name"`
	// Target is the value that the autoscaler wants for each pod.
	Target float64 `json:"target"`
	// Usage is the total over the pods, nil where it was not measured.
	Usage *Usage `json:"usage,omitempty"`
}

// MinTarget is the smallest target of a metric, and MaxMetricName the length of the
// longest name.
const (
	MinTarget     = 0.001
	MaxMetricName = 253
)

// Sample is the usage of one component in one bucket. A value that was not measured is
// nil.
type Sample struct {
	Component ComponentID `json:"component"`
	Start     time.Time   `json:"start"` // start of the bucket, UTC
	CPU       *Usage      `json:"cpu,omitempty"`
	Memory    *Usage      `json:"memory,omitempty"`
	// Replicas is the number of pods at the end of the bucket.
	Replicas *int32 `json:"replicas,omitempty"`
	// CPURequest and MemoryRequest are what one pod requests: cores, bytes.
	CPURequest    *float64 `json:"cpuRequest,omitempty"`
	MemoryRequest *float64 `json:"memoryRequest,omitempty"`
	// CPULimit is the CPU limit of one pod in cores, from a source without Scaling.
	CPULimit *float64 `json:"cpuLimit,omitempty"`
	// Custom is nil where the autoscaler scales on no such metric.
	Custom *Metric `json:"custom,omitempty"`
	// Minutes has the reading of each minute of the bucket, for each resource, if the
	// source knows them.
	Minutes map[Resource]Readings `json:"minutes,omitempty"`
	// Backlog has the length of the autoscaler's queue in each minute, if the source knows it.
	Backlog Readings `json:"backlog,omitempty"`
	// Missed has a 1 for each minute in which the component has missed the SLO whose [Policy.SLOName] is SLO,
	// and a 0 for each in which it has met it. Both are stored only together with Scaling.
	Missed Readings `json:"missed,omitempty"`
	SLO    string   `json:"slo,omitempty"`
	// StartCPU is the most cores that a pod has used for its start, if the source was asked for that.
	// It is not stored.
	StartCPU *float64 `json:"startCPU,omitempty"`
	// Scaling is how the component was scaled, if the source knows it.
	Scaling *Scaling `json:"scaling,omitempty"`
}

// Usage returns the usage of a resource, nil where it was not measured.
func (s *Sample) Usage(r Resource) *Usage {
	switch {
	case r == Memory:
		return s.Memory
	case r == CPU:
		return s.CPU
	case s.Custom != nil:
		return s.Custom.Usage
	}
	return nil
}

// Readings is how many readings the sample was made from, of all resources.
func (s *Sample) Readings() int {
	n := 0
	for _, r := range Resources() {
		if u := s.Usage(r); u != nil {
			n += int(u.Count)
		}
	}
	return n
}

// Validate reports the first field that breaks a rule. Step is the length of a
// bucket, which the start must be a multiple of.
func (s *Sample) Validate(step time.Duration) error {
	if err := s.Component.Validate(); err != nil {
		return err
	}
	if !s.Start.Equal(s.Start.Truncate(step)) {
		return Errorf(CodeInvalidData, "%s: start must be a multiple of %s, but is %s", s.Component, step, s.Start.Format(time.RFC3339))
	}
	for _, r := range Resources() {
		u := s.Usage(r)
		if u == nil {
			continue
		}
		if err := CheckQuantity(string(r), u.Mean, r.Limit()); err != nil {
			return err
		}
		if err := CheckQuantity(string(r)+" maximum", u.Max, r.Limit()); err != nil {
			return err
		}
		if u.Count < 1 {
			return Errorf(CodeInvalidData, "%s: count of %s readings must be at least 1, but is %d", s.Component, r, u.Count)
		}
	}
	for r, minutes := range s.Minutes {
		if n := int(step / time.Minute); len(minutes) != n {
			return Errorf(CodeInvalidData, "%s: %s must have %d readings, one for each minute, but has %d", s.Component, r, n, len(minutes))
		}
		for _, v := range minutes {
			if math.IsNaN(v) {
				continue
			}
			if err := CheckQuantity(string(r)+" reading", v, r.Limit()); err != nil {
				return err
			}
		}
	}
	for _, v := range s.Backlog {
		if err := CheckQuantity("backlog", v, MaxCustom); err != nil && !math.IsNaN(v) {
			return err
		}
	}
	if strings.Trim(s.SLO, "0123456789abcdef") != "" {
		return Errorf(CodeInvalidData, "%s: the name of an SLO must be hexadecimal, but is %.40q", s.Component, s.SLO)
	}
	if s.Scaling != nil {
		if err := s.Scaling.validate(step); err != nil {
			return Errorf(CodeInvalidData, "%s: %w", s.Component, err)
		}
	}
	if s.Replicas != nil && (*s.Replicas < 0 || *s.Replicas > MaxReplicas) {
		return Errorf(CodeInvalidData, "%s: replicas must be from 0 to %d, but is %d", s.Component, MaxReplicas, *s.Replicas)
	}
	if s.CPURequest != nil {
		if err := CheckQuantity("cpu_request", *s.CPURequest, MaxCPU); err != nil {
			return err
		}
	}
	if s.CPULimit != nil {
		if err := CheckQuantity("cpu_limit", *s.CPULimit, MaxCPU); err != nil {
			return err
		}
	}
	if s.MemoryRequest != nil {
		if err := CheckQuantity("memory_request", *s.MemoryRequest, MaxMemory); err != nil {
			return err
		}
	}
	if m := s.Custom; m != nil {
		if m.Name == "" || len(m.Name) > MaxMetricName || !utf8.ValidString(m.Name) {
			return Errorf(CodeInvalidData, "%s: the name of a metric must be 1 to %d bytes of UTF-8, but is %.*q", s.Component, MaxMetricName, MaxMetricName, m.Name)
		}
		if !(m.Target >= MinTarget && m.Target <= MaxCustom) {
			return Errorf(CodeInvalidData, "%s: the target of %s must be from %g to %g, but is %v", s.Component, m.Name, MinTarget, MaxCustom, m.Target)
		}
	}
	return nil
}

// CheckQuantity reports a quantity that is not a number from 0 to limit.
func CheckQuantity(field string, v, limit float64) error {
	switch {
	case math.IsNaN(v) || math.IsInf(v, 0):
		return Errorf(CodeInvalidData, "%s must be a finite number, but is %v", field, v)
	case v < 0:
		return Errorf(CodeInvalidData, "%s must not be negative, but is %v", field, v)
	case v > limit:
		return Errorf(CodeInvalidData, "%s must be at most %g, but is %v", field, limit, v)
	}
	return nil
}
