// Package framework forwards to the package of the same name below autoscaler.
//
// Deprecated: Import github.com/self-scaling/self-scaling/autoscaler/framework.
package framework

import moved "github.com/self-scaling/self-scaling/autoscaler/framework"

// The types that have moved.
type (
	BacktestErrors  = moved.BacktestErrors
	BindPlugin      = moved.BindPlugin
	Candidate       = moved.Candidate
	Code            = moved.Code
	CycleState      = moved.CycleState
	Duration        = moved.Duration
	FilterPlugin    = moved.FilterPlugin
	ForecastPlugin  = moved.ForecastPlugin
	PermitPlugin    = moved.PermitPlugin
	Plugin          = moved.Plugin
	PostBindPlugin  = moved.PostBindPlugin
	Proposal        = moved.Proposal
	QueueSortPlugin = moved.QueueSortPlugin
	RunStarter      = moved.RunStarter
	ScorePlugin     = moved.ScorePlugin
	Status          = moved.Status
	Target          = moved.Target
	ViewPlugin      = moved.ViewPlugin
)

// The constants that have moved.
const (
	Baseline = moved.Baseline
	Error    = moved.Error
	MaxScore = moved.MaxScore
	MinScore = moved.MinScore
	Rejected = moved.Rejected
	Skip     = moved.Skip
	Success  = moved.Success
	Wait     = moved.Wait
)

// The functions that have moved.
var (
	AsStatus            = moved.AsStatus
	DecodeArgs          = moved.DecodeArgs
	NewCycleState       = moved.NewCycleState
	NewStatus           = moved.NewStatus
	ReadBacktestErrors  = moved.ReadBacktestErrors
	ReadGrades          = moved.ReadGrades
	ReadMixtures        = moved.ReadMixtures
	ReadModel           = moved.ReadModel
	WriteBacktestErrors = moved.WriteBacktestErrors
	WriteGrade          = moved.WriteGrade
	WriteMixtures       = moved.WriteMixtures
	WriteModel          = moved.WriteModel
)
