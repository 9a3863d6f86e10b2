// Package cli is the command line of selfscale: its commands, flags, help, exit codes and
// forms of output. The caller gives it the functions of the commands as [Commands].
//
// Results go to standard output. Progress and the error message go to standard error.
package cli

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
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

// PluginName is the name that the program needs as the plugin `kubectl selfscale`.
const PluginName = "kubectl-selfscale"

// isPlugin reports whether kubectl has called the program.
func isPlugin(cmd *cobra.Command) bool {
	return cmd.Root().Annotations[cobra.CommandDisplayNameAnnotation] != ""
}

// Main runs the command in args and returns its exit code, see [terminal.Main].
func Main(do Commands, version string, args []string, stdout, stderr io.Writer) int {
	called := strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe")
	if called == CompletionName {
		args = append([]string{cobra.ShellCompRequestCmd}, args...)
	}
	return terminal.Main(func(console Console) *cobra.Command {
		root := newRoot(&do, version, console)
		if called == PluginName || called == CompletionName {
			root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl selfscale"}
		}
		return root
	}, args, stdout, stderr)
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
	root.SetFlagErrorFunc(terminal.FlagError)
	root.Version = command.Version(version)
	root.SetVersionTemplate(versionLine(version))
	root.AddCommand(
		newVersion(version, console), terminal.NewDemo(do.Demo, console), newReport(do.Report, console), newReplay(do.Replay, console), newServe(do.Serve, console), newRun(do.Run, console),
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
