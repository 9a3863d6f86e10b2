package cli

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"

	"github.com/self-scaling/self-scaling/schemas"
)

// EventOptions are the flags of selfscale event and selfscale hold.
type EventOptions struct {
	ServerOptions
	// Namespace is that of the event, or "" for that of the kubeconfig's context. AllNamespaces means that
	// of the installation.
	Namespace     string
	AllNamespaces bool
	// Name is empty for selfscale hold, which makes one up.
	Name string
	Spec schemas.EventSpec
	// DryRun creates nothing. With Strict, an obstacle is an error.
	DryRun, Strict bool
	// Manifest says that Spec is from a file. It is then sent as it is, so that it means what it means to kubectl.
	Manifest bool
	// Wait, if not 0, makes the command follow the new event until its floors are on the autoscalers. It gives up
	// when no further workload has got its floor for so long.
	Wait time.Duration
}

func newEvent(do *Commands, console Console) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "event",
		Aliases: []string{"events"},
		Short:   "Plan more pods for many workloads, for a sale or a load test",
		Long: `A ScalingEvent raises the floors of all workloads that a label selector matches, for a time. Its
check tells beforehand how many pods and cores that takes, and which workloads will not get them.`,
		Example: `  selfscale event check -n shop -l tier=web --start 2030-11-29T20:00 --time-zone Europe/Madrid --for 3h --times 2.5
  selfscale event list`,
		Args: unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		planning(do, console, EventOptions{DryRun: true, Strict: true}, &cobra.Command{
			Use:   "check [name]",
			Short: "Show what an event would need, without creating it",
			Long: `check shows the pods, cores, memory and cost that an event would add. It groups the obstacles by
cause, with a remedy for each, and says what it did not check. -o wide lists every workload with
its commands. check fails if it finds an obstacle, so that a pipeline can check the manifest of an
event before it is merged.`,
			Example: `  selfscale event check -n shop -l tier=web --start 2030-11-29T20:00 --time-zone Europe/Madrid --for 3h --times 2.5
  selfscale event check --filename sale.yaml`,
		}),
		planning(do, console, EventOptions{}, &cobra.Command{
			Use:   "create name",
			Short: "Create an event",
			Long: `create checks an event and creates it, also if some of its workloads will not get their pods. The
pods are Ready at --start. Without --start, the event begins now.`,
			Example: `  selfscale event create sale -n shop -l tier=web --start 2030-11-29T20:00 --time-zone Europe/Madrid --for 3h --times 2.5
  selfscale event create load-test -A -l team=search --for 30m --replicas 20 --ramp-up 5m`,
		}),
		naming(do, do.ListEvents, console, &cobra.Command{
			Use: "list", Short: "List the events with their phase and their Ready pods", Args: noArgs,
			Long:    "list shows the events of all namespaces that you may see, or of the one that you name.",
			Example: "  selfscale event list",
		}),
		naming(do, do.ShowEvent, console, &cobra.Command{
			Use: "show name", Short: "Show the check, the progress or the result of an event", Args: oneEvent,
			Long:    "show prints the status of an event, which the controller keeps up to date. After the event, it\ncompares the real peak with the forecast.",
			Example: "  selfscale event show sale -n shop",
		}),
		naming(do, do.DeleteEvent, console, &cobra.Command{
			Use: "delete name", Short: "Delete an event, which ends its floors at once", Args: oneEvent,
			Long:    "delete removes an event. Its floors end within seconds, without a ramp.",
			Example: "  selfscale event delete sale -n shop",
		}),
	)
	return cmd
}

func oneEvent(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return usagef(cmd, "%s takes the name of one event, but was given %d", cmd.Name(), len(args))
	}
	return nil
}

// naming completes a command about events that exist.
func naming(do *Commands, run Func[EventOptions], console Console, cmd *cobra.Command) *cobra.Command {
	var o EventOptions
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			o.Name = args[0]
		}
		if err := o.checkPlace(cmd); err != nil {
			return err
		}
		return run(cmd.Context(), o, console)
	}
	o.registerPlace(cmd, do)
	return cmd
}

