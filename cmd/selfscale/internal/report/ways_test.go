package report

import (
	"io"
	"os"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
)

// This prints the table of selfscale replay for the workloads of the demonstration, which docs/results.md has.
func BenchmarkOtherWays(b *testing.B) {
	for b.Loop() {
		in, err := recorded()
		if err == nil {
			err = replayAll(b.Context(), in, cli.ReplayOptions{}, cli.Console{Out: os.Stdout, Log: io.Discard})
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}
