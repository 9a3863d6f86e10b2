package tuning

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

// atOnce is the number of components whose usage is in memory at the same time.
const atOnce = 128

// atOnceInAShard is the same in a shard of a larger fleet, where each batch has to read the files of all shards.
const atOnceInAShard = 342

// Extend adds to the table of a day how each component is best scaled, for the components that
// the newest decisions are about. If ctx ends, the table has the choices that were made by then.
func Extend(ctx context.Context, store *artifact.Store, table *daily.Table) error {
	set, _, err := forecasts.LatestDecisions(ctx, store)
	if err != nil {
		return fmt.Errorf("read the decisions: %w", err)
	}
	return extend(ctx, store, set.Decisions, table)
}

// Newest returns the choices of the newest daily table. There are none if it is older than
// two days.
func Newest(ctx context.Context, store *artifact.Store, now time.Time) (map[schemas.ComponentID]*schemas.Choice, error) {
	table, err := NewestTable(ctx, store, now)
	if err != nil || len(table.Components) == 0 {
		return nil, err
	}
	out := map[schemas.ComponentID]*schemas.Choice{}
	for i := range table.Components {
		out[table.Components[i].ID] = table.Components[i].Choice
	}
	return out, nil
}

// NewestTable returns the table that [Newest] reads, or an empty one.
func NewestTable(ctx context.Context, store *artifact.Store, now time.Time) (daily.Table, error) {
	head, err := store.Latest(ctx, schemas.DailyHead)
	if errors.Is(err, artifact.ErrNotFound) || err == nil && now.Sub(head.Manifest.To) > 2*day {
		return daily.Table{}, nil
	}
	if err != nil {
		return daily.Table{}, err
	}
	return daily.Read(ctx, store, head)
}

// Chosen returns the best way to scale each component that a decision is about, from what the
// store knows up to end, the end of a UTC day. A component that cannot be replayed, or of which less
// than a week is known by the minute, is absent. The policy is that of the decision. If ctx
// ends, Chosen returns the choices that it has made, and an error.
//
// Forecasts begin with the weights that ship with the program, because those that were trained since have
// seen the days that are replayed. The weights for live floors learn again, night by night.
func Chosen(ctx context.Context, store *artifact.Store, decisions []schemas.Decision, end time.Time) (map[schemas.ComponentID]schemas.Choice, error) {
	table := daily.Table{Day: end.Add(-day)}
	err := extend(ctx, store, decisions, &table)
	out := map[schemas.ComponentID]schemas.Choice{}
	for _, c := range table.Components {
		if c.Choice != nil {
			out[c.ID] = *c.Choice
		}
	}
	return out, err
}

func extend(ctx context.Context, store *artifact.Store, decisions []schemas.Decision, table *daily.Table) error {
	end := table.Day.Add(day)
	snapshot, err := samples.New(store, samples.Options{}).Snapshot(ctx)
	if err != nil {
		return err
	}
	before, err := Newest(ctx, store, end)
	if schemas.CodeOf(err) == schemas.CodeUnavailable {
		return err
	}
	newest := map[schemas.ComponentID]*schemas.Decision{}
	var ids []schemas.ComponentID // decisions are in the order of components
	for i := range decisions {
		if d := &decisions[i]; d.Policy.Mode != schemas.Off && d.Formula != schemas.FormulaClassic {
			ids = append(ids, d.Component)
			newest[d.Component] = d
			if d.Plateau != nil { // what its pods have reached earlier no longer counts
				delete(before, d.Component)
			}
		}
	}
	if err := addEvidence(ctx, snapshot, ids, newest, table); err != nil {
		return err
	}
	evidence := map[schemas.ComponentID]*schemas.Evidence{}
	for _, c := range table.Components {
		evidence[c.ID] = c.Evidence
	}
	batch := atOnce
	if store.Span() != (artifact.Span{}) {
		batch = atOnceInAShard
	}
	for some := range slices.Chunk(ids, batch) {
		weeks, err := measuredIn(ctx, snapshot, some, end.Add(-Days*day), end)
		if err != nil {
			return err
		}
		if len(weeks) == 0 {
			continue
		}
		histories, err := snapshot.Histories(ctx, some, end.Add(-schemas.DefaultHistoryDays*day), end)
		if err != nil {
			return fmt.Errorf("read the histories: %w", err)
		}
		if err := readLoads(ctx, snapshot, histories, weeks, before, end); err != nil {
			return fmt.Errorf("read the usage by the minute: %w", err)
		}
		// All processors take part. If ctx ends, the remaining components are skipped.
		var group errgroup.Group
		group.SetLimit(runtime.GOMAXPROCS(0))
		chosen, refused := make([]*schemas.Choice, len(some)), make([]error, len(some))
		for i, id := range some {
			group.Go(func() error {
				if ctx.Err() == nil && weeks[id] != nil {
					chosen[i], refused[i] = choose(newest[id], &histories[i], weeks[id], before[id], evidence[id], end)
				}
				return nil
			})
		}
		_ = group.Wait() // an error concerns its component only
		for i, id := range some {
			if refused[i] != nil {
				table.Of(id).NotReplayed = refused[i].Error()
			} else if chosen[i] != nil {
				table.Of(id).Choice = chosen[i]
			}
		}
		if err := ctx.Err(); err != nil {
			return schemas.WithCode(schemas.CodeUnavailable, err)
		}
	}
	return nil
}

// measured is what a store knows of a component by the minute.
type measured struct {
	samples.Minutes
	scaled samples.Scaled
	// followed and learned are those of [Past], for [minute.Span].
	followed, learned samples.Load
}

