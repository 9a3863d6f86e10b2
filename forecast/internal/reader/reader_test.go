package reader

import (
	"math"
	"slices"
	"testing"

	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/schemas"
)

// revised returns seasonal naive as a draft, and what the reader makes of it.
func revised(t testing.TB, y []float64) (draft []float64, f *schemas.Forecast) {
	f, ok := bank.SeasonalNaive(&schemas.Series{Resource: schemas.Memory, Step: schemas.DefaultStep, Mean: y}, Day, len(y), Day, schemas.DefaultLevels())
	if !ok {
		t.Fatal("no draft")
	}
	draft = slices.Clone(f.Values)
	Read(y, Day, Day).Revise(f, Shipped())
	return draft, f
}

func TestForecastsAreValidInAnyUnit(t *testing.T) {
	for seed := range uint64(60) {
		y := madeup.Varied(1<<32+seed, 25)[:3*Day+35*seed]
		bytes := make([]float64, len(y))
		for i := range y {
			if i%50 == int(seed) {
				y[i] = math.NaN()
			}
			bytes[i] = y[i] * (1 << 20)
		}
		_, small := revised(t, y)
		_, large := revised(t, bytes)
		if err := small.Validate(); err != nil || !slices.EqualFunc(small.Values, large.Values, func(a, b float64) bool { return a*(1<<20) == b }) {
			t.Errorf("seed %d: %v and %v, %v", seed, small.Row(0), large.Row(0), err)
		}
	}
}

func TestWhatCannotBeImprovedKeepsItsDraft(t *testing.T) {
	y := madeup.Usage(1, 8)
	for name, y := range map[string][]float64{
		"two days":        y[:2*Day],
		"no usage":        make([]float64, week),
		"the same days":   slices.Repeat(y[:Day], 8),
		"after an outage": slices.Concat(y, slices.Repeat([]float64{math.NaN()}, Day/2), y[:8]),
	} {
		if draft, f := revised(t, y); !slices.Equal(draft, f.Values) {
			t.Errorf("%s: the draft is changed", name)
		}
	}
	if draft, f := revised(t, y); slices.Equal(draft, f.Values) {
		t.Error("the draft of an ordinary series is not changed")
	}
}

func TestAllFeaturesHaveTheirPlace(t *testing.T) {
	y := madeup.Usage(1, 15)
	draft, _ := revised(t, y)
	var in Input
	if Read(y, Day, Day).Load(&in, 0, draft); in.Features[numOfSeries-1] == 0 || in.Features[NumFeatures-1] == 0 {
		t.Errorf("the last features are not set: %v", in.Features)
	}
}

func BenchmarkRead(b *testing.B) {
	y := madeup.Usage(1, 28)
	for b.Loop() {
		Read(y, Day, Day)
	}
}

func BenchmarkRevise(b *testing.B) {
	y := madeup.Usage(1, 28)
	draft, f := revised(b, y)
	r := Read(y, Day, Day)
	for b.Loop() {
		copy(f.Values, draft)
		r.Revise(f, Shipped())
	}
}
