// Demo is selfscale demo alone. It compiles sooner, because it has no server, no training and no client of a cluster.
package main

import (
	"os"

	"github.com/self-scaling/self-scaling/cmd/internal/memory"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
)

func main() {
	memory.Limit()
	os.Exit(terminal.DemoMain(comparison.Demo, os.Args[1:], os.Stdout, os.Stderr))
}
