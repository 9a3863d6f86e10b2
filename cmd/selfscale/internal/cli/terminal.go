package cli

import (
	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
)

// The types of package terminal, so that a command needs only this package.
type (
	// Func is the function of a command.
	Func[Options any] = terminal.Func[Options]
	// Console holds the streams of a command.
	Console = terminal.Console
	// Progress shows the current stage of a command.
	Progress = terminal.Progress
	// Stage is a part of the work of a command.
	Stage = terminal.Stage
	// Interrupted is the error of a command that may have changed something before it was interrupted.
	Interrupted = terminal.Interrupted
	// Table is a table for people.
	Table = terminal.Table
	// Column is a column of a [Table].
	Column = terminal.Column
	// DemoOptions are the flags of selfscale demo.
	DemoOptions = terminal.DemoOptions
)

// The functions of package terminal, for the same reason.
var (
	NewProgress = terminal.NewProgress
	NewTable    = terminal.NewTable
	Left        = terminal.Left
	Right       = terminal.Right
	Wide        = terminal.Wide
	Pair        = terminal.Pair
	WrapText    = terminal.WrapText
	WriteAnswer = terminal.WriteAnswer
	noArgs      = terminal.NoArgs
)

func usagef(cmd *cobra.Command, format string, args ...any) error {
	return terminal.Usagef(cmd, format, args...)
}

// List is the form of every list in JSON and YAML.
type List[T any] struct {
	Items []T `json:"items"`
}
