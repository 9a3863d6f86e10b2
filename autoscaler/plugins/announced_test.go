package plugins_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// friday is a week's only evening with an announced floor; clocks in Madrid are two hours
// ahead of UTC then.
var friday = schemas.Announced{Name: "Friday evening", Days: []string{"Friday"}, Start: "18:00", End: "23:00", TimeZone: "Europe/Madrid", MinReplicas: 20}

// at returns a component that needs three replicas all the time, on a Friday.
func at(hour, minute int, announced ...schemas.Announced) *framework.Candidate {
	c := candidate("web", slices.Repeat([]float64{2.1}, 2*day))
	c.Now = time.Date(2026, 7, 3, hour, minute, 0, 0, time.UTC)
	c.Series[schemas.CPU].Start = c.Now.Add(-48 * time.Hour)
	c.Policy.Announced = announced
	return c
}

func TestAnAnnouncedFloorHolds(t *testing.T) {
	sale := schemas.Announced{Name: "sale", Date: "2026-07-03", Times: 3}
	const evening = "the scheduled floor \"Friday evening\" needs 20 replicas until 23:00 Europe/Madrid; "
	for _, tt := range []struct {
		name    string
		c       *framework.Candidate
		edit    func(*framework.Candidate)
		floor   int32
		reason  schemas.Reason
		message string // how it begins
	}{
		{"not half an hour before", at(15, 30, friday), nil, 3, schemas.FloorRaised, "mean CPU usage is forecast"},
		{"from the last run whose pods are Ready in time", at(15, 45, friday), nil, 20, schemas.FloorRaised, evening + "mean CPU usage is forecast to reach 2.1 cores"},
		{"earlier where pods take long", at(15, 30, friday), func(c *framework.Candidate) { c.Policy.LeadTime = 20 * time.Minute }, 20, schemas.FloorRaised, evening},
		{"up to its end", at(20, 45, friday), nil, 20, schemas.FloorRaised, evening},
		{"not from its end on", at(21, 0, friday), nil, 3, schemas.FloorRaised, "mean CPU usage is forecast"},
		{"not above maxReplicas", at(16, 0, friday), func(c *framework.Candidate) { c.Policy.MaxReplicas = 15 }, 15, schemas.FloorRaised, "the scheduled floor \"Friday evening\" needs 20 replicas until 23:00 Europe/Madrid, limited to 15, because maxReplicas is 15; "},
		{"nor where the forecast is there already", at(16, 0, friday), func(c *framework.Candidate) { c.Policy.MaxReplicas, c.Requests = 15, schemas.Requests{schemas.CPU: .1} }, 15, schemas.FloorRaised, "the scheduled floor \"Friday evening\" needs 20 replicas until 23:00 Europe/Madrid, limited to 15, because maxReplicas is 15; mean CPU usage is forecast"},
		{"whatever the largest step is", at(16, 0, friday), func(c *framework.Candidate) { c.Policy.MaxStep = 1 }, 20, schemas.FloorRaised, evening},
		{"not below the forecast", at(16, 0, friday), func(c *framework.Candidate) { c.Requests = schemas.Requests{schemas.CPU: .1} }, 30, schemas.FloorRaised, "mean CPU usage is forecast"},
		{"as a multiple of the forecast", at(12, 0, sale), nil, 9, schemas.FloorRaised, "the scheduled floor \"sale\" needs 9 replicas (3 times the usual) until 00:00 UTC; "},
		{"the highest of all", at(16, 0, sale, friday), nil, 20, schemas.FloorRaised, evening},

		{"without a forecast", at(16, 0, friday), func(c *framework.Candidate) { c.Series = nil }, 20, schemas.FloorAnnounced, evening + "no usage of its pods"},
		{"after a long gap", at(16, 0, friday), func(c *framework.Candidate) {
			for i := range day + 1 {
				c.Series[schemas.CPU].Mean[2*day-1-i] = math.NaN()
			}
		}, 20, schemas.FloorAnnounced, evening + "the newest sample is 24h15m0s old"},
		{"but no multiple of nothing", at(12, 0, sale), func(c *framework.Candidate) { c.Series = nil }, 2, schemas.InsufficientData, "no usage of its pods"},
		{"not in mode Off", at(16, 0, friday), func(c *framework.Candidate) { c.Policy.Mode = schemas.Off }, 2, schemas.NotManaged, "the mode is Off"},
		{"not where somebody else scales", at(16, 0, friday), func(c *framework.Candidate) {
			c.Series, c.Target = nil, &framework.Target{Kind: "Deployment", Name: "web", Scalable: true, Conflict: "two autoscalers"}
		}, 2, schemas.TargetNotScalable, "Deployment web is left alone"},
		{"as far as the cluster has room", at(16, 0, friday), func(c *framework.Candidate) {
			room := int32(5)
			c.Series, c.Target = nil, &framework.Target{Kind: "Deployment", Name: "web", Scalable: true, CurrentReplicas: 3, CapacityLeft: &room}
		}, 8, schemas.FloorAnnounced, evening},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.edit != nil {
				tt.edit(tt.c)
			}
			d := newFramework(t).Run(t.Context(), "run", []*framework.Candidate{tt.c})[0].Decision
			if d.MinReplicas != tt.floor || d.Reason != tt.reason || !strings.HasPrefix(d.Message, tt.message) {
				t.Errorf("%d %s: %s\nwant %d %s: %s", d.MinReplicas, d.Reason, d.Message, tt.floor, tt.reason, tt.message)
			}
			if again, err := replicas.Recompute(d); err != nil || again != d.MinReplicas {
				t.Errorf("computed again: %d, %v", again, err)
			}
		})
	}
}

