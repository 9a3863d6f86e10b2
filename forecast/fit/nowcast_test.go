package fit_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/forecast/fit"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/schemas"
)

// What Gorgonia has trained gives the true quantiles in the forward pass of package nowcast.
func TestANowcastLearnsTheQuantilesOfItsExamples(t *testing.T) {
	var in nowcast.Input
	rhythm := schemas.Rhythm{Mean: 10, HoursRise: 5}
	if !in.Load(&rhythm, []float64{10}, rhythm.Start.Add(20*time.Minute), 3) {
		t.Fatal("there is no input")
	}
	rng, examples := rand.New(rand.NewPCG(1, 1)), make([]fit.Minute, 20000)
	for i := range examples {
		examples[i] = fit.Minute{Features: in.Features, Actual: in.Encode(10 + rng.ExpFloat64())}
	}
	w, err := fit.Nowcast(t.Context(), examples, 200)
	if err != nil {
		t.Fatal(err)
	}
	for i, got := range w.Forecast(&in) {
		if want := 10 - math.Log(1-nowcast.Levels()[i]); math.Abs(got-want) > want/20 {
			t.Errorf("quantile %d is %.2f, want %.2f", i, got, want)
		}
	}
}
