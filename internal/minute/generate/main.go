// Generate makes pretrained.weights. It trains the network of package minute on made-up loads, and on the days
// of forecast/traces that the demonstration does not judge. The same code gives the same bytes on the same
// kind of processor.
//
//	go generate ./internal/minute
package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"time"

	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	file     = "pretrained.weights"
	madeUp   = 3000 // loads
	variants = 50   // of each recorded series
	rhythms  = 100  // that are drawn from each load
	day      = 24 * time.Hour
	judged   = 9 * day // at the end of each recorded series
)

var schedule = minute.Schedule{Steps: 100_000, Rate: 2e-3, Decay: .02, Seed: 1}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	all, err := traces.Load()
	if err != nil {
		return err
	}
	random := rand.New(rand.NewPCG(1, 2))
	var examples []*minute.Example
	for seed := range uint64(madeUp) {
		examples = draw(examples, random, time.Unix(0, 0), load(seed))
	}
	for i := range all {
		t := &all[i]
		early := t.Values[:max(0, t.End().Truncate(day).Add(-judged).Sub(t.Start)/time.Minute)]
		for range variants {
			examples = draw(examples, random, t.Start, variant(random, early))
		}
	}
	fmt.Printf("training on %d examples\n", len(examples))
	w := minute.Untrained()
	if err := minute.Train(w, examples, schedule, minute.Backpropagation()); err != nil {
		return err
	}
	fmt.Printf("the loss is %.4f\n", minute.Loss(w, examples))
	return os.WriteFile(file, []byte(w.Encode()), 0o644)
}

// variant returns a series with larger or smaller swings, and without some of its first minutes. The network
// then cannot learn the few recorded series by heart.
func variant(random *rand.Rand, values []float64) []float64 {
	power := math.Exp(.25 * random.NormFloat64())
	if random.IntN(2) == 0 {
		values = values[random.IntN(1+len(values)/4):]
	}
	out := make([]float64, len(values))
	for i, v := range values {
		out[i] = math.Pow(v, power)
	}
	return out
}

// draw appends some examples of a load. Most pods start within three minutes. A controller that has just
// started has few readings, and the decision of an earlier release has no pattern.
func draw(to []*minute.Example, random *rand.Rand, start time.Time, values []float64) []*minute.Example {
	ahead := 3 + random.IntN(3)
	if random.IntN(4) == 0 {
		ahead = 2 + random.IntN(minute.MaxAhead-1)
	}
	history, series := minute.NewHistory(start, values, ahead), schemas.SeriesOfMinutes(start, values)
	for range rhythms {
		end := series.Time(random.IntN(series.Len() + 1))
		rhythm, ok := history.Rhythm(series, end)
		if !ok {
			continue
		}
		if random.IntN(25) == 0 {
			rhythm.Pattern = nil
		}
		for range 5 {
			at, known := end.Add(time.Duration(random.IntN(30)-1)*time.Minute), 60
			if random.IntN(25) == 0 {
				known = 1 + random.IntN(1+random.IntN(known))
			}
			var in minute.Input
			now := int(at.Sub(start) / time.Minute)
			if now+ahead < len(values) && in.Load(&rhythm, values[now+1-known:now+1], at, ahead) {
				to = append(to, &minute.Example{Features: in.Features, Actual: in.Encode(values[now+ahead])})
			}
		}
	}
	return to
}
