// Controller runs the control loop of an installation. It finds components, starts the
// pipelines on time, reports the state of each component in its policy, and releases
// floors that have expired or whose component may not have one.
//
//	controller            run until SIGTERM
//	controller restore    release every floor and exit, as an uninstall does
//	controller report     store the record of a run that has ended, and exit
package main

import (
	"context"
	"flag"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/self-scaling/self-scaling/cmd/internal/clusterflags"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/internal/hooks"
	"github.com/self-scaling/self-scaling/cmd/internal/memory"
)

// version is set by the linker.
var version string

func programVersion() string { return command.Version(version) }

// usualBytes is the memory of Go from which on the controller gives back at once what a listing of all pods has left.
const usualBytes = 64 << 20

func main() {
	memory.Limit()
	memory.Spare()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	memory.Within(ctx, usualBytes)
	os.Exit(Main(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

const help = `controller: run the control loop of an installation

The controller finds components, and creates a policy in mode Shadow for each new
service. It starts the pipelines that are due, watches runs, updates the status of
ScalingPolicies, and releases floors that have expired. If there are several replicas,
a Lease elects the one that does this work. All replicas read usage every minute, unless
the installation names a Prometheus server. If OTEL_EXPORTER_OTLP_ENDPOINT is set, runs
are traced by OpenTelemetry.

Usage:
  controller [flags]            run until SIGTERM
  controller restore [flags]    release every floor, delete the autoscalers that
                                self-scaling made, and exit; needs no store
  controller report [flags]     store the record of a run that has ended, and exit
                                ("controller report -help" lists its flags)
  controller check [flags]      compare the account's permissions with those it needs
                                ("controller check -help" lists its flags)

Flags:
`

// Main runs a command and returns its exit code, see [workflows.ExitCode]. A failure
// is one line on stderr.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	run := run
	switch {
	case len(args) > 0 && args[0] == "restore":
		return command.Exit("controller", hooks.Restore(ctx, "controller", programVersion(), args[1:], stdout, stderr), stderr)
	case len(args) > 0 && args[0] == "report":
		run, args = report, args[1:]
	case len(args) > 0 && args[0] == "check":
		return command.Exit("controller check", hooks.Check(ctx, "controller", args[1:], stdout), stderr)
	}
	return command.Exit("controller", run(ctx, args, stdout, stderr), stderr)
}

// common are the flags of commands that work on a cluster.
type common struct {
	scope   clusterflags.Flags
	log     command.Log
	version bool
}

func (c *common) register(flags *flag.FlagSet) {
	c.scope.Register(flags)
	c.log.Register(flags)
	flags.BoolVar(&c.version, "version", false, "print the version and end")
}
