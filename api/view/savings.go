package view

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

const (
	// SavingsDays is the largest number of days of [View.Savings].
	SavingsDays = 90
	// savedAtOnce is the number of balances after which a refresh leaves older days to the next one.
	savedAtOnce = 100_000
	minutesADay = 24 * 60
)

// The measures of a day.
const (
	badMinutes = iota
	replicaHours
	podStarts
	coreHours
	gibHours
	measures
)

// savedKey names a service in one mode. The service has a number in [names].
type savedKey struct {
	service uint32
	shadow  bool
}

// savedRow is a day of a service. It is small, because there may be a million.
type savedRow struct {
	savedKey
	old         bool   // recorded without starts and requests
	minutes     uint16 // of the day, that are known of one of its components
	with, alone [measures]float32

	sloMinutes, sloMissed int32
}

type savedDay struct {
	day  time.Time
	rows []savedRow
}

// savedDays has the days that are over, by the numbers of their heads. A damaged or replaced one has no rows.
type savedDays struct {
	days    map[uint64]savedDay
	loading bool
}

// loadSaved reads the tables that are not known yet, the newest first.
func (v *View) loadSaved(ctx context.Context, c *content) error {
	newest, read, last := c.realised.Number(), 0, time.Time{}
	next := savedDays{days: map[uint64]savedDay{}}
	for n, days := newest, 0; n > 0 && days < SavingsDays; n-- {
		d, ok := c.saved.days[n]
		if !ok {
			if next.loading = read >= savedAtOnce; next.loading {
				break
			}
			table, err := v.readDay(ctx, n)
			if err != nil {
				return err
			}
			d, read = v.savedOf(v.balanceOf(table)), read+len(table.Components)
		}
		if d.day.IsZero() || !d.day.Equal(last) {
			days++
		} else { // a review that was run again has a newer head for this day
			d.rows = nil
		}
		next.days[n], last = d, cmp.Or(d.day, last)
	}
	c.saved = next
	return nil
}

// readDay returns the table of a head. It is empty if it is damaged or deleted.
func (v *View) readDay(ctx context.Context, number uint64) (table daily.Table, _ error) {
	head, err := v.store.ReadHead(ctx, schemas.DailyHead, number)
	if err == nil {
		table, err = daily.Read(ctx, v.store, head)
	}
	if err != nil && (schemas.CodeOf(err) == schemas.CodeUnavailable || ctx.Err() != nil) {
		return table, err
	}
	return table, nil
}

// savedOf adds up the components of each service.
func (v *View) savedOf(d balanceDay) savedDay {
	var rows []savedRow
	places := map[savedKey]int{}
	for _, b := range d.components {
		id := v.names.name(b.component)
		id.Component = ""
		key := savedKey{v.names.number(id), b.Shadow}
		if _, ok := places[key]; !ok {
			places[key], rows = len(rows), append(rows, savedRow{savedKey: key, old: b.Starts == nil})
		}
		add := func(to *[measures]float32, s daily.Scaling, starts int) {
			for m, x := range [measures]float64{float64(s.Short), s.Hours, float64(starts), s.Hours * b.Requests[schemas.CPU], s.Hours * b.Requests[schemas.Memory] / (1 << 30)} {
				to[m] += float32(x)
			}
		}
		row, starts := &rows[places[key]], cmp.Or(b.Starts, &daily.Starts{})
		row.minutes = max(row.minutes, uint16(cmp.Or(b.Minutes, minutesADay)))
		add(&row.with, b.With, starts.With)
		add(&row.alone, b.Alone, starts.Alone)
		row.sloMinutes += int32(b.SLOMinutes)
		row.sloMissed += int32(b.SLOMissed)
	}
	return savedDay{d.day, slices.Clone(rows)}
}

// SavingsQuery selects savings. An empty name selects all.
type SavingsQuery struct {
	Namespace, Service string
	// Days is the number of days, of which today is the last.
	Days int
	// ByService lists services instead of namespaces.
	ByService bool
	Prices    wire.Prices
	// Scope limits items and totals to some namespaces.
	Scope *Scope
}

