package client

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// largeStatus has a thousand workloads in 50 namespaces, with many causes and events.
func largeStatus() *status {
	now := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	saved := wire.SavingsSum{
		SLO:       &wire.SLOMinutes{Known: 40000, Missed: 77},
		KnownDays: 30, BadMinutes: &wire.Comparison{With: 200, Alone: 900, Saved: 700},
		ReplicaHours: &wire.Comparison{With: 95000, Alone: 100000, Saved: 5000}, Cost: &wire.Comparison{With: 950, Alone: 1000, Saved: 50},
	}
	s := &status{Summary: &wire.Summary{Now: now, Healthy: true, Mode: "Auto", Prices: &wire.Prices{Currency: "EUR"}, Freshness: wire.Freshness{Samples: &now, Forecast: &now}}}
	example := wire.ComponentID{Namespace: "team-1", Service: "shop", Component: "web"}
	for i := range 50 {
		s.Namespaces = append(s.Namespaces, wire.NamespaceSummary{Namespace: fmt.Sprint("team-", i), Workloads: 20, Auto: 15, Attention: 1, Savings: saved})
		s.Total.Savings.Add(saved)
	}
	s.Total.Workloads, s.Total.Auto, s.Total.Attention = 1000, 750, 50
	for i := range 10 {
		s.Attention = append(s.Attention, wire.AttentionCause{Message: "The pods have no CPU request", Workloads: 5, Example: example})
		e := schemas.ScalingEvent{Namespace: "shop", Name: fmt.Sprint("sale-", i), Status: schemas.EventStatus{Phase: schemas.EventActive, End: now}}
		e.Status.Total = schemas.EventTotal{Workloads: 334, Held: 181, Blocked: 153}
		s.Events = append(s.Events, e)
	}
	s.Opportunities = []wire.Opportunity{{Message: "Mode Auto would be worth its cost for 12 workloads in Shadow.", Command: "selfscale workloads --promotion"}}
	return s
}

func TestTheStatusOfAThousandWorkloadsFitsOneScreen(t *testing.T) {
	var out strings.Builder
	if err := largeStatus().tell(cli.Console{Out: &out, Width: 100}, cli.StatusOptions{}); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
	t.Logf("%d lines:\n%s", len(lines), &out)
	for _, line := range lines {
		if len(line) > 100 || len(lines) > 30 {
			t.Fatalf("there are %d lines, and one is %q", len(lines), line)
		}
	}
	for _, want := range []string{"No problem was found.", "50 workloads", "45 more", "900 200 77 100000", "a saving of 2500.00 EUR", "holds 181 of 334 workloads; 153 will lack pods", "8 more events", "--promotion"} {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("it lacks %q", want)
		}
	}
}

func TestEventsThatCannotBeReadAreNotCalledAbsent(t *testing.T) {
	s := largeStatus()
	s.Events, s.EventsError = nil, "forbidden"
	var out strings.Builder
	if err := s.tell(cli.Console{Out: &out}, cli.StatusOptions{}); err != nil || !strings.Contains(out.String(), "The events are unknown: forbidden") || strings.Contains(out.String(), "No event") {
		t.Errorf("%v, the status is\n%s", err, &out)
	}
}

func TestSavingsOfASelectionAddUpItsGroups(t *testing.T) {
	item := func(group string, mode schemas.Mode, saved float64) wire.SavingsItem {
		return wire.SavingsItem{Namespace: "prod", Service: group, Mode: mode, SavingsSum: wire.SavingsSum{KnownDays: 3, Cost: &wire.Comparison{Saved: saved}}}
	}
	s := savings{Auto: item("", "", 1000).SavingsSum}
	s.Items = []wire.SavingsItem{item("bank", schemas.Auto, 1), item("mail", schemas.Auto, 20), item("shop", schemas.Auto, -300), item("shop", schemas.Shadow, 7)}
	s.keep([]wire.Component{{ID: wire.ComponentID{Namespace: "prod", Service: "bank"}}, {ID: wire.ComponentID{Namespace: "prod", Service: "shop"}}})
	if got := savedInWords(schemas.Auto, s.Auto, &wire.Prices{Currency: "EUR"}); len(s.Items) != 3 || s.Shadow.Cost.Saved != 7 || !strings.HasSuffix(got, "an extra cost of 299.00 EUR.") {
		t.Errorf("%d groups are left, with the total: %s", len(s.Items), got)
	}
}

func TestSavingsShowMissedMinutesBesideBadOnesAndCallNothingUnknownZero(t *testing.T) {
	watched := wire.SavingsSum{KnownDays: 1, BadMinutes: &wire.Comparison{With: 2, Alone: 9, Saved: 7}, SLO: &wire.SLOMinutes{Known: 1440, Missed: 5}}
	s := savings{Auto: watched}
	s.Items = []wire.SavingsItem{{Service: "bank", Mode: schemas.Auto, SavingsSum: watched}, {Service: "mail", Mode: schemas.Auto, SavingsSum: wire.SavingsSum{KnownDays: 1}}}
	var out strings.Builder
	if err := s.tell(cli.Console{Out: &out}, ""); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"bank Auto 9 2 5 - - 1", "mail Auto - - unknown - - 1", "an unknown number of fewer or more replica-hours"} {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("it lacks %q:\n%s", want, &out)
		}
	}
}
