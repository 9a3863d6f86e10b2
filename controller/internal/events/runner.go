package events

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/event/metrics"
	"github.com/self-scaling/self-scaling/schemas"
)

// Runner carries out the ScalingEvents of an installation. It keeps no state that it cannot read again, so
// another one can go on at any time. It is a collector of metrics.
type Runner struct {
	installation
	metrics.Collector
	keeper *bind.Keeper
	reader reader
	once   sync.Once // for the warning that events cannot be read
	// settled is the time of the last turn that found nothing to do, if none has had any since.
	settled time.Time
}

// NewRunner returns the task events of a controller.
func NewRunner(o Options) *Runner {
	return &Runner{installation: installation{o}, keeper: bind.NewKeeper(o.Quick, o.Scope.Namespaces...), reader: reader{asked: make(chan questions, 1)}}
}

// The times between two turns.
const (
	whileMoving  = 10 * time.Second // floors are rising or falling, pods are starting, or a turn has failed
	whileHolding = 30 * time.Second
	whileWaiting = time.Minute
	// Without any event, autoscalers and policies are still checked this often, because a backup may bring
	// an old floor back.
	whileSettled = time.Hour
	// resultWait is the time for which the result of an event is looked for.
	resultWait = 24 * time.Hour
)

// Watch implements [controller.Events].
func (r *Runner) Watch(ctx context.Context, kick func()) {
	var all sync.WaitGroup
	for _, namespace := range r.homes() {
		generations := map[string]int64{}
		all.Go(func() {
			wait.UntilWithContext(ctx, func(ctx context.Context) { r.watch(ctx, namespace, generations, kick) }, whileMoving)
		})
	}
	r.read(ctx, kick)
	all.Wait()
	r.Observe(nil, time.Time{})
}

// watch asks for a turn whenever an event of a namespace is created, edited or deleted, until it fails. Meanwhile,
// the regular turns find the changes.
func (r *Runner) watch(ctx context.Context, namespace string, generations map[string]int64, kick func()) {
	w, err := r.Quick.Dynamic.Resource(resource).Namespace(namespace).Watch(ctx, metav1.ListOptions{})
	if err != nil {
		return
	}
	defer w.Stop()
	kick() // for what was deleted while nobody watched
	for change := range w.ResultChan() {
		o, ok := change.Object.(metav1.Object)
		if !ok {
			return
		}
		key := o.GetNamespace() + "/" + o.GetName()
		if known, seen := generations[key]; change.Type != watch.Modified || !seen || known != o.GetGeneration() {
			kick()
		}
		generations[key] = o.GetGeneration()
		if change.Type == watch.Deleted {
			delete(generations, key)
		}
	}
}

// unavailable reports whether an installation has no events, as after an upgrade without the chart's CRDs or Roles.
func unavailable(err error) bool { return apierrors.IsNotFound(err) || cluster.IsForbidden(err) }

// read answers the questions of the turns until ctx ends.
func (r *Runner) read(ctx context.Context, kick func()) {
	failed := false
	for {
		select {
		case <-ctx.Done():
			return
		case q := <-r.reader.asked:
			news, err := r.reader.answer(ctx, &r.installation, q)
			if err != nil && !failed && ctx.Err() == nil {
				r.Log.Warn("events go on with the forecasts that they have, because the store cannot be read", "error", err)
			}
			failed = err != nil
			if news {
				kick()
			}
		}
	}
}

// Turn implements [controller.Events].
func (r *Runner) Turn(ctx context.Context, now time.Time) (time.Time, error) {
	wait, err := r.turn(ctx)
	if err != nil {
		wait = min(wait, whileMoving)
	}
	took := r.Clock.Since(now) // in a large cluster, the lists of pods take a while
	return now.Add(max(wait, min(2*took, wait+took))), err
}

