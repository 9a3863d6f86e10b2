package tuning_test

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

func period(from, to time.Time) schemas.IgnoredPeriods {
	return schemas.IgnoredPeriods{{Name: "test", From: from.Format(time.RFC3339), To: to.Format(time.RFC3339)}}
}

func TestTheChoiceLeavesOutAnIgnoredPeriod(t *testing.T) {
	from, to := today.Add(-4*day), today.Add(-2*day)
	flooded := func(t time.Time) float64 {
		if !t.Before(from) && t.Before(to) {
			return 12 + 12*float64(t.Minute()/30)
		}
		return office(t)
	}
	store := stored(t, policy(), map[string]func(time.Time) float64{"api": office, "db": flooded, "web": flooded})
	marked := policy()
	marked.Ignored = period(from, to)
	choices, err := tuning.Chosen(t.Context(), store, []schemas.Decision{
		{Component: component("api"), Policy: policy()},
		{Component: component("db"), Policy: policy(), Incidents: marked.Ignored},
		{Component: component("web"), Policy: marked},
	}, today)
	if err != nil {
		t.Fatal(err)
	}
	usual := choices[component("api")]
	for _, name := range []string{"db", "web"} {
		c := choices[component(name)]
		if c.Floor.Quantile == 0 || c.Alone.Short > usual.Alone.Short || math.Abs(c.Floor.Hours/c.Alone.Hours-usual.Floor.Hours/usual.Alone.Hours) > .05 {
			t.Errorf("%s has the choice %+v, want one like that without the flood: %+v", name, c, usual)
		}
	}
}

func TestTheGuardSkipsADayWithAnIgnoredPeriod(t *testing.T) {
	for worse, ignored := range map[bool]schemas.IgnoredPeriods{true: nil, false: period(today.Add(-3*time.Hour), today.Add(-time.Hour))} {
		p := policy()
		p.Ignored = ignored
		c := &schemas.Choice{Floor: schemas.Outcome{Quantile: .9}}
		harmed := &daily.Balance{Minutes: 1440, With: daily.Scaling{Short: 60, Hours: 240}, Alone: daily.Scaling{Short: 5, Hours: 240}}
		table := daily.Table{Day: today.Add(-day), Components: []daily.Component{{ID: component("web"), Balance: harmed, Choice: c}}}
		if err := tuning.Guard(t.Context(), stored(t, p, map[string]func(time.Time) float64{"web": steady}), &table); err != nil || (c.Worse != "") != worse {
			t.Errorf("with the periods %v, the verdict is %q, %v", ignored, c.Worse, err)
		}
	}
}
