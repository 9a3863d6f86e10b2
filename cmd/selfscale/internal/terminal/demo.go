package terminal

import (
	"io"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// DemoOptions are the flags of selfscale demo.
type DemoOptions struct {
	Out string // the folder to write
}

// DemoMain is [Main] for a program that has only the command demo. Args are its flags.
func DemoMain(run Func[DemoOptions], args []string, stdout, stderr io.Writer) int {
	return Main(func(console Console) *cobra.Command {
		root := &cobra.Command{Use: "selfscale", SilenceErrors: true, SilenceUsage: true}
		root.SetFlagErrorFunc(FlagError)
		root.AddCommand(NewDemo(run, console))
		SetUsage(root, func(flags *pflag.FlagSet) string { return flags.FlagUsagesWrapped(HelpWidth) })
		return root
	}, append([]string{"demo"}, args...), stdout, stderr)
}

// NewDemo returns the command selfscale demo.
func NewDemo(run Func[DemoOptions], console Console) *cobra.Command {
	var o DemoOptions
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Show what self-scaling saves on sixteen recorded workloads",
		Long: `demo runs selfscale report on the usage of sixteen real workloads, which is built into the
program, so it needs no cluster and no network. It simulates eight days minute by minute in three
ways: with the HorizontalPodAutoscaler (HPA) alone, with self-scaling raising the HPA's
minReplicas (the floor), and with the recommended HPA settings as well. The settings for each day
are computed only from the days before it.

It prints the bad minutes, in which the load is more than the Ready pods can serve, and the cost
in replica-hours (one pod for one hour). It also writes two files:

  report.html    charts of each workload's worst six hours, to open in a browser
  summary.json   the same figures as JSON`,
		Example: `  selfscale demo
  selfscale demo --out /tmp/demo`,
		Args: NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Out == "" {
				return Usagef(cmd, "--out must name a folder, but is empty")
			}
			return run(cmd.Context(), o, console)
		},
	}
	cmd.Flags().StringVar(&o.Out, "out", "selfscale-demo", "folder to write; an earlier result in it is replaced")
	return cmd
}
