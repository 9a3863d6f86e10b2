package controller

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// threeSources has 1 for the CPU, 2 for the metric of an autoscaler, and 3 for each query.
type threeSources struct{ at time.Time }

func (s threeSources) Recent(schemas.ComponentID) ([]float64, time.Time) { return []float64{1}, s.at }

func (threeSources) RecentMetric(_ schemas.ComponentID, name string) []float64 {
	return map[string][]float64{"requests": {2}}[name]
}

func (threeSources) RecentLoads(_ context.Context, queries map[schemas.ComponentID]string, _ time.Time) map[schemas.ComponentID][]float64 {
	out := map[schemas.ComponentID][]float64{}
	for id := range queries {
		out[id] = []float64{3}
	}
	return out
}

func TestLiveFloorsFollowTheLoadOfTheirDecision(t *testing.T) {
	s := threeSources{time.Unix(6e8, 0)}
	for _, tt := range []struct {
		metric, query string
		loads         Loads
		want          []float64
	}{{"", "", s, []float64{1}}, {"requests", "", s, []float64{2}}, {"load-1", "jobs", s, []float64{3}}, {"load-1", "jobs", nil, nil}} {
		c := &Controller{config: Config{Usage: s, Loads: tt.loads}}
		d := &schemas.Decision{Live: &schemas.Live{Metric: tt.metric}, Policy: schemas.Policy{Load: tt.query}, Expires: s.at.Add(time.Hour)}
		if got, at := c.followed(t.Context(), map[schemas.ComponentID]*schemas.Decision{d.Component: d}, s.at)(d); !slices.Equal(got, tt.want) || !at.Equal(s.at) {
			t.Errorf("%+v: %v at %s", tt, got, at)
		}
	}
}
