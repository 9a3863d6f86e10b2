// Package plugins holds the registry of the plugins that ship, the profiles that enable
// them, and most of the plugins. The forecasters that learn are in package learned.
// Binders and calendars depend on the program, which passes them to runtime.New itself.
package plugins

import (
	"embed"
	"path"
	"strings"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/learned"
	"github.com/self-scaling/self-scaling/schemas"
)

// NewRegistry returns the registry of all plugins that ship. The caller may add to it.
// Forecasters use the given models, and a season of the given number of steps, 0 for a
// day.
func NewRegistry(models *learned.Library, season int) runtime.Registry {
	return runtime.Registry{
		// Queue sort.
		UrgentFirstName: without(UrgentFirst{}),
		// Filter.
		ManagedName:        without(Managed{}),
		ScalableTargetName: without(ScalableTarget{}),
		RequestsName:       without(Requests{}),
		EnoughHistoryName:  newEnoughHistory,
		FreshSamplesName:   newFreshSamples,
		// Forecast.
		schemas.Hedge:         without(learned.NewHedge(models, season)),
		schemas.Network:       without(learned.NewNetwork(models, season)),
		schemas.Bank:          without(learned.NewBank(season)),
		schemas.SeasonalNaive: without(SeasonalNaive{}),
		// Score.
		BacktestName: without(Backtest{}),
		// Permit.
		CooldownName:   newCooldown,
		BudgetName:     newBudget,
		CapacityName:   without(Capacity{}),
		NoConflictName: without(NoConflict{}),
		MaxStepName:    newMaxStep,
	}
}

// without returns the factory of a plugin that takes no arguments.
func without(p framework.Plugin) runtime.Factory {
	return func(args []byte) (framework.Plugin, error) {
		var none struct{}
		return p, framework.DecodeArgs(args, &none)
	}
}

//go:embed profiles/*.yaml
var profiles embed.FS

// Names of the profiles that come with the program.
const (
	DefaultProfile = "default"
	ClassicProfile = "classic"
)

// Profile returns one of the profiles that come with the program. An unknown
// name is an error with [schemas.CodeInvalidConfig] that lists the known ones.
func Profile(name string) (runtime.Profile, error) {
	data, err := profiles.ReadFile("profiles/" + name + ".yaml")
	if err != nil {
		return runtime.Profile{}, schemas.Errorf(schemas.CodeInvalidConfig, "profile must be one of %s, but is %q", strings.Join(ProfileNames(), ", "), name)
	}
	return runtime.ParseProfile(data)
}

// ProfileNames lists the profiles that come with the program.
func ProfileNames() []string {
	entries, err := profiles.ReadDir("profiles")
	if err != nil {
		return nil // an embedded folder is always there
	}
	var names []string
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), path.Ext(e.Name())))
	}
	return names
}

// rejected is the plugin's expected "no".
func rejected(reason schemas.Reason, message string) *framework.Status {
	return framework.NewStatus(framework.Rejected, reason, message)
}
