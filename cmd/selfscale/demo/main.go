// Demo is selfscale demo alone. It compiles sooner, because it has no server and no training.
package main

import (
	"os"

	"github.com/self-scaling/self-scaling/cmd/internal/memory"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
)

func main() {
	memory.Limit()
	os.Exit(cli.Main(cli.Commands{Demo: report.Demo}, "", append([]string{"demo"}, os.Args[1:]...), os.Stdout, os.Stderr))
}