func (o *EventOptions) registerPlace(cmd *cobra.Command, do *Commands) {
	cmd.ValidArgsFunction = cobra.NoFileCompletions
	cmd.Flags().StringVarP(&o.Namespace, "namespace", "n", "", "`namespace` of the event and its workloads (default: that of the kubeconfig's context)")
	cmd.Flags().BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "the event selects in all namespaces, and is kept in that of the installation")
	o.register(cmd, do)
}

func (o *EventOptions) checkPlace(cmd *cobra.Command) error {
	if o.AllNamespaces && o.Namespace != "" {
		return usagef(cmd, "--namespace and --all-namespaces exclude each other; give one of them")
	}
	return o.check(cmd)
}

// selecting has the flags that select the workloads of an event.
type selecting struct {
	selector string
	all      bool
}

func (s *selecting) register(cmd *cobra.Command, o *EventOptions) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVarP(&s.selector, "selector", "l", "", "label `selector` for the autoscalers or their workloads, such as tier=web")
	flags.BoolVar(&s.all, "all", false, "select every workload")
	flags.StringSliceVar(&o.Spec.Namespaces, "only-in", nil, "with --all-namespaces: the only `namespaces` to select in")
	flags.BoolVar(&o.Spec.IncludeShadow, "include-shadow", false, "also raise the floors of workloads in mode Shadow, for this event only")
}

var operators = map[selection.Operator]metav1.LabelSelectorOperator{
	selection.In: metav1.LabelSelectorOpIn, selection.NotIn: metav1.LabelSelectorOpNotIn, selection.NotEquals: metav1.LabelSelectorOpNotIn,
	selection.Equals: metav1.LabelSelectorOpIn, selection.DoubleEquals: metav1.LabelSelectorOpIn,
	selection.Exists: metav1.LabelSelectorOpExists, selection.DoesNotExist: metav1.LabelSelectorOpDoesNotExist,
}

// complete sets the selector of a spec, and checks the spec.
func (s *selecting) complete(cmd *cobra.Command, spec *schemas.EventSpec) error {
	requirements, err := labels.ParseToRequirements(s.selector)
	if err != nil {
		return usagef(cmd, "--selector %q is not a label selector such as tier=web: %s", s.selector, err)
	}
	if s.all == (len(requirements) > 0) {
		return usagef(cmd, "say which workloads you mean, with either --selector or --all")
	}
	for _, r := range requirements {
		operator, ok := operators[r.Operator()]
		if !ok {
			return usagef(cmd, "--selector cannot compare numbers, as %q does", r.String())
		}
		spec.Selector.MatchExpressions = append(spec.Selector.MatchExpressions, schemas.LabelRequirement{Key: r.Key(), Operator: string(operator), Values: r.Values().List()})
	}
	if err := spec.Validate(); err != nil {
		return usagef(cmd, "%s", err)
	}
	return nil
}

// specFlags are the flags that a manifest replaces.
var specFlags = []string{"selector", "all", "only-in", "include-shadow", "start", "time-zone", "for", "times", "times-current", "replicas", "keep", "ramp-up", "ramp-down", "node-startup"}

