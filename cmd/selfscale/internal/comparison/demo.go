package comparison

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/recorded"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
	"github.com/self-scaling/self-scaling/schemas"
)

// The files of the demonstration.
const (
	pageFile    = "report.html"
	summaryFile = "summary.json"
)

// Demo is selfscale demo: the report on the usage that ships with the program.
func Demo(ctx context.Context, o terminal.DemoOptions, c terminal.Console) error {
	out, err := output.Open(o.Out)
	if err != nil {
		return err
	}
	defer out.Discard()
	in, subjects, err := Recorded()
	if err != nil {
		return err
	}
	relMAE := forecastErrors(ctx, in, subjects)
	r, err := Judge(ctx, in, subjects, &Options{Protection: schemas.DefaultPolicy().Protection}, c)
	if err != nil {
		return err
	}
	var page bytes.Buffer
	summary, err := json.MarshalIndent(r.demoSummary(relMAE), "", "  ")
	if err := errors.Join(err, r.WriteHTML(&page)); err != nil {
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

// Recorded returns the workloads that ship with the program.
func Recorded() (*Input, []*Subject, error) {
	workloads, err := recorded.Workloads()
	if err != nil {
		return nil, nil, err
	}
	in := &Input{Source: "usage recorded in Kubernetes", From: recorded.ReplayStart.Add(-Week), To: recorded.ReplayEnd}
	var subjects []*Subject
	for i := range workloads {
		x := &workloads[i]
		w := &Subject{
			ID: x.Component, Name: x.Component.String(), MinReplicas: x.MinReplicas, MaxReplicas: x.MaxReplicas,
			Targets: x.Utilization, Requests: x.Requests, LeadTime: x.StartUp,
		}
		usage := x.Demand[schemas.CPU]
		w.CPU = make([]float32, in.To.Sub(in.From)/time.Minute)
		for m := range w.CPU {
			w.CPU[m] = float32(usage.At(in.From.Add(time.Duration(m) * time.Minute)))
		}
		subjects = append(subjects, w)
	}
	return in, subjects, nil
}
