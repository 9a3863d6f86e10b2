// Reader makes the weights of the network that reads the series itself. It trains on generated series,
// and on the days of forecast/traces that the demonstration does not judge.
//
//	go generate -run reader ./forecast/pretrained
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"time"

	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/fit"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	file   = "../internal/reader/reader.safetensors"
	days   = 23 // of a generated series
	day    = 24 * time.Hour
	judged = 8 * day // at the end of each recorded series
)

func main() {
	series := flag.Int("series", 6000, "number of series")
	steps := flag.Int("steps", 20000, "steps of the optimiser")
	flag.Parse()
	if err := run(context.Background(), *series, *steps); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, series, steps int) error {
	recorded, err := traces.Load()
	if err != nil {
		return err
	}
	rng, levels := rand.New(rand.NewPCG(1, 2)), schemas.DefaultLevels()
	history, forecaster := bank.NewHistory(nil, 1, 0), network.NewForecaster(levels)
	var lessons fit.Lessons
	for i := range uint64(series) {
		s := &schemas.Series{Resource: schemas.Memory, Step: schemas.DefaultStep}
		switch i % 12 {
		case 0:
			s.Mean = variant(rng, &recorded[rng.IntN(len(recorded))])
		case 1:
			s.Mean = madeup.Usage(i, days)
		default:
			s.Mean = madeup.Varied(i, days)
		}
		history.Reset(s.Mean, madeup.Day, 0)
		// Origins at about the same time of the day share the tests of the bank.
		for at := 3*madeup.Day + 8*rng.IntN(24); at+8+madeup.Day <= s.Len(); at += madeup.Day * (1 + rng.IntN(1+s.Len()/500)) {
			origin := at + rng.IntN(8)
			if w, ok := network.NewWindow(history, s, madeup.Day, origin, madeup.Day, levels); ok {
				if draft, ok := forecaster.Forecast(w, s, madeup.Day, pretrained.Weights()); ok {
					lessons.Add(s.Mean, origin, draft)
				}
			}
		}
	}
	log.Print("the examples are made; training takes a few minutes")
	data, err := lessons.Train(ctx, steps)
	if err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o644)
}

// variant returns the means or the peaks of the early days of a series, in shifted buckets and with
// larger or smaller swings.
func variant(rng *rand.Rand, t *traces.Trace) []float64 {
	early := t.Values[:max(0, t.End().Truncate(day).Add(-judged).Sub(t.Start)/time.Minute)]
	s := schemas.SeriesOfMinutes(t.Start.Add(time.Duration(rng.IntN(15))*time.Minute), early)
	y, power := s.Mean, math.Exp(.25*rng.NormFloat64())
	if rng.IntN(2) == 0 {
		y = s.Max
	}
	for i, v := range y {
		y[i] = math.Pow(v, power)
	}
	return y
}
