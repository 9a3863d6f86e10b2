package cli

import "github.com/spf13/cobra"

// DemoOptions are the flags of selfscale demo.
type DemoOptions struct {
	Out string // the folder to write
}

func newDemo(run Func[DemoOptions], console Console) *cobra.Command {
	var o DemoOptions
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Show on recorded usage what self-scaling saves",
		Long: `demo is selfscale report on the usage of sixteen real workloads, which ships with the
program. It replays eight days of it minute by minute: with the HorizontalPodAutoscaler
alone, with the floors that self-scaling sets under it, and with the target utilization that
it advises as well. What is set on a day comes from the days before it. The demonstration
needs no cluster and no network.

It prints the number of bad minutes, and what the pods cost. It writes

  report.html    a page with the worst morning of each workload, to open in a browser
  summary.json   the same figures for programs`,
		Example: `  selfscale demo
  selfscale demo --out /tmp/demo`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Out == "" {
				return usagef(cmd, "--out must name a folder, but is empty")
			}
			return run(cmd.Context(), o, console)
		},
	}
	cmd.Flags().StringVar(&o.Out, "out", "selfscale-demo", "folder to write; an earlier result in it is replaced")
	return cmd
}
