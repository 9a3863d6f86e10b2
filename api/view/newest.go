package view

import (
	"encoding/json"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// Newest is what lists show and sort by of the newest decision about a component.
type Newest struct {
	Component schemas.ComponentID
	Mode      schemas.Mode
	Reason    schemas.Reason
	// Floor is what was decided, and Own the operator's minReplicas. Moves are the floors that
	// follow each other, see [schemas.Decision].
	Floor, Own int32
	Moves      schemas.Moves
	// OffPeak is that of the decision. It may be nil.
	OffPeak *schemas.OffPeak
	Applied bool
	pending bool
	// Short says that the forecast of the next day needs more than maxReplicas.
	Short bool
	// BudgetLimited says that the budget limits the floors.
	BudgetLimited bool
	// Advised says that the nightly tuning recommends other settings for the autoscaler.
	Advised bool
	// Made and Expires are the times of the decision and of its end.
	Made, Expires time.Time
	// Loaded is the time at which the view read the decision. A run publishes it only after it has written its floor.
	Loaded time.Time
	// rise is the largest rise of the floor that the forecasts announce, and later the largest one
	// after the next decision. They are nil if there is none.
	rise, later *wire.Rise
}

// RiseAfter returns the largest rise of the floor that is ahead at an instant, nil if there is none.
func (n *Newest) RiseAfter(now time.Time) *wire.Rise {
	if n.rise != nil && !n.rise.At.After(now) {
		return n.later
	}
	return n.rise
}

// FloorAt returns the floor at an instant. After the end of the decision, it is the operator's
// minReplicas.
func (n *Newest) FloorAt(at time.Time) int32 {
	if !at.Before(n.Expires) {
		return n.Own
	}
	planned := n.Moves.At(at, n.Floor)
	if n.OffPeak.Lowers(at) && planned <= n.Own {
		return n.OffPeak.MinReplicas
	}
	return planned
}

// Newest returns the newest decisions, in the order of the components. The number changes
// if the decisions do.
func (v *View) Newest() (uint64, []Newest) {
	s := v.current.Load().forecasts
	if s == nil {
		return 0, nil
	}
	return s.number, s.newest
}

// Plan returns the floors that follow the newest decision about a component, as a
// [wire.Plan]. It reports false if nothing is known of them.
func (v *View) Plan(id schemas.ComponentID) (Answer, bool, error) {
	return v.read(nil, func(s *set) (span, bool) {
		i, ok := v.place(s, id)
		if !ok {
			return span{}, false
		}
		return s.decisions[i].plan, s.decisions[i].plan != span{}
	})
}

// lookAhead keeps the floors that follow a decision, and the largest rise among them.
func (s *set) lookAhead(i int, floors []int32) error {
	if floors == nil {
		return nil
	}
	start, n := s.Now.Add(schemas.DefaultStep), &s.newest[i]
	all := schemas.Moves{{From: s.Now, MinReplicas: n.Moves.At(s.Now, n.Floor)}}
	for _, m := range n.Moves {
		if m.From.After(s.Now) && m.From.Before(start) {
			all = append(all, m)
		}
	}
	for k, floor := range floors {
		all = append(all, schemas.Move{From: start.Add(time.Duration(k) * schemas.DefaultStep), MinReplicas: floor})
	}
	n.rise, n.later = rise(all, s.Now), rise(all, start.Add(-1))
	data, err := json.Marshal(wire.Plan{From: start, StepSeconds: int(schemas.DefaultStep / time.Second), MinReplicas: floors})
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	s.decisions[i].plan, err = s.spool.append(data)
	return err
}

// climb is the longest time that one rise takes.
const climb = 2 * time.Hour

// rise returns the largest rise after an instant among floors that follow each other, nil if there is
// none.
func rise(floors schemas.Moves, after time.Time) *wire.Rise {
	var most *wire.Rise
	for i, to := range floors {
		if !to.From.After(after) {
			continue
		}
		from := to.MinReplicas
		for j := i - 1; j >= 0 && to.From.Sub(floors[j].From) <= climb; j-- {
			from = min(from, floors[j].MinReplicas)
		}
		if to.MinReplicas > from && (most == nil || to.MinReplicas-from > most.To-most.From) {
			most = &wire.Rise{At: to.From, From: from, To: to.MinReplicas}
		}
	}
	return most
}
