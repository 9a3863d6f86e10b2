package scalingevents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
	kicked chan struct{}
	once   sync.Once // for the warning that events cannot be read
	// settled is the time of the last turn that found nothing to do, if none has had any since.
	settled time.Time
}

// NewRunner returns a runner that does nothing before [Runner.Run].
func NewRunner(o Options) *Runner {
	r := &Runner{installation: newInstallation(o), kicked: make(chan struct{}, 1)}
	r.keeper, r.reader.asked = bind.NewKeeper(r.Client, o.Scope.Namespaces...), make(chan questions, 1)
	return r
}

// The times between two turns.
const (
	whileMoving  = 10 * time.Second // floors are rising or falling, pods are starting, or a turn has failed
	whileHolding = 30 * time.Second
	whileWaiting = time.Minute
	whileFar     = 5 * time.Minute // the next ramp is more than a day ahead
	// Without any event, autoscalers and policies are still checked this often, because a backup may bring
	// an old floor back.
	whileSettled = time.Hour
	// turnTimeout limits one turn, and resultWait the time for which the result of an event is looked for.
	turnTimeout = 2 * time.Minute
	resultWait  = 24 * time.Hour
)

// Run works until ctx ends. It may then be called again.
func (r *Runner) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	defer r.Observe(nil, time.Time{})
	for _, namespace := range r.homes() {
		all.Go(func() { r.watch(ctx, namespace) })
	}
	all.Go(func() { r.read(ctx) })
	r.settled = time.Time{}
	told := ""
	for ctx.Err() == nil {
		began := time.Now()
		wait, err := r.attempt(ctx)
		text := ""
		if err != nil && ctx.Err() == nil {
			wait, text = min(wait, whileMoving), err.Error()
		}
		if text != "" && text != told {
			r.Log.Error("task failed", "task", "events", "error", text)
		}
		told = text
		took := time.Since(began) // in a large cluster, the lists of pods take a while
		sleep(ctx, max(wait-took, min(took, wait)), r.kicked)
	}
}

func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-wake:
	}
}

func (r *Runner) kick() {
	select {
	case r.kicked <- struct{}{}:
	default:
	}
}

// watch asks for a turn whenever an event of a namespace is created, edited or deleted. If it cannot, the
// next regular turn finds the change.
func (r *Runner) watch(ctx context.Context, namespace string) {
	generations := map[string]int64{}
	for ctx.Err() == nil {
		seconds := int64(whileFar.Seconds())
		w, err := r.Client.Dynamic.Resource(resource).Namespace(namespace).Watch(ctx, metav1.ListOptions{TimeoutSeconds: &seconds})
		if err != nil {
			wait := whileMoving
			if unavailable(err) {
				wait = whileWaiting
			}
			sleep(ctx, wait, nil)
			continue
		}
		r.kick() // for what was deleted while nobody watched
		for change := range w.ResultChan() {
			o, ok := change.Object.(metav1.Object)
			if !ok {
				break
			}
			key := o.GetNamespace() + "/" + o.GetName()
			if known, seen := generations[key]; change.Type != watch.Modified || !seen || known != o.GetGeneration() {
				r.kick()
			}
			generations[key] = o.GetGeneration()
			if change.Type == watch.Deleted {
				delete(generations, key)
			}
		}
		w.Stop()
		sleep(ctx, time.Second, nil)
	}
}

// unavailable reports whether an installation has no events, as after an upgrade without the chart's CRDs or Roles.
func unavailable(err error) bool { return apierrors.IsNotFound(err) || cluster.IsForbidden(err) }

// read answers the questions of the turns until ctx ends.
func (r *Runner) read(ctx context.Context) {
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
				r.kick()
			}
		}
	}
}

// attempt is a turn with a time limit. A panic counts as a failure.
func (r *Runner) attempt(ctx context.Context) (wait time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			wait, err = whileMoving, fmt.Errorf("a turn panicked: %v\n%s", p, debug.Stack())
		}
	}()
	return r.turn(ctx)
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
	s, err := r.look(ctx, open)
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
	_, err = r.keeper.SetEventFloors(ctx, s.autoscalers, now, s.floors(planned, now))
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
	status := r.planner.Plan(&o.ScalingEvent, nil, now)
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
	wait := whileFar
	if len(events) == 0 {
		return whileWaiting
	}
	for _, e := range events {
		switch s := &e.Status; {
		case s.Phase == schemas.EventScheduled && s.RampStart.Sub(now) > 24*time.Hour, s.Phase == schemas.EventInvalid:
		case s.Phase == schemas.EventScheduled:
			wait = min(wait, whileWaiting, s.RampStart.Sub(now))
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
