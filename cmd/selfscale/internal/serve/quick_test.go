//go:build closedloop

package serve

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

// quick calls what an installation calls, at a small part of its cost: histories stay in memory
// between the nights, forecasts end after an hour, and the training has the hand-written gradient.
type quick struct {
	t       *testing.T
	cluster *demo.Cluster
	store   *artifact.Store
	decider *runtime.Framework
	// prepare may change the candidates of a run. It is optional.
	prepare func([]*framework.Candidate)

	read, stored time.Time // the ends of the samples in memory and in the store
	histories    map[schemas.ComponentID]*schemas.History
	recent       map[schemas.ComponentID][]*schemas.Sample // for the budget
	decisions    []schemas.Decision
	night        daily.Table
	minutes      map[schemas.ComponentID][]float64 // of the load, from the start of its history
	models       map[schemas.ComponentID]minute.Model
	followers    []live.Follower
	plateaus     map[schemas.ComponentID]*schemas.Level
	flat         map[schemas.ComponentID]bool // since the last decisions
}

func newQuick(t *testing.T, cluster *demo.Cluster) *quick {
	profile, err := autoscaler.Profile("default")
	check(t, err)
	profile.Horizon = framework.Duration(time.Hour)
	q := &quick{
		t: t, cluster: cluster, store: artifact.New(membucket.New(nil), artifact.Options{}), read: demo.ReplayStart, stored: demo.ReplayStart,
		minutes: map[schemas.ComponentID][]float64{}, models: map[schemas.ComponentID]minute.Model{},
		recent:    map[schemas.ComponentID][]*schemas.Sample{},
		histories: map[schemas.ComponentID]*schemas.History{}, followers: make([]live.Follower, len(cluster.Source().Components())), flat: map[schemas.ComponentID]bool{},
	}
	q.decider, err = autoscaler.New(profile, 0, nil, runtime.Options{Plugins: []framework.Plugin{cluster.Binder()}})
	check(t, err)
	return q
}

// minute does what is due now.
func (q *quick) minute() {
	ctx, now := q.t.Context(), q.cluster.Clock().Now()
	if now.Sub(q.read) >= schemas.DefaultStep {
		q.decide(now)
		if now.Equal(now.Truncate(day)) {
			q.review(now)
			q.train(now)
		}
	}
	floors := map[schemas.ComponentID]schemas.LiveFloor{}
	for i := range q.decisions {
		d := &q.decisions[i]
		if d.Policy.TunedTarget > 0 {
			missed := q.cluster.Source().RecentMisses(d.Component, d.Policy.SLO, 5)
			if _, ok := live.Plateau(&d.Policy, q.cluster.RecentUtilization(d.Component)); ok && (missed == nil || slices.Contains(missed, 1)) {
				q.flat[d.Component] = true
			}
		}
		if o := d.OffPeak; o.Lowers(now) {
			readings, _ := q.cluster.Recent(d.Component)
			if floor.Doubt(o.MinReplicas, o.PerPod, readings) != "" || slices.Contains(q.cluster.Source().RecentMisses(d.Component, d.Policy.SLO, 5), 1) {
				floors[d.Component] = schemas.LiveFloor{Replicas: d.Policy.MinReplicas}
			}
		}
		if d.Live != nil {
			readings, at := q.cluster.Recent(d.Component)
			if d.Live.Metric != "" {
				readings = q.cluster.RecentMetric(d.Component, d.Live.Metric)
			}
			floors[d.Component] = schemas.LiveFloor{Replicas: max(floors[d.Component].Replicas, q.followers[i].Follow(d.Live, d.Policy.LeadTime, readings, at).Replicas)}
		}
	}
	_, err := q.cluster.ReconcileFloors(ctx, now, func(id schemas.ComponentID) bool { return !q.flat[id] })
	check(q.t, err)
	_, err = q.cluster.SetLiveFloors(ctx, now, floors)
	check(q.t, err)
}

