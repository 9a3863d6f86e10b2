package cli_test

import (
	"context"
	"encoding/json"
	"os"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// The scripts run selfscale with commands that print the options they are given,
// or fail in the way that the folder to write asks for.
func TestMain(m *testing.M) {
	selfscale := func() {
		os.Exit(cli.Main(cli.Commands{
			Demo: func(ctx context.Context, o cli.DemoOptions, c cli.Console) error {
				switch o.Out {
				case "bad-data":
					return schemas.Errorf(schemas.CodeInvalidData, "usage.csv row 7: cpu must not be negative, but is -1")
				case "full-disk":
					return schemas.Errorf(schemas.CodeUnavailable, "output folder %s: no space left on device", o.Out)
				case "bug":
					return schemas.Errorf(schemas.CodeInternal, "there is a bug")
				case "interrupt":
					self, err := os.FindProcess(os.Getpid())
					if err != nil {
						return err
					}
					if err := self.Signal(os.Interrupt); err != nil {
						return err
					}
					<-ctx.Done()
					return ctx.Err()
				}
				return echo(ctx, o, c)
			},
			Run: echo[cli.RunOptions], Forecast: echo[cli.ForecastOptions], History: echo[cli.HistoryOptions],
			Backtest: echo[cli.BacktestOptions], Serve: echo[cli.ServeOptions],
			CreateEvent: echo[cli.EventOptions], Status: echo[cli.StatusOptions], Savings: echo[cli.SavingsOptions], Services: echo[cli.ServicesOptions], Manage: echo[cli.ManageOptions], Start: echo[cli.StartOptions], Runs: echo[cli.RunsOptions],
			Decisions: echo[cli.DecisionsOptions], Explain: echo[cli.ExplainOptions], Balance: echo[cli.BalanceOptions], Doctor: echo[cli.DoctorOptions], UI: echo[cli.UIOptions],
			ListModels: echo[cli.ModelsOptions], ShowModel: echo[cli.ShowModelOptions],
			CompareModels: echo[cli.CompareModelsOptions], RollBackModel: echo[cli.RollbackOptions],
			Names: func(_ context.Context, o cli.NamesOptions) ([]string, error) {
				if o.Kind != cli.Components {
					return []string{"one-of-the-" + string(o.Kind)}, nil
				}
				return []string{"shop/cart", "of/" + o.Token, "typed/" + o.Typed}, nil
			},
		}, "v1.2.3", os.Args[1:], os.Stdout, os.Stderr))
	}
	testscript.Main(m, map[string]func(){"selfscale": selfscale, cli.PluginName: selfscale, cli.CompletionName: selfscale})
}

func echo[Options any](_ context.Context, options Options, c cli.Console) error {
	e := json.NewEncoder(c.Out)
	e.SetIndent("", "  ")
	return e.Encode(options)
}

// exits runs a command and compares its exit code: exits 78 selfscale run.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits code command...")
	}
	err := ts.Exec(args[1], args[2:]...)
	code := "0"
	if err != nil {
		code = err.Error()
		if n, ok := err.(interface{ ExitCode() int }); ok {
			b, _ := json.Marshal(n.ExitCode())
			code = string(b)
		}
	}
	if code != args[0] {
		ts.Fatalf("%v ended with %s, want %s", args[1:], code, args[0])
	}
}

func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		Cmds:                map[string]func(ts *testscript.TestScript, neg bool, args []string){"exits": exits},
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
	})
}
