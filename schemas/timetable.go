package schemas

import "iter"

// Timetable has the bursts of a load that come at the same minute of the hour or of the day. Earlier
// releases have stored it; [Pattern] has replaced it.
type Timetable struct {
	Bursts []Burst `json:"bursts"`
	// Quiet is the rise that one in a thousand of the other minutes exceeds.
	Quiet float32 `json:"quiet"`
}

// Burst is a minute in which the load rises above the median of the minutes before it.
type Burst struct {
	// Minute is the minute of the hour. Hours has a bit for each hour of the UTC day, the lowest for 0.
	Minute int    `json:"minute"`
	Hours  uint32 `json:"hours"`
	// Rises are the quantiles of the rise, at the levels of a nowcast.
	Rises [8]float32 `json:"rises"`
	// From is the load that these rises begin at, if they grow with it. Otherwise it is 0.
	From float32 `json:"from,omitempty"`
}

// Due returns the bursts of a minute, which is counted from any earlier UTC midnight.
func (t *Timetable) Due(minute int) iter.Seq[*Burst] {
	return func(yield func(*Burst) bool) {
		of, hour := minute%60, uint32(1)<<uint(minute/60%24)
		for i := range t.Bursts {
			if b := &t.Bursts[i]; b.Minute == of && b.Hours&hour != 0 && !yield(b) {
				return
			}
		}
	}
}

// Hourly reports whether the burst comes in several hours of the day.
func (b Burst) Hourly() bool { return b.Hours&(b.Hours-1) != 0 }

// Growth returns the factor on the rises if they begin at a load.
func (b Burst) Growth(load float64) float64 {
	if b.From <= 0 {
		return 1
	}
	return .2 + .8*load/float64(b.From)
}
