package demo

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file is for the simulated autoscalers what package bind is for those of Kubernetes. It reads and
// writes their records, and leaves every decision to package floor.

// read returns the record of a workload's autoscaler, which is an HPA of the user's. The caller holds the lock.
func (c *Cluster) read(id schemas.ComponentID) floor.Record {
	w := c.sim.Workload(id)
	r, recorded := c.records[id]
	r.Autoscaler = floor.Autoscaler{Recorded: recorded, HPA: true, MaxReplicas: w.MaxReplicas, ScaleUp: replay.ScaleUpLimit(w.Behavior)}
	if recorded {
		return r
	}
	own := [...]floor.Value{floor.MinReplicas: floor.Value(w.MinReplicas), floor.Target: floor.Unset, floor.Window: floor.None}
	if share := w.Utilization[schemas.CPU]; share > 0 {
		own[floor.Target] = floor.Value(math.Round(100 * share))
	}
	if w.Behavior != nil {
		own[floor.Window] = floor.Value(w.Behavior.ScaleDown.Stabilization / time.Second)
	}
	for i, value := range own {
		r.Fields[i] = floor.Field{State: floor.State{Live: value, Own: value}, Desired: value}
	}
	r.Floors = schemas.Moves{{}}
	return r
}

// write carries an intent out, and reports whether a value or the live floor has changed. The caller holds the lock.
func (c *Cluster) write(id schemas.ComponentID, intent floor.Intent, now time.Time) (floor.Outcome, bool, error) {
	before := c.read(id)
	var delay time.Duration
	if intent.Action == floor.Follow { // a live floor arrives as late as on a cluster
		delay = replay.LiveDelay
	}
	intent.Pods, intent.Arrival = c.sim.Target(id).CurrentReplicas, now.Add(delay)
	r, out := floor.Next(before, intent, now)
	if out.Untouched {
		return out, false, nil
	}
	err := c.setValues(id, &r, delay)
	if err != nil {
		return out, false, err
	}
	changed := r.Changes() || r.Live != before.Live || r.OffPeak != before.OffPeak
	for i := range r.Fields {
		r.Fields[i].Live = r.Fields[i].Desired
	}
	c.records[id] = r
	if !r.Holds() {
		delete(c.records, id)
	}
	return out, changed, nil
}

// setValues gives the autoscaler the values of a record. It sees minReplicas after a delay.
func (c *Cluster) setValues(id schemas.ComponentID, r *floor.Record, delay time.Duration) error {
	var errs []error
	if f := r.Fields[floor.MinReplicas]; f.Changes() {
		errs = append(errs, c.sim.SetBoundsAfter(id, int32(f.Desired), r.MaxReplicas, delay))
	}
	override := func(f floor.Field) int32 {
		if f.Overridden() {
			return int32(f.Desired)
		}
		return 0
	}
	if target, window := r.Fields[floor.Target], r.Fields[floor.Window]; target.Changes() || window.Changes() {
		errs = append(errs, c.sim.Tune(id, float64(override(target))/100, override(window)))
	}
	return errors.Join(errs...)
}

// facts returns what decides whether a workload may have a floor. The caller holds the lock.
func (c *Cluster) facts(id schemas.ComponentID) floor.Facts {
	return floor.Facts{Paused: c.isPaused(id.Service), Mode: c.policy(id).Mode}
}

// Binder returns the plugin that writes floors.
func (c *Cluster) Binder() framework.BindPlugin { return binder{c} }

type binder struct{ cluster *Cluster }

// Name implements [framework.Plugin].
func (binder) Name() string { return sim.BinderName }

// Bind implements [framework.BindPlugin].
func (b binder) Bind(_ context.Context, _ *framework.CycleState, k *framework.Candidate, d *schemas.Decision) *framework.Status {
	c := b.cluster
	if c.sim.Workload(k.Component) == nil {
		return framework.NewStatus(framework.Skip, "", k.Component.String()+" is not in the cluster")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if why := c.facts(k.Component).Reason(); why != "" { // since the run has begun
		return framework.NewStatus(framework.Rejected, schemas.NotManaged, why)
	}
	_, _, err := c.write(k.Component, floor.Intent{Action: floor.Decide, Decision: d}, c.clock.Now())
	return framework.AsStatus(err)
}

// ReconcileFloors implements [controller.Cluster].
func (c *Cluster) ReconcileFloors(_ context.Context, now time.Time, keep func(schemas.ComponentID) bool) (controller.Reconciled, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var done controller.Reconciled
	var errs []error
	for _, id := range c.sim.Components() {
		if _, recorded := c.records[id]; !recorded {
			continue
		}
		facts := c.facts(id)
		facts.Distrusted = !keep(id)
		out, _, err := c.write(id, floor.IntentFor(facts.Reason(), "", floor.Tick), now)
		switch {
		case err != nil:
			errs = append(errs, err)
		case out.Expired:
			done.Expired = append(done.Expired, id)
		case out.Why != "":
			done.Released = append(done.Released, id)
		case out.Untuned:
			done.Untuned = append(done.Untuned, id)
		}
		if out.Moved {
			done.Moved++
		}
		r := c.read(id)
		if next := r.NextChange(now); !next.IsZero() && (done.Next.IsZero() || next.Before(done.Next)) {
			done.Next = next
		}
	}
	return done, errors.Join(errs...)
}

// SetLiveFloors implements [controller.Cluster].
func (c *Cluster) SetLiveFloors(_ context.Context, now time.Time, floors map[schemas.ComponentID]schemas.LiveFloor) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	written := 0
	var errs []error
	for id := range c.records {
		_, changed, err := c.write(id, floor.Intent{Action: floor.Follow, Live: floors[id]}, now)
		errs = append(errs, err)
		if changed {
			written++
		}
	}
	return written, errors.Join(errs...)
}