// readLoads adds the loads up to an end to what is known of some components. Before has their earlier choices.
func readLoads(ctx context.Context, s *samples.Snapshot, histories []schemas.History, known map[schemas.ComponentID]*measured, before map[schemas.ComponentID]*schemas.Choice, end time.Time) error {
	var whole, withoutIdle []samples.Load
	for i := range histories {
		if h := &histories[i]; known[h.Component] != nil {
			whole = append(whole, learned.LoadOf(h, 0))
			if c := before[h.Component]; c != nil && c.IdleCPU > 0 {
				withoutIdle = append(withoutIdle, learned.LoadOf(h, c.IdleCPU))
			}
		}
	}
	if err := errors.Join(s.Loads(ctx, whole, end.Add(-minute.Span), end), s.Loads(ctx, withoutIdle, end.Add(-minute.Span), end)); err != nil {
		return err
	}
	for _, l := range whole {
		known[l.Component].followed, known[l.Component].learned = l, l
	}
	for _, l := range withoutIdle {
		known[l.Component].learned = l
	}
	return nil
}

// lastWeek returns the [Days] before the end of what is known. The usage of the periods that a decision ignores is unknown.
func (m *measured) lastWeek(d *schemas.Decision, end time.Time) replay.Usage {
	start, ignored := end.Add(-Days*day), d.Ignored()
	last := func(values []float64) []float64 { return values[max(0, len(values)-Days*minutesADay):] }
	counted := func(values []float64) []float64 { return ignored.Blank(last(values), start, time.Minute) }
	return replay.Usage{
		Start: start, CPU: counted(m.CPU), Memory: counted(m.Memory), Load: counted(m.Load), Backlog: counted(m.Backlog),
		Pods: last(replay.Counts(m.scaled.Pods)), Ready: last(replay.Counts(m.scaled.Ready)), Missed: last(m.scaled.MissedOf(&d.Policy)),
	}
}

// measuredIn returns that of some components, which must be sorted. Those without readings are absent.
func measuredIn(ctx context.Context, s *samples.Snapshot, ids []schemas.ComponentID, from, to time.Time) (map[schemas.ComponentID]*measured, error) {
	minutes, err := s.Minutes(ctx, ids, from, to)
	if err != nil {
		return nil, fmt.Errorf("read the usage by the minute: %w", err)
	}
	scaled, err := s.Scaled(ctx, ids, from, to)
	if err != nil {
		return nil, fmt.Errorf("read how components were scaled: %w", err)
	}
	out := map[schemas.ComponentID]*measured{}
	for _, m := range minutes {
		out[m.Component] = &measured{Minutes: m}
	}
	for _, x := range scaled {
		if m := out[x.Component]; m != nil {
			m.scaled = x
		}
	}
	return out, nil
}

// choose makes the choice for one component, nil if too little is known. The choice of the day
// before and the evidence of its SLO may be nil.
func choose(d *schemas.Decision, h *schemas.History, week *measured, before *schemas.Choice, evidence *schemas.Evidence, end time.Time) (*schemas.Choice, error) {
	policy := d.Policy
	p, ignored := &policy, d.Ignored()
	tried := trial(p, evidence, d.Watch, end)
	slo.SetCapacity(p, evidence, tried)
	usage := week.lastWeek(d, end)
	usage.Load = ofMetric(usage.Load, h.Series[schemas.Custom])
	described, setup := replay.SetupOf(p, h.Requests), week.scaled.Setup()
	if setup != nil {
		*described = *setup
		described.MinReplicas, described.MaxReplicas = p.MinReplicas, p.MaxReplicas // those of the floors
		startup.SetUsual(described, week.scaled.Setups)
	}
	w, err := replay.Describe(described, *p, usage)
	if err != nil {
		return nil, err
	}
	past := Past{
		Workload: *w, Series: ignored.BlankSeries(h.Series), Ignored: ignored, End: end, LeadTime: p.LeadTime, Weights: pretrained.Weights(), Before: before,
		MaxTarget: maxTarget(p, d.Watch, end), Evidence: evidence, Trial: tried,
		MaxStep: p.MaxStep, Hold: p.Hold, Budget: p.Budget,
		Measured: &replay.Trace{Start: w.Serving.Start, Values: usage.CPU},
		Live:     mayFollow(p, h.Requests), KeepsWindow: w.Load() != schemas.CPU || !strings.HasPrefix(p.CPUUtilizationFrom, "HorizontalPodAutoscaler/"),
	}
	if start := end.Add(-minute.Span); week.followed.Metric == (w.Load() == schemas.Custom) {
		past.Followed = &replay.Trace{Start: start, Values: learned.Readings(&week.followed, start, ignored, h.Series[schemas.Custom])}
		past.Learned = &replay.Trace{Start: start, Values: learned.Readings(&week.learned, start, ignored, h.Series[schemas.Custom])}
	}
	past.allowOffPeak(d)
	c, ok, err := past.Choose(PriceOf(p.Protection))
	if !ok {
		return nil, err
	}
	noteCap(&c, w, described.CPULimit, end)
	return &c, nil
}

// ofMetric returns the readings without those from before a series, which ends with them. They are
// those of another metric.
func ofMetric(readings []float64, s *schemas.Series) []float64 {
	if s == nil {
		return nil
	}
	known := s.Measured()
	for i := range len(readings) - known.Len()*int(s.Step/time.Minute) {
		readings[i] = math.NaN()
	}
	return readings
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
	if c == nil || p.QuantileFrom != "" || p.MinReplicas == 0 && c.Metric == "" {
		return schemas.Outcome{}
	}
	p.Quantile, p.QuantileFrom, p.Choice = c.Floor.Quantile, schemas.FromReplay, c
	if !c.Tunes() || c.Metric != "" || c.Best.Target > highestTarget(c.Floor.Target, p.MaxTarget, p.StatesCapacity() || p.SLOCapacity > 0) || !setsTarget(p) {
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
