package tuning_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/samples"
)

func chosen(t *testing.T, p *tuning.Past, price tuning.Price) schemas.Choice {
	t.Helper()
	c, ok, err := p.Choose(price)
	if !ok || err != nil {
		t.Fatal(ok, err)
	}
	return c
}

// Four cores have 12 pods at 70 % and 10 at 80 %. The autoscaler cannot add any for a spike.
func TestACheaperSettingMustNeitherBeShortNorRunHot(t *testing.T) {
	for name, tt := range map[string]struct {
		spike    float64
		every    time.Duration
		target   float64
		capacity string
	}{
		"harmless":                {4.8, day, .8, schemas.FromDefault},
		"near a guessed capacity": {4.8, day, .7, schemas.FromTarget},
		"short":                   {5.3, day, .7, schemas.FromDefault},
		"hot":                     {4.8, 30 * time.Minute, .7, schemas.FromDefault},
	} {
		p := past(func(at time.Time) float64 {
			if at.Sub(at.Truncate(tt.every)) == 10*time.Minute {
				return tt.spike
			}
			return 4
		})
		p.Series, p.Before = nil, &schemas.Choice{Reached: schemas.Level{Cores: .5, At: today}}
		p.Workload.Capacity = map[schemas.Resource]schemas.Capacity{schemas.CPU: {Share: 1, From: tt.capacity}}
		p.Workload.StabilizeDown(5 * time.Minute)
		p.Workload.Behavior.ScaleUp.Stabilization = 5 * time.Minute
		if c := chosen(t, p, tuning.Economy); c.Best.Target != tt.target {
			t.Errorf("%s at 80 %%: the best is %+v, want the target %v", name, c.Best, tt.target)
		}
	}
}

func TestATargetStaysBelowWhatPodsHaveReached(t *testing.T) {
	for _, tt := range []struct{ own, reached, capacity, want float64 }{
		{.35, .5, 0, .39}, {.39, .5, 0, .39}, {.35, .5, 1, .35}, {.35, .7, 1, .6}, {.7, .85, 0, .75}, {.7, .8, 0, .7},
	} {
		p := past(func(time.Time) float64 { return 6 })
		w := &p.Workload
		p.Series, w.Utilization[schemas.CPU] = nil, tt.own
		w.Serving = replay.Trace{Start: today.Add(-day), Values: []float64{1, 12 / tt.reached, 12 / tt.reached, 12 / tt.reached}}
		if tt.capacity > 0 {
			w.Capacity = map[schemas.Resource]schemas.Capacity{schemas.CPU: {Share: tt.capacity, From: schemas.FromPolicy}}
		}
		if c := chosen(t, p, tuning.Balanced); c.Best.Target != tt.want {
			t.Errorf("%+v: the best is %+v", tt, c.Best)
		}
	}
}

func TestAWindowThatCannotBeGivenBackIsNeverShort(t *testing.T) {
	for _, keeps := range []bool{false, true} {
		p := past(func(at time.Time) float64 { // a third of the time is somewhat busier
			if at.Minute()%30 < 10 {
				return 10.2
			}
			return 8.4
		})
		p.KeepsWindow, p.MaxTarget = keeps, .7
		if c := chosen(t, p, tuning.Balanced); schemas.NeedsFloors(c.Best.StabilizationSeconds) == keeps {
			t.Errorf("the autoscaler keeps its window: %t; the best is %+v", keeps, c.Best)
		}
	}
}

func TestNoSettingSavesPodsThatMemoryKeeps(t *testing.T) {
	p := past(office)
	w := &p.Workload
	p.Series, w.Memory, w.Requests[schemas.Memory], w.Utilization[schemas.Memory] = nil, &schemas.PodMemory{Own: 75}, 100, .8
	w.Demand[schemas.Memory] = replay.Trace{Start: today.Add(-7 * day), Values: make([]float64, 7*24*60)}
	p.Before = &schemas.Choice{Reached: schemas.Level{Cores: .5, At: today}}
	if c := chosen(t, p, tuning.Balanced); c.Tunes() {
		t.Errorf("the best is %+v, want the user's own settings", c.Best)
	}
}

func TestAGuessedCapacityMustHaveBeenReached(t *testing.T) {
	for reached, want := range map[float64]bool{.46: false, .5: true} {
		p := past(func(time.Time) float64 { return 4 })
		p.Series, p.Before = nil, &schemas.Choice{Reached: schemas.Level{Cores: reached, At: today}}
		p.Workload.Capacity = map[schemas.Resource]schemas.Capacity{schemas.CPU: {Share: 1, From: schemas.FromTarget}}
		if c := chosen(t, p, tuning.Balanced); c.Tunes() != want {
			t.Errorf("pods have reached %v of 0.5 cores, and the best is %+v", reached, c.Best)
		}
	}
}

