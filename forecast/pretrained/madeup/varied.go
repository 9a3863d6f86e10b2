package madeup

import (
	"math"
	"math/rand/v2"
	"slices"
)

// Varied is [Usage] with more of what real series have: weekdays with shapes of their own, holidays,
// rhythms that fit no step and that drift, restless and calm times, and incidents.
func Varied(seed uint64, days int) []float64 {
	d := dice{rand.New(rand.NewPCG(seed, 0x766172696564))}
	n := days * Day
	y, calm := slices.Repeat([]float64{1}, n), d.scale(.06, 1.6)
	switch kind := d.Float64(); {
	case kind < .62:
		y = d.weeks(n, calm)
	case kind < .74:
		d.memory(y)
		calm /= 20
	case kind < .87:
		calm /= 5
	}
	for _, steps := range []float64{d.scale(1, 8), d.scale(8, 80), d.scale(80, 1500)} {
		if d.chance(.75) {
			vary(y, smooth(d.wander(n, steps), max(0, d.between(-.8, .8))), calm*d.scale(.015, .25))
		}
	}
	if d.chance(.15) { // growth, or its opposite
		rate := d.NormFloat64() * d.scale(.005, .12) / Day
		for i := range y {
			y[i] *= math.Exp(rate * float64(i-n/2))
		}
	}
	level := slices.Clone(y)
	for k := 0; k < 3 && d.chance(.4); k++ {
		d.cycle(y, level)
	}
	for range 2 {
		if d.chance(.35) {
			d.spikes(y, level)
		}
	}
	d.jitter(y, calm*d.scale(.008, .3))
	if d.chance(.55) {
		d.incidents(y)
	}
	d.measure(y)
	return y
}

// shape returns a day with a peak of 1, which begins at its quietest time.
func (d dice) shape() []float64 {
	minutes, day := d.daily(minutesADay), make([]float64, Day)
	for i := range day {
		day[i] = minutes[i*minutesADay/Day]
	}
	if d.chance(.15) { // office hours
		opens, closes, low := 12+d.IntN(30), Day-d.IntN(45), d.scale(.05, .7)
		for i := range day {
			if day[i] = low; opens <= i && i < closes {
				day[i] = 1
			}
		}
	}
	night := slices.Index(day, slices.Min(day))
	return slices.Concat(day[night:], day[:night])
}

// alter returns a day with some hours that are busier or quieter.
func (d dice) alter(day []float64, by float64) []float64 {
	out := slices.Clone(day)
	for range 1 + d.IntN(4) {
		at, width, size, edge := d.between(12, Day-8), d.scale(1.5, 22), by*d.NormFloat64(), d.chance(.25)
		for i := range out {
			x := (float64(i) - at) / width
			if x *= x; edge {
				x *= x * x * x * x * x
			}
			out[i] *= math.Exp(size * math.Exp(-min(x, 30)))
		}
	}
	return out
}

// weeks returns usage with a rhythm of the day, and mostly one of the week.
func (d dice) weeks(n int, calm float64) []float64 {
	workday := d.alter(d.shape(), d.scale(.05, 1))
	if d.chance(.5) {
		vary(workday, d.wander(Day, d.scale(.2, 2)), d.scale(.005, .15))
	}
	week := slices.Repeat([][]float64{workday}, 7)
	if d.chance(.75) {
		free, low, own := d.alter(workday, d.scale(.1, .9)), slices.Min(workday), d.scale(.01, .25)
		if share := d.between(0, 1.4); d.chance(.6) {
			for i, v := range free {
				free[i] = min(v, low) + share*max(0, v-low)
			}
		}
		if week[5], week[6] = free, free; d.chance(.4) { // the evenings before free days are alike
			week[4], week[6] = slices.Clone(workday), slices.Clone(free)
			for i := Day / 2; i < Day; i++ {
				by := min(1, float64(i-Day/2)/16) * (free[i] - workday[i])
				week[4][i] += by
				week[6][i] -= by
			}
		}
		for k := range week {
			week[k] = d.alter(week[k], own)
		}
	}
	var y []float64
	whim, base, first := math.Sqrt(calm)*d.scale(.007, .35), max(0, d.between(-1, 1)), d.IntN(7*Day)
	for k := 0; len(y) < first+n; k++ {
		day := week[k%7]
		if d.chance(.025) {
			day = week[d.IntN(7)]
		}
		y = append(y, d.alter(day, whim*d.factor(.6))...)
	}
	for i := range y {
		y[i] = (2*y[i] + base) / (1 + base)
	}
	return y[first:][:n]
}

// memory fills y with a level that grows, jumps, and starts again.
func (d dice) memory(y []float64) {
	growth, jumps, restarts, limit := max(0, d.between(-.5, 1))*d.scale(1e-4, .02), d.scale(.001, .1), d.scale(.0003, .01), d.scale(.2, 5)
	size, v := d.scale(.003, .1), 0.
	for i := range y {
		if v += growth; d.chance(jumps) {
			v += size * d.NormFloat64() * d.factor(1)
		}
		if v > limit || v < -.8 || d.chance(restarts) {
			v = size * d.Float64()
		}
		y[i] += v
	}
}

