package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

const (
	// listedOffPeak is the number of workloads that are listed with what an off-peak minimum would save.
	listedOffPeak = 10
	// offPeakLasts is the time from the start of its day for which such a result is shown.
	offPeakLasts = 3 * 24 * time.Hour
)

// offPeakRow is what an off-peak minimum would save a component, by the table of a day.
type offPeakRow struct {
	schemas.OffPeakSaving
	id         schemas.ComponentID
	day        time.Time
	days       int
	cores, gib float64 // that a pod requests; 0 if that is unknown
}

func offPeakOf(t *daily.Table) (rows []offPeakRow) {
	for i := range t.Components {
		c := &t.Components[i]
		if c.Choice == nil || c.Choice.OffPeakSaving == nil || c.Choice.Worse != "" {
			continue
		}
		requests := cmp.Or(c.Balance, &daily.Balance{}).Requests
		rows = append(rows, offPeakRow{*c.Choice.OffPeakSaving, c.ID, t.Day, c.Choice.Days, requests[schemas.CPU], requests[schemas.Memory] / (1 << 30)})
	}
	return rows
}

// offPeak returns the selected workloads that would save most: in money if there are prices, and otherwise in
// core-hours. The prices may be nil.
func (v *View) offPeak(r *realised, q *SavingsQuery, prices *wire.Prices) (out []wire.OffPeakSaving) {
	if r == nil {
		return nil
	}
	names, now := BalanceQuery{Namespace: q.Namespace, Service: q.Service, Scope: q.Scope}, v.opts.Clock.Now()
	rows := slices.DeleteFunc(slices.Clone(r.offPeak), func(x offPeakRow) bool { return !names.selects(x.id) || now.Sub(x.day) > offPeakLasts })
	rate := cmp.Or(prices, &wire.Prices{CoreHour: 1})
	hourly := func(x *offPeakRow) float64 { return x.cores*rate.CoreHour + x.gib*rate.GiBHour }
	slices.SortStableFunc(rows, func(a, b offPeakRow) int {
		savedA, savedB := a.Without.Hours-a.With.Hours, b.Without.Hours-b.With.Hours
		return cmp.Or(cmp.Compare(savedB*hourly(&b), savedA*hourly(&a)), cmp.Compare(savedB, savedA))
	})
	for _, x := range rows[:min(len(rows), listedOffPeak)] {
		item := wire.OffPeakSaving{
			Component: wire.ComponentID(x.id), MinReplicas: x.Instead, OffPeakMinReplicas: x.MinReplicas, Days: x.days,
			BadMinutes: change(float64(x.With.Short), float64(x.Without.Short)), ReplicaHours: change(x.With.Hours, x.Without.Hours),
		}
		if month := hourly(&x) * wire.Month.Hours() / float64(24*x.days); prices != nil && month > 0 && x.days > 0 {
			cost := change(month*x.With.Hours, month*x.Without.Hours)
			item.CostPerMonth = &cost
		}
		out = append(out, item)
	}
	return out
}

func change(with, without float64) wire.Change {
	c := comparison(with, without)
	return wire.Change{With: c.With, Without: c.Alone, Saved: c.Saved}
}
