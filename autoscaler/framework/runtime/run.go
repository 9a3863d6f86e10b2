package runtime

import (
	"cmp"
	"context"
	"fmt"
	"math"
	goruntime "runtime"
	"runtime/debug"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// Result is how one component left a run.
type Result struct {
	Candidate *framework.Candidate
	// Forecasts holds the forecast of each resource that has one.
	Forecasts map[schemas.Resource]*schemas.Forecast
	// Decision is nil only where the run was interrupted before the component's
	// turn; then nothing was written either.
	Decision *schemas.Decision
	// Status is nil where all went well. Rejected and Wait say what kept the
	// forecast from becoming the floor, Error what broke.
	Status *framework.Status
	Notes  []Note

	state  *framework.CycleState
	booked int32 // the pods that were taken from the shared room
}

// Run takes components through both cycles: first all forecast cycles, several
// at a time, then the binding cycle in the order of the queue, all
// Permit plugins before the first Bind.
// Components that have no forecast come last, by name. The results are in the
// order of the candidates and depend neither on it nor on the number of
// workers. A plugin that breaks or panics costs only the component at hand.
//
// When ctx ends, what has not been bound yet stays as it is.
func (f *Framework) Run(ctx context.Context, run string, candidates []*framework.Candidate) []Result {
	s := f.Begin(run)
	results := s.PlanAll(ctx, candidates)
	s.Permit(ctx, results)
	s.ApplyAll(ctx, results)
	return results
}

// Session is a run of many components, of which some are taken through the forecast
// cycle at a time, and all of them together through the binding cycle.
type Session struct {
	framework *Framework
	run       string
	startup   []Note
	queue     []int // of the results, as Permit found it
}

// Begin begins a run.
func (f *Framework) Begin(run string) *Session {
	var startup []Note
	for _, p := range f.starters {
		name := p.(framework.Plugin).Name()
		if st := guard(name, func() *framework.Status { p.StartRun(run); return nil }); !st.IsSuccess() {
			startup = append(startup, Note{Plugin: name, Status: st})
		}
	}
	return &Session{framework: f, run: run, startup: startup}
}

// PlanAll runs the forecast cycles of components, several at a time. The results are
// in the order of the candidates.
func (s *Session) PlanAll(ctx context.Context, candidates []*framework.Candidate) []Result {
	results := make([]Result, len(candidates))
	workers := s.framework.workers
	if workers <= 0 {
		workers = goruntime.GOMAXPROCS(0)
	}
	var group errgroup.Group
	group.SetLimit(workers)
	for i, c := range candidates {
		group.Go(func() error {
			results[i] = s.framework.planOne(ctx, s.run, c)
			results[i].Notes = append(slices.Clone(s.startup), results[i].Notes...)
			return nil
		})
	}
	_ = group.Wait() // planOne reports errors in its result
	return results
}

// Permit calls the Permit plugins for the components of a run, after [Session.PlanAll]
// has returned for all of them. It completes the decisions and writes nothing, so that
// the caller can put them on record before [Session.ApplyAll].
//
// It calls them only for a floor that comes from a forecast. Restoring the operator's
// own number needs no permission.
func (s *Session) Permit(ctx context.Context, results []Result) {
	s.queue = s.framework.queue(results)
	for _, i := range s.queue {
		r := &results[i]
		if r.interrupted(ctx) {
			continue
		}
		r.lookAtRoom()
		if st := s.framework.permit(ctx, r.state, r.Candidate, r.Decision); r.Status == nil {
			r.Status = st
		}
		r.fitFloor()
		r.book(r.Decision.MinReplicas)
	}
	for _, i := range s.queue {
		if r := &results[i]; !r.interrupted(ctx) {
			r.reserveMoves()
		}
	}
	for _, i := range s.queue { // all decided floors come before those that may follow
		if r := &results[i]; !r.interrupted(ctx) {
			r.lookAtRoom()
			s.framework.ceiling(ctx, r)
			r.fitLaterFloors()
			r.book(replicas.Top(r.Decision))
			replicas.FitMoves(r.Decision)
			replicas.DropUnsafeTuning(r.Decision)
			confirmOffPeak(r.Decision)
			remark(r.Candidate, r.Decision)
		}
	}
}

// remark says why a decision follows no nightly choice, or not all of it.
func remark(c *framework.Candidate, d *schemas.Decision) {
	if l := c.Plateau; l != nil {
		d.Message += fmt.Sprintf("; the autoscaler keeps its own target, because the usage of each pod stayed flat at %s on %s, as if it could not use more", replicas.Quantity(schemas.CPU, l.Cores), l.At.UTC().Format("2006-01-02 15:04 UTC"))
	}
	if w := c.Watch; w != nil && len(w.Withdrawals) > 0 {
		d.Message += "; " + w.Withdrawals[len(w.Withdrawals)-1].Message
	}
	d.Message += recentIncident(c)
	if c.NotReplayed != "" {
		d.Message += "; there is no nightly tuning, because the last week cannot be simulated: " + c.NotReplayed
	}
}

// interrupted reports whether the run ended before the component's turn.
func (r *Result) interrupted(ctx context.Context) bool {
	if ctx.Err() == nil && r.Decision != nil {
		return false
	}
	r.Decision = nil
	r.Status = interrupted(ctx)
	return true
}

// Release lets go of a component's series and forecasts once it is decided. The
// binding cycle needs neither, and those of all components of a run need not be in
// memory together.
func (r *Result) Release() {
	r.Candidate.Series, r.Candidate.Measured, r.Candidate.Earlier, r.Candidate.Pods = nil, nil, nil, nil
	for resource := range r.Forecasts {
		r.Forecasts[resource] = nil // that there was one still counts
	}
}

// planOne runs the forecast cycle of one component and computes its decision.
func (f *Framework) planOne(ctx context.Context, run string, c *framework.Candidate) Result {
	r := Result{Candidate: c, state: framework.NewCycleState()}
	if ctx.Err() != nil {
		r.Status = interrupted(ctx)
		return r
	}
	r.Forecasts, r.Notes, r.Status = f.RunForecastCycle(ctx, r.state, c)
	r.state.EndForecastCycle()
	if ctx.Err() != nil {
		// A plugin may have given up because of it: that is no verdict.
		r.Forecasts, r.Status = nil, interrupted(ctx)
		return r
	}
	if f.profile.Formula != schemas.FormulaClassic {
		if r.Status = withLoad(c, r.Status); !r.Status.IsSuccess() {
			r.Forecasts = nil
		}
	}
	collapse, collapseEnd := collapsed(c)
	d := replicas.Plan(replicas.Input{
		Component: c.Component,
		Run:       run,
		Now:       c.Now,
		Interval:  time.Duration(f.profile.Interval),
		Policy:    c.Policy,
		Formula:   f.profile.Formula,
		Requests:  c.Requests,
		Forecasts: r.Forecasts,
		Highest:   highest(c),
		Memory:    podMemory(c),
		Idle:      idle(c),
		Histories: framework.ReadGrades(r.state),
		Mixtures:  mixtures(r.state, r.Forecasts),
		Previous:  c.Previous,
		Moves:     c.Moves,
		Live:      c.Live,
		Budget:    c.Budget,
		Allowed:   cmp.Or(c.Target, &framework.Target{}).MaxReplicas,
		Event:     framework.ReadEvent(r.state),
		Collapsed: collapse, CollapsedUntil: collapseEnd,
	})
	d.Profile, d.Plateau, d.Incidents = f.profile.Name, c.Plateau, c.Incidents
	d.SLO, d.Watch = c.SLO, c.Watch
	for _, demand := range d.Demands {
		forecast := r.Forecasts[demand.Resource]
		winner := forecast.Forecasters[0]
		if d.Forecasters == nil {
			d.Forecasters = make(map[schemas.Resource]string)
		}
		d.Forecasters[demand.Resource] = winner
		if d.Model == "" {
			d.Model = framework.ReadModel(r.state, winner)
		}
	}
	switch {
	case !r.Status.IsSuccess():
		replicas.Release(&d, r.Status.Reason(), r.Status.Message())
	case !d.Reason.HasFloor():
		r.Status = framework.NewStatus(framework.Rejected, d.Reason, d.Message)
	}
	replicas.Announce(&d)
	r.Decision = &d
	r.holdRoom()
	f.planOffPeak(&r)
	return r
}

// mixtures returns what the forecasters that were believed for the next hour mixed.
func mixtures(state *framework.CycleState, forecasts map[schemas.Resource]*schemas.Forecast) []schemas.Mixture {
	var out []schemas.Mixture
	for _, r := range schemas.Resources() {
		if f := forecasts[r]; f != nil {
			out = append(out, framework.ReadMixtures(state, r, f.Forecasters[0])...)
		}
	}
	return out
}

// highest returns the highest usage ever measured of each resource: single
// readings where they are known, means elsewhere.
func highest(c *framework.Candidate) map[schemas.Resource]float64 {
	out := make(map[schemas.Resource]float64)
	for r, s := range c.Series {
		if s == nil {
			continue
		}
		top := math.Inf(-1)
		all := [][]float64{s.Mean, s.Max}
		for _, earlier := range c.Earlier[r] {
			all = append(all, earlier.Mean, earlier.Max)
		}
		for _, values := range all {
			for _, v := range values {
				if v > top {
					top = v
				}
			}
		}
		if !math.IsInf(top, 0) {
			out[r] = top
		}
	}
	return out
}

// podMemory returns how the memory depends on pods and work, if it counts and that is known.
func podMemory(c *framework.Candidate) *schemas.PodMemory {
	memory := c.Series[schemas.Memory]
	if memory == nil || !c.Policy.Names(schemas.Memory) {
		return nil
	}
	return replicas.FitMemory(cmp.Or(c.Series[schemas.CPU], &schemas.Series{}).Mean, memory.Mean, c.Pods)
}

// idle returns [replicas.Idle] of each resource of a component that may sleep.
func idle(c *framework.Candidate) map[schemas.Resource]float64 {
	out := make(map[schemas.Resource]float64)
	if c.Policy.MinReplicas > 0 {
		return out
	}
	for r, s := range c.Series {
		out[r] = replicas.Idle(s)
	}
	return out
}

// queue returns the results in the order in which they are bound.
func (f *Framework) queue(results []Result) []int {
	var sorted, rest []int
	for i := range results {
		if results[i].Forecasts != nil {
			sorted = append(sorted, i)
		} else {
			rest = append(rest, i)
		}
	}
	byName := func(a, b int) int {
		return results[a].Candidate.Component.Compare(results[b].Candidate.Component)
	}
	slices.SortStableFunc(rest, byName)
	slices.SortStableFunc(sorted, byName)
	if len(f.queueSorts) == 0 {
		return append(sorted, rest...)
	}
	proposals := make(map[int]*framework.Proposal, len(sorted))
	for _, i := range sorted {
		proposals[i] = &framework.Proposal{Candidate: results[i].Candidate, Decision: results[i].Decision}
	}
	p := f.queueSorts[0]
	byUrgency := slices.Clone(sorted)
	st := guard(p.Name(), func() *framework.Status {
		slices.SortStableFunc(byUrgency, func(a, b int) int {
			switch {
			case p.Less(proposals[a], proposals[b]):
				return -1
			case p.Less(proposals[b], proposals[a]):
				return 1
			}
			return 0
		})
		return nil
	})
	if !st.IsSuccess() {
		// Any order is better than none: by name then.
		for _, i := range sorted {
			results[i].Notes = append(results[i].Notes, Note{Plugin: p.Name(), Status: st})
		}
		return append(sorted, rest...)
	}
	return append(byUrgency, rest...)
}

func (f *Framework) permit(ctx context.Context, state *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	if !d.Reason.UsesForecast() {
		return nil
	}
	// A profile says with a Filter plugin what happens to workloads that cannot be scaled.
	if t := c.Target; t.Hindrance() != "" && t.Scalable {
		st := framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, fmt.Sprintf("%s %s is left alone: %s", t.Kind, t.Name, t.Hindrance()))
		replicas.Release(d, st.Reason(), st.Message())
		return st
	}
	for _, p := range f.permits {
		before, clamps := d.MinReplicas, d.Clamps
		st := guard(p.Name(), func() *framework.Status { return p.Permit(ctx, state, c, d) })
		if err := settle(p.Name(), d, before, clamps); err != nil {
			st = framework.AsStatus(err).WithPlugin(p.Name())
		}
		switch st.Code() {
		case framework.Success, framework.Skip:
			if d.MinReplicas != before {
				replicas.Conclude(d)
			}
		case framework.Wait:
			st = only(st, framework.Wait)
			replicas.Keep(d, st.Reason(), st.Message())
			return st
		default:
			st = only(st, framework.Rejected)
			replicas.Release(d, st.Reason(), st.Message())
			return st
		}
	}
	return nil
}

