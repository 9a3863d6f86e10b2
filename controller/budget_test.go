package controller_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestALimitingBudgetHasOneEventAndASeries(t *testing.T) {
	m := controller.NewMetrics(1)
	w := newWorld(t, func(c *controller.Config) { c.Metrics = m })
	w.cluster.components = []controller.Component{{ID: web("db"), Mode: schemas.Off}, {ID: web("web"), Mode: schemas.Auto}}
	for i, step := range []struct {
		message string
		events  []string
		series  int
	}{
		{"", nil, 0},
		{"Floors are limited.", []string{"BudgetLimited web: Floors are limited."}, 1},
		{"Floors are still limited.", nil, 1},
		{"", []string{"BudgetSufficient web: the budget no longer limits the floors"}, 0},
	} {
		w.budget = &schemas.BudgetAccount{Message: step.message}
		w.decide(schemas.FloorRaised, 5, "db", "web")
		w.turn("store", "components")
		events := slices.DeleteFunc(w.told(), func(event string) bool { return !strings.HasPrefix(event, "Budget") })
		if series := testutil.CollectAndCount(m, "selfscaling_budget_limited"); !slices.Equal(events, step.events) || series != step.series {
			t.Errorf("step %d has the Events %q and %d series, want %q and %d", i, events, series, step.events, step.series)
		}
		w.clock.Step(15 * time.Minute)
	}
}
