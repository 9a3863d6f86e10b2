package controller_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

func TestMetrics(t *testing.T) {
	m := controller.NewMetrics(2)
	w := newWorld(t, func(c *controller.Config) { c.Metrics = m })
	w.cluster.components = []controller.Component{
		{ID: web("cache"), Mode: schemas.Off, Replicas: 1},
		{ID: web("web"), Mode: schemas.Auto, Replicas: 2, Floor: floor(5), Expires: noon.Add(time.Hour)},
		{ID: web("worker"), Mode: schemas.Shadow, Replicas: 3, Conflict: "two autoscalers"},
	}
	w.collect(1, "web")
	w.turn("store")
	w.decide(schemas.FloorRaised, 5, "cache", "web", "worker")
	w.turn("runs", "store")
	w.clock.Step(10 * time.Minute)
	w.runs.finish("collect", workflows.Succeeded)
	w.runs.finish("infer", workflows.Failed)
	w.turn("components", "runs", "guard")
	w.decide(schemas.PluginError, 1, "web")
	w.turn("store")

	if problems, err := testutil.CollectAndLint(m); err != nil || len(problems) > 0 {
		t.Errorf("metrics: %v, %v", problems, err)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(m)
	want := `
# HELP selfscaling_components Workloads that were found, by mode; unknown where their policy cannot be followed.
# TYPE selfscaling_components gauge
selfscaling_components{mode="Auto"} 1
selfscaling_components{mode="Off"} 1
selfscaling_components{mode="Shadow"} 1
selfscaling_components{mode="unknown"} 0
# HELP selfscaling_components_in_conflict Workloads that are left alone because somebody else owns their number of replicas.
# TYPE selfscaling_components_in_conflict gauge
selfscaling_components_in_conflict 1
# HELP selfscaling_components_without_series Workloads beyond the limit of those that have series of their own.
# TYPE selfscaling_components_without_series gauge
selfscaling_components_without_series 1
# HELP selfscaling_decisions_total Decisions about workloads, by what became of them (Applied, Shadow, None, Error) and reason.
# TYPE selfscaling_decisions_total counter
selfscaling_decisions_total{action="Error",reason="PluginError"} 1
selfscaling_decisions_total{action="Shadow",reason="FloorRaised"} 3
# HELP selfscaling_floor_replicas The floor that the autoscaler has or, in mode Shadow, would have.
# TYPE selfscaling_floor_replicas gauge
selfscaling_floor_replicas{component="web",namespace="default",service="shop"} 5
# HELP selfscaling_floors Floors in force.
# TYPE selfscaling_floors gauge
selfscaling_floors 1
# HELP selfscaling_forecast_age_seconds How old the newest forecast is that was used.
# TYPE selfscaling_forecast_age_seconds gauge
selfscaling_forecast_age_seconds{component="web",namespace="default",service="shop"} 600
# HELP selfscaling_hpa_desired_replicas The number of replicas that the workload is set to.
# TYPE selfscaling_hpa_desired_replicas gauge
selfscaling_hpa_desired_replicas{component="cache",namespace="default",service="shop"} 1
selfscaling_hpa_desired_replicas{component="web",namespace="default",service="shop"} 2
# HELP selfscaling_last_success_timestamp_seconds When the newest run that succeeded ended.
# TYPE selfscaling_last_success_timestamp_seconds gauge
selfscaling_last_success_timestamp_seconds{pipeline="collect"} 1.7736630e+09
# HELP selfscaling_runs_active Runs that are pending or running.
# TYPE selfscaling_runs_active gauge
selfscaling_runs_active{phase="Pending",pipeline="collect"} 0
selfscaling_runs_active{phase="Pending",pipeline="infer"} 0
selfscaling_runs_active{phase="Running",pipeline="collect"} 0
selfscaling_runs_active{phase="Running",pipeline="infer"} 0
# HELP selfscaling_runs_submitted_total Runs that the controller asked for, by pipeline and trigger: schedule, first, history or drift.
# TYPE selfscaling_runs_submitted_total counter
selfscaling_runs_submitted_total{pipeline="collect",trigger="schedule"} 1
selfscaling_runs_submitted_total{pipeline="infer",trigger="schedule"} 1
# HELP selfscaling_runs_total Runs that have ended, by pipeline, phase and trigger: schedule, first, demand (a training that no schedule asks for), or request.
# TYPE selfscaling_runs_total counter
selfscaling_runs_total{phase="Failed",pipeline="infer",trigger="schedule"} 1
selfscaling_runs_total{phase="Succeeded",pipeline="collect",trigger="schedule"} 1
`
	var names []string
	for line := range strings.Lines(want) {
		if name, ok := strings.CutPrefix(line, "# TYPE "); ok {
			names = append(names, strings.Fields(name)[0])
		}
	}
	if err := testutil.GatherAndCompare(registry, strings.NewReader(want), names...); err != nil {
		t.Error(err)
	}

	// After the end of the controller, the present state is unknown.
	m.Clear()
	left := `
# HELP selfscaling_runs_total Runs that have ended, by pipeline, phase and trigger: schedule, first, demand (a training that no schedule asks for), or request.
# TYPE selfscaling_runs_total counter
selfscaling_runs_total{phase="Failed",pipeline="infer",trigger="schedule"} 1
selfscaling_runs_total{phase="Succeeded",pipeline="collect",trigger="schedule"} 1
`
	if err := testutil.GatherAndCompare(registry, strings.NewReader(left), "selfscaling_runs_total", "selfscaling_floors", "selfscaling_components", "selfscaling_runs_active", "selfscaling_floor_replicas"); err != nil {
		t.Error(err)
	}
}

func TestAShortfallHasASeriesUntilItsDecisionExpires(t *testing.T) {
	m := controller.NewMetrics(1)
	w := newWorld(t, func(c *controller.Config) { c.Metrics = m })
	w.cluster.components = []controller.Component{{ID: web("db"), Mode: schemas.Off}, {ID: web("web"), Mode: schemas.Auto}}
	w.shortage = &schemas.Shortage{Replicas: 14, Allowed: 10, From: noon}
	w.decide(schemas.FloorRaised, 5, "db", "web")
	w.turn("store", "components")
	const name = "selfscaling_max_replicas_shortfall"
	w.must(testutil.CollectAndCompare(m, strings.NewReader(`# HELP `+name+` Pods that the forecast of the next day needs beyond maxReplicas. Other workloads have no series.
# TYPE `+name+` gauge
`+name+`{component="web",namespace="default",service="shop"} 4
`), name))
	w.clock.Step(time.Hour)
	w.turn("components")
	same(t, "series after an hour", 0, testutil.CollectAndCount(m, name))
}

// The alert SelfScalingWebhookFails reads this series.
func TestAFailedCheckOfAdmissionIsCounted(t *testing.T) {
	m := controller.NewMetrics(2)
	w := newWorld(t, func(c *controller.Config) {
		c.Metrics = m
		c.Admission = func(context.Context) error { return errors.New("the webhook does not answer") }
	})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { w.Controller.Run(ctx); close(done) }()
	await(t, "the failure to be counted", func() bool {
		text, err := testutil.CollectAndFormat(m, expfmt.TypeTextPlain, "selfscaling_controller_turns_total")
		return err == nil && strings.Contains(string(text), `selfscaling_controller_turns_total{result="error",task="admission"} 1`)
	})
	cancel()
	<-done
}
