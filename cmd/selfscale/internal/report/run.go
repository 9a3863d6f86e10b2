// Package report answers what self-scaling would have saved the workloads of a cluster or of a
// file. It reads the usage and the autoscalers, lets package comparison judge them, and writes
// policies and patches that follow the advice.
package report

import (
	"context"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/forecast/calendar"
)

// Run is selfscale report.
func Run(ctx context.Context, o cli.ReportOptions, c cli.Console) error {
	if err := writable(&o); err != nil {
		return err
	}
	in, err := read(ctx, &o.UsageOptions, c)
	if err != nil {
		return err
	}
	if o.Prices.GPUHour > 0 && in.unmeasured != nil {
		return fmt.Errorf("--price-gpu-hour needs the requests of containers: %w", in.unmeasured)
	}
	r, err := judge(ctx, in, &o, c)
	if err != nil {
		return err
	}
	r.Notes = append(r.Notes, r.unpatched()...)
	if o.Out != "" {
		if err := output.File("report", o.Out, r.WriteHTML); err != nil {
			return err
		}
	}
	var said []string
	if o.Write != "" {
		policies, patches, err := r.writeFiles(o.Write, o.Protection, o.Budget)
		if err != nil {
			return err
		}
		text := fmt.Sprintf("%s has %s and %s.", o.Write, comparison.Counted(policies, "ScalingPolicy", "ScalingPolicies"), comparison.Counted(patches, "patch", "patches"))
		if policies+patches > 0 {
			text += " Read them before you apply them."
		}
		said = append(said, text)
	}
	if others := c.Warn(r.Notes, o.Output == cli.CSVOutput); o.Output == cli.TableOutput {
		r.Notes = others
	}
	if o.Out != "" {
		said = append(said, o.Out+" has charts of the worst six hours of each workload.")
	}
	return r.Print(c.Out, o.Output, said)
}

func read(ctx context.Context, o *cli.UsageOptions, c cli.Console) (in *input, err error) {
	namespace := "" // of manifests without one, as for kubectl
	if len(o.Namespaces) == 1 && o.History == "" {
		namespace = o.Namespaces[0]
	}
	hpas, err := manifests.Read(o.HPA, namespace)
	if err != nil {
		return nil, err
	}
	calendars, err := calendar.Load(o.Calendars, o.Zones)
	if err != nil {
		return nil, err
	}
	switch {
	case o.History != "":
		in, err = fromFile(ctx, o, hpas, c)
	case o.Store != "":
		in, err = fromStore(ctx, o, hpas, c)
	default:
		in, err = fromCluster(ctx, o, hpas, c, time.Now())
	}
	if err != nil {
		return nil, err
	}
	for _, w := range in.Workloads {
		w.Capacity, w.Calendar = o.Autoscaler.PeakUtilization, calendars.Of(w.ID.Service)
		w.complete()
	}
	for _, warning := range calendars.Warnings() {
		in.Notes = append(in.Notes, "Warning: "+warning)
	}
	return in, nil
}

// result is a report whose rows know the objects of their workloads.
type result struct {
	*comparison.Report
	rows []row
}

// row is a row of a report, with its workload.
type row struct {
	*comparison.Workload
	of *workload
}

// judge replays all workloads.
func judge(ctx context.Context, in *input, o *cli.ReportOptions, c cli.Console) (*result, error) {
	var subjects []*comparison.Subject
	of := map[*comparison.Subject]*workload{}
	for _, w := range in.Workloads {
		if o.History+o.Store != "" || w.sharesGPU || w.main == "" {
			w.GPUs = o.GPUs
		}
		subjects = append(subjects, &w.Subject)
		of[&w.Subject] = w
	}
	options := &comparison.Options{Protection: o.Protection, Budget: o.Budget, OffPeakMin: o.OffPeakMin, Prices: o.Prices}
	r, err := comparison.Judge(ctx, &in.Input, subjects, options, c)
	if err != nil {
		return nil, err
	}
	out := &result{Report: r}
	for i := range r.Workloads {
		w := &r.Workloads[i]
		out.rows = append(out.rows, row{w, of[w.Subject()]})
	}
	return out, nil
}