func TestAnAnnouncedFloorBeyondMaxReplicasWarnsADayAhead(t *testing.T) {
	tenfold := schemas.Announced{Name: "match", Date: "2026-07-03", Start: "20:00", End: "22:00", Times: 10}
	later := tenfold
	later.Date = "2026-07-05"
	for want, a := range map[string]schemas.Announced{
		`maxReplicas 10 is too low from 2026-07-03 20:00 UTC: the scheduled floor "match" needs up to 30 pods`:          tenfold,
		`maxReplicas 10 is too low from 2026-07-03 16:00 UTC: the scheduled floor "Friday evening" needs up to 20 pods`: friday,
		"": later,
	} {
		c := at(12, 0, a)
		c.Policy.MaxReplicas = 10
		got := ""
		if s := newFramework(t).Run(t.Context(), "run", []*framework.Candidate{c})[0].Decision.Shortage; s != nil {
			got = s.String()
		}
		if got != want {
			t.Errorf("the warning is %q, want %q", got, want)
		}
	}
}

func TestTheHoursOfAScalingEventAreIgnoredOnceItIsOver(t *testing.T) {
	c := at(12, 0)
	period := func(name string, from, to time.Duration) schemas.EventPeriod {
		return schemas.EventPeriod{Event: name, From: c.Now.Add(from * time.Hour), To: c.Now.Add(to * time.Hour)}
	}
	c.Policy.Events = []schemas.EventPeriod{period("shop/sale", -24, -22), period("shop/running", -1, 1)}
	for i := day; i < day+8; i++ {
		c.Series[schemas.CPU].Mean[i] *= 2 // which is no incident
	}
	f := newFramework(t)
	f.Ignore(c)
	d := f.Run(t.Context(), "run", []*framework.Candidate{c})[0].Decision
	const said = `the usage from 2026-07-02 12:00 to 14:00 UTC is ignored, because it is in the ignored period "ScalingEvent shop/sale"`
	if d.MinReplicas != 3 || len(d.Ignored()) != 1 || !strings.HasSuffix(d.Message, said) {
		t.Errorf("a day after the event, the floor is %d without %v: %s", d.MinReplicas, d.Ignored(), d.Message)
	}
}
