package hedge

import (
	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/internal/reader"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/schemas"
)

// The number of origins in a day for the bands of the next hours: on the newest day, which
// is scored, and on each day of a new record. The rest of the horizon has the first of
// these origins only.
const (
	judgedTrials = 4
	begunTrials  = 2
)

// Replay returns, for each network, the forecasts for the day before index at of a series,
// and the values of that day. History must be that of the series, and must reach back a
// fortnight before that day. There is no network forecast for weights that are nil. The
// forecaster f makes the forecasts.
func Replay(f *network.Forecaster, h *bank.History, s *schemas.Series, period, at, horizon int, levels []float64, weights ...*network.Weights) [][]Trial {
	return replay(judgedTrials, f, h, s, period, at, horizon, levels, weights...)
}

func replay(trials int, f *network.Forecaster, h *bank.History, s *schemas.Series, period, at, horizon int, levels []float64, weights ...*network.Weights) [][]Trial {
	days := make([][]Trial, len(weights))
	for k := range trials {
		origin, steps := at-period+k*period/trials, min(horizon, schemas.NearSteps)
		if k == 0 {
			steps = horizon
		}
		if origin < period {
			continue
		}
		t := Trial{Actual: s.Mean[origin:min(at, origin+steps)]}
		t.Naive, _ = bank.SeasonalNaive(s, period, origin, steps, levels)
		w, ok := network.NewWindow(h, s, period, origin, steps, levels)
		if ok {
			t.Bank, _ = f.Forecast(w, s, steps, nil)
		}
		reading := reader.Read(s.Mean[:origin], period, steps)
		for i := range weights {
			t.Network = nil
			if ok && weights[i] != nil {
				t.Network, _ = f.Forecast(w, s, steps, weights[i])
				reading.Revise(t.Network, reader.Shipped())
			}
			days[i] = append(days[i], t)
		}
	}
	return days
}

// Days is the number of days in a new record.
const Days = 7

// Begin returns the record of the last days before index at. Each day is replayed with the
// same weights. History must be that of the series, and must reach back three weeks. The
// record is nil if there is nothing to compare. Days with less than minHistory periods
// before them are left out, because their errors say little about those of today.
func Begin(f *network.Forecaster, h *bank.History, s *schemas.Series, period, at, horizon int, weights *network.Weights, levels []float64) []schemas.BandRecord {
	if weights == nil {
		return nil
	}
	var record []schemas.BandRecord
	bands := schemas.Bands(horizon)
	for d := Days - 1; d >= 0; d-- {
		if end := at - d*period; end-period >= minHistory*period {
			record = Learn(record, bands, replay(begunTrials, f, h, s, period, end, horizon, levels, weights)[0])
		}
	}
	return record
}

const minHistory = 3

// Record is [Begin] from the end of a series, if there is no history of it yet.
func Record(s *schemas.Series, period, horizon int, weights *network.Weights) []schemas.BandRecord {
	t := allTools.Get().(*tools)
	defer allTools.Put(t)
	t.history.Reset(s.Mean, period, s.Len()-2*(Days+1)*period)
	return Begin(t.forecaster, t.history, s, period, s.Len(), horizon, weights, schemas.DefaultLevels())
}
