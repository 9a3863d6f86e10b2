package view

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
)

// set holds the forecasts and decisions of one run of inference, as JSON in a spool.
type set struct {
	// shipped and trained say which networks the newest decisions use.
	shipped, trained bool

	number uint64
	Run    string
	Now    time.Time
	Until  time.Time // end of the data that the run used

	spool *spool
	// forecasts holds the places of the forecasts of each component in the spool. It is nil
	// for sets that are not current.
	forecasts map[forecastKey]span
	decisions []decision // in the order of the components
	natural   []int32    // their indices, in the natural order of the components
	// newest has what lists need of each decision. It is nil for sets that are not current.
	newest []Newest
}

type forecastKey struct {
	component uint32
	resource  schemas.Resource
}

// decision is the place of one decision: of the record as it is stored and, in the current
// set, of a shorter one for lists, and of the floors that follow.
type decision struct {
	component           uint32
	reason              schemas.Reason
	full, summary, plan span
}

// Number returns the number of the set's head, 0 for no set.
func (s *set) Number() uint64 {
	if s == nil {
		return 0
	}
	return s.number
}

// names gives numbers to components, so that an index needs no memory for their names.
type names struct {
	mu    sync.RWMutex
	index map[schemas.ComponentID]uint32
	list  []schemas.ComponentID
	// reasons holds each reason once.
	reasons map[schemas.Reason]schemas.Reason
}

func (n *names) number(id schemas.ComponentID) uint32 {
	n.mu.Lock()
	defer n.mu.Unlock()
	i, ok := n.index[id]
	if !ok {
		id = schemas.ComponentID{Namespace: strings.Clone(id.Namespace), Service: strings.Clone(id.Service), Component: strings.Clone(id.Component)}
		i = uint32(len(n.list))
		n.index[id] = i
		n.list = append(n.list, id)
	}
	return i
}

func (n *names) find(id schemas.ComponentID) (uint32, bool) {
	n.mu.RLock()
	defer n.mu.RUnlock()
	i, ok := n.index[id]
	return i, ok
}

func (n *names) name(i uint32) schemas.ComponentID {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.list[i]
}

func (n *names) reason(r schemas.Reason) schemas.Reason {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.reasons == nil {
		n.reasons = map[schemas.Reason]schemas.Reason{}
	}
	if known, ok := n.reasons[r]; ok {
		return known
	}
	r = schemas.Reason(strings.Clone(string(r)))
	n.reasons[r] = r
	return r
}

// describe returns the set of a head, without forecasts and decisions.
func describe(head artifact.Head) (*set, error) {
	d, err := forecasts.Describe(head)
	if err != nil {
		return nil, err
	}
	return &set{number: head.Number, Run: d.Run, Now: d.Now.UTC(), Until: d.DataUntil.UTC()}, nil
}

// loadSet reads the set of a head into a spool of its own.
func (v *View) loadSet(ctx context.Context, head artifact.Head) (_ *set, err error) {
	s, err := describe(head)
	if err != nil {
		return nil, err
	}
	if s.spool, err = newSpool(v.opts.Dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.spool.close()
		}
	}()
	ahead, loaded := map[uint32]*replicas.Outlook{}, v.opts.Clock.Now()
	err = v.loadDecisions(ctx, head, s, s.spool, func(d *schemas.Decision) error {
		at := &s.decisions[len(s.decisions)-1]
		ahead[at.component] = replicas.NewOutlook(d, schemas.DefaultStep, schemas.DefaultHorizon)
		s.newest = append(s.newest, Newest{
			Component: v.names.name(at.component), Mode: d.Policy.Mode, Reason: at.reason, Floor: d.MinReplicas, Own: d.Policy.MinReplicas, Moves: d.Moves, OffPeak: d.OffPeak, Applied: d.Applied, pending: d.Pending, Short: d.Shortage != nil, Advised: d.Advice != "", BudgetLimited: d.BudgetWarning() != "", Made: d.Time, Expires: d.Expires, Loaded: loaded,
		})
		s.shipped = s.shipped || models.IsPretrained(d.Model)
		s.trained = s.trained || d.Model != "" && !models.IsPretrained(d.Model) || d.Live != nil && d.Live.Models != 0
		data, err := json.Marshal(wire.NewDecision(d).Summary())
		if err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "decision of %s: %w", d.Component, err)
		}
		at.summary, err = s.spool.append(data)
		return err
	})
	if err != nil {
		return nil, err
	}
	s.forecasts = map[forecastKey]span{}
	err = forecasts.Scan(ctx, v.store, head, func(f *schemas.Forecast) error {
		data, err := json.Marshal(encodeForecast(f, s))
		if err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "forecast of %s: %w", f.Component, err)
		}
		at, err := s.spool.append(data)
		number := v.names.number(f.Component)
		s.forecasts[forecastKey{number, f.Resource}] = at
		if o := ahead[number]; o != nil {
			o.Add(f)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the forecasts: %w", err)
	}
	for i := range s.decisions {
		if err := s.lookAhead(i, ahead[s.decisions[i].component].Floors()); err != nil {
			return nil, err
		}
	}
	return s, s.spool.flush()
}

