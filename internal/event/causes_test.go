package event_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

func blockedBy(namespace, name string, obstacles ...schemas.EventObstacle) schemas.EventWorkload {
	return schemas.EventWorkload{Namespace: namespace, Service: name, Component: name, Obstacles: obstacles}
}

func summarized(status schemas.EventStatus) schemas.ScalingEvent {
	e := schemas.ScalingEvent{Namespace: "home", Name: "sale", Status: status}
	e.Status.Phase = schemas.EventActive
	event.Summarize(&e.Spec, &e.Status, noon)
	return e
}

func TestCausesAreThoseOfTheWorkloadsThatTheReaderSees(t *testing.T) {
	quota := func(namespace string) schemas.EventObstacle {
		return schemas.EventObstacle{Reason: "Quota", Message: "No room in " + namespace + ".", Command: "raise " + namespace}
	}
	mode := schemas.EventObstacle{Reason: "Mode", Message: "Its mode is Shadow."}
	e := summarized(schemas.EventStatus{
		Warnings:  []string{"The forecast of bank/a/a ends early.", "An edit is ignored."},
		Workloads: []schemas.EventWorkload{blockedBy("bank", "a", mode, quota("bank")), blockedBy("shop", "b", quota("shop"), quota("shop")), blockedBy("shop", "c", quota("shop"))},
	})
	seen, _ := event.Restrict(e, func(namespace string) bool { return namespace == "shop" })
	for _, tt := range []struct{ got, want []schemas.EventCause }{
		{e.Status.Causes, []schemas.EventCause{
			{Reason: "Quota", Workloads: 3, Example: "bank/a/a", Message: "No room in bank.", Commands: 2},
			{Reason: "Mode", Workloads: 1, Example: "bank/a/a", Message: "Its mode is Shadow."},
		}},
		{seen.Status.Causes, []schemas.EventCause{{Reason: "Quota", Workloads: 2, Example: "shop/b/b", Message: "No room in shop.", Command: "raise shop", Commands: 1}}},
	} {
		if diff := cmp.Diff(tt.want, tt.got, cmpopts.IgnoreFields(schemas.EventCause{}, "Remedy")); diff != "" {
			t.Error(diff)
		}
	}
	if text, _ := json.Marshal(seen); strings.Contains(string(text), "bank") || !slices.Contains(seen.Status.Warnings, "An edit is ignored.") {
		t.Errorf("the team of shop sees %s", text)
	}
}

func TestEachReasonHasARemedyAndCausesStaySmall(t *testing.T) {
	field, _ := reflect.TypeFor[schemas.EventObstacle]().FieldByName("Reason")
	reasons := regexp.MustCompile(`[A-Z]\w+`).FindAllString(field.Tag.Get("doc"), -1)
	var workloads []schemas.EventWorkload
	for i := range 2000 {
		long := strings.Repeat("ä", 3000)
		workloads = append(workloads, blockedBy("shop", fmt.Sprint("web-", i), schemas.EventObstacle{Reason: reasons[i%len(reasons)], Message: long, Command: long}))
	}
	causes := event.Causes(&schemas.EventSpec{}, workloads)
	if text, _ := json.Marshal(causes); len(causes) != len(reasons) || len(text) > 20_000 {
		t.Errorf("%d reasons give %d causes of %d bytes", len(reasons), len(causes), len(text))
	}
	for _, c := range causes {
		if c.Remedy == "" {
			t.Errorf("%s has no remedy", c.Reason)
		}
	}
}

func TestAVerdictClaimsOnlyWhatWasChecked(t *testing.T) {
	s := summarized(schemas.EventStatus{Unchecked: []string{"the room on nodes"}, Workloads: []schemas.EventWorkload{{Held: true}, {}}}).Status
	const want = "No obstacle was found. Not checked: the room on nodes."
	if s.Conditions[0].Message != want || !strings.HasSuffix(s.Message, want) || s.Total.Held != 1 {
		t.Errorf("the status is %+v", s)
	}
}
