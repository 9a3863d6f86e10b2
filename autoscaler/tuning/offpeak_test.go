package tuning_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// sizedForTheDay has a minReplicas that serves the day of [office].
func sizedForTheDay(offPeakMin int32) schemas.Policy {
	p := schemas.DefaultPolicy()
	p.Mode, p.MinReplicas, p.MaxReplicas, p.OffPeakMinReplicas = schemas.Auto, 30, 60, offPeakMin
	return p
}

// restless is [office] with a burst each night, at another hour than on the seven nights before.
func restless(t time.Time) float64 {
	burst := 20*time.Hour + time.Duration(t.YearDay()%9)*80*time.Minute
	if t.Sub(t.Truncate(day)).Truncate(5*time.Minute) == burst%day {
		return 9
	}
	return office(t)
}

func choicesOf(t *testing.T, policy schemas.Policy, usage map[string]func(time.Time) float64, drainable int32) map[schemas.ComponentID]schemas.Choice {
	t.Helper()
	var decisions []schemas.Decision
	for _, name := range []string{"api", "web"} {
		if usage[name] != nil {
			decisions = append(decisions, schemas.Decision{Component: component(name), Policy: policy, Drainable: drainable})
		}
	}
	choices, err := tuning.Chosen(t.Context(), stored(t, policy, usage), decisions, today)
	if err != nil {
		t.Fatal(err)
	}
	return choices
}

func TestTheNightLowersTheMinimumOnlyWithoutFurtherBadMinutes(t *testing.T) {
	choices := choicesOf(t, sizedForTheDay(3), map[string]func(time.Time) float64{"api": office, "web": restless}, 0)
	if c := choices[component("api")]; c.OffPeakMin != 3 || c.Floor.OffPeakMargin == 0 || c.Floor.Short > 0 || c.Floor.Hours > .7*c.Alone.Hours {
		t.Errorf("for a load that keeps its hours, the choice is %+v; want a margin, no bad minute, and 30 %% saved", c)
	}
	if c := choices[component("web")]; c.OffPeakMin != 3 || c.Floor.OffPeakMargin != 0 || c.Best.OffPeakMargin != 0 {
		t.Errorf("for bursts at any hour, the choice is %+v; want no lowering", c)
	}
}

func TestWithoutTheSettingTheNightOnlySaysWhatItWouldSave(t *testing.T) {
	c := choicesOf(t, sizedForTheDay(0), map[string]func(time.Time) float64{"api": office}, 6)[component("api")]
	if c.OffPeakMin != 0 || c.Floor.OffPeakMargin != 0 || c.Best.OffPeakMargin != 0 {
		t.Errorf("the choice is %+v; want no lowering", c)
	}
	if s := c.OffPeakSaving; s == nil || s.MinReplicas != 6 || s.Instead != 30 || s.Without != c.Floor || s.With.Hours > .75*s.Without.Hours || s.With.Short > s.Without.Short {
		t.Errorf("the saving is %+v; want a quarter, with the 6 pods of the disruption budget", s)
	}
}

func TestTheNightPromisesNoOffPeakSavingForAnHPAOfSelfScaling(t *testing.T) {
	for _, offPeakMin := range []int32{0, 3} {
		policy := sizedForTheDay(offPeakMin)
		policy.CreateHPA = true
		c := choicesOf(t, policy, map[string]func(time.Time) float64{"api": office}, 0)[component("api")]
		if c.Days == 0 || c.OffPeakSaving != nil || c.Floor.OffPeakMargin != 0 || c.Best.OffPeakMargin != 0 {
			t.Errorf("with an offPeakMinReplicas of %d, the choice is %+v; want no lowering and no saving", offPeakMin, c)
		}
	}
}

func TestAReplayHasTheUsersMinimumBackBeforeTheLoad(t *testing.T) {
	start, values := today.Add(-14*day), make([]float64, 14*24*60)
	for m := range values {
		values[m] = office(start.Add(time.Duration(m) * time.Minute))
	}
	policy := sizedForTheDay(0)
	policy.MinReplicas = 20
	missed := make([]float64, len(values))
	missed[len(missed)-19*60] = 1 // at 05:00
	w, err := replay.Describe(replay.SetupOf(&policy, schemas.Requests{schemas.CPU: .5}), policy, replay.Usage{Start: start, CPU: values, Missed: missed})
	if err != nil {
		t.Fatal(err)
	}
	w.Rollouts = []time.Time{today.Add(-22 * time.Hour)}
	past := tuning.Past{Workload: *w, Series: map[schemas.Resource]*schemas.Series{schemas.CPU: schemas.SeriesOfMinutes(start, values)}, End: today}
	got := map[string]int32{}
	err = past.Review(today).WithOffPeak(3).Minutes(&schemas.Outcome{Target: .7, OffPeakMargin: 1.25}, func(m *replay.Minute) { got[m.Start.Format("15:04")] = m.MinReplicas })
	if err != nil {
		t.Fatal(err)
	}
	for at, want := range map[string]int32{"01:30": 4, "02:30": 20, "03:30": 4, "04:59": 4, "05:05": 20, "06:00": 20, "06:30": 4, "07:10": 4, "07:35": 20, "18:50": 20, "19:30": 4} {
		if got[at] != want {
			t.Errorf("at %s, minReplicas is %d, want %d", at, got[at], want)
		}
	}
}
