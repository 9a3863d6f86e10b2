package floor

import (
	"fmt"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// OffPeak is the part of a [Plan] that lowers the user's minReplicas. The zero value lowers nothing.
//
// Only a decision lowers the minimum. Any writer ends that when it sees a doubt: see [Record.doubted].
type OffPeak struct {
	// Replicas takes the place of each planned floor up to Instead, the minReplicas that it was decided for. If it
	// is 0, no decision may lower the minimum before Until.
	Replicas, Instead int32
	Until             time.Time
}

const (
	// offPeakBackoff is the time for which the user's minReplicas stays after a deployment or an event.
	offPeakBackoff = time.Hour
	// DoubtBackoff is the same after a doubt of the controller. It outlasts the next run, which may not see the cause.
	// While the doubt lasts, the backoff is renewed after renewBackoff.
	DoubtBackoff = 20 * time.Minute
	renewBackoff = 4 * time.Minute
)

// offPeakOf returns what a decision asks for at an instant.
func offPeakOf(d *schemas.Decision, now time.Time) OffPeak {
	if !d.OffPeak.Lowers(now) || d.Policy.OffPeakMinReplicas == 0 {
		return OffPeak{}
	}
	return OffPeak{Replicas: d.OffPeak.MinReplicas, Instead: d.Policy.MinReplicas, Until: d.OffPeak.Until}
}

// Planned returns the planned floor of a decision at an instant, or the off-peak minimum that takes its place.
func Planned(d *schemas.Decision, at time.Time) int32 { return offPeakOf(d, at).replace(d.FloorAt(at)) }

// Doubt says why the newest readings of the load end an off-peak minimum, or returns "". They are a minute apart, and
// an unknown one is NaN. A single gap is no doubt.
//
// A load that nearly fills the pods is one, because the autoscaler needs several steps from a few pods to the user's
// value.
func Doubt(minimum int32, perPod float64, readings []float64) string {
	newest := math.NaN()
	for _, v := range readings[max(0, len(readings)-2):] {
		if !math.IsNaN(v) {
			newest = v
		}
	}
	switch {
	case math.IsNaN(newest):
		return "the usage of the last minutes is missing"
	case newest > .9*float64(minimum)*perPod:
		return "the load is higher than at this time on the last days"
	}
	return ""
}

// Lowers reports whether the minimum is lowered.
func (o OffPeak) Lowers() bool { return o.Replicas > 0 }

func (o OffPeak) backsOff() bool { return !o.Lowers() && !o.Until.IsZero() }

// replace returns what counts in place of a planned floor.
func (o OffPeak) replace(planned int32) int32 {
	if o.Lowers() && planned <= o.Instead {
		return o.Replicas
	}
	return planned
}

// The forms of an entry in an annotation.
const (
	loweredLayout = "off-peak %d instead of %d until %s"
	backoffLayout = "no off-peak below %d until %s"
)

// String formats the value for an annotation. It is empty for the zero value.
func (o OffPeak) String() string {
	switch until := o.Until.UTC().Format(time.RFC3339); {
	case o.Lowers():
		return fmt.Sprintf(loweredLayout, o.Replicas, o.Instead, until)
	case o.backsOff():
		return fmt.Sprintf(backoffLayout, o.Instead, until)
	}
	return ""
}

// ParseOffPeak reads the result of [OffPeak.String]. What it cannot read lowers nothing.
func ParseOffPeak(text string) OffPeak {
	var o OffPeak
	var until string
	_, err := fmt.Sscanf(text, loweredLayout, &o.Replicas, &o.Instead, &until)
	if err != nil || o.Replicas < 1 {
		o = OffPeak{}
		_, err = fmt.Sscanf(text, backoffLayout, &o.Instead, &until)
	}
	if err == nil {
		o.Until, err = time.Parse(time.RFC3339, until)
	}
	if err != nil {
		return OffPeak{}
	}
	return o
}

// deployed reports whether somebody has changed minReplicas since the last write. Where the off-peak minimum is a floor,
// admission takes a higher number into the record, so that only the plan tells of it.
func (r *Record) deployed() bool {
	f := r.Fields[MinReplicas]
	return f.Reset || f.Live > Value(r.Replicas(r.MaxReplicas))
}

// doubted returns the record without an off-peak minimum that no longer holds, and reports whether that is a change.
func (r Record) doubted(in *Intent, deployed bool, now time.Time) (Record, bool) {
	before := r.OffPeak
	switch {
	case before.Lowers() && (deployed || r.Event.Replicas > 0):
		r.OffPeak = OffPeak{Instead: before.Instead, Until: now.Add(offPeakBackoff)}
	case !now.Before(before.Until), before.Lowers() && (in.Action == Untune || r.ownMinimum() > before.Instead):
		r.OffPeak = OffPeak{}
	}
	return r, r.OffPeak != before
}

// under returns what is left under a live floor. One that reaches the user's minReplicas is the controller's doubt.
func (o OffPeak) under(live int32, now time.Time) OffPeak {
	due := o.Lowers() || o.backsOff() && o.Until.Sub(now) <= DoubtBackoff-renewBackoff
	if due && live >= o.Instead {
		return OffPeak{Instead: o.Instead, Until: now.Add(DoubtBackoff)}
	}
	return o
}

// lowestMinimum returns the minReplicas that the autoscaler has without floors.
func (r *Record) lowestMinimum() int32 {
	if r.OffPeak.Lowers() {
		return min(r.OffPeak.Replicas, r.ownMinimum())
	}
	return r.ownMinimum()
}