// settle sees to it that a plugin's change of the floor is in bounds and in the
// record, whatever the plugin did about that. A floor out of bounds is undone
// and reported.
func settle(plugin string, d *schemas.Decision, before int32, clamps []schemas.Clamp) error {
	after := d.MinReplicas
	said := d.Clamps[min(len(clamps), len(d.Clamps)):]
	if after == before && len(said) == 0 {
		return nil
	}
	chained := len(said) == 1 && said[0].Before == before && said[0].After == after
	lowest := d.Policy.MinReplicas
	if d.Formula == schemas.FormulaClassic {
		lowest = 1
	}
	bad := after < lowest || after > d.MaxReplicas
	if bad || !chained {
		d.MinReplicas, d.Clamps = before, clamps
	}
	if bad {
		return schemas.Errorf(schemas.CodeInternal, "floor must be from %d to %d, but was set to %d", lowest, d.MaxReplicas, after)
	}
	if !chained {
		replicas.Limit(d, plugin, after, "the plugin set it")
		return nil
	}
	replicas.LimitMoves(d, before)
	return nil
}

func interrupted(ctx context.Context) *framework.Status {
	err := context.Cause(ctx)
	if err == nil {
		return nil
	}
	return framework.AsStatus(schemas.Errorf(schemas.CodeUnavailable, "the run was interrupted: %w", err))
}

