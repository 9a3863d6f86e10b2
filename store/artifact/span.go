package artifact

import "github.com/self-scaling/self-scaling/schemas"

// Span is the components from From on that come before Before. A zero ComponentID means no limit.
type Span struct {
	From   schemas.ComponentID `json:"from,omitzero"`
	Before schemas.ComponentID `json:"before,omitzero"`
}

// Has reports whether a component is in the span.
func (s Span) Has(id schemas.ComponentID) bool { return s.Meets(id, id) }

// Meets reports whether the span has a component from first to last. A zero last means no limit.
func (s Span) Meets(first, last schemas.ComponentID) bool {
	var none schemas.ComponentID
	return (last == none || last.Compare(s.From) >= 0) && (s.Before == none || first.Compare(s.Before) < 0)
}

// Within returns a read-only view for one shard. The readers of forecasts, decisions and daily tables find
// only the components of the span in it. Close only the original store.
func (s *Store) Within(span Span) *Store {
	view := *s
	view.opts.ReadOnly, view.span = true, span
	return &view
}

// Span returns what was given to [Store.Within]. Otherwise it has all components.
func (s *Store) Span() Span { return s.span }
