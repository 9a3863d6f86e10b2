package madeup

import (
	"math"
	"math/rand/v2"
	"slices"
)

const minutesADay = 24 * 60

// Minutes returns days of usage of an imagined component, with one value a minute. Unlike [Usage],
// it has what happens within a quarter of an hour: waves, short jobs, bursts that build up and come
// again, and short outages.
func Minutes(seed uint64, days int) []float64 {
	d := dice{rand.New(rand.NewPCG(seed, 0x6d696e75746573))}
	level := d.daily(days * minutesADay)
	if d.chance(.3) {
		for range 1 + d.IntN(3) {
			d.shift(level)
		}
	}
	vary(level, d.wander(len(level), d.scale(200, 3000)), d.scale(.02, .25))
	vary(level, d.wander(len(level), d.scale(5, 60)), d.scale(.005, .15))
	if d.chance(.1) {
		vary(level, smooth(d.wander(len(level), 10), d.between(.6, .9)), d.between(.1, .9))
	}
	sum := 0.
	for _, v := range level {
		sum += v
	}
	for i := range level {
		level[i] *= float64(len(level)) / sum
	}
	y := slices.Clone(level)
	if d.chance(.2) {
		d.job(y)
	}
	for range 2 {
		if d.chance(.5) {
			d.bursts(y, level)
		}
	}
	d.noise(y, level)
	if d.chance(.4) {
		d.outages(y)
	}
	if d.chance(.1) { // the component reaches a limit
		limit := slices.Sorted(slices.Values(y))[int(d.between(.7, .99)*float64(len(y)))]
		for i := range y {
			y[i] = min(y[i], limit)
		}
	}
	return y
}

type dice struct{ *rand.Rand }

func (d dice) chance(p float64) bool        { return d.Float64() < p }
func (d dice) between(a, b float64) float64 { return a + (b-a)*d.Float64() }

// scale returns a number between two others, with the same chance for each order of magnitude.
func (d dice) scale(a, b float64) float64 { return a * math.Pow(b/a, d.Float64()) }

// factor returns a number around 1.
func (d dice) factor(spread float64) float64 { return math.Exp(spread * d.NormFloat64()) }

// wander returns noise with a variance of 1 that remembers its values for some minutes.
func (d dice) wander(n int, minutes float64) []float64 {
	out, kept, v := make([]float64, n), math.Exp(-1/minutes), d.NormFloat64()
	for i := range out {
		v = kept*v + math.Sqrt(1-kept*kept)*d.NormFloat64()
		out[i] = v
	}
	return out
}

func vary(y, by []float64, spread float64) {
	for i := range y {
		y[i] *= math.Exp(spread * by[i])
	}
}

// smooth lets each value keep a share of the one before.
func smooth(y []float64, kept float64) []float64 {
	for i := 1; i < len(y); i++ {
		y[i] += kept * (y[i-1] - y[i])
	}
	return y
}

// daily returns a rhythm of the day with a peak of 1.
func (d dice) daily(n int) []float64 {
	day := make([]float64, minutesADay)
	for k := 1.; k <= 6; k++ {
		size, phase := d.NormFloat64()/math.Pow(k, 1.4), d.Float64()
		for i := range day {
			day[i] += size * math.Sin(2*math.Pi*(k*float64(i)/minutesADay+phase))
		}
	}
	low, high, night, sharp := slices.Min(day), slices.Max(day), d.scale(.03, 1), d.between(.7, 2)
	for i, v := range day {
		day[i] = night + (1-night)*math.Pow((v-low)/(high-low), sharp)
	}
	return slices.Repeat(day, n/minutesADay)
}

// shift adds work that begins at about the same time on most days.
func (d dice) shift(y []float64) {
	begin, late, length := d.IntN(minutesADay), d.scale(.2, 20), int(d.scale(3, 600))
	if d.chance(.5) {
		begin -= begin % 30
	}
	size, often, work := d.scale(.1, 3), d.between(.7, 1.3), make([]float64, len(y))
	for ; begin < len(y); begin += minutesADay {
		if from := max(0, begin+int(late*d.NormFloat64())); d.chance(often) {
			for i := from; i < min(from+length, len(y)); i++ {
				work[i] = size
			}
		}
	}
	for i, v := range smooth(work, d.between(0, .8)) {
		y[i] += v
	}
}

// job adds short work that runs at least once an hour.
func (d dice) job(y []float64) {
	every := []int{5, 10, 15, 30, 60, 60}[d.IntN(6)]
	phase, length, size := d.IntN(every), 1+d.IntN(3), d.scale(.05, 1.5)
	for i := range y {
		if (i+phase)%every < length {
			y[i] += size * d.factor(.2)
		}
	}
}

// bursts adds work at random times. A burst builds up, and is often followed by another one.
func (d dice) bursts(y, level []float64) {
	rate, busy := d.scale(.2, 40)/minutesADay, d.between(0, 1.5)
	size, grows, minutes, again := d.scale(.1, 1.5), d.Float64(), d.scale(.7, 12), d.between(0, .7)
	for first := range y {
		if !d.chance(rate * math.Pow(level[first], busy)) {
			continue
		}
		usual := size * d.factor(.6) * math.Pow(level[first], grows)
		for at, more := first, true; more; more = d.chance(again) {
			length := 1 + int(minutes*d.ExpFloat64())
			height, ramp := usual*d.factor(.3), d.between(.5, 1+float64(length)/2)
			for k := range min(length, len(y)-at) {
				y[at+k] += height * min(1, float64(k+1)/ramp)
			}
			at += length + int(15*d.ExpFloat64())
		}
	}
}

// noise is relatively larger at a low level, as that of counts is.
func (d dice) noise(y, level []float64) {
	size, counts, moody, skewed := d.scale(.008, .35), d.between(0, .5), d.between(0, .3), d.chance(.5)
	mood := d.wander(len(y), 100)
	for i, z := range d.wander(len(y), d.scale(.2, 2)) {
		z *= min(.9, size*math.Pow(level[i], -counts)*math.Exp(moody*mood[i]))
		if skewed {
			y[i] *= math.Exp(z)
		} else {
			y[i] *= max(0, 1+z)
		}
	}
}

// outages takes usage away for some minutes. Some of it may come back afterwards.
func (d dice) outages(y []float64) {
	for range 1 + d.IntN(12) {
		from, left := d.IntN(len(y)), max(0, d.between(-.2, .7))
		to := min(from+int(d.scale(1, 30)), len(y)-1)
		for i := from; i < to; i++ {
			y[i] *= left
		}
		y[to] *= max(1, d.between(.5, 1.4))
	}
}
