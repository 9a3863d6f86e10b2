package view

import (
	"context"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
)

// balanceDay holds the balances of one day.
type balanceDay struct {
	day, until time.Time // until is zero if the day is over
	components []componentBalance
}

// componentBalance is the balance of a component, by its number in [names].
type componentBalance struct {
	component uint32
	*daily.Balance
}

// today holds the newest table of the running day.
type today struct {
	number uint64
	balanceDay
}

// Number returns the number of the table's head, 0 for none.
func (t *today) Number() uint64 {
	if t == nil {
		return 0
	}
	return t.number
}

func (v *View) loadToday(ctx context.Context, head artifact.Head) (*today, error) {
	table, err := daily.Read(ctx, v.store, head)
	return &today{head.Number, v.balanceOf(table)}, err
}

func (v *View) balanceOf(t daily.Table) balanceDay {
	out := balanceDay{day: t.Day.UTC(), until: t.Until.UTC()}
	for i := range t.Components {
		if c := &t.Components[i]; c.Balance != nil {
			out.components = append(out.components, componentBalance{v.names.number(c.ID), c.Balance})
		}
	}
	return out
}

// BalanceQuery selects balances. An empty name selects all.
type BalanceQuery struct {
	Namespace, Service, Component string
	// Day selects the day of the components. The zero time means the last one.
	Day time.Time
	// Scope limits components and totals to some namespaces.
	Scope *Scope
}

func (q *BalanceQuery) selects(id schemas.ComponentID) bool {
	return q.Scope.Has(id.Namespace) && (q.Namespace == "" || q.Namespace == id.Namespace || q.Namespace == wire.NoNamespace && id.Namespace == "") &&
		(q.Service == "" || q.Service == id.Service) && (q.Component == "" || q.Component == id.Component)
}

// Balance returns the totals of the newest known days, the oldest first, and the components of one
// day, in order.
func (v *View) Balance(q BalanceQuery) (days []wire.BalanceDay, components []wire.ComponentBalance) {
	c := v.current.Load()
	var all []balanceDay
	if c.realised != nil {
		all = c.realised.balances
	}
	if t := c.today; t != nil && len(t.components) > 0 && (len(all) == 0 || t.day.After(all[len(all)-1].day)) {
		all = append(all[:len(all):len(all)], t.balanceDay)
	}
	for i := range all {
		d := &all[i]
		w := wire.BalanceDay{Day: d.day}
		if !d.until.IsZero() {
			w.Until = &d.until
		}
		listed := q.Day.IsZero() && i == len(all)-1 || q.Day.UTC().Truncate(24*time.Hour).Equal(d.day)
		for _, b := range d.components {
			id := v.names.name(b.component)
			if !q.selects(id) {
				continue
			}
			sum := &w.Auto
			if b.Shadow {
				sum = &w.Shadow
			}
			add(sum, b.Balance)
			if listed {
				components = append(components, encodeBalance(id, b.Balance))
			}
		}
		round(&w.Auto)
		round(&w.Shadow)
		days = append(days, w)
	}
	return days, components
}

func add(s *wire.BalanceSum, b *daily.Balance) {
	s.Components++
	s.ShortMinutes += b.With.Short
	s.ShortMinutesAlone += b.Alone.Short
	s.AvoidedMinutes += b.Alone.Short - b.With.Short
	s.SLO.Known += b.SLOMinutes
	s.SLO.Missed += b.SLOMissed
	s.Peaks += b.Peaks
	s.CoveredPeaks += b.Covered
	s.ReplicaHours += b.With.Hours
	s.ReplicaHoursAlone += b.Alone.Hours
	if b.Spent == 0 && b.Saved == 0 { // an old record
		s.SpentHours += max(0, b.With.Hours-b.Alone.Hours)
		s.SavedHours += max(0, b.Alone.Hours-b.With.Hours)
	}
	s.SpentHours += b.Spent
	s.SavedHours += b.Saved
}

func round(s *wire.BalanceSum) {
	for _, hours := range []*float64{&s.ReplicaHours, &s.ReplicaHoursAlone, &s.SpentHours, &s.SavedHours} {
		*hours = hundredths(*hours)
	}
}

// hundredths rounds hours. More places would only show the errors of adding.
func hundredths(hours float64) float64 { return math.Round(100*hours) / 100 }

func encodeBalance(id schemas.ComponentID, b *daily.Balance) wire.ComponentBalance {
	w := wire.ComponentBalance{
		Component: wire.ComponentID(id), Shadow: b.Shadow, Minutes: b.Minutes,
		ShortMinutes: b.With.Short, ShortMinutesAlone: b.Alone.Short,
		Peaks: b.Peaks, CoveredPeaks: b.Covered, SLO: wire.SLOMinutes{Known: b.SLOMinutes, Missed: b.SLOMissed},
		ReplicaHours: hundredths(b.With.Hours), ReplicaHoursAlone: hundredths(b.Alone.Hours),
	}
	if b.Minutes > 0 {
		w.Match = int32(math.Round(100 * float64(b.Matched) / float64(b.Minutes)))
	}
	for _, p := range b.Missed {
		w.Missed = append(w.Missed, wire.MissedPeak(p))
	}
	return w
}
