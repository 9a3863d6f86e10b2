package forecast_test

import (
	"math"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/self-scaling/self-scaling/forecast"
	"github.com/self-scaling/self-scaling/forecast/backtest"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestErrorsNameTheRuleAndTheValue(t *testing.T) {
	calendars, err := calendar.Load(nil, []string{"Europe/Berlin"})
	if err != nil {
		t.Fatal(err)
	}
	good := requests(14)
	with := func(v float64) []float64 { return append(slices.Clone(good), v) }
	missing := slices.Repeat([]float64{math.NaN()}, 25)
	for _, tt := range []struct {
		name   string
		series forecast.Series
		steps  int
		code   schemas.Code
		want   string
	}{
		{"no step", forecast.Series{Values: good}, 24, schemas.CodeInvalidConfig, "step must be above 0s, but is 0s"},
		{"a negative season", forecast.Series{Values: good, Step: time.Hour, Season: -1}, 24, schemas.CodeInvalidConfig, "but is -1"},
		{"less than a season", forecast.Series{Values: good, Step: time.Hour, Season: math.MaxInt}, 24, schemas.CodeInvalidData, "steps of a season, but there are 336 values"},
		{"days without a season", forecast.Series{Values: good, Step: 24 * time.Hour}, 7, schemas.CodeInvalidConfig, "season must be given where a day is not a whole number of steps, at least 2, as with a step of 24h0m0s"},
		{"a step that does not divide a day", forecast.Series{Values: good, Step: 7 * time.Minute}, 7, schemas.CodeInvalidConfig, "as with a step of 7m0s"},
		{"no steps ahead", forecast.Series{Values: good, Step: time.Hour}, 0, schemas.CodeInvalidConfig, "steps ahead must be from 1 to 40320, but are 0"},
		{"a calendar and no start", forecast.Series{Values: good, Step: time.Hour, Calendar: calendars.Of("")}, 24, schemas.CodeInvalidConfig, "start must be given with a calendar"},
		{"a value below 0", forecast.Series{Values: with(-3), Step: time.Hour}, 24, schemas.CodeInvalidData, "but value 336 is -3"},
		{"an infinite value", forecast.Series{Values: with(math.Inf(1)), Step: time.Hour}, 24, schemas.CodeInvalidData, "but value 336 is +Inf"},
		{"no values", forecast.Series{Step: time.Hour}, 24, schemas.CodeInvalidData, "Insufficient data: nothing was ever measured"},
		{"less than a day", forecast.Series{Values: good[:23], Step: time.Hour}, 24, schemas.CodeInvalidData, "Insufficient data: series has been measured for 23h0m0s; 24h0m0s are needed"},
		{"nothing for more than a day", forecast.Series{Values: append(slices.Clone(good), missing...), Step: time.Hour}, 24, schemas.CodeInvalidData, "the newest sample of series is 25h0m0s old; at most 24h0m0s are allowed"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := tt.series.Forecast(tt.steps)
			if schemas.CodeOf(err) != tt.code || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error is %v (%s), want %q (%s)", err, schemas.CodeOf(err), tt.want, tt.code)
			}
		})
	}
	if _, err := (forecast.Series{Values: good[:30], Step: time.Hour}).Backtest(t.Context(), 24, 3); schemas.CodeOf(err) != schemas.CodeInvalidData || !strings.Contains(err.Error(), "30") {
		t.Errorf("backtest of 30 values: error is %v", err)
	}
}

// After an outage of the collection, a forecast is served at once, and its quantiles promise
// no more than they hold. It is made from made-up usage that no network has learned from.
func TestAnOutageLeavesAForecastThatKnowsItsError(t *testing.T) {
	const day, series = madeup.Day, 80
	for _, tt := range []struct {
		name          string
		outage, after int // steps
	}{{"two hours after 36", 144, 8}, {"eleven hours after 36", 144, 44}, {"two hours after ten days", 960, 8}, {"during an outage, after twelve hours", 48, 0}} {
		t.Run(tt.name, func(t *testing.T) {
			covered, n := 0, 0
			ours, naive := 0., 0.
			for seed := range uint64(series) {
				y := madeup.Usage(10_000+seed, 22)
				at := len(y) - day
				past := slices.Clone(y[:at])
				for i := at - tt.after - tt.outage; i < at-tt.after; i++ {
					past[i] = math.NaN()
				}
				f, err := forecast.Series{Values: past, Step: 15 * time.Minute}.Forecast(day)
				if err != nil {
					t.Fatal(err)
				}
				if want := (&schemas.Series{Step: 15 * time.Minute, Mean: past}).End(); !f.Origin.Equal(want) || f.Steps() != day {
					t.Fatalf("%d steps from %s on, want %d from %s on", f.Steps(), f.Origin, day, want)
				}
				unit := backtest.Scale(y[:at], day)
				before := backtest.Fill(past, day)
				for k, v := range y[at:] {
					ours += math.Abs(v-f.At(k, .5)) / unit
					naive += math.Abs(v-before[len(before)-day+k]) / unit
					if v <= f.At(k, .8) {
						covered++
					}
					n++
				}
			}
			if share := float64(covered) / float64(n); !(share > .74 && share < .88) {
				t.Errorf("the 80 %% quantile covers %.1f %%", 100*share)
			}
			if !(ours < .9*naive) {
				t.Errorf("the error is %.2f times that of seasonal naive, want less than 0.9", ours/naive)
			}
		})
	}
}

