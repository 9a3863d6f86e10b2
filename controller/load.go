package controller

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// MetricUsage is an optional interface for a [Usage]. With it, live floors follow the metrics of autoscalers.
type MetricUsage interface {
	// RecentMetric is [Usage.Recent] for the metric with a name.
	RecentMetric(id schemas.ComponentID, name string) []float64
}

// Loads runs the queries of policies for live floors.
type Loads interface {
	// RecentLoads is [Usage.Recent] for the query of each component, up to a time. It takes a few
	// seconds at most. A component whose query fails has no readings.
	RecentLoads(ctx context.Context, queries map[schemas.ComponentID]string, at time.Time) map[schemas.ComponentID][]float64
}

// readingsOf is [Usage.Recent] for the load of a decision.
type readingsOf func(*schemas.Decision) ([]float64, time.Time)

// metricOf returns the name of the load that the controller follows for a decision, which is empty for the CPU
// usage. It reports false if it follows none.
func metricOf(d *schemas.Decision, now time.Time) (string, bool) {
	switch {
	case d.Live != nil:
		return d.Live.Metric, true
	case d.OffPeak.Lowers(now):
		return d.OffPeak.Metric, true
	}
	return "", false
}

// followed returns the source of the readings that the live floors and the off-peak minimums of decisions follow.
func (c *Controller) followed(ctx context.Context, decisions map[schemas.ComponentID]*schemas.Decision, now time.Time) readingsOf {
	queries := map[schemas.ComponentID]string{}
	for id, d := range decisions {
		if _, follows := metricOf(d, now); c.config.Loads != nil && follows && d.Policy.Load != "" && now.Before(d.Expires) {
			queries[id] = d.Policy.Load
		}
	}
	var answers map[schemas.ComponentID][]float64
	if len(queries) > 0 {
		answers = c.config.Loads.RecentLoads(ctx, queries, now.Truncate(time.Minute))
	}
	return func(d *schemas.Decision) ([]float64, time.Time) {
		if queries[d.Component] != "" {
			return answers[d.Component], now.Truncate(time.Minute)
		}
		cpu, at := c.config.Usage.Recent(d.Component)
		metric, _ := metricOf(d, now)
		switch metrics, ok := c.config.Usage.(MetricUsage); {
		case metric == "":
			return cpu, at
		case ok:
			return metrics.RecentMetric(d.Component, metric), at
		}
		return nil, at
	}
}
