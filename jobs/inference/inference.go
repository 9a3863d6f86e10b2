// Package inference is the step that forecasts and decides. Every 15 minutes it
// forecasts the usage of each component from the newest samples, computes a floor from
// the forecast and has a plugin write the floor. It stores the forecasts and the
// decisions.
//
// A run has four phases:
//
//  1. guard: if a newer run has decided, this one ends successfully and changes nothing.
//  2. plan: the run makes forecasts and decisions. It writes only files that nothing
//     refers to yet.
//  3. commit: the run records its decisions. If two runs reach this phase at the same
//     time, one of them fails here and changes nothing.
//  4. apply: the run writes the recorded floors, and publishes each decision with its
//     outcome.
//
// If a run is killed and repeated, it first applies the decisions that it has recorded.
package inference

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
	"github.com/self-scaling/self-scaling/store/samples"
)

// Catalog has the policies and the workloads of components.
type Catalog interface {
	// Policy returns the policy of a component.
	Policy(id schemas.ComponentID) schemas.Policy
	// Target returns the workload of a component, or nil if it is unknown.
	Target(id schemas.ComponentID) *framework.Target
}

// Requester is an optional interface for a Catalog that knows the current requests of
// pods. Otherwise, the requests of the newest samples are used.
type Requester interface {
	// Requests returns the requests of one pod, or nil if they are unknown.
	Requests(id schemas.ComponentID) schemas.Requests
}

// Profiler is an optional interface for a Catalog whose policies can name the profile of
// a component.
type Profiler interface {
	// Profile returns the name of the profile, or "" for the default.
	Profile(id schemas.ComponentID) string
}

// Mover is an optional interface for a Catalog of a cluster whose controller changes floors
// between runs.
type Mover interface {
	// Moves reports whether the controller has shown that it lives. Decided is the time of the
	// decisions before. If it has not, each floor must be enough until the next run.
	Moves(decided, now time.Time) bool
}

// ComponentMover is a [Mover] that answers for each component, so that an autoscaler which refuses
// its floors concerns no other one.
type ComponentMover interface {
	// MovesFloorOf is [Mover.Moves] for one component.
	MovesFloorOf(id schemas.ComponentID, decided, now time.Time) bool
}

// Witness is an optional interface for a Catalog that sees which floors the autoscalers have. The store has only
// what a run knew when it published its decisions, and a floor may be written after that.
type Witness interface {
	// Written reports whether the floor of a decision has reached its autoscaler.
	Written(d *schemas.Decision) bool
}

// Config configures the step.
type Config struct {
	// Framework returns the framework of a profile that a [Profiler] names, or of the
	// default profile if the name is empty. The models are the newest accepted ones, one for
	// each shard. There are none before the first training. A plugin with a limit for a run,
	// such as a budget, applies it to each profile separately.
	Framework func(profile string, trained []models.Trained) (*runtime.Framework, error)
	// Catalog is called once in a run, before Framework.
	Catalog func(ctx context.Context) (Catalog, error)
	// HistoryDays is the number of days of history for the forecasts. The default is 28.
	HistoryDays int
	// Table configures the table of samples. Its zero value works.
	Table samples.Options
	// Decided is called for each component in order, with its series and forecasts, before
	// any floor is written. It is optional.
	Decided func(*runtime.Result)
	// Done is called at the end of a run. The results no longer have series and forecasts.
	// It is optional.
	Done func(forecasts.Set, []runtime.Result)
}

// DefaultHistoryDays is the default number of days of history for the forecasts.
const DefaultHistoryDays = schemas.DefaultHistoryDays

// New returns the step. Its forecasts begin at the end of the newest bucket in the table
// of samples. If a newer run has decided, it changes nothing.
func New(c Config) jobs.Func {
	if c.HistoryDays == 0 {
		c.HistoryDays = DefaultHistoryDays
	}
	return func(ctx context.Context, env jobs.Env) error { return c.run(ctx, env) }
}

func (c *Config) run(ctx context.Context, env jobs.Env) error {
	snapshot, err := samples.New(env.Store, c.Table).Snapshot(ctx)
	if errors.Is(err, artifact.ErrNotFound) {
		env.Log.InfoContext(ctx, "no samples have been collected yet")
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the samples: %w", err)
	}
	from, to := snapshot.Window(env.Now, c.HistoryDays)
	set := forecasts.Set{Run: env.Run, Now: env.Now, DataUntil: to}
	before, ok, err := guard(ctx, env, &set)
	if err != nil || !ok {
		return err
	}
	p, err := c.plan(ctx, env, snapshot, from, &set, before.decisions)
	if err != nil {
		return err
	}
	record, ok, err := p.commit(ctx, env, &before.record)
	if err != nil || !ok {
		return err
	}
	defer p.keepOccurrences(ctx, env, snapshot) // after the floors, which must not wait for it
	return p.apply(ctx, env, &record)
}

