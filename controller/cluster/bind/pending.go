package bind

import (
	"cmp"
	"context"
	"errors"
	"time"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// Written is the result of [Keeper.Write].
type Written struct {
	// Applied are the components whose autoscalers now have their decisions. Dropped are those whose
	// decisions must not be written any more.
	Applied, Dropped []schemas.ComponentID
	// Retry is the time at which a write that has failed may be tried again, or zero.
	Retry time.Time
}

// Write writes decisions that a run has left pending, several at a time, with the binders of a run. A
// component whose writes keep failing waits longer each time. Write skips a decision whose component is not
// among the given ones, and updates the autoscalers in those.
//
// It writes only floors: the target, the window and the minimum are the user's, because nothing watches over
// those of a decision that is not on record as applied. It never replaces the floor of a newer decision.
func (k *Keeper) Write(ctx context.Context, now time.Time, components []*cluster.Component, decisions []*schemas.Decision, giveBack GiveBack) (Written, error) {
	k.decisions.prune(now)
	w := NewWriter(k.client, components)
	w.Stop = func(_ context.Context, id schemas.ComponentID) string { return giveBack(id, false) }
	w.Clock, w.yields = since{now, time.Now()}, true
	w.Expiry = w.Clock
	applied, dropped := make([]bool, len(decisions)), make([]bool, len(decisions))
	errs := parallel(ctx, len(decisions), func(i int) error {
		d := *decisions[i]
		dropped[i] = !now.Before(d.Expires)
		if dropped[i] || w.components[d.Component] == nil {
			return nil
		}
		if err := k.decisions.waits(d.Component.String(), now); err != nil {
			return err
		}
		d.Policy.TunedTarget, d.Policy.TunedWindow = 0, 0
		d.OffPeak = nil
		status := w.bindAny(ctx, &framework.Candidate{Component: d.Component, Now: now, Policy: d.Policy}, &d)
		k.decisions.note(d.Component.String(), status.Err(), now)
		applied[i], dropped[i] = status.IsSuccess(), !status.IsSuccess() && status.Err() == nil
		return status.Err()
	})
	out := Written{Retry: k.decisions.next(now)}
	for i, d := range decisions {
		switch {
		case applied[i]:
			out.Applied = append(out.Applied, d.Component)
		case dropped[i]:
			out.Dropped = append(out.Dropped, d.Component)
		}
	}
	return out, errors.Join(append(errs, ctx.Err())...)
}

// bindAny calls the binders until one does not skip.
func (w *Writer) bindAny(ctx context.Context, c *framework.Candidate, d *schemas.Decision) (status *framework.Status) {
	for _, b := range []framework.BindPlugin{Floor(w), ScaledObject(w), OwnedHPA(w)} {
		status = b.Bind(ctx, nil, c, d)
		if status.Code() != framework.Skip {
			break
		}
	}
	return status
}

// Holds reports whether the autoscaler of a component shows that a decision was written to it.
func Holds(c *cluster.Component, d *schemas.Decision) bool {
	a := cmp.Or(c.Owner.User, c.Owner.Ours)
	if a == nil {
		return false
	}
	r, _ := read(a)
	if !r.Recorded || r.Unplanned() { // a decision that raises nothing leaves no record
		return d.Pending && d.MinReplicas <= a.Bounds().Min
	}
	return r.Contested == "" && r.Component == d.Component.String() && r.Expires.Unix() == d.Expires.Unix()
}

// outdated reports whether an autoscaler has the record of a newer decision.
func outdated(d *schemas.Decision, a *cluster.Autoscaler) bool {
	r, _ := read(a)
	return r.Contested == "" && !r.Unplanned() && r.Expires.After(d.Expires)
}

// unlessOutdated wishes a decision, unless a newer one has reached the autoscaler.
func unlessOutdated(decision wish) wisher {
	return func(a *cluster.Autoscaler) wish {
		if outdated(decision.Decision, a) {
			return wish{Intent: floor.Intent{Action: floor.Expire}} // it has not expired, so nothing changes
		}
		return decision
	}
}

// since is a clock that goes on from an instant, in whole seconds.
type since struct{ start, begun time.Time }

var _ clock.PassiveClock = since{}

func (s since) Now() time.Time { return s.start.Add(time.Since(s.begun).Truncate(time.Second)) }

func (s since) Since(at time.Time) time.Duration { return s.Now().Sub(at) }
