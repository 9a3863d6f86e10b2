package tuning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

// atOnce is the number of components whose usage is in memory at the same time.
const atOnce = 128

// Extend adds to the table of a day how each component is best scaled, for the components that
// the newest decisions are about. If ctx ends, the table has the choices that were made by then.
func Extend(ctx context.Context, store *artifact.Store, table *daily.Table) error {
	set, _, err := forecasts.LatestDecisions(ctx, store)
	if err != nil {
		return fmt.Errorf("read the decisions: %w", err)
	}
	choices, err := Chosen(ctx, store, set.Decisions, table.Day.Add(day))
	for id, c := range choices {
		i, ok := slices.BinarySearchFunc(table.Components, id, func(x daily.Component, id schemas.ComponentID) int { return x.ID.Compare(id) })
		if !ok {
			table.Components = slices.Insert(table.Components, i, daily.Component{ID: id})
		}
		table.Components[i].Choice = &c
	}
	return err
}

// Newest returns the choices of the newest daily table. There are none if it is older than
// two days.
func Newest(ctx context.Context, store *artifact.Store, now time.Time) (map[schemas.ComponentID]*schemas.Choice, error) {
	head, err := store.Latest(ctx, schemas.DailyHead)
	if errors.Is(err, artifact.ErrNotFound) || err == nil && now.Sub(head.Manifest.To) > 2*day {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	table, err := daily.Read(ctx, store, head)
	if err != nil {
		return nil, err
	}
	out := map[schemas.ComponentID]*schemas.Choice{}
	for i := range table.Components {
		out[table.Components[i].ID] = table.Components[i].Choice
	}
	return out, nil
}

// Chosen returns the best way to scale each component that a decision is about, from what the
// store knows up to end, the end of a UTC day. A component that may sleep, or of which less
// than a week is known by the minute, is absent. The policy is that of the decision. If ctx
// ends, Chosen returns the choices that it has made, and an error.
//
// The network that ships with the program forecasts, because one that was trained since has
// seen the days that are replayed.
func Chosen(ctx context.Context, store *artifact.Store, decisions []schemas.Decision, end time.Time) (map[schemas.ComponentID]schemas.Choice, error) {
	snapshot, err := samples.New(store, samples.Options{}).Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	before, err := Newest(ctx, store, end)
	if schemas.CodeOf(err) == schemas.CodeUnavailable {
		return nil, err
	}
	out := map[schemas.ComponentID]schemas.Choice{}
	policies := map[schemas.ComponentID]*schemas.Policy{}
	var ids []schemas.ComponentID // decisions are in the order of components
	for i := range decisions {
		if d := &decisions[i]; d.Policy.Mode != schemas.Off && d.Policy.MinReplicas > 0 && d.Formula != schemas.FormulaClassic {
			ids = append(ids, d.Component)
			policies[d.Component] = &d.Policy
		}
	}
	for len(ids) > 0 {
		some := ids[:min(atOnce, len(ids))]
		ids = ids[len(some):]
		minutes, err := snapshot.Minutes(ctx, some, end.Add(-Days*day), end)
		if err != nil {
			return nil, fmt.Errorf("read the usage by the minute: %w", err)
		}
		if len(minutes) == 0 {
			continue
		}
		histories, err := snapshot.Histories(ctx, some, end.Add(-schemas.DefaultHistoryDays*day), end)
		if err != nil {
			return nil, fmt.Errorf("read the histories: %w", err)
		}
		// The newest setup has the behavior of the autoscaler.
		scaled, err := snapshot.Scaled(ctx, some, end.Add(-time.Hour), end)
		if err != nil {
			return nil, fmt.Errorf("read the setups: %w", err)
		}
		setups := map[schemas.ComponentID]*schemas.Setup{}
		for i := range scaled {
			setups[scaled[i].Component] = scaled[i].Setup()
		}
		byID := map[schemas.ComponentID]*schemas.History{}
		for i := range histories {
			byID[histories[i].Component] = &histories[i]
		}
		// All processors take part. If ctx ends, the remaining components are skipped.
		var group errgroup.Group
		group.SetLimit(runtime.GOMAXPROCS(0))
		chosen := make([]*schemas.Choice, len(minutes))
		for i := range minutes {
			group.Go(func() error {
				if ctx.Err() != nil {
					return nil
				}
				id := minutes[i].Component
				c, ok, err := choose(policies[id], byID[id], &minutes[i], setups[id], before[id], end)
				if err != nil {
					return fmt.Errorf("replay %s: %w", id, err)
				}
				if ok {
					chosen[i] = &c
				}
				return nil
			})
		}
		if err := group.Wait(); err != nil {
			return nil, err
		}
		for i, c := range chosen {
			if c != nil {
				out[minutes[i].Component] = *c
			}
		}
		if err := ctx.Err(); err != nil {
			return out, schemas.WithCode(schemas.CodeUnavailable, err)
		}
	}
	return out, nil
}

// choose makes the choice for one component. Its setup and the choice of the day before may be
// nil.
func choose(p *schemas.Policy, h *schemas.History, m *samples.Minutes, setup *schemas.Setup, before *schemas.Choice, end time.Time) (schemas.Choice, bool, error) {
	if h == nil {
		return schemas.Choice{}, false, nil
	}
	start := end.Add(-Days * day)
	past := Past{
		Workload: replay.Workload{
			Demand:      map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: m.CPU}, schemas.Memory: {Start: start, Values: m.Memory}},
			Requests:    schemas.Requests{},
			Utilization: map[schemas.Resource]float64{},
			MinReplicas: p.MinReplicas, MaxReplicas: p.MaxReplicas, StartUp: p.LeadTime,
		},
		Series: map[schemas.Resource]*schemas.Series{}, End: end, PeakUtilization: p.PeakUtilization,
		Weights: pretrained.Weights(), MaxTarget: p.MaxTarget, Before: before, Live: mayFollow(p, h.Requests),
	}
	if setup != nil {
		var err error
		if past.Workload.Behavior, err = replay.ParseBehavior(setup.Behavior, hpa.DefaultConfig()); err != nil {
			return schemas.Choice{}, false, err
		}
	}
	for _, r := range schemas.PodResources() {
		request := h.Requests[r]
		if !(request > 0) || h.Series[r] == nil {
			continue
		}
		past.Workload.Requests[r], past.Series[r] = request, h.Series[r]
		// An autoscaler without a target for memory does not look at memory.
		if from := p.UtilizationFrom(r, schemas.Mean); r == schemas.CPU || from != schemas.FromDefault {
			past.Workload.Utilization[r] = p.Utilization(r)
		}
	}
	return past.Choose(PriceOf(p.Protection))
}

