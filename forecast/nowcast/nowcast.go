// Package nowcast forecasts the usage of one of the next minutes, from the readings of the last
// hour and the [schemas.Rhythm] of the last week.
//
// Forecasts of quarter hours know when the usage usually rises. A nowcast knows that it has just
// begun to. It describes only the upper half of what may come, up to the usage that one minute in
// a thousand exceeds, because these are the minutes that are short of pods.
//
// One small network serves all series. Package pretrained has its weights, and package fit trains
// them. self-scaling's own real-time floors use the [schemas.Rhythm] and the [Quantiles] of this package,
// with a network that also knows the minutes of earlier days and is trained for each workload.
package nowcast

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// Recent is the number of readings that a nowcast looks at, one a minute.
	Recent = 60
	// MaxAhead is the largest number of minutes from the newest reading to the forecast one.
	MaxAhead = 16
	// NumFeatures is the length of the input of the network.
	NumFeatures = 40
	// NumLevels is the number of quantiles.
	NumLevels = 8
)

// Levels returns the levels of the quantiles.
func Levels() [NumLevels]float64 { return [...]float64{.5, .8, .9, .95, .98, .99, .996, .999} }

// Quantiles has the usage at each of the [Levels].
type Quantiles [NumLevels]float64

// tails has the logarithm of the probability above each level.
var tails = func() (out [NumLevels]float64) {
	for i, l := range Levels() {
		out[i] = math.Log(1 - l)
	}
	return out
}()

// Above returns the probability that the usage exceeds a value. It falls exponentially between two
// quantiles, and goes on in the same way beyond the first and the last one.
func (q *Quantiles) Above(usage float64) float64 {
	i := 1
	for i < NumLevels-1 && q[i] < usage {
		i++
	}
	share := 0.
	if usage != q[i-1] {
		share = (usage - q[i-1]) / (q[i] - q[i-1])
	}
	return min(1, math.Exp(tails[i-1]+share*(tails[i]-tails[i-1])))
}

// Input is what the network knows of a series. It does not depend on the unit of the series.
type Input struct {
	Features [NumFeatures]float32
	// A usage is its distance from the base in units of the scale.
	base, scale float64
}

// Encode returns a usage as the network sees it.
func (in *Input) Encode(usage float64) float32 {
	return float32(math.Asinh((usage - in.base) / in.scale))
}

func (in *Input) decode(v float32) float64 {
	e := math.Exp(float64(v))
	return max(0, in.base+in.scale*(e-1/e)/2)
}

// Load computes the input for the usage some minutes after the newest reading. The readings are a
// minute apart, the newest one last, and at is its time. An unknown reading is NaN.
//
// Load reports false if the newest reading is unknown, if a value is not plausible, or if the rhythm
// is that of another time.
func (in *Input) Load(r *schemas.Rhythm, readings []float64, at time.Time, ahead int) bool {
	const bucket = int(schemas.DefaultStep / time.Minute)
	now := int(at.Sub(r.Start) / time.Minute)
	b := (now + ahead) / bucket
	if ahead < 1 || ahead > MaxAhead || now < bucket/2 || b >= schemas.RhythmBuckets || len(readings) == 0 || !(readings[len(readings)-1] >= 0) {
		return false
	}
	var h hour
	h.read(last(readings, Recent))
	f := func(v float32) float64 { return float64(v) }
	// usual is the mean of the quarter of an hour up to the newest reading, on earlier days.
	from := max(0, now+1-bucket)
	part := float64(from%bucket) / float64(bucket)
	usual := (1-part)*f(r.Means[from/bucket]) + part*f(r.Means[min(from/bucket+1, schemas.RhythmBuckets-1)])
	next := min(b+1, schemas.RhythmBuckets-1)

	in.base = h.quarter.mean
	in.scale = .05*in.base + .03*f(r.Mean) + h.whole.change + .3*f(r.HoursRise+r.Rises[b]+r.NearRises[b])
	sized, per := size(in.base, f(r.Mean)), 1/in.scale
	x := in.Features[:0]
	for _, usage := range [...]float64{
		h.ago[0], h.ago[1], h.ago[2], h.ago[30-ahead], h.ago[60-ahead], h.ago[(30-ahead)%15],
		h.five.mean, h.five.high, h.quarter.high, h.quarter.low, h.whole.mean, h.whole.high,
		f(r.HoursPeak), f(r.DayPeak), f(r.WeekPeak), f(r.Mean),
		usual, f(r.Means[b]), f(r.Peaks[b]), f(r.Peaks[next]), f(r.Highest[b]), f(r.Newest[b]),
	} {
		x = append(x, squash((usage-in.base)*per))
	}
	for _, change := range [...]float64{
		h.ago[0] - h.ago[1], h.quarter.change, h.whole.change, h.bend,
		f(r.HoursRise), f(r.Rises[b]), f(r.NearRises[b]), f(r.Means[b]) - usual, f(r.Drift),
		sized * f(r.Growth[0]), sized * f(r.Growth[1]), sized * f(r.Growth[2]), sized * f(r.Growth[3]),
		sized / 10,
	} {
		x = append(x, squash(2*change*per))
	}
	x = append(x, float32((now+ahead)%bucket-7)/7, squash(float64(ahead-3)/3), float32(Recent-h.known)/Recent, squash(float64(h.sinceHigh)/10)-1)
	var sum float32
	for _, v := range x {
		sum += v
	}
	return in.scale > 0 && h.whole.low >= 0 && sum-sum == 0
}

// squash keeps small values, and shrinks large ones to their square root, up to a limit.
func squash(v float64) float32 {
	const limit = 6
	if v /= math.Sqrt(1 + math.Abs(v)); math.Abs(v) > limit {
		v = math.Copysign(limit, v)
	}
	return float32(v)
}

// hour sums up the readings of the last hour.
type hour struct {
	// ago has the readings by their age in minutes. The next newer one stands in for an unknown one.
	ago                  [Recent]float64
	five, quarter, whole window
	known                int
	sinceHigh            int     // the age of the highest reading
	bend                 float64 // the mean difference between two changes
}

// window sums up the newest readings. Change is the mean difference between two of them.
type window struct{ mean, low, high, change float64 }

// read takes readings of which the last one is known.
func (h *hour) read(readings []float64) {
	newer := readings[len(readings)-1]
	low, high := newer, newer
	var sum, changes, bends, before float64
	age := 0
	for _, part := range [...]struct {
		minutes int
		to      *window
	}{{5, &h.five}, {15, &h.quarter}, {Recent, &h.whole}} {
		for ; age < part.minutes; age++ {
			if i := len(readings) - 1 - age; i >= 0 && !math.IsNaN(readings[i]) {
				v := readings[i]
				change := newer - v
				sum, changes, bends = sum+v, changes+math.Abs(change), bends+math.Abs(change-before)
				if v > high {
					high, h.sinceHigh = v, age
				} else if v < low {
					low = v
				}
				newer, before = v, change
				h.known++
			}
			h.ago[age] = newer
		}
		*part.to = window{sum / float64(h.known), low, high, changes / float64(max(1, h.known-1))}
	}
	h.bend = bends / float64(h.known)
}