// basis has the results of earlier runs that a run needs.
type basis struct {
	record    forecasts.Record   // the newest record
	decisions []schemas.Decision // the newest decisions, with their outcomes
}

// guard returns the basis of a run. It returns false if the run has nothing to do,
// because it has ended before or because a newer one has decided.
func guard(ctx context.Context, env jobs.Env, set *forecasts.Set) (basis, bool, error) {
	published, _, err := forecasts.LatestDecisions(ctx, env.Store)
	if err != nil {
		return basis{}, false, fmt.Errorf("read the decisions before: %w", err)
	}
	record, err := forecasts.LatestRecord(ctx, env.Store)
	if err != nil {
		return basis{}, false, fmt.Errorf("read the decisions on record: %w", err)
	}
	own := record.Run == env.Run
	switch {
	case published.Run == env.Run:
		env.Log.InfoContext(ctx, "this run has been made before", "outcome", artifact.Repeated.String())
		return basis{}, false, nil
	case published.Supersedes(set), record.Follows(env.Run), !own && record.Supersedes(set):
		superseded(ctx, env)
		return basis{}, false, nil
	case !own && record.Run != published.Run && !published.Supersedes(&record.Set):
		decisions, err := abandoned(ctx, env, &record)
		return basis{record, decisions}, err == nil, err
	}
	return basis{record, published.Decisions}, true, nil
}

func superseded(ctx context.Context, env jobs.Env) {
	env.Log.InfoContext(ctx, "a newer run has decided: this one changes nothing", "outcome", artifact.Superseded.String())
}

// abandoned publishes the decisions of a run that ended between recording and publishing
// them.
func abandoned(ctx context.Context, env jobs.Env, record *forecasts.Record) ([]schemas.Decision, error) {
	for i := range record.Decisions {
		if d := &record.Decisions[i]; d.Policy.Mode == schemas.Auto {
			d.Message += "; not known to be applied: the run was interrupted"
		}
	}
	if _, err := record.Publish(ctx, env.Store, record.Decisions); err != nil {
		return nil, fmt.Errorf("publish the decisions of run %s: %w", record.Run, err)
	}
	return record.Decisions, nil
}

// passBytes is the memory for the series of one pass over the table. Each pass reads all
// files again.
const passBytes = 128 << 20

// atOnce is the number of components that are decided together. Their forecasts are then
// written, and the memory of their series is freed.
const atOnce = 256

// passSize returns the number of components in one pass.
func passSize(buckets int) int {
	// A bucket has the mean and the maximum of two resources, and the pods. A minute has the load.
	return max(1, passBytes/(40*max(0, buckets)+4*int(minute.PatternSpan/time.Minute)))
}

