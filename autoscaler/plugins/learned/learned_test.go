package learned_test

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/learned"
	"github.com/self-scaling/self-scaling/forecast/hedge"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
)

const day = 96 // quarter hours

var web = schemas.ComponentID{Service: "shop", Component: "web"}

// candidate has used cpu in waves of a day, in so many quarter hours until now.
func candidate(buckets int) *framework.Candidate {
	now := time.Date(2026, 3, 16, 0, 0, 0, 0, time.UTC)
	s := &schemas.Series{Component: web, Resource: schemas.CPU, Start: now.Add(-time.Duration(buckets) * schemas.DefaultStep), Step: schemas.DefaultStep}
	for i := range buckets {
		v := 10 + 5*math.Sin(2*math.Pi*float64(i)/day) + math.Sin(float64(i*i))
		s.Mean, s.Max = append(s.Mean, v), append(s.Max, 1.5*v+math.Cos(float64(i*i)))
	}
	return &framework.Candidate{Component: web, Now: now, Series: map[schemas.Resource]*schemas.Series{schemas.CPU: s}}
}

// silent returns the series without its newest buckets.
func silent(s *schemas.Series, buckets int) *schemas.Series {
	out := *s
	out.Mean, out.Max = slices.Clone(s.Mean), slices.Clone(s.Max)
	for i := s.Len() - buckets; i < s.Len(); i++ {
		out.Mean[i], out.Max[i] = math.NaN(), math.NaN()
	}
	return &out
}

// accepted is a library with one model, whose network is the one that ships.
func accepted(m schemas.Model) *learned.Library {
	l := learned.NewLibrary()
	l.Add(&m, pretrained.Weights())
	return l
}

func TestHedgeAnswersWithTheMixture(t *testing.T) {
	c := candidate(14 * day)
	// The network has been the worse on the means, and the better on the peaks.
	worse := []schemas.BandRecord{{Days: 9, Lost: 8, Upper: .3}, {Days: 9, Lost: 8}, {Days: 9, Lost: 8}}
	better := []schemas.BandRecord{{Days: 6, Upper: -.3}, {Days: 6}, {Days: 6}}
	models := accepted(schemas.Model{WeightsSum: "c0ffee", Horizon: day, Scores: []schemas.SeriesScore{
		{Component: web, Resource: schemas.CPU, Statistic: schemas.Mean, Record: worse},
		{Component: web, Resource: schemas.CPU, Statistic: schemas.Peak, Record: better},
	}})
	state := framework.NewCycleState()
	got, status := learned.NewHedge(models, 0).Forecast(t.Context(), state, c, schemas.CPU, day)
	if !status.IsSuccess() {
		t.Fatal(status.Message())
	}

	a, _ := hedge.Analyse(c.Series[schemas.CPU], day, day)
	network, _ := a.Network(pretrained.Weights())
	want, _ := a.Mix(network, worse, better)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("forecast (-mixture +got):\n%s", diff)
	}
	m := framework.ReadMixtures(state, schemas.CPU, schemas.Hedge)
	if len(m) != 2 || m[0].Statistic != schemas.Mean || m[0].Days != 9 || m[0].Weights[schemas.Network] != 0 ||
		m[1].Statistic != schemas.Peak || m[1].Days != 6 || !(m[1].Weights[schemas.Network] > .5) {
		t.Errorf("mixtures on record are %+v, want the means without the network, and the peaks mostly from it", m)
	}
	if model := framework.ReadModel(state, schemas.Hedge); model != "c0ffee" {
		t.Errorf("model on record is %q, want c0ffee", model)
	}
}

