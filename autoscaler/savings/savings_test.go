package savings_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

const day = 24 * time.Hour

var (
	start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	from  = start.Add(7 * day)
	to    = start.Add(14 * day)
)

// workload has two weeks of a demand in cores. A pod requests half a core.
func workload(least, most int32, target float64, demand func(time.Time) float64) *savings.Workload {
	values := make([]float64, int(to.Sub(start)/time.Minute))
	for i := range values {
		values[i] = demand(start.Add(time.Duration(i) * time.Minute))
	}
	return &savings.Workload{Workload: replay.Workload{
		Demand:      map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: values}},
		Requests:    schemas.Requests{schemas.CPU: .5},
		Utilization: map[schemas.Resource]float64{schemas.CPU: target},
		MinReplicas: least, MaxReplicas: most, StartUp: 2 * time.Minute,
	}}
}

// office jumps from 1 to 9 cores at eight o'clock, within a minute.
func office(t time.Time) float64 {
	if h := t.Hour(); h < 8 || h >= 18 {
		return 1 + .1*float64(t.Minute()%5)
	}
	return 9 + .2*float64(t.Minute()%5)
}

func steady(t time.Time) float64 { return 4 + .1*float64(t.Minute()%5) }

func of(t *testing.T, w *savings.Workload) *savings.Saving {
	t.Helper()
	s, err := savings.Of(w, from, to, tuning.Balanced)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestFloorsComeBeforeARiseThatComesEachDay(t *testing.T) {
	s := of(t, workload(2, 50, .8, office))
	if s.Days != 7 || s.Today.UnderProvisionedMinutes < 7 || s.Floors.UnderProvisionedMinutes > s.Today.UnderProvisionedMinutes/3 {
		t.Errorf("%d days, short for %d minutes, with floors %d; want 7 days and a third of the minutes", s.Days, s.Today.UnderProvisionedMinutes, s.Floors.UnderProvisionedMinutes)
	}
	if !s.Advice.Floors || s.Advice.Text != "switch to Auto" {
		t.Errorf("the advice is %+v, want floors alone", s.Advice)
	}
	m := s.Morning
	rise := time.Date(m.Start.Year(), m.Start.Month(), m.Start.Day(), 8, 0, 0, 0, time.UTC)
	at := int(rise.Sub(m.Start) / time.Minute)
	if at <= 0 || at >= len(m.Need) || m.Need[at-1] > 5 || m.Need[at] < 15 {
		t.Fatalf("the morning begins at %s, want the rise at eight o'clock within it", m.Start)
	}
	if !m.Today[at].Short || m.Floors[at].Short || m.Floors[at].Ready <= m.Today[at].Ready || m.Floors[at].MinReplicas <= 2 {
		t.Errorf("at the rise there are %+v today and %+v with floors, want a floor in time", m.Today[at], m.Floors[at])
	}
}

func TestNoFloorIsAdvisedWhereItGainsNothing(t *testing.T) {
	s := of(t, workload(2, 50, .8, steady))
	if !s.Advice.Leave() || s.Advice.Text != "keep the HPA as it is: it has no bad minutes" || s.Floors != s.Today {
		t.Errorf("a steady workload has the advice %+v, and %+v with floors instead of %+v", s.Advice, s.Floors, s.Today)
	}
	random := rand.New(rand.NewPCG(3, 2))
	bursts := map[time.Time]bool{}
	for range 20 {
		bursts[start.Add(time.Duration(random.IntN(14*24*60))*time.Minute)] = true
	}
	s = of(t, workload(2, 50, .8, func(at time.Time) float64 {
		if bursts[at] {
			return 12
		}
		return steady(at)
	}))
	if s.Today.UnderProvisionedMinutes == 0 || !s.Advice.Leave() || s.Advice.Text != "keep the HPA as it is: floors would not help" {
		t.Errorf("short for %d minutes at random, with the advice %+v; want it to be left alone", s.Today.UnderProvisionedMinutes, s.Advice)
	}
	if s.Advised != s.Today || !slices.Equal(s.Morning.Advised, s.Morning.Today) {
		t.Errorf("who leaves it as it is has %+v instead of %+v", s.Advised, s.Today)
	}
}

func TestALowTargetAndAHighMinimumAreNoticed(t *testing.T) {
	s := of(t, workload(2, 50, .5, steady))
	if s.Advice.Target != 0 {
		t.Errorf("advice %+v, want no target that the pods were never seen to exceed", s.Advice)
	}
	w := workload(2, 50, .5, office)
	if s = of(t, w); s.Advice.Target != .57 {
		t.Errorf("advice %+v, want 8/7 of the user's target", s.Advice)
	}
	w.Capacity = map[schemas.Resource]schemas.Capacity{schemas.CPU: {Share: 1, From: schemas.FromPolicy}}
	if s = of(t, w); s.Advice.Target != .8 || s.Advised.ReplicaMinutes > .7*s.Today.ReplicaMinutes || !strings.Contains(s.Advice.Text, "target 80 %") {
		t.Errorf("advice %+v with %.0f instead of %.0f replica-hours, want a target of 80 %%", s.Advice, s.Advised.ReplicaHours(), s.Today.ReplicaHours())
	}
	s = of(t, workload(16, 50, .8, office))
	if s.Advice.MinReplicas != 0 || s.Advice.OffPeakMinReplicas != 3 || s.Advised.ReplicaMinutes > .9*s.Today.ReplicaMinutes || s.Advised.UnderProvisionedMinutes > s.Today.UnderProvisionedMinutes+7 {
		t.Errorf("advice %+v, %+v instead of %+v; want an off-peak minimum, because a lower minReplicas needs floors", s.Advice, s.Advised, s.Today)
	}
	// Three pods are enough at night, but too few when the work begins, at an hour that nobody knows.
	s = of(t, workload(10, 20, .5, func(at time.Time) float64 {
		begin := 5 + at.YearDay()*5%7
		return office(at.Add(time.Duration(8-begin)*time.Hour)) / 3.5
	}))
	if s.Advice.MinReplicas != 6 || s.Advised.UnderProvisionedMinutes > 0 || s.Advised.ReplicaMinutes > .9*s.Today.ReplicaMinutes {
		t.Errorf("advice %+v, %+v instead of %+v; want a minReplicas that is enough for the morning", s.Advice, s.Advised, s.Today)
	}
	s = of(t, workload(2, 10, .8, office))
	if s.Advice.MaxTooLow < 7*9*60 || !strings.Contains(s.Advice.Text, "maxReplicas 10 was too low for") {
		t.Errorf("advice %+v, want to be told that ten pods are too few", s.Advice)
	}
}

// The last days decide nothing about themselves: whatever comes after a day leaves it as it is.
func TestADayIsJudgedByWhatWasKnownBefore(t *testing.T) {
	one := workload(2, 50, .7, office)
	other := workload(2, 50, .7, func(at time.Time) float64 {
		if at.Before(to.Add(-day)) {
			return office(at)
		}
		return 20
	})
	a, err := savings.Of(one, from, to.Add(-day), tuning.Balanced)
	if err != nil {
		t.Fatal(err)
	}
	b, err := savings.Of(other, from, to.Add(-day), tuning.Balanced)
	if err != nil {
		t.Fatal(err)
	}
	if a.Today != b.Today || a.Floors != b.Floors || a.Advised != b.Advised || a.Tuned != b.Tuned || a.Advice != b.Advice {
		t.Errorf("the day after has changed the days before: %+v and %+v", a.Advised, b.Advised)
	}
}

func TestWhatIsNotKnownDoesNotCount(t *testing.T) {
	young := to.Add(-3 * day)
	s := of(t, workload(2, 50, .8, func(at time.Time) float64 {
		if at.Before(young) {
			return math.NaN()
		}
		return office(at)
	}))
	if s.Days != 3 || s.Today.Minutes != 3*24*60 || !strings.Contains(s.Advice.Text, "needs a week of usage") {
		t.Errorf("%d days with %d minutes and the advice %q, want three days and no choice", s.Days, s.Today.Minutes, s.Advice.Text)
	}
	s = of(t, workload(2, 50, .8, func(time.Time) float64 { return math.NaN() }))
	if s.Days != 0 || s.Today.Minutes != 0 || s.Advice.Text != "not simulated: no day has enough usage data" {
		t.Errorf("%d days and the advice %q, want none", s.Days, s.Advice.Text)
	}
}

func TestTheReplayIsComparedWithWhatReallyHappened(t *testing.T) {
	w := workload(2, 50, .8, steady)
	w.Replicas = replay.Trace{Start: from, Values: make([]float64, 7*24*60)}
	for i := range w.Replicas.Values {
		if w.Replicas.Values[i] = 11; i%4 == 0 {
			w.Replicas.Values[i] = 25
		}
		if i%10 == 0 {
			w.Replicas.Values[i] = math.NaN()
		}
	}
	if m := of(t, w).Match; m.Compared != 9072 || math.Abs(float64(m.Near)/float64(m.Compared)-.75) > .05 {
		t.Errorf("%+v, want three quarters of the known minutes", m)
	}
}

func TestEveryWayIsTriedOnTheSameDays(t *testing.T) {
	w := workload(2, 50, .8, office)
	ways := []savings.Way{
		{}, {Target: .5}, {Stabilization: 15 * time.Minute}, {Floors: savings.Cron}, {Floors: savings.Yesterday},
		{Floors: savings.Forecast, Quantile: .95}, {Floors: savings.Forecast, Price: tuning.Balanced}, {MaxReplicas: 10}, {Floors: savings.Perfect},
	}
	all, err := savings.Try(w, from, to, ways)
	if err != nil {
		t.Fatal(err)
	}
	today := of(t, w)
	if all[0].Minutes != 7*24*60 || all[0].UnderProvisionedMinutes != today.Today.UnderProvisionedMinutes {
		t.Errorf("the present settings come to %+v, want %+v", all[0], today.Today)
	}
	for i := 1; i < len(ways); i++ {
		if all[i].Minutes != all[0].Minutes {
			t.Errorf("way %d was tried for %d minutes, want %d", i, all[i].Minutes, all[0].Minutes)
		}
	}
	if all[1].ReplicaMinutes < 1.4*all[0].ReplicaMinutes {
		t.Errorf("a target of 50 %% instead of 80 %% comes to %.0f instead of %.0f replica-hours", all[1].ReplicaHours(), all[0].ReplicaHours())
	}
	for _, i := range []int{3, 4, 5, 6} {
		if all[i].UnderProvisionedMinutes > all[0].UnderProvisionedMinutes/3 {
			t.Errorf("way %d leaves %d of %d bad minutes of a rise that comes each day", i, all[i].UnderProvisionedMinutes, all[0].UnderProvisionedMinutes)
		}
	}
	if n := all[8].UnderProvisionedMinutes; n != 0 {
		t.Errorf("a perfect forecast leaves %d bad minutes", n)
	}
	if all[7].UnservableMinutes == 0 {
		t.Error("ten pods were enough for 18")
	}
}

func TestNoWaySavesThePodsOfAnAutoscalerThatNeverScalesDown(t *testing.T) {
	w := workload(2, 50, .8, steady)
	var err error
	w.Behavior, err = replay.ParseBehavior([]byte(`{"scaleDown":{"selectPolicy":"Disabled"}}`), hpa.DefaultConfig())
	if err != nil {
		t.Fatal(err)
	}
	peak := int(from.Add(-3*24*time.Hour).Sub(start) / time.Minute)
	for i := range 60 {
		w.Demand[schemas.CPU].Values[peak+i] *= 2
	}
	all, err := savings.Try(w, from, to, []savings.Way{{}, {Floors: savings.Forecast, Quantile: .75}})
	if err != nil {
		t.Fatal(err)
	}
	if alone, with := all[0].ReplicaMinutes, all[1].ReplicaMinutes; with != alone {
		t.Errorf("floors cost %g replica-minutes, and the autoscaler alone %g", with, alone)
	}
}

// Pods were added on the fifth day for a reason that the usage does not show, and their memory has kept them.
func TestNoWaySavesThePodsThatMemoryKeeps(t *testing.T) {
	w := workload(2, 50, .8, steady)
	minutes := len(w.Demand[schemas.CPU].Values)
	w.Requests[schemas.Memory] = 1000
	w.Utilization[schemas.Memory] = .8
	w.Memory = &schemas.PodMemory{Own: 850}
	w.Demand[schemas.Memory] = replay.Trace{Start: start, Values: make([]float64, minutes)}
	const before = 4 * 24 * 60
	w.Serving = replay.Trace{Start: start, Values: slices.Concat(slices.Repeat([]float64{12}, before), slices.Repeat([]float64{40}, minutes-before))}
	all, err := savings.Try(w, from, to, []savings.Way{{}, {Floors: savings.Forecast, Price: tuning.Balanced}})
	if err != nil {
		t.Fatal(err)
	}
	if alone, with := all[0].ReplicaMinutes, all[1].ReplicaMinutes; with < alone {
		t.Errorf("floors cost %g replica-minutes, and the autoscaler alone %g", with, alone)
	}
}
