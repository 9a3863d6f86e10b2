package framework

type eventKey struct{}

// WriteEvent notes that the decision is about a time that is unlike the last week, such as an
// event of a calendar. Its floor then follows the forecast, whatever a replay of that week shows.
func WriteEvent(state *CycleState) { state.Write(eventKey{}, true) }

// ReadEvent reports whether [WriteEvent] was called.
func ReadEvent(state *CycleState) bool {
	_, ok := state.Read(eventKey{})
	return ok
}
