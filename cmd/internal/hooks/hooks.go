// Package hooks has the commands that the hooks of the chart run. The controller has them, and selfscale
// has them after the word hook, so that a standalone installation needs one image.
package hooks

import (
	"context"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/schemas"
)

// Main runs the command that args begin with, and returns its exit code.
func Main(program, version string, args []string, stdout, stderr io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var err error
	switch name := strings.Join(args[:min(1, len(args))], ""); name {
	case "restore":
		err = Restore(ctx, program, version, args[1:], stdout, stderr)
	case "check":
		err = Check(ctx, program, args[1:], stdout)
	default:
		err = schemas.Errorf(schemas.CodeInvalidConfig, "the command must be restore or check, but is %q", name)
	}
	return command.Exit(program, err, stderr)
}
