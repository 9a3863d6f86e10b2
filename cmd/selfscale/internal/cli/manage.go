package cli

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/schemas"
)

// ManageOptions are the flags of selfscale manage.
type ManageOptions struct {
	ServerOptions
	// Service is the name of a service, in Namespace if that is not "". If it is "", the
	// settings are those of Component.
	Namespace string
	Service   string
	Component *schemas.ComponentID
	// All means every service, and Selector the components whose labels match it. Both are limited by Namespace.
	All      bool
	Selector string
	// DryRun only shows what would be changed.
	DryRun bool
	// Settings are the settings to change, and Reset the names of those to remove.
	Settings schemas.Settings
	Reset    []string
	// Announce is an announced floor to add, and Withdraw the name of one to remove.
	Announce *schemas.Announced
	Withdraw string
	// Ignore is an ignored period to add, and Unignore the name of one to remove.
	Ignore   *schemas.IgnoredPeriod
	Unignore string
}

func newManage(do *Commands, console Console) *cobra.Command {
	var o ManageOptions
	var mode string
	var reset []string
	var announced schemas.Announced
	var ignored schemas.IgnoredPeriod
	settings := emptySettings()
	cmd := &cobra.Command{
		Use:   "manage [namespace/]group[/workload]",
		Short: "Switch workloads on or off, and change their settings",
		Long: `manage changes the ScalingPolicy of a group of workloads, or the settings of
one workload in it. Settings that you do not name stay as they are. The mode decides
whether self-scaling sets the floor, which is the minReplicas of the workload's autoscaler:

  Off     compute no floors, and restore the autoscaler's original settings
  Shadow  compute and show floors, but leave the autoscaler alone (the default)
  Auto    compute floors, and write them to the autoscaler

Name what to change as GROUP, GROUP/WORKLOAD, NAMESPACE/WORKLOAD or
NAMESPACE/GROUP/WORKLOAD. Instead of a name, use --all for every group, or --selector to
choose workloads by their own or their autoscaler's labels. If only some workloads of a group
match, only those are changed. What you set with manage takes precedence over the Helm value
"defaults", until you remove it with --reset.

--max, --cpu-percent and --memory-percent are only used to compute the floor. They do not change
the maxReplicas or the targets of your own HPA.

--announce schedules a floor for a time when you expect more load than usual. The pods are Ready
at --start. Without --date or --day, the floor applies every day.

--ignore marks a period that self-scaling must not learn from, such as an incident or a load test.
It needs --from and --to.`,
		Example: `  selfscale manage shop --namespace prod --mode Auto
  selfscale manage prod/shop/cart --min 2 --max 40 --protection strict
  selfscale manage prod/shop/cart --tuning apply
  selfscale manage shop --reset min,max
  selfscale manage --selector tier=web --mode Auto --dry-run
  selfscale manage --all --namespace prod --reset mode
  selfscale manage shop --announce "Black Friday" --date 2026-11-27 --time-zone Europe/Madrid --times 3
  selfscale manage shop --announce Match --day Friday --start 18:00 --end 23:00 --replicas 20
  selfscale manage shop --withdraw Match
  selfscale manage shop --ignore "load test" --from 2026-03-17T10:00:00Z --to 2026-03-17T13:00:00Z`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := o.choose(cmd, args); err != nil {
				return err
			}
			if err := o.check(cmd); err != nil {
				return err
			}
			o.Settings = settings
			if err := checkSettings(cmd, &o.Settings, policyFlag); err != nil {
				return err
			}
			if mode != "" {
				m, err := parseMode(cmd, mode)
				if err != nil {
					return err
				}
				o.Settings.Mode = &m
			}
			if o.Reset, err = parseReset(cmd, reset); err != nil {
				return err
			}
			if announced.Name != "" {
				if err := (schemas.Announcements{announced}).Validate(); err != nil {
					return usagef(cmd, "%s", err)
				}
				o.Announce = &announced
			} else if f := firstChanged(cmd, announcedFlags...); f != "" {
				return usagef(cmd, "--%s goes with --announce, which names the floor", f)
			}
			if ignored.Name != "" {
				if err := (schemas.IgnoredPeriods{ignored}).Validate(); err != nil {
					return usagef(cmd, "%s", err)
				}
				o.Ignore = &ignored
			} else if f := firstChanged(cmd, "from", "to"); f != "" {
				return usagef(cmd, "--%s goes with --ignore, which names the period", f)
			}
			if set, err := json.Marshal(o.Settings); err != nil || string(set) == "{}" && len(o.Reset) == 0 && !o.ChangesLists() {
				return usagef(cmd, "manage must have something to change, such as --mode Auto")
			}
			return do.Manage(cmd.Context(), o, console)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&mode, "mode", "", "mode to switch to: Off, Shadow or Auto")
	complete(cmd, "mode", modes...)
	registerSettings(flags, &settings, policyFlag)
	complete(cmd, "protection", "economy", "balanced", "strict")
	for _, s := range schemas.AllSettings() {
		if values := s.Tag.Get("enum"); values != "" && policyFlag(s) != "" {
			complete(cmd, policyFlag(s), strings.Split(values, ",")...)
		}
	}
	flags.StringSliceVar(&reset, "reset", nil, "`names` of the flags whose settings to remove, such as min,max; the inherited or default value then applies")
	complete(cmd, "reset", resettable()...)
	flags.StringVar(&announced.Name, "announce", "", "add a scheduled floor with this `name`, or replace it")
	flags.StringVar(&announced.Date, "date", "", "with --announce: the only `date` on which the floor applies, such as 2026-11-27")
	flags.StringSliceVar(&announced.Days, "day", nil, "with --announce: the `days` of the week on which the floor applies, such as Friday")
	complete(cmd, "day", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")
	flags.StringVar(&announced.Start, "start", "", "with --announce: the `time` of day at which the pods must be Ready (default 00:00)")
	flags.StringVar(&announced.End, "end", "", "with --announce: the `time` of day at which the floor ends (default 00:00)")
	flags.StringVar(&announced.TimeZone, "time-zone", "", "with --announce: the time `zone` of the date and times, such as Europe/Madrid (default UTC)")
	completeBy(cmd, "time-zone", completeZones)
	flags.Int32Var(&announced.MinReplicas, "replicas", 0, "with --announce: the floor, in replicas")
	flags.Int32Var(&announced.Times, "times", 0, "with --announce: the floor, as a whole multiple of what the forecast needs; selfscale event takes fractions")
	flags.StringVar(&o.Withdraw, "withdraw", "", "remove the scheduled floor with this `name`")
	flags.StringVar(&ignored.Name, "ignore", "", "add an ignored period with this `name`, or replace it")
	flags.StringVar(&ignored.From, "from", "", "with --ignore: the `time` at which the period begins, such as 2026-03-17T10:00:00Z")
	flags.StringVar(&ignored.To, "to", "", "with --ignore: the `time` at which the period ends, such as 2026-03-17T14:00:00+01:00")
	flags.StringVar(&o.Unignore, "unignore", "", "remove the ignored period with this `name`")
	registerSelector(cmd, &o.Selector)
	flags.BoolVar(&o.All, "all", false, "change every group that exists now, in all namespaces or in --namespace")
	flags.BoolVar(&o.DryRun, "dry-run", false, "list what would be changed, and change nothing")
	flags.StringVarP(&o.Namespace, "namespace", "n", "", "namespace of the group (default: search all, and prefer that of the kubeconfig context)")
	o.register(cmd, do)
	completeNames(cmd, do, Components, &o.ServerOptions)
	completeBy(cmd, "withdraw", func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) != 1 || o.name(cmd, args[0]) != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return names(cmd, do, NamesOptions{ServerOptions: o.ServerOptions, Kind: Announced, Typed: typed, Namespace: o.Namespace, Service: o.Service, Component: o.Component})
	})
	return cmd
}

