package tuning

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/budget"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// Guard compares what has happened in the last week with what the autoscalers alone would have
// done. A component that was worse off gets a more careful choice in the table: floors with the
// user's own target or, if it had these, no floor. Without floors, it is no longer worse off,
// so that it gets them back after a week. Where capped pods have made them futile, it does not.
func Guard(ctx context.Context, store *artifact.Store, table *daily.Table) error {
	set, _, err := forecasts.LatestDecisions(ctx, store)
	if err != nil {
		return fmt.Errorf("read the decisions: %w", err)
	}
	week := []*daily.Table{table}
	for head, err := range store.Heads(ctx, schemas.DailyHead) {
		if err != nil {
			return err
		}
		if len(week) == Days || table.Day.Sub(head.Manifest.From) >= Days*day {
			break
		}
		t, err := daily.Read(ctx, store, head)
		if schemas.CodeOf(err) == schemas.CodeUnavailable {
			return err
		}
		if err == nil && t.Day.Before(week[len(week)-1].Day) { // a day may have several heads
			week = append(week, &t)
		}
	}
	for i := range set.Decisions {
		d := &set.Decisions[i]
		if c := table.Of(d.Component); c.Choice != nil {
			var days []*daily.Balance
			days, c.Choice.Futile = recall(week, d, c.Choice.Cap)
			guard(c.Choice, days, PriceOf(d.Policy.Protection), d.Policy.TunedTarget > 0 || d.Policy.TunedWindow > 0)
			giveUp(c.Choice, days, d.Policy.BudgetShare())
		}
	}
	return nil
}

// recall returns the days of a week that count for a component whose pods have a cap, and the futility that still
// holds, or nil. If its floors were given up under another cap or budget, the days until then do not count.
func recall(week []*daily.Table, d *schemas.Decision, cores float64) (days []*daily.Balance, futile *schemas.Futility) {
	for _, t := range week {
		c := t.Of(d.Component)
		if c.Choice != nil && c.Choice.Futile != nil {
			f := c.Choice.Futile
			if f.Budget != d.Policy.BudgetShare() || math.Abs(cores/f.Cap-1) > refutes-1 {
				break
			}
			futile = f
		}
		if c.Balance != nil && counts(d, t.Day) {
			days = append(days, c.Balance)
		}
	}
	return days, futile
}

// counts reports whether a day shows what the floors of a component cost and bring. One with an ignored period or
// with the pods of an event does not.
func counts(d *schemas.Decision, from time.Time) bool {
	to := from.Add(day)
	return !d.Ignored().Overlaps(from, to) && budget.EventPods(d.Policy.Events, from, to) == 0
}

// harm is the number of further minutes with too few pods in a week that no saving makes up for.
const harm = 10

// guard makes a choice more careful if the component was worse off. The newest day is the first.
// Raised means that it has another target or window than the user's own. The floors answer only
// for the days without those, and not after such a day on which they have paid.
func guard(c *schemas.Choice, days []*daily.Balance, price Price, raised bool) {
	plain := slices.DeleteFunc(slices.Clone(days), func(b *daily.Balance) bool { return b.Tuned })
	tuned := slices.DeleteFunc(slices.Clone(days), func(b *daily.Balance) bool { return !b.Tuned })
	if c.Worse = cmp.Or(sum(tuned).worse(price), sum(days).worse(price)); c.Worse != "" {
		c.Best = c.Floor
	}
	if worse := sum(plain).worse(price); worse != "" && !raised && sum(plain[:1]).cost(price) >= 1 {
		c.Worse, c.Floor, c.Best = worse, c.Alone, c.Alone
	}
}

// noteCap gives a choice what holds the pods of a workload back in the week before an end. Limit is the CPU limit
// in their manifest.
func noteCap(c *schemas.Choice, w *replay.Workload, limit float64, end time.Time) {
	if w.CPULimit != limit {
		c.Ceiling = w.CPULimit
	}
	if w.CappedMinutes(end.Add(-Days*day), end) > few {
		c.Cap = w.CPULimit
	}
}

// giveUp takes the floors out of a choice if they are in vain for capped pods. A replay cannot know the height of
// their peaks, and would choose the same floors again as soon as those days are forgotten.
func giveUp(c *schemas.Choice, days []*daily.Balance, budget float64) {
	withFloors := slices.DeleteFunc(slices.Clone(days), func(b *daily.Balance) bool { return b.With.Hours <= (1+margin)*b.Alone.Hours })
	if t := sum(withFloors); c.Futile == nil && c.Cap > 0 && t.inVain(1.1) {
		c.Futile = &schemas.Futility{Cap: c.Cap, Budget: budget, Message: fmt.Sprintf(
			"its pods cannot use more than %s each, and floors have hardly helped: %s. They return when that limit or the budget changes", replicas.Quantity(schemas.CPU, c.Cap), t)}
	}
	if c.Futile != nil {
		c.Worse, c.Floor, c.Best = c.Futile.Message, c.Alone, c.Alone
	}
}

// total adds up the balances of some days.
type total struct {
	with, alone   daily.Scaling
	days, minutes int
}

func sum(days []*daily.Balance) total {
	t := total{days: len(days)}
	for _, b := range days {
		t.with.Short, t.with.Hours = t.with.Short+b.With.Short, t.with.Hours+b.With.Hours
		t.alone.Short, t.alone.Hours = t.alone.Short+b.Alone.Short, t.alone.Hours+b.Alone.Hours
		t.minutes += b.Minutes
	}
	return t
}

// cost returns the cost with self-scaling as a share of that with the autoscaler alone.
func (t total) cost(price Price) float64 {
	minute := t.alone.Hours / float64(t.minutes)
	return price.of(t.with.Hours, 0, t.with.Short, minute) / price.of(t.alone.Hours, 0, t.alone.Short, minute)
}

// inVain reports whether floors have cost a multiple of the autoscaler alone for two days, and prevented hardly any of many bad
// minutes. That happens where a CPU limit hides peaks that are far too high for the budget.
func (t total) inVain(times float64) bool {
	return float64(t.minutes) >= known*2*minutesADay && t.with.Hours > times*t.alone.Hours && t.alone.Short > 2*harm && 10*t.with.Short > 9*t.alone.Short
}

// worse says how the component was worse off, or returns "". Harm counts at once, and the cost
// after a week, unless it is clearly in vain.
func (t total) worse(price Price) string {
	dearer := float64(t.minutes) >= known*Days*minutesADay && t.cost(price) > 1+margin
	if !dearer && !t.inVain(1.2) && t.with.Short <= t.alone.Short+harm {
		return ""
	}
	return t.String()
}

func (t total) String() string {
	return fmt.Sprintf("on %d of the last %d days, the workload had %d bad minutes and %.0f replica-hours; with the autoscaler alone, it would have had %d bad minutes and %.0f replica-hours",
		t.days, Days, t.with.Short, t.with.Hours, t.alone.Short, t.alone.Hours)
}
