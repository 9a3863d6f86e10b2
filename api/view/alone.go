package view

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// settling is the time before the first bucket from which a replay starts, because the
// autoscaler looks back.
const settling = time.Hour

// workload returns a component with its autoscaler for a replay without floors. The setup that was
// recorded may be nil. An error means that a replay cannot know what the autoscaler does.
func workload(c *wire.Component, setup *schemas.Setup, usage replay.Usage) (*replay.Workload, error) {
	d, err := (&wire.Decision{Policy: &c.Policy}).Record()
	if err != nil {
		return nil, err
	}
	requests := schemas.Requests{}
	for r, q := range c.Requests {
		requests[schemas.Resource(r)] = q
	}
	return replay.Describe(cmp.Or(setup, replay.SetupOf(&d.Policy, requests)), d.Policy, usage)
}

// addAlone adds to each bucket the number of pods that the autoscaler alone would have. It adds
// nothing where the usage is not known by the minute.
func addAlone(ctx context.Context, s *samples.Snapshot, c *wire.Component, h *wire.History) error {
	if len(c.NotForecast) > 0 || c.Autoscaler == "" || len(h.Buckets) == 0 || h.Buckets[len(h.Buckets)-1].Custom != nil {
		return nil
	}
	start, end := h.Buckets[0].Start.Add(-settling), h.Buckets[len(h.Buckets)-1].Start.Add(s.Step())
	ids := []schemas.ComponentID{schemas.ComponentID(c.ID)}
	found, err := s.Minutes(ctx, ids, start, end)
	if err != nil {
		return fmt.Errorf("read the usage of %s by the minute: %w", c.ID.Component, err)
	}
	if len(found) == 0 {
		return nil
	}
	all, err := s.Scaled(ctx, ids, start, end)
	if err != nil {
		return fmt.Errorf("read how %s was scaled: %w", c.ID.Component, err)
	}
	var scaled samples.Scaled
	if len(all) > 0 {
		scaled = all[0]
	}
	cpu := found[0].CPU
	w, err := workload(c, scaled.Setup(), replay.Usage{Start: start, CPU: cpu, Memory: found[0].Memory, Pods: replay.Counts(scaled.Pods), Ready: replay.Counts(scaled.Ready)})
	if err != nil {
		return nil // the history is whole without it
	}
	first := 0
	for first < len(cpu) && math.IsNaN(cpu[first]) {
		first++
	}
	start = start.Add(time.Duration(first) * time.Minute)
	buckets := h.Buckets
	_, err = replay.Run(replay.Config{}, w, start, make([]int32, len(cpu)-first), func(m *replay.Minute) {
		over := m.Start.Add(time.Minute)
		for len(buckets) > 0 && buckets[0].Start.Add(s.Step()).Before(over) {
			buckets = buckets[1:]
		}
		if len(buckets) > 0 && buckets[0].Start.Add(s.Step()).Equal(over) {
			n := int32(math.Round(m.Replicas))
			buckets[0].ReplicasAlone = &n
		}
	})
	return err
}
