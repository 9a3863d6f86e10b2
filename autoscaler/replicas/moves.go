package replicas

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// MoveEvery is the time between two changes of a floor by the controller, where that changes
// floors between runs. Each floor covers [Covered] time. So it rises as late, and falls as early,
// as the forecast allows.
const MoveEvery = sizing.MoveEvery

// Covered returns the time that a floor covers if the controller changes it: until the next change,
// and until a pod that is created then is Ready. The autoscaler needs up to a minute to see it.
func Covered(leadTime time.Duration) time.Duration { return MoveEvery + time.Minute + leadTime }

// course has the demand of each part of the time until a decision expires.
type course []part

type part struct {
	from     time.Time
	replicas int32
	unknown  bool // a forecast ends before
}

// newCourse returns the parts of the time until a decision expires. There are none if its floor
// does not change before the next decision: if no controller would do that, if the policy limits
// the changes from one decision to the next, or if the component may sleep and no replay has
// shown that its first pod is then in time.
func newCourse(in *Input, d *schemas.Decision) course {
	p := &d.Policy
	if !in.Moves || Paced(p) || p.MinReplicas == 0 && p.QuantileFrom != schemas.FromReplay || d.Formula == schemas.FormulaClassic {
		return nil
	}
	next := d.From.Add(in.Interval)
	c := parts(d.From, next)
	// If the next decision is on time, the floor changes only once.
	return append(c, parts(next.Add(MoveEvery), d.Expires)...)
}

func parts(from, to time.Time) course {
	var c course
	for ; from.Before(to); from = from.Truncate(time.Minute).Add(MoveEvery) {
		c = append(c, part{from: from})
	}
	return c
}

// add adds the demands of a forecast, which covers the window of the decision. It returns the
// highest ones before the next decision.
func (c course) add(d *schemas.Decision, f *schemas.Forecast, request, idle float64, next time.Time) []schemas.Demand {
	var highest []schemas.Demand
	for i := range c {
		p := &c[i]
		demands, ok := demandsOf(d, f, request, p.from, p.from.Add(Covered(d.Policy.LeadTime)))
		if !ok {
			p.unknown = true
			continue
		}
		rest(d, demands, idle)
		for k, x := range demands {
			p.replicas = max(p.replicas, x.Replicas)
			switch {
			case !p.from.Before(next):
			case k == len(highest):
				highest = append(highest, x)
			case pods(&x) > pods(&highest[k]):
				highest[k] = x
			}
		}
	}
	return highest
}

// pods returns the number of pods that a demand asks for, before it is rounded.
func pods(x *schemas.Demand) float64 { return x.Usage / (x.Request * x.Utilization) }

// moves returns the floor of each part. Until the next decision, it is at most that of this one. If the
// next one is late, the floor may go on to rise up to the top.
func (c course) moves(d *schemas.Decision, next time.Time, top int32) schemas.Moves {
	var out schemas.Moves
	for _, p := range c {
		n, most := d.MinReplicas, top
		if p.from.Before(next) {
			most = d.MinReplicas
		}
		if !p.unknown {
			n = min(max(p.replicas, d.Policy.MinReplicas), most)
		}
		out = append(out, schemas.Move{From: p.from, MinReplicas: n})
	}
	return out
}

// LimitMoves applies a limit to the moves of a decision, after it has changed the floor from the
// number before. A floor that it has raised does not move.
func LimitMoves(d *schemas.Decision, before int32) {
	if d.MinReplicas > before {
		d.Moves = nil
	} else if d.MinReplicas < before {
		limitLive(d, d.MinReplicas)
	}
	for i := range d.Moves {
		d.Moves[i].MinReplicas = min(d.Moves[i].MinReplicas, d.MinReplicas)
	}
}

// Top returns the highest floor that a decision allows: its own, a move or a live floor.
func Top(d *schemas.Decision) int32 {
	top := d.MinReplicas
	for _, m := range d.Moves {
		top = max(top, m.MinReplicas)
	}
	if d.Live != nil {
		top = max(top, d.Live.MaxReplicas)
	}
	return top
}

// Cap limits the moves and the live floors of a decision.
func Cap(d *schemas.Decision, most int32) {
	for i := range d.Moves {
		d.Moves[i].MinReplicas = min(d.Moves[i].MinReplicas, most)
	}
	limitLive(d, most)
}

// limitLive limits the live floors of a decision: what keeps its floor down keeps them down, too.
func limitLive(d *schemas.Decision, most int32) {
	if d.Live == nil || d.Live.MaxReplicas <= most {
		return
	}
	live := *d.Live
	live.MaxReplicas, d.Live = most, &live
}

// FitMoves completes the moves of a decision after its last limit: each one changes the floor. The
// message says what they are until the next decision.
func FitMoves(d *schemas.Decision) {
	d.Moves = slices.CompactFunc(d.Moves, func(a, b schemas.Move) bool { return a.MinReplicas == b.MinReplicas })
	said := ""
	for i, m := range d.Moves {
		switch {
		case i == 0:
			said = fmt.Sprintf("; the forecast-based floors are %d from %s", m.MinReplicas, m.From.UTC().Format("15:04"))
		case m.From.Before(d.To.Add(-d.Policy.LeadTime)):
			said += fmt.Sprintf(", %d from %s", m.MinReplicas, m.From.UTC().Format("15:04"))
		}
	}
	if strings.Contains(said, ", ") {
		d.Message += said + " UTC"
	}
}
