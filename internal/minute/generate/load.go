package main

import (
	"math"
	"math/rand/v2"

	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
)

const minutesADay = 24 * 60

// load returns twelve days of a made-up load with a mean of about 1. It adds what repeats to the minute
// to [madeup.Minutes]: timers, daily jobs and quiet weekends.
func load(seed uint64) []float64 {
	d := dice{rand.New(rand.NewPCG(seed, 0x6a6f6273))}
	y := madeup.Minutes(seed, 12)
	if d.chance(.25) {
		d.weekends(y)
	}
	onlyJobs := d.chance(.08)
	if onlyJobs {
		idle := float64(d.IntN(2)) * d.scale(.001, .1)
		for i := range y {
			y[i] *= idle
		}
	}
	for more := onlyJobs || d.chance(.3); more; more = d.chance(.3) {
		d.timer(y)
	}
	if d.chance(.3) {
		for range int(d.scale(1, 40)) {
			d.job(y, minutesADay)
		}
	}
	if d.chance(.1) { // counts of a few requests a minute, or a coarse measurement
		step := d.scale(.02, .5)
		for i, v := range y {
			y[i] = step * math.Floor(v/step+d.Float64())
		}
	}
	return y
}

type dice struct{ *rand.Rand }

func (d dice) chance(p float64) bool { return d.Float64() < p }

// scale returns a number between two others, with the same chance for each order of magnitude.
func (d dice) scale(a, b float64) float64 { return a * math.Pow(b/a, d.Float64()) }

func (d dice) weekends(y []float64) {
	first, share := d.IntN(7*minutesADay), d.scale(.25, 1.2)
	for i := range y {
		const ramp = 120 // minutes
		into := float64((i + first) % (7 * minutesADay))
		y[i] *= 1 + (share-1)*max(0, min(1, into/ramp, (2*minutesADay-into)/ramp))
	}
}

// timer adds a job that runs several times a day, mostly at a period that divides the hour.
func (d dice) timer(y []float64) {
	periods := []int{2, 3, 5, 5, 6, 10, 10, 15, 15, 20, 30, 30, 60, 60, 60, 60, 120, 180, 240, 360}
	every := periods[d.IntN(len(periods))]
	if d.chance(.2) {
		every = int(d.scale(7, 400))
	}
	d.job(y, every)
}

// job adds work that runs every so many minutes. Its height may follow the day, and it may be late, left
// out, or there for only a part of the time.
func (d dice) job(y []float64, every int) {
	length, size, spread := int(d.scale(1, 1+min(12, float64(every)/3))), d.scale(.1, 4), d.scale(.01, .4)
	swing, peak := max(0, 1.5*d.Float64()-.5), d.Float64()
	often, late := min(1, .6+1.2*d.Float64()), 0.
	if d.chance(.25) {
		late = d.scale(.2, 1+float64(every)/300)
	}
	from, to := 0, len(y)
	if d.chance(.08) {
		from = d.IntN(len(y))
	} else if d.chance(.08) {
		to = d.IntN(len(y))
	}
	for due := from + d.IntN(every); due < to; due += every {
		height := size * math.Exp(spread*d.NormFloat64()) * (1 + swing*math.Cos(2*math.Pi*(float64(due)/minutesADay-peak)))
		if begin := max(0, due+int(math.Round(late*d.NormFloat64()))); d.chance(often) {
			for i := begin; i < min(begin+length, len(y)); i++ {
				y[i] += height
			}
		}
	}
}