// PriceOf returns the price that a policy names.
func PriceOf(protection string) Price {
	switch protection {
	case "economy":
		return Economy
	case "strict":
		return Strict
	}
	if n, err := strconv.Atoi(protection); err == nil && n > 0 {
		return Price(n)
	}
	return Balanced
}

// Apply gives a policy the quantile that was chosen, unless people have set one. If self-scaling
// sets the target of the autoscaler, the policy has the best target and window, too. Apply returns
// the outcome that the policy then stands for, or the zero one.
func Apply(p *schemas.Policy, c *schemas.Choice) schemas.Outcome {
	if c == nil || p.QuantileFrom != "" || p.MinReplicas == 0 {
		return schemas.Outcome{}
	}
	p.Quantile, p.QuantileFrom, p.Choice = c.Floor.Quantile, schemas.FromReplay, c
	if !c.Tunes() || c.Best.Target > max(c.Floor.Target, cmp.Or(p.MaxTarget, schemas.DefaultMaxTarget)) || !setsTarget(p) {
		return c.Floor
	}
	if p.Quantile = c.Best.Quantile; c.Best.Target != c.Floor.Target {
		p.TunedTarget = c.Best.Target
	}
	if p.CPUUtilizationFrom != "" { // an autoscaler of self-scaling has no behavior
		p.TunedWindow = c.Best.StabilizationSeconds
	}
	return c.Best
}

// setsTarget reports whether self-scaling sets the target of the autoscaler: that of its own
// always, that of a user's HorizontalPodAutoscaler if the policy says so, and never that of a
// ScaledObject, which is in a trigger.
func setsTarget(p *schemas.Policy) bool {
	if p.CPUUtilizationFrom == "" {
		return p.CreateHPA
	}
	return p.Tuning == schemas.TuningApply && strings.HasPrefix(p.CPUUtilizationFrom, "HorizontalPodAutoscaler/")
}