// ChangesLists reports whether an announced floor or an ignored period is added or removed.
func (o *ManageOptions) ChangesLists() bool {
	return o.Announce != nil || o.Withdraw != "" || o.Ignore != nil || o.Unignore != ""
}

// choose reads which services or components are meant.
func (o *ManageOptions) choose(cmd *cobra.Command, args []string) error {
	selects := cmd.Flags().Changed("selector")
	switch {
	case o.All && selects, (o.All || selects) && len(args) > 0:
		return usagef(cmd, "manage takes only one of a name, --selector and --all")
	case selects:
		return checkSelector(cmd, o.Selector)
	case o.All:
		return nil
	case len(args) != 1:
		return usagef(cmd, "manage takes one group or workload, but was given %d", len(args))
	}
	return o.name(cmd, args[0])
}

// name reads the name of a service or of a component.
func (o *ManageOptions) name(cmd *cobra.Command, name string) (err error) {
	if !strings.Contains(name, "/") {
		o.Service = name
		return nil
	}
	o.Component, err = parseComponent(cmd, name, o.Namespace)
	return err
}

// announcedFlags are the flags that describe an announced floor.
var announcedFlags = []string{"date", "day", "start", "end", "time-zone", "replicas", "times"}

func firstChanged(cmd *cobra.Command, flags ...string) string {
	for _, f := range flags {
		if cmd.Flags().Changed(f) {
			return f
		}
	}
	return ""
}

// emptySettings returns settings whose flags have no default.
func emptySettings() (s schemas.Settings) {
	for _, f := range reflect.VisibleFields(reflect.TypeOf(s)) {
		if f.Type.Kind() == reflect.Pointer {
			reflect.ValueOf(&s).Elem().FieldByIndex(f.Index).Set(reflect.New(f.Type.Elem()))
		}
	}
	return s
}

// policyFlag returns the flag of selfscale manage for a setting: that of selfscale run or, if
// there is none, one like the setting's name. Mode and announced floors have flags of their own.
func policyFlag(s schemas.Setting) string {
	if s.Name == "mode" || s.Name == "announced" || s.Name == "ignored" {
		return ""
	}
	var name strings.Builder
	upper := true
	for _, r := range s.Name {
		if unicode.IsUpper(r) && !upper {
			name.WriteByte('-')
		}
		upper = unicode.IsUpper(r)
		name.WriteRune(unicode.ToLower(r))
	}
	return cmp.Or(runFlag(s), s.Tag.Get("policyFlag"), name.String())
}

// resettable returns the names that --reset takes.
func resettable() []string {
	names := []string{"mode", "announced", "ignored"}
	for _, s := range schemas.AllSettings() {
		if f := policyFlag(s); f != "" {
			names = append(names, f)
		}
	}
	return names
}

// parseReset returns the settings that --reset names.
func parseReset(cmd *cobra.Command, flags []string) (settings []string, err error) {
	all := resettable()
	for _, f := range flags {
		if !slices.Contains(all, f) {
			return nil, usagef(cmd, "--reset must name flags of %s, but has %q", oneOf(all), f)
		}
		for _, s := range schemas.AllSettings() {
			if f == cmp.Or(policyFlag(s), s.Name) {
				settings = append(settings, s.Name)
			}
		}
	}
	return settings, nil
}
