package replicas

import (
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Paced reports whether a policy limits how a floor changes from one decision to the next. Its floors then
// change only with a decision.
func Paced(p *schemas.Policy) bool { return p.Hold > 0 || p.MaxStep > 0 }

// Sequence applies the limits of [Plan] to the demands of one decision after the other: the bounds,
// maxStep and hold. It is for replays, which compute demands without making decisions.
type Sequence struct{ previous schemas.Decision }

// NewSequence returns a sequence that begins with the policy's minReplicas.
func NewSequence(p schemas.Policy) *Sequence {
	return &Sequence{schemas.Decision{Policy: p, MinReplicas: p.MinReplicas, Applied: true}}
}

// Next returns the floor of a decision at a time, whose largest demand is so many replicas.
func (s *Sequence) Next(at time.Time, demand int32) int32 {
	d := schemas.Decision{Time: at, Policy: s.previous.Policy, Applied: true}
	d.PreviousReplicas, d.PreviousSince = standing(&s.previous, d.Policy.Mode, at)
	d.MinReplicas = limited(&d, demand)
	s.previous = d
	return d.MinReplicas
}

// limited returns what the limits of a decision's formula make of a demand.
func limited(d *schemas.Decision, floor int32) int32 {
	for _, name := range arithmetic(d.Formula) {
		floor, _ = limit(d, name, floor)
	}
	return floor
}
