package backtest

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"math"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/forecast/backtest"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// The files of an export.
const (
	// windowsFile has the columns window, series, part, time and value. Part is
	// "history" for the input of a forecaster and "actual" for the usage that it
	// must forecast. A missing value is empty.
	windowsFile = "windows.csv"
	// forecastsFile has the columns window, model, time and median, with the
	// forecasts of each model in the report. A model without a forecast has no
	// lines.
	forecastsFile = "forecasts.csv"
	// quantilesFile has the same lines, with a column for each level in place of
	// the median: q0.1 to q0.975.
	quantilesFile = "quantiles.csv"
	// reportFile is the report as --format json prints it, with the flags that
	// another program needs.
	reportFile = "report.json"
)

// exported is the content of [reportFile].
type exported struct {
	StepSeconds int              `json:"stepSeconds"`
	Season      int              `json:"season"`
	Horizon     int              `json:"horizon"`
	Report      *backtest.Report `json:"report"`
}

// export writes the measured windows and every model's forecasts, so that other
// programs can be measured on the same windows. The numbers of the windows
// begin at 1, in the order of their series.
func export(ctx context.Context, dir string, named []history.Series, windows []backtest.Window, models []backtest.Model, report *backtest.Report, step time.Duration) error {
	out, err := output.Open(dir)
	if err != nil {
		return err
	}
	defer out.Discard()
	o := report.Options
	err = writeTable(out, windowsFile, []string{"window", "series", "part", "time", "value"}, func(row func(...string)) {
		for i, w := range windows {
			s := named[w.Series]
			past, actual := o.Past(s.Series, w), s.Slice(w.At, w.At+o.Horizon)
			for _, p := range []struct {
				name string
				*schemas.Series
			}{{"history", &past}, {"actual", &actual}} {
				for k, v := range p.Mean {
					row(strconv.Itoa(i+1), output.Cell(s.Name), p.name, p.Time(k).Format(time.RFC3339), number(v))
				}
			}
		}
	})
	if err != nil {
		return err
	}
	made, err := forecastAll(ctx, named, windows, models, o)
	if err != nil {
		return err
	}
	write := func(name string, columns []string, levels []float64) error {
		return writeTable(out, name, append([]string{"window", "model", "time"}, columns...), func(row func(...string)) {
			for i := range windows {
				for k, f := range made[i] {
					for step := 0; f != nil && step < min(o.Horizon, f.Steps()); step++ {
						cells := []string{strconv.Itoa(i + 1), models[k].Name(), f.Time(step).Format(time.RFC3339)}
						for _, level := range levels {
							cells = append(cells, number(f.At(step, level)))
						}
						row(cells...)
					}
				}
			}
		})
	}
	if err := write(forecastsFile, []string{"median"}, []float64{.5}); err != nil {
		return err
	}
	var columns []string
	for _, level := range schemas.DefaultLevels() {
		columns = append(columns, "q"+number(level))
	}
	if err := write(quantilesFile, columns, schemas.DefaultLevels()); err != nil {
		return err
	}
	data, err := json.MarshalIndent(exported{int(step / time.Second), o.Season, o.Horizon, report}, "", "  ")
	if err != nil {
		return err
	}
	if err := out.WriteFile(reportFile, append(data, '\n')); err != nil {
		return err
	}
	return out.Commit()
}

// forecastAll returns the forecasts of all models, by window. A missing one is nil.
func forecastAll(ctx context.Context, named []history.Series, windows []backtest.Window, models []backtest.Model, o backtest.Options) ([][]*schemas.Forecast, error) {
	made := make([][]*schemas.Forecast, len(windows))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i, w := range windows {
		g.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			s := named[w.Series]
			past := o.Past(s.Series, w)
			steps := min(o.Horizon, s.Len()-w.At)
			made[i] = make([]*schemas.Forecast, len(models))
			for k, m := range models {
				f, ok := m.Forecast(&past, steps)
				if !ok || f == nil || f.Validate() != nil || f.Steps() < steps {
					continue
				}
				made[i][k] = f
			}
			return nil
		})
	}
	return made, g.Wait()
}

// writeTable writes a CSV file line by line.
func writeTable(out *output.Dir, name string, header []string, rows func(row func(...string))) error {
	file, err := out.Create(name)
	if err != nil {
		return err
	}
	w := csv.NewWriter(file)
	_ = w.Write(header) // Error returns the error below
	rows(func(cells ...string) { _ = w.Write(cells) })
	w.Flush()
	if err := w.Error(); err != nil {
		return err
	}
	return file.Close()
}

// number formats a value without a loss. A missing value is empty.
func number(v float64) string {
	if math.IsNaN(v) {
		return ""
	}
	return strconv.FormatFloat(v, 'g', -1, 64)
}
