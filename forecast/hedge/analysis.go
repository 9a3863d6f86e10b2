package hedge

import (
	"math"
	"sync"

	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/internal/reader"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/schemas"
)

// Analysis holds the data that the forecasters share for a forecast from the end of a
// series. It is not safe for concurrent use.
type Analysis struct {
	series *schemas.Series
	period int
	steps  int
	silent int // steps since the newest value
	mean   *network.Window
	peaks  *network.Window // nil if peaks are unknown
	max    *schemas.Series
	bank   *schemas.Forecast // nil before the first use
}

// Analyse prepares forecasts of the next steps in [schemas.DefaultLevels]. Period is the
// number of steps in a season. It reports false if the series has too few values to test
// the candidates of the bank.
func Analyse(s *schemas.Series, period, steps int) (*Analysis, bool) {
	return analyse(s, period, steps, nil)
}

// analyse is [Analyse] with the history of a series that goes on, or nil.
func analyse(s *schemas.Series, period, steps int, longer *bank.History) (*Analysis, bool) {
	measured := s.Measured()
	a := &Analysis{series: &measured, period: period, steps: steps}
	// Without the newest values, the forecast begins where the values end, and its first steps
	// are left out. So its candidates have the weights, and its quantiles the width, of a
	// forecast that looks further ahead. After a whole period, this makes no difference.
	if silent := measured.Len() - 1 - measured.LastValid(); silent < period {
		a.silent = silent
	}
	var ok bool
	if a.mean, ok = a.window(a.series, steps, longer); !ok {
		return nil, false
	}
	if p, ok := network.Peaks(a.series); ok {
		if a.peaks, ok = a.window(p, min(steps, network.PeakHorizon), nil); ok {
			a.max = p
		}
	}
	return a, true
}

// window prepares the forecast from the newest value of a series.
func (a *Analysis) window(s *schemas.Series, steps int, h *bank.History) (*network.Window, bool) {
	at := s.Len() - a.silent
	if h == nil || a.silent > 0 || at < a.period {
		t := allTools.Get().(*tools)
		defer allTools.Put(t)
		h = t.history
		h.Reset(s.Mean[:at], a.period, bank.Earliest(at, a.period))
	} else {
		h.Forget(bank.Earliest(at, a.period))
	}
	return network.NewWindow(h, s, a.period, at, a.silent+steps, schemas.DefaultLevels())
}

// tools are buffers that the next forecast reuses.
type tools struct {
	history    *bank.History
	forecaster *network.Forecaster
}

var allTools = sync.Pool{New: func() any {
	return &tools{bank.NewHistory(nil, 1, 0), network.NewForecaster(schemas.DefaultLevels())}
}}

// Bank returns the forecast of the bank. It reports false if there is none.
func (a *Analysis) Bank() (*schemas.Forecast, bool) {
	if a.bank == nil {
		a.bank, _ = a.Network(nil)
	}
	return a.bank, a.bank != nil
}

// Network returns the forecast of a network. It reports false if there is none.
func (a *Analysis) Network(weights *network.Weights) (*schemas.Forecast, bool) {
	t := allTools.Get().(*tools)
	defer allTools.Put(t)
	f, ok := a.forecast(t, a.mean, a.series, a.silent+a.steps, weights)
	if !ok {
		return nil, false
	}
	f.Origin = a.series.End()
	f.Values = f.Values[a.silent*len(f.Levels):]
	if a.peaks == nil {
		return f, true
	}
	if p, ok := a.forecast(t, a.peaks, a.max, a.silent+min(a.steps, network.PeakHorizon), weights); ok {
		f.Peaks = p.Values[a.silent*len(f.Levels):]
	}
	return f, true
}

// forecast returns the forecast of a window. The reader revises that of a network.
func (a *Analysis) forecast(t *tools, w *network.Window, s *schemas.Series, steps int, weights *network.Weights) (*schemas.Forecast, bool) {
	f, ok := t.forecaster.Forecast(w, s, steps, weights)
	if ok && weights != nil {
		reader.Read(s.Mean[:s.Len()-a.silent], a.period, steps).Revise(f, reader.Shipped())
	}
	return f, ok
}

// Mix returns the mixture of seasonal naive, the bank and a forecast of the network. The
// records may be nil. It reports false if one of the forecasts is missing.
func (a *Analysis) Mix(byNetwork *schemas.Forecast, values, peaks []schemas.BandRecord) (*schemas.Forecast, bool) {
	naive, ok := bank.SeasonalNaive(a.series, a.period, a.series.Len(), a.steps, schemas.DefaultLevels())
	if !ok {
		return nil, false
	}
	byBank, ok := a.Bank()
	if !ok {
		return nil, false
	}
	return Mix(Trial{Naive: naive, Bank: byBank, Network: byNetwork}, values, peaks), true
}

// HasPeaks reports whether the peaks of a band are forecast.
func (a *Analysis) HasPeaks(band int) bool { return a.peaks != nil && band < len(a.peaks.Weights) }

// BankError returns the loss of the bank divided by that of seasonal naive in one band, on
// the newest days, for the means and, if they are known, for the peaks. It reports false if
// there is no loss to compare.
func (a *Analysis) BankError(band int) (float64, bool) {
	e, ok := relative(&a.mean.Weights[band])
	if ok && a.HasPeaks(band) {
		if p, ok := relative(&a.peaks.Weights[band]); ok {
			e = (e + p) / 2
		}
	}
	return e, ok
}

func relative(w *bank.BandWeights) (float64, bool) {
	switch {
	case math.IsNaN(w.Loss) || math.IsNaN(w.BaselineLoss):
		return 0, false
	case w.BaselineLoss > 0:
		return w.Loss / w.BaselineLoss, true
	case w.Loss == 0:
		return 1, true // both are perfect
	}
	return 0, false
}
