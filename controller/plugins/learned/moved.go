// Package learned forwards to the package of the same name below autoscaler.
//
// Deprecated: Import github.com/self-scaling/self-scaling/autoscaler/plugins/learned.
package learned

import (
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	moved "github.com/self-scaling/self-scaling/autoscaler/plugins/learned"
	"github.com/self-scaling/self-scaling/schemas"
)

// The types that have moved.
type (
	Bank    = moved.Bank
	Hedge   = moved.Hedge
	Library = moved.Library
	Network = moved.Network
)

// The functions that have moved.
var (
	NewBank     = moved.NewBank
	NewHedge    = moved.NewHedge
	NewLibrary  = moved.NewLibrary
	NewNetwork  = moved.NewNetwork
	WriteRecord = moved.WriteRecord
)

// Factories returns the forecasters that learn.
func Factories(models *Library, season int) runtime.Registry {
	all := plugins.NewRegistry(models, season)
	return runtime.Registry{schemas.Hedge: all[schemas.Hedge], schemas.Network: all[schemas.Network], schemas.Bank: all[schemas.Bank]}
}
