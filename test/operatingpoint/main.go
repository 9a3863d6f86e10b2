// Command operatingpoint measures what the nightly choice of package tuning comes to, on
// recorded series. For each day, the choice is made from the days before it.
//
//	go run ./test/operatingpoint
//	go run ./test/operatingpoint -data FOLDER
//
// FOLDER has a file for each series, NAME.csv or NAME.csv.gz, with the columns ts (seconds since
// 1970) and value, and a line a minute. A minute without a value is not known. Without a folder,
// the series that the demonstration replays are measured.
package main

import (
	"compress/gzip"
	"encoding/csv"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/forecast/traces"
	"github.com/self-scaling/self-scaling/schemas"
)

const day = 24 * time.Hour

func main() {
	data := flag.String("data", "", "`folder` with series of one's own")
	days := flag.Int("days", 8, "the last days that are replayed")
	skip := flag.Int("skip", 0, "days at the end that are left out")
	prices := flag.String("prices", "10,30,100", "prices of a bad minute")
	each := flag.Bool("each", false, "show each component, too")
	live := flag.Bool("live", true, "with live floors")
	budget := flag.Float64("budget", 100*schemas.DefaultBudget, "the budget, in percent")
	flag.Parse()
	if err := run(os.Stdout, *data, *days, *skip, *prices, *each, *live, *budget/100); err != nil {
		fmt.Fprintln(os.Stderr, "operatingpoint:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, data string, days, skip int, prices string, each, live bool, budget float64) error {
	var among []tuning.Price
	for _, s := range strings.Split(prices, ",") {
		price, err := strconv.ParseFloat(s, 64)
		if err != nil {
			return fmt.Errorf("-prices must be numbers, but has %q", s)
		}
		among = append(among, tuning.Price(price))
	}
	series, err := load(data)
	if err != nil {
		return err
	}
	ours, rivals := make([][]result, len(series)), make([][]replay.Totals, len(series))
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range series {
		group.Go(func() (err error) {
			past := component(&series[i], skip)
			past.Live, past.Budget = live, budget
			if ours[i], err = walk(past, days, among); err == nil {
				w := savings.Workload{Workload: past.Workload}
				rivals[i], err = savings.Tuned(&w, past.End.Add(-time.Duration(days)*day), past.End, rivalPrices...)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", series[i].Name, err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return write(out, among, series, ours, rivals, each)
}

// rivalPrices are the prices at which autoscalers are tuned that have no forecast.
var rivalPrices = []tuning.Price{5, 10, 20, 30, 45, 70, 100, 150, 250, 500}

// result is what the days of a component come to: with its autoscaler alone, with a floor, and
// with the other settings of the autoscaler that are advised.
type result struct {
	alone, floor, best replay.Totals
}

func (r *result) add(o *result) {
	r.alone.Add(o.alone)
	r.floor.Add(o.floor)
	r.best.Add(o.best)
}

// walk returns the result at each price.
func walk(past *tuning.Past, days int, prices []tuning.Price) ([]result, error) {
	review := past.Review(past.End.Add(-time.Duration(days) * day))
	out := make([]result, len(prices))
	for i, price := range prices {
		walked, err := review.Walk(price)
		if err != nil {
			return nil, err
		}
		for k := range walked {
			out[i].add(&result{walked[k].Alone, walked[k].Floor, walked[k].Best})
		}
	}
	return out, nil
}

// calm is the number of minutes with too few pods up to which a component needs no floor.
const calm = 5

func write(out io.Writer, prices []tuning.Price, series []traces.Trace, ours [][]result, rivals [][]replay.Totals, each bool) error {
	tuned := make([]replay.Totals, len(rivalPrices))
	for k := range rivals {
		for i := range tuned {
			tuned[i].Add(rivals[k][i])
		}
	}
	var summary strings.Builder
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "price\tseries\tminutes short\twith a floor\tcost\thot\tas advised\tcost\thot\tno forecast\tworst\tcalm ones pay\t")
	for i, price := range prices {
		var sum, quiet result
		var weekly, costs []float64
		worst := math.MinInt
		for k := range ours {
			r := &ours[k][i]
			sum.add(r)
			worst = max(worst, longer(r))
			weekly, costs = append(weekly, float64(longer(r))*7*24*60/float64(r.alone.Minutes)), append(costs, cost(&r.best, &r.alone))
			if r.alone.UnderProvisionedMinutes <= calm {
				quiet.add(r)
			}
			if each {
				line(w, price, series[k].Name, r, "", longer(r), "")
			}
		}
		line(w, price, "all", &sum, fmt.Sprintf("%.0f %%", without(tuned, &sum.alone, cost(&sum.best, &sum.alone))), worst, fmt.Sprintf("%+.1f %%", cost(&quiet.floor, &quiet.alone)-100))
		fmt.Fprintf(&summary, "At the price %g, the median component has %+.1f bad minutes a week for %+.1f %% of the cost as advised, and the worst one %+.1f bad minutes. Pod starts are %.0f %%.\n",
			float64(price), median(weekly), median(costs)-100, slices.Max(weekly), percent(float64(sum.best.Starts), float64(sum.alone.Starts)))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprint(out, "\n", summary.String(), `
Bad minutes and cost (replica-hours) are in percent of the autoscaler alone. Hot is the share of minutes
in which pods use more than 90 % of their request. "No forecast" has the minutes that an autoscaler leaves at the same
cost if its target and stabilization are chosen for each day by such a price, but without floors. "Worst" has the
minutes that a component is short for longer than with its autoscaler alone.
`)
	return err
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func longer(r *result) int {
	return r.best.UnderProvisionedMinutes - r.alone.UnderProvisionedMinutes
}

func line(w io.Writer, price tuning.Price, name string, r *result, rival string, worst int, quiet string) {
	hot := func(t *replay.Totals) float64 { return 100 * float64(t.HotMinutes) / float64(t.Minutes) }
	fmt.Fprintf(w, "%g\t%s\t%d\t%.1f %%\t%.1f %%\t%.1f %%\t%.1f %%\t%.1f %%\t%.1f %%\t%s\t%+d\t%s\t\n", float64(price), name, r.alone.UnderProvisionedMinutes,
		short(&r.floor, &r.alone), cost(&r.floor, &r.alone), hot(&r.floor), short(&r.best, &r.alone), cost(&r.best, &r.alone), hot(&r.best), rival, worst, quiet)
}

func short(t, alone *replay.Totals) float64 {
	return percent(float64(t.UnderProvisionedMinutes), float64(alone.UnderProvisionedMinutes))
}

func cost(t, alone *replay.Totals) float64 { return percent(t.ReplicaMinutes, alone.ReplicaMinutes) }

func percent(v, of float64) float64 {
	if of == 0 {
		return 100
	}
	return 100 * v / of
}

// without returns the minutes that tuned autoscalers leave at a cost, both in percent.
func without(tuned []replay.Totals, alone *replay.Totals, at float64) float64 {
	for i := range tuned {
		c, s := cost(&tuned[i], alone), short(&tuned[i], alone)
		if c < at && i < len(tuned)-1 {
			continue
		}
		if i == 0 || c < at {
			return s
		}
		cheaper := &tuned[i-1]
		from, left := cost(cheaper, alone), short(cheaper, alone)
		return left + (s-left)*(at-from)/(c-from)
	}
	return math.NaN()
}

// component returns a component whose pods each serve a seventh of the median demand, so that it
// has about ten pods. The maximum number of pods serves nearly all minutes at the target.
func component(t *traces.Trace, skip int) *tuning.Past {
	const most, target = 50, .7
	end := t.End().Truncate(day).Add(-time.Duration(skip) * day)
	values := t.Values[:int(end.Sub(t.Start)/time.Minute)]
	sorted := slices.Sorted(slices.Values(slices.DeleteFunc(slices.Clone(values), math.IsNaN)))
	quantile := func(q float64) float64 { return sorted[int(q*float64(len(sorted)-1))] }
	const request = .25
	scale := request / max(quantile(.5)/7, quantile(.999)/(most*target))
	scaled := make([]float64, len(values))
	for i, v := range values {
		scaled[i] = v * scale
	}
	return &tuning.Past{
		Workload: replay.Workload{
			Demand:      map[schemas.Resource]replay.Trace{schemas.CPU: {Start: t.Start, Values: scaled}},
			Requests:    schemas.Requests{schemas.CPU: request},
			Utilization: map[schemas.Resource]float64{schemas.CPU: target},
			MinReplicas: 2, MaxReplicas: most, StartUp: 2 * time.Minute,
		},
		Series: map[schemas.Resource]*schemas.Series{schemas.CPU: schemas.SeriesOfMinutes(t.Start, scaled)},
		End:    end, ForecastEvery: schemas.DefaultStep, PeakUtilization: 1, Weights: pretrained.Weights(),
	}
}

// load reads the series of a folder, or those that the program has.
func load(folder string) ([]traces.Trace, error) {
	if folder == "" {
		return traces.Load()
	}
	files, err := filepath.Glob(filepath.Join(folder, "*.csv*"))
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s must have files named *.csv or *.csv.gz, but has none", folder)
	}
	out := make([]traces.Trace, len(files))
	for i, name := range files {
		if out[i], err = read(name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return out, nil
}

func read(name string) (traces.Trace, error) {
	t := traces.Trace{Name: strings.TrimSuffix(strings.TrimSuffix(filepath.Base(name), ".gz"), ".csv")}
	f, err := os.Open(name)
	if err != nil {
		return t, err
	}
	defer f.Close()
	var from io.Reader = f
	if strings.HasSuffix(name, ".gz") {
		if from, err = gzip.NewReader(f); err != nil {
			return t, err
		}
	}
	rows, err := csv.NewReader(from).ReadAll()
	if err != nil {
		return t, err
	}
	for i, row := range rows {
		if i == 0 {
			continue // the names of the columns
		}
		seconds, err := strconv.ParseInt(row[0], 10, 64)
		if err != nil {
			return t, fmt.Errorf("line %d: %w", i+1, err)
		}
		value := math.NaN()
		if row[1] != "" {
			if value, err = strconv.ParseFloat(row[1], 64); err != nil {
				return t, fmt.Errorf("line %d: %w", i+1, err)
			}
		}
		at := time.Unix(seconds, 0).UTC().Truncate(time.Minute)
		if len(t.Values) == 0 {
			t.Start = at
		}
		minute := int(at.Sub(t.Start) / time.Minute)
		for len(t.Values) < minute {
			t.Values = append(t.Values, math.NaN())
		}
		if minute == len(t.Values) { // of several values for a minute, the first counts
			t.Values = append(t.Values, value)
		}
	}
	if len(t.Values) < 8*24*60 {
		return t, fmt.Errorf("must have eight days of minutes, but has %d minutes", len(t.Values))
	}
	return t, nil
}
