package schemas

import (
	"cmp"
	"time"
)

// DefaultBudget is the share of the replica-hours of the autoscaler alone that floors may add by default.
const DefaultBudget = 0.5

// MaxBudget is the largest budget, as such a share.
const MaxBudget = 100

// BudgetShare returns the share of the replica-hours of the autoscaler alone that floors may add.
func (p *Policy) BudgetShare() float64 { return cmp.Or(p.Budget, DefaultBudget) }

// BudgetAccount is the state of a component's budget. Each decision takes it from the one before, and
// adds the minutes that were measured since. So it needs no other storage, and survives any restart.
type BudgetAccount struct {
	// Until is the end of the last minute that was counted.
	Until time.Time `json:"until"`
	// Share is the budget with which it was counted.
	Share float64 `json:"share"`
	// Reserve is the pod-minutes that floors may still add. It is negative after they have added too many.
	Reserve float64 `json:"reserve"`
	// Exhausted means that the reserve has run out and is being saved up again. Until then there is no
	// floor, and the autoscaler has its own target and window.
	Exhausted bool `json:"exhausted,omitempty"`
	// MaxReplicas is the highest floor, planned or live, that the reserve pays for until the next decision.
	MaxReplicas int32 `json:"maxReplicas"`
	// LimitedAt is the last time at which the budget has kept a floor down.
	LimitedAt time.Time `json:"limitedAt,omitzero"`
	// Message says that the budget limits the floors, and what a larger one would buy. It is empty
	// if it has not limited any for a day.
	Message string `json:"message,omitempty"`

	// Recent, Usual and Quietest are mean numbers of pods under the autoscaler alone: of the newest
	// minutes, of about a day, and the lowest Usual of about a week, which was at QuietestAt.
	Recent     float64   `json:"recent"`
	Usual      float64   `json:"usual"`
	Quietest   float64   `json:"quietest,omitempty"`
	QuietestAt time.Time `json:"quietestAt,omitzero"`
	// Minutes is the number of minutes behind Usual, up to a day.
	Minutes int `json:"minutes"`
	// Surplus is the number of pods that floors had added an hour before Until, where the next replay begins.
	Surplus int32 `json:"surplus,omitempty"`
	// Hottest is the highest CPU usage of one pod in about a week.
	Hottest Level `json:"hottest,omitzero"`
}

// LargerBudget is what a larger budget would have bought on the days of a [Choice].
type LargerBudget struct {
	// From is the budget that the choice was made for, and To the larger one. Both are shares.
	From float64 `json:"from"`
	To   float64 `json:"to"`
	// Floor is the best floor under the larger budget.
	Floor Outcome `json:"floor"`
}

// BudgetWarning says that the budget limits the floors, and what a larger one would buy. It is otherwise empty.
func (d *Decision) BudgetWarning() string {
	if d.Budget == nil || d.Policy.Mode == Off {
		return ""
	}
	return d.Budget.Message
}
