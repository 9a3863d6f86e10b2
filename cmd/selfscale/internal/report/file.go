package report

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// fromFile reads the usage of a file. A component has its autoscaler in the file of --hpa, or
// else the one that the options describe.
func fromFile(ctx context.Context, o *cli.UsageOptions, hpas *manifests.File, c cli.Console) (*input, error) {
	reading := c.Progress.Stage("reading "+o.History, 0)
	defer reading.Done()
	options := o.File
	options.Step = time.Minute
	file, err := hpas.ReadUsage(ctx, o.History, options, o.Triggers, o.Load)
	if err != nil {
		return nil, err
	}
	in := &input{Input: comparison.Input{Source: file.Name, To: file.To.Truncate(day)}}
	in.From = in.To.Add(-time.Duration(o.Days) * day)
	if first := file.From.Truncate(day); first.After(in.From) {
		in.From = first
	}
	if !in.From.Before(in.To) {
		return nil, comparison.TooShort(&in.Input)
	}
	components := file.Summaries()
	in.Notes = slices.Clone(file.Notes)
	for _, w := range file.Warnings {
		in.Notes = append(in.Notes, "Warning: "+w)
	}
	all := map[schemas.ComponentID]*workload{}
	for i, x := range components {
		components[i].Container = cmp.Or(x.Container, o.File.Labels["container"])
		w := &workload{Subject: comparison.Subject{ID: x.Component, Name: x.Component.String(), Requests: x.Requests, Step: file.Step}}
		// A few rows must not take the memory of weeks.
		if in.Workloads = append(in.Workloads, w); x.Known >= day/2 {
			all[w.ID] = w
		} else {
			w.Left = "the file has less than a day of its usage"
		}
	}
	in.match(hpas, components, file.To)
	if len(all) == 0 && slices.ContainsFunc(components, func(x history.Summary) bool { return x.CPU || x.Load }) {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: the usage of a workload must cover at least 3 whole days, but none has the rows of one, from %s to %s",
			in.Source, file.From.Format(time.DateOnly), file.To.Format(time.DateOnly))
	}
	var last *workload
	err = file.Samples(ctx, in.From, in.To, file.Step, func(s *schemas.Sample) error {
		if last == nil || last.ID != s.Component {
			last = all[s.Component]
		}
		if last != nil {
			last.add(in, s, file.Step)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(in.Workloads, func(w *workload) bool { return w.CPU != nil || w.Load != nil }) {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: must have the CPU usage, but has none: a column load needs --load-target, --queue-target or --hpa", in.Source)
	}
	requested := false
	for _, w := range in.Workloads {
		w.Stated.LoadPerPod = o.Load.LoadPerPod
		if w.Autoscaler == "" {
			w.assume(&o.Autoscaler, o.Triggers)
		} else {
			w.LeadTime = time.Duration(*cmp.Or(o.Autoscaler.LeadTime, new(schemas.Duration)))
		}
		if w.Requests[schemas.CPU] > 0 || w.Triggers != nil && w.Targets[schemas.CPU] == 0 {
			requested = true
		} else {
			w.Left = "the file has no CPU request of its pods; set one with --cpu-request"
		}
	}
	if !requested {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: must say what CPU a pod requests, but does not: name it with --cpu-request, such as --cpu-request 250m", in.Source)
	}
	if hpas == nil {
		in.Notes = append(in.Notes, "The file has no autoscalers. "+assumed)
	}
	if file.Step > time.Minute {
		in.Notes = append(in.Notes, fmt.Sprintf("The usage is known every %d minutes. It hides shorter peaks, so there were more bad minutes than all columns show.", file.Step/time.Minute))
	}
	return in, in.state(o.Load)
}

// match gives the workloads their manifests and their footprints. Summaries has one for each workload,
// and reaches up to an end.
func (in *input) match(hpas *manifests.File, summaries []history.Summary, end time.Time) {
	autoscalers, notes := hpas.Match(summaries)
	in.Notes = append(in.Notes, notes...)
	for i, x := range summaries {
		w := in.Workloads[i]
		if a := autoscalers[w.ID]; a != nil {
			w.Namespace, w.Name, w.ref, w.unit = a.Workload.Namespace, a.Workload.Name, a.Workload, a.Unit
			w.scaledBy(a.Description, hpas)
		}
		w.fit(containers{x.Container: {
			Requests: x.Requests, Limits: schemas.Requests{schemas.CPU: x.CPULimit}, Resized: x.Resized, MemoryPeak: x.MemoryPeak, EarlierPeak: x.EarlierPeak, Watched: x.Watched, Killed: x.Killed,
		}}, end)
	}
}

// assumed is the note on autoscalers that are not known.
const assumed = "Each workload is simulated with the HPA that the table shows. To describe yours, use --min, --max and --cpu-percent."

// assume gives the workload an autoscaler for its load, or else for CPU. What is not set follows from the usage: the
// fewest replicas that there were, and as many as the busiest minute needs.
func (w *workload) assume(s *schemas.Settings, t schemas.Triggers) {
	standard := schemas.DefaultPolicy()
	target := standard.CPUUtilization
	if s.CPUUtilization != nil {
		target = float64(*s.CPUUtilization) / 100
	}
	w.Targets = map[schemas.Resource]float64{schemas.CPU: target}
	usage, each := w.CPU, w.Requests[schemas.CPU]*target
	if t.Target = cmp.Or(t.Target, w.Requests[schemas.Custom]); w.Load != nil && t != (schemas.Triggers{}) {
		p := w.Policy()
		t.Cooldown = schemas.Duration(5 * time.Minute) // as KEDA has it by default
		if w.Triggers, usage, each = &t, w.Load, cmp.Or(t.Target, p.Serves(0)*target); s.CPUUtilization == nil {
			w.Targets = nil
		}
	}
	if s.LeadTime != nil {
		w.LeadTime = time.Duration(*s.LeadTime)
	}
	highest, fewest, most := 0., int32(schemas.MaxReplicas), standard.MaxReplicas
	for _, v := range usage {
		highest = max(highest, zero(v))
	}
	for _, v := range w.Replicas {
		if n := int32(zero(v)); n > 0 || v == 0 && w.Triggers != nil { // only a trigger wakes it
			fewest, most = min(fewest, n), max(most, n)
		}
	}
	if fewest == schemas.MaxReplicas {
		fewest = standard.MinReplicas
	}
	if each > 0 {
		most = max(most, replicas.Ceil(highest, each))
	}
	if w.MinReplicas = fewest; s.MinReplicas != nil {
		w.MinReplicas = *s.MinReplicas
	}
	if w.MaxReplicas = max(most, w.MinReplicas); s.MaxReplicas != nil {
		w.MaxReplicas = *s.MaxReplicas
		w.MinReplicas = min(w.MinReplicas, w.MaxReplicas)
	}
}

// zero returns a value, or 0 if it is unknown.
func zero(v float32) float64 {
	if math.IsNaN(float64(v)) {
		return 0
	}
	return float64(v)
}
