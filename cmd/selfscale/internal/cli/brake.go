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
		Use:   "pause [namespace/]service",
		Short: "Give back everything now, for one service or for all",
		Long: `pause gives back floors, targets and windows within seconds, whatever the modes are. It changes
no setting, and lasts until selfscale resume, also over restarts. Usage is still measured.
--selector pauses each whole service in which a workload or its autoscaler has these labels.`,
		Example: `  selfscale pause store/shop
  selfscale pause --selector team=payments
  selfscale pause --all`,
	})
}

func newResume(do *Commands, console Console) *cobra.Command {
	return pausing(do, console, false, &cobra.Command{
		Use:   "resume [namespace/]service",
		Short: "End a pause",
		Long: `resume ends a pause, so that the modes count again. --all ends the pause of the installation.
A service that was paused by its name stays paused until it is resumed by its name.`,
		Example: `  selfscale resume store/shop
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
			return usagef(cmd, "%s takes only one of a service, --selector and --all", cmd.Name())
		case selects:
			if err := checkSelector(cmd, o.Selector); err != nil {
				return err
			}
		case all && (len(args) > 0 || o.Namespace != ""):
			return usagef(cmd, "--all means the whole installation, and goes with neither a service nor --namespace")
		case !all && len(args) != 1:
			return usagef(cmd, "%s takes one service or --all, but was given %d", cmd.Name(), len(args))
		case !all:
			o.Service = args[0]
			if namespace, service, ok := strings.Cut(args[0], "/"); ok && namespace != "" && (o.Namespace == "" || o.Namespace == namespace) {
				o.Namespace, o.Service = namespace, service
			}
			if o.Service == "" || strings.Contains(o.Service, "/") {
				return usagef(cmd, "a service must be SERVICE or NAMESPACE/SERVICE, in one namespace, but is %q", args[0])
			}
		}
		if err := o.check(cmd); err != nil {
			return err
		}
		return do.Pause(cmd.Context(), o, console)
	}
	cmd.ValidArgsFunction = cobra.NoFileCompletions
	registerSelector(cmd, &o.Selector)
	cmd.Flags().BoolVar(&all, "all", false, "the whole installation, also services that come later")
	cmd.Flags().StringVarP(&o.Namespace, "namespace", "n", "", "namespace of the service (default: all, and that of the kubeconfig's context first)")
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
		Short: "Give back everything when the installation is gone",
		Long: `release restores your own minReplicas, target and window in every autoscaler, and deletes the
autoscalers that self-scaling has created. It needs only a kubeconfig: all that it must know is
in the annotations of the autoscalers. It can be repeated.

An installation that still runs writes its floors again. Stop that one with selfscale pause.`,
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
	flags.BoolVar(&all, "all", false, "every autoscaler")
	flags.BoolVar(&o.DryRun, "dry-run", false, "show the changes, and make none")
	flags.StringSliceVarP(&o.Namespaces, "namespace", "n", nil, "`namespaces` of the autoscalers (default: all)")
	flags.StringVar(&o.Installation, "installation", "", "`namespace` of an installation; the floors of others stay (default: none stay)")
	flags.StringVar(&o.Kubeconfig, "kubeconfig", "", "kubeconfig `file` of the cluster")
	flags.StringVar(&o.Context, "context", "", "context of the kubeconfig")
	registerOutput(cmd, &o.Output, forms)
	return cmd
}
