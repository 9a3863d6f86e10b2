package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

// PauseOptions are the flags of selfscale pause and resume.
type PauseOptions struct {
	ServerOptions
	// Service is the name of a service, in Namespace if that is not "". If it is "", all are meant, or
	// those with a component that Selector matches.
	Namespace, Service string
	Selector           string
	Paused             bool
}

func newPause(do *Commands, console Console) *cobra.Command {
	return pausing(do, console, true, &cobra.Command{
		Use:   "pause [namespace/]group",
		Short: "Restore the original HPA settings, and stop changing them",
		Long: `pause is the emergency stop. Within seconds, it restores your own minReplicas, CPU target and
scale-down stabilization window in the autoscalers, whatever their mode is. It changes no
setting of a ScalingPolicy, and usage is still measured. The pause survives restarts, and lasts
until you run selfscale resume.

The command waits, and says how many autoscalers were restored. It fails if some remain for 30
seconds without progress, but the pause stays set.

You can pause one group, which is the workloads that share one ScalingPolicy, or the whole
installation. --selector pauses every group in which a workload or its autoscaler has the
labels, including the other workloads of that group.`,
		Example: `  selfscale pause prod/shop
  selfscale pause --selector team=payments
  selfscale pause --all`,
	})
}

func newResume(do *Commands, console Console) *cobra.Command {
	return pausing(do, console, false, &cobra.Command{
		Use:   "resume [namespace/]group",
		Short: "End a pause",
		Long: `resume ends a pause, so that workloads in mode Auto get floors again. --all ends the pause of
the whole installation. A group that you paused by name stays paused until you resume it by name.`,
		Example: `  selfscale resume prod/shop
  selfscale resume --selector team=payments
  selfscale resume --all`,
	})
}

func pausing(do *Commands, console Console, paused bool, cmd *cobra.Command) *cobra.Command {
	o := PauseOptions{Paused: paused}
	var all bool
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		selects := cmd.Flags().Changed("selector")
		switch {
		case selects && (all || len(args) > 0):
			return usagef(cmd, "%s takes only one of a group, --selector and --all", cmd.Name())
		case selects:
			if err := checkSelector(cmd, o.Selector); err != nil {
				return err
			}
		case all && (len(args) > 0 || o.Namespace != ""):
			return usagef(cmd, "--all means the whole installation, and goes with neither a group nor --namespace")
		case !all && len(args) != 1:
			return usagef(cmd, "%s takes one group or --all, but was given %d", cmd.Name(), len(args))
		case !all:
			o.Service = args[0]
			if namespace, service, ok := strings.Cut(args[0], "/"); ok && namespace != "" && (o.Namespace == "" || o.Namespace == namespace) {
				o.Namespace, o.Service = namespace, service
			}
			if o.Service == "" || strings.Contains(o.Service, "/") {
				return usagef(cmd, "a group must be GROUP or NAMESPACE/GROUP, in one namespace, but is %q", args[0])
			}
		}
		if err := o.check(cmd); err != nil {
			return err
		}
		return do.Pause(cmd.Context(), o, console)
	}
	cmd.ValidArgsFunction = cobra.NoFileCompletions
	registerSelector(cmd, &o.Selector)
	cmd.Flags().BoolVar(&all, "all", false, "apply to the whole installation, including groups that are deployed later")
	cmd.Flags().StringVarP(&o.Namespace, "namespace", "n", "", "namespace of the group (default: search all, and prefer that of the kubeconfig context)")
	o.register(cmd, do)
	return cmd
}

// ReleaseOptions are the flags of selfscale release.
type ReleaseOptions struct {
	Kubeconfig, Context string
	// Namespaces are those of the autoscalers; empty means all.
	Namespaces []string
	// Installation is the namespace of the installation whose floors are meant, or "" for any.
	Installation string
	DryRun       bool
	Output       string
}

func newRelease(run Func[ReleaseOptions], console Console) *cobra.Command {
	var o ReleaseOptions
	var all bool
	cmd := &cobra.Command{
		Use:   "release",
		Short: "Restore the original HPA settings after the installation is gone",
		Long: `release restores your own minReplicas, CPU target and scale-down stabilization window in every
autoscaler, and deletes the HPAs that self-scaling has created. It needs only a kubeconfig,
because your original values are saved in annotations on the autoscalers. It is safe to repeat.

If self-scaling is still running, it will write its floors again. Use selfscale pause instead.`,
		Example: `  selfscale release --all --dry-run
  selfscale release --all`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !all {
				return usagef(cmd, "release must be given --all; with --dry-run, it only shows what it would change")
			}
			if err := checkOutput(cmd, o.Output, forms); err != nil {
				return err
			}
			return run(cmd.Context(), o, console)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.BoolVar(&all, "all", false, "restore every autoscaler (required)")
	flags.BoolVar(&o.DryRun, "dry-run", false, "list what would be changed, and change nothing")
	flags.StringSliceVarP(&o.Namespaces, "namespace", "n", nil, "`namespaces` of the autoscalers (default: all)")
	flags.StringVar(&o.Installation, "installed-in", "", "restore only what the installation in this `namespace` has changed (default: every installation)")
	flags.StringVar(&o.Kubeconfig, "kubeconfig", "", "kubeconfig `file` of the cluster")
	flags.StringVar(&o.Context, "context", "", "kubeconfig context to use")
	registerOutput(cmd, &o.Output, forms)
	return cmd
}
