package floor

import "strconv"

// Value is the value of a field: a number from 0 on, or one of the constants.
type Value int32

// The values of a field that is absent.
const (
	Unset Value = -1
	None  Value = -2 // a window is absent together with the whole behavior
	// Hollow is a window that is gone from the behavior that it has brought. No record has this value.
	Hollow Value = -3
)

// Number returns the number, or false if there is none.
func (v Value) Number() (int32, bool) { return int32(max(v, 0)), v >= 0 }

// Is reports whether two values are the same number, or both absent. A [Hollow] behavior still has to go.
func (v Value) Is(other Value) bool {
	return max(v, Unset) == max(other, Unset) && (v == Hollow) == (other == Hollow)
}

// String spells the value for an annotation.
func (v Value) String() string {
	switch v {
	case Unset, Hollow:
		return "unset"
	case None:
		return "none"
	}
	return strconv.Itoa(int(v))
}

// State is the state of a field.
type State struct {
	Live Value // in the field
	Own  Value // the user's
	// Asked is the value that self-scaling has written in place of the user's, or 0. Reset means that
	// somebody has changed the field since the last write.
	Asked Value
	Reset bool
	// Lowered means that this change has set a value below the user's recorded one.
	Lowered bool
	// By are the field managers that have sent Own with a server-side apply.
	By []string
}

// Borrowed reports whether the field has another value than the user's.
func (s State) Borrowed() bool { return !s.Live.Is(s.Own) }
