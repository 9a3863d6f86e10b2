// Package terminal has what all commands of selfscale share: streams, progress, tables, errors and exit
// codes. It also has the command demo, which is a program of its own, too. So it must import nothing
// that takes long to compile, such as the libraries of Kubernetes.
package terminal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// Func is the function of a command. Its options are valid. It returns when ctx ends.
type Func[Options any] func(ctx context.Context, o Options, c Console) error

// Console holds the streams of a command.
type Console struct {
	Out      io.Writer // results
	Log      io.Writer // messages during a command
	Progress *Progress // the current stage
	Width    int       // columns of Out, or 0 if nobody knows
}

// exitInterrupted is the exit code of interrupted programs in a shell.
const exitInterrupted = 130

// Main runs the command in args and returns its exit code: 0, 65 for invalid data, 75 for
// a temporary failure, 78 for a wrong flag or configuration, 70 for a bug, 130 after an
// interruption.
func Main(newRoot func(Console) *cobra.Command, args []string, stdout, stderr io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	f, isFile := stderr.(*os.File)
	reporter := NewProgress(stderr, isFile && isTerminal(f), clock.RealClock{})
	root := newRoot(Console{Out: stdout, Log: stderr, Progress: reporter, Width: widthOf(stdout)})
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := root.ExecuteContext(ctx)
	reporter.Close()
	switch {
	case err == nil:
		return workflows.ExitOK
	case errors.As(err, new(Interrupted)):
		fmt.Fprintf(stderr, "selfscale: %s\n", err)
		return exitInterrupted
	case ctx.Err() != nil && errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "selfscale: interrupted; nothing was written")
		return exitInterrupted
	}
	fmt.Fprintf(stderr, "selfscale: %s\n", strings.TrimSpace(err.Error()))
	var usage *usageError
	if errors.As(err, &usage) {
		fmt.Fprintf(stderr, "selfscale: '%s --help' lists commands and flags\n", usage.command)
	}
	return workflows.ExitCode(err)
}

// Interrupted is the error of a command that was interrupted after it may have changed something. It says what stays.
type Interrupted string

func (i Interrupted) Error() string { return "interrupted; " + string(i) }

// usageError is an error in the command line.
type usageError struct {
	error
	command string
}

func (e *usageError) Unwrap() error { return e.error }

// Usagef returns an error in the command line.
func Usagef(cmd *cobra.Command, format string, args ...any) error {
	return &usageError{schemas.Errorf(schemas.CodeInvalidConfig, format, args...), cmd.CommandPath()}
}

// NoArgs returns an error if there are arguments besides flags.
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return Usagef(cmd, "%s takes flags only, but was given %q", cmd.Name(), args[0])
	}
	return nil
}

// FlagError returns the message for a wrong flag.
func FlagError(cmd *cobra.Command, err error) error {
	if errors.Is(err, pflag.ErrHelp) {
		return err
	}
	var notExist *pflag.NotExistError
	var missing *pflag.ValueRequiredError
	var invalid *pflag.InvalidValueError
	switch {
	case errors.As(err, &notExist):
		dashes := "--"
		if notExist.GetSpecifiedShortnames() != "" {
			dashes = "-"
		}
		return Usagef(cmd, "%s has no flag %s%s", cmd.CommandPath(), dashes, notExist.GetSpecifiedName())
	case errors.As(err, &missing):
		return Usagef(cmd, "--%s must have a value, but has none", missing.GetFlag().Name)
	case errors.As(err, &invalid):
		kind := map[string]string{
			"int32": "a whole number", "int": "a whole number", "uint16": "a number from 0 to 65535", "float64": "a number",
			"duration": "a duration such as 90s or 2m", "time": "a time such as 2026-01-31T06:00:00Z", "bool": "true or false",
		}[invalid.GetFlag().Value.Type()]
		var rule *schemas.Error
		if errors.As(invalid.Unwrap(), &rule) { // of a flag with a rule of its own
			return Usagef(cmd, "--%s %s", invalid.GetFlag().Name, rule)
		}
		if kind == "" {
			kind = "a valid " + invalid.GetFlag().Value.Type()
		}
		return Usagef(cmd, "--%s must be %s, but is %q", invalid.GetFlag().Name, kind, invalid.GetValue())
	}
	return Usagef(cmd, "%s", err)
}

// aliasesInHelp is the part of cobra's help that would show the old names of a command.
var aliasesInHelp = regexp.MustCompile(`(?s)\{\{if gt \(len \.Aliases\) 0\}\}.*?\{\{end\}\}`)

// HelpWidth is the number of columns of the help.
const HelpWidth = 100

// SetUsage makes the help of all commands describe their flags with a function, and leave out their old names.
func SetUsage(root *cobra.Command, flagUsages func(*pflag.FlagSet) string) {
	cobra.AddTemplateFunc("flagUsages", flagUsages)
	template := aliasesInHelp.ReplaceAllString(root.UsageTemplate(), "")
	root.SetUsageTemplate(strings.Replace(template, ".LocalFlags.FlagUsages", "flagUsages .LocalFlags", 1))
}