func TestAStartHasAPrice(t *testing.T) {
	alone := schemas.Outcome{Hours: 100}
	if got := tuning.Balanced.Cost(&schemas.Outcome{Hours: 100, Starts: 90}, &alone); math.Abs(got-103) > 1e-9 {
		t.Errorf("100 hours and 90 starts cost %v hours, want 103", got)
	}
}

func TestAReplayedForecastKnowsTheLastBuckets(t *testing.T) {
	rise := today.Add(-5 * time.Hour)
	p := past(func(at time.Time) float64 {
		if at.Before(rise) {
			return steady(at)
		}
		return 3 * steady(at)
	})
	floors := map[time.Duration]int32{}
	p.ForecastEvery = time.Hour
	if err := p.Review(today).Minutes(&schemas.Outcome{Quantile: .9}, func(m *replay.Minute) { floors[m.Start.Sub(rise)] = m.MinReplicas }); err != nil {
		t.Fatal(err)
	}
	if before, after := floors[59*time.Minute], floors[62*time.Minute]; after < before+2 {
		t.Errorf("the first forecast after a rise takes the floor from %d to %d, want a rise", before, after)
	}
}

// scaledBy gives samples ten pods under an autoscaler at 70 %.
func scaledBy(change func(component string, s *schemas.Setup)) func(*schemas.Sample) {
	return func(s *schemas.Sample) {
		ten := slices.Repeat([]int32{10}, 15)
		s.Scaling = &schemas.Scaling{Pods: ten, Ready: ten, Floor: ten, Setup: schemas.Setup{
			MinReplicas: 2, MaxReplicas: 50, Requests: schemas.Requests{schemas.CPU: .5}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7},
		}}
		change(s.Component.Component, &s.Scaling.Setup)
	}
}

func TestEachChoiceIsForTheRecordedAutoscaler(t *testing.T) {
	store := stored(t, policy(), map[string]func(time.Time) float64{"api": office, "db": office, "web": office}, scaledBy(func(name string, s *schemas.Setup) {
		s.Others, s.Behavior = name == "db", []byte(`{"scaleDown":{"selectPolicy":"Disabled"}}`)
		if name == "api" {
			s.Utilization[schemas.CPU] = 1e-9
		}
	}))
	table := daily.Table{Day: today.Add(-day)}
	if err := tuning.Extend(t.Context(), store, &table); err != nil {
		t.Fatal(err)
	}
	for name, why := range map[string]string{"api": "cpu utilization must be", "db": "other metrics"} {
		if c := table.Of(component(name)); c.Choice != nil || !strings.Contains(c.NotReplayed, why) {
			t.Errorf("%s: %+v, want no choice because of %q", name, c, why)
		}
	}
	if c := table.Of(component("web")).Choice; c == nil || c.Alone.Hours < 6*24*25 {
		t.Errorf("web: %+v, want an autoscaler that keeps the 25 pods of its first day", c)
	}
}

func TestAPlateauHoldsUntilPodsExceedIt(t *testing.T) {
	store := stored(t, policy(), map[string]func(time.Time) float64{"web": func(time.Time) float64 { return 4.2 }}, scaledBy(func(string, *schemas.Setup) {}))
	snapshot, err := samples.New(store, samples.Options{}).Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		target float64
		before *schemas.Level
		want   bool
	}{
		"under a raised target": {.8, nil, true},
		"under the user's own":  {0, nil, false},
		"a day later":           {0, &schemas.Level{Cores: .42, At: today.Add(-day)}, true},
		"exceeded":              {0, &schemas.Level{Cores: .38, At: today.Add(-day)}, false},
		"nine days later":       {0, &schemas.Level{Cores: .42, At: today.Add(-9 * day)}, false},
	} {
		d := schemas.Decision{Component: component("web"), Time: today.Add(-schemas.DefaultStep), Policy: policy(), Applied: true, Plateau: tt.before}
		d.Policy.TunedTarget = tt.target
		if got, err := tuning.Plateaus(t.Context(), snapshot, []schemas.Decision{d}, today); err != nil || (len(got) > 0) != tt.want {
			t.Errorf("%s: %v, %v; want a plateau: %t", name, got, err, tt.want)
		}
	}
}

func TestTheChoiceObeysMaxStep(t *testing.T) {
	batches := func(t time.Time) float64 { // a rise by 16 pods for a quarter of each hour
		if t.Minute() < 15 {
			return 9
		}
		return 1
	}
	short := map[int32]int{}
	for _, step := range []int32{50, 2} {
		p := policy()
		p.MaxStep, p.Budget = step, schemas.MaxBudget
		choices, err := tuning.Chosen(t.Context(), stored(t, p, map[string]func(time.Time) float64{"web": batches}), []schemas.Decision{{Component: component("web"), Policy: p}}, today)
		if err != nil {
			t.Fatal(err)
		}
		short[step] = choices[component("web")].Floor.Short
	}
	if short[50] > 10 || short[2] < 7*24 {
		t.Errorf("the bad minutes by maxStep are %v; want hardly any for 50, and for 2 at least one each hour", short)
	}
}
