package controller_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestTheNightTakesBackWhatHasHarmed(t *testing.T) {
	w := newWorld(t)
	w.scaled(8*24*time.Hour, "web")
	w.decide(schemas.FloorKept, 2, "web")
	w.must(daily.Write(t.Context(), w.store, "test", daily.Table{Day: noon.Truncate(24*time.Hour).AddDate(0, 0, -2), Components: []daily.Component{
		{ID: web("web"), Balance: &daily.Balance{Minutes: 1440, With: daily.Scaling{Short: 30, Hours: 48}, Alone: daily.Scaling{Hours: 48}}},
	}}))
	w.turn("store", "accuracy")
	choices, err := tuning.Newest(t.Context(), w.store, noon)
	if c := choices[web("web")]; err != nil || c == nil || !strings.Contains(c.Worse, "had 30 bad minutes") {
		t.Errorf("the choice is %+v, %v; want it to tell of the harm", c, err)
	}
}

// utilized has the utilization of each component.
type utilized struct {
	readings
	of map[string][]float64
}

func (u *utilized) RecentUtilization(id schemas.ComponentID) []float64 { return u.of[id.Component] }

func TestPodsThatGoFlatGetTheirOwnTargetBack(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) {
		c.Usage = &utilized{of: map[string][]float64{"db": {.8, .85, .78, .83, .85, .8}, "web": slices.Repeat([]float64{.85}, 6)}}
	})
	set, until := forecasts.Set{Run: w.run(), Now: noon, DataUntil: noon}, noon.Add(time.Hour)
	for _, name := range []string{"db", "web"} {
		d := schemas.Decision{Component: web(name), Time: noon, Policy: schemas.DefaultPolicy(), From: noon, To: until, Expires: until, MinReplicas: 3, MaxReplicas: 9, Reason: schemas.FloorKept, Applied: true}
		d.Policy.TunedTarget = .8
		set.Decisions = append(set.Decisions, d)
		w.cluster.components = append(w.cluster.components, controller.Component{ID: d.Component, Mode: schemas.Auto, Floor: floor(3), Expires: until})
	}
	_, _, err := forecasts.Write(t.Context(), w.store, "test", set, nil)
	w.must(err)
	w.turn("store", "live", "guard", "live")
	same(t, "floors", "db=3", w.cluster.floors())
	if told := w.told(); len(told) != 1 || !strings.HasPrefix(told[0], "TargetGivenBack web: the pods stay at 85 %") {
		t.Errorf("operators are told %q", told)
	}
}