func TestWhatTheNetworkNeeds(t *testing.T) {
	bankOnly := learned.NewLibrary()
	bankOnly.Add(&schemas.Model{Verdict: "the network is worse than the bank"}, nil)
	quarterly := accepted(schemas.Model{Step: schemas.DefaultStep})
	for _, tt := range []struct {
		name    string
		models  *learned.Library
		buckets int
		edit    func(*framework.Candidate)
		reason  schemas.Reason // "" where there is a forecast
		says    string
	}{
		{name: "three days and a network", models: quarterly, buckets: 3 * day},
		{name: "no model", models: learned.NewLibrary(), buckets: 3 * day, reason: schemas.NoForecast, says: "no trained network has been accepted yet"},
		{name: "a model whose network was not accepted", models: bankOnly, buckets: 3 * day, reason: schemas.NoForecast, says: "no trained network has been accepted yet"},
		{name: "a quarter of an hour less than three days", models: quarterly, buckets: 3*day - 1, reason: schemas.InsufficientData, says: "from 3 days on, forecasts also use the neural network"},
		{name: "a network for another step", models: accepted(schemas.Model{Step: time.Hour}), buckets: 3 * day, reason: schemas.NoForecast, says: "trained on steps of 1h0m0s, but cpu has 15m0s"},
		{name: "a network for any step", models: accepted(schemas.Model{}), buckets: 3 * day},
		{name: "samples that are a day old", models: quarterly, buckets: 4 * day, edit: func(c *framework.Candidate) {
			c.Series[schemas.CPU] = silent(c.Series[schemas.CPU], day)
		}},
		{name: "older samples", models: quarterly, buckets: 5 * day, edit: func(c *framework.Candidate) {
			c.Series[schemas.CPU] = silent(c.Series[schemas.CPU], day+1)
		}, reason: schemas.StaleSamples, says: "the newest sample of cpu is 24h15m0s old"},
		{name: "no samples at all for more than a day", models: quarterly, buckets: 4 * day, edit: func(c *framework.Candidate) {
			c.Now = c.Now.Add(25 * time.Hour)
		}, reason: schemas.StaleSamples, says: "the newest sample of cpu is 25h0m0s old"},
		{name: "two days that are left out as an event, but were measured", models: quarterly, buckets: 4 * day, edit: func(c *framework.Candidate) {
			c.Measured = c.Series
			c.Series = map[schemas.Resource]*schemas.Series{schemas.CPU: silent(c.Series[schemas.CPU], 2*day)}
		}},
		{name: "a resource that was never measured", models: quarterly, buckets: 3 * day, edit: func(c *framework.Candidate) {
			c.Series[schemas.CPU] = silent(c.Series[schemas.CPU], 3*day)
		}, reason: schemas.InsufficientData, says: "cpu was never measured"},
	} {
		for _, p := range []framework.ForecastPlugin{learned.NewNetwork(tt.models, 0), learned.NewHedge(tt.models, 0)} {
			t.Run(p.Name()+": "+tt.name, func(t *testing.T) {
				c := candidate(tt.buckets)
				if tt.edit != nil {
					tt.edit(c)
				}
				f, status := p.Forecast(t.Context(), framework.NewCycleState(), c, schemas.CPU, day)
				if status.IsSuccess() != (tt.reason == "") || (f != nil) != status.IsSuccess() || status.Reason() != tt.reason || !strings.Contains(status.Message(), tt.says) {
					t.Errorf("%s %s: %q, want %q: %q", status.Code(), status.Reason(), status.Message(), tt.reason, tt.says)
				}
			})
		}
	}
}

// A component that the trainer has not seen yet has a record from elsewhere.
func TestHedgeUsesTheRecordThatItIsGiven(t *testing.T) {
	state := framework.NewCycleState()
	learned.WriteRecord(state, schemas.CPU, []schemas.BandRecord{{Days: 2}}, []schemas.BandRecord{{Days: 3}})
	if _, status := learned.NewHedge(accepted(schemas.Model{}), 0).Forecast(t.Context(), state, candidate(4*day), schemas.CPU, day); !status.IsSuccess() {
		t.Fatal(status.Message())
	}
	if m := framework.ReadMixtures(state, schemas.CPU, schemas.Hedge); len(m) != 2 || m[0].Days != 2 || m[1].Days != 3 {
		t.Errorf("mixtures are %+v, want them from 2 days of means and 3 of peaks", m)
	}
}

