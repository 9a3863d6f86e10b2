package tuning_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

// A component that was worse off for a week goes back to floors with the user's own target and,
// if it had these, to no floor.
func TestWhoIsWorseOffGetsAMoreCarefulChoice(t *testing.T) {
	balance := func(short, alone int, hours float64) *daily.Balance {
		return &daily.Balance{Minutes: 1440, With: daily.Scaling{Short: short, Hours: hours}, Alone: daily.Scaling{Short: alone, Hours: 240}}
	}
	tuned := balance(9, 5, 240)
	tuned.Tuned = true
	for _, tt := range []struct {
		name    string
		balance *daily.Balance // of each day
		days    int
		target  float64 // that was set
		floor   float64 // the quantile of the choice
		best    float64 // the target of the choice
	}{
		{"better off", balance(2, 20, 250), 7, .8, .9, .8},
		{"as well off", balance(5, 5, 240), 7, .8, .9, .8},
		{"short for longer, with another target", balance(9, 5, 235), 7, .8, .9, .7},
		{"short for longer, although much cheaper", balance(2, 0, 200), 7, .8, .9, .7},
		{"short for longer", balance(9, 5, 242), 7, 0, 0, .7},
		{"as short, for more pods", balance(5, 5, 250), 7, 0, 0, .7},
		{"dearer for six days", balance(6, 5, 250), 6, 0, .9, .8},
		{"in vain for a day", balance(144, 144, 330), 1, 0, .9, .8},
		{"in vain for two days", balance(144, 144, 330), 2, 0, 0, .7},
		{"dear, but of use", balance(100, 144, 330), 2, 0, .9, .8},
		{"harmed in two days", balance(11, 5, 240), 2, .8, .9, .7},
		{"the floors, after days with another target", tuned, 7, 0, .9, .7},
		{"unknown", nil, 7, 0, .9, .8},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := policy()
			p.TunedTarget = tt.target
			store := stored(t, p, map[string]func(time.Time) float64{"web": steady})
			table := daily.Table{}
			for i := range tt.days {
				table = daily.Table{Day: today.Add(-tuning.Days*day).AddDate(0, 0, i), Components: []daily.Component{{ID: component("web"), Balance: tt.balance}}}
				if i == tt.days-1 {
					break
				}
				if err := daily.Write(t.Context(), store, "1.0.0", table); err != nil {
					t.Fatal(err)
				}
			}
			c := &schemas.Choice{
				Alone: schemas.Outcome{Target: .7}, Floor: schemas.Outcome{Quantile: .9, Target: .7}, Best: schemas.Outcome{Quantile: .95, Target: .8},
			}
			table.Components[0].Choice = c
			if err := tuning.Guard(t.Context(), store, &table); err != nil {
				t.Fatal(err)
			}
			if c.Floor.Quantile != tt.floor || c.Best.Target != tt.best || (c.Worse != "") != (tt.best == .7) {
				t.Errorf("floor at %v, target %v (%s); want %v and %v", c.Floor.Quantile, c.Best.Target, c.Worse, tt.floor, tt.best)
			}
		})
	}
}

// Floors have paid for six days. On the seventh, the workload has twice the pods.
func TestThePodsOfAnEventDoNotMakeAWorkloadWorseOff(t *testing.T) {
	yesterday := today.Add(-day)
	sale := func(raised, from, to time.Time) []schemas.EventPeriod {
		return []schemas.EventPeriod{{Event: "shop/sale", Replicas: 20, Raised: raised, From: from, To: to, Released: to}}
	}
	for name, tt := range map[string]struct {
		events []schemas.EventPeriod
		worse  bool
	}{
		"no event":                         {nil, true},
		"an event long ago":                {sale(today.Add(-20*day), today.Add(-20*day), today.Add(-19*day)), true},
		"an event that goes on":            {sale(yesterday, yesterday, today.Add(2*day)), false},
		"the ramp of an event":             {sale(yesterday, today, today.Add(day)), false},
		"a past event that is no incident": {sale(yesterday, yesterday, today.Add(-time.Hour)), false}, // as in a calendar
	} {
		p := policy()
		p.Events = tt.events
		store := stored(t, p, map[string]func(time.Time) float64{"web": steady})
		dayWith := func(start time.Time, with daily.Scaling) daily.Table {
			b := &daily.Balance{Minutes: 1440, With: with, Alone: daily.Scaling{Short: 8, Hours: 240}}
			return daily.Table{Day: start, Components: []daily.Component{{ID: component("web"), Balance: b}}}
		}
		for start := today.Add(-tuning.Days * day); start.Before(yesterday); start = start.Add(day) {
			if err := daily.Write(t.Context(), store, "1.0.0", dayWith(start, daily.Scaling{Short: 2, Hours: 250})); err != nil {
				t.Fatal(err)
			}
		}
		floors := schemas.Outcome{Quantile: .9, Target: .7, LivePrice: 30}
		c, table := &schemas.Choice{Alone: schemas.Outcome{Target: .7}, Floor: floors, Best: floors}, dayWith(yesterday, daily.Scaling{Hours: 480})
		table.Components[0].Choice = c
		if err := tuning.Guard(t.Context(), store, &table); err != nil {
			t.Fatal(err)
		}
		if (c.Worse != "") != tt.worse || (c.Floor.LivePrice == 0) != tt.worse {
			t.Errorf("with %s, the floors are %+v: %s", name, c.Floor, c.Worse)
		}
	}
}
