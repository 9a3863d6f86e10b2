package view

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// shadowPages bounds the search for earlier decisions, see [patience].
const shadowPages = 6

// shadowed returns the decisions about a component in mode Shadow, the oldest first. The oldest ones are
// missing if they cannot be read in time.
func (v *View) shadowed(ctx context.Context, c *wire.Component, from, to time.Time) (all []schemas.Decision) {
	if c == nil || c.Policy.Mode != schemas.Shadow {
		return nil
	}
	q := DecisionQuery{Namespace: &c.ID.Namespace, Service: c.ID.Service, Component: c.ID.Component, From: from.Add(-settling), To: to, Limit: 500}
	for range shadowPages {
		records, next, _ := v.decisions(ctx, q, func(record []byte) ([]byte, error) { return record, nil })
		for _, record := range records {
			if d := (schemas.Decision{}); json.Unmarshal(record, &d) == nil {
				all = append(all, d)
			}
		}
		if next == nil {
			break
		}
		q.After = *next
	}
	slices.Reverse(all)
	var weights learned.Cache
	own := v.asked.Within(learned.Only(schemas.ComponentID(c.ID)))
	for i := range all {
		if weights.Attach(ctx, own, all[i].Component, all[i].Live) != nil {
			break // the pretrained weights give nearly the same floors
		}
	}
	return all
}

// minutesOf returns how a component was scaled during a history, or nil if nothing is known of that.
func minutesOf(ctx context.Context, s *samples.Snapshot, c *wire.Component, shadowed []schemas.Decision, h *wire.History) (*wire.Minutes, error) {
	if len(h.Buckets) == 0 {
		return nil, nil
	}
	from, to := h.Buckets[0].Start, h.Buckets[len(h.Buckets)-1].Start.Add(s.Step())
	if oldest := to.Add(-samples.MinutesRetention); from.Before(oldest) {
		from = oldest
	}
	p, err := pastOf(ctx, s, c, from.Add(-settling), to)
	if p == nil {
		return nil, err
	}
	floor := p.Floor
	if c.Policy.Mode == schemas.Shadow {
		if err := learned.RestorePatterns(ctx, s, shadowed); err != nil {
			return nil, err
		}
		floor = shadowFloors(p, shadowed)
	}
	const first = int(settling / time.Minute)
	out := &wire.Minutes{From: from, Floor: floor[first:], Replicas: p.Pods[first:]}
	compared, err := p.Minutes()
	if err != nil {
		return out, nil // the floors are known without a replay
	}
	out.ReplicasAlone = slices.Repeat([]int32{-1}, len(out.Floor))
	for i, m := range compared[first:] {
		if !m.Known || out.Floor[i] < 0 {
			continue
		}
		out.ReplicasAlone[i] = m.PodsAlone
		if out.Compared++; m.Bad {
			out.Bad = append(out.Bad, i)
		}
		if m.BadAlone {
			out.BadAlone = append(out.BadAlone, i)
		}
	}
	return out, nil
}

// shadowFloors gives a past the floors of some decisions, and returns what the autoscaler would have had.
func shadowFloors(p *balance.Past, decisions []schemas.Decision) []int32 {
	p.Shadow(decisions)
	out := slices.Repeat([]int32{-1}, len(p.Floor))
	if len(decisions) == 0 {
		return out
	}
	p.Policy = &decisions[len(decisions)-1].Policy
	for i := max(0, int(decisions[0].Time.Sub(p.Start)/time.Minute)); i < len(out); i++ {
		if p.Floor[i] >= 0 {
			p.Decided[i] = max(p.Decided[i], p.Floor[i]) // the mode may have been Auto
			out[i] = p.Decided[i]
		}
	}
	return out
}

func pastOf(ctx context.Context, s *samples.Snapshot, c *wire.Component, from, to time.Time) (*balance.Past, error) {
	ids := []schemas.ComponentID{schemas.ComponentID(c.ID)}
	usage, err := s.Minutes(ctx, ids, from, to)
	if err != nil {
		return nil, fmt.Errorf("read the usage of %s by the minute: %w", ids[0], err)
	}
	scaled, err := s.Scaled(ctx, ids, from, to)
	if err != nil {
		return nil, fmt.Errorf("read how %s was scaled: %w", ids[0], err)
	}
	d, err := (&wire.Decision{Policy: &c.Policy}).Record()
	if err != nil || len(usage) == 0 || len(scaled) == 0 {
		return nil, err
	}
	return &balance.Past{Start: from, CPU: usage[0].CPU, Memory: usage[0].Memory, Load: usage[0].Load, Scaled: scaled[0], Policy: &d.Policy}, nil
}
