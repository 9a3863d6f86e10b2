package minute

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// MaxAhead is the largest number of minutes from the newest reading to the forecast one.
const MaxAhead = 17

// Ahead returns the number of minutes from a reading to the first one that a pod can serve from its
// beginning, if that reading asks for it. The reading is known when its minute is over, and the autoscaler
// sees the floor in the course of the next one.
func Ahead(leadTime time.Duration) int { return int((leadTime+time.Minute-1)/time.Minute) + 2 }

// Input is what the network knows of a load. It does not depend on the unit of the load.
type Input struct {
	Features [NumFeatures]float32
	// Recurs means that the load usually rises by far in the minute that is forecast.
	Recurs bool
	// The network sees a load as its distance from the base, in units of the scale.
	base, scale float64
}

// Encode returns a load as the network sees it.
func (in *Input) Encode(load float64) float32 {
	return float32(math.Asinh((load - in.base) / in.scale))
}

func (in *Input) decode(v float32) float64 {
	e := math.Exp(float64(max(-12, min(12, v))))
	return max(0, in.base+in.scale*(e-1/e)/2)
}

// Load computes the input for the load some minutes after the newest reading. The readings are a minute
// apart, the newest one last, and at is its time. An unknown reading is NaN.
//
// Load reports false if the newest reading is unknown, if a value is not plausible, or if the rhythm is that
// of another time.
func (in *Input) Load(r *schemas.Rhythm, readings []float64, at time.Time, ahead int) bool {
	const bucket = int(schemas.DefaultStep / time.Minute)
	since := int(at.Sub(r.Start) / time.Minute)
	now, then, b := since-bucket, since-bucket+ahead, (since+ahead)/bucket // now and then are minutes of the pattern
	if ahead < 1 || ahead > MaxAhead || since < bucket/2 || then < 0 || then >= hour || len(readings) == 0 || !(readings[len(readings)-1] >= 0) {
		return false
	}
	var h lastHour
	h.read(readings)
	p, f := patternOf(r.Pattern), func(v float32) float64 { return float64(v) }
	// usual is the mean of the quarter of an hour up to the newest reading, on earlier days.
	from := max(0, since+1-bucket)
	part := float64(from%bucket) / float64(bucket)
	usual := (1-part)*f(r.Means[from/bucket]) + part*f(r.Means[min(from/bucket+1, schemas.RhythmBuckets-1)])
	usualThen := f(r.Means[b])
	if p.Days > 0 {
		usualThen = f(p.Load) + p.at(medianLoad, then)
	}
	recent, long := p.every(1, recentSize, 0), p.every(1, longSize, 0)
	// In the minute of a job, the scale is that of the job, so that the network need not work out its height.
	expected := max(p.at(recentMean, then), p.at(medianDay, then), min(1, 2*f(p.Correlation))*p.at(medianCycle, then))

	in.base = h.level
	in.scale = .03*in.base + .01*f(r.Mean) + .4*h.change + .2*h.rise + .2*recent + .1*f(r.HoursRise) + .4*max(0, expected-long)
	in.Recurs = expected > max(in.base/4, 2*long)
	x, per, size := in.Features[:0], 1/in.scale, in.base+f(r.Mean)/5
	for _, load := range [...]float64{
		h.ago[0], h.ago[1], h.ago[2], h.ago[3], h.ago[4], h.ago[5], h.median, h.quick, h.slow, h.mean,
		h.high5, h.high15, h.high, h.low15, h.low,
		h.ago[(hour-ahead)%5], h.ago[(hour-ahead)%10], h.ago[(hour-ahead)%15], h.ago[30-ahead], h.ago[hour-ahead],
		f(r.HoursPeak), f(r.DayPeak), f(r.Mean), usual, usualThen, f(r.Peaks[b]), f(r.Highest[b]), f(r.Newest[b]),
	} {
		x = append(x, squash((load-in.base)*per))
	}
	for _, change := range [...]float64{
		h.quickChange, h.change, h.quickRise, h.rise, recent, long, in.base / 5,
		f(r.HoursRise), f(r.NearRises[b]), f(r.Means[b]) - usual, f(r.Drift), size * f(r.Growth[2]), size * f(r.Growth[3]),

		p.at(recentMean, then), p.at(recentSize, then), p.at(longMean, then), p.at(longSize, then),
		p.at(longSize, (then+hour-1)%hour), p.at(longSize, (then+1)%hour), p.every(hour, longMean, now), p.every(15, recentMean, now),
		p.every(5, recentMean, then), p.every(5, recentSize, then), p.every(10, recentMean, then),
		p.every(15, recentMean, then), p.every(15, recentSize, then), p.every(30, recentMean, then), p.every(30, recentSize, then),

		p.at(lastCycle, then), p.at(medianCycle, then), p.near(lastCycle, then),

		p.at(yesterday, then), p.at(lastWeek, then), p.at(medianDay, then), p.at(secondDay, then), p.at(highestDay, then),
		p.near(medianDay, then), p.near(secondDay, then), p.near(highestDay, then), p.at(medianDay, now),
	} {
		x = append(x, squash(change*per))
	}
	x = append(x, 2*p.Correlation, float32(p.Days)/patternDays-1, squash(float64(ahead-4)/4), float32(hour-h.known)/hour)
	var sum float32
	for _, v := range x {
		sum += v
	}
	return in.scale > 0 && h.low >= 0 && sum-sum == 0
}

