package cli

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
	"github.com/self-scaling/self-scaling/schemas"
)

// Query selects data of an installation or of a store, and the form of the output.
type Query struct {
	// Store is the folder or URL of a store, or "" for an installation.
	Store string
	// ServerOptions select the installation, and the form: TableOutput, CSVOutput,
	// JSONOutput or YAMLOutput.
	ServerOptions
	// Component is the requested component; nil means all.
	Component *schemas.ComponentID
	Resource  schemas.Resource
	// Plot is the .png or .svg file of a chart, or "". With a chart, Output may be "": then
	// nothing else is printed.
	Plot string
}

// The forms of a [Query]'s answer.
const (
	TableOutput = "table"
	WideOutput  = "wide" // the table with all columns, however wide
	CSVOutput   = terminal.CSVOutput
	JSONOutput  = terminal.JSONOutput
)

// ForecastOptions are the flags of selfscale forecast.
type ForecastOptions struct {
	Query
	// Levels are the quantiles to show.
	Levels []float64
}

// HistoryOptions are the flags of selfscale history.
type HistoryOptions struct {
	Query
	// From and To limit the period. A zero time means no limit.
	From, To time.Time
	// Since is the length of the period before the newest data, or 0.
	Since time.Duration
}

// register adds the flags that both queries have.
func (q *Query) register(cmd *cobra.Command, resource, namespace *string, do *Commands) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&q.Store, "store", "", "folder or URL of a store to read directly, instead of asking an installation")
	flags.StringVar(resource, "resource", string(schemas.CPU), "metric to show: cpu, memory, or custom for another metric that the autoscaler scales on")
	registerNamespace(cmd, namespace)
	registerOutput(cmd, &q.Output, queryForms)
	q.registerServer(cmd, do)
	complete(cmd, "resource", string(schemas.CPU), string(schemas.Memory), string(schemas.Custom))
	completeNames(cmd, do, Components, &q.ServerOptions)
	flags.StringVar(&q.Plot, "plot", "", "draw one workload's chart into this .png or .svg file")
}

// queryForms are the forms of a [Query]'s answer.
var queryForms = []string{TableOutput, WideOutput, CSVOutput, JSONOutput, YAMLOutput}

// check checks the flags and the argument.
func (q *Query) check(cmd *cobra.Command, resource, namespace string, args []string) (err error) {
	if q.Component, err = oneComponent(cmd, args, namespace, false); err != nil {
		return err
	}
	if q.Store != "" {
		if err := alone(cmd); err != nil {
			return err
		}
	} else if err := q.checkServer(cmd); err != nil {
		return err
	}
	switch q.Resource = schemas.Resource(resource); q.Resource {
	case schemas.CPU, schemas.Memory, schemas.Custom:
	default:
		return usagef(cmd, "--resource must be cpu, memory or custom, but is %q", resource)
	}
	if err := checkOutput(cmd, q.Output, queryForms); err != nil {
		return err
	}
	if q.Plot == "" {
		return nil
	}
	if ext := strings.ToLower(filepath.Ext(q.Plot)); ext != ".png" && ext != ".svg" {
		return usagef(cmd, "--plot must name a file that ends in .png or .svg, but is %q", q.Plot)
	}
	if q.Component == nil {
		return usagef(cmd, "--plot draws one workload, but none is named")
	}
	if !cmd.Flags().Changed("output") {
		q.Output = ""
	}
	return nil
}

// alone returns an error if --store is given together with a flag that selects an
// installation.
func alone(cmd *cobra.Command) error {
	for _, f := range serverFlags {
		if cmd.Flags().Changed(f) {
			return usagef(cmd, "--store and --%s must not be given together: a store is looked into without asking anybody", f)
		}
	}
	return nil
}

