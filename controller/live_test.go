package controller_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/models"
)

// readings are the same for all components.
type readings struct {
	values []float64
	at     time.Time
}

func (r *readings) Recent(schemas.ComponentID) ([]float64, time.Time) { return r.values, r.at }

func TestLiveFloorsFollowTheUsage(t *testing.T) {
	usage := &readings{}
	w := newWorld(t, func(c *controller.Config) { c.Usage = usage })
	week := slices.Repeat([]float64{3, 3.2, 3.1}, 7*24*20)
	w.applied, w.live = true, live.Allow(schemas.SeriesOfMinutes(noon.AddDate(0, 0, -7), week), 100, 1, 10)
	w.decide(schemas.FloorRaised, 2, "web")
	if w.turn("live", "store", "live"); w.cluster.live != nil {
		t.Fatalf("before the first reading, the live floors are set to %v", w.cluster.live)
	}
	after := func(minutes time.Duration, values ...float64) schemas.LiveFloor {
		if w.clock.Step(minutes * time.Minute); len(values) > 0 {
			usage.values, usage.at = append(usage.values, values...), w.clock.Now()
		}
		w.turn("store", "live")
		return w.cluster.live[web("web")]
	}
	same(t, "at the usual usage", int32(4), after(1, week[:60]...).Replicas)
	risen := after(1, 4.5)
	same(t, "in a burst", int32(5), risen.Replicas)
	w.restart()
	same(t, "under the next controller", risen, after(0))

	w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto, Held: true, Live: &risen}}
	w.turn("components")
	if s := w.cluster.published[0]; *s.Asked != 5 || !strings.HasPrefix(s.Message, "the real-time floor is 5, because CPU usage was 4.5 cores at 12:02 UTC") {
		t.Errorf("the status has the floor %d: %s", *s.Asked, s.Message)
	}
	if got := after(4); got.Replicas != 0 || !strings.Contains(got.Message, "no usable reading") {
		t.Errorf("without readings, the live floor is %+v", got)
	}
	same(t, "after the decision has expired", schemas.LiveFloor{}, after(60, 4))
}

func TestShadowShowsLiveFloorsAndWritesNone(t *testing.T) {
	week := slices.Repeat([]float64{3, 3.2, 3.1}, 7*24*20)
	w := newWorld(t, func(c *controller.Config) { c.Usage = &readings{week[:60], noon} })
	w.live = live.Allow(schemas.SeriesOfMinutes(noon.AddDate(0, 0, -7), week), 100, 1, 10)
	w.decide(schemas.FloorRaised, 2, "web")
	w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Shadow, MinReplicas: floor(1)}}
	w.turn("store", "live", "components")
	if s := w.cluster.published[0]; *s.Asked != 4 || s.Live.Replicas != 4 || len(w.cluster.live) > 0 {
		t.Errorf("the status has the floor %d, and %v are written; want 4 and none", *s.Asked, w.cluster.live)
	}
}

func TestLiveFloorsUseTheWeightsThatTheDecisionNames(t *testing.T) {
	week := slices.Repeat([]float64{3, 3.2, 3.1}, 7*24*20)
	w := newWorld(t, func(c *controller.Config) { c.Usage = &readings{week[:60], noon} })
	fearful := *minute.Pretrained()
	fearful[len(fearful)-nowcast.NumLevels] += 3 // the bias of the median
	files, err := learned.Weights{web("web"): fearful.Encode()}.Put(t.Context(), w.store, noon)
	if err == nil {
		_, err = models.WriteWith(t.Context(), w.store, "train", "test", models.Trained{Shard: "00000", Model: &schemas.Model{From: noon.Add(-time.Hour), To: noon}}, nil, files)
	}
	if err == nil {
		_, _, err = models.Accept(t.Context(), w.store, "train", "test", []string{"00000"})
	}
	if err != nil {
		t.Fatal(err)
	}
	w.applied, w.live = true, live.Allow(schemas.SeriesOfMinutes(noon.AddDate(0, 0, -7), week), 100, 1, 10)
	w.live.Models = 1
	w.decide(schemas.FloorRaised, 2, "web", "cart")
	w.turn("store", "live")
	same(t, "with its own weights", int32(5), w.cluster.live[web("web")].Replicas)
	same(t, "with the pretrained ones", int32(4), w.cluster.live[web("cart")].Replicas)
}
