package cluster

import (
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/schemas"
)

// none is the word for no floor. The user's own number then applies, also if it changes.
const none = "none"

func spellFloor(n int32) string {
	if n > 0 {
		return strconv.Itoa(int(n))
	}
	return none
}

// SpellDecided returns the value of [AnnotationDecided]. The time of the first floor is left out, so
// that the value stays the same until the floor changes.
func SpellDecided(floors schemas.Moves) string {
	var out []string
	for i, m := range floors {
		text := spellFloor(m.MinReplicas)
		if i > 0 {
			text += " from " + m.From.UTC().Format(time.RFC3339)
		}
		out = append(out, text)
	}
	return strings.Join(out, ", ")
}

// Decided returns the floors in [AnnotationDecided], up to the first one that it cannot read. The time
// of the first floor is zero.
func (a *Autoscaler) Decided() schemas.Moves {
	var out schemas.Moves
	for text := range strings.SplitSeq(a.Object.GetAnnotations()[AnnotationDecided], ", ") {
		count, from, later := strings.Cut(text, " from ")
		var n int64
		var err error
		if count != none {
			n, err = strconv.ParseInt(count, 10, 32)
		}
		var at time.Time
		if err == nil && later {
			at, err = time.Parse(time.RFC3339, from)
		}
		if err != nil || n < 0 || later != (len(out) > 0) {
			break
		}
		out = append(out, schemas.Move{From: at, MinReplicas: int32(n)})
	}
	return out
}

// HasOffPeak reports whether the record of the autoscaler lowers the user's minimum.
func (a *Autoscaler) HasOffPeak() bool { return loan.OffPeak(a.Object).Lowers() }

// NextMove returns the time of the next floor, or zero.
func (a *Autoscaler) NextMove() time.Time {
	if floors := a.Decided(); len(floors) > 1 {
		return floors[1].From
	}
	return time.Time{}
}
