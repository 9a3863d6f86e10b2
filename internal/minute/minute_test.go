package minute

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

var start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

const ahead = 4

func after(minutes int) time.Time { return start.Add(time.Duration(minutes) * time.Minute) }

// forecast returns the pretrained forecast of one minute of a load, from the readings that are known by then.
func forecast(t *testing.T, load []float64, minute int) (nowcast.Quantiles, *Input) {
	t.Helper()
	known := load[:minute-ahead+1]
	at := after(minute - ahead)
	rhythm, ok := NewHistory(start, known, ahead).Rhythm(schemas.SeriesOfMinutes(start, known), at.Truncate(schemas.DefaultStep))
	stored, err := json.Marshal(rhythm)
	if rhythm = (schemas.Rhythm{}); !ok || err != nil || json.Unmarshal(stored, &rhythm) != nil {
		t.Fatalf("there is no rhythm that can be stored: %v", err)
	}
	var in Input
	if !in.Load(&rhythm, known, at, ahead) {
		t.Fatalf("there is no input from %s", stored)
	}
	return Pretrained().Forecast(&in), &in
}

func TestAJobIsExpectedInItsMinuteOnly(t *testing.T) {
	for _, every := range []int{10, 47, 60, 180, day} {
		random, load := rand.New(rand.NewPCG(1, 1)), make([]float64, 9*day)
		for i := range load {
			if load[i] = 2 + .1*random.NormFloat64(); i%every == 7 {
				load[i] += 5
			}
		}
		due := 8*day/every*every + 7
		if q, _ := forecast(t, load, due); q[4] < 7 || q[2] > 10 {
			t.Errorf("with a job every %d minutes, the quantiles of its minute are %.1f, want about 7", every, q)
		}
		if q, in := forecast(t, load, due-5); q[4] > 3 || in.Recurs {
			t.Errorf("with a job every %d minutes, the 0.98 quantile five minutes before it is %.1f, want about 2.2", every, q[4])
		}
	}
}

func TestAForecastSurvivesGapsAndDoesNotDependOnTheUnit(t *testing.T) {
	for seed := range uint64(20) {
		random, load := rand.New(rand.NewPCG(seed, 1)), madeup.Minutes(seed, 3)
		from := 300 + random.IntN(len(load)-310)
		for i := range random.IntN(len(load) - ahead - 1 - from) {
			load[from+i] = math.NaN()
		}
		scaled := slices.Clone(load)
		for i := range scaled {
			scaled[i] *= 1024
		}
		want, _ := forecast(t, load, len(load)-1)
		got, _ := forecast(t, scaled, len(load)-1)
		for i := range got {
			got[i] /= 1024
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateApprox(1e-4, 0)); diff != "" || !slices.IsSorted(got[:]) {
			t.Errorf("seed %d: the quantiles are %v, and in another unit:\n%s", seed, want, diff)
		}
	}
}

func TestAPatternThatCannotBeReadCountsAsNone(t *testing.T) {
	load := madeup.Minutes(1, 3)
	rhythm, _ := NewHistory(start, load, ahead).Rhythm(schemas.SeriesOfMinutes(start, load), after(len(load)))
	good := *rhythm.Pattern
	features := func(p *schemas.Pattern) [NumFeatures]float32 {
		var in Input
		if rhythm.Pattern = p; !in.Load(&rhythm, load, after(len(load)-1), ahead) {
			t.Fatalf("there is no input with %+v", p)
		}
		return in.Features
	}
	later, few, short := good, good, good
	later.Version, few.Rows = "minute-99", good.Rows[1:]
	short.Rows = append([]schemas.PatternRow{{Scale: 1, Minutes: "abc"}}, good.Rows[1:]...)
	for _, p := range []*schemas.Pattern{&later, &few, &short} {
		if features(p) != features(nil) {
			t.Errorf("%+v is used", p)
		}
	}
	if features(&good) == features(nil) {
		t.Error("a good pattern is not used")
	}
}

func TestTheDigitsOfARowAscendAndNeedNoEscape(t *testing.T) {
	if text, _ := json.Marshal(digits); !slices.IsSorted([]byte(digits)) || strings.Trim(string(text), `"`) != digits || len(digits)%2 != 1 {
		t.Errorf("the digits are %s", text)
	}
}

// The pretrained network has not seen the last week of the recorded series.
func TestQuantilesAreExceededAsOftenAsTheySay(t *testing.T) {
	all, err := traces.Load()
	if err != nil {
		t.Fatal(err)
	}
	var above [numLevels]float64
	var first, second [units]float32
	minutes := 0.
	for _, trace := range all {
		examples, _ := NewLearner(NewHistory(trace.Start, trace.Values, ahead), nil).week(trace.End())
		for _, e := range examples {
			var out [numLevels]float32
			Pretrained().forward(e.Features[:], first[:], second[:], out[:])
			for i, q := range quantilesOf(&out) {
				if e.Actual > q {
					above[i]++
				}
			}
		}
		minutes += float64(len(examples))
	}
	for i, level := range nowcast.Levels() {
		if share, want := above[i]/minutes, 1-level; !(math.Abs(share-want) <= want/3+.002) {
			t.Errorf("%.4f of the minutes are above the quantile %g", share, level)
		}
	}
}

func TestEachProcessorMultipliesAlike(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	values := func(n int) []float32 {
		out := make([]float32, n)
		for i := range out {
			out[i] = float32(random.NormFloat64())
		}
		return out
	}
	for range 200 {
		columns, n, xStride, mStride := lanes*(1+random.IntN(14)), 1+random.IntN(80), random.IntN(4), 1+random.IntN(120)
		x, m, got := values((n-1)*xStride+1), values((n-1)*mStride+columns), values(columns+1)
		want := slices.Clone(got)
		for j := range columns {
			for i := range n {
				want[j] += x[i*xStride] * m[i*mStride+j]
			}
		}
		portable := slices.Clone(got)
		multiply(got[:columns], x, xStride, m, mStride, n)
		multiplyPortable(portable[:columns], x, xStride, m, mStride, n)
		if near := cmpopts.EquateApprox(0, 1e-4); !cmp.Equal(want, got, near) || !cmp.Equal(want, portable, near) {
			t.Fatalf("%d rows of %d columns give %v and %v, want %v", n, columns, got, portable, want)
		}
	}
}

func TestAGradientIsTheSameWithoutAVX(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 1))
	features, actual := make([]float32, BatchSize*NumFeatures), make([]float32, BatchSize)
	for i := range features {
		features[i] = float32(random.NormFloat64())
	}
	gradient := func() (out Weights) {
		if err := Backpropagation()(Pretrained()[:], features, actual, out[:]); err != nil {
			t.Fatal(err)
		}
		return out
	}
	got := gradient()
	defer func(was bool) { accelerated = was }(accelerated)
	accelerated = false
	if want := gradient(); !cmp.Equal(want[:], got[:], cmpopts.EquateApprox(0, 1e-6)) || want == (Weights{}) {
		t.Error("the two gradients differ, or are 0")
	}
}

func TestOnlyWholeWeightsAreRead(t *testing.T) {
	var w Weights
	if err := w.Decode(Pretrained().Encode()); err != nil || w != *Pretrained() {
		t.Errorf("the weights differ after they were written and read: %v", err)
	}
	if err := w.Decode(pretrainedFile[1:]); schemas.CodeOf(err) != schemas.CodeInvalidData {
		t.Errorf("weights that lack a byte give the error %v", err)
	}
}
