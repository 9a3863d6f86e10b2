package controller_test

import (
	"context"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// watched has the usage of all components, and the answer to their SLO.
type watched struct {
	readings
	missed float64
}

func (u *watched) RecentMisses(_ context.Context, queries, _ map[schemas.ComponentID]string, _ time.Time, _ int) map[schemas.ComponentID][]float64 {
	out := map[schemas.ComponentID][]float64{}
	for id := range queries {
		out[id] = []float64{0, u.missed}
	}
	return out
}

// lower keeps a decision of noon that lowers a minReplicas of 10 to 3 pods of one core.
func (w *world) lower(mode schemas.Mode) {
	until := noon.Add(time.Hour)
	d := schemas.Decision{
		Component: web("web"), Time: noon, Policy: schemas.DefaultPolicy(), From: noon, To: until, Expires: until, MinReplicas: 10, MaxReplicas: 10,
		Reason: schemas.NothingToGain, Applied: mode == schemas.Auto,
		OffPeak: &schemas.OffPeak{MinReplicas: 3, PerPod: 1, Until: noon.Add(25 * time.Minute), Message: "the off-peak minimum is 3"},
	}
	d.Policy.Mode, d.Policy.MinReplicas, d.Policy.OffPeakMinReplicas, d.Policy.SLO = mode, 10, 3, "slow"
	_, _, err := forecasts.Write(w.Context(), w.store, "test", forecasts.Set{Run: w.run(), Now: noon, DataUntil: noon, Decisions: []schemas.Decision{d}}, nil)
	w.must(err)
}

func TestADoubtBetweenRunsRestoresTheMinimum(t *testing.T) {
	gap := math.NaN()
	for says, doubt := range map[string]func(*watched, *controller.Component){
		"the usage of the last minutes is missing": func(u *watched, _ *controller.Component) { u.values = []float64{1, gap, gap} },
		"is missing":                  func(u *watched, _ *controller.Component) { u.at = noon.Add(-2 * time.Minute) },
		"the load is higher":          func(u *watched, _ *controller.Component) { u.values = []float64{1, 2.8} },
		"it has missed its objective": func(u *watched, _ *controller.Component) { u.missed = 1 },
		"a rollout is under way":      func(_ *watched, c *controller.Component) { c.RollingOut = true },
	} {
		t.Run(says, func(t *testing.T) {
			calm := watched{readings: readings{[]float64{1, 1}, noon}}
			usage := calm
			w := newWorld(t, func(c *controller.Config) { c.Usage = &usage })
			w.lower(schemas.Auto)
			w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto, Least: 10, MinReplicas: floor(3)}}
			w.turn("store", "components", "live")
			same(t, "the live floor without a doubt", int32(0), w.cluster.live[web("web")].Replicas)

			doubt(&usage, &w.cluster.components[0])
			w.turn("components", "live")
			same(t, "with the doubt", int32(10), w.cluster.live[web("web")].Replicas)
			usage = calm
			w.turn("live")
			same(t, "after it, in case that write has failed", int32(10), w.cluster.live[web("web")].Replicas)
			w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto, Least: 10, MinReplicas: floor(10)}}
			w.turn("components", "live")
			same(t, "once the minimum is restored", int32(0), w.cluster.live[web("web")].Replicas)
			if told := w.told(); len(told) != 1 || !strings.HasPrefix(told[0], "OffPeakEnded") || !strings.Contains(told[0], says) {
				t.Errorf("operators are told %q", told)
			}
		})
	}
}

func TestTheStatusHasTheMinimumThatWasObserved(t *testing.T) {
	for _, tt := range []struct {
		component controller.Component
		asked     int32 // 0 for none
		says      string
	}{
		{controller.Component{Mode: schemas.Auto, MinReplicas: floor(3)}, 3, "the off-peak minimum is 3"},
		{controller.Component{Mode: schemas.Auto, MinReplicas: floor(10)}, 0, "does not apply now"},
		{controller.Component{Mode: schemas.Shadow, MinReplicas: floor(10)}, 3, "the off-peak minimum is 3"},
		{controller.Component{Mode: schemas.Off, Paused: true, MinReplicas: floor(3)}, 3, "still has an off-peak minimum of 3"},
	} {
		w, c := newWorld(t), tt.component
		c.ID, c.Least = web("web"), 10
		w.lower(c.Mode)
		w.cluster.components = []controller.Component{c}
		w.turn("store", "components")
		s, asked := w.cluster.published[0], int32(0)
		if s.Asked != nil {
			asked = *s.Asked
		}
		if asked != tt.asked || !strings.Contains(s.Message, tt.says) || s.Unapplied != "" {
			t.Errorf("mode %s with a minReplicas of %d has the floor %d: %s %s; want %d: %s", c.Mode, *c.MinReplicas, asked, s.Message, s.Unapplied, tt.asked, tt.says)
		}
		// A run takes that time as the sign of a controller that lives.
		same(t, "the last forecast of a workload that needs no floor", noon, s.LastForecast.UTC())
	}
}

// Without the decisions, a controller knows neither the load that the pods serve nor the SLO.
func TestAControllerThatCannotReadTheStoreRestoresTheMinimum(t *testing.T) {
	w := newWorld(t)
	w.lower(schemas.Auto)
	w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto, Least: 10, MinReplicas: floor(3)}}
	for _, step := range []struct {
		at    string
		tasks []string
		want  int32
	}{{"12:00", nil, 3}, {"12:01", nil, 3}, {"12:02", nil, 10}, {"12:03", []string{"store"}, 3}} {
		w.cluster.components[0].MinReplicas = floor(3)
		w.at(step.at)
		w.turn(append(step.tasks, "components", "guard")...)
		same(t, "minReplicas at "+step.at, step.want, *w.cluster.components[0].MinReplicas)
	}
}
