package controller

import (
	"fmt"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// writing is the time that a floor may take to reach its autoscaler, and that a run may take to publish the
// lower floors that it has written.
const writing = 2 * time.Minute

// noteShortfall sets [State.Unapplied] if the autoscaler of a component in mode Auto is below the floor of
// its newest decision, which may be nil. It returns the time since which the autoscaler has been below,
// or zero. Before is the result of the last turn.
func (s *State) noteShortfall(d *schemas.Decision, before, now time.Time) (since time.Time) {
	if !s.scaled() || d == nil || !d.Reason.HasFloor() || !now.Before(d.Expires) {
		return since
	}
	desired, has := floor.Planned(d, now), s.Least
	if s.Most > 0 {
		desired = min(desired, s.Most)
	}
	switch {
	case s.MinReplicas != nil:
		has = *s.MinReplicas
	case s.Floor != nil:
		has = *s.Floor
	case d.Applied: // a binder of the program has put it somewhere else
		return since
	}
	newer := s.Floor != nil && s.Expires.After(d.Expires)
	paced := d.Applied && s.Held && d.Policy.ScaleUp != nil
	if has >= desired || newer || paced {
		return since
	}
	since = earliest(before, now)
	_, cause, refused := strings.Cut(d.Message, schemas.NotApplied)
	switch {
	case d.Policy.Mode != schemas.Auto:
		cause = "no run has computed a floor since the mode became Auto"
	case refused:
	case !d.Applied:
		cause = "the run that computed it did not write it"
	case s.Contest != "":
		cause = s.Contest
	case now.Sub(since) >= writing:
		cause = "the controller cannot write it, and its log says why"
	default:
		return since
	}
	s.Unapplied = fmt.Sprintf("the floor of %d is not on the autoscaler: %s", desired, cause)
	return since
}