// loadDecisions reads the decisions of a head. If each is not nil, it is called with every
// decision after that has its place in the set.
func (v *View) loadDecisions(ctx context.Context, head artifact.Head, s *set, to *spool, each func(*schemas.Decision) error) error {
	err := forecasts.ScanDecisions(ctx, v.store, head, func(r columnar.DecisionRow) error {
		if !json.Valid([]byte(r.Record)) {
			return schemas.Errorf(schemas.CodeInvalidData, "decision of %s: record must be JSON", r.Component)
		}
		d := decision{component: v.names.number(r.Component), reason: v.names.reason(r.Reason)}
		var err error
		if d.full, err = to.append([]byte(r.Record)); err != nil {
			return err
		}
		s.decisions = append(s.decisions, d)
		if each == nil {
			return nil
		}
		var whole schemas.Decision
		if err := json.Unmarshal([]byte(r.Record), &whole); err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "decision of %s: %w", r.Component, err)
		}
		return each(&whole)
	})
	if err != nil {
		return fmt.Errorf("read the decisions: %w", err)
	}
	s.decisions = slices.Clip(s.decisions)
	ids := make([]schemas.ComponentID, len(s.decisions))
	s.natural = make([]int32, len(s.decisions))
	for i := range s.decisions {
		ids[i], s.natural[i] = v.names.name(s.decisions[i].component), int32(i)
	}
	slices.SortFunc(s.natural, func(a, b int32) int { return ids[a].CompareNatural(ids[b]) })
	return nil
}

// place returns the index of a component among the decisions, or the index at which it
// would be.
func (v *View) place(s *set, id schemas.ComponentID) (int, bool) {
	i := sort.Search(len(s.decisions), func(i int) bool { return v.names.name(s.decisions[i].component).Compare(id) >= 0 })
	return i, i < len(s.decisions) && v.names.name(s.decisions[i].component) == id
}

// Answer is a stored answer, as the server sends it.
type Answer struct {
	// Body is a JSON object.
	Body []byte
	// Number is the number of its head. The body changes only if the number does.
	Number uint64
}

// read appends a part of the current set to dst. If another set replaces that one during
// the reading, it starts again with the new one.
func (v *View) read(dst []byte, find func(*set) (span, bool)) (Answer, bool, error) {
	for {
		s := v.current.Load().forecasts
		if s == nil {
			return Answer{}, false, nil
		}
		at, ok := find(s)
		if !ok {
			return Answer{}, false, nil
		}
		body, open, err := s.spool.read(dst, at)
		if err != nil {
			return Answer{}, false, err
		}
		if open {
			return Answer{body, s.number}, true, nil
		}
		if v.current.Load().forecasts == s {
			return Answer{}, false, nil // the view is closed
		}
	}
}

// Forecast appends the newest forecast of one component and resource to dst, as a
// [wire.Forecast]. It reports false if there is none.
func (v *View) Forecast(dst []byte, id schemas.ComponentID, r schemas.Resource) (Answer, bool, error) {
	n, ok := v.names.find(id)
	if !ok {
		return Answer{}, false, nil
	}
	return v.read(dst, func(s *set) (span, bool) {
		at, ok := s.forecasts[forecastKey{n, r}]
		return at, ok
	})
}

// HasForecast reports whether a component has a forecast. It also returns the time of the
// forecast, and the end of its data.
func (v *View) HasForecast(id schemas.ComponentID) (at, until time.Time, ok bool) {
	s := v.current.Load().forecasts
	n, known := v.names.find(id)
	if s == nil || !known {
		return time.Time{}, time.Time{}, false
	}
	for _, r := range schemas.Resources() {
		if _, ok := s.forecasts[forecastKey{n, r}]; ok {
			return s.Now, s.Until, true
		}
	}
	return time.Time{}, time.Time{}, false
}

// Decision returns the newest decision about a component, as a [wire.Decision]: the whole
// one, or its summary. It reports false if there is none.
func (v *View) Decision(id schemas.ComponentID, summary bool) (Answer, bool, error) {
	a, ok, err := v.read(nil, func(s *set) (span, bool) {
		i, ok := v.place(s, id)
		if !ok {
			return span{}, false
		}
		if summary {
			return s.decisions[i].summary, true
		}
		return s.decisions[i].full, true
	})
	if ok && !summary && err == nil {
		a.Body, err = encodeDecision(a.Body, false)
	}
	return a, ok, err
}

// encodeDecision turns the stored form of a decision into a [wire.Decision], or its summary.
func encodeDecision(record []byte, summary bool) ([]byte, error) {
	var d schemas.Decision
	if err := json.Unmarshal(record, &d); err != nil {
		return nil, schemas.Errorf(schemas.CodeCorrupt, "a decision cannot be read: %w", err)
	}
	w := wire.NewDecision(&d)
	if summary {
		w = w.Summary()
	}
	data, err := json.Marshal(w)
	return data, schemas.WithCode(schemas.CodeInternal, err)
}

// Components returns the components of the newest decisions, in order.
func (v *View) Components() []schemas.ComponentID {
	s := v.current.Load().forecasts
	if s == nil {
		return nil
	}
	out := make([]schemas.ComponentID, len(s.decisions))
	for i := range s.decisions {
		out[i] = v.names.name(s.decisions[i].component)
	}
	return out
}
