package cli

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// RunOptions are the flags of selfscale run.
type RunOptions struct {
	History string // the file to read
	File    history.Options
	Out     string // the folder to write
	Profile string // a profile's name or file
	// Policy is the policy of all components.
	Policy schemas.Policy
	// Calendars and Zones are the calendars and time zones of services, in the form of
	// package forecast/calendar.
	Calendars, Zones []string
	// Triggers and Load describe the column load, as in [UsageOptions].
	Triggers schemas.Triggers
	Load     schemas.Settings
	// HPA is a file with the user's autoscalers, or "".
	HPA    string
	Output string // TableOutput, CSVOutput or JSONOutput
	// Now is the time of the decision. The default is the end of the history.
	Now time.Time
}

// runForms are the forms of the plan.
var runForms = []string{TableOutput, CSVOutput, JSONOutput}

func newRun(run Func[RunOptions], console Console) *cobra.Command {
	o := RunOptions{Policy: schemas.DefaultPolicy()}
	o.Policy.Mode = schemas.Auto               // this command writes to no cluster
	o.Policy.MaxReplicas = schemas.MaxReplicas // the bound of the user's autoscaler is not known
	settings := o.Policy.Settings()
	now := ""
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Turn a usage file into forecasts and a plan of floors for the next day",
		Long: `run reads the usage of your workloads from a file, trains on it, and writes forecasts and a plan.
The plan, in plan.csv, has each workload's floor (minReplicas) for the next 24 hours. The command
needs no cluster, and changes none.

With --hpa, the plan uses the bounds and targets of your HPAs and ScaledObjects, and includes a
command that patches the HPA for each change of a floor. Run each command at its time and not
before, because a floor is right only for its own hours. The last command restores your own
minReplicas. An installation does all of this for you, with fresher forecasts.

` + fileHelp + `

A workload with too little history or no resource requests gets no floor, and the output says why.

--calendar lists holidays and events. They are left out of training, and are forecast from their
earlier occurrences instead. A holiday that has not occurred before is forecast like a weekend day.
An event counts as a holiday if the path begins with "holidays:", or if its category or the name of
its calendar says so. Set --time-zone to your users' time zone, so that a peak at 09:00 is still
expected at 09:00 after a change to or from daylight saving time.

If the file is invalid, the command names the row, writes nothing, and exits with code 65.`,
		Example: `  selfscale run --history usage.csv --out result

  # use the bounds and targets of your own HPAs, and get patches for them
  kubectl get hpa -A -o yaml > hpa.yaml
  selfscale run --history usage.csv --out result --hpa hpa.yaml

  # give bounds and targets as in 'kubectl autoscale'
  selfscale run --history usage.parquet --out result --min 2 --max 40 --cpu-percent 60

  # leave holidays and sales out of training, and use Madrid's local time
  selfscale run --history usage.csv --out result --time-zone Europe/Madrid \
    --calendar holidays:spain.ics --calendar shop=sales.ics

  # compute floors with the formula of the original aerOS self-scaling
  selfscale run --history usage.csv --out result --profile classic`,
		Args: noArgs,
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&o.History, "history", "", "file with the usage (required)")
	registerFile(flags, &o.File)
	flags.StringVar(&o.Out, "out", "", "folder to write; an earlier result in it is replaced (required)")
	flags.StringVar(&o.HPA, "hpa", "", "`file` with your HPAs and ScaledObjects, in YAML or JSON")
	registerOutput(cmd, &o.Output, runForms)
	registerSettings(flags, &settings, runFlag)
	flags.Lookup("memory-percent").DefValue = "0" // without it, memory plays no part
	checkLoad := registerLoad(cmd, &o.Triggers, &o.Load, "loadPerPod", "metricKind")
	flags.StringVar(&o.Profile, "profile", "default", "set of plugins that computes the floors: default, classic or a YAML file")
	registerCalendars(flags, &o.Calendars, &o.Zones)
	flags.StringVar(&now, "now", "", "time at which the plan starts, such as 2026-01-31T06:00:00Z (default: the end of the history)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		for _, required := range []struct{ flag, value, what string }{{"history", o.History, "file"}, {"out", o.Out, "folder"}, {"profile", o.Profile, "profile"}} {
			if required.value == "" {
				return usagef(cmd, "--%s must name a %s, but is empty", required.flag, required.what)
			}
		}
		if err := checkOutput(cmd, o.Output, runForms); err != nil {
			return err
		}
		if err := cmp.Or(checkSettings(cmd, &settings, runFlag), checkLoad()); err != nil {
			return err
		}
		o.Zones = withFileZone(o.Zones, o.File.Zone)
		settings.Overlay(&o.Policy)
		if o.Policy.MaxReplicas < o.Policy.MinReplicas {
			return usagef(cmd, "--max must be from --min (%d) to %d, but is %d", o.Policy.MinReplicas, schemas.MaxReplicas, o.Policy.MaxReplicas)
		}
		var err error
		if o.Now, err = parseTime(cmd, "now", now); err != nil {
			return err
		}
		return run(cmd.Context(), o, console)
	}
	return cmd
}

