package inference_test

import (
	"math"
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
	if d := s.decision(t, "db"); d.Reason != schemas.FloorRaised || !strings.HasSuffix(d.Message, "not replayed: it is odd") {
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
