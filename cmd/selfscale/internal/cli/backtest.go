package cli

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/schemas"
)

// BacktestOptions are the flags of selfscale backtest.
type BacktestOptions struct {
	Data    string        // the file to read
	Step    time.Duration // of the series
	Season  int           // steps; 0 becomes a day
	Horizon int           // steps
	History time.Duration // 0 means all
	Origins int
	Outage  time.Duration // without measurements before a forecast
	After   time.Duration // between the end of the outage and the forecast
	Seed    uint64
	Format  string // TableOutput, CSVOutput or JSONOutput
	Plot    string // a folder for charts, or ""
	Export  string // a folder for the windows and forecasts, or ""
}

func newBacktest(run Func[BacktestOptions], console Console) *cobra.Command {
	var o BacktestOptions
	history, outage, after := "", "", ""
	cmd := &cobra.Command{
		Use:   "backtest",
		Short: "Measure the accuracy of the forecasting models on any time series",
		Long: `backtest measures how accurate each forecasting model is. It forecasts several test windows at the
end of each series, using only the history before each window. The neural network is trained once,
on the values before the oldest window of each series.

The data is CSV or Parquet with the columns series, time and value. Series may have gaps and
different lengths. Values within one step are averaged. You can also pass a usage file, as for
"selfscale run", which gives one CPU series and one memory series for each workload.

The row "final" is the forecast that floors are computed from. MASE, sMAPE and OWA are defined as
in the M4 competition, whose Naive2 is the row "naive2". relMAE is the error divided by the error
of repeating the previous day, as a geometric mean over the windows, so below 1 is better. The
columns from "sQL" on measure the quantiles. "refused" is the share of windows for which a model
gave no forecast. In those windows, the last known value is scored instead.

The last table divides the error of "final" by that of each other row, on the same windows. Its
confidence interval comes from resampling whole series 2,000 times, so it applies to other series
like these. If the interval includes 1, the difference may be chance.

--outage hides some hours or days of usage before each forecast, as a monitoring outage would.
--after is the time from the end of that outage to the forecast.

--export writes the windows and the forecasts, so that you can measure other programs on the same
windows. test/chronos and test/neuralprophet in the repository do that. The files are:

  windows.csv     window, series, part, time, value; part is "history" or "actual"
  forecasts.csv   window, model, time, median
  quantiles.csv   the same, with q0.1 to q0.975
  report.json     the results`,
		Example: `  selfscale backtest --data usage.csv
  selfscale backtest --data m4-hourly.csv --step 1h --season 24 --horizon 48 --history 0 --origins 1
  selfscale backtest --data usage.csv --outage 36h --after 2h
  selfscale backtest --data usage.parquet --history 14d --output json`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if o.Data == "" {
				return usagef(cmd, "--data must name a file, but is empty")
			}
			if err := schemas.ValidateStep(o.Step); err != nil {
				return usagef(cmd, "--%s", err)
			}
			if o.History, err = parseDays(history); err != nil || o.History < 0 {
				return usagef(cmd, "--history must be a duration such as 14d or 36h, or 0 for all, but is %q", history)
			}
			for _, f := range []struct {
				flag, text string
				value      *time.Duration
			}{{"outage", outage, &o.Outage}, {"after", after, &o.After}} {
				if *f.value, err = parseDays(f.text); err != nil || *f.value < 0 || *f.value%o.Step != 0 {
					return usagef(cmd, "--%s must be a number of whole steps of %s, such as 36h or 2d, but is %q", f.flag, o.Step, f.text)
				}
			}
			if o.History > 0 && o.Outage+o.After >= o.History {
				return usagef(cmd, "--outage and --after must be shorter than --history, %s, but are %s", history, o.Outage+o.After)
			}
			if o.Season == 0 {
				o.Season = schemas.StepsPerDay(o.Step)
			}
			for _, f := range []struct {
				flag            string
				value, min, max int
			}{{"season", o.Season, 2, 100_000}, {"horizon", o.Horizon, 1, 10_000}, {"origins", o.Origins, 1, 10_000}} {
				if f.value < f.min || f.value > f.max {
					return usagef(cmd, "--%s must be from %d to %d, but is %d", f.flag, f.min, f.max, f.value)
				}
			}
			switch o.Format {
			case TableOutput, CSVOutput, JSONOutput:
			default:
				return usagef(cmd, "--output must be table, csv or json, but is %q", o.Format)
			}
			return run(cmd.Context(), o, console)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&o.Data, "data", "", "file with the series, CSV or Parquet (required)")
	flags.DurationVar(&o.Step, "step", schemas.DefaultStep, "time between two values, 1m to 1h")
	flags.IntVar(&o.Season, "season", 0, "steps in a season; 0 for a day")
	flags.IntVar(&o.Horizon, "horizon", schemas.DefaultHorizon, "steps to forecast")
	flags.StringVar(&history, "history", "14d", "length of the history before a forecast, such as 14d; 0 for all")
	flags.IntVar(&o.Origins, "origins", 8, "maximum number of test windows in each series")
	flags.StringVar(&outage, "outage", "0", "time without measurements before each forecast, such as 36h")
	flags.StringVar(&after, "after", "0", "time from the end of the outage to the forecast, such as 2h")
	flags.Uint64Var(&o.Seed, "seed", 1, "random seed for training")
	flags.StringVarP(&o.Format, "output", "o", TableOutput, "output format: table, csv or json")
	flags.StringVar(&o.Export, "export", "", "folder to write the windows and all forecasts into, as CSV")
	flags.StringVar(&o.Plot, "plot", "", "folder to draw the newest window of each series into")
	return cmd
}

// parseDays reads a duration, in which d stands for a day.
func parseDays(s string) (time.Duration, error) {
	if n := len(s); n > 1 && s[n-1] == 'd' {
		d, err := time.ParseDuration(s[:n-1] + "h")
		return 24 * d, err
	}
	return time.ParseDuration(s)
}
