package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/schemas"
)

// Filter chooses workloads. Its zero value chooses all.
type Filter struct {
	Namespace string
	// Selector matches the labels of a workload and of its autoscaler.
	Selector  string
	Attention bool
}

func (f *Filter) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVarP(&f.Namespace, "namespace", "n", "", "show only workloads in this namespace")
	registerSelector(cmd, &f.Selector)
	flags.BoolVar(&f.Attention, "attention", false, "show only workloads that need attention")
}

func (f *Filter) checkFilter(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("selector") {
		return nil
	}
	return checkSelector(cmd, f.Selector)
}

// StatusOptions are the flags of selfscale status.
type StatusOptions struct {
	ServerOptions
	Namespace string
}

func newStatus(do *Commands, console Console) *cobra.Command {
	var o StatusOptions
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the health, what needs attention, the savings and the events",
		Long: `status sums up an installation on one screen: whether it is healthy, which workloads need
attention, what it has cost and saved in 30 days, which events are running or coming, and what else
could be saved. -o wide lists every namespace, cause and event.

The exit code is 75 if the installation has a problem. Workloads that need attention do not count
as one.`,
		Example: `  selfscale status
  selfscale status --namespace prod`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.check(cmd); err != nil {
				return err
			}
			return do.Status(cmd.Context(), o, console)
		},
	}
	cmd.Flags().StringVarP(&o.Namespace, "namespace", "n", "", "show only workloads in this namespace")
	completeBy(cmd, "namespace", completions(do, Namespaced, &o.ServerOptions))
	o.register(cmd, do)
	return cmd
}

// ServicesOptions are the flags of selfscale workloads.
type ServicesOptions struct {
	ServerOptions
	Filter
	Mode  string
	Watch bool
	// Promotion lists the components in mode Shadow, with whether they are ready for mode Auto.
	Promotion bool
}

func newWorkloads(do *Commands, console Console) *cobra.Command {
	var o ServicesOptions
	cmd := &cobra.Command{
		Use:     "workloads",
		Aliases: []string{"services"},
		Short:   "List workloads with their modes, floors and reasons",
		Long: `workloads lists the workloads that self-scaling has found, as NAMESPACE/GROUP/WORKLOAD. FLOOR is the
minReplicas that the autoscaler has now or, in mode Shadow, would have. REASON says why in one word,
and selfscale explain gives the details. The list may be about a minute old, while explain reads the
autoscaler when you ask.`,
		Example: `  selfscale workloads
  selfscale workloads --attention
  selfscale workloads --namespace prod -l tier=web --watch
  selfscale workloads --promotion`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := errors.Join(o.check(cmd), o.checkFilter(cmd), checkWatch(cmd, o.Watch, o.Output)); err != nil {
				return err
			}
			if o.Mode != "" {
				mode, err := parseMode(cmd, o.Mode)
				if err != nil {
					return err
				}
				o.Mode = string(mode)
			}
			if o.Promotion && o.Mode != "" && o.Mode != string(schemas.Shadow) {
				return usagef(cmd, "--promotion lists the workloads in mode Shadow, but --mode is %s", o.Mode)
			}
			return do.Services(cmd.Context(), o, console)
		},
	}
	o.Filter.register(cmd)
	completeBy(cmd, "namespace", completions(do, Namespaced, &o.ServerOptions))
	flags := cmd.Flags()
	flags.StringVar(&o.Mode, "mode", "", "show only workloads in this mode: Off, Shadow or Auto")
	complete(cmd, "mode", modes...)
	flags.BoolVar(&o.Promotion, "promotion", false, "list which workloads in mode Shadow are ready for Auto, and why the others are not")
	registerWatch(cmd, &o.Watch)
	o.ServerOptions.register(cmd, do)
	return cmd
}

// SavingsOptions are the flags of selfscale savings.
type SavingsOptions struct {
	ServerOptions
	Filter
	Days int
}

// mostSavingsDays is the longest period that an installation keeps the savings of.
const mostSavingsDays = 90

func newSavings(do *Commands, console Console) *cobra.Command {
	var o SavingsOptions
	cmd := &cobra.Command{
		Use:   "savings [" + componentArgument + "]",
		Short: "Show what self-scaling has saved and cost",
		Long: `savings compares each group of workloads with the same days under your autoscalers alone. It shows
the bad minutes, in which the load is more than the Ready pods can serve, the replica-hours (one pod
for one hour) and, if the installation has prices, the money. Rows for mode Auto compare what really
happened with a simulation of the autoscaler alone. Rows for mode Shadow show what the floors would
have done. Savings are kept by group, so --selector and --attention choose each group that has such
a workload.

If you name a workload, the command shows its last days one by one, and its worst bad minutes.

` + aboutNames,
		Example: `  selfscale savings
  selfscale savings --namespace prod --days 7
  selfscale savings -l team=payments
  selfscale savings prod/shop/cart`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := errors.Join(o.check(cmd), o.checkFilter(cmd)); err != nil {
				return err
			}
			if o.Days < 1 || o.Days > mostSavingsDays {
				return usagef(cmd, "--days must be from 1 to %d, but is %d", mostSavingsDays, o.Days)
			}
			if len(args) == 0 {
				return do.Savings(cmd.Context(), o, console)
			}
			if f := firstChanged(cmd, "selector", "attention", "days"); f != "" {
				return usagef(cmd, "--%s goes with the list of groups, but a workload is named", f)
			}
			id, err := oneComponent(cmd, args, o.Namespace, true)
			if err != nil {
				return err
			}
			return do.Balance(cmd.Context(), BalanceOptions{ServerOptions: o.ServerOptions, Namespace: o.Namespace, Component: id}, console)
		},
	}
	o.Filter.register(cmd)
	cmd.Flags().IntVar(&o.Days, "days", 30, "number of days, of which today is the last")
	o.ServerOptions.register(cmd, do)
	completeNames(cmd, do, Components, &o.ServerOptions)
	return cmd
}
