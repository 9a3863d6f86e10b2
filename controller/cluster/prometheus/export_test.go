package prometheus

import "time"

// GiveUpAfter sets the time that the server has to answer one query.
func (s *Source) GiveUpAfter(d time.Duration) { s.timeout = d }

// Pausing replaces the pauses between two tries with calls of a function.
func (s *Source) Pausing(pause func(time.Duration)) {
	s.patient.after = func(d time.Duration) <-chan time.Time {
		pause(d)
		return time.After(0)
	}
}
