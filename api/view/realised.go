package view

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
)

// keptDays is the number of days for which realised accuracy is shown.
const keptDays = 30

// realised holds the errors of the forecasts that were served, from the newest daily
// tables.
type realised struct {
	number     uint64
	points     []wire.AccuracyPoint     // ascending
	components []wire.ComponentAccuracy // of the newest point, in order
	offPeak    []offPeakRow             // of the newest table
	balances   []balanceDay             // ascending

	evidence map[schemas.ComponentID]*schemas.Evidence // of the newest table
}

// Evidence returns what the SLO of a component has shown up to the last night, or nil.
func (v *View) Evidence(id schemas.ComponentID) *schemas.Evidence {
	if r := v.current.Load().realised; r != nil {
		return r.evidence[id]
	}
	return nil
}

// Number returns the number of the newest table's head, 0 for none.
func (r *realised) Number() uint64 {
	if r == nil {
		return 0
	}
	return r.number
}

// known reports whether a day has errors.
func (r *realised) known() bool { return r != nil && len(r.points) > 0 }

// loadRealised reads the tables up to a head. A day whose table is damaged has no point.
func (v *View) loadRealised(ctx context.Context, newest artifact.Head) (*realised, error) {
	r := &realised{number: newest.Number}
	var day time.Time
	before := *r // without that day
	for n := newest.Number - min(newest.Number, keptDays) + 1; n <= newest.Number; n++ {
		table, err := v.readDay(ctx, n)
		if err != nil {
			return nil, err
		}
		if err == nil && table.Day.Equal(day) { // it replaces an unfinished one
			*r = before
		}
		if err == nil {
			day, before = table.Day, *r
		}
		r.evidence = map[schemas.ComponentID]*schemas.Evidence{}
		for _, c := range table.Components {
			if c.Evidence != nil {
				r.evidence[c.ID] = c.Evidence
			}
		}
		r.offPeak = offPeakOf(&table)
		all := componentsOf(table)
		if p, ok := point(table.Day, all); ok {
			r.points, r.components = append(r.points, p), all
		}
		if b := v.balanceOf(table); len(b.components) > 0 {
			for _, c := range b.components {
				c.Requests = nil // they take more memory than the rest
			}
			r.balances = append(r.balances, b)
		}
	}
	return r, nil
}

// componentsOf returns the accuracy of each series in a table.
func componentsOf(t daily.Table) (out []wire.ComponentAccuracy) {
	for _, c := range t.Components {
		for _, r := range schemas.Resources() {
			a, ok := c.Forecasts[r]
			if !ok {
				continue
			}
			w := wire.ComponentAccuracy{
				Component: wire.ComponentID(c.ID), Resource: r, Forecaster: a.Forecaster,
				MAE: a.Error / float64(a.Buckets), Naive: a.Naive / float64(a.Buckets),
			}
			if percent, ok := a.Percent(); ok {
				w.Accuracy = &percent
			}
			out = append(out, w)
		}
	}
	return out
}

// Basis names the source of [View.Accuracy].
type Basis string

// The sources. Realised errors are preferred, but they exist only from a day and a half
// after the first forecast on.
const (
	Backtest Basis = "backtest"
	Realised Basis = "realised"
)

// Accuracy returns the errors of the forecasts: the total over time and, for the newest
// day, those of each component in order. If there is no daily table, it returns the errors
// of the models on the day before their training.
func (v *View) Accuracy() (Basis, []wire.AccuracyPoint, []wire.ComponentAccuracy) {
	c := v.current.Load()
	if c.realised.known() {
		return Realised, c.realised.points, c.realised.components
	}
	points := v.accuracy.list()
	if c.models != nil {
		return Backtest, points, c.models.accuracy
	}
	return Backtest, points, nil
}
