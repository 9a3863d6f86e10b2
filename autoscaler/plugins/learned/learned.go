// Package learned holds the forecast plugins that learn. Bank weighs simple forecasts by how
// wrong each was lately on the component. Network weighs them as a trained network has learned
// from all components. Hedge mixes both and yesterday's usage, and is what the default profile
// believes.
package learned

import (
	"context"
	"fmt"
	"math"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/forecast/hedge"
	"github.com/self-scaling/self-scaling/schemas"
)

var (
	_ framework.ForecastPlugin = (*Bank)(nil)
	_ framework.ForecastPlugin = (*Network)(nil)
)

// Bank is the plugin of forecast/bank.
type Bank struct {
	season int
}

// NewBank returns the plugin. Season is the number of steps in a season, 0 for
// a day.
func NewBank(season int) *Bank { return &Bank{season: season} }

// Name returns "Bank".
func (*Bank) Name() string { return schemas.Bank }

// Forecast implements [framework.ForecastPlugin].
func (p *Bank) Forecast(_ context.Context, state *framework.CycleState, c *framework.Candidate, r schemas.Resource, steps int) (*schemas.Forecast, *framework.Status) {
	if status := eligible(schemas.Bank, c, r, p.season); !status.IsSuccess() {
		return nil, status
	}
	a, status := analyse(state, c, r, steps, p.season)
	if !status.IsSuccess() {
		return nil, status
	}
	f, ok := a.Bank()
	if !ok {
		return nil, framework.NewStatus(framework.Rejected, schemas.InsufficientData, fmt.Sprintf("the statistical models cannot forecast the whole period for %s", r))
	}
	errors := framework.BacktestErrors{}
	for b, band := range schemas.Bands(steps) {
		if e, ok := a.BankError(b); ok {
			errors[band] = e
		}
	}
	framework.WriteBacktestErrors(state, r, schemas.Bank, errors)
	return f, nil
}

// Network is the plugin of forecast/network.
type Network struct {
	season int
	models *Library
}

// NewNetwork returns the plugin with the models that it may use.
func NewNetwork(models *Library, season int) *Network {
	return &Network{season: season, models: models}
}

// Name returns "Network".
func (*Network) Name() string { return schemas.Network }

// Forecast implements [framework.ForecastPlugin].
func (p *Network) Forecast(_ context.Context, state *framework.CycleState, c *framework.Candidate, r schemas.Resource, steps int) (*schemas.Forecast, *framework.Status) {
	n, status := ask(state, p.models, c, r, steps, p.season)
	if !status.IsSuccess() {
		return nil, status
	}
	framework.WriteBacktestErrors(state, r, schemas.Network, n.errors(p.models, c.Component, r, steps))
	framework.WriteModel(state, schemas.Network, n.shelf.model.WeightsSum)
	return n.forecast, nil
}

// answer is what the network says about one resource of a component.
type answer struct {
	analysis *hedge.Analysis
	shelf    *shelf
	forecast *schemas.Forecast
}

// ask returns what the network says.
func ask(state *framework.CycleState, models *Library, c *framework.Candidate, r schemas.Resource, steps, season int) (*answer, *framework.Status) {
	shelf := models.find(c.Component, r)
	if shelf == nil || shelf.weights == nil {
		return nil, framework.NewStatus(framework.Rejected, schemas.NoForecast, "no trained network has been accepted yet")
	}
	s := c.Series[r]
	// The network that ships is for any step.
	if s != nil && shelf.model.Step != 0 && s.Step != shelf.model.Step {
		return nil, framework.NewStatus(framework.Rejected, schemas.NoForecast, fmt.Sprintf("the network was trained on steps of %s, but %s has %s", shelf.model.Step, r, s.Step))
	}
	if status := eligible(schemas.Network, c, r, season); !status.IsSuccess() {
		return nil, status
	}
	a, status := analyse(state, c, r, steps, season)
	if !status.IsSuccess() {
		return nil, status
	}
	f, ok := a.Network(shelf.weights)
	if !ok {
		return nil, framework.NewStatus(framework.Rejected, schemas.NoForecast, fmt.Sprintf("the network has no finite answer for %s", r))
	}
	return &answer{analysis: a, shelf: shelf, forecast: f}, nil
}

// errors returns the network's backtest errors: the bank's on the newest days, times the
// network's loss over the bank's on the day that the trainer kept apart.
func (n *answer) errors(models *Library, id schemas.ComponentID, r schemas.Resource, steps int) framework.BacktestErrors {
	own := models.scores[seriesKey{id, r, schemas.Mean}].errors
	peak := models.scores[seriesKey{id, r, schemas.Peak}].errors
	errors := framework.BacktestErrors{}
	for b, band := range schemas.Bands(steps) {
		e, ok := n.analysis.BankError(b)
		if !ok {
			continue
		}
		ratio := n.shelf.ratioFor(own, b)
		if n.analysis.HasPeaks(b) {
			ratio = math.Sqrt(ratio * n.shelf.ratioFor(peak, b))
		}
		errors[band] = e * ratio
	}
	return errors
}

// analysis is what all forecasters need of one resource of a component. The first of
// them makes it and the others find it in the cycle state.
type analysis struct {
	*hedge.Analysis
	status *framework.Status
}

type analysisKey struct {
	resource schemas.Resource
}

func analyse(state *framework.CycleState, c *framework.Candidate, r schemas.Resource, steps, season int) (*hedge.Analysis, *framework.Status) {
	if v, ok := state.Read(analysisKey{r}); ok {
		a := v.(analysis)
		return a.Analysis, a.status
	}
	// Forecasts are made resource by resource: what the others were made from
	// is not needed any more, and a run has many components.
	for _, other := range schemas.Resources() {
		state.Delete(analysisKey{other})
	}
	var a analysis
	if s := c.Series[r]; s == nil || s.LastValid() < 0 {
		a.status = framework.NewStatus(framework.Rejected, schemas.InsufficientData, fmt.Sprintf("%s was never measured", r))
	} else {
		if season == 0 {
			season = schemas.StepsPerDay(s.Step)
		}
		var ok bool
		if a.Analysis, ok = hedge.Analyse(s, season, steps); !ok {
			a.status = framework.NewStatus(framework.Rejected, schemas.InsufficientData, fmt.Sprintf("%s has too few measurements to test the statistical models", r))
		}
	}
	state.WriteWorking(analysisKey{r}, a)
	return a.Analysis, a.status
}
