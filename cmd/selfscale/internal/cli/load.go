package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/schemas"
)

// registerLoad adds the flags for the targets of a load other than CPU, and for some settings about it.
// The function that it returns checks them.
func registerLoad(cmd *cobra.Command, t *schemas.Triggers, load *schemas.Settings, settings ...string) func() error {
	flag := func(s schemas.Setting) string {
		if slices.Contains(settings, s.Name) {
			return policyFlag(s)
		}
		return ""
	}
	*load = emptySettings()
	flags := cmd.Flags()
	registerSettings(flags, load, flag)
	flags.Float64Var(&t.Target, "load-target", 0, "the autoscaler's target per pod (AverageValue) for the metric in the file's load column")
	flags.Float64Var(&t.Queue, "queue-target", 0, "the autoscaler's target per pod for the length of the queue that this load fills")
	return func() error {
		if !(min(t.Target, t.Queue) >= 0 && max(t.Target, t.Queue) <= schemas.MaxCustom) {
			return usagef(cmd, "--load-target and --queue-target must be from 0 to %g, but are %v and %v", schemas.MaxCustom, t.Target, t.Queue)
		}
		return checkSettings(cmd, load, flag)
	}
}
