package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The groups of commands in the help of selfscale.
const (
	tryGroup     = "try"
	serviceGroup = "service"
	operateGroup = "operate"
)

// groups says in which group a command is.
var groups = map[string]string{
	"demo": tryGroup, "report": tryGroup, "run": tryGroup, "replay": tryGroup, "backtest": tryGroup,
	"services": serviceGroup, "manage": serviceGroup, "explain": serviceGroup, "forecast": serviceGroup, "history": serviceGroup,
	"decisions": serviceGroup, "balance": serviceGroup, "pause": serviceGroup, "resume": serviceGroup, "ui": serviceGroup, "release": operateGroup,
	"event": serviceGroup, "hold": serviceGroup,
	"doctor": operateGroup, "runs": operateGroup, "train": operateGroup, "infer": operateGroup, "models": operateGroup, "serve": operateGroup,
}

// setHelp groups the commands, and puts the flags that select an installation behind all others.
func setHelp(root *cobra.Command) {
	root.AddGroup(
		&cobra.Group{ID: tryGroup, Title: "Try it, without installing anything:"},
		&cobra.Group{ID: serviceGroup, Title: "Manage workloads:"},
		&cobra.Group{ID: operateGroup, Title: "Operate an installation:"},
	)
	for _, c := range root.Commands() {
		c.GroupID = groups[c.Name()]
	}
	cobra.AddTemplateFunc("flagUsages", flagUsages)
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), ".LocalFlags.FlagUsages", "flagUsages .LocalFlags", 1))
}

// helpWidth is the number of columns of the help.
const helpWidth = 100

// flagUsages describes flags in lines that fit a terminal.
func flagUsages(flags *pflag.FlagSet) string {
	own, connection := splitFlags(flags)
	text := own.FlagUsagesWrapped(helpWidth)
	if connection.HasFlags() {
		text += "\nConnection:\n" + connection.FlagUsagesWrapped(helpWidth)
	}
	return text
}

// splitFlags separates the flags that select an installation.
func splitFlags(flags *pflag.FlagSet) (own, connection *pflag.FlagSet) {
	own, connection = pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	own.SortFlags, connection.SortFlags = flags.SortFlags, false
	all := flags.Lookup("installed-in") != nil
	flags.VisitAll(func(f *pflag.Flag) {
		if all && slices.Contains(serverFlags, f.Name) {
			connection.AddFlag(f)
		} else {
			own.AddFlag(f)
		}
	})
	return own, connection
}
