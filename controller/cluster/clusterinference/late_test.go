package clusterinference_test

import (
	"context"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterinference"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
)

func (in *installation) collect(from schemas.UsageSource, until time.Time) {
	in.t.Helper()
	if err := collector.New(from, collector.Options{Backfill: 4 * 24 * time.Hour})(in.t.Context(), in.env("collect-"+until.Format("1504"), until)); err != nil {
		in.t.Fatal(err)
	}
}

func (in *installation) mustDecide(at time.Time) {
	in.t.Helper()
	if err := in.decide(at); err != nil {
		in.t.Fatal(err)
	}
}

func TestALateCycleReplacesNoNewerFloor(t *testing.T) {
	for _, late := range []time.Duration{20 * time.Minute, 53 * time.Minute} {
		in := install(t, "mode: Auto")
		in.measure(steady{})
		cycle := now.Add(schemas.DefaultStep)
		in.mustDecide(cycle.Add(late)) // by hand, while the cycle waits
		in.server.Writes()
		in.collect(steady{}, cycle)
		in.mustDecide(cycle)
		if writes, d := in.server.Writes(), in.published()[0]; len(writes) > 0 || !d.Time.Equal(cycle.Add(late)) {
			t.Errorf("a cycle that is %s late has written %q, and the current decision is that of %s", late, writes, d.Time)
		}
	}
}

func TestAnExpiredDecisionIsNeverWritten(t *testing.T) {
	for late, want := range map[time.Duration]int64{10 * time.Minute: 18, 53 * time.Minute: 2} {
		in, at := install(t, "mode: Auto"), time.Now().UTC().Add(-late).Truncate(time.Second)
		in.collect(steady{}, at)
		in.mustDecide(at)
		in.wantFloors(want, want)
		if d := in.published()[0]; d.Pending || d.Applied != (want > 2) || !d.Applied && !strings.Contains(d.Message, "expired") {
			t.Errorf("%s late, the decision is pending: %t, and applied: %t: %s", late, d.Pending, d.Applied, d.Message)
		}
	}
}

// Without patience, all floors are written after their decisions were published.
func TestAFloorThatWasWrittenLateCountsAsWritten(t *testing.T) {
	clusterinference.SetPatience(t, time.Nanosecond)
	t.Run("maxStep", func(t *testing.T) {
		in := install(t, "mode: Auto, maxStep: 4")
		in.measure(steady{})
		for run, want := range []int64{6, 10, 14} {
			in.mustDecide(now.Add(time.Duration(run) * time.Minute))
			in.wantFloors(want, want)
		}
	})
	t.Run("hold", func(t *testing.T) {
		in := install(t, "mode: Auto, hold: 30m")
		in.measure(steady{})
		in.mustDecide(now)
		in.apply("mode: Auto, hold: 30m, cpuUtilization: 100")
		in.mustDecide(now.Add(time.Minute))
		in.wantFloors(18, 18)
	})
	t.Run("TrafficCollapsed", func(t *testing.T) {
		in := install(t, "mode: Auto")
		in.measure(steady{})
		in.mustDecide(now)
		in.collect(collapsed{}, now.Add(schemas.DefaultStep))
		in.mustDecide(now.Add(schemas.DefaultStep))
		in.wantFloors(18, 18)
		if d := in.published()[0]; d.Reason != schemas.TrafficCollapsed {
			t.Errorf("the reason is %s: %s", d.Reason, d.Message)
		}
	})
}

// collapsed is a source whose usage has fallen to almost nothing.
type collapsed struct{}

func (collapsed) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	return steady{}.Samples(ctx, from, to, step, func(s *schemas.Sample) error {
		if !s.Start.Before(now) {
			s.CPU = &schemas.Usage{Mean: .1, Max: .1, Count: 15}
		}
		return add(s)
	})
}

func TestAFloorThatWasRefusedDoesNotCountAsWritten(t *testing.T) {
	in := install(t, "mode: Auto, maxStep: 4")
	in.measure(steady{})
	in.mustDecide(now)
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		if writesHPA(method, path) && strings.HasSuffix(path, "/api") {
			return apierrors.NewServiceUnavailable("a webhook is down")
		}
		return nil
	}
	in.mustDecide(now.Add(time.Minute))
	in.server.Fail = nil
	in.mustDecide(now.Add(2 * time.Minute))
	in.wantFloors(10, 14)
}

func TestALateWriteYieldsToTheFloorOfANewerRun(t *testing.T) {
	in := install(t, "mode: Auto, maxStep: 4")
	in.measure(steady{})
	in.mustDecide(now)
	older := in.published()[0]
	in.mustDecide(now.Add(time.Minute))
	client, err := cluster.NewClient(in.server.Config())
	if err != nil {
		t.Fatal(err)
	}
	components, err := client.Components(t.Context(), cluster.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	written, err := bind.NewKeeper(client).Write(t.Context(), now.Add(2*time.Minute), components, []*schemas.Decision{&older}, func(schemas.ComponentID, bool) string { return "" })
	if err != nil || len(written.Dropped) != 1 {
		t.Errorf("the late write ends with %+v, %v; want it dropped", written, err)
	}
	in.wantFloors(10, 10)
}