// turn plans each event, writes its status, and then writes the floors that the statuses ask for. It returns
// the time until the next turn.
func (r *Runner) turn(ctx context.Context) (time.Duration, error) {
	all, err := r.list(ctx)
	if unavailable(err) {
		r.once.Do(func() { r.Log.Warn("ScalingEvents are not carried out", "error", err) })
	} else if err != nil {
		return whileMoving, err
	}
	selections := map[*object]*selection{}
	var open []*selection
	now, known := r.now(), r.reader.answers()
	q := questions{map[ask]*event.Workload{}, map[string]schemas.EventStatus{}}
	var errs []error
	var events []*schemas.ScalingEvent
	for _, o := range all {
		events = append(events, &o.ScalingEvent)
		by, err := r.validate(&o.ScalingEvent)
		if invalid := cmp.Or(o.unreadable, err); invalid != nil {
			errs = append(errs, r.setStatus(ctx, o, event.Invalid(&o.ScalingEvent, invalid, now)))
			continue
		}
		if _, end := event.Period(&o.ScalingEvent); now.Before(end.Add(time.Duration(o.Spec.RampDown))) {
			selections[o], open = by, append(open, by)
			continue
		}
		errs = append(errs, r.conclude(ctx, o, known, &q, now))
	}
	defer func() { r.reader.ask(q) }()
	defer r.Observe(events, now)
	if len(open) == 0 && now.Sub(r.settled) < whileSettled {
		return whileWaiting, errors.Join(errs...)
	}
	r.settled = time.Time{}
	s, err := r.look(ctx)
	if err != nil {
		return whileMoving, errors.Join(append(errs, err)...)
	}
	now = r.now()
	var planned []*schemas.ScalingEvent
	for _, o := range all {
		by := selections[o]
		if by == nil {
			continue
		}
		// A status that cannot be written is not acted on, because the next turn would measure our own pods.
		errs = append(errs, r.setStatus(ctx, o, r.plan(s, &o.ScalingEvent, by, ahead(o, all, selections), known.forecasts, now)))
		planned = append(planned, &o.ScalingEvent)
		q.add(s, o)
	}
	_, err = r.keeper.SetEventFloors(ctx, s.Autoscalers, now, s.floors(planned, now))
	err = errors.Join(append(errs, err, r.remember(ctx, s, planned, now))...)
	if len(open) == 0 && err == nil {
		r.settled = now
	}
	return nextTurn(planned, now), err
}

// ahead returns the events whose pods come before those of an event in a quota: the older ones, and those
// that have begun while it has not.
func ahead(o *object, all []*object, open map[*object]*selection) []*schemas.ScalingEvent {
	var out []*schemas.ScalingEvent
	older := true
	for _, other := range all {
		begun := other.Status.Phase != "" && other.Status.Phase != schemas.EventScheduled
		older = older && other != o
		if other != o && open[other] != nil && (older || begun) {
			out = append(out, &other.ScalingEvent)
		}
	}
	return out
}

// conclude writes the status of an event that is over, with its result once the store has it.
func (r *Runner) conclude(ctx context.Context, o *object, known answers, q *questions, now time.Time) error {
	status := event.Planner(r.Prices).Plan(&o.ScalingEvent, nil, now)
	event.Observe(&status, known.peaks[resultKey(o)])
	event.Summarize(&o.Spec, &status, now)
	err := r.setStatus(ctx, o, status)
	for i := range status.Workloads {
		if status.Workloads[i].Usual != nil && status.Total.ObservedTimes == 0 && now.Sub(status.End) < resultWait {
			q.results[resultKey(o)] = status
		}
	}
	return err
}

// add asks for the forecasts that an event can still use.
func (q *questions) add(s *snapshot, o *object) {
	for i := range o.Status.Workloads {
		w := &o.Status.Workloads[i]
		if m := s.find(w.ID()); m != nil && (w.Since.IsZero() || w.Usual == nil) {
			q.forecasts[askOf(&o.ScalingEvent, w.ID())] = &m.Workload
		}
	}
}

// nextTurn returns the time until some events need the next turn.
func nextTurn(events []*schemas.ScalingEvent, now time.Time) time.Duration {
	wait := whileWaiting
	for _, e := range events {
		switch s := &e.Status; {
		case s.Phase == schemas.EventInvalid:
		case s.Phase == schemas.EventScheduled:
			wait = min(wait, s.RampStart.Sub(now))
		case s.Phase == schemas.EventActive && s.Total.Ready == s.Total.Planned:
			wait = min(wait, whileHolding, s.End.Sub(now))
		default:
			wait = min(wait, whileMoving)
		}
		for _, change := range []time.Time{e.Status.Start, e.Status.End, event.Released(e)} {
			if change.After(now) {
				wait = min(wait, change.Sub(now))
			}
		}
	}
	return max(wait, time.Second)
}