// runFlag returns the flag of selfscale run for a setting, or "".
func runFlag(s schemas.Setting) string { return s.Tag.Get("flag") }

// registerSettings adds the flags of the table of settings, by their names. Their defaults are
// the values of s, which holds the values of the flags later.
func registerSettings(flags *pflag.FlagSet, s *schemas.Settings, flag func(schemas.Setting) string) {
	for i, setting := range schemas.AllSettings() {
		name := flag(setting)
		if name == "" {
			continue
		}
		usage := strings.TrimSuffix(setting.Doc, ".")
		if setting.Tag.Get("enum") == "" { // else, the next sentences explain the values
			usage, _, _ = strings.Cut(usage, ". ")
		}
		usage = strings.NewReplacer("Whether ", "whether ", "Who ", "who ", "How ", "how ").Replace(strings.TrimPrefix(usage, "The "))
		switch value := reflect.ValueOf(s).Elem().Field(i).Interface().(type) {
		case *int32:
			flags.Int32Var(value, name, *value, usage)
		case *schemas.Duration:
			flags.DurationVar((*time.Duration)(value), name, time.Duration(*value), usage)
		case *string:
			flags.StringVar(value, name, *value, usage)
		case *bool:
			flags.BoolVar(value, name, *value, usage)
		}
	}
}

// checkSettings returns an error for the first flag that breaks the rule of its setting.
// It sets the settings without a given flag to nil, so that they stay as they are.
func checkSettings(cmd *cobra.Command, s *schemas.Settings, flag func(schemas.Setting) string) error {
	for i, setting := range schemas.AllSettings() {
		if !cmd.Flags().Changed(flag(setting)) {
			reflect.ValueOf(s).Elem().Field(i).SetZero()
		}
	}
	return refused(cmd, s, flag)
}

// registerCalendars adds the flags for calendars and time zones, in the form of package
// forecast/calendar.
func registerCalendars(flags *pflag.FlagSet, calendars, zones *[]string) {
	flags.StringArrayVar(calendars, "calendar", nil, "iCalendar `file` with holidays or events, or a folder of such files, as [GROUP=][holidays:|events:]PATH; can be repeated")
	flags.StringArrayVar(zones, "time-zone", nil, "time `zone` of your users, as [GROUP=]ZONE; can be repeated; --file-time-zone replaces the default (default UTC)")
}

// withFileZone adds the time zone of a file, which may be nil, to those of --timezone if they have none
// for all services. People who export local times mostly have their users there.
func withFileZone(zones []string, file *time.Location) []string {
	if file == nil || !strings.Contains(file.String(), "/") || slices.ContainsFunc(zones, func(z string) bool { return !strings.Contains(z, "=") }) {
		return zones
	}
	return append(zones, file.String())
}

// parseTime reads the value of a flag; "" gives the zero time.
func parseTime(cmd *cobra.Command, flag, value string) (time.Time, error) {
	if value == "" {
		return time.Time{}, nil
	}
	t, err := time.Parse(time.RFC3339, value)
	if err != nil {
		return time.Time{}, usagef(cmd, "--%s must be a time such as 2026-01-31T06:00:00Z, but is %q", flag, value)
	}
	return t.UTC(), nil
}
