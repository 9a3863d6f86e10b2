package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
)

// helpGroups are the commands in the order of the help. Those that are missing here follow.
var helpGroups = []struct {
	title    string
	commands []string
}{
	{"Everyday commands:", []string{"demo", "report", "status", "workloads", "explain", "savings", "manage", "event", "hold", "pause", "resume", "ui"}},
	{"Diagnostics:", []string{"doctor", "history", "forecast", "decisions", "runs", "models"}},
	{"Rarely needed:", []string{"replay", "run", "backtest", "train", "infer", "serve", "release"}},
}

// The help lists commands in the order in which they were added.
func init() { cobra.EnableCommandSorting = false }

// setHelp groups the commands, and puts the flags that select an installation behind all others.
func setHelp(root *cobra.Command) {
	for _, group := range helpGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, name := range group.commands {
			c := named(root, name)
			c.GroupID = group.title
			root.RemoveCommand(c)
			root.AddCommand(c)
		}
	}
	terminal.SetUsage(root, flagUsages)
}

// named returns a command that exists.
func named(root *cobra.Command, name string) *cobra.Command {
	all := root.Commands()
	return all[slices.IndexFunc(all, func(c *cobra.Command) bool { return c.Name() == name })]
}

// flagUsages describes flags in lines that fit a terminal.
func flagUsages(flags *pflag.FlagSet) string {
	own, connection := splitFlags(flags)
	text := own.FlagUsagesWrapped(terminal.HelpWidth)
	if connection.HasFlags() {
		text += "\nConnection:\n" + connection.FlagUsagesWrapped(terminal.HelpWidth)
	}
	return text
}

// splitFlags separates the flags that select an installation.
func splitFlags(flags *pflag.FlagSet) (own, connection *pflag.FlagSet) {
	own, connection = pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	own.SortFlags, connection.SortFlags = flags.SortFlags, false
	all := flags.Lookup("account") != nil
	flags.VisitAll(func(f *pflag.Flag) {
		if all && slices.Contains(serverFlags, f.Name) {
			connection.AddFlag(f)
		} else {
			own.AddFlag(f)
		}
	})
	return own, connection
}
