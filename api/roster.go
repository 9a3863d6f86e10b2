package api

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/lru"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// roster finds and sorts components. It belongs to one state of the catalog and of the
// newest decisions, and is made anew when one of them changes.
type roster struct {
	known     *known
	decisions uint64
	facts     []facts // beside known.components
	overview  wire.Overview

	mu      sync.Mutex
	orders  map[string][]int32 // places in known.components, by the name of the order
	choices *lru.Cache         // of []int32, by choice
}

// facts are what a component can be chosen and sorted by, besides its name and mode.
type facts struct {
	name      string // in lower case
	raised    bool
	attention string       // the code of a cause, or empty
	lost      bool         // the floor was written, and is no longer there
	decided   *view.Newest // the newest decision; nil if there is none
	rise      *wire.Rise
	err       float64 // relative to yesterday's usage; negative if it is unknown
	balance   *wire.ComponentBalance
}

// Choice says which components a caller wants, and in which order. Its name is exported for
// huma alone.
type Choice struct {
	Namespace string       `query:"namespace" maxLength:"63" doc:"The namespace, or - for workloads without one"`
	Service   string       `query:"service" maxLength:"63"`
	Mode      schemas.Mode `query:"mode" enum:"Off,Shadow,Auto"`
	Search    string       `query:"search" maxLength:"200" doc:"A part of the name namespace/service/component, in any case"`
	State     string       `query:"state" enum:"raised,attention" doc:"raised: the floor is above your own minReplicas. attention: the workload has a problem, such as missing usage, or a maxReplicas or budget that is too low"`
	Sort      string       `query:"sort" enum:"name,rise,error,saved" default:"name" doc:"name: by name, with input2 before input10. rise: the largest rise of the floor in the next day first. error: the worst forecasts first. saved: the most saved replica-hours of the last day first"`
}

// keptChoices is the number of choices whose components a roster remembers, so that pages of
// a long list cost little.
const keptChoices = 64

// roster returns the roster of the present state, with the components in the caller's scope.
func (s *Server) roster(ctx context.Context) *roster {
	k := s.known(ctx)
	number, newest := s.config.View.Newest()
	if r := k.roster.Load(); r != nil && r.decisions == number {
		return r
	}
	r := &roster{known: k, decisions: number, facts: make([]facts, len(k.components)), orders: map[string][]int32{}, choices: lru.New(keptChoices)}
	now, errs := s.config.Clock.Now(), s.errors()
	_, balances := s.config.View.Balance(view.BalanceQuery{Scope: scopeOf(ctx)})
	r.overview = wire.Overview{Components: k.modes, Rises: []wire.NamedRise{}}
	for i := range k.components {
		c, f := &k.components[i], &r.facts[i]
		id := schemas.ComponentID(c.ID)
		f.name, f.err = strings.ToLower(id.String()), -1
		if e, ok := errs[id]; ok {
			f.err = e
		}
		// Both are in the order of the components.
		for len(newest) > 0 && newest[0].Component.Compare(id) < 0 {
			newest = newest[1:]
		}
		if len(newest) > 0 && newest[0].Component == id && c.Policy.Mode != schemas.Off {
			d := &newest[0]
			f.decided = d
			f.lost = floorLost(&c.Component, d)
			f.raised = d.Written(&c.Component, now) && !f.lost && d.Present(&c.Component, now) > c.Policy.MinReplicas
			f.rise = d.RiseAfter(now)
		}
		for len(balances) > 0 && schemas.ComponentID(balances[0].Component).Compare(id) < 0 {
			balances = balances[1:]
		}
		if len(balances) > 0 && balances[0].Component == c.ID {
			f.balance = &balances[0]
		}
		if f.raised {
			r.overview.Raised++
		}
		f.attention = attentionOf(&c.Component, f, now)
		if f.attention != "" {
			r.overview.Attention++
		}
		if f.rise != nil {
			r.overview.Rises = append(r.overview.Rises, wire.NamedRise{Component: c.ID, Mode: c.Policy.Mode, Rise: *f.rise})
		}
	}
	if r.overview.Components == nil {
		r.overview.Components = map[string]int{}
	}
	r.overview.Rises = next(r.overview.Rises)
	k.roster.Store(r)
	return r
}

