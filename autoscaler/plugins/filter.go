package plugins

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/forecast/eligibility"
	"github.com/self-scaling/self-scaling/schemas"
)

// Names of the filters.
const (
	ManagedName        = "Managed"
	ScalableTargetName = "ScalableTarget"
	RequestsName       = "Requests"
	EnoughHistoryName  = "EnoughHistory"
	FreshSamplesName   = "FreshSamples"
)

var (
	_ framework.FilterPlugin = Managed{}
	_ framework.FilterPlugin = ScalableTarget{}
	_ framework.FilterPlugin = Requests{}
	_ framework.FilterPlugin = (*EnoughHistory)(nil)
	_ framework.FilterPlugin = (*FreshSamples)(nil)
)

// Managed excludes components in mode Off.
type Managed struct{}

// Name returns [ManagedName].
func (Managed) Name() string { return ManagedName }

// Filter rejects mode Off.
func (Managed) Filter(_ context.Context, _ *framework.CycleState, c *framework.Candidate) *framework.Status {
	if c.Policy.Mode == schemas.Off {
		return rejected(schemas.NotManaged, "the mode is Off")
	}
	return nil
}

// ScalableTarget excludes components whose workload has no scale subresource.
type ScalableTarget struct{}

// Name returns [ScalableTargetName].
func (ScalableTarget) Name() string { return ScalableTargetName }

// Filter rejects a workload that cannot be scaled. Without a cluster there is no
// workload, and every component passes.
func (ScalableTarget) Filter(_ context.Context, _ *framework.CycleState, c *framework.Candidate) *framework.Status {
	if t := c.Target; t != nil && !t.Scalable {
		return rejected(schemas.TargetNotScalable, fmt.Sprintf("%s %s cannot be scaled: %s", t.Kind, t.Name, t.Message))
	}
	return nil
}

// Requests excludes components without a resource that is both measured and requested.
// The number of replicas is usage divided by a request, so it cannot be computed for them.
type Requests struct{}

// Name returns [RequestsName].
func (Requests) Name() string { return RequestsName }

// Filter rejects a component without a request.
func (Requests) Filter(_ context.Context, _ *framework.CycleState, c *framework.Candidate) *framework.Status {
	measured, requested := false, false
	for _, r := range schemas.Resources() {
		if c.Series[r] != nil && c.Requests[r] > 0 {
			return nil
		}
		measured = measured || c.Series[r] != nil
		requested = requested || c.Requests[r] > 0
	}
	if requested && !measured {
		return rejected(schemas.InsufficientData, "no usage of its pods has been stored yet")
	}
	return rejected(schemas.NoRequests, "its pods request none of the resources that are measured")
}

// EnoughHistory excludes components with too short a history, and grades the histories
// of the others: see package forecast/eligibility.
type EnoughHistory struct {
	// Minimum is the age that the oldest measurement must have. The default is a day.
	Minimum framework.Duration `json:"minimum"`
	// Measured is the number of measured buckets that the history must have, in days.
	// The default is one half.
	Measured float64 `json:"measured"`
}

func newEnoughHistory(args []byte) (framework.Plugin, error) {
	p := &EnoughHistory{Minimum: framework.Duration(24 * time.Hour), Measured: 0.5}
	if err := framework.DecodeArgs(args, p); err != nil {
		return nil, err
	}
	if p.Minimum < 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "minimum must not be negative, but is %s", p.Minimum)
	}
	if !(p.Measured >= 0 && p.Measured <= 1) {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "measured must be from 0 to 1, but is %v", p.Measured)
	}
	return p, nil
}

// Name returns [EnoughHistoryName].
func (*EnoughHistory) Name() string { return EnoughHistoryName }

// Filter passes a component with one resource that has history enough.
func (p *EnoughHistory) Filter(_ context.Context, state *framework.CycleState, c *framework.Candidate) *framework.Status {
	for _, r := range schemas.Resources() {
		if s := c.Series[r]; s != nil {
			framework.WriteGrade(state, r, eligibility.Judge(s, 0, c.Now))
		}
	}
	why := "nothing was ever measured"
	for _, r := range schemas.Resources() {
		s := c.Series[r]
		if s == nil {
			continue
		}
		first := 0
		for first < s.Len() && math.IsNaN(s.Mean[first]) {
			first++
		}
		if first == s.Len() {
			continue
		}
		if age := s.End().Sub(s.Time(first)); age < time.Duration(p.Minimum) {
			why = fmt.Sprintf("%s has been measured for %s; %s are needed", r, age, time.Duration(p.Minimum))
			continue
		}
		day := schemas.StepsPerDay(s.Step)
		if have, need := s.Valid(), int(math.Ceil(p.Measured*float64(day))); have < need {
			why = fmt.Sprintf("%s was measured in %d intervals; %d are needed", r, have, need)
			continue
		}
		return nil
	}
	return rejected(schemas.InsufficientData, eligibility.Insufficient+": "+why)
}

// FreshSamples keeps components out whose newest measurement is too old.
type FreshSamples struct {
	// Maximum is how old the newest measurement may be: a day unless said
	// otherwise. Up to then the forecasters go without the last values.
	Maximum framework.Duration `json:"maximum"`
}

func newFreshSamples(args []byte) (framework.Plugin, error) {
	p := &FreshSamples{Maximum: framework.Duration(eligibility.MaxAge)}
	if err := framework.DecodeArgs(args, p); err != nil {
		return nil, err
	}
	if p.Maximum <= 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "maximum must be above 0s, but is %s", p.Maximum)
	}
	return p, nil
}

// Name returns [FreshSamplesName].
func (*FreshSamples) Name() string { return FreshSamplesName }

// Filter rejects a component of which no resource was measured lately. The age
// counts from the end of the newest bucket that is not missing.
func (p *FreshSamples) Filter(_ context.Context, _ *framework.CycleState, c *framework.Candidate) *framework.Status {
	var newest time.Time
	for _, s := range c.Series {
		if s == nil {
			continue
		}
		if i := s.LastValid(); i >= 0 && s.Time(i+1).After(newest) {
			newest = s.Time(i + 1)
		}
	}
	if newest.IsZero() {
		return rejected(schemas.StaleSamples, "nothing was ever measured")
	}
	if age := c.Now.Sub(newest); age > time.Duration(p.Maximum) {
		return rejected(schemas.StaleSamples, fmt.Sprintf("the newest sample is %s old; at most %s are allowed", age, time.Duration(p.Maximum)))
	}
	return nil
}
