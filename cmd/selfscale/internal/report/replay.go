package report

import (
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/chart"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
)

// Frontier is the answer of selfscale replay. Its JSON is that of -o json.
type Frontier struct {
	Source    string    `json:"source"`
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Workloads []string  `json:"workloads"`
	Ways      []Way     `json:"ways"`
	Notes     []string  `json:"notes"`
}

// Way is what all workloads come to if they are scaled in one way.
type Way struct {
	Name string `json:"name"`
	comparison.Outcome
}

// tried is a way to scale, which may depend on the workload.
type tried struct {
	name string
	way  func(*workload) (savings.Way, error)
}

// Replay is selfscale replay.
func Replay(ctx context.Context, o cli.ReplayOptions, c cli.Console) error {
	in, err := read(ctx, &o.UsageOptions, c)
	if err != nil {
		return err
	}
	return replayAll(ctx, in, o, c)
}

// replayAll replays usage that is read already.
func replayAll(ctx context.Context, in *input, o cli.ReplayOptions, c cli.Console) error {
	if err := in.keep(o.Workloads); err != nil {
		return err
	}
	from, err := in.Judged()
	if err != nil {
		return err
	}
	ways := waysOf(&o)
	f := &Frontier{Source: in.Source, From: from, To: in.To, Notes: in.Notes, Ways: make([]Way, len(ways))}
	for i := range o.Policies {
		f.Notes = append(f.Notes, caveats(&o.Policies[i], in, from)...)
	}
	results := make([][]replay.Totals, len(in.Workloads))
	stage := c.Progress.Stage("simulating", len(in.Workloads))
	defer stage.Done()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i, w := range in.Workloads {
		if w.Check(); w.Left != "" {
			f.Notes = append(f.Notes, fmt.Sprintf("%s is left out: %s.", w.Label(), w.Left))
			continue
		}
		f.Workloads = append(f.Workloads, w.Label())
		g.Go(func() (err error) {
			if err := ctx.Err(); err != nil {
				return err
			}
			var all []savings.Way
			for _, t := range ways {
				way, err := t.way(w)
				if err != nil {
					return err
				}
				all = append(all, way)
			}
			results[i], err = savings.Try(w.Replayed(in.From), from, in.To, all)
			stage.Add(1)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	stage.Done()
	if len(f.Workloads) == 0 {
		return schemas.Errorf(schemas.CodeInvalidData, "no workload can be simulated: %s", strings.Join(f.Notes, " "))
	}
	f.Notes = append(f.Notes, unmet(in, results, o.OffPeakMin)...)
	for k := range ways {
		var sum replay.Totals
		for _, r := range results {
			if r != nil {
				sum.Add(r[k])
			}
		}
		f.Ways[k] = Way{ways[k].name, comparison.OutcomeOf(&sum, 0)}
	}
	if o.Plot != "" {
		drawing := f.chart()
		write := drawing.WriteSVG
		if strings.EqualFold(filepath.Ext(o.Plot), ".png") {
			write = drawing.WritePNG
		}
		if err := output.File("plot", o.Plot, write); err != nil {
			return err
		}
	}
	if others := c.Warn(f.Notes, o.Output == cli.CSVOutput); o.Output == cli.TableOutput {
		f.Notes = others
	}
	return f.write(c.Out, o.Output)
}

// unmet returns notes on the workloads whose SLO or off-peak minimum has not done what it was given for. The last two
// results of each are those without and with an off-peak minimum, if there is one.
func unmet(in *input, results [][]replay.Totals, offPeakMin int32) (notes []string) {
	warnings := comparison.SLOWarnings{}
	var tooHigh, notChosen []string
	for i, w := range in.Workloads {
		r := results[i]
		if r == nil {
			continue
		}
		warnings.Add(w.Label(), w.SLOStatus())
		switch {
		case offPeakMin >= max(1, w.MinReplicas):
			tooHigh = append(tooHigh, fmt.Sprintf("%s (%d)", w.Label(), w.MinReplicas))
		case offPeakMin > 0 && r[len(r)-1] == r[len(r)-2]:
			notChosen = append(notChosen, w.Label())
		}
	}
	if tooHigh != nil {
		notes = append(notes, fmt.Sprintf("--off-peak-min %d is not below the minReplicas of %s, so it lowers nothing there.", offPeakMin, comparison.SomeOf(tooHigh)))
	}
	if notChosen != nil {
		notes = append(notes, fmt.Sprintf("The minReplicas of %s is not lowered. That takes a week of usage in which it would have saved at least 1 %% without more bad minutes.", comparison.SomeOf(notChosen)))
	}
	return append(notes, warnings.Notes()...)
}

// keep removes all workloads but the named ones.
func (in *input) keep(names []string) error {
	if len(names) == 0 {
		return nil
	}
	var kept []*workload
	for _, name := range names {
		before := len(kept)
		for _, w := range in.Workloads {
			if w.Label() == name || w.Name == name {
				kept = append(kept, w)
			}
		}
		if len(kept) == before {
			return schemas.Errorf(schemas.CodeNotFound, "there is no workload %q with an autoscaler in %s", name, in.Source)
		}
	}
	in.Workloads = kept
	return nil
}

// waysOf returns the ways to try. The first one is the present one.
func waysOf(o *cli.ReplayOptions) []tried {
	quantile, price := float64(o.Quantile)/100, tuning.PriceOf(o.Protection)
	always := func(w savings.Way) func(*workload) (savings.Way, error) {
		return func(*workload) (savings.Way, error) { return w, nil }
	}
	ours := savings.Way{Floors: savings.Forecast, Quantile: quantile, Price: price}
	out := []tried{{"HPA today", always(savings.Way{})}}
	for _, p := range o.Policies {
		out = append(out, tried{p.Name, func(w *workload) (savings.Way, error) { return wayOf(&p, w) }})
	}
	for _, t := range o.Targets {
		with := ours
		with.Target = float64(t) / 100
		out = append(out, tried{fmt.Sprintf("HPA at %d %%", t), always(savings.Way{Target: with.Target})}, tried{fmt.Sprintf("self-scaling, HPA at %d %%", t), always(with)})
	}
	if o.OffPeakMin > 0 {
		policy, lowered := schemas.DefaultPolicy(), ours
		policy.OffPeakMinReplicas = o.OffPeakMin
		lowered.Policy = &policy
		out = append(out, tried{"self-scaling", always(ours)}, tried{fmt.Sprintf("self-scaling, off-peak minimum %d", o.OffPeakMin), always(lowered)})
	}
	if len(out) > 1 {
		return out
	}
	return append(out,
		tried{"HPA with a target 20 points lower", func(w *workload) (savings.Way, error) {
			return savings.Way{Target: max(.1, w.Replayed(time.Time{}).Target()-.2)}, nil
		}},
		tried{"HPA that scales down after 15 minutes", always(savings.Way{Stabilization: 15 * time.Minute})},
		tried{"HPA that scales down after 30 minutes", always(savings.Way{Stabilization: 30 * time.Minute})},
		tried{"floors by a timetable (cron)", always(savings.Way{Floors: savings.Cron})},
		tried{"floors as needed yesterday", always(savings.Way{Floors: savings.Yesterday})},
		tried{"last week's maximum of the next half hour", always(savings.Way{Floors: savings.LastWeek})},
		tried{"half the most pods of this hour of the week", always(savings.Way{Floors: savings.HalfOfHour})},
		tried{"self-scaling", always(ours)},
		tried{perfect, always(savings.Way{Floors: savings.Perfect})},
	)
}

// wayOf returns how a policy scales a workload. Without a quantile in the policy, each day has
// the best one.
func wayOf(p *cli.TriedPolicy, w *workload) (savings.Way, error) {
	base := schemas.DefaultPolicy()
	base.MinReplicas, base.MaxReplicas, base.CPUUtilization = w.MinReplicas, w.MaxReplicas, cmp.Or(w.Targets[schemas.CPU], base.CPUUtilization)
	base.LeadTime = cmp.Or(w.LeadTime, base.LeadTime)
	id, _ := w.component()
	policy, err := p.Policy(id.Component, base)
	if err != nil {
		return savings.Way{}, err
	}
	out := savings.Way{
		MinReplicas: policy.MinReplicas, MaxReplicas: policy.MaxReplicas, Target: policy.CPUUtilization, LeadTime: policy.LeadTime,
		Floors: savings.Forecast, Price: tuning.PriceOf(policy.Protection), Policy: &policy,
	}
	if w.Load != nil && w.Triggers != nil {
		out.Target = 0 // a policy has none for a load
	}
	if policy.QuantileFrom == schemas.FromPolicy {
		out.Quantile = policy.Quantile
	}
	if policy.Mode == schemas.Off {
		out.Floors = savings.NoFloors
	}
	return out, nil
}

func (f *Frontier) write(w io.Writer, form string) error {
	if done, err := cli.WriteAnswer(w, form, f); done {
		return err
	}
	if form == cli.CSVOutput {
		lines := [][]string{{"way", "bad_minutes", "replica_hours"}}
		for _, x := range f.Ways {
			lines = append(lines, []string{output.Cell(x.Name), strconv.Itoa(x.BadMinutes), strconv.FormatFloat(x.ReplicaHours, 'f', 1, 64)})
		}
		return csv.NewWriter(w).WriteAll(lines)
	}
	r := &comparison.Report{}
	t := cli.NewTable(cli.Left("way to scale"), cli.Right("bad min"), cli.Right("replica-hours"), cli.Left(""))
	today := f.Ways[0].Outcome
	for i, x := range f.Ways {
		cells := r.Cells(&comparison.Outcomes{Today: today, SelfScaling: x.Outcome}, true)
		if i == 0 {
			t.Row(x.Name, cells[0], cells[1])
			continue
		}
		mark := ""
		if f.best(i) {
			mark = "no other way has fewer of both"
		}
		t.Row(x.Name, cells[2], cells[3], mark)
	}
	of := strings.Join(f.Workloads, ", ")
	if len(f.Workloads) > 3 {
		of = fmt.Sprintf("%d workloads", len(f.Workloads))
	}
	if _, err := fmt.Fprintf(w, "%s of %s, from %s\n\n", comparison.Counted(int(f.To.Sub(f.From)/day), "day", "days"), of, f.Source); err != nil {
		return err
	}
	if err := t.Print(w); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "\n%s\n%s\n", comparison.BadMinutes, strings.Join(f.Notes, "\n"))
	return err
}

// perfect names the way that nobody can choose. It does not compete with the others.
const perfect = "a perfect forecast (the limit)"

// best reports whether no other way has fewer bad minutes and fewer replica-hours.
func (f *Frontier) best(i int) bool {
	x := f.Ways[i].Outcome
	return f.Ways[i].Name != perfect && !slices.ContainsFunc(f.Ways, func(y Way) bool {
		return y.Name != perfect && y.BadMinutes <= x.BadMinutes && y.ReplicaHours <= x.ReplicaHours && (y.BadMinutes < x.BadMinutes || y.ReplicaHours < x.ReplicaHours)
	})
}

func (f *Frontier) chart() *chart.Frontier {
	out := &chart.Frontier{Title: "Bad minutes and cost of " + comparison.Counted(len(f.Workloads), "workload", "workloads"), X: "replica-hours", Y: "bad minutes"}
	for i, x := range f.Ways {
		out.Points = append(out.Points, chart.Labelled{Label: x.Name, X: x.ReplicaHours, Y: float64(x.BadMinutes), Best: f.best(i)})
	}
	return out
}
