package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/history"
	"github.com/self-scaling/self-scaling/store/samples"
)

// inMemory is the number of components whose tables are in memory at the same time.
const inMemory = 64

// fromStore reads the usage that an installation has measured. The autoscalers are those of its
// newest day. A component without one has the autoscaler that the options describe.
func fromStore(ctx context.Context, o *cli.UsageOptions, hpas *manifests.File, c cli.Console) (*input, error) {
	reading := c.Progress.Stage("reading "+o.Store, 0)
	defer reading.Done()
	store, err := client.OpenStore(ctx, o.Store, true)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	snapshot, err := samples.New(store.Store, samples.Options{}).Snapshot(ctx)
	if errors.Is(err, artifact.ErrNotFound) {
		return nil, store.Nothing("usage")
	}
	if err != nil {
		return nil, fmt.Errorf("store %s: %w", o.Store, err)
	}
	in := &input{Input: comparison.Input{Source: "store " + o.Store, To: snapshot.Head.Manifest.To.UTC().Truncate(day)}}
	in.From = in.To.Add(-time.Duration(o.Days) * day)
	if first := snapshot.Head.Manifest.From.UTC().Truncate(day); first.After(in.From) {
		in.From = first
	}
	if !in.From.Before(in.To) {
		return nil, comparison.TooShort(&in.Input)
	}
	ids, err := snapshot.Components(ctx, in.From, in.To)
	if err != nil {
		return nil, fmt.Errorf("store %s: %w", o.Store, err)
	}
	if len(o.Namespaces) > 0 {
		ids = slices.DeleteFunc(ids, func(id schemas.ComponentID) bool { return !slices.Contains(o.Namespaces, id.Namespace) })
	}
	decided, _, err := forecasts.LatestDecisions(ctx, store.Store)
	if err != nil {
		return nil, fmt.Errorf("store %s: %w", o.Store, err)
	}
	policies := map[schemas.ComponentID]*schemas.Policy{}
	for _, d := range decided.Decisions {
		policies[d.Component] = &d.Policy
	}
	var missing lack
	for some := range slices.Chunk(ids, inMemory) {
		if err := in.stored(ctx, snapshot, some, o, policies, &missing); err != nil {
			return nil, fmt.Errorf("store %s: %w", o.Store, err)
		}
	}
	var summaries []history.Summary
	for _, w := range in.Workloads {
		summaries = append(summaries, history.Summary{Component: w.ID, Requests: w.Requests, CPULimit: w.CPULimit, Load: w.Load != nil})
	}
	in.match(hpas, summaries, in.To)
	if missing.autoscalers {
		in.Notes = append(in.Notes, "The store does not know all autoscalers. "+assumed)
	}
	if missing.minutes {
		in.Notes = append(in.Notes, fmt.Sprintf("On some of the simulated days, the usage is known only every %.0f minutes, which hides shorter peaks.", snapshot.Step().Minutes()))
	}
	return in, nil
}

// lack says what a store does not know of all components.
type lack struct{ autoscalers, minutes bool }

// stored adds components of a store.
func (in *input) stored(ctx context.Context, from *samples.Snapshot, ids []schemas.ComponentID, o *cli.UsageOptions, policies map[schemas.ComponentID]*schemas.Policy, missing *lack) error {
	histories, err := from.Histories(ctx, ids, in.From, in.To)
	if err != nil {
		return err
	}
	minutes, err := from.Minutes(ctx, ids, in.From, in.To)
	if err != nil {
		return err
	}
	scaled, err := from.Scaled(ctx, ids, in.From, in.To)
	if err != nil {
		return err
	}
	for i := range histories {
		h := &histories[i]
		id := h.Component
		w := &workload{Subject: comparison.Subject{ID: id, Name: id.String(), Requests: h.Requests}, named: true}
		in.Workloads = append(in.Workloads, w)
		var setup *schemas.Setup
		if k, ok := slices.BinarySearchFunc(scaled, id, func(s samples.Scaled, id schemas.ComponentID) int { return s.Component.Compare(id) }); ok {
			if newest := scaled[k].Setup(); newest != nil {
				usual := *newest
				startup.SetUsual(&usual, scaled[k].Setups)
				setup = &usual
				w.noteStart(0, setup)
			}
			in.count(&w.Replicas, 0, scaled[k].Pods)
			in.count(&w.Ready, 0, scaled[k].Ready)
			for i, v := range scaled[k].MissedOf(cmp.Or(policies[id], &schemas.Policy{})) {
				in.known(&w.Missed)[i] = float32(v)
			}
		}
		var readings samples.Minutes
		if k, ok := slices.BinarySearchFunc(minutes, id, func(m samples.Minutes, id schemas.ComponentID) int { return m.Component.Compare(id) }); ok {
			readings = minutes[k]
		}
		in.fill(&w.CPU, h.Series[schemas.CPU], readings.CPU, missing)
		in.fill(&w.Load, h.Series[schemas.Custom], readings.Load, missing)
		for i, v := range readings.Backlog {
			in.known(&w.Backlog)[i] = float32(v)
		}
		w.stored(h, o.Load, policies[id])
		if setup == nil || len(setup.Utilization) == 0 && !setup.Others {
			w.assume(&o.Autoscaler, schemas.Triggers{})
			missing.autoscalers = true
			continue
		}
		w.triggered(setup)
		w.MaxReplicas, w.Targets, w.LeadTime = setup.MaxReplicas, setup.Utilization, time.Duration(setup.StartUp)
		if w.CPULimit = setup.CPULimit; setup.Others && setup.Triggers == nil {
			w.Left = "it also scales on other metrics"
		}
		if w.Behavior, err = replay.ParseBehavior(setup.Behavior, hpa.DefaultConfig()); err != nil {
			w.Left = err.Error()
		}
		if w.wantsMemory() {
			in.fill(&w.Memory, h.Series[schemas.Memory], readings.Memory, missing)
		}
	}
	return nil
}

// fill sets the usage of a resource from its readings. A minute without one has the mean of its
// bucket, as all minutes of the week that is only learned from.
func (in *input) fill(values *[]float32, buckets *schemas.Series, readings []float64, missing *lack) {
	if buckets == nil {
		return
	}
	to, learned := in.known(values), int(comparison.Week/time.Minute)
	for m := range to {
		v := math.NaN()
		if len(readings) > 0 {
			v = readings[m]
		}
		if math.IsNaN(v) {
			v = buckets.Mean[m/int(buckets.Step/time.Minute)]
			missing.minutes = missing.minutes || m >= learned && !math.IsNaN(v)
		}
		to[m] = float32(v)
	}
}
