package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/schemas"
)

// registerLoad adds the flags for a load other than CPU. The function that it returns checks them.
func (o *UsageOptions) registerLoad(cmd *cobra.Command) func() error {
	flag := func(s schemas.Setting) string {
		if slices.Contains([]string{"load", "loadPerPod", "maxWait", "metricKind"}, s.Name) {
			return policyFlag(s)
		}
		return ""
	}
	o.Load = emptySettings()
	flags := cmd.Flags()
	registerSettings(flags, &o.Load, flag)
	flags.Lookup("load").Usage += ", for the workloads that scale on a queue; it may have $namespace and $workload"
	flags.Float64Var(&o.Triggers.Target, "load-target", 0, "target of the autoscaler for the column load of a file, for each pod (AverageValue)")
	flags.Float64Var(&o.Triggers.Queue, "queue-target", 0, "its target for the length of the queue that this load fills, for each pod")
	return func() error {
		if err := checkSettings(cmd, &o.Load, flag); err != nil {
			return err
		}
		switch t := o.Triggers; {
		case !(min(t.Target, t.Queue) >= 0 && max(t.Target, t.Queue) <= schemas.MaxCustom):
			return usagef(cmd, "--load-target and --queue-target must be from 0 to %g, but are %v and %v", schemas.MaxCustom, t.Target, t.Queue)
		case t != schemas.Triggers{} && o.History == "":
			return usagef(cmd, "--load-target and --queue-target must be given together with --history: a cluster and a store know their autoscalers")
		case o.Load.Load != nil && o.History+o.Store != "":
			return usagef(cmd, "--load must not be given together with --history or --store: it is a query of Prometheus")
		}
		return nil
	}
}
