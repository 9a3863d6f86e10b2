// Package cli is the command line of selfscale: its commands, flags, help, exit codes and
// forms of output. The caller gives it the functions of the commands as [Commands].
//
// Results go to standard output. Progress and the error message go to standard error.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// Commands holds the function of each command.
type Commands struct {
	Demo     Func[DemoOptions]
	Report   Func[ReportOptions]
	Replay   Func[ReplayOptions]
	Serve    Func[ServeOptions]
	Run      Func[RunOptions]
	Forecast Func[ForecastOptions]
	History  Func[HistoryOptions]
	Backtest Func[BacktestOptions]

	Status    Func[StatusOptions]
	Services  Func[ServicesOptions]
	Savings   Func[SavingsOptions]
	Manage    Func[ManageOptions]
	Pause     Func[PauseOptions] // and resume
	Release   Func[ReleaseOptions]
	Start     Func[StartOptions] // train and infer
	Runs      Func[RunsOptions]
	Decisions Func[DecisionsOptions]
	Explain   Func[ExplainOptions]
	Balance   Func[BalanceOptions]
	Doctor    Func[DoctorOptions]
	UI        Func[UIOptions]

	CreateEvent Func[EventOptions] // and check, and hold
	ListEvents  Func[EventOptions]
	ShowEvent   Func[EventOptions]
	DeleteEvent Func[EventOptions]

	ListModels    Func[ModelsOptions]
	ShowModel     Func[ShowModelOptions]
	CompareModels Func[CompareModelsOptions]
	RollBackModel Func[RollbackOptions]

	// Names returns the names that the shell completes.
	Names func(ctx context.Context, o NamesOptions) ([]string, error)
}

// Func is the function of a command. Its options are valid. It returns when ctx ends.
type Func[Options any] func(ctx context.Context, o Options, c Console) error

// Console holds the streams of a command.
type Console struct {
	Out      io.Writer // results
	Log      io.Writer // messages during a command
	Progress *Progress // the current stage
	Width    int       // columns of Out, or 0 if nobody knows
}

// PluginName is the name that the program needs as the plugin `kubectl selfscale`.
const PluginName = "kubectl-selfscale"

// isPlugin reports whether kubectl has called the program.
func isPlugin(cmd *cobra.Command) bool {
	return cmd.Root().Annotations[cobra.CommandDisplayNameAnnotation] != ""
}

// exitInterrupted is the exit code of interrupted programs in a shell.
const exitInterrupted = 130

// Main runs the command in args and returns its exit code: 0, 65 for invalid data, 75 for
// a temporary failure, 78 for a wrong flag or configuration, 70 for a bug, 130 after an
// interruption.
func Main(do Commands, version string, args []string, stdout, stderr io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	f, isFile := stderr.(*os.File)
	reporter := NewProgress(stderr, isFile && isTerminal(f), clock.RealClock{})
	root := newRoot(&do, version, Console{Out: stdout, Log: stderr, Progress: reporter, Width: widthOf(stdout)})
	called := strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe")
	if called == CompletionName {
		args = append([]string{cobra.ShellCompRequestCmd}, args...)
	}
	if called == PluginName || called == CompletionName {
		root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl selfscale"}
	}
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

func usagef(cmd *cobra.Command, format string, args ...any) error {
	return &usageError{schemas.Errorf(schemas.CodeInvalidConfig, format, args...), cmd.CommandPath()}
}

func newRoot(do *Commands, version string, console Console) *cobra.Command {
	root := &cobra.Command{
		Use:   "selfscale",
		Short: "Predictive autoscaling for Kubernetes",
		Long: `selfscale is the command line of self-scaling, a predictive autoscaler for Kubernetes. It forecasts
each workload's load, and raises the minReplicas of its HorizontalPodAutoscaler (HPA) before the
load arrives. That value is called the floor.

Start with selfscale demo, which simulates recorded workloads and needs no cluster. Then run
selfscale report to see the same for your own workloads.

Some commands need a running installation. Give its URL with --server, or reach it through your
cluster with --context, --kubeconfig or --installed-in. If your PATH has a link to this program
named kubectl-selfscale, you can also run it as ` + "`kubectl selfscale`" + `, which finds the
installation in kubectl's current cluster.`,
		Example: `  # compare the HPA alone with self-scaling, on 16 recorded workloads
  selfscale demo

  # do the same for your own workloads, without changing anything
  selfscale report

  # see how an installation is doing
  selfscale status`,
		SilenceErrors:              true,
		SilenceUsage:               true,
		Args:                       unknownCommand,
		RunE:                       func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SuggestionsMinimumDistance: 2,
	}
	root.SetFlagErrorFunc(flagError)
	root.Version = command.Version(version)
	root.SetVersionTemplate(versionLine(version))
	root.AddCommand(
		newVersion(version, console), newDemo(do.Demo, console), newReport(do.Report, console), newReplay(do.Replay, console), newServe(do.Serve, console), newRun(do.Run, console),
		newForecast(do, console), newHistory(do, console), newBacktest(do.Backtest, console),
		newStatus(do, console), newWorkloads(do, console), newSavings(do, console), newManage(do, console), newPause(do, console), newResume(do, console), newRelease(do.Release, console),
		newStart("train", "Train the forecasting models now", do, console),
		newStart("infer", "Compute new forecasts and floors now", do, console),
		newRuns(do, console), newDecisions(do, console), newExplain(do, console), newBalance(do, console), newDoctor(do.Doctor, console),
		newEvent(do, console), newHold(do, console), newModels(do, console), newUI(do, console),
	)
	setHelp(root)
	acceptOldFlags(root)
	return root
}

// unknownCommand returns an error for an unknown subcommand.
func unknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	hint := ""
	if similar := cmd.SuggestionsFor(args[0]); len(similar) > 0 {
		hint = ": did you mean " + strings.Join(similar, " or ") + "?"
	}
	below := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().CommandPath())
	return usagef(cmd, "unknown command %q%s", strings.TrimSpace(below+" "+args[0]), hint)
}

// noArgs returns an error if there are arguments besides flags.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usagef(cmd, "%s takes flags only, but was given %q", cmd.Name(), args[0])
	}
	return nil
}

// flagError returns the message for a wrong flag.
func flagError(cmd *cobra.Command, err error) error {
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
		return usagef(cmd, "%s has no flag %s%s", cmd.CommandPath(), dashes, notExist.GetSpecifiedName())
	case errors.As(err, &missing):
		return usagef(cmd, "--%s must have a value, but has none", missing.GetFlag().Name)
	case errors.As(err, &invalid):
		kind := map[string]string{
			"int32": "a whole number", "int": "a whole number", "uint16": "a number from 0 to 65535", "float64": "a number",
			"duration": "a duration such as 90s or 2m", "time": "a time such as 2026-01-31T06:00:00Z", "bool": "true or false",
		}[invalid.GetFlag().Value.Type()]
		var rule *schemas.Error
		if errors.As(invalid.Unwrap(), &rule) { // of a flag with a rule of its own
			return usagef(cmd, "--%s %s", invalid.GetFlag().Name, rule)
		}
		if kind == "" {
			kind = "a valid " + invalid.GetFlag().Value.Type()
		}
		return usagef(cmd, "--%s must be %s, but is %q", invalid.GetFlag().Name, kind, invalid.GetValue())
	}
	return usagef(cmd, "%s", err)
}
