package forecast_test

import (
	"context"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"time"

	"github.com/self-scaling/self-scaling/forecast"
	"github.com/self-scaling/self-scaling/forecast/backtest"
	"github.com/self-scaling/self-scaling/forecast/calendar"
)

// requests returns the hourly requests of a made-up shop: 100 at midnight, 900 at noon,
// with 8 % of noise.
func requests(days int) []float64 {
	rng := rand.New(rand.NewPCG(1, 2))
	values := make([]float64, 24*days)
	for i := range values {
		values[i] = (500 - 400*math.Cos(2*math.Pi*float64(i)/24)) * (1 + .08*rng.NormFloat64())
	}
	return values
}

func Example() {
	shop := forecast.Series{Values: requests(14), Step: time.Hour}
	day, err := shop.Forecast(24)
	if err != nil {
		log.Fatal(err)
	}
	for hour := 0; hour < day.Steps(); hour += 6 {
		fmt.Printf("%02d:00 median %.0f, 90 %% quantile %.0f\n", hour, day.At(hour, .5), day.At(hour, .9))
	}
	// Output:
	// 00:00 median 102, 90 % quantile 119
	// 06:00 median 487, 90 % quantile 555
	// 12:00 median 896, 90 % quantile 980
	// 18:00 median 502, 90 % quantile 536
}

func ExampleSeries_calendar() {
	calendars, err := calendar.Load([]string{"testdata/sales.ics"}, []string{"Europe/Berlin"})
	if err != nil {
		log.Fatal(err)
	}
	shop := forecast.Series{Values: requests(18), Step: time.Hour, Start: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
	for hour := 17; hour < 20; hour++ {
		shop.Values[4*24+hour] *= 5 // the sale of 5 March, from 18 to 21 o'clock in Berlin
	}
	// The next one is two weeks later, on the day that is forecast.
	for _, c := range []forecast.Calendar{nil, calendars.Of("")} {
		shop.Calendar = c
		day, err := shop.Forecast(24)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("with a calendar: %-5t  at 18:30 %.0f requests, at 21:30 %.0f\n", c != nil, day.At(17, .5), day.At(20, .5))
	}
	// Output:
	// with a calendar: false  at 18:30 606 requests, at 21:30 306
	// with a calendar: true   at 18:30 3001 requests, at 21:30 305
}

func ExampleSeries_Backtest() {
	shop := forecast.Series{Values: requests(28), Step: time.Hour}
	report, err := shop.Backtest(context.Background(), 24, 10)
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range []string{backtest.NaiveName, backtest.SeasonalNaiveName, forecast.Name} {
		fmt.Printf("%s: %.1f times the error of seasonal naive\n", name, report.Total(name).RelMAE)
	}
	// Output:
	// naive: 7.1 times the error of seasonal naive
	// seasonal-naive: 1.0 times the error of seasonal naive
	// forecast: 0.7 times the error of seasonal naive
}
