package samples

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
)

// LearningRetention is the time for which the table keeps values by the minute. The nightly training learns
// from a week of them, and forecasts each minute of it from the week before.
const LearningRetention = 15 * 24 * time.Hour

// Load is the load of a component by the minute.
type Load struct {
	Component schemas.ComponentID
	// Metric means that the load is the component's metric, and not its CPU usage.
	Metric bool
	// IdleCPU is the cores that are subtracted from the CPU usage for each Ready pod.
	IdleCPU float64
	// Values has one for each minute, and NaN for an unknown one. It is nil if all are unknown.
	Values []float32
}

// Loads fills in the values of some loads over the complete buckets of [from, to). They must be sorted by
// component. The result takes a quarter of the memory of [Snapshot.Minutes], or less.
func (s *Snapshot) Loads(ctx context.Context, loads []Load, from, to time.Time) error {
	minutes := int(to.Sub(from) / time.Minute)
	each := func(table *columnar.Schema, wanted func(Load) bool, take func(l *Load, first int, row *columnar.Row)) error {
		if minutes <= 0 || !slices.ContainsFunc(loads, wanted) {
			return nil
		}
		r := Range{From: from, To: to, First: loads[0].Component, Last: loads[len(loads)-1].Component}
		return s.scan(ctx, table, r, func(id schemas.ComponentID, rows []columnar.Row) error {
			i, ok := slices.BinarySearchFunc(loads, id, func(l Load, id schemas.ComponentID) int { return l.Component.Compare(id) })
			if !ok || !wanted(loads[i]) {
				return nil
			}
			if loads[i].Values == nil {
				loads[i].Values = slices.Repeat([]float32{float32(math.NaN())}, minutes)
			}
			for j := range rows {
				take(&loads[i], int(columnar.Time(rows[j].Start).Sub(from)/time.Minute), &rows[j])
			}
			return nil
		})
	}
	err := each(columnar.ReadingsSchema, func(l Load) bool { return !l.Metric }, func(l *Load, first int, row *columnar.Row) {
		l.set(first, schemas.CPU, row.Readings.CPU[:])
	})
	if err != nil {
		return err
	}
	err = each(columnar.LoadsSchema, func(l Load) bool { return l.Metric }, func(l *Load, first int, row *columnar.Row) {
		l.set(first, schemas.Custom, row.Loads.Load[:])
	})
	if err != nil {
		return err
	}
	return each(columnar.ScalingSchema, func(l Load) bool { return !l.Metric && l.IdleCPU > 0 && l.Values != nil }, func(l *Load, first int, row *columnar.Row) {
		for k, ready := range row.Scaling.Ready[:min(len(row.Scaling.Ready), minutes-first)] {
			if ready == columnar.Unknown {
				l.Values[first+k] = float32(math.NaN())
			} else {
				l.Values[first+k] = max(0, l.Values[first+k]-float32(l.IdleCPU)*float32(ready))
			}
		}
	})
}

// set takes the readings of a row that begins with a minute.
func (l *Load) set(first int, r schemas.Resource, units []int64) {
	for k, v := range units[:min(len(units), len(l.Values)-first)] {
		l.Values[first+k] = float32(columnar.Quantity(r, v))
	}
}
