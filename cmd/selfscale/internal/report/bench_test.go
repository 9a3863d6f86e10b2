package report_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
)

// Ten times the workloads should take ten times as long, with -cpu 1.
func BenchmarkReportOfAFile(b *testing.B) {
	for _, workloads := range []int{3, 30} {
		b.Run(fmt.Sprint(workloads), func(b *testing.B) {
			rows, random := []byte("time,component,cpu,cpu_request\n"), rand.New(rand.NewPCG(1, 1))
			for minute := range 14 * 24 * 60 {
				for c := range workloads {
					rows = fmt.Appendf(rows, "%d,c%d,%.2f,0.5\n", 1772409600+60*minute, c, float64(1+minute/480%3)+random.ExpFloat64()/5)
				}
			}
			o := cli.ReportOptions{UsageOptions: cli.UsageOptions{History: filepath.Join(b.TempDir(), "usage.csv"), Days: 14}, Protection: "balanced", Output: cli.JSONOutput}
			if err := os.WriteFile(o.History, rows, 0o600); err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				if err := report.Run(b.Context(), o, cli.Console{Out: io.Discard, Log: io.Discard}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