// planning completes a command that describes an event.
func planning(do *Commands, console Console, o EventOptions, cmd *cobra.Command) *cobra.Command {
	var s selecting
	var file string
	var rampUp, nodeStartup time.Duration
	flags := cmd.Flags()
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 || len(args) == 0 && file == "" && !o.Strict {
			return oneEvent(cmd, args)
		}
		o.Name = cmp.Or(args...)
		if flags.Changed("ramp-up") {
			o.Spec.RampUp = (*schemas.Duration)(&rampUp)
		}
		if flags.Changed("node-startup") {
			o.Spec.NodeStartup = (*schemas.Duration)(&nodeStartup)
		}
		var err error
		switch {
		case file != "":
			err = o.readManifest(cmd, file)
		case !flags.Changed("for"):
			err = usagef(cmd, "say how long the event lasts, as in --for 3h")
		default:
			err = s.complete(cmd, &o.Spec)
		}
		if err := cmp.Or(err, o.checkPlace(cmd)); err != nil {
			return err
		}
		o.Name = cmp.Or(o.Name, "check")
		return do.CreateEvent(cmd.Context(), o, console)
	}
	s.register(cmd, &o)
	flags.StringVar(&o.Spec.Start, "start", "", "`time` at which the pods must be Ready, such as 2026-11-27T20:00 (default: now)")
	flags.StringVar(&o.Spec.TimeZone, "time-zone", "", "time `zone` of --start, such as Europe/Madrid")
	flags.DurationVar((*time.Duration)(&o.Spec.Duration), "for", 0, "how long the pods stay")
	flags.Float64Var(&o.Spec.Times, "times", 0, "give each workload the pods for this `multiple` of its forecast")
	flags.Float64Var(&o.Spec.TimesCurrent, "times-current", 0, "give each workload this `multiple` of its current pods")
	flags.Int32Var(&o.Spec.Replicas, "replicas", 0, "give each workload at least this `number` of pods")
	flags.BoolVar(&o.Spec.Keep, "keep", false, "keep the pods that each workload has")
	flags.DurationVar(&rampUp, "ramp-up", 0, "time over which the pods start (default 10m with --start, and otherwise none)")
	flags.DurationVar((*time.Duration)(&o.Spec.RampDown), "ramp-down", 0, "time after the end over which the floors fall")
	flags.DurationVar(&nodeStartup, "node-startup", 0, "how long a pod may have to wait for a new node (default 3m)")
	flags.StringVarP(&file, "filename", "f", "", "`file` with the manifest of one ScalingEvent, in place of the flags above")
	if !o.Strict {
		flags.BoolVar(&o.DryRun, "dry-run", false, "show the check, and create nothing")
	}
	o.registerPlace(cmd, do)
	return cmd
}

// readManifest takes the name, the namespace and the spec of an event from a file.
func (o *EventOptions) readManifest(cmd *cobra.Command, file string) error {
	for _, name := range specFlags {
		if cmd.Flags().Changed(name) {
			return usagef(cmd, "--filename describes the whole event, so --%s cannot be given as well", name)
		}
	}
	manifest, err := readEventManifest(file, o.Name)
	if err != nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s: %w", file, err)
	}
	o.Name = manifest.Metadata.Name
	o.Spec = manifest.Spec
	o.Manifest = true
	if !o.AllNamespaces {
		o.Namespace = cmp.Or(o.Namespace, manifest.Metadata.Namespace)
	}
	return nil
}

// holdWait is how long selfscale hold waits for the next floor.
const holdWait = time.Minute

func newHold(do *Commands, console Console) *cobra.Command {
	o := EventOptions{Wait: holdWait}
	var s selecting
	cmd := &cobra.Command{
		Use:   "hold",
		Short: "Keep the pods of many workloads during an incident, or add some",
		Long: `hold keeps the pods that the selected workloads have now, so that their autoscalers remove none
while an outage hides the load. With --times-current, it gives them a multiple of those pods, as
for a failover. It acts within seconds, and needs neither forecasts nor the store nor Argo.

It creates a ScalingEvent that starts now, waits until the floors are on the autoscalers, and says
how many workloads are held. It fails if none is. Workloads in mode Shadow are held only with
--include-shadow. If you repeat it, it still multiplies the pods from before the first time.
End it early with selfscale event delete.`,
		Example: `  selfscale hold -n shop --all --include-shadow
  selfscale hold -A -l tier=web --times-current 1.5 --for 2h`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.Spec.Keep = !cmd.Flags().Changed("times-current")
			if !o.Spec.Keep && !(o.Spec.TimesCurrent >= 1) {
				return usagef(cmd, "--times-current must be from 1 to 100, but is %g", o.Spec.TimesCurrent)
			}
			if err := cmp.Or(s.complete(cmd, &o.Spec), o.checkPlace(cmd)); err != nil {
				return err
			}
			return do.CreateEvent(cmd.Context(), o, console)
		},
	}
	s.register(cmd, &o)
	flags := cmd.Flags()
	flags.Float64Var(&o.Spec.TimesCurrent, "times-current", 0, "give each workload this `multiple` of its current pods (default: keep them)")
	flags.DurationVar((*time.Duration)(&o.Spec.Duration), "for", time.Hour, "how long the pods stay")
	flags.StringVar(&o.Name, "name", "", "`name` of the event (default: hold and the time)")
	flags.BoolVar(&o.DryRun, "dry-run", false, "show what would happen, and create nothing")
	o.registerPlace(cmd, do)
	return cmd
}