// floorLost reports whether the floor of a decision was written, and something has lowered it since.
func floorLost(c *wire.Component, d *view.Newest) bool {
	switch {
	case !d.Applied || !d.Reason.HasFloor() || c.AutoscalerMin == nil:
		return false
	case c.AutoscalerAt.Before(d.Loaded) || !c.AutoscalerAt.After(d.Made.Add(writing)):
		return false // a slow run may have written the floor after the autoscaler was read
	case c.Policy.ScaleUp != nil && *c.AutoscalerMin > d.Own:
		return false // the floor rises in the steps that behavior.scaleUp allows
	}
	return *c.AutoscalerMin < lowest(d, c.AutoscalerAt)
}

// lowest returns the lowest floor that an autoscaler may have at an instant. The controller
// writes a floor a little later than its time.
func lowest(d *view.Newest, at time.Time) int32 {
	return min(d.FloorAt(at), d.FloorAt(at.Add(-moving)))
}

const (
	// writing is the time after a decision by which its floor is written.
	writing = 3 * time.Minute
	// moving is the time after which the controller has written a floor whose time has come.
	moving = time.Minute
)

// shownRises is the number of rises in an overview.
const shownRises = 5

// next returns the largest rises, in the order of time.
func next(all []wire.NamedRise) []wire.NamedRise {
	slices.SortStableFunc(all, func(a, b wire.NamedRise) int { return cmp.Compare(b.To-b.From, a.To-a.From) })
	all = slices.Clone(all[:min(len(all), shownRises)])
	slices.SortStableFunc(all, func(a, b wire.NamedRise) int { return a.At.Compare(b.At) })
	return all
}

// errors returns the errors of the forecasts, relative to repeating the day before. Of several
// resources, the highest counts.
func (s *Server) errors() map[schemas.ComponentID]float64 {
	_, _, all := s.config.View.Accuracy()
	out := make(map[schemas.ComponentID]float64, len(all)/2)
	for i := range all {
		if e := relative(&all[i]); e >= 0 {
			id := schemas.ComponentID(all[i].Component)
			out[id] = max(out[id], e)
		}
	}
	return out
}

// order returns the places of all components in an order.
func (r *roster) order(by string) []int32 {
	if o := r.orders[by]; o != nil {
		return o
	}
	o := make([]int32, len(r.facts))
	for i := range o {
		o[i] = int32(i)
	}
	if by != "name" {
		copy(o, r.order("name"))
	}
	slices.SortStableFunc(o, func(i, j int32) int {
		a, b := &r.facts[i], &r.facts[j]
		switch by {
		case "rise":
			return cmp.Compare(height(b.rise), height(a.rise))
		case "error":
			return cmp.Compare(b.err, a.err)
		case "saved":
			return cmp.Compare(saved(b.balance), saved(a.balance))
		}
		x, y := &r.known.components[i].ID, &r.known.components[j].ID
		return schemas.ComponentID(*x).CompareNatural(schemas.ComponentID(*y))
	})
	r.orders[by] = o
	return o
}

// saved returns the replica-hours that a component has less than under its autoscaler alone.
// What is unknown comes last.
func saved(b *wire.ComponentBalance) float64 {
	if b == nil {
		return math.Inf(-1)
	}
	return b.ReplicaHoursAlone - b.ReplicaHours
}

func height(r *wire.Rise) int32 {
	if r == nil {
		return 0
	}
	return r.To - r.From
}

// choose returns the places of the chosen components, in order. The caller must not change them.
func (r *roster) choose(c Choice) []int32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known, ok := r.choices.Get(c); ok {
		return known.([]int32)
	}
	all := r.order(c.Sort)
	if c == (Choice{Sort: c.Sort}) {
		return all
	}
	namespace, search := c.Namespace, strings.ToLower(strings.TrimSpace(c.Search))
	if namespace == noNamespace {
		namespace = ""
	}
	chosen := []int32{}
	for _, i := range all {
		x, f := &r.known.components[i], &r.facts[i]
		switch {
		case c.Namespace != "" && x.ID.Namespace != namespace, c.Service != "" && x.ID.Service != c.Service, c.Mode != "" && x.Policy.Mode != c.Mode,
			c.State == "raised" && !f.raised, c.State == "attention" && f.attention == "", !strings.Contains(f.name, search):
		default:
			chosen = append(chosen, i)
		}
	}
	r.choices.Add(c, chosen)
	return chosen
}
