package schemas

import "time"

// Reason is the reason for a decision, in one word for programs. It is part of the
// interface: alerts and scripts compare it.
type Reason string

// The reasons of decisions.
const (
	// FloorRaised, FloorLowered and FloorKept: the forecast was used.
	FloorRaised  Reason = "FloorRaised"
	FloorLowered Reason = "FloorLowered"
	FloorKept    Reason = "FloorKept"
	// FloorAnnounced: there is no usable forecast, but people have announced a floor.
	FloorAnnounced Reason = "FloorAnnounced"
	// FloorReleased: there is no usable forecast, so the operator's own minReplicas
	// applies.
	FloorReleased Reason = "FloorReleased"

	// These reasons have a floor, too, but not the one that the forecast asks for. NoRoom:
	// the cluster or a quota has no room for it. NeverNeeded: it is far above all that was
	// ever needed. TrafficCollapsed: the usage has suddenly fallen far below all that was
	// ever seen at this time of the day. Its users may come back at once, so the floor before
	// stays for a while.
	NoRoom           Reason = "NoRoom"
	NeverNeeded      Reason = "NeverNeeded"
	TrafficCollapsed Reason = "TrafficCollapsed"
	// OverBudget: the floor is limited to what the budget of the policy pays for.
	OverBudget Reason = "OverBudget"

	NotManaged         Reason = "NotManaged"         // mode Off
	InvalidPolicy      Reason = "InvalidPolicy"      // the operator's policy cannot be read or breaks a rule
	InsufficientData   Reason = "InsufficientData"   // too little history
	StaleSamples       Reason = "StaleSamples"       // the newest sample is too old
	NoRequests         Reason = "NoRequests"         // no resource has both a request and a forecast
	NoLoad             Reason = "NoLoad"             // it scales on a queue, or names a load, and the work that arrives is not known
	NoForecast         Reason = "NoForecast"         // no forecaster returned a forecast
	InvalidForecast    Reason = "InvalidForecast"    // the forecast was NaN, infinite, negative or incomplete
	ForecastOutOfRange Reason = "ForecastOutOfRange" // far above the highest usage ever measured
	TargetNotScalable  Reason = "TargetNotScalable"  // no scale subresource, or something else scales it
	NoAutoscaler       Reason = "NoAutoscaler"       // no autoscaler, and the policy does not ask for one
	CoolingDown        Reason = "CoolingDown"        // changed too recently
	BudgetExhausted    Reason = "BudgetExhausted"    // too many changes in this run
	NothingToGain      Reason = "NothingToGain"      // the autoscaler alone does as well
	WorseOff           Reason = "WorseOff"           // worse off for a week than with the autoscaler alone
	PluginError        Reason = "PluginError"        // a plugin failed
)

// UsesForecast reports whether the floor was computed, from a forecast or from an
// announcement. Every other reason means that the operator's own minReplicas or an
// earlier floor holds.
func (r Reason) UsesForecast() bool {
	switch r {
	case FloorRaised, FloorLowered, FloorKept, FloorAnnounced, NoRoom, NeverNeeded, OverBudget:
		return true
	}
	return false
}

// HasFloor reports whether the decision asks for a floor: a new one, or an earlier one
// that stays for now.
func (r Reason) HasFloor() bool {
	return r.UsesForecast() || r == CoolingDown || r == BudgetExhausted || r == TrafficCollapsed
}

// WantsAttention reports whether the decision could not be made as it should, for a reason that
// people can do something about.
func (r Reason) WantsAttention() bool {
	switch r {
	case InvalidPolicy, StaleSamples, NoRequests, NoLoad, NoForecast, InvalidForecast, ForecastOutOfRange, TargetNotScalable, NoAutoscaler, NoRoom, OverBudget, PluginError:
		return true
	}
	return false
}

// Formula names the computation of a floor from a forecast.
type Formula string

const (
	// FormulaQuantile computes the floor from the highest value of a quantile in the
	// window of the decision, within the operator's bounds. It is the default.
	FormulaQuantile Formula = "quantile"
	// FormulaClassic is the formula of the system that self-scaling replaces. It uses
	// the forecast of the current bucket in whole millicores and MiB, and a target of
	// 75 % of the request. It gives 1 to 10 replicas, and a ceiling of three more.
	FormulaClassic Formula = "classic"
)

