package tuning

import (
	"context"
	"fmt"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// Guard compares what has happened in the last week with what the autoscalers alone would have
// done. A component that was worse off gets a more careful choice in the table: floors with the
// user's own target or, if it had these, no floor. Without floors, it is no longer worse off,
// so that it gets them back after a week.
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
		if err == nil && t.Day.Before(table.Day) {
			week = append(week, &t)
		}
	}
	if len(week) < Days {
		return nil
	}
	for i := range set.Decisions {
		d := &set.Decisions[i]
		if c := table.Of(d.Component); c.Choice != nil {
			var days []*daily.Balance
			for _, t := range week {
				if b := t.Of(d.Component).Balance; b != nil {
					days = append(days, b)
				}
			}
			guard(c.Choice, days, PriceOf(d.Policy.Protection), d.Policy.TunedTarget > 0 || d.Policy.TunedWindow > 0)
		}
	}
	return nil
}

// harm is the number of further minutes with too few pods in a week that no saving makes up for.
const harm = 10

// guard makes a choice more careful if the component was worse off. Raised means that it had
// another target than the user's own.
func guard(c *schemas.Choice, days []*daily.Balance, price Price, raised bool) {
	var with, alone daily.Scaling
	minutes := 0
	for _, b := range days {
		with.Short, with.Hours = with.Short+b.With.Short, with.Hours+b.With.Hours
		alone.Short, alone.Hours = alone.Short+b.Alone.Short, alone.Hours+b.Alone.Hours
		minutes += b.Minutes
	}
	if float64(minutes) < known*Days*24*60 {
		return
	}
	cost := func(s daily.Scaling) float64 {
		return s.Hours + float64(price)*alone.Hours/float64(minutes)*float64(s.Short)
	}
	if cost(with) <= cost(alone)*(1+margin) && with.Short <= alone.Short+harm {
		return
	}
	c.Worse = fmt.Sprintf("in the last %d days, the component was short of pods for %d minutes and had %.0f replica-hours; with the autoscaler alone, it would have been %d minutes and %.0f replica-hours",
		Days, with.Short, with.Hours, alone.Short, alone.Hours)
	if c.Best = c.Floor; !raised {
		c.Floor = schemas.Outcome{Target: c.Alone.Target, Short: c.Alone.Short, Hours: c.Alone.Hours}
		c.Best = c.Floor
	}
}
