// Package offline converts a file with a user's own usage to forecasts and a
// plan of floors for the next day. It uses the pipelines of a real installation
// and no cluster.
package offline

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/calendarview"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/manifest"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/embedded"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/history"
	"github.com/self-scaling/self-scaling/store/samples"
	"github.com/self-scaling/self-scaling/workflows"
)

// The files of a result, besides those of package output.
const (
	// StoreDir is the store for "selfscale forecast" and "selfscale history".
	StoreDir = "store"
	// DecisionsFile has one decision in JSON on each line.
	DecisionsFile = "decisions.jsonl"
	// PlanFile has each change of a floor.
	PlanFile = "plan.csv"
)

// Run is selfscale run.
func Run(ctx context.Context, o cli.RunOptions, c cli.Console, version string) error {
	profile, err := autoscaler.Profile(o.Profile)
	if err != nil {
		return err
	}
	if err := o.Policy.Validate(); err != nil {
		return err
	}
	hpas, err := manifests.Read(o.HPA, "")
	if err != nil {
		return err
	}
	calendars, err := calendar.Load(o.Calendars, o.Zones)
	if err != nil {
		return err
	}
	reading := c.Progress.Stage("reading "+o.History, 0)
	file, err := hpas.ReadUsage(ctx, o.History, o.File, o.Triggers, o.Load)
	reading.Done()
	if err != nil {
		return err
	}
	now, err := instant(o.Now, file)
	if err != nil {
		return err
	}
	catalog, notes := newAutoscalers(hpas, file, &o)
	notes = slices.Concat(file.Notes, notes)
	for _, w := range slices.Concat(file.Warnings, calendars.Warnings()) {
		notes = append(notes, "Warning: "+w)
	}
	out, err := output.Open(o.Out)
	if err != nil {
		return err
	}
	defer out.Discard()

	bucket := out.Bucket(StoreDir)
	var set forecasts.Set
	var results []runtime.Result
	seen := map[schemas.ComponentID]outlook{}
	var plan []Change
	// The decisions are made as in a cluster, but nobody gets their floors.
	binder := manifest.New(func(schemas.ComponentID, *autoscalingv2.HorizontalPodAutoscaler) error { return nil })
	table := samples.Options{Step: file.Step}
	pipelines, err := embedded.New(embedded.Config{
		Store:     artifact.New(bucket, artifact.Options{}),
		Collector: embedded.Always(collector.New(catalog, collector.Options{Step: file.Step, Backfill: samples.DefaultRetention})),
		Trainer:   trainer.Config{Options: train.DefaultOptions(), Calendars: calendars},
		Inference: inference.New(inference.Config{
			Framework: autoscaler.Only(profile, binder, calendarview.New(calendars)),
			Catalog:   func(context.Context) (inference.Catalog, error) { return catalog, nil },
			Table:     table,
			Decided: func(r *runtime.Result) {
				id := r.Candidate.Component
				known := look(r)
				if len(known.floors) > 0 {
					plan = append(plan, changes(id, known.floors, r.Decision.Policy.MinReplicas, now, catalog.of[id])...)
				}
				seen[id] = known
			},
			Done: func(s forecasts.Set, r []runtime.Result) { set, results = s, r },
		}),
		Version: version,
	})
	if err != nil {
		return err
	}
	defer pipelines.Close()
	for _, stage := range []struct{ name, pipeline string }{
		{"collecting", "collect"}, {"training", "train"}, {"forecasting and deciding", "infer"},
	} {
		if err := run(ctx, pipelines, stage.pipeline, stage.name, now, c); err != nil {
			// If the folder cannot be written, that error is the cause.
			return cmp.Or(bucket.Err(), err)
		}
		file.Release() // the store has a copy
	}
	slices.SortStableFunc(plan, func(a, b Change) int { return a.Time.Compare(b.Time) })
	writing := c.Progress.Stage("writing "+o.Out, 0)
	err = write(ctx, out, bucket, set, plan)
	writing.Done()
	if err != nil {
		return err
	}
	if err := out.Commit(); err != nil {
		return err
	}
	notes = c.Warn(notes, o.Output != cli.TableOutput)
	switch o.Output {
	case cli.CSVOutput:
		return writePlan(c.Out, plan)
	case cli.JSONOutput:
		_, err := cli.WriteAnswer(c.Out, o.Output, cli.List[Change]{Items: append([]Change{}, plan...)})
		return err
	}
	return tell(c.Out, file, now, results, seen, out.Path(), slices.ContainsFunc(plan, func(c Change) bool { return c.Patch != "" }), notes...)
}

// instant returns the time of the decision: the requested time, or the end of
// the history. There must be a bucket before it that is within the retention of
// the store.
func instant(asked time.Time, file *history.File) (time.Time, error) {
	first, last := file.From.Add(file.Step), file.To.Add(samples.DefaultRetention-file.Step)
	switch {
	case asked.IsZero():
		return file.To, nil
	case asked.Before(first):
		return time.Time{}, schemas.Errorf(schemas.CodeInvalidConfig, "--now must be at or after the end of the first bucket of %s (%s), but is %s", file.Name, first.Format(time.RFC3339), asked.Format(time.RFC3339))
	case asked.After(last):
		return time.Time{}, schemas.Errorf(schemas.CodeInvalidConfig, "--now must be within %d days after the end of %s (%s), but is %s", samples.DefaultRetention/(24*time.Hour), file.Name, file.To.Format(time.RFC3339), asked.Format(time.RFC3339))
	}
	return asked, nil
}

func run(ctx context.Context, p *embedded.Pipelines, pipeline, name string, now time.Time, c cli.Console) error {
	stage := c.Progress.Stage(name, 0)
	defer stage.Done()
	return p.Run(ctx, pipeline, now, func(r workflows.Run) {
		for _, s := range r.Steps {
			if s.Phase == workflows.Running && s.Progress.Total > 0 {
				stage.Set(s.Progress.Done, s.Progress.Total)
			}
		}
	})
}

// write fills the output folder.
func write(ctx context.Context, out *output.Dir, bucket artifact.Bucket, set forecasts.Set, plan []Change) error {
	file, err := out.Create(PlanFile)
	if err != nil {
		return err
	}
	if err := errors.Join(writePlan(file, plan), file.Close()); err != nil {
		return err
	}
	if err := writeDecisions(out, set.Decisions); err != nil {
		return err
	}
	return forecastsFile(ctx, out, artifact.New(bucket, artifact.Options{ReadOnly: true}))
}

// writeDecisions writes one decision on each line.
func writeDecisions(out *output.Dir, decisions []schemas.Decision) error {
	file, err := out.Create(DecisionsFile)
	if err != nil {
		return err
	}
	lines := bufio.NewWriter(file)
	encoder := json.NewEncoder(lines)
	for i := range decisions {
		if err := encoder.Encode(&decisions[i]); err != nil {
			return errors.Join(fmt.Errorf("write the decision about %s: %w", decisions[i].Component, err), file.Close())
		}
	}
	return errors.Join(lines.Flush(), file.Close())
}

// forecastsFile copies the newest forecasts to the place where users expect
// them.
func forecastsFile(ctx context.Context, out *output.Dir, store *artifact.Store) error {
	data, ok, err := forecasts.File(ctx, store)
	if err != nil || !ok {
		return err
	}
	return out.WriteFile(output.ForecastsFile, data)
}
