package report

import (
	"io"
	"os"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
)

// This prints the table of selfscale replay for the workloads of the demonstration, which docs/results.md has.
func BenchmarkOtherWays(b *testing.B) {
	for b.Loop() {
		source, subjects, err := comparison.Recorded()
		if err == nil {
			in := &input{Input: *source}
			for _, s := range subjects {
				in.Workloads = append(in.Workloads, &workload{Subject: *s})
			}
			err = replayAll(b.Context(), in, cli.ReplayOptions{}, cli.Console{Out: os.Stdout, Log: io.Discard})
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}
