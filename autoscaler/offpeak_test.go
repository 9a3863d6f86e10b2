package autoscaler_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/calendarview"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/manifest"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/schemas"
)

const closedForAWeek = `BEGIN:VCALENDAR
VERSION:2.0
BEGIN:VEVENT
UID:closed
SUMMARY:Closed
DTSTART;VALUE=DATE:20260601
DTEND;VALUE=DATE:20260608
END:VEVENT
END:VCALENDAR
`

// An office in Madrid uses one core, and twelve from 8 to 18 o'clock on working days and for a job at 22 o'clock on
// Mondays. Its minReplicas is 10. The clocks change on 29 March and on 25 October, and it is closed in the first week of June.
func TestAnOffPeakMinimumFollowsTheClocksAndHolidaysOfItsUsers(t *testing.T) {
	file := filepath.Join(t.TempDir(), "holidays.ics")
	if err := os.WriteFile(file, []byte(closedForAWeek), 0o600); err != nil {
		t.Fatal(err)
	}
	calendars, err := calendar.Load([]string{"holidays:" + file}, []string{"Europe/Madrid"})
	if err != nil {
		t.Fatal(err)
	}
	profile, err := plugins.Profile(plugins.DefaultProfile)
	if err != nil {
		t.Fatal(err)
	}
	f, err := autoscaler.New(profile, 0, nil, runtime.Options{Plugins: []framework.Plugin{calendarview.New(calendars), manifest.New(nil)}})
	if err != nil {
		t.Fatal(err)
	}
	for local, lowered := range map[string]bool{
		"2026-03-23 06:45": true, "2026-03-23 07:30": false,
		"2026-03-30 06:45": true, "2026-03-30 07:30": false,
		"2026-10-19 22:00": false, "2026-10-26 22:00": false, "2026-10-26 03:00": true,
		"2026-06-08 06:45": true, "2026-06-08 07:30": false,
	} {
		now, err := time.ParseInLocation("2006-01-02 15:04", local, calendars.Of("").Zone())
		if err != nil {
			t.Fatal(err)
		}
		o := f.Begin("test").PlanAll(t.Context(), []*framework.Candidate{office(now)})[0].Decision.OffPeak
		if o.Lowers(now) != lowered || o.Usage == 0 {
			t.Errorf("at %s, %s", local, o.Message)
		}
	}
}

// office returns that workload at a local time.
func office(now time.Time) *framework.Candidate {
	id := schemas.ComponentID{Namespace: "default", Service: "office", Component: "web"}
	cpu := &schemas.Series{Component: id, Resource: schemas.CPU, Start: now.UTC().AddDate(0, 0, -21), Step: schemas.DefaultStep}
	for at := cpu.Start.In(now.Location()); at.Before(now); at = at.Add(cpu.Step) {
		closed := at.Month() == time.June && at.Day() < 8 || at.Weekday() == time.Saturday || at.Weekday() == time.Sunday
		cores := 1.
		if !closed && (8 <= at.Hour() && at.Hour() < 18 || at.Weekday() == time.Monday && at.Format("15:04") == "22:00") {
			cores = 12
		}
		cpu.Mean = append(cpu.Mean, cores)
	}
	policy := schemas.DefaultPolicy()
	policy.MinReplicas, policy.MaxReplicas, policy.OffPeakMinReplicas = 10, 30, 3
	policy.Choice = &schemas.Choice{Days: 7, Floor: schemas.Outcome{Quantile: .5, OffPeakMargin: 1.25}, OffPeakMin: 3}
	return &framework.Candidate{
		Component: id, Now: now.UTC(), Policy: policy, Moves: true,
		Series: map[schemas.Resource]*schemas.Series{schemas.CPU: cpu}, Requests: schemas.Requests{schemas.CPU: 1},
	}
}
