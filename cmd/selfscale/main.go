// Command selfscale shows on real usage what predictive autoscaling does, and
// turns a user's own usage into forecasts and a plan of floors. It needs no
// cluster.
package main

import (
	"context"
	"os"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/internal/hooks"
	"github.com/self-scaling/self-scaling/cmd/internal/memory"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/backtest"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/offline"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/serve"
)

// version is set by the linker.
var version string

func main() {
	memory.Limit()
	if len(os.Args) > 1 && os.Args[1] == "hook" { // for the chart, and not for people
		os.Exit(hooks.Main("selfscale hook", command.Version(version), os.Args[2:], os.Stdout, os.Stderr))
	}
	os.Exit(cli.Main(commands(), version, os.Args[1:], os.Stdout, os.Stderr))
}

// runBytes is what selfscale run stays within, together with the program's own pages
// half a GiB, as far as its history allows.
const runBytes = 448 << 20

// reportBytes is what selfscale report stays within, as far as its workloads allow.
const reportBytes = 448 << 20

// commands says what each command does.
func commands() cli.Commands {
	version := command.Version(version)
	return cli.Commands{
		Demo: comparison.Demo,
		Report: func(ctx context.Context, o cli.ReportOptions, c cli.Console) error {
			memory.Within(ctx, reportBytes)
			memory.Ample()
			return report.Run(ctx, o, c)
		},
		Replay: func(ctx context.Context, o cli.ReplayOptions, c cli.Console) error {
			memory.Within(ctx, reportBytes)
			memory.Ample()
			return report.Replay(ctx, o, c)
		},
		Run: func(ctx context.Context, o cli.RunOptions, c cli.Console) error {
			memory.Within(ctx, runBytes)
			return offline.Run(ctx, o, c, version)
		},
		Serve: func(ctx context.Context, o cli.ServeOptions, c cli.Console) error {
			memory.Spare()
			return serve.Run(ctx, o, c, version)
		},
		Backtest: func(ctx context.Context, o cli.BacktestOptions, c cli.Console) error {
			return backtest.Run(ctx, o, c, version)
		},
		Pause: client.Pause, Release: client.Release, UI: client.UI,
		CreateEvent: client.CreateEvent, ListEvents: client.ListEvents, ShowEvent: client.ShowEvent, DeleteEvent: client.DeleteEvent,
		Forecast: client.Forecast, History: client.History,
		Status: client.Status, Savings: client.Savings, Services: client.Services, Manage: client.Manage, Start: client.Start, Runs: client.Runs,
		Decisions: client.Decisions, Explain: client.Explain, Balance: client.Balance, Doctor: client.Doctor, Names: client.Names,
		ListModels: client.ListModels, ShowModel: client.ShowModel, CompareModels: client.CompareModels,
		RollBackModel: client.RollBackModel(version, clock.RealClock{}.Now),
	}
}
