package events

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/event/metrics"
	"github.com/self-scaling/self-scaling/schemas"
)

// Runner is the task events of a controller, and a collector of metrics. All that it must not lose is in the status
// of the events and on the autoscalers, so another one can go on at any time.
type Runner struct {
	installation
	metrics.Collector
	reader reader

	// known are the events of the last turn, for when their list is refused.
	known []*event.Object
	// unread are the namespaces whose events could not be listed in the last turn.
	unread map[string]error
	// tried says when the floors of each event were last tried in a dry run, and for which generation.
	tried map[string]trial
	// settled is the time of the last turn that found nothing to do, if none has had any since.
	settled time.Time
}

// NewRunner makes no request.
func NewRunner(o Options) *Runner {
	return &Runner{installation: installation{o}, reader: reader{asked: make(chan questions, 1)}}
}

const (
	// The times between two turns, while an event runs or a turn has failed, and otherwise.
	whileRunning = 10 * time.Second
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
	all.Go(func() { r.Cluster.Watch(ctx, kick) })
	r.read(ctx, kick)
	all.Wait()
	r.Observe(nil, time.Time{})
}

// Turn implements [controller.Events].
func (r *Runner) Turn(ctx context.Context, began time.Time) (time.Time, error) {
	t := &turn{Runner: r, now: r.now(), questions: questions{map[ask]*event.Workload{}, map[string]schemas.EventStatus{}}}
	t.run(ctx)
	wait, err := nextTurn(t.open, t.now), errors.Join(t.errs...)
	if err != nil {
		wait = min(wait, whileRunning)
	}
	took := r.Clock.Since(began) // in a large cluster, the list of pods takes a while
	return began.Add(max(wait, took+min(took, wait))), err
}

// list brings the known events up to date. One whose list is refused is unknown and not gone, so it goes on.
func (r *Runner) list(ctx context.Context) {
	listed, unread := r.Cluster.List(ctx)
	for _, o := range r.known {
		if refusalOf(unread, o.Namespace) != nil {
			listed = append(listed, o)
		}
	}
	for namespace, err := range unread {
		if r.unread[namespace] == nil && ctx.Err() == nil {
			r.Log.Warn("ScalingEvents cannot be read, so new ones are not carried out", "namespace", namespace, "error", err)
		}
	}
	slices.SortFunc(listed, oldestFirst)
	r.known, r.unread = listed, unread
}

// setStatus stores the status of an event if it has changed.
func (r *Runner) setStatus(ctx context.Context, o *event.Object, status schemas.EventStatus) error {
	for i := range status.Conditions {
		status.Conditions[i].ObservedGeneration = o.Generation
	}
	status.ObservedGeneration = o.Generation
	was, _ := json.Marshal(o.Status) // it was JSON before
	is, _ := json.Marshal(status)    // the cluster reports an error
	if bytes.Equal(was, is) {
		return nil
	}
	err := r.Cluster.SetStatus(ctx, o, &status)
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		r.known = slices.DeleteFunc(slices.Clone(r.known), func(other *event.Object) bool { return other == o })
	}
	if err != nil {
		return err
	}
	if status.Phase != o.Status.Phase {
		r.Log.InfoContext(ctx, "event changed its phase", "event", event.Key(&o.ScalingEvent), "phase", string(status.Phase), "message", status.Message)
	}
	o.Status = status
	return nil
}

// nextTurn returns the time until some events need the next turn.
func nextTurn(events []*accepted, now time.Time) time.Duration {
	wait := whileWaiting
	for _, a := range events {
		if running(&a.Status) {
			wait = min(wait, whileRunning)
		}
		for _, change := range []time.Time{a.Status.RampStart, a.Status.Start, a.Status.End, event.Released(&a.ScalingEvent)} {
			if change.After(now) {
				wait = min(wait, change.Sub(now))
			}
		}
	}
	return max(wait, time.Second)
}
