package timetable

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/schemas"
)

// minuteOf returns the minute of the UTC day.
func minuteOf(at time.Time) int { return int(at.Unix()/60%day+day) % day }

func isDue(t *schemas.Timetable, minute int) bool {
	for range t.Due(minute) {
		return true
	}
	return false
}

// Attach gives a rhythm the part of a timetable that is about its time. The timetable may be nil.
func Attach(r *schemas.Rhythm, t *schemas.Timetable) {
	if t == nil {
		return
	}
	first, hours := minuteOf(r.Start), uint32(0)
	for bucket := range schemas.RhythmBuckets + 1 {
		hours |= 1 << ((first + 15*bucket) / 60 % 24)
	}
	part := schemas.Timetable{Quiet: t.Quiet}
	for _, b := range t.Bursts {
		if b.Hours&hours != 0 {
			part.Bursts, r.Timetable = append(part.Bursts, b), &part
		}
	}
}

// Correct corrects the nowcast of the minute that is some minutes ahead of the last reading. It reports
// whether a burst is due that has raised it. A burst counts a minute early, too, because its pods must be
// Ready when its minute begins. The timetable may be nil.
//
// A nowcast that has seen hourly bursts fears the next one in each minute. Most is the load that is
// worth covering while none is due, or infinite.
func Correct(q *nowcast.Quantiles, t *schemas.Timetable, readings []float64, at time.Time, ahead int) (raised bool, most float64) {
	if t == nil {
		return false, math.Inf(1)
	}
	now, from := minuteOf(at), base(readings)
	if most = from; !isDue(t, now) {
		most += 2 * max(0, readings[len(readings)-1]-from) // a rise that nobody expects may go on
	}
	most = max(q[0], most+float64(t.Quiet))
	for minute := now + ahead; minute <= now+ahead+1; minute++ {
		for b := range t.Due(minute) {
			for i, by := range b.Rises {
				v := from + float64(by)*b.Growth(from)
				if most = max(most, v); v > q[i] {
					q[i], raised = v, true
				}
			}
		}
	}
	if !slices.ContainsFunc(t.Bursts, func(b schemas.Burst) bool { return b.Hourly() && b.Rises[2] > t.Quiet }) {
		return raised, math.Inf(1)
	}
	for age := range min(len(readings), nowcast.Recent) { // a burst may have moved to another minute
		if v := readings[len(readings)-1-age]; v > most && !isDue(t, now+day-age) {
			most = v
		}
	}
	return raised, most
}