// Statistic names one of the values of a bucket.
type Statistic string

// The two statistics that are forecast.
const (
	Mean Statistic = "mean" // the mean usage over the bucket
	Peak Statistic = "peak" // the highest reading within the bucket
)

// Demand is the number of replicas that one resource needs in the window of a decision.
type Demand struct {
	Resource Resource `json:"resource"`
	// Metric is the name of the metric where the resource is [Custom].
	Metric string `json:"metric,omitempty"`
	// Statistic and Level say what the floor covers, as in "the 0.8 quantile of the
	// peak": the probability that Usage is enough in the time that counts.
	Statistic Statistic `json:"statistic"`
	Level     float64   `json:"level"`
	// BucketLevel is the level at which the forecast of the whole bucket has Usage, if only
	// a part of the bucket counts. See [Forecast.PeakWithin].
	BucketLevel float64 `json:"bucketLevel,omitempty"`
	// Usage is the forecast quantile that was used, in cores, bytes, or the unit of
	// the metric, for the bucket that starts at Bucket.
	Usage  float64   `json:"usage"`
	Bucket time.Time `json:"bucket"`
	// Forecast is the quantile Level of that bucket in the stored forecast, if Usage is only a part of it: the part
	// that real-time floors do not cover, or that falls into the time that counts. Otherwise it is 0.
	Forecast float64 `json:"forecast,omitempty"`
	// Request is what one pod requests and Utilization the share of it that
	// should be in use.
	Request     float64 `json:"request"`
	Utilization float64 `json:"utilization"`
	// UtilizationFrom says where that share comes from: [FromDefault],
	// [FromPolicy], [FromFormula], or the user's own autoscaler as in
	// "HorizontalPodAutoscaler/web". Empty in records from before it was noted.
	UtilizationFrom string `json:"utilizationFrom,omitempty"`
	// Replicas is ceil(Usage / (Request x Utilization)), or what the formula of
	// the decision makes of these numbers; at most [MaxReplicas].
	Replicas int32 `json:"replicas"`
}

// Clamp is one limit that was applied on the way from the forecast to the
// floor, in order.
type Clamp struct {
	Name    string `json:"name"`
	Before  int32  `json:"before"`
	After   int32  `json:"after"`
	Message string `json:"message"`
}

// Mixture holds the weights of forecasters in a mixed forecast.
type Mixture struct {
	Resource  Resource  `json:"resource"`
	Statistic Statistic `json:"statistic"`
	// Weights add up to 1. A forecaster with the weight 0 is left out.
	Weights map[string]float64 `json:"weights"`
	// Days is on how many days the forecasters were compared before, and Lost on how
	// many of them, up to the newest, the network was worse than the best of the
	// others.
	Days int `json:"days"`
	Lost int `json:"lost"`
}

// Move is a change of the floor between two decisions.
type Move struct {
	From        time.Time `json:"from"`
	MinReplicas int32     `json:"minReplicas"`
}

// Moves are changes of the floor, in the order of time.
type Moves []Move

// At returns the floor at an instant. Before the first change, it is the given one.
func (m Moves) At(at time.Time, first int32) int32 {
	for _, x := range m {
		if x.From.After(at) {
			break
		}
		first = x.MinReplicas
	}
	return first
}

