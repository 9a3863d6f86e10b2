package balance

import (
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// Shadow sets Decided to the floors that mode Auto would have written under some decisions, which are
// in the order of time.
func (p *Past) Shadow(decisions []schemas.Decision) {
	var s shadow
	for i := range decisions {
		s.add(&decisions[i])
	}
	p.Decided = s.floors(p)
}

// shadow has the floors of a component that were decided, and not written.
type shadow struct {
	decided []decided
	// known has the floors of the minutes from start on, as they were last computed. They take less
	// memory than the terms of their live floors.
	start time.Time
	known []int32
}

// decided is a floor that was decided, 0 for none. It holds until the next one, and no longer than
// its decision.
type decided struct {
	at, until time.Time
	floor     int32
	live      *terms // nil without live floors
	quiet     *quiet // nil without an off-peak minimum
}

// quiet is the off-peak minimum of a decision, which takes the place of the floors up to the user's own.
type quiet struct {
	schemas.OffPeak
	own     int32
	decided time.Time
}

type terms struct {
	*schemas.Live
	leadTime time.Duration
}

// add adds the floors of a decision, which is newer than those before.
func (s *shadow) add(d *schemas.Decision) {
	for n := len(s.decided); n > 0 && !s.decided[n-1].at.Before(d.Time); n-- { // they would have followed
		s.decided = s.decided[:n-1]
	}
	next := decided{at: d.Time, until: d.Time.Add(valid)}
	if d.OffPeak.Lowers(d.Time) {
		next.quiet = &quiet{*d.OffPeak, d.Policy.MinReplicas, d.Time}
		next.quiet.Message = "" // a day has a hundred decisions
	}
	if !d.Reason.HasFloor() {
		s.decided = append(s.decided, next)
		return
	}
	if next.floor = d.FloorAt(d.Time); d.Live != nil && d.Policy.Mode == schemas.Shadow {
		next.live = &terms{d.Live, d.Policy.LeadTime}
	}
	s.decided = append(s.decided, next)
	for _, m := range d.Moves {
		if m.From.After(d.Time) {
			next.at, next.floor = m.From, m.MinReplicas
			s.decided = append(s.decided, next)
		}
	}
}

// again is the number of the last known minutes that are computed again, because a decision may have
// been stored late. The terms of twice that time are kept.
const again = int(before / time.Minute)

// floors returns the floor of each minute: the higher one of the decided and the live floor.
func (s *shadow) floors(p *Past) []int32 {
	out := make([]int32, len(p.Pods))
	at := func(minute int) time.Time { return p.Start.Add(time.Duration(minute) * time.Minute) }
	var follower live.Follower
	var backoff time.Time // decisions before it lower nothing
	for i, d := range s.decided {
		if i+1 < len(s.decided) && s.decided[i+1].at.Before(d.until) {
			d.until = s.decided[i+1].at
		}
		for m := int(max(0, d.at.Sub(p.Start)+time.Minute-1) / time.Minute); m < len(out) && at(m).Before(d.until); m++ {
			out[m] = d.floor
			switch q := d.quiet; {
			case q == nil || !q.Lowers(at(m)):
			case m > 0 && floor.Doubt(q.MinReplicas, q.PerPod, p.followed(q.Metric, m)) != "": // the first minute has no reading before it
				backoff = at(m).Add(floor.DoubtBackoff)
			case d.floor <= q.own && !q.decided.Before(backoff):
				out[m] = q.MinReplicas
			}
			if d.live != nil { // the controller knows the usage of the minute before
				out[m] = floor.Higher(out[m], follower.Follow(d.live.Live, d.live.leadTime, p.followed(d.live.Metric, m), at(m-1)).Replicas, d.live.MaxReplicas)
			}
		}
		if d.until.Before(at(len(out) - 2*again)) {
			s.decided[i].live = nil
		}
	}
	if s.start.Equal(p.Start) {
		copy(out, s.known[:max(0, len(s.known)-again)])
	}
	s.start, s.known = p.Start, out
	return out
}

// followed returns the readings of a metric before a minute or, without its name, those of the CPU usage.
func (p *Past) followed(metric string, minute int) []float64 {
	if metric != "" {
		return p.Load[:min(minute, len(p.Load))]
	}
	return p.CPU[:minute]
}