// squash keeps small values, and shrinks large ones to about their fourth root.
func squash(v float64) float32 {
	root := math.Sqrt(1 + math.Abs(v))
	return float32(math.Copysign(min(8, 3*(math.Sqrt(root)-1)), v))
}

// lastHour sums up the readings of the last hour.
type lastHour struct {
	// ago has the readings by their age in minutes. The next newer one stands in for an unknown one.
	ago   [hour]float64
	known int
	// Quick, level and slow are moving averages over about 2, 6 and 15 minutes. The median is that of
	// the last [baseMinutes].
	quick, level, slow, mean, median float64
	high5, high15, high, low15, low  float64
	// Change is the mean difference between two readings, and rise the root mean square of how far readings
	// were above the level before them. The quick ones are those of the last ten minutes or so.
	change, quickChange, rise, quickRise float64
}

// read takes readings of which the last one is known.
func (h *lastHour) read(readings []float64) {
	v, oldest := readings[len(readings)-1], 0
	high, low := v, v
	var newest few
	for age := range hour {
		if i := len(readings) - 1 - age; i >= 0 && !math.IsNaN(readings[i]) {
			v, oldest = readings[i], age
			h.known++
		}
		if v > high {
			high = v
		} else if v < low {
			low = v
		}
		h.ago[age] = v
		if age < baseMinutes {
			newest.add(float32(v))
		}
		switch age + 1 {
		case 5:
			h.high5 = high
		case 15:
			h.high15, h.low15 = high, low
		}
	}
	h.high, h.low, h.median = high, low, float64(newest.median())

	quick, level, slow, before := v, v, v, v
	var sum, change, quickChange, rise, quickRise float64
	for age := oldest; age >= 0; age-- {
		v := h.ago[age]
		step, above := math.Abs(v-before), v-level
		square := (above + math.Abs(above)) * above / 2
		sum, change, rise = sum+v, change+step, rise+square
		quickChange, quickRise = .875*quickChange+.125*step, .92*quickRise+.08*square
		quick, level, slow, before = .6*quick+.4*v, 5./6*level+1./6*v, 14./15*slow+1./15*v, v
	}
	n := float64(oldest + 1)
	h.quick, h.level, h.slow, h.mean = quick, level, slow, sum/n
	h.change, h.quickChange, h.rise, h.quickRise = change/n, quickChange, math.Sqrt(rise/n), math.Sqrt(quickRise)
}