func (q *quick) decide(now time.Time) {
	ctx := q.t.Context()
	check(q.t, q.cluster.Source().Samples(ctx, q.read, now, schemas.DefaultStep, q.remember))
	if q.read = now; len(q.flat) > 0 || len(q.plateaus) > 0 && now.Minute() == 0 {
		q.collect(now)
		snapshot, err := samples.New(q.store, samples.Options{}).Snapshot(ctx)
		check(q.t, err)
		q.plateaus, err = tuning.Plateaus(ctx, snapshot, q.decisions, now)
		check(q.t, err)
		clear(q.flat)
	}
	var candidates []*framework.Candidate
	for i, id := range q.cluster.Source().Components() {
		var previous *schemas.Decision
		if q.decisions != nil {
			previous = &q.decisions[i]
		}
		k := inference.NewCandidate(q.histories[id], now, q.cluster, previous)
		k.Plateau = q.plateaus[id]
		k.Doubt = tuning.OffPeakDoubt(&q.recentPast(id).Scaled, &k.Policy, now)
		q.decider.Ignore(k)
		tuning.Weigh(k, q.night.Of(id).Evidence)
		q.recentPast(id).Watch(k)
		tuning.Prepare(k, q.night.Of(id).Choice)
		if k.Live != nil {
			all := q.minutes[id]
			week := all[max(0, len(all)-int(minute.PatternSpan/time.Minute)):]
			start := now.Add(-time.Duration(len(week)) * time.Minute)
			learned.Current{}.Complete(id, k.Live, k.Policy.LeadTime, start, slices.Concat(k.Policy.Ignored, k.Incidents).Blank(week, start, time.Minute))
			k.Live.Weights = q.models[id].Weights
		}
		q.recentPast(id).Charge(k, q.night.Of(id).Choice)
		candidates = append(candidates, k)
	}
	if q.prepare != nil {
		q.prepare(candidates)
	}
	q.decisions = nil
	for _, r := range q.decider.Run(ctx, "infer", candidates) {
		check(q.t, r.Status.Err())
		q.decisions = append(q.decisions, *r.Decision)
	}
}

func (q *quick) remember(s *schemas.Sample) error {
	h := q.histories[s.Component]
	if h == nil {
		h = &schemas.History{Component: s.Component, Series: map[schemas.Resource]*schemas.Series{}, Requests: s.Scaling.Setup.Requests}
		for r := range s.Minutes {
			h.Series[r] = &schemas.Series{Component: s.Component, Resource: r, Start: s.Start, Step: schemas.DefaultStep}
		}
		if m := s.Custom; m != nil {
			h.Requests = schemas.Requests{schemas.Custom: m.Target}
			maps.Copy(h.Requests, s.Scaling.Setup.Requests)
			h.Series[schemas.Custom].Metric = m.Name
		}
		q.histories[s.Component] = h
	}
	for r, series := range h.Series {
		u := cmp.Or(s.Usage(r), &schemas.Usage{Mean: math.NaN(), Max: math.NaN()})
		series.Mean, series.Max = append(series.Mean, u.Mean), append(series.Max, u.Max)
	}
	if s.Custom == nil {
		h.Requests = s.Scaling.Setup.Requests
	}
	load := s.Minutes[schemas.CPU]
	if h.Series[schemas.Custom] != nil {
		load = s.Minutes[schemas.Custom]
	}
	if load == nil {
		load = slices.Repeat([]float64{math.NaN()}, len(s.Scaling.Pods))
	}
	q.minutes[s.Component] = append(q.minutes[s.Component], load...)
	h.Pods = append(h.Pods, float64(*s.Replicas))
	recent := q.recent[s.Component]
	q.recent[s.Component] = append(recent[max(0, len(recent)-4):], s)
	return nil
}

