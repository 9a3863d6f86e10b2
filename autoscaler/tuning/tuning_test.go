package tuning_test

import (
	"context"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

const day = 24 * time.Hour

var today = time.Date(2026, 3, 16, 0, 0, 0, 0, time.UTC)

func component(name string) schemas.ComponentID {
	return schemas.ComponentID{Namespace: "default", Service: "shop", Component: name}
}

// office jumps from 1 to 9 cores at eight o'clock, within a minute.
func office(t time.Time) float64 {
	if h := t.Hour(); h < 8 || h >= 18 {
		return 1 + .1*float64(t.Minute()%5)
	}
	return 9 + .2*float64(t.Minute()%5)
}

func steady(t time.Time) float64 { return 4 + .1*float64(t.Minute()%5) }

// nightly is steady but for a minute a day, in which its pods show that they can use most of their request.
func nightly(t time.Time) float64 {
	if t.Hour() == 3 && t.Minute() == 0 {
		return 5.85
	}
	return steady(t)
}

// since knows nothing before an instant.
func since(from time.Time, usage func(time.Time) float64) func(time.Time) float64 {
	return func(t time.Time) float64 {
		if t.Before(from) {
			return math.NaN()
		}
		return usage(t)
	}
}

// stored returns a store that has the usage of two weeks by the minute, and a decision with
// the given policy about each component.
func stored(t *testing.T, policy schemas.Policy, usage map[string]func(time.Time) float64, more ...func(*schemas.Sample)) *artifact.Store {
	t.Helper()
	store := artifact.New(membucket.New(nil), artifact.Options{})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	table := samples.New(store, samples.Options{})
	stage, set := table.Stage("collect"), columnar.NewSamples(schemas.DefaultStep)
	request, decisions := .5, []schemas.Decision{}
	for _, name := range []string{"api", "db", "web"} {
		of := usage[name]
		if of == nil {
			continue
		}
		decisions = append(decisions, schemas.Decision{Component: component(name), Time: today, Policy: policy, Reason: schemas.FloorKept, MinReplicas: 2, MaxReplicas: 50,
			From: today, To: today.Add(time.Hour), Expires: today.Add(2 * time.Hour)})
		for at := today.Add(-14 * day); at.Before(today); at = at.Add(schemas.DefaultStep) {
			s := &schemas.Sample{Component: component(name), Start: at, CPURequest: &request, CPU: &schemas.Usage{Count: 15}, Minutes: map[schemas.Resource]schemas.Readings{}}
			for m := range 15 {
				v := of(at.Add(time.Duration(m) * time.Minute))
				s.Minutes[schemas.CPU] = append(s.Minutes[schemas.CPU], v)
				s.CPU.Mean += v / 15
				s.CPU.Max = max(s.CPU.Max, v)
			}
			if math.IsNaN(s.CPU.Mean) {
				continue
			}
			for _, complete := range more {
				complete(s)
			}
			must(set.Add(s))
		}
	}
	must(stage.Add(t.Context(), set))
	m, err := stage.Commit(t.Context())
	must(err)
	_, err = table.Merge(t.Context(), m, today)
	must(err)
	_, _, err = forecasts.Write(t.Context(), store, "test", forecasts.Set{Run: "infer", Now: today, DataUntil: today, Decisions: decisions}, nil)
	must(err)
	return store
}

func policy() schemas.Policy {
	p := schemas.DefaultPolicy()
	p.Mode, p.MinReplicas, p.MaxReplicas = schemas.Auto, 2, 50
	return p
}

func TestAWeekShowsHowAComponentIsBestScaled(t *testing.T) {
	store := stored(t, policy(), map[string]func(time.Time) float64{"web": office, "db": nightly, "api": since(today.Add(-5*day), office)})
	table := daily.Table{Day: today.Add(-day), Components: []daily.Component{{ID: component("db")}}}
	if err := tuning.Extend(t.Context(), store, &table); err != nil {
		t.Fatal(err)
	}
	if err := daily.Write(t.Context(), store, "test", table); err != nil {
		t.Fatal(err)
	}
	choices, err := tuning.Newest(t.Context(), store, today.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if choices[component("api")] != nil {
		t.Error("five days were enough for a choice, want a week")
	}
	web := choices[component("web")]
	if web == nil || web.Alone.Short < 7 || web.Floor.Quantile == 0 || web.Floor.Short > web.Alone.Short/3 {
		t.Errorf("web: %+v, want a floor with a third of the minutes", web)
	}
	db := choices[component("db")]
	if db == nil || db.Alone.Short != 0 || db.Floor.Quantile != 0 {
		t.Errorf("db: %+v, want no floor", db)
	}
	// A higher target has fewer pods, and this load never exceeds what they request.
	if db.Best.Target != .8 || db.Best.Hours >= db.Alone.Hours || db.Best.Short > 0 {
		t.Errorf("db: the best is %+v, want a target of 80 %%", db.Best)
	}

	if db.Best.StabilizationSeconds == 60 && db.Best.Quantile == 0 {
		t.Errorf("db: the best is %+v, want a floor under so short a window", db.Best)
	}

	got := policy()
	tuning.Apply(&got, web)
	if got.Quantile != web.Floor.Quantile || got.QuantileFrom != schemas.FromReplay || got.Validate() != nil {
		t.Errorf("the policy has quantile %g from %q, want %g from the replay", got.Quantile, got.QuantileFrom, web.Floor.Quantile)
	}
	got = policy()
	got.Quantile, got.QuantileFrom = .9, schemas.FromPolicy
	if tuning.Apply(&got, web); got.Quantile != .9 {
		t.Errorf("the quantile is %g, want that of the operator", got.Quantile)
	}
	if old, err := tuning.Newest(t.Context(), store, today.Add(3*day)); err != nil || len(old) != 0 {
		t.Errorf("after three days there are %d choices, %v; want none", len(old), err)
	}

	said := web.Explain()
	for _, part := range []string{"In a simulation of the last 7 days, the autoscaler alone had", "With floors, it had 0 bad minutes and"} {
		if !strings.Contains(said, part) {
			t.Errorf("%q lacks %q", said, part)
		}
	}
	if said := db.Advice("HorizontalPodAutoscaler/db"); !strings.Contains(said, "of 80 % instead of 70 %") {
		t.Errorf("%q, want the better target", said)
	}
}

// A controller without time for all components keeps the rest of the day's table.
func TestWithoutTimeThereIsNoChoice(t *testing.T) {
	store := stored(t, policy(), map[string]func(time.Time) float64{"web": office})
	table := daily.Table{Day: today.Add(-day), Components: []daily.Component{{ID: component("db")}}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := tuning.Extend(ctx, store, &table); err == nil || len(table.Components) != 1 {
		t.Errorf("%d components, error %v; want the one that was there, and an error", len(table.Components), err)
	}
}

// More protection never leaves more minutes with too few pods.
func TestTheStricterTheFewerMinutes(t *testing.T) {
	before := math.MaxInt
	for _, protection := range []string{"economy", "", "60", "strict"} {
		p := policy()
		p.Protection = protection
		store := stored(t, p, map[string]func(time.Time) float64{"web": office})
		table := daily.Table{Day: today.Add(-day)}
		if err := tuning.Extend(t.Context(), store, &table); err != nil || len(table.Components) != 1 {
			t.Fatalf("%d components, %v", len(table.Components), err)
		}
		if short := table.Components[0].Choice.Floor.Short; short > before {
			t.Errorf("protection %q: %d minutes with too few pods, and %d with less protection", protection, short, before)
		} else {
			before = short
		}
	}
}

// past returns two weeks of a component whose pods each request half a core.
func past(usage func(time.Time) float64) *tuning.Past {
	from := today.Add(-14 * day)
	series := &schemas.Series{Component: component("web"), Resource: schemas.CPU, Start: from, Step: schemas.DefaultStep}
	values := make([]float64, 14*24*60)
	for m := range values {
		values[m] = usage(from.Add(time.Duration(m) * time.Minute))
		if m%15 == 0 {
			series.Mean, series.Max = append(series.Mean, 0), append(series.Max, 0)
		}
		last := len(series.Mean) - 1
		series.Mean[last] += values[m] / 15
		series.Max[last] = max(series.Max[last], values[m])
	}
	return &tuning.Past{
		Workload: replay.Workload{
			Demand:   map[schemas.Resource]replay.Trace{schemas.CPU: {Start: from, Values: values}},
			Requests: schemas.Requests{schemas.CPU: .5}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7},
			MinReplicas: 2, MaxReplicas: 50, StartUp: 2 * time.Minute,
		},
		Series: map[schemas.Resource]*schemas.Series{schemas.CPU: series}, End: today,
		PeakUtilization: 1, Weights: pretrained.Weights(),
	}
}

// A walk chooses for each day what would have been chosen on its eve.
func TestAWalkKnowsOnlyTheDaysBefore(t *testing.T) {
	p := past(office)
	days, err := p.Review(today.Add(-3 * day)).Walk(tuning.Balanced)
	if err != nil || len(days) != 3 {
		t.Fatalf("%d days, %v; want 3", len(days), err)
	}
	for _, d := range days {
		eve := past(func(at time.Time) float64 {
			if at.Before(d.Start) {
				return office(at)
			}
			return 40
		})
		eve.End = d.Start
		want, ok, err := eve.Choose(tuning.Balanced)
		if err != nil || !ok {
			t.Fatal(ok, err)
		}
		// A replay that begins later starts one more pod before it is in its stride.
		starts := cmp.FilterPath(func(p cmp.Path) bool { return p.Last().String() == ".Starts" }, cmp.Comparer(func(a, b int) bool { return max(a-b, b-a) <= 1 }))
		if diff := cmp.Diff(&want, d.Choice, starts); diff != "" {
			t.Errorf("%s (-on its eve +in the walk):\n%s", d.Start.Format(time.DateOnly), diff)
		}
		if d.Alone.Minutes != 24*60 || d.Alone.UnderProvisionedMinutes == 0 || d.Floor.UnderProvisionedMinutes >= d.Alone.UnderProvisionedMinutes {
			t.Errorf("%s: %+v alone and %+v with a floor, want a day with fewer minutes", d.Start.Format(time.DateOnly), d.Alone, d.Floor)
		}
	}
}

// Before a week is known, a day has a floor at the usual quantile.
func TestAWalkBeginsWithoutAChoice(t *testing.T) {
	p := past(since(today.Add(-5*day), office))
	days, err := p.Review(today.Add(-day)).Walk(tuning.Balanced)
	if err != nil || len(days) != 1 || days[0].Choice != nil || days[0].Floor != days[0].Best {
		t.Errorf("%+v, %v; want a day without a choice", days, err)
	}
}

// People try a component without any noise first. It has no peaks above its means.
func TestAPerfectRhythmGetsAFloor(t *testing.T) {
	p := past(func(at time.Time) float64 {
		if h := at.Hour(); h < 8 || h >= 18 {
			return 1
		}
		return 9
	})
	c, ok, err := p.Choose(tuning.Balanced)
	if err != nil || !ok || c.Alone.Short < 7 || c.Floor.Short > c.Alone.Short/3 {
		t.Errorf("%+v, %v; want a floor with a third of the minutes", c, err)
	}
}

// A component that is hardly ever short never pays for a floor.
func TestACalmComponentPaysNothing(t *testing.T) {
	p := past(func(at time.Time) float64 {
		if at.Equal(today.Add(-3*day + 10*time.Hour)) {
			return 12
		}
		return steady(at)
	})
	for _, price := range []tuning.Price{tuning.Economy, tuning.Balanced, tuning.Strict} {
		c, ok, err := p.Choose(price)
		if err != nil || !ok || c.Alone.Short == 0 || c.Floor.Hours > c.Alone.Hours || c.Best.Hours >= c.Alone.Hours {
			t.Errorf("price %g: %+v, %v; want a minute with too few pods, and nothing spent for it", float64(price), c, err)
		}
	}
}

// The autoscaler does not get another target for less than the margin.
func TestTheAutoscalerKeepsWhatItHasBeenGiven(t *testing.T) {
	p := past(office)
	first, _, err := p.Choose(tuning.Balanced)
	if err != nil {
		t.Fatal(err)
	}
	p.Before = &first
	second, _, err := p.Choose(tuning.Balanced)
	if err != nil || second.Best.Target != first.Best.Target || second.Best.StabilizationSeconds != first.Best.StabilizationSeconds {
		t.Errorf("%+v after %+v, %v; want the same settings", second.Best, first.Best, err)
	}
}
