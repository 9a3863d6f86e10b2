package savings

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// Morning is a part of a day, minute by minute. Its length is that of Need.
type Morning struct {
	Start time.Time
	// Need is the number of pods whose capacity is equal to the demand, NaN if it is unknown.
	Need []float64
	// Today, Floors and Advised are the replays of the [Saving] with the same names.
	Today, Floors, Advised []Moment
	// Bounds names the settings that Advised has besides floors and the nightly tuning, such as "minReplicas 5".
	Bounds []string
}

// Moment is a minute of a replay.
type Moment struct {
	// Ready is the number of Ready pods, and MinReplicas the floor or the user's own number.
	Ready, MinReplicas int32
	Short              bool
}

// span is the length of a [Morning].
const span = 6 * 60

// draw fills Morning.
func (s *Saving) draw(w *Workload, review *tuning.Review, days []walk) error {
	worst := days[0]
	for _, d := range days {
		if d.Alone.DeficitReplicaMinutes > worst.Alone.DeficitReplicaMinutes {
			worst = d
		}
	}
	need := make([]float64, 0, minutesADay)
	record := func(review *tuning.Review, o *schemas.Outcome, need *[]float64) ([]Moment, error) {
		out := make([]Moment, 0, minutesADay)
		err := review.Minutes(o, func(m *replay.Minute) {
			if since := m.Start.Unix() - worst.Start.Unix(); since < 0 || since >= 60*minutesADay {
				return
			}
			out = append(out, Moment{m.Ready, m.MinReplicas, m.UnderProvisioned})
			if need != nil {
				*need = append(*need, w.Need(m.Start))
			}
		})
		return out, err
	}
	today, err := record(review, &schemas.Outcome{Target: w.Target()}, &need)
	if err != nil {
		return err
	}
	floor, _ := settings(w, worst.Day)
	_, best := settings(w, worst.advised)
	floors, err := record(review, floor, nil)
	if err != nil {
		return err
	}
	advised, err := record(worst.review, best, nil)
	if err != nil {
		return err
	}
	at := worstPart(need, today)
	s.Morning = Morning{
		Start: worst.Start.Add(time.Duration(at) * time.Minute), Need: need[at : at+span],
		Today: today[at : at+span], Floors: floors[at : at+span], Advised: advised[at : at+span],
		Bounds: s.Advice.bounds(),
	}
	return nil
}

// worstPart returns the first minute of the part of a day with the most missing pods or, if none
// are missing, with the steepest rise. The rise is in the first half of the part.
func worstPart(need []float64, today []Moment) int {
	best, at := -1., 0
	for start := 0; start+span <= len(need); start += 15 {
		missing, lowest, rise := 0., math.Inf(1), 0.
		for m := start; m < start+span; m++ {
			if math.IsNaN(need[m]) {
				continue
			}
			lowest = min(lowest, need[m])
			rise = max(rise, need[m]-lowest)
			if today[m].Short && m >= start+span/6 && m < start+5*span/6 {
				missing += need[m] - float64(today[m].Ready)
			}
		}
		if score := 1000*missing + rise; score > best {
			best, at = score, start
		}
	}
	return at
}