func newForecast(do *Commands, console Console) *cobra.Command {
	var o ForecastOptions
	var resource, namespace string
	cmd := &cobra.Command{
		Use:   "forecast [" + componentArgument + "]",
		Short: "Show the latest forecasts",
		Long: `forecast prints or draws the latest forecast for the next day, in steps of 15 minutes. A forecast
is a range, given as quantiles: usage is expected to stay below the 0.9 quantile nine times in ten.
REPLICAS is the number of pods that the forecast needs, before any limit is applied. It covers
both the mean usage of a step and PEAK, its highest usage, which is forecast for the first hours.
If you name no workload, the command lists each one with its highest usage and REPLICAS of the
next day, and with PLANNED, the highest floor that is planned until the next run.

` + aboutNames,
		Example: `  selfscale forecast
  selfscale forecast cart --namespace prod
  selfscale forecast shop/cart --store result/store --quantile 50,90
  selfscale forecast shop/cart --store result/store --plot cart.svg`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.check(cmd, resource, namespace, args); err != nil {
				return err
			}
			for i, l := range o.Levels {
				if l > 1 {
					o.Levels[i] = l / 100
				}
				if !(o.Levels[i] > 0 && o.Levels[i] < 1) {
					return usagef(cmd, "--quantile must be a percentage such as 90, or a share such as 0.9, but is %v", l)
				}
			}
			return do.Forecast(cmd.Context(), o, console)
		},
	}
	o.register(cmd, &resource, &namespace, do)
	cmd.Flags().Float64SliceVar(&o.Levels, "quantile", []float64{0.1, 0.5, 0.8, 0.9}, "quantiles to show, in percent or as shares")
	return cmd
}

func newHistory(do *Commands, console Console) *cobra.Command {
	var o HistoryOptions
	var resource, namespace, from, to, since string
	cmd := &cobra.Command{
		Use:   "history [" + componentArgument + "]",
		Short: "Show the measured usage",
		Long: `history prints or draws the measured usage: the mean and the highest reading of every 15 minutes.
FLOOR is the minReplicas that the autoscaler had in them or, in mode Shadow, would have had.
Periods without measurements are left out. With -o csv, it writes a file that report, replay and
run can read. If you name no workload, the command lists each one with the period that its history
covers, and how much of that period was measured.

` + aboutNames,
		Example: `  selfscale history
  selfscale history cart --since 24h
  selfscale history prod/shop/cart --from 2026-01-31T00:00:00Z --to 2026-02-07T00:00:00Z
  selfscale history shop/cart --store result/store --from 2026-01-31T00:00:00Z -o csv
  selfscale history shop/cart --store result/store --resource memory --plot cart.png`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := o.check(cmd, resource, namespace, args); err != nil {
				return err
			}
			if o.From, err = parseTime(cmd, "from", from); err != nil {
				return err
			}
			if o.To, err = parseTime(cmd, "to", to); err != nil {
				return err
			}
			if o.Since, err = parseSince(cmd, since); err != nil {
				return err
			}
			if since != "" && (from != "" || to != "") {
				return usagef(cmd, "--since must not be given together with --from or --to")
			}
			if from != "" && to != "" && !o.From.Before(o.To) {
				return usagef(cmd, "--from must be before --to (%s), but is %s", to, from)
			}
			return do.History(cmd.Context(), o, console)
		},
	}
	o.register(cmd, &resource, &namespace, do)
	registerSince(cmd, &since)
	cmd.Flags().StringVar(&from, "from", "", "start of the period, such as 2026-01-31T06:00:00Z (default: the oldest sample of a store, or a day before --to)")
	cmd.Flags().StringVar(&to, "to", "", "end of the period, in the same format (default: the newest sample)")
	return cmd
}

// registerSince adds the flag for the newest part of what there is.
func registerSince(cmd *cobra.Command, since *string) {
	cmd.Flags().StringVar(since, "since", "", "show only the last `duration`, such as 90m, 24h or 7d")
	complete(cmd, "since", "1h", "6h", "24h", "7d", "30d")
}

// parseSince reads the value of --since; "" gives 0.
func parseSince(cmd *cobra.Command, since string) (time.Duration, error) {
	if since == "" {
		return 0, nil
	}
	d, err := parseDays(since)
	if err != nil || d <= 0 {
		return 0, usagef(cmd, "--since must be a duration such as 90m, 24h or 7d, but is %q", since)
	}
	return d, nil
}
