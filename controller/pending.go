package controller

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// PendingWriter is an optional interface for a [Cluster] in which a run may fail to write a floor.
type PendingWriter interface {
	// WritePending writes the floors of decisions, several at a time and with a backoff for each one. It
	// sets no target and no window. It continues after an error and returns what it did. It may run at
	// the same time as any method of the cluster.
	WritePending(ctx context.Context, now time.Time, decisions []*schemas.Decision) (Written, error)
}

// Written is the result of [PendingWriter.WritePending].
type Written struct {
	// Applied are the components whose autoscalers now have their decisions. Dropped are those whose
	// decisions must not be written any more.
	Applied, Dropped []schemas.ComponentID
	// Retry is the time at which a write that has failed may be tried again, or zero.
	Retry time.Time
}

// writePending is the turn that writes the floors which the newest run has left pending.
func (c *Controller) writePending(ctx context.Context, now time.Time) (next time.Time, err error) {
	c.mu.Lock()
	f := c.facts
	c.mu.Unlock()
	pending := slices.DeleteFunc(slices.Collect(maps.Values(f.decisions)), func(d *schemas.Decision) bool { return !d.Pending })
	if len(pending) == 0 || c.superseded(ctx, pending[0].Run) {
		return next, nil
	}
	slices.SortFunc(pending, func(a, b *schemas.Decision) int { return a.Component.Compare(b.Component) })
	written, err := c.config.Cluster.(PendingWriter).WritePending(ctx, now, pending)
	c.settle(f.head, &written)
	if len(written.Applied) > 0 {
		c.config.Logger.Info("pending floors written", "floors", len(written.Applied))
		c.kick("components")
	}
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return written.Retry, fmt.Errorf("%d floors are still pending: %s", len(pending)-len(written.Applied)-len(written.Dropped), first)
	}
	return written.Retry, nil
}

// superseded reports whether another run has recorded decisions since a run, and is therefore writing its
// own floors. While the store is down, none can.
func (c *Controller) superseded(ctx context.Context, run string) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	store, err := c.config.Store(ctx)
	if err != nil {
		return false
	}
	head, err := latest(ctx, store, schemas.DecisionsHead)
	return err == nil && head.Number > 0 && head.Run != run
}

// settle notes that decisions are no longer pending, unless newer ones have been read meanwhile. The store
// keeps what the run saw. A controller that starts later finds the floors in place, and writes nothing.
func (c *Controller) settle(head uint64, written *Written) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.facts.head != head {
		return
	}
	decisions := maps.Clone(c.facts.decisions) // other tasks may be reading the map
	for i, id := range slices.Concat(written.Applied, written.Dropped) {
		d := *decisions[id]
		d.Pending, d.Applied = false, i < len(written.Applied)
		if d.Applied {
			d.Message, _, _ = strings.Cut(d.Message, schemas.NotApplied)
			d.Policy.TunedTarget, d.Policy.TunedWindow = 0, 0
			d.OffPeak = nil
		}
		decisions[id] = &d
	}
	c.facts.decisions = decisions
}