// Decision is the floor of one component, with all values that are needed to compute it
// again.
type Decision struct {
	Component ComponentID `json:"component"`
	Time      time.Time   `json:"time"` // when it was made, UTC
	Run       string      `json:"run,omitempty"`
	Policy    Policy      `json:"policy"`
	// Profile names the set of plugins that decided.
	Profile string `json:"profile,omitempty"`
	// Formula is how Demands became replicas; empty means FormulaQuantile.
	Formula Formula `json:"formula,omitempty"`
	// Model is the SHA-256 of the model that was used, empty where none was.
	Model string `json:"model,omitempty"`
	// Histories says what each resource's history allowed: which forecasters could
	// take part, and what the others wait for.
	Histories map[Resource]Grade `json:"histories,omitempty"`
	// Forecasters names the forecaster of the first hours, for each resource.
	Forecasters map[Resource]string `json:"forecasters,omitempty"`
	// Mixtures has the weights for the next hour, if that forecaster mixes others.
	Mixtures []Mixture `json:"mixtures,omitempty"`
	// From and To bound the window whose highest demand the floor must serve.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Demands holds one entry for each resource that could be used.
	Demands []Demand `json:"demands,omitempty"`
	// Memory says which part of the memory counts. It is nil if memory takes no part, or if
	// the number of pods is not known.
	Memory *PodMemory `json:"memory,omitempty"`
	// Plateau is the usage at which pods have gone flat under a raised target. While there is
	// one, the user's own target holds.
	Plateau *Level `json:"plateau,omitempty"`
	// SLO is nil if the policy has none.
	SLO *SLOStatus `json:"slo,omitempty"`
	// Watch is nil unless a target is raised, or was withdrawn.
	Watch *TargetWatch `json:"watch,omitempty"`
	// HeldUntil is the time until which the floor does not fall, with the reason [TrafficCollapsed].
	HeldUntil time.Time `json:"heldUntil,omitzero"`
	// Shortage warns that the forecast of the next day needs more pods than maxReplicas.
	Shortage *Shortage `json:"shortage,omitempty"`
	// Incidents are the periods that the run has ignored because they were far above all other days.
	Incidents IgnoredPeriods `json:"incidents,omitempty"`
	// IdleCPU is that of the nightly choice. The training subtracts it for each pod, so that it learns nothing
	// from the pods of our own floors.
	IdleCPU float64 `json:"idleCPU,omitempty"`
	// Budget is the state of the budget. It is nil if the pods of the component were never measured.
	Budget *BudgetAccount `json:"budget,omitempty"`
	// Clamps holds the limits applied, in order: to the largest demand or, where
	// there is none, to the operator's own minReplicas.
	Clamps []Clamp `json:"clamps,omitempty"`
	// PreviousReplicas is the floor before this decision; nil on the first.
	PreviousReplicas *int32 `json:"previousReplicas,omitempty"`
	// PreviousSince is when that floor was first set.
	PreviousSince *time.Time `json:"previousSince,omitempty"`
	// MinReplicas is the floor: the highest one until the next decision. Without a usable
	// forecast, it is the operator's own minReplicas.
	MinReplicas int32 `json:"minReplicas"`
	// Moves are the floors until the decision expires, in order, if the controller changes the
	// floor between runs. Each one holds until the next. Only after the time of the next decision,
	// one may be above MinReplicas.
	Moves Moves `json:"moves,omitempty"`
	// Live lets the controller raise the floor by the usage of the last minutes. It is nil if it may not.
	Live *Live `json:"live,omitempty"`
	// OffPeak is nil unless the policy has an off-peak minimum below its minReplicas. While it lowers the minimum, it
	// takes the place of each planned floor that is not above that minReplicas.
	OffPeak *OffPeak `json:"offPeak,omitempty"`
	// Drainable is the fewest pods with which the PodDisruptionBudgets let a node be drained. It is 0 if none
	// limits that number, or if they are unknown.
	Drainable int32 `json:"drainable,omitempty"`
	// MaxReplicas is the ceiling: the operator's own, unless a profile says
	// otherwise.
	MaxReplicas int32  `json:"maxReplicas"`
	Reason      Reason `json:"reason"`
	Message     string `json:"message"`
	// Replay says what a replay of the last days shows, if the quantile was chosen by one.
	// Advice says that another target of the autoscaler would be better, and AdviceCommand is
	// the shell command that sets it.
	Replay        string    `json:"replay,omitempty"`
	Advice        string    `json:"advice,omitempty"`
	AdviceCommand string    `json:"adviceCommand,omitempty"`
	Expires       time.Time `json:"expires"`
	// Applied says whether the floor was written to the cluster.
	Applied bool `json:"applied"`
	// Pending means that the run could not write the floor, and that the controller goes on trying.
	Pending bool `json:"pending,omitempty"`
}

// NotApplied separates the message of a decision from the reason why its floor was not written.
const NotApplied = "; not applied: "

// FloorAt returns the floor of a decision at an instant.
func (d *Decision) FloorAt(at time.Time) int32 { return d.Moves.At(at, d.MinReplicas) }
