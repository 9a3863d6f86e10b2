package promotion_test

import (
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/internal/promotion"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
)

var (
	web   = schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}
	today = time.Date(2026, 3, 16, 0, 0, 0, 0, time.UTC)
)

// evidence returns a week in which ten pods had 20 bad minutes a day, and floors would have left 2 for 12 more
// replica-hours. At the protection balanced, a bad minute costs 5 replica-hours. Change may clear a day.
func evidence(t *testing.T, change func(daysAgo int, b *daily.Balance)) *promotion.Evidence {
	t.Helper()
	store := artifact.New(membucket.New(nil), artifact.Options{})
	for ago := 7; ago > 0; ago-- {
		b := &daily.Balance{Shadow: true, Minutes: 1440, Matched: 1400, Alone: daily.Scaling{Short: 20, Hours: 240}, With: daily.Scaling{Short: 2, Hours: 252}}
		change(ago, b)
		if b.Minutes == 0 {
			continue
		}
		table := daily.Table{Day: today.AddDate(0, 0, -ago), Components: []daily.Component{{ID: web, Balance: b}}}
		if err := daily.Write(t.Context(), store, "test", table); err != nil {
			t.Fatal(err)
		}
	}
	var e promotion.Evidence
	for _, days := range []int{2, 7} { // a longer trial needs more days
		if err := e.Read(t.Context(), store, 1, days); err != nil {
			t.Fatal(err)
		}
	}
	return &e
}

func TestOnlyCompleteResultsThatPayPromote(t *testing.T) {
	always := func(f func(*daily.Balance)) func(int, *daily.Balance) {
		return func(_ int, b *daily.Balance) { f(b) }
	}
	threeDaysAgo := func(f func(*daily.Balance)) func(int, *daily.Balance) {
		return func(ago int, b *daily.Balance) {
			if ago == 3 {
				f(b)
			}
		}
	}
	for name, tt := range map[string]struct {
		change func(int, *daily.Balance)
		ready  bool
		says   string
	}{
		"a good week":      {always(func(*daily.Balance) {}), true, "In the 7 days up to 2026-03-15, floors would have had 14 bad minutes instead of 140, with 1764 replica-hours instead of 1680."},
		"no results":       {always(func(b *daily.Balance) { b.Minutes = 0 }), false, "and has 0"},
		"a missing day":    {threeDaysAgo(func(b *daily.Balance) { b.Minutes = 0 }), false, "and has 2"},
		"half a day":       {threeDaysAgo(func(b *daily.Balance) { b.Minutes = 720 }), false, "and has 2"},
		"a day in Auto":    {threeDaysAgo(func(b *daily.Balance) { b.Shadow = false }), false, "and has 2"},
		"a wrong model":    {always(func(b *daily.Balance) { b.Matched = 100 }), false, "cannot be trusted"},
		"no difference":    {always(func(b *daily.Balance) { b.With = b.Alone }), false, "would not have been worth their cost"},
		"too dear":         {always(func(b *daily.Balance) { b.With.Short = 19 }), false, "would not have been worth their cost"},
		"cheap, but worse": {always(func(b *daily.Balance) { b.With = daily.Scaling{Short: 21, Hours: 200} }), false, "added bad minutes"},
		"over budget":      {always(func(b *daily.Balance) { b.With.Hours = 400 }), false, "exceeded the budget of 50 %"},
	} {
		v := evidence(t, tt.change).Judge(&promotion.Trial{ID: web, Days: 7, Protection: "balanced", Budget: .5}, today.Add(time.Hour))
		if v.Ready != tt.ready || !strings.Contains(v.Message, tt.says) {
			t.Errorf("%s: %+v, want %t and %q", name, v, tt.ready, tt.says)
		}
	}
}

func TestGoodResultsAreNotEnough(t *testing.T) {
	e := evidence(t, func(int, *daily.Balance) {})
	trial := promotion.Trial{ID: web, Days: 7, Protection: "balanced", Budget: .5}
	if v := e.Judge(&trial, today.AddDate(0, 0, 2)); v.Ready || !strings.Contains(v.Message, "nightly review") {
		t.Errorf("with old results: %+v", v)
	}
	trial.Obstacle = "it has two autoscalers"
	if v := e.Judge(&trial, today); v.Ready || !strings.Contains(v.Message, trial.Obstacle) {
		t.Errorf("with an obstacle: %+v", v)
	}
}