// The forecasters share what they compute from a series, and resources share nothing.
func TestEachResourceIsForecastFromItsOwnUsage(t *testing.T) {
	c, state := candidate(4*day), framework.NewCycleState()
	memory := *c.Series[schemas.CPU]
	memory.Resource, memory.Mean, memory.Max = schemas.Memory, slices.Repeat([]float64{1 << 30}, 4*day), nil
	c.Series[schemas.Memory] = &memory
	usage := map[schemas.Resource]float64{schemas.CPU: 10, schemas.Memory: 1 << 30}
	for _, r := range schemas.PodResources() {
		for _, p := range []framework.ForecastPlugin{learned.NewHedge(accepted(schemas.Model{}), 0), learned.NewBank(0)} {
			f, status := p.Forecast(t.Context(), state, c, r, day)
			if !status.IsSuccess() {
				t.Fatal(status.Message())
			}
			if got, want := f.At(0, .5), usage[r]; f.Resource != r || math.Abs(got-want) > .2*want {
				t.Errorf("%s forecasts %v of %s, want about %v of %s", p.Name(), got, f.Resource, want, r)
			}
		}
	}
}

func TestTheBankNeedsTwoDaysAndNoModel(t *testing.T) {
	for buckets, want := range map[int]schemas.Reason{2 * day: "", 2*day - 1: schemas.InsufficientData} {
		f, status := learned.NewBank(0).Forecast(t.Context(), framework.NewCycleState(), candidate(buckets), schemas.CPU, day)
		if status.Reason() != want || (f != nil) != (want == "") {
			t.Errorf("%d quarter hours: %s %q, want %q", buckets, status.Code(), status.Message(), want)
		}
	}
}

// A large installation has several models, each of which learned from a part of the
// components.
func TestAComponentHasTheModelThatLearnedFromIt(t *testing.T) {
	models := accepted(schemas.Model{WeightsSum: "first"})
	models.Add(&schemas.Model{WeightsSum: "second", Scores: []schemas.SeriesScore{{Component: web, Resource: schemas.CPU, Statistic: schemas.Mean}}}, pretrained.Weights())
	for name, want := range map[string]string{"web": "second", "new": "first"} {
		c := candidate(3 * day)
		c.Component.Component = name
		state := framework.NewCycleState()
		if _, status := learned.NewNetwork(models, 0).Forecast(t.Context(), state, c, schemas.CPU, day); !status.IsSuccess() {
			t.Fatal(status.Message())
		}
		if got := framework.ReadModel(state, schemas.Network); got != want {
			t.Errorf("%s is forecast by the %s model, want the %s", name, got, want)
		}
	}
}

// The trainer tries both on the newest day, which neither has seen.
func TestTheNetworksErrorIsTheBanksTimesWhatTheTrainerFound(t *testing.T) {
	errors := func(loss float64) []*schemas.BandError {
		e := &schemas.BandError{Loss: loss, Count: 10}
		return []*schemas.BandError{e, e, e}
	}
	models := accepted(schemas.Model{Horizon: day, Scores: []schemas.SeriesScore{{
		Component: web, Resource: schemas.CPU, Statistic: schemas.Mean, Errors: map[string][]*schemas.BandError{schemas.Network: errors(1), schemas.Bank: errors(2)},
	}}})
	for _, tt := range []struct {
		name   string
		models *learned.Library
		want   float64
	}{
		{"half the bank's loss", models, .5},
		{"nothing, as of the network that ships", accepted(schemas.Model{Horizon: day}), 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, state := candidate(14*day), framework.NewCycleState()
			c.Series[schemas.CPU].Max = nil
			for _, p := range []framework.ForecastPlugin{learned.NewBank(0), learned.NewNetwork(tt.models, 0)} {
				if _, status := p.Forecast(t.Context(), state, c, schemas.CPU, day); !status.IsSuccess() {
					t.Fatal(status.Message())
				}
			}
			bank, network := framework.ReadBacktestErrors(state, schemas.CPU, schemas.Bank), framework.ReadBacktestErrors(state, schemas.CPU, schemas.Network)
			for _, band := range schemas.Bands(day) {
				if got := network[band] / bank[band]; !(math.Abs(got-tt.want) < 1e-9) {
					t.Errorf("steps %d to %d: the error is %v times the bank's, want %v", band.First, band.Last, got, tt.want)
				}
			}
		})
	}
}
