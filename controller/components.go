package controller

import (
	"context"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// storeGrace is how long a new controller leaves what the policies say about floors while it cannot read the store.
const storeGrace = 5 * time.Minute

// validator is a [Cluster] in which deployments wait for the status of their policies.
type validator interface {
	// PublishValidity is [Cluster.Publish] for only whether each policy is valid.
	PublishValidity(ctx context.Context) (int, error)
}

// components is the turn that discovers components and publishes their state. It returns the time of
// the next change of a floor.
func (c *Controller) components(ctx context.Context, now time.Time) (next time.Time, err error) {
	found, err := c.config.Cluster.Discover(ctx)
	if err != nil {
		return next, fmt.Errorf("discover: %w", err)
	}
	c.mu.Lock()
	f, before, shadows := c.facts, c.states, c.shadows
	ended := floorsEnded(c.found, found)
	c.found, c.foundAt = found, now
	if c.firstLook.IsZero() {
		c.firstLook = now
	}
	c.mu.Unlock()
	if ended {
		c.kick("guard")
	}

	states := make([]State, 0, len(found))
	after := make(map[schemas.ComponentID]State, len(found))
	var on []schemas.ComponentID
	pending, shortSince := false, map[schemas.ComponentID]time.Time{}
	for i := range found {
		x := found[i]
		if live, ok := shadows[x.ID]; ok && x.Mode == schemas.Shadow && !x.Held {
			x.Live = &live
		}
		s := state(x, f.decisions[x.ID], f.accuracy[x.ID], now)
		if !f.known && s.Reason == schemas.InsufficientData {
			s.Message = "the controller cannot read the store, so it does not know which floor is needed; its log has the cause"
		}
		if s.LastForecast.IsZero() {
			s.LastForecast = before[s.ID].LastForecast
		}
		old, known := before[s.ID]
		d := f.decisions[s.ID]
		if since := s.noteShortfall(d, c.shortSince[s.ID], now); !since.IsZero() {
			shortSince[s.ID] = since
		}
		c.tellTarget(c.decided[s.ID], d)
		states = append(states, s)
		after[s.ID] = s
		pending = pending || d != nil && d.Pending
		givenBack := d != nil && c.plateauUnder(d) != nil // a run with the same samples would take it again
		outdated := undecided(&s.Component, &old.Component, known, d)
		if c.decided[s.ID] == nil && d != nil && !d.Applied { // its first run may have begun before it had a policy
			outdated = outdated || undecided(&s.Component, &Component{}, false, d)
		}
		if outdated || !givenBack && c.missing.tell(&s.Component, d, f.read, now) {
			on = append(on, s.ID)
		}
		if d != nil {
			next = earlier(next, d.Moves, now)
		}
	}
	c.shortSince = shortSince
	c.decided = f.decisions
	if pending {
		c.kick("pending")
	}
	if c.missing.unexplained(f.read) {
		c.mu.Lock()
		c.recheck = true
		c.mu.Unlock()
		c.kick("store")
	}
	c.metrics.observe(states, now)
	// Before the store is read, the decisions are unknown. For some minutes, the published states are
	// then better than new ones.
	if !f.known && now.Sub(c.firstLook) < storeGrace {
		return next, c.publishValidity(ctx)
	}
	if f.known {
		c.tell(before, after)
		c.mu.Lock()
		c.states = after
		if len(on) > 0 {
			c.switched = switched{append(c.switched.components, on...), now}
		}
		c.mu.Unlock()
		if len(on) > 0 {
			c.kick("runs")
		}
	}
	written, err := c.config.Cluster.Publish(ctx, states)
	c.metrics.published(written)
	if err != nil {
		return next, fmt.Errorf("publish: %w", err)
	}
	return next, nil
}

func (c *Controller) publishValidity(ctx context.Context) error {
	cluster, ok := c.config.Cluster.(validator)
	if !ok {
		return nil
	}
	written, err := cluster.PublishValidity(ctx)
	c.metrics.published(written)
	return err
}

// earlier returns the earlier one of a time and of the first move after now. Zero is no time.
func earlier(t time.Time, moves schemas.Moves, now time.Time) time.Time {
	for _, m := range moves {
		if m.From.After(now) {
			if t.IsZero() || m.From.Before(t) {
				return m.From
			}
			break
		}
	}
	return t
}

// undecided reports whether the newest decision no longer fits a component that gets floors, in mode Auto or
// Shadow: it was switched on, or its settings have changed. If this controller does not know the component yet, the
// newest decision has the mode before, and its policy shows an edit that no controller has seen. If there is no decision either, the component is new and has no
// usage to decide from.
func undecided(c, before *Component, known bool, decision *schemas.Decision) bool {
	if !c.scaled() {
		return c.Mode == schemas.Shadow && before.Mode == schemas.Shadow && decision != nil && c.Settings != before.Settings
	}
	if known {
		return !before.scaled() || c.Settings != before.Settings || c.Defaults != before.Defaults
	}
	return c.Edited || decision != nil && (decision.Policy.Mode != schemas.Auto || decision.Policy.Defaults != c.Defaults)
}

// floorsEnded reports whether a component still has a floor, but may no longer have one.
func floorsEnded(before, after []Component) bool {
	might := map[schemas.ComponentID]bool{}
	for i := range before {
		might[before[i].ID] = before[i].mayHold()
	}
	for i := range after {
		old, known := might[after[i].ID]
		if (after[i].Floor != nil || after[i].lowered()) && !after[i].mayHold() && (old || !known) {
			return true
		}
	}
	return false
}

// notify tells people of a change of one component.
func (c *Controller) notify(id schemas.ComponentID, warning bool, reason, message string) {
	c.config.Notify(Notice{id.Namespace, id.Service, warning, reason, id.Component + ": " + message})
	c.config.Logger.Info("component changed", "component", id.String(), "reason", reason)
}

// tell notifies of components whose state has changed since the last turn.
func (c *Controller) tell(before, after map[schemas.ComponentID]State) {
	for id, s := range after {
		old, known := before[id]
		if !known {
			continue
		}
		say := func(warning bool, reason, format string, args ...any) {
			c.notify(id, warning, reason, fmt.Sprintf(format, args...))
		}
		switch {
		case s.Conflict != "" && old.Conflict == "":
			say(true, "Conflict", "left alone, because %s", s.Conflict)
		case s.Conflict == "" && old.Conflict != "":
			say(false, "ConflictResolved", "nothing else controls its number of replicas any more")
		}
		switch {
		case s.Event != "" && s.Event == old.Event: // a ramp has many steps
		case s.Live != nil && old.Live != nil && (s.Floor == nil || old.Floor == nil): // live floors come and go too often for events
		case s.Floor != nil && (old.Floor == nil || *old.Floor != *s.Floor && !s.Expires.Equal(old.Expires)): // otherwise, it is the same decision
			say(false, "FloorApplied", "the floor is %d replicas, and expires at %s unless a run renews it", *s.Floor, s.Expires.UTC().Format(time.RFC3339))
		case s.Floor == nil && old.Floor != nil:
			say(false, "FloorEnded", "the floor has ended, so your own minReplicas applies")
		}
		switch {
		case s.Budget != "" && old.Budget == "":
			say(true, "BudgetLimited", "%s", s.Budget)
		case s.Budget == "" && old.Budget != "" && s.Good():
			say(false, "BudgetSufficient", "the budget no longer limits the floors")
		}
		if old.Good() != s.Good() && s.Conflict == "" && s.Mode != schemas.Off && old.Mode != schemas.Off {
			if s.Good() {
				say(false, "ForecastUsed", "%s", s.Message)
			} else {
				say(true, string(s.Reason), "%s", s.Message)
			}
		}
	}
}