// recentPast returns the newest samples of a component as the store would.
func (q *quick) recentPast(id schemas.ComponentID) *balance.Past {
	p := &balance.Past{Start: q.recent[id][0].Start}
	for _, s := range q.recent[id] {
		minutes := func(r schemas.Resource) []float64 {
			if s.Minutes[r] == nil {
				return slices.Repeat([]float64{math.NaN()}, len(s.Scaling.Pods))
			}
			return s.Minutes[r]
		}
		p.CPU, p.Memory = append(p.CPU, minutes(schemas.CPU)...), append(p.Memory, minutes(schemas.Memory)...)
		if s.Custom != nil {
			p.Load = append(p.Load, minutes(schemas.Custom)...)
		}
		p.SLO, p.Missed = s.SLO, append(p.Missed, s.Missed...)
		p.Pods, p.Ready, p.Floor = append(p.Pods, s.Scaling.Pods...), append(p.Ready, s.Scaling.Ready...), append(p.Floor, s.Scaling.Floor...)
		p.Setups = append(p.Setups, slices.Repeat([]*schemas.Setup{&s.Scaling.Setup}, len(s.Scaling.Pods))...)
	}
	return p
}

func (q *quick) collect(now time.Time) {
	if now.After(q.stored) {
		env := jobs.Env{Store: q.store, Log: slog.New(slog.DiscardHandler), Run: fmt.Sprint("collect-", now.Unix()), Now: now, Version: "test"}
		check(q.t, collector.New(q.cluster.Source(), collector.Options{Backfill: now.Sub(q.stored)})(q.t.Context(), env))
		q.stored = now
	}
}

func (q *quick) train(now time.Time) {
	snapshot, err := samples.New(q.store, samples.Options{}).Snapshot(q.t.Context())
	check(q.t, err)
	var workloads []learned.Workload
	for i := range q.decisions {
		if w, ok := learned.WorkloadOf(q.histories[q.decisions[i].Component], &q.decisions[i]); ok {
			w.Model = q.models[w.Component]
			workloads = append(workloads, w)
		}
	}
	slices.SortFunc(workloads, func(a, b learned.Workload) int { return a.Component.Compare(b.Component) })
	training := learned.Training{Snapshot: snapshot, From: demo.ReplayStart, To: now, NewGradient: func() (minute.Gradient, func(), error) {
		return minute.Backpropagation(), func() {}, nil
	}}
	check(q.t, training.Run(q.t.Context(), workloads))
	for _, w := range workloads {
		q.models[w.Component] = w.Model
	}
}

func (q *quick) review(now time.Time) {
	ctx := q.t.Context()
	q.collect(now)
	q.night = daily.Table{Day: now.Add(-day)}
	_, _, err := forecasts.Write(ctx, q.store, "test", forecasts.Set{Run: fmt.Sprint("infer-", now.Unix()), Now: now, DataUntil: now, Decisions: q.decisions}, nil)
	check(q.t, errors.Join(err, tuning.Extend(ctx, q.store, &q.night), new(balance.Ledger).Extend(ctx, q.store, &q.night, now), tuning.Guard(ctx, q.store, &q.night)))
	check(q.t, daily.Write(ctx, q.store, "test", q.night))
	for i, c := range q.night.Components {
		if *nights && c.Choice != nil && c.Balance != nil {
			q.t.Logf("%s %s: balance %v, alone %v, %d minutes match; plateau %v; next %v, alone %v; %s", q.night.Day.Format("01-02"), c.ID, c.Balance.With, c.Balance.Alone, c.Balance.Matched, q.decisions[i].Plateau, c.Choice.Best, c.Choice.Alone, c.Choice.Worse)
		}
		if e := c.Evidence; *nights && e != nil {
			q.t.Logf("%s %s: capacity %d (%d of %d missed), held %d, proven %d, background %g, usual %d, load %g; watch %v", q.night.Day.Format("01-02"), c.ID, e.Capacity, e.MissedAbove, e.Above, e.Held, e.Proven, e.Background, e.Usual, e.Load, q.decisions[i].Watch)
		}
	}
}
