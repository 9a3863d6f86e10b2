package review

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

const (
	day = 24 * time.Hour
	// least is the least time for which the forecast and the usage must be known.
	// Otherwise a series has no accuracy.
	least = 6 * time.Hour
	// atOnce limits the components whose usage is in memory at a time.
	atOnce = 1000
)

// Judge returns the accuracy of the forecasts of a UTC day, from the data in the store. It compares
// the usage of each hour with the median of the newest forecast that was made from data before it.
func Judge(ctx context.Context, store *artifact.Store, start time.Time) (daily.Table, error) {
	components, err := Accuracy(ctx, store, Window{From: start, To: start.Add(day), Each: time.Hour})
	if err != nil {
		return daily.Table{}, fmt.Errorf("judge the forecasts of %s: %w", start.Format(time.DateOnly), err)
	}
	return daily.Table{Day: start, Components: components}, nil
}

// Window selects the forecasts that are judged.
type Window struct {
	From, To time.Time // whole buckets
	// Each forecast is judged on a period of the length Each. Ahead is the time between
	// the end of the forecast's data and that period.
	Each, Ahead time.Duration
	// Since is the earliest end of a forecast's data.
	Since time.Time
}

// Accuracy returns the accuracy of the forecasts in a window, by component. A bucket counts
// where its forecast, its usage and the usage a day before are known.
func Accuracy(ctx context.Context, store *artifact.Store, w Window) ([]daily.Component, error) {
	snapshot, err := samples.New(store, samples.Options{}).Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	step := snapshot.Step()
	forecast, err := w.read(ctx, store, step)
	if err != nil {
		return nil, err
	}
	var out []daily.Component
	for ids := range slices.Chunk(slices.SortedFunc(maps.Keys(forecast), schemas.ComponentID.Compare), atOnce) {
		histories, err := snapshot.Histories(ctx, ids, w.From.Add(-day), w.To)
		if err != nil {
			return nil, err
		}
		for _, h := range histories {
			c := daily.Component{ID: h.Component, Forecasts: map[schemas.Resource]daily.Accuracy{}}
			for r, usage := range h.Series {
				f := forecast[h.Component][r]
				if f.metric != usage.Metric {
					continue
				}
				a := daily.Accuracy{Forecaster: f.forecaster}
				for b, median := range f.medians {
					a.Add(median, usage.Mean[schemas.StepsPerDay(step)+b], usage.Mean[b])
				}
				if time.Duration(a.Buckets)*step >= least {
					c.Forecasts[r] = a
				}
			}
			if len(c.Forecasts) > 0 {
				out = append(out, c)
			}
		}
	}
	return out, nil
}

// forecast has the forecast of a series for the buckets of a window. A bucket without a
// forecast is NaN.
type forecast struct {
	forecaster string // of the newest forecast
	metric     string // the name of a custom metric
	medians    []float64
}

// read reads one set of forecasts for each period, from the last period to the first.
func (w *Window) read(ctx context.Context, store *artifact.Store, step time.Duration) (map[schemas.ComponentID]map[schemas.Resource]forecast, error) {
	out := map[schemas.ComponentID]map[schemas.Resource]forecast{}
	next := w.To // the start of the period that was read last
	for head, err := range store.Heads(ctx, schemas.ForecastsHead) {
		if err != nil {
			return nil, err
		}
		start := head.Manifest.To.Add(w.Each - 1).Truncate(w.Each).Add(w.Ahead)
		end := start.Add(w.Each)
		if !end.After(w.From) || head.Manifest.To.Before(w.Since) {
			break
		}
		if !start.Before(next) {
			continue
		}
		err := forecasts.ScanMedians(ctx, store, head, func(f *schemas.Forecast) error {
			if f.Step != step {
				return nil
			}
			if out[f.Component] == nil {
				out[f.Component] = map[schemas.Resource]forecast{}
			}
			x, ok := out[f.Component][f.Resource]
			if !ok {
				x.metric = f.Metric
				x.medians = slices.Repeat([]float64{math.NaN()}, int(w.To.Sub(w.From)/step))
				if len(f.Forecasters) > 0 {
					x.forecaster = f.Forecasters[0]
				}
				out[f.Component][f.Resource] = x
			}
			if f.Metric != x.metric {
				return nil
			}
			for i := range f.Steps() {
				if at := f.Time(i); !at.Before(start) && at.Before(end) && !at.Before(w.From) && at.Before(w.To) {
					x.medians[at.Sub(w.From)/step] = f.At(i, .5)
				}
			}
			return nil
		})
		switch schemas.CodeOf(err) {
		case schemas.CodeNotFound, schemas.CodeCorrupt, schemas.CodeInvalidData:
			continue // an older set may cover the period
		}
		if err != nil {
			return nil, err
		}
		next = start
	}
	return out, nil
}
