package hedge_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/self-scaling/self-scaling/forecast/hedge"
	"github.com/self-scaling/self-scaling/schemas"
)

// So a course knows nothing of the future either.
func TestACourseForecastsAsIfTheSeriesEndedThere(t *testing.T) {
	const steps, perDay = 16, 96
	random := rand.New(rand.NewPCG(3, 3))
	s := &schemas.Series{Resource: schemas.CPU, Step: schemas.DefaultStep}
	for i := range 21 * perDay {
		v := float64(1+i/32%3+i%7/6*4) + random.ExpFloat64()
		if i < 5 || i > 900 && i < 1050 || random.IntN(40) == 0 {
			v = math.NaN()
		}
		s.Mean = append(s.Mean, v)
	}
	course := hedge.NewCourse(s, perDay)
	values := func(a *hedge.Analysis, ok bool) []float64 {
		if !ok {
			return nil
		}
		f, _ := a.Bank()
		return f.Values
	}
	for at := 1; at <= s.Len(); at += 3 {
		past := s.Slice(0, at)
		want := values(hedge.Analyse(&past, perDay, steps))
		if at > 15*perDay {
			want = values(hedge.NewCourse(&past, perDay).Analyse(at, steps))
		}
		if diff := cmp.Diff(want, values(course.Analyse(at, steps)), cmpopts.EquateApprox(1e-9, 1e-9)); diff != "" {
			t.Fatalf("forecast from %d (-alone +course):\n%s", at, diff)
		}
	}
}
