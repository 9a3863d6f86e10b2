// Nowcast makes nowcast.safetensors. It trains the network of package nowcast on generated series,
// and on the days of forecast/traces that the demonstration does not judge.
//
//	go generate -run nowcast ./forecast/pretrained
package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"time"

	"github.com/self-scaling/self-scaling/forecast/fit"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	file     = "nowcast.safetensors"
	madeUp   = 1500 // series
	days     = 10   // of each
	variants = 100  // of each recorded series
	steps    = 200000
	day      = 24 * time.Hour
	judged   = 9 * day // at the end of each recorded series
)

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	all, err := traces.Load()
	if err != nil {
		return err
	}
	rng := rand.New(rand.NewPCG(1, 2))
	var examples []fit.Minute
	for i := range madeUp {
		examples = draw(examples, rng, time.Unix(0, 0), madeup.Minutes(uint64(i), days))
	}
	for i := range all {
		t := &all[i]
		early := t.Values[:max(0, t.End().Truncate(day).Add(-judged).Sub(t.Start)/time.Minute)]
		for range variants {
			examples = draw(examples, rng, t.Start, variant(rng, early))
		}
	}
	fmt.Printf("training on %d examples takes a few minutes\n", len(examples))
	w, err := fit.Nowcast(ctx, examples, steps)
	if err != nil {
		return err
	}
	data, err := w.Encode()
	if err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o644)
}

// variant returns a series with larger or smaller swings, and without some of its first minutes. The
// network then cannot learn the few recorded series by heart.
func variant(rng *rand.Rand, values []float64) []float64 {
	power := math.Exp(.25 * rng.NormFloat64())
	if rng.IntN(2) == 0 {
		values = values[rng.IntN(1+len(values)/4):]
	}
	out := make([]float64, len(values))
	for i, v := range values {
		out[i] = math.Pow(v, power)
	}
	return out
}

// draw appends two examples for each quarter of an hour of a series.
func draw(to []fit.Minute, rng *rand.Rand, start time.Time, values []float64) []fit.Minute {
	series := schemas.SeriesOfMinutes(start, values)
	for n := range series.Len() {
		past := series.Slice(0, n)
		rhythm, ok := nowcast.RhythmOf(&past)
		if !ok {
			continue
		}
		for range 2 {
			// A rhythm serves a little longer than a quarter of an hour. Most pods start within three
			// minutes. A controller that has just started has few readings.
			at := past.End().Add(time.Duration(rng.IntN(18)) * time.Minute)
			now, ahead, known := int(at.Sub(start)/time.Minute), 2+rng.IntN(3), nowcast.Recent
			if rng.IntN(5) == 0 {
				ahead = 1 + rng.IntN(nowcast.MaxAhead)
			}
			if rng.IntN(25) == 0 {
				known = 1 + rng.IntN(1+rng.IntN(known))
			}
			var in nowcast.Input
			if now+ahead < len(values) && in.Load(&rhythm, values[now+1-known:now+1], at, ahead) {
				to = append(to, fit.Minute{Features: in.Features, Actual: in.Encode(values[now+ahead])})
			}
		}
	}
	return to
}