// plan makes the forecasts and the decisions of a run. Previous has the decisions of the
// previous run.
func (c *Config) plan(ctx context.Context, env jobs.Env, snapshot *samples.Snapshot, from time.Time, set *forecasts.Set, previous []schemas.Decision) (*plan, error) {
	inputs, err := inputOf(snapshot.Head)
	if err != nil {
		return nil, err
	}
	trained, number, modelInputs, err := latestModels(ctx, env)
	if err != nil {
		return nil, err
	}
	catalog, err := c.Catalog(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the policies: %w", err)
	}
	noteLateWrites(catalog, previous)
	night, err := tuning.NewestTable(ctx, env.Store, env.Now)
	if err != nil {
		if schemas.CodeOf(err) == schemas.CodeUnavailable {
			return nil, fmt.Errorf("read the chosen quantiles: %w", err)
		}
		env.Log.WarnContext(ctx, "the chosen quantiles cannot be used", "error", err.Error())
	}
	choices, refused := map[schemas.ComponentID]*schemas.Choice{}, map[schemas.ComponentID]string{}
	evidence := map[schemas.ComponentID]*schemas.Evidence{}
	for _, x := range night.Components {
		choices[x.ID], refused[x.ID], evidence[x.ID] = x.Choice, x.NotReplayed, x.Evidence
	}
	plateaus, err := tuning.Plateaus(ctx, snapshot, previous, set.DataUntil)
	if err != nil {
		return nil, fmt.Errorf("look for pods at a ceiling: %w", err)
	}
	ids, err := snapshot.Components(ctx, from, set.DataUntil)
	if err != nil {
		return nil, fmt.Errorf("list the components: %w", err)
	}
	p, err := c.newPlan(env.Run, catalog, trained)
	if err != nil {
		return nil, err
	}
	p.writer = forecasts.NewWriter(env.Store, env.Version, *set)
	p.inputs = append(inputs, modelInputs...)
	before, current := byComponent(previous), learned.CurrentOf(number, trained)
	for part := range slices.Chunk(ids, passSize(int(set.DataUntil.Sub(from)/snapshot.Step()))) {
		histories, err := snapshot.Histories(ctx, part, from, set.DataUntil)
		if err != nil {
			return nil, fmt.Errorf("read the histories: %w", err)
		}
		problems, err := loadProblems(ctx, snapshot, part, catalog, set.DataUntil)
		if err != nil {
			return nil, fmt.Errorf("read the state of the loads: %w", err)
		}
		doubted, err := doubts(ctx, snapshot, part, catalog, set.DataUntil)
		if err != nil {
			return nil, fmt.Errorf("read the last hour of workloads with an off-peak minimum: %w", err)
		}
		minutes, err := readMinutes(ctx, snapshot, histories, choices, from, set.DataUntil)
		if err != nil {
			return nil, fmt.Errorf("read the usage by the minute: %w", err)
		}
		for few := range slices.Chunk(histories, atOnce) {
			candidates := make([]*framework.Candidate, len(few))
			for i := range few {
				candidates[i] = NewCandidate(&few[i], env.Now, catalog, before[few[i].Component])
				candidates[i].Plateau, candidates[i].NotReplayed = plateaus[few[i].Component], refused[few[i].Component]
				candidates[i].LoadProblem = problems[few[i].Component]
				candidates[i].Doubt = doubted[few[i].Component]
				if err := p.ignore(candidates[i]); err != nil {
					return nil, err
				}
				tuning.Weigh(candidates[i], evidence[few[i].Component])
			}
			if err := balance.Watch(ctx, snapshot, candidates, set.DataUntil); err != nil {
				return nil, fmt.Errorf("look for the harm of raised targets: %w", err)
			}
			for _, k := range candidates {
				tuning.Prepare(k, choices[k.Component])
				minutes.complete(k, current)
			}
			if err := p.addEarlier(ctx, snapshot, candidates, from); err != nil {
				return nil, fmt.Errorf("read the usage of earlier calendar events: %w", err)
			}
			if err := balance.Charge(ctx, snapshot, candidates, choices, set.DataUntil); err != nil {
				return nil, fmt.Errorf("count what floors have cost: %w", err)
			}
			if err := p.add(ctx, candidates); err != nil {
				return nil, err
			}
			clear(few)
		}
	}
	for _, f := range snapshot.Lost() {
		env.Log.WarnContext(ctx, "samples are missing: a file is damaged", "key", f.Key)
	}
	p.each(func(s *runtime.Session, results []runtime.Result) { s.Permit(ctx, results) })
	return p, interrupted(ctx)
}

// noteLateWrites marks the decisions as applied that were written after their run had published them.
func noteLateWrites(catalog Catalog, decisions []schemas.Decision) {
	witness, ok := catalog.(Witness)
	if !ok {
		return
	}
	for i := range decisions {
		d := &decisions[i]
		if d.Applied || d.Policy.Mode != schemas.Auto || !witness.Written(d) {
			continue
		}
		if d.Pending { // a late write sets only the floor
			d.Policy.TunedTarget, d.Policy.TunedWindow = 0, 0
			d.OffPeak = nil
		}
		d.Applied = true
		d.Pending = false
	}
}

// commit records the decisions. It returns false if a newer run was faster.
func (p *plan) commit(ctx context.Context, env jobs.Env, newest *forecasts.Record) (forecasts.Record, bool, error) {
	record, outcome, err := p.writer.Record(ctx, newest, p.decisions(), p.inputs)
	if err != nil {
		return record, false, fmt.Errorf("put the decisions on record: %w", err)
	}
	switch outcome {
	case artifact.Superseded:
		superseded(ctx, env)
		return record, false, nil
	case artifact.Repeated:
		p.adopt(record.Decisions)
	}
	return record, true, nil
}

// apply writes the recorded floors, and publishes each decision with its outcome.
func (p *plan) apply(ctx context.Context, env jobs.Env, record *forecasts.Record) error {
	p.each(func(s *runtime.Session, results []runtime.Result) { s.ApplyAll(ctx, results) })
	if err := interrupted(ctx); err != nil {
		return err
	}
	for i := range p.results {
		if r := &p.results[i]; r.Status.Code() == framework.Error {
			env.Log.ErrorContext(ctx, "component failed", "component", r.Candidate.Component.String(), "plugin", r.Status.Plugin(), "reason", r.Status.Message())
		}
	}
	// If nothing was written because the server does not answer, the run must be repeated.
	// It must therefore not be published.
	failure := allFailed(p.results)
	if schemas.CodeOf(failure) == schemas.CodeUnavailable {
		return failure
	}
	set := record.Set
	set.Decisions = p.decisions()
	outcome, err := record.Publish(ctx, env.Store, set.Decisions)
	if err != nil {
		return fmt.Errorf("publish the decisions: %w", err)
	}
	report(ctx, env.Log, set, p.writer.Forecasts(), outcome)
	if p.config.Done != nil {
		p.config.Done(set, p.results)
	}
	return failure
}

