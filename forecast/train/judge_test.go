package train_test

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/schemas"
)

// installation returns components with made-up usage that no network has learned from.
func installation(components, days int) []schemas.History {
	var histories []schemas.History
	for i := range components {
		y := madeup.Usage(uint64(20_000+i), days)
		h := component("component-"+strconv.Itoa(i), float64(days), func(k int, _ *rand.Rand) float64 { return y[k] })
		h.Series[schemas.CPU].Max = nil
		histories = append(histories, h)
	}
	return histories
}

// The usage is like that from which the shipped network learned, so nothing new can be
// learned. What looks better on one day is chance.
func TestATrainingThatFindsNothingChangesNothingAndRests(t *testing.T) {
	o := train.DefaultOptions()
	o.Windows, o.Fit.Seeds, o.Fit.Epochs = 8, 1, 1
	histories := installation(12, 10)
	nights := []struct {
		trained          bool
		fruitless, rests int
	}{{true, 1, 0}, {false, 1, 1}, {true, 2, 0}, {false, 2, 1}}
	for night, want := range nights {
		m, weights, err := train.Train(t.Context(), histories, o)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(pretrained.Weights(), weights); diff != "" {
			t.Fatalf("night %d changed the weights: %s", night+1, m.Verdict)
		}
		if trained := m.Steps > 0; trained != want.trained || m.Fruitless != want.fruitless || m.Rested != want.rests {
			t.Errorf("night %d: %d steps, %d trainings without a gain, %d nights of rest; want %+v", night+1, m.Steps, m.Fruitless, m.Rested, want)
		}
		if !want.trained && !strings.HasPrefix(m.Verdict, "not trained: ") || want.trained && !strings.HasPrefix(m.Verdict, "not accepted: ") {
			t.Errorf("night %d: the verdict is %q", night+1, m.Verdict)
		}
		if len(m.Scores) != len(histories) {
			t.Errorf("night %d scored %d of %d series", night+1, len(m.Scores), len(histories))
		}
		o.Before = m
		for i := range histories {
			histories[i] = later(histories[i], day)
		}
	}
}

// The weights before are those of the bank with a bias, of which the reader removes only a part.
func TestATrainingThatHoldsOnAllDaysIsAccepted(t *testing.T) {
	o := train.DefaultOptions()
	o.Initial = network.New(schemas.DefaultLevels(), 4, rand.New(rand.NewPCG(1, 1)).NormFloat64)
	o.Initial.Bias.Data[network.NumOutputs-1] = .5
	o.Fit.Seeds, o.Fit.Epochs, o.Fit.Batch, o.Fit.TuningRate = 1, 3, 128, 3e-3
	m, weights, err := train.Train(t.Context(), installation(40, 12), o)
	if err != nil {
		t.Fatal(err)
	}
	if cmp.Equal(o.Initial, weights) || m.Fruitless != 0 || !strings.HasPrefix(m.Verdict, "accepted: on the last 3 days the error is ") {
		t.Errorf("the verdict is %q, after %d trainings without a gain", m.Verdict, m.Fruitless)
	}
}

func TestWhatEndsTheRest(t *testing.T) {
	o := train.DefaultOptions()
	o.Windows, o.Fit.Seeds, o.Fit.Epochs = 8, 1, 1
	before, _, err := train.Train(t.Context(), installation(10, 8), o)
	if err != nil {
		t.Fatal(err)
	}
	o.Before = before
	next := func(histories []schemas.History) []schemas.History {
		var out []schemas.History
		for _, h := range histories {
			out = append(out, later(h, day))
		}
		return out
	}
	for name, tt := range map[string]struct {
		histories []schemas.History
		trained   bool
	}{
		"not the next night":               {next(installation(10, 8)), false},
		"a training on the same day again": {installation(10, 8), true},
		"many new series":                  {next(installation(12, 8)), true},
	} {
		m, _, err := train.Train(t.Context(), tt.histories, o)
		if err != nil {
			t.Fatal(err)
		}
		if trained := m.Steps > 0; trained != tt.trained {
			t.Errorf("%s: trained is %t, want %t (%s)", name, trained, tt.trained, m.Verdict)
		}
	}
}

func TestADayWithoutUsageDecidesNothing(t *testing.T) {
	for _, tt := range []struct{ before, after, want float64 }{
		{2, 1, -math.Ln2}, {0, 1, math.NaN()}, {1, 0, math.NaN()}, {0, 0, math.NaN()}, {math.NaN(), 1, math.NaN()},
	} {
		if got := train.Change(tt.before, tt.after); !cmp.Equal(got, tt.want, cmpopts.EquateNaNs(), cmpopts.EquateApprox(0, 1e-9)) {
			t.Errorf("from %v to %v: %v, want %v", tt.before, tt.after, got, tt.want)
		}
	}
}
