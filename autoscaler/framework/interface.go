// Package framework defines the extension points at which plugins take part in a
// decision, as the scheduler framework does in Kubernetes. The scheduler framework
// handles pods, this one handles components. The package holds the interfaces only:
// package runtime calls the plugins, and package plugins holds them.
//
// A component passes two cycles. The forecast cycle (Filter, Forecast, Score) has no side
// effects. It ends with one [schemas.Forecast] for each resource, or with the reason why
// there is none. The binding cycle (Permit, Bind, PostBind) takes the decision that was
// computed from the forecasts, and writes it to the cluster.
package framework

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Code is the kind of result of a plugin call.
type Code int

const (
	// Success: the plugin did its work. A nil *Status means Success too.
	Success Code = iota
	// Error: an unexpected failure. The component leaves the cycle with the
	// reason PluginError, and the run reports it. Other components continue. A
	// plugin must not use it for an expected "no".
	Error
	// Rejected: an expected "no". The component leaves the cycle with the
	// status's reason, and its floor is released.
	Rejected
	// Wait: for Permit only. The previous floor stays until the next run.
	Wait
	// Skip: the plugin does not apply here. The next plugin is called.
	Skip
)

// String returns the code's name.
func (c Code) String() string {
	switch c {
	case Success:
		return "Success"
	case Error:
		return "Error"
	case Rejected:
		return "Rejected"
	case Wait:
		return "Wait"
	case Skip:
		return "Skip"
	}
	return "Unknown"
}

// Status is the result of a plugin call: a code, a reason in one word and a message
// in one sentence. The nil Status is Success.
type Status struct {
	code    Code
	plugin  string
	reason  schemas.Reason
	message string
	err     error
}

// NewStatus returns a status. Use [AsStatus] for errors.
func NewStatus(code Code, reason schemas.Reason, message string) *Status {
	return &Status{code: code, reason: reason, message: message}
}

// AsStatus returns an Error status for err, nil for a nil err.
func AsStatus(err error) *Status {
	if err == nil {
		return nil
	}
	return &Status{code: Error, reason: schemas.PluginError, message: err.Error(), err: err}
}

// Code returns the code.
func (s *Status) Code() Code {
	if s == nil {
		return Success
	}
	return s.code
}

// IsSuccess reports whether the call succeeded.
func (s *Status) IsSuccess() bool { return s.Code() == Success }

// Reason returns the reason in one word, "" on success.
func (s *Status) Reason() schemas.Reason {
	if s == nil {
		return ""
	}
	return s.reason
}

// Message returns the sentence, "" on success.
func (s *Status) Message() string {
	if s == nil {
		return ""
	}
	return s.message
}

// Plugin returns the name of the plugin that gave the status, "" if none has
// been noted.
func (s *Status) Plugin() string {
	if s == nil {
		return ""
	}
	return s.plugin
}

// WithPlugin returns a copy of the status that notes which plugin gave it, nil
// for nil.
func (s *Status) WithPlugin(name string) *Status {
	if s == nil {
		return nil
	}
	noted := *s
	noted.plugin = name
	return &noted
}

// Err returns the error of an Error status, nil otherwise.
func (s *Status) Err() error {
	if s == nil {
		return nil
	}
	return s.err
}

// Candidate is a component in a run, with all data that plugins may use. Plugins must
// not change it.
type Candidate struct {
	Component schemas.ComponentID
	// Now is the instant of the run. Plugins must not read another clock, so that
	// a run can be repeated.
	Now    time.Time
	Policy schemas.Policy
	// Series holds the usage of each measured resource, the oldest bucket first.
	// All series end with the same bucket. A resource that was never measured is
	// absent. In the binding cycle, Series may be nil.
	Series map[schemas.Resource]*schemas.Series
	// Measured holds the measured series if a [ViewPlugin] has replaced those in
	// Series. Otherwise it is nil.
	Measured map[schemas.Resource]*schemas.Series
	// Earlier holds the usage of each resource during earlier occurrences of the calendar events that lie
	// ahead, as far as they began before Series. In the binding cycle, it may be nil.
	Earlier map[schemas.Resource][]*schemas.Series
	// Requests is what one pod requests. A resource without a known request is
	// absent.
	Requests schemas.Requests
	// Pods has the number of pods in each bucket of the measured series, NaN where it is not
	// known. It is nil where it never is.
	Pods []float64
	// NotReplayed says why the component gets no nightly choice. It may be empty.
	NotReplayed string
	// LoadProblem says why the query of the policy has given no usable value in the newest bucket.
	LoadProblem string
	// Doubt says what has happened in the last hour that rules out an off-peak minimum, as a clause. It may be empty.
	Doubt string
	// Plateau is that of the decision: see [schemas.Decision].
	Plateau *schemas.Level
	// SLO and Watch are those of the decision: see [schemas.Decision].
	SLO   *schemas.SLOStatus
	Watch *schemas.TargetWatch
	// Incidents are those of the decision: see [schemas.Decision]. Series lacks them.
	Incidents schemas.IgnoredPeriods
	// Budget is the account that limits the floors. It is nil if the pods were never measured.
	Budget *schemas.BudgetAccount
	// Target is the workload of the component. It is nil if there is no cluster.
	Target *Target
	// Moves reports whether the controller changes the floor between this run and the next.
	Moves bool
	// Live allows live floors. It is nil if the component has none.
	Live *schemas.Live
	// Previous is the decision of the run before. It is nil in the first run.
	Previous *schemas.Decision
}

