package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// oldFlags has the spellings of earlier releases, by command. They keep working, but the help does not show them.
var oldFlags = map[string]map[string]string{
	"":         {"timezone": "time-zone", "file-timezone": "file-time-zone"}, // in all commands
	"hold":     {"times": "times-current"},
	"rollback": {"hold": "pin"},
	"backtest": {"format": "output"},
	"forecast": {"level": "quantile"},
	"release":  {"installation": "installed-in"},
	"doctor":   {"namespace": "installed-in"},
	"serve":    {"namespace": "installed-in"},
}

// acceptOldFlags lets a command, and those below it, take the old spellings of their flags.
func acceptOldFlags(cmd *cobra.Command) {
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		for _, old := range []map[string]string{oldFlags[""], oldFlags[cmd.Name()]} {
			if today, ok := old[name]; ok {
				return pflag.NormalizedName(today)
			}
		}
		return pflag.NormalizedName(name)
	})
	for _, below := range cmd.Commands() {
		acceptOldFlags(below)
	}
}
