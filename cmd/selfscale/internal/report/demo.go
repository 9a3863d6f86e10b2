package report

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
)

// The files of the demonstration.
const (
	pageFile    = "report.html"
	summaryFile = "summary.json"
)

// Demo is selfscale demo: the report on the usage that ships with the program.
func Demo(ctx context.Context, o cli.DemoOptions, c cli.Console) error {
	out, err := output.Open(o.Out)
	if err != nil {
		return err
	}
	defer out.Discard()
	in, err := recorded()
	if err != nil {
		return err
	}
	relMAE := forecastErrors(ctx, in)
	r, err := judge(ctx, in, &cli.ReportOptions{Protection: schemas.DefaultPolicy().Protection}, c)
	if err != nil {
		return err
	}
	var page bytes.Buffer
	summary, err := json.MarshalIndent(r.demoSummary(relMAE), "", "  ")
	if err := errors.Join(err, r.writeHTML(&page)); err != nil {
		return err
	}
	if err := errors.Join(out.WriteFile(summaryFile, append(summary, '\n')), out.WriteFile(pageFile, page.Bytes())); err != nil {
		return err
	}
	if err := out.Commit(); err != nil {
		return err
	}
	return r.writeTable(c.Out, []string{
		fmt.Sprintf("Open %s/%s to see charts of the worst six hours of each workload.", out.Path(), pageFile),
		"To get this report for your own workloads, without installing or changing anything, run:",
		"  selfscale report",
	})
}

// recorded returns the workloads that ship with the program.
func recorded() (*input, error) {
	workloads, err := demo.Workloads()
	if err != nil {
		return nil, err
	}
	in := &input{Source: "usage recorded in Kubernetes", From: demo.ReplayStart.Add(-week), To: demo.ReplayEnd}
	for i := range workloads {
		x := &workloads[i]
		w := &workload{
			ID: x.Component, Name: x.Component.String(), MinReplicas: x.MinReplicas, MaxReplicas: x.MaxReplicas,
			Targets: x.Utilization, Requests: x.Requests, LeadTime: x.StartUp,
		}
		usage, values := x.Demand[schemas.CPU], in.known(&w.CPU)
		for m := range values {
			if v := usage.At(in.From.Add(time.Duration(m) * time.Minute)); !math.IsNaN(v) {
				values[m] = float32(v)
			}
		}
		in.Workloads = append(in.Workloads, w)
	}
	return in, nil
}