func interrupted(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	return schemas.Errorf(schemas.CodeUnavailable, "the run was interrupted: %w", context.Cause(ctx))
}

func byComponent(decisions []schemas.Decision) map[schemas.ComponentID]*schemas.Decision {
	out := make(map[schemas.ComponentID]*schemas.Decision, len(decisions))
	for i := range decisions {
		out[decisions[i].Component] = &decisions[i]
	}
	return out
}

// allFailed returns the error if every decision failed for a common reason, such as a
// server that does not answer or a missing permission. It returns nil if one succeeded,
// or if there was nothing to write.
func allFailed(results []runtime.Result) error {
	var first error
	for i := range results {
		r := &results[i]
		if r.Decision != nil && r.Decision.Applied {
			return nil
		}
		if r.Candidate.Policy.Mode != schemas.Auto {
			continue
		}
		err := r.Status.Err()
		if code := schemas.CodeOf(err); first == nil && (code == schemas.CodeUnavailable || code == schemas.CodeInvalidConfig) {
			first = fmt.Errorf("no floor could be written: %w", err)
		}
	}
	return first
}

func inputOf(h artifact.Head) ([]artifact.Input, error) {
	in, err := h.Input()
	return []artifact.Input{in}, err
}

// latestModels returns the newest models, and the number of their entry. Forecasters without a model also work
// if there are none.
func latestModels(ctx context.Context, env jobs.Env) ([]models.Trained, uint64, []artifact.Input, error) {
	trained, head, err := models.Latest(ctx, env.Store)
	switch {
	case errors.Is(err, artifact.ErrNotFound):
		env.Log.InfoContext(ctx, "no model has been trained yet")
		return nil, 0, nil, nil
	case err != nil && schemas.CodeOf(err) == schemas.CodeUnavailable:
		return nil, 0, nil, fmt.Errorf("read the models: %w", err)
	case err != nil:
		// The run continues without the models, because the bank needs none.
		env.Log.WarnContext(ctx, "the models cannot be used", "error", err.Error())
		return nil, 0, nil, nil
	}
	inputs, err := inputOf(head)
	return trained, head.Number, inputs, err
}

// NewCandidate returns the candidate of a component for the plugins.
func NewCandidate(h *schemas.History, now time.Time, catalog Catalog, previous *schemas.Decision) *framework.Candidate {
	requests := h.Requests
	if r, ok := catalog.(Requester); ok {
		if now := r.Requests(h.Component); now != nil {
			requests = maps.Clone(now)
			if target, ok := h.Requests[schemas.Custom]; ok { // the target of the custom metric comes from the samples
				requests[schemas.Custom] = target
			}
		}
	}
	policy := catalog.Policy(h.Component)
	if policy.Load != "" && policy.LoadPerPod != "" && requests[schemas.Custom] > 0 { // it may have changed since the samples
		requests = maps.Clone(requests)
		requests[schemas.Custom] = policy.Serves(0)
	}
	moves := false
	switch m := catalog.(type) {
	case ComponentMover:
		moves = previous != nil && m.MovesFloorOf(h.Component, previous.Time, now)
	case Mover:
		moves = previous != nil && m.Moves(previous.Time, now)
	}
	return &framework.Candidate{
		Moves:     moves,
		Component: h.Component,
		Now:       now,
		Policy:    policy,
		Series:    h.Series,
		Pods:      h.Pods,
		Requests:  requests,
		Target:    catalog.Target(h.Component),
		Previous:  previous,
	}
}

// report logs one line about the run.
func report(ctx context.Context, log *slog.Logger, set forecasts.Set, made int, outcome artifact.Outcome) {
	count := map[schemas.Reason]int{}
	applied := 0
	for i := range set.Decisions {
		count[set.Decisions[i].Reason]++
		if set.Decisions[i].Applied {
			applied++
		}
	}
	reasons := make([]any, 0, len(count))
	for r, n := range count {
		reasons = append(reasons, slog.Int(string(r), n))
	}
	slices.SortFunc(reasons, func(a, b any) int {
		if a.(slog.Attr).Key < b.(slog.Attr).Key {
			return -1
		}
		return 1
	})
	log.InfoContext(ctx, "decided", "run", set.Run, "components", len(set.Decisions), "forecasts", made,
		"applied", applied, "until", set.DataUntil, "outcome", outcome.String(), slog.Group("reasons", reasons...))
}