// Savings returns what self-scaling has saved and cost, with all items.
func (v *View) Savings(q SavingsQuery) wire.Savings {
	c := v.current.Load()
	out := wire.Savings{From: v.opts.Clock.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 1-q.Days), Days: []wire.SavingsDay{}, Items: []wire.SavingsItem{}, Loading: c.saved.loading}
	if q.Prices.CoreHour+q.Prices.GiBHour > 0 {
		out.Prices = &q.Prices
	}
	days := slices.SortedFunc(maps.Values(c.saved.days), func(a, b savedDay) int { return a.day.Compare(b.day) })
	if t := c.today; t != nil && (len(days) == 0 || t.day.After(days[len(days)-1].day)) {
		days = append(days, v.savedOf(t.balanceDay))
	}
	items, itemOf := v.items(q)
	var total byMode
	for _, d := range days {
		if d.day.Before(out.From) {
			continue
		}
		var day byMode
		for i := range d.rows {
			if r, item := &d.rows[i], itemOf(d.rows[i].service); item != nil {
				item.add(r, d.day)
				day.add(r, d.day)
				total.add(r, d.day)
			}
		}
		if day.auto.days+day.shadow.days > 0 {
			out.Days = append(out.Days, wire.SavingsDay{Day: d.day, Auto: day.auto.sum(out.Prices), Shadow: day.shadow.sum(out.Prices)})
		}
	}
	out.Auto, out.Shadow = total.auto.monthly(out.Prices), total.shadow.monthly(out.Prices)
	for _, id := range slices.SortedFunc(maps.Keys(items), schemas.ComponentID.CompareNatural) {
		list := func(mode schemas.Mode, t *tally) {
			if t.days > 0 {
				out.Items = append(out.Items, wire.SavingsItem{Namespace: id.Namespace, Service: id.Service, Mode: mode, SavingsSum: t.monthly(out.Prices)})
			}
		}
		list(schemas.Auto, &items[id].auto)
		list(schemas.Shadow, &items[id].shadow)
	}
	out.Total = len(out.Items)
	out.OffPeak = v.offPeak(c.realised, &q, out.Prices)
	return out
}

// items returns the items of a query, and what finds or adds the item of a service. That is nil if the
// query does not select the service.
func (v *View) items(q SavingsQuery) (map[schemas.ComponentID]*byMode, func(service uint32) *byMode) {
	items, known := map[schemas.ComponentID]*byMode{}, map[uint32]*byMode{}
	names := BalanceQuery{Namespace: q.Namespace, Service: q.Service, Scope: q.Scope}
	return items, func(service uint32) *byMode {
		item, ok := known[service]
		if ok {
			return item
		}
		if id := v.names.name(service); names.selects(id) {
			if !q.ByService {
				id.Service = ""
			}
			item = cmp.Or(items[id], &byMode{})
			items[id] = item
		}
		known[service] = item
		return item
	}
}

type byMode struct{ auto, shadow tally }

// tally adds up rows, which come in the order of their days.
type tally struct {
	with, alone [measures]float64
	slo         wire.SLOMinutes
	days        int
	last        time.Time
	old, whole  bool // there are rows without starts and requests, and rows with them
	// minutes is the time that the rows with requests cover, and lastMinutes its part on the last day.
	minutes, lastMinutes int
}

func (b *byMode) add(r *savedRow, day time.Time) {
	t := &b.auto
	if r.shadow {
		t = &b.shadow
	}
	if !day.Equal(t.last) {
		t.days, t.last = t.days+1, day
		t.lastMinutes = 0
	}
	if more := int(r.minutes) - t.lastMinutes; more > 0 && !r.old {
		t.minutes += more
		t.lastMinutes += more
	}
	t.old, t.whole = t.old || r.old, t.whole || !r.old
	t.slo.Known += int(r.sloMinutes)
	t.slo.Missed += int(r.sloMissed)
	for m := range measures {
		t.with[m] += float64(r.with[m])
		t.alone[m] += float64(r.alone[m])
	}
}

func (t *tally) sum(p *wire.Prices) wire.SavingsSum {
	s := wire.SavingsSum{KnownDays: t.days, Incomplete: t.old}
	if t.days > 0 {
		s.BadMinutes, s.ReplicaHours = comparison(t.with[badMinutes], t.alone[badMinutes]), comparison(t.with[replicaHours], t.alone[replicaHours])
	}
	if slo := t.slo; slo.Known > 0 {
		s.SLO = &slo
	}
	if t.whole {
		s.PodStarts = comparison(t.with[podStarts], t.alone[podStarts])
	}
	if t.whole && p != nil {
		s.Cost = t.cost(p, 1)
	}
	return s
}

// monthly is [tally.sum] with the cost of a month. Less than a day says nothing about that.
func (t *tally) monthly(p *wire.Prices) wire.SavingsSum {
	s := t.sum(p)
	if s.Cost != nil && t.minutes >= minutesADay {
		s.CostPerMonth = t.cost(p, wire.Month.Minutes()/float64(t.minutes))
	}
	return s
}

// cost returns a multiple of the money.
func (t *tally) cost(p *wire.Prices, times float64) *wire.Comparison {
	price := func(of [measures]float64) float64 { return times * (of[coreHours]*p.CoreHour + of[gibHours]*p.GiBHour) }
	return comparison(price(t.with), price(t.alone))
}

func comparison(with, alone float64) *wire.Comparison {
	with, alone = hundredths(with), hundredths(alone)
	return &wire.Comparison{With: with, Alone: alone, Saved: hundredths(alone - with)}
}
