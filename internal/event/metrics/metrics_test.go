package metrics_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/event/metrics"
	"github.com/self-scaling/self-scaling/schemas"
)

var noon = time.Date(2026, 11, 27, 12, 0, 0, 0, time.UTC)

// alertState returns what the expression of the alert SelfScalingEventBlocked makes of an event.
func alertState(t *testing.T, e *schemas.ScalingEvent, now time.Time) string {
	var c metrics.Collector
	c.Observe([]*schemas.ScalingEvent{e}, now)
	registry := prometheus.NewRegistry()
	registry.MustRegister(&c)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if len(families) == 0 {
		return "absent"
	}
	values := map[string]float64{}
	for _, f := range families {
		values[f.GetName()] = f.GetMetric()[0].GetGauge().GetValue()
	}
	if values["selfscaling_event_feasible"] == 0 && values["selfscaling_event_start_timestamp_seconds"]-float64(now.Unix()) < 86400 {
		return "firing"
	}
	return "quiet"
}

func TestARunningEventInTroubleAlerts(t *testing.T) {
	type change = func(*schemas.ScalingEvent)
	for name, tt := range map[string]struct {
		change change
		want   string
	}{
		"no obstacle": {func(*schemas.ScalingEvent) {}, "quiet"},
		"a refused write": {func(e *schemas.ScalingEvent) {
			e.Status.Workloads[0].Obstacles = []schemas.EventObstacle{{Reason: "WriteRefused"}}
			event.Summarize(&e.Spec, &e.Status, noon)
		}, "firing"},
		"an edit with a typo":           {func(e *schemas.ScalingEvent) { e.Spec.TimeZone = "Europe/Madird" }, "firing"},
		"an edit that lies in the past": {func(e *schemas.ScalingEvent) { e.Spec.Start = "2025-11-27T12:00Z" }, "firing"},
		"a spec that cannot be read": {func(e *schemas.ScalingEvent) {
			e.Spec = schemas.EventSpec{}
			e.Status = event.Invalid(e, fmt.Errorf("unreadable"), noon)
		}, "firing"},
		"an invalid selector, and no accepted spec": {func(e *schemas.ScalingEvent) {
			e.Status.Conditions = event.Invalid(e, fmt.Errorf("the selector is not valid"), noon).Conditions
		}, "firing"},
		"no status": {func(e *schemas.ScalingEvent) { e.Status = schemas.EventStatus{} }, "firing"},
		"over":      {func(e *schemas.ScalingEvent) { e.Status.End = noon.Add(time.Minute) }, "absent"},
	} {
		e := &schemas.ScalingEvent{Namespace: "shop", Name: "sale", Created: noon, Spec: schemas.EventSpec{Duration: schemas.Duration(3 * time.Hour), Replicas: 5}}
		e.Status = schemas.EventStatus{Phase: schemas.EventActive, Start: noon, End: noon.Add(3 * time.Hour), Workloads: []schemas.EventWorkload{{Floor: 5}}}
		event.Summarize(&e.Spec, &e.Status, noon)
		tt.change(e)
		if got := alertState(t, e, noon.Add(time.Hour)); got != tt.want {
			t.Errorf("%s: the alert is %s, want %s", name, got, tt.want)
		}
	}
}