// cycle adds work that comes again and again: by the clock, or some time after its last run.
func (d dice) cycle(y, level []float64) {
	every, slips := []float64{2, 4, 4, 4, 4, 8, 12, 16, 24, 32, 48, Day, Day, Day}[d.IntN(14)], 0.
	if d.chance(.55) {
		if every = d.scale(2.1, 180); d.chance(.3) {
			every = math.Round(every)
		}
		if d.chance(.4) {
			slips = d.scale(.002, .1)
		}
	}
	size, uneven, grows, often := d.scale(.03, 4), d.scale(.01, .5), d.chance(.3), d.between(.8, 2)
	length, kind, late := d.scale(.3, .6*every), d.IntN(7), max(0, d.between(-1.5, .7))
	heights, sway := d.wander(len(y), d.scale(30, 600)), d.scale(.01, .4)
	at, end := -every*d.Float64(), float64(len(y))
	if d.chance(.12) {
		at = d.between(0, end)
		end = min(end, at+every*d.scale(2, 200))
	} else if d.chance(.1) {
		end = d.between(0, end)
	}
	for at < end {
		from, next, height := at, at+every*d.factor(slips), size*d.factor(uneven)
		to := next
		if kind > 2 {
			from += late * d.NormFloat64()
			if to = from + length; !d.chance(often) {
				height = 0
			}
		}
		for i := max(0, int(from)); float64(i) < min(to, end); i++ {
			a, b := max(from, float64(i)), min(to, float64(i+1))
			v, phase := height*(b-a)*math.Exp(sway*heights[i]), ((a+b)/2-from)/(to-from)
			switch kind {
			case 0:
				v *= phase
			case 1:
				v *= (1 - math.Cos(2*math.Pi*phase)) / 2
			case 2:
				v *= math.Exp(-phase * every / length)
			}
			if grows {
				v *= level[i]
			}
			y[i] += v
		}
		at = next
	}
}

// spikes adds bursts at random times, which may come in crowds.
func (d dice) spikes(y, level []float64) {
	rate, size, uneven, kept := d.scale(.1, 15)/Day, d.scale(.05, 5), d.between(.1, 1.3), max(0, d.between(-.7, .8))
	crowds, busy, v := d.between(0, 2), d.between(0, 2), 0.
	for i, mood := range d.wander(len(y), d.scale(5, 200)) {
		if v *= kept; d.chance(rate * math.Exp(crowds*(mood-.5)+busy*min(1, level[i]-1))) {
			v += size * d.factor(uneven)
		}
		y[i] += v
	}
}

// jitter adds noise whose size changes.
func (d dice) jitter(y []float64, size float64) {
	moody, skew, counts := d.between(0, .6), max(0, d.between(-.3, .4)), d.chance(.5)
	for i, mood := range d.wander(len(y), d.scale(5, 300)) {
		z, unit := d.NormFloat64(), y[i]
		if counts {
			unit = math.Sqrt(unit)
		}
		y[i] = max(0, y[i]+unit*size*math.Exp(moody*mood)*(z+skew*z*z))
	}
}

// incidents changes the level for a while, or for good.
func (d dice) incidents(y []float64) {
	size := d.scale(.05, 1)
	for range int(d.scale(1, 18)) {
		part := y[d.IntN(len(y)):]
		if d.chance(.72) {
			part = part[:min(len(part), int(d.scale(1, 300)))]
		}
		times, plus, ramp := d.factor(size), 0., max(1, d.scale(.01, 60))
		switch {
		case d.chance(.5):
			times, plus = 1, size*d.factor(1)
		case d.chance(.1):
			times = d.scale(.005, .3)
		case len(part) < 5 && d.chance(.2):
			times = d.scale(3, 100)
		}
		for i, v := range part {
			part[i] += min(1, float64(i+1)/ramp) * (v*times + plus - v)
		}
		if d.chance(.2) {
			d.jitter(part, size/4)
		}
	}
}

// measure may cut usage at a limit, let it sleep, and round it.
func (d dice) measure(y []float64) {
	low, high, digit := 0., math.Inf(1), 0.
	if d.chance(.05) {
		high = max(y[d.IntN(len(y))], y[d.IntN(len(y))], y[d.IntN(len(y))])
	}
	if d.chance(.1) {
		low = min(y[d.IntN(len(y))], y[d.IntN(len(y))])
	} else if d.chance(.3) {
		low = slices.Min(y) * d.between(.7, 1)
	}
	if d.chance(.2) {
		digit = d.scale(.002, .15)
	}
	for i, v := range y {
		if y[i] = max(0, min(v, high)-low); digit > 0 {
			y[i] = digit * math.Round(y[i]/digit)
		}
	}
}