// PanicError is the error of a plugin that panicked.
type PanicError struct {
	Plugin string
	Value  any
	Stack  []byte
}

// Error names the plugin and what it panicked with.
func (e *PanicError) Error() string { return fmt.Sprintf("plugin %s panicked: %v", e.Plugin, e.Value) }

// guard calls a plugin, notes its name in the status and turns a panic into an
// Error status.
func guard(name string, call func() *framework.Status) (st *framework.Status) {
	defer func() {
		if v := recover(); v != nil {
			err := &PanicError{Plugin: name, Value: v, Stack: debug.Stack()}
			st = framework.AsStatus(schemas.WithCode(schemas.CodeInternal, err)).WithPlugin(name)
		}
	}()
	return call().WithPlugin(name)
}

// only passes a status on if its code is an Error or one of those that are
// allowed here; any other answer is itself an error of the plugin.
func only(st *framework.Status, allowed ...framework.Code) *framework.Status {
	if st.Code() == framework.Error || slices.Contains(allowed, st.Code()) {
		if st.Reason() != "" {
			return st
		}
		return framework.NewStatus(st.Code(), schemas.PluginError, fmt.Sprintf("plugin %s gave no reason: %s", st.Plugin(), st.Message())).WithPlugin(st.Plugin())
	}
	return framework.AsStatus(schemas.Errorf(schemas.CodeInternal, "plugin %s must not answer %s here (%s)", st.Plugin(), st.Code(), st.Message())).WithPlugin(st.Plugin())
}