// AddEarlier adds the usage of one occurrence to Earlier, as far as it is of what Series measures.
func (c *Candidate) AddEarlier(usage map[schemas.Resource]*schemas.Series) {
	for r, s := range usage {
		if now := c.Series[r]; now != nil && now.Metric == s.Metric {
			if c.Earlier == nil {
				c.Earlier = map[schemas.Resource][]*schemas.Series{}
			}
			c.Earlier[r] = append(c.Earlier[r], s)
		}
	}
}

// Room returns the most pods that the cluster has room for. It is never below the pods that run and
// the operator's own minReplicas.
func (c *Candidate) Room() int32 {
	if c.Target == nil || c.Target.CapacityLeft == nil {
		return math.MaxInt32
	}
	fit := int64(c.Target.CurrentReplicas) + int64(max(0, *c.Target.CapacityLeft))
	return max(int32(min(fit, math.MaxInt32)), c.Policy.MinReplicas, 1)
}

// MeasuredSeries returns the measured series of a resource, or nil if it was never
// measured.
func (c *Candidate) MeasuredSeries(r schemas.Resource) *schemas.Series {
	if c.Measured != nil {
		return c.Measured[r]
	}
	return c.Series[r]
}

// Target is the workload of a component in the cluster.
type Target struct {
	APIVersion, Kind, Name string
	// Scalable is false if the workload has no scale subresource. Message then
	// says why.
	Scalable bool
	Message  string
	// Conflict explains why self-scaling must not write a floor, such as
	// "Deployment/web is scaled by HorizontalPodAutoscaler/a and
	// HorizontalPodAutoscaler/b". It is empty if there is no conflict.
	Conflict string
	// CurrentReplicas is the current number of pods.
	CurrentReplicas int32
	// MaxReplicas is that of the autoscaler, 0 if it is that of the policy.
	MaxReplicas int32
	// NoAutoscaler means that the user has none for it. It may have an HPA that self-scaling has created.
	NoAutoscaler bool
	// RollingOut means that its pods are of several revisions.
	RollingOut bool
	// Drainable is that of [schemas.Decision]. DrainableUnknown says why it is not known, and is otherwise empty.
	Drainable        int32
	DrainableUnknown string
	// CapacityLeft is the number of further pods of this size that the cluster has
	// room for. It is nil if that is unknown. CapacityReason explains it.
	CapacityLeft   *int32
	CapacityReason string
	// Shared is the room that the workload shares with others. It may be nil.
	Shared SharedRoom
	// Ceiling limits its floors together with those of others. It may be nil.
	Ceiling Ceiling
}

// SharedRoom is room for which the floors of several components compete, such as a quota. The
// framework takes from it what it has permitted, and lowers CapacityLeft of those that come later.
type SharedRoom interface {
	// Left returns the number of further pods that fit, and explains it.
	Left() (pods int32, reason string)
	// Take reserves the room of some pods.
	Take(pods int32)
}

// Limit limits the room for further pods, unless a lower limit is known.
func (t *Target) Limit(left int32, reason string) {
	if t.CapacityLeft == nil || left < *t.CapacityLeft {
		t.CapacityLeft, t.CapacityReason = &left, reason
	}
}

// Hindrance says why self-scaling must not set the number of replicas: because of a
// conflict, or because the workload cannot be scaled. It is empty if self-scaling may set
// the number, and for a nil target, which stands for no cluster.
func (t *Target) Hindrance() string {
	switch {
	case t == nil:
		return ""
	case t.Conflict != "":
		return t.Conflict
	case !t.Scalable:
		return cmp.Or(t.Message, "it cannot be scaled")
	}
	return ""
}

// Plugin is the common part of all plugins.
type Plugin interface {
	// Name returns the name of the plugin in profiles.
	Name() string
}

// RunStarter is an optional interface for plugins that count something over a whole
// run, such as a budget.
type RunStarter interface {
	// StartRun is called once at the beginning of every run, before all other
	// methods.
	StartRun(run string)
}

// QueueSortPlugin orders the components of a run. A profile has exactly one.
type QueueSortPlugin interface {
	Plugin
	// Less reports whether a comes before b. It is called after the forecast cycle
	// of both, O(n log n) times in a run, so it must be fast.
	Less(a, b *Proposal) bool
}

