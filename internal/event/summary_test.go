package event_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

var noon = time.Date(2026, 11, 27, 12, 0, 0, 0, time.UTC)

func workload(namespace string, ready int32) event.Workload {
	policy := schemas.DefaultPolicy()
	policy.Mode = schemas.Auto
	return event.Workload{ID: schemas.ComponentID{Namespace: namespace, Service: "web", Component: "web"}, Replicas: 2, Ready: ready, Policy: policy}
}

func plan(e *schemas.ScalingEvent, workloads []event.Workload, now time.Time) schemas.EventStatus {
	s := event.Planner{}.Plan(e, workloads, now)
	event.Summarize(&e.Spec, &s, now)
	return s
}

func failover() schemas.ScalingEvent {
	return schemas.ScalingEvent{Namespace: "home", Name: "failover", Created: noon, Spec: schemas.EventSpec{Namespaces: []string{"bank", "shop"}, Duration: schemas.Duration(time.Hour), Replicas: 5}}
}

func TestPodsAreReadyOnlyWhenEachWorkloadHasItsOwn(t *testing.T) {
	for want, ready := range map[string][2]int32{"9/10 False": {4, 9}, "10/10 True": {5, 6}} {
		e := failover()
		s := plan(&e, []event.Workload{workload("bank", ready[0]), workload("shop", ready[1])}, noon)
		if got := s.Pods + " " + s.Conditions[1].Status; got != want || s.Conditions[1].Type != event.PodsReady {
			t.Errorf("with %v Ready pods, the status has %s, want %s", ready, got, want)
		}
	}
}

func TestARestrictedEventTellsNothingOfOtherNamespaces(t *testing.T) {
	e, bank := failover(), workload("bank", 2)
	bank.Barred = &schemas.EventObstacle{Reason: "Paused"}
	e.Status = plan(&e, []event.Workload{bank, workload("shop", 5)}, noon)
	seen, visible := event.Restrict(e, func(namespace string) bool { return namespace == "shop" })
	text, err := json.Marshal(seen)
	if err != nil || !visible || seen.Status.Pods != "5/5" || strings.Contains(string(text), "bank") || strings.Contains(string(text), "Paused") {
		t.Errorf("the team of shop sees %s, %t, %v", text, visible, err)
	}
	if _, visible := event.Restrict(e, func(namespace string) bool { return namespace == "other" }); visible || e.Status.Total.Blocked != 1 {
		t.Errorf("another team sees the event: %t; the event itself has %+v", visible, e.Status.Total)
	}
}

func TestAStartIsNeverLateForAClockChange(t *testing.T) {
	for start, want := range map[string]string{"2026-10-25T02:30": "00:30", "2026-03-29T02:30": "00:30", "2026-07-01 20:00": "18:00", "2026-07-01T20:00-05:00": "01:00"} {
		got, _ := event.Period(&schemas.ScalingEvent{Spec: schemas.EventSpec{Start: start, TimeZone: "Europe/Madrid"}})
		if got.Format("15:04") != want {
			t.Errorf("%s in Madrid is %s, want %s UTC", start, got, want)
		}
	}
}

func TestARestrictedEventThatIsInvalidTellsNothingOfOtherNamespaces(t *testing.T) {
	e := failover()
	e.Status = plan(&e, []event.Workload{workload("shop", 5)}, noon)
	e.Status = event.Invalid(&e, errors.New("this installation does not watch the namespace bank"), noon)
	seen, _ := event.Restrict(e, func(namespace string) bool { return namespace == "shop" })
	if text, err := json.Marshal(seen); err != nil || strings.Contains(string(text), "bank") {
		t.Errorf("the team of shop sees %s, %v", text, err)
	}
}
