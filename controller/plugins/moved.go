// Package plugins forwards to the package of the same name below autoscaler.
//
// Deprecated: Import github.com/self-scaling/self-scaling/autoscaler/plugins.
package plugins

import (
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	moved "github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/schemas"
)

// The types that have moved.
type (
	Backtest       = moved.Backtest
	Budget         = moved.Budget
	Capacity       = moved.Capacity
	Cooldown       = moved.Cooldown
	EnoughHistory  = moved.EnoughHistory
	FreshSamples   = moved.FreshSamples
	Managed        = moved.Managed
	MaxStep        = moved.MaxStep
	NoConflict     = moved.NoConflict
	Requests       = moved.Requests
	ScalableTarget = moved.ScalableTarget
	SeasonalNaive  = moved.SeasonalNaive
	UrgentFirst    = moved.UrgentFirst
)

// The constants that have moved.
const (
	BacktestName       = moved.BacktestName
	BudgetName         = moved.BudgetName
	CapacityName       = moved.CapacityName
	ClassicProfile     = moved.ClassicProfile
	CooldownName       = moved.CooldownName
	DefaultProfile     = moved.DefaultProfile
	EnoughHistoryName  = moved.EnoughHistoryName
	FreshSamplesName   = moved.FreshSamplesName
	ManagedName        = moved.ManagedName
	MaxStepName        = moved.MaxStepName
	NoConflictName     = moved.NoConflictName
	RequestsName       = moved.RequestsName
	ScalableTargetName = moved.ScalableTargetName
	UrgentFirstName    = moved.UrgentFirstName
)

// The functions that have moved.
var (
	Profile      = moved.Profile
	ProfileNames = moved.ProfileNames
)

// NewRegistry returns the plugins that need no models. Package learned has the others.
func NewRegistry() runtime.Registry {
	r := moved.NewRegistry(nil, 0)
	for _, name := range []string{schemas.Hedge, schemas.Network, schemas.Bank} {
		delete(r, name)
	}
	return r
}
