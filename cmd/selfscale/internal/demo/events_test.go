package demo_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/operator"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file has the part of the contract that is about ScalingEvents.

// eventSubject is a cluster with the controller's task for events, and with the service of the REST API.
type eventSubject struct {
	*subject
	service api.ScalingEvents
	task    controller.Events
	clock   *clocktesting.FakeClock
}

func withEvents(s *subject) *eventSubject {
	clock := clocktesting.NewFakeClock(s.now)
	loop := controller.Config{Cluster: s.Cluster, Clock: clock, Logger: slog.New(slog.DiscardHandler)}
	var served api.Config
	operator.Simulate(&loop, &served, prometheus.NewRegistry())
	return &eventSubject{s, served.ScalingEvents, loop.Events, clock}
}

// sale returns an event of the installation that asks for some pods from now on.
func (s *eventSubject) sale(name string, replicas int32, minutes time.Duration) schemas.ScalingEvent {
	spec := schemas.EventSpec{Start: s.now.Format(time.RFC3339), Duration: schemas.Duration(minutes * time.Minute), Replicas: replicas}
	return schemas.ScalingEvent{Namespace: s.service.Home(), Name: name, Spec: spec}
}

func (s *eventSubject) create(e schemas.ScalingEvent) {
	s.t.Helper()
	_, err := s.service.Create(s.t.Context(), e)
	check(s.t, err)
	s.turn(0)
}

// turn lets minutes pass, and then takes a turn of both the guard and the task for events.
func (s *eventSubject) turn(minutes int) {
	s.t.Helper()
	s.reconcile(minutes, true)
	s.clock.SetTime(s.now)
	_, err := s.task.Turn(s.t.Context(), s.now)
	check(s.t, err)
}

// status returns that of the oldest event.
func (s *eventSubject) status() schemas.EventStatus {
	s.t.Helper()
	all, err := s.service.List(s.t.Context())
	check(s.t, err)
	return all[0].Status
}

var eventContract = map[string]func(s *eventSubject){
	"a check writes nothing": func(s *eventSubject) {
		e, err := s.service.Check(s.t.Context(), s.sale("sale", 30, 10))
		check(s.t, err)
		s.same("floor, cause and held", []any{e.Status.Workloads[0].Floor, e.Status.Causes[0].Reason, e.Status.Total.Held}, []any{20, "MaxReplicas", 0})
		s.turn(0)
		s.has("after the check", original)
	},
	"a floor is observed, and ends with its event": func(s *eventSubject) {
		s.create(s.sale("sale", 9, 10))
		s.has("during the event", "9-20 70% 0s")
		status := s.status()
		s.same("minReplicas and held", []any{status.Workloads[0].MinReplicas, status.Total.Held}, []any{9, 1})
		s.same("the event of the workload", s.component().Event, s.service.Home()+"/sale")
		s.turn(10)
		s.has("afterwards", original)
		s.same("the phase", s.status().Phase, schemas.EventEnded)
	},
	"a floor goes straight to that of the next event": func(s *eventSubject) {
		s.create(s.sale("long", 6, 30))
		s.create(s.sale("high", 9, 10))
		s.has("under both", "9-20 70% 0s")
		s.reconcile(10, true)
		s.has("after the higher one", "6-20 70% 0s")
	},
	"a deleted event leaves the floor of the decision, and its period": func(s *eventSubject) {
		s.decide(nil, 5)
		s.create(s.sale("sale", 9, 30))
		s.turn(3)
		check(s.t, s.service.Delete(s.t.Context(), s.service.Home(), "sale"))
		s.turn(0)
		s.has("afterwards", "5-20 70% 0s")
		policy, _ := s.run()
		if len(policy.Events) != 1 || !policy.Events[0].To.Equal(s.now) {
			s.t.Errorf("a run sees the periods %+v, want one that ends at %s", policy.Events, s.now)
		}
		s.same("a second delete", schemas.CodeOf(s.service.Delete(s.t.Context(), s.service.Home(), "sale")), schemas.CodeNotFound)
	},
	"a name is taken once": func(s *eventSubject) {
		s.create(s.sale("sale", 9, 10))
		_, err := s.service.Create(s.t.Context(), s.sale("sale", 5, 10))
		s.same("the error", schemas.CodeOf(err), schemas.CodeConflict)
	},
	"Shadow needs the option, and Off wins": func(s *eventSubject) {
		s.set(inMode(schemas.Shadow))
		s.create(s.sale("plain", 12, 30))
		s.has("without the option", original)
		included := s.sale("with-shadow", 9, 30)
		included.Spec.IncludeShadow = true
		s.create(included)
		s.reconcile(1, true)
		s.has("with it", "9-20 70% 0s")
		s.set(inMode(schemas.Off))
		s.turn(1)
		s.has("in mode Off", original)
	},
	"a pause drops the floor until its end": func(s *eventSubject) {
		s.create(s.sale("sale", 9, 30))
		s.pause("", true)
		s.turn(1)
		s.has("during the pause", original)
		s.same("the cause", s.status().Causes[0].Reason, "Paused")
		s.pause("", false)
		s.turn(1)
		s.has("afterwards", "9-20 70% 0s")
	},
}

func TestBothClustersCarryEventsOut(t *testing.T) {
	for name, test := range eventContract {
		t.Run(name, func(t *testing.T) { onBoth(t, "null", func(s *subject) { test(withEvents(s)) }) })
	}
}

func TestAnEventIsKept(t *testing.T) {
	file := t.TempDir() + "/demo.json"
	hold := schemas.ScalingEvent{Namespace: demo.Home, Name: "hold", Spec: schemas.EventSpec{Duration: schemas.Duration(time.Hour), Keep: true}}
	_, err := open(t, file).ScalingEvents().Create(t.Context(), &hold)
	check(t, err)
	if kept, _ := open(t, file).ScalingEvents().List(t.Context()); len(kept) != 1 || !kept[0].Spec.Keep || !kept[0].Created.Equal(demo.ReplayStart) {
		t.Errorf("after a restart, the events are %+v", kept)
	}
}
