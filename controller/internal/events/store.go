package events

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	stored "github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

// ask is a question about a workload during an event.
type ask struct {
	id         schemas.ComponentID
	start, end time.Time
}

func askOf(e *schemas.ScalingEvent, id schemas.ComponentID) ask {
	start, end := event.Period(e)
	return ask{id, start, end}
}

// forecasts has the answers to questions about the forecast. A workload without one has nil.
type forecasts map[ask]*schemas.Usual

// oldestForecast is the age up to which a forecast is multiplied.
const oldestForecast = 24 * time.Hour

func (in *installation) open(ctx context.Context) (*artifact.Store, error) {
	if in.Store == nil {
		return nil, artifact.ErrNotFound
	}
	return in.Store(ctx)
}

// readForecasts answers questions from the newest forecasts. It holds one forecast at a time.
func (in *installation) readForecasts(ctx context.Context, asks map[ask]*event.Workload) (forecasts, error) {
	out, byID := forecasts{}, map[schemas.ComponentID][]ask{}
	for a := range asks {
		out[a], byID[a.id] = nil, append(byID[a.id], a)
	}
	store, err := in.open(ctx)
	var head artifact.Head
	if err == nil {
		head, err = store.Latest(ctx, schemas.ForecastsHead)
	}
	if errors.Is(err, artifact.ErrNotFound) || err == nil && in.now().Sub(head.Manifest.To) > oldestForecast {
		return out, nil
	}
	if err != nil {
		return nil, err
	}
	targets, err := metricTargets(ctx, store, slices.SortedFunc(maps.Keys(byID), schemas.ComponentID.Compare), head.Manifest.To)
	if err != nil {
		return nil, err
	}
	cpu := map[ask]*schemas.Usual{} // which counts beside a metric only if the autoscaler scales on both
	err = stored.Scan(ctx, store, head, func(f *schemas.Forecast) error {
		for _, a := range byID[f.Component] {
			w := asks[a]
			input := replicas.Input{Policy: w.Policy, Forecasts: map[schemas.Resource]*schemas.Forecast{f.Resource: f},
				Requests: schemas.Requests{schemas.CPU: w.Requests[schemas.CPU], schemas.Custom: targets[a.id]}}
			usual, ok := input.Usual(a.start, a.end)
			usual.Until = f.Time(f.Steps())
			if ok && f.Resource == schemas.CPU {
				cpu[a] = &usual
			} else if ok {
				out[a] = &usual
			}
		}
		return nil
	})
	for a, usual := range cpu {
		if metric := out[a]; metric == nil || usual.Pods > metric.Pods && asks[a].Policy.Names(schemas.CPU) {
			out[a] = usual
		}
	}
	return out, err
}

// metricTargets returns how much of its metric a pod of each workload should get, if it scales on one.
func metricTargets(ctx context.Context, store *artifact.Store, ids []schemas.ComponentID, until time.Time) (map[schemas.ComponentID]float64, error) {
	histories, _, err := histories(ctx, store, ids, until.Add(-time.Hour), until)
	out := map[schemas.ComponentID]float64{}
	for i := range histories {
		out[histories[i].Component] = histories[i].Requests[schemas.Custom]
	}
	return out, err
}

// histories returns the usage of the buckets that overlap a period, and whether all of them are collected.
func histories(ctx context.Context, store *artifact.Store, ids []schemas.ComponentID, from, to time.Time) ([]schemas.History, bool, error) {
	snapshot, err := samples.New(store, samples.Options{}).Snapshot(ctx)
	if errors.Is(err, artifact.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	step := snapshot.Step()
	all, err := snapshot.Histories(ctx, ids, from.Truncate(step), to.Add(step-1).Truncate(step))
	return all, !snapshot.Head.Manifest.To.Before(to), err
}

// readPeaks returns the highest usage of each workload with a forecast during an event. It returns nil until
// the usage of the whole event is collected.
func (in *installation) readPeaks(ctx context.Context, s *schemas.EventStatus) (map[schemas.ComponentID]float64, error) {
	resources := map[schemas.ComponentID]schemas.Resource{}
	for i := range s.Workloads {
		if w := &s.Workloads[i]; w.Usual != nil {
			resources[w.ID()] = w.Usual.Resource
		}
	}
	store, err := in.open(ctx)
	if err != nil {
		return nil, err
	}
	all, whole, err := histories(ctx, store, slices.SortedFunc(maps.Keys(resources), schemas.ComponentID.Compare), s.Start, s.End)
	if err != nil || !whole {
		return nil, err
	}
	peaks := map[schemas.ComponentID]float64{}
	for _, h := range all {
		if series := h.Series[resources[h.Component]]; series != nil {
			for _, v := range series.Mean {
				if !math.IsNaN(v) {
					peaks[h.Component] = max(peaks[h.Component], v)
				}
			}
		}
	}
	return peaks, nil
}
