package nowcast_test

import (
	"encoding/json"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

// The network has not seen the last week of the recorded series.
func TestQuantilesAreExceededAsOftenAsTheySay(t *testing.T) {
	all, err := traces.Load()
	if err != nil {
		t.Fatal(err)
	}
	for _, ahead := range []int{1, 3, 11} {
		var above [nowcast.NumLevels]float64
		minutes := 0.
		for _, trace := range all {
			series := schemas.SeriesOfMinutes(trace.Start, trace.Values)
			for n := series.Len() - 7*96; n < series.Len()-3; n += 3 {
				past := series.Slice(0, n)
				rhythm, _ := nowcast.RhythmOf(&past)
				for at := past.End(); at.Before(series.Time(n + 1)); at = at.Add(3 * time.Minute) {
					var in nowcast.Input
					now := int(at.Sub(trace.Start) / time.Minute)
					if !in.Load(&rhythm, trace.Values[:now+1], at, ahead) {
						t.Fatalf("%s has no nowcast at %s", trace.Name, at)
					}
					minutes++
					for i, q := range pretrained.Nowcast().Forecast(&in) {
						if trace.Values[now+ahead] > q {
							above[i]++
						}
					}
				}
			}
		}
		for i, level := range nowcast.Levels() {
			if share, want := above[i]/minutes, 1-level; math.Abs(share-want) > want/4+.002 {
				t.Errorf("%d minutes ahead, %.4f of the minutes are above the quantile %g", ahead, share, level)
			}
		}
	}
}

func TestANowcastSurvivesGapsAndDoesNotDependOnTheUnit(t *testing.T) {
	start := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	rapid.Check(t, func(t *rapid.T) {
		values := madeup.Minutes(rapid.Uint64().Draw(t, "seed"), 3)
		from := rapid.IntRange(300, len(values)-1).Draw(t, "from")
		for i := range rapid.IntRange(0, len(values)-1-from).Draw(t, "gap") {
			values[from+i] = math.NaN()
		}
		forecast := func(unit float64) nowcast.Quantiles {
			scaled := slices.Clone(values)
			for i := range scaled {
				scaled[i] *= unit
			}
			series := schemas.SeriesOfMinutes(start, scaled)
			rhythm, ok := nowcast.RhythmOf(series)
			var in nowcast.Input
			if _, err := json.Marshal(rhythm); !ok || err != nil || !in.Load(&rhythm, scaled, series.End().Add(-time.Minute), 3) {
				t.Fatalf("no nowcast from %+v: %v", rhythm, err)
			}
			q := pretrained.Nowcast().Forecast(&in)
			for i := range q {
				q[i] /= unit
			}
			return q
		}
		q := forecast(1)
		if diff := cmp.Diff(q, forecast(1024), cmpopts.EquateApprox(1e-6, 0)); diff != "" || !slices.IsSorted(q[:]) {
			t.Errorf("the quantiles are %v, and in another unit:\n%s", q, diff)
		}
	})
}

func TestTheRiskFallsFromQuantileToQuantile(t *testing.T) {
	q := nowcast.Quantiles{1, 2, 3, 4, 5, 6, 7, 8}
	for usage, want := range map[float64]float64{0: 1, 1: .5, 2.5: math.Sqrt(.2 * .1), 6: .01, 8: .001, 9: .00025} {
		if got := q.Above(usage); math.Abs(got-want) > 1e-9 {
			t.Errorf("Above(%g) = %g, want %g", usage, got, want)
		}
	}
	if got := new(nowcast.Quantiles).Above(1); got != 0 {
		t.Errorf("a usage that is certainly 0 exceeds 1 with the probability %g", got)
	}
}

func TestOnlyWeightsOfANowcastAreRead(t *testing.T) {
	data, err := pretrained.Nowcast().Encode()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := nowcast.Decode(data); err != nil || !cmp.Equal(got, pretrained.Nowcast()) {
		t.Errorf("the weights differ after they were written and read: %v", err)
	}
	if _, err := nowcast.Decode(pretrained.Encoded()); schemas.CodeOf(err) != schemas.CodeInvalidData {
		t.Errorf("the weights of the other network give the error %v", err)
	}
}
