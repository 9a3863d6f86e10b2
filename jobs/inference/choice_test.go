package inference_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

func TestARunFollowsTheNightlyChoice(t *testing.T) {
	s := newSetup(usage{"db": office, "web": office})
	s.collect(t, now)
	if err := daily.Write(t.Context(), s.store, "test", daily.Table{Day: now.Truncate(24*time.Hour).AddDate(0, 0, -1), Components: []daily.Component{
		{ID: component("db"), NotReplayed: "it is odd"},
		{ID: component("web"), Choice: &schemas.Choice{Days: 7}},
	}}); err != nil {
		t.Fatal(err)
	}
	if err := s.infer(t, "infer", now); err != nil {
		t.Fatal(err)
	}
	if d := s.decision(t, "web"); d.Reason != schemas.NothingToGain {
		t.Errorf("web: %s, want no floor, as chosen", d.Message)
	}
	if d := s.decision(t, "db"); d.Reason != schemas.FloorRaised || !strings.HasSuffix(d.Message, "cannot be simulated: it is odd") {
		t.Errorf("db: %s, want a floor and why there is no choice", d.Message)
	}
}

func TestPeaksAreForecastForTheWholeDay(t *testing.T) {
	s := newSetup(usage{"web": office})
	s.collect(t, now)
	if err := s.infer(t, "infer", now); err != nil {
		t.Fatal(err)
	}
	f := s.latest(t).Forecasts[0]
	if f.PeakSteps() != f.Steps() || math.Abs(f.PeakAt(32, .5)-7.8) > .2 || math.Abs(f.PeakAt(64, .5)-1.3) > .2 {
		t.Errorf("the peaks are %.1f, want 7.8 cores at 16:00 and 1.3 at midnight", f.Peaks)
	}
}

// Yesterday, the usage was far higher than usual in the hours around the present one.
func TestAnIgnoredPeriodIsNotLearnedFrom(t *testing.T) {
	from, to := now.Add(-25*time.Hour), now.Add(-21*time.Hour)
	marked := schemas.IgnoredPeriods{{Name: "test", From: from.Format(time.RFC3339), To: to.Format(time.RFC3339)}}
	decide := func(cores float64, ignored schemas.IgnoredPeriods) (highest float64, d schemas.Decision) {
		s := newSetup(usage{"web": func(t time.Time) (float64, bool) {
			if !t.Before(from) && t.Before(to) {
				return cores, true
			}
			return 2, true
		}})
		s.most, s.ignored = 500, ignored
		s.collect(t, now)
		if err := s.infer(t, "infer", now); err != nil {
			t.Fatal(err)
		}
		return float64(slices.Max(s.latest(t).Forecasts[0].Values)), s.decision(t, "web")
	}
	if highest, _ := decide(4.5, nil); highest < 2.5 {
		t.Fatalf("the forecast reaches %v after a moderate peak that nobody has marked, so the comparisons show nothing", highest)
	}
	if highest, _ := decide(4.5, marked); highest > 2.2 {
		t.Errorf("after a marked period, the forecast reaches %v, want about 2", highest)
	}
	if highest, d := decide(40, nil); highest > 2.2 || len(d.Incidents) != 1 || !strings.Contains(d.Message, "from 2026-03-15 06:45 to 11:15 UTC is ignored") {
		t.Errorf("after an incident, the forecast reaches %v, want about 2: %s", highest, d.Message)
	}
}
