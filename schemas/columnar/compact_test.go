package columnar_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
)

func TestCompactForecastsAreSmallerAndClose(t *testing.T) {
	noise, w := rand.New(rand.NewPCG(1, 2)), columnar.NewCompactForecastsWriter()
	var want []*schemas.Forecast
	for c := range 60 {
		f := &schemas.Forecast{
			Component: schemas.ComponentID{Service: "shop", Component: fmt.Sprint(100 + c)}, Resource: schemas.Memory,
			Origin: time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), Step: schemas.DefaultStep, Levels: schemas.DefaultLevels(),
		}
		for range schemas.DefaultHorizon {
			kib := noise.IntN(1 << 20)
			for range f.Levels {
				kib += noise.IntN(1 << (c % 16)) // down to equal quantiles, which must not cross
				f.Values = append(f.Values, float64(kib<<10))
			}
		}
		f.Peaks = f.Values[:c*len(f.Levels)]
		want = append(want, f)
		if err := w.Add(f); err != nil {
			t.Fatal(err)
		}
	}
	data, err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	if exact, err := columnar.EncodeForecasts(want); err != nil || len(data) > len(exact)*3/4 {
		t.Errorf("the file has %d bytes, and an exact one %d: %v", len(data), len(exact), err)
	}
	got, err := columnar.DecodeForecasts("compact", data)
	near := func(a, b float64) bool { return math.Abs(a-b) <= .008*a }
	if err != nil || !slices.EqualFunc(want, got, func(a, b *schemas.Forecast) bool {
		return slices.EqualFunc(a.Values, b.Values, near) && slices.EqualFunc(a.Peaks, b.Peaks, near)
	}) {
		t.Errorf("not all quantiles are within 0.8 %%: %v", err)
	}
	err = columnar.ScanMedians("compact", data, func(f *schemas.Forecast) error {
		for i := range schemas.DefaultHorizon {
			if f.Values[i] != want[0].At(i, .5) {
				return fmt.Errorf("median %d of %s is %g, want %g", i, f.Component, f.Values[i], want[0].At(i, .5))
			}
		}
		want = want[1:]
		return nil
	})
	if err != nil || len(want) > 0 {
		t.Errorf("%d forecasts are left: %v", len(want), err)
	}
}