// Proposal is a component after the forecast cycle, with its decision so far.
type Proposal struct {
	Candidate *Candidate
	Decision  *schemas.Decision
}

// FilterPlugin decides which components get a forecast.
type FilterPlugin interface {
	Plugin
	// Filter is called once for each component in a run, before the forecasts. To
	// exclude the component, it returns Rejected with a reason. The floor of the
	// component is then released. Filters run in the order of the profile, and the
	// first rejection ends the cycle.
	Filter(ctx context.Context, state *CycleState, c *Candidate) *Status
}

// ForecastPlugin forecasts usage.
type ForecastPlugin interface {
	Plugin
	// Forecast returns the quantiles of one resource for the next buckets, whose
	// number is steps. If it has no forecast, it returns Rejected with the reason,
	// such as a short history. A forecast of zero means that no usage is expected.
	//
	// The framework calls the forecasters in the order of the profile, until one
	// returns a forecast. If the profile has a [ScorePlugin], it calls all of them.
	// It calls a forecaster at most once for each component and resource in a run,
	// and for several components at the same time.
	//
	// The framework drops a forecast for the wrong buckets, and one that fails
	// [schemas.Forecast.Validate]. It converts the levels to [schemas.DefaultLevels]
	// and sets Forecasters. The plugin must not use the forecast afterwards.
	Forecast(ctx context.Context, state *CycleState, c *Candidate, r schemas.Resource, steps int) (*schemas.Forecast, *Status)
}

// ViewPlugin transforms the series before the forecasters see it, and transforms their
// forecast back. The plugin for calendars, for example, removes holidays from the series.
// A profile has at most one.
type ViewPlugin interface {
	Plugin
	// View is called once for each component and resource in a run, after the filters
	// and before the forecasts. It returns the series for the forecasters, and the
	// number of steps that they must forecast to cover the given number. Skip leaves
	// the series unchanged. View must not change c.
	View(ctx context.Context, state *CycleState, c *Candidate, r schemas.Resource, steps int) (seen *schemas.Series, seenSteps int, status *Status)
	// Restore turns the forecast of the series that View returned into a forecast of
	// the component's own series. It may also change the forecast, for example for an
	// event. It may modify f.
	Restore(ctx context.Context, state *CycleState, c *Candidate, f *schemas.Forecast, steps int) (*schemas.Forecast, *Status)
}

// Scores lie between these bounds; higher is better.
const (
	MinScore = 0.0
	MaxScore = 100.0
)

// ScorePlugin chooses among the forecasts of several forecasters. Without one, the first
// forecast in the order of the profile is used.
type ScorePlugin interface {
	Plugin
	// Score returns the score of a forecast for one band of its horizon, between
	// MinScore and MaxScore. It is called for every valid forecast of a resource, once
	// for each band. The framework adds up the scores of all plugins, times their
	// weights. For each band it uses the forecast with the highest total. If totals are
	// equal, it uses the one that comes first in the profile.
	Score(ctx context.Context, state *CycleState, c *Candidate, f *schemas.Forecast, band schemas.Band) (float64, *Status)
}

// PermitPlugin decides whether a decision may be applied now, and limits its floor.
type PermitPlugin interface {
	Plugin
	// Permit is called once for each component in a run, in the order of the queue.
	// If it changes d.MinReplicas, it must add a [schemas.Clamp]. Wait keeps the
	// previous floor, and Rejected releases it.
	//
	// A floor may rise between two runs, by its moves and by live floors. After all
	// components have had their turn, Permit is therefore asked about the highest such
	// floor, with a copy of the decision. What it leaves of that is the ceiling until the
	// next run. After Wait or Rejected, the ceiling is the decided floor.
	Permit(ctx context.Context, state *CycleState, c *Candidate, d *schemas.Decision) *Status
}

// BindPlugin writes a decision to the cluster.
type BindPlugin interface {
	Plugin
	// Bind must be idempotent, because a run may be repeated. If it returns Skip, the
	// next binder is called. The first binder that does not skip is the last one
	// called. Bind is never called in mode Shadow or Off.
	Bind(ctx context.Context, state *CycleState, c *Candidate, d *schemas.Decision) *Status
}

// ConcurrentBindPlugin is a [BindPlugin] that may be called for several components at the
// same time. That happens only if all binders of a profile are such plugins. With any other
// binder, components are bound one by one, in the order of the queue.
type ConcurrentBindPlugin interface {
	BindPlugin
	// Concurrency returns the highest number of calls of Bind at the same time.
	Concurrency() int
}

// PostBindPlugin receives each decision after the binding.
type PostBindPlugin interface {
	Plugin
	// PostBind is called once for each component in a run, in every mode, and also for
	// components that a filter excluded. It must not change d.
	PostBind(ctx context.Context, state *CycleState, c *Candidate, d *schemas.Decision)
}