// TestAnyStepAndSeason forecasts waves of any length, with gaps.
func TestAnyStepAndSeason(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		step := rapid.SampledFrom([]time.Duration{time.Second, time.Minute, 7 * time.Minute, 15 * time.Minute, time.Hour, 6 * time.Hour, 24 * time.Hour, 7 * 24 * time.Hour}).Draw(t, "step")
		season := rapid.IntRange(1, 200).Draw(t, "season")
		n := rapid.IntRange(0, 20*season).Draw(t, "values")
		missing := rapid.SampledFrom([]float64{0, .1, .6}).Draw(t, "missing")
		steps := rapid.IntRange(1, 300).Draw(t, "steps ahead")
		wave := func(i int) float64 { return 1000 + 500*math.Sin(2*math.Pi*float64(i)/float64(season)) }
		rng := rand.New(rand.NewPCG(1, uint64(n)))
		values := make([]float64, n)
		for i := range values {
			values[i] = wave(i) + 5*rng.NormFloat64()
			if rng.Float64() < missing {
				values[i] = math.NaN()
			}
		}
		before := slices.Clone(values)
		f, err := forecast.Series{Values: values, Step: step, Season: season}.Forecast(steps)
		if !cmp.Equal(before, values, cmpopts.EquateNaNs()) {
			t.Fatal("the values were changed")
		}
		enough := n > 5*season && season > 4 && missing < .5
		if err != nil {
			if schemas.CodeOf(err) != schemas.CodeInvalidData || enough {
				t.Fatal(err)
			}
			return
		}
		if err := f.Validate(); err != nil || f.Steps() != steps {
			t.Fatalf("%d steps, want %d; %v", f.Steps(), steps, err)
		}
		for k := range steps {
			if got, want := f.At(k, .5), wave(n+k); enough && math.Abs(got-want) > 100 {
				t.Fatalf("median of step %d is %.0f, want about %.0f", k, got, want)
			}
		}
	})
}

// TestTheAccuracyIsAsDocumented measures the second halves of the series in package traces.
func TestTheAccuracyIsAsDocumented(t *testing.T) {
	all, err := traces.Load()
	if err != nil {
		t.Fatal(err)
	}
	const day, minutes = 96, 15
	var errors []float64 // relative to seasonal naive
	covered := 0.0
	for _, trace := range all {
		var values []float64
		for bucket := range slices.Chunk(trace.Values[:trace.Len()/minutes*minutes], minutes) {
			sum := 0.0
			for _, v := range bucket {
				sum += v
			}
			values = append(values, sum/minutes)
		}
		report, err := forecast.Series{Values: values, Step: minutes * time.Minute}.Backtest(t.Context(), day, len(values)/2/(day+day/9))
		if err != nil {
			t.Fatal(err)
		}
		m := report.Total(forecast.Name)
		errors = append(errors, m.RelMAE)
		covered += m.Cover90 / float64(len(all))
	}
	slices.Sort(errors)
	better, _ := slices.BinarySearch(errors, 1)
	if median := (errors[7] + errors[8]) / 2; better != 14 || math.Abs(median-.715) > .01 || math.Abs(covered-.86) > .01 {
		t.Errorf("better for %d of %d, %.3f in the median, the 90 %% quantile covers %.3f; want what the package comment says", better, len(errors), median, covered)
	}
}

// TestAProgramCompilesNoHeavyLibrary holds the promise of the package comment to whoever
// imports this package alone.
func TestAProgramCompilesNoHeavyLibrary(t *testing.T) {
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("the go command is not there to list packages")
	}
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "github.com/self-scaling/self-scaling/forecast").Output()
	if err != nil {
		t.Fatal(err)
	}
	deps := strings.Fields(string(out))
	if !slices.Contains(deps, "github.com/self-scaling/self-scaling/forecast/pretrained") {
		t.Fatalf("go list names %d packages without forecast/pretrained", len(deps))
	}
	for _, path := range deps {
		for _, heavy := range []string{"k8s.io/", "github.com/argoproj/", "github.com/apache/arrow/", "github.com/minio/", "gorgonia.org/", "gonum.org/", "net/http"} {
			if strings.HasPrefix(path+"/", heavy) {
				t.Errorf("the package needs %s", path)
			}
		}
	}
}
