package forecast_test

import (
	"flag"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/self-scaling/self-scaling/forecast/hedge"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/schemas"
)

// missed returns the mean error of the median in the first steps of the last day of a series, from some
// days of history. Without weights, it is that of the bank.
func missed(t *testing.T, y []float64, days int, w *network.Weights) (hour, day float64) {
	t.Helper()
	at := len(y) - madeup.Day
	a, ok := hedge.Analyse(&schemas.Series{Resource: schemas.Memory, Step: schemas.DefaultStep, Mean: y[at-days*madeup.Day : at]}, madeup.Day, madeup.Day)
	if !ok {
		t.Fatalf("no analysis of %d days", days)
	}
	f, ok := a.Network(w)
	if !ok {
		t.Fatalf("no forecast from %d days", days)
	}
	for k, v := range y[at:] {
		if day += math.Abs(v - f.At(k, .5)); k == 3 {
			hour = day / 4
		}
	}
	return hour, day / madeup.Day
}

// afterACampaign returns usage that has been at 3 for a long time, and at 0.5 for the last days.
func afterACampaign(seed uint64) []float64 {
	levels := []float64{3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 8, 10, 3, 2, 2, 5, 3, 2, 1.2, .9, .7, .5, .5, .5, .5}
	rng, y := rand.New(rand.NewPCG(seed, 1)), make([]float64, 24*madeup.Day)
	for i := range y {
		d, part := i/madeup.Day, float64(i%madeup.Day)/madeup.Day
		y[i] = (levels[d] + part*(levels[d+1]-levels[d])) * (1 + .4*math.Sin(2*math.Pi*part)) * (1 + .08*rng.NormFloat64())
	}
	return y
}

// Much worse is twice the error, and a tenth of the usage on top.
func TestOneMoreDayOfHistoryIsNeverMuchWorse(t *testing.T) {
	for seed := range uint64(*seeds) {
		y := madeup.Varied(1<<32+seed, 24) // no training has these seeds
		if seed%10 == 0 {
			y = afterACampaign(seed)
		}
		usage := 0.
		for _, v := range y[len(y)-2*madeup.Day:] {
			usage += v / (2 * madeup.Day)
		}
		hour, day := missed(t, y, 3, pretrained.Weights())
		for days := 4; days <= 23; days++ {
			h, d := missed(t, y, days, pretrained.Weights())
			if h > 2*max(hour, day)+usage/10 || d > 2*day+usage/10 {
				t.Errorf("seed %d: day %d raises the error of an hour from %.3f to %.3f, and of a day from %.3f to %.3f; usage is %.3f", seed, days, hour, h, day, d, usage)
			}
			hour, day = h, d
		}
	}
}

var seeds = flag.Int("seeds", 30, "number of series for the property of one more day")

func TestAnOldLevelDoesNotComeBack(t *testing.T) {
	fallen := make([]float64, 24*madeup.Day)
	for i := range fallen {
		if fallen[i] = 1 + float64(i/madeup.Day%7%3)*(1+math.Sin(2*math.Pi*float64(i)/madeup.Day)); i >= 20*madeup.Day {
			fallen[i] /= 100
		}
	}
	for days := 13; days <= 22; days++ {
		if hour, day := missed(t, afterACampaign(1), days, pretrained.Weights()); hour > .1 || day > .1 {
			t.Errorf("with %d days, a usage of 0.5 is missed by %.2f in the next hour and by %.2f in the day", days, hour, day)
		}
		if hour, _ := missed(t, afterACampaign(1), days, nil); hour > .1 {
			t.Errorf("with %d days, the bank misses a usage of 0.5 by %.2f in the next hour", days, hour)
		}
		if _, day := missed(t, fallen, days, nil); day > .1 {
			t.Errorf("with %d days, the bank misses a usage that has fallen to a hundredth by %.2f", days, day)
		}
	}
}

func TestWhatTheBankCannotSeeIsForecast(t *testing.T) {
	// job runs for 20 minutes.
	job := func(step int, every float64) (share float64) {
		for m := range 15 {
			if math.Mod(float64(15*step+m), every) < 20 {
				share += 1. / 15
			}
		}
		return share
	}
	for name, usage := range map[string]func(step int) float64{
		"a period that is no multiple of the step": func(i int) float64 { return 1 + 2*job(i, 127) },
		"the same on a busy day":                   func(i int) float64 { return 3 + 2*math.Sin(2*math.Pi*float64(i)/madeup.Day) + 2*job(i, 187) },
		"a height that changes":                    func(i int) float64 { return 1 + (2+math.Sin(float64(i)/200))*job(i, 97) },
		"a period that drifts":                     func(i int) float64 { return 2 + math.Sin(float64(i)*(.55+float64(i)/1e5)) },
		"a weekend that was seen twice": func(i int) float64 {
			return 1 + (1-math.Cos(2*math.Pi*float64(i)/madeup.Day))*[]float64{1, 1, 1, 1, 1, .3, .3}[i/madeup.Day%7]
		},
	} {
		rng, y := rand.New(rand.NewPCG(1, 1)), make([]float64, 20*madeup.Day)
		for i := range y {
			y[i] = usage(i) * (1 + .02*rng.NormFloat64())
		}
		_, byBank := missed(t, y, 14, nil)
		_, got := missed(t, y, 14, pretrained.Weights())
		if t.Logf("%s: %.3f, the bank %.3f", name, got, byBank); got > .7*byBank {
			t.Errorf("%s: want at most 0.7 times the error of the bank", name)
		}
	}
}
