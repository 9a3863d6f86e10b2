package slo

import (
	"math"
	"slices"
)

// What a pod uses without load is known only as a lower bound, and not at all where a high minReplicas keeps pods from
// going. More pods then seem to have more load. If they meet the SLO, they seem to help, although they had less work.

// hiddenIdle returns the cores that a pod seems to use without load, beyond [History.Idle]. They are those with which
// the total load explains the misses best, or 0 if the usage per pod explains them better.
func (h *History) hiddenIdle(all []point) float64 {
	const tries = 16
	if countMissed(all) == 0 {
		return 0
	}
	most := h.Request*min(usageAt(all, .01)/100, slices.Max(h.Target)/2) - h.Idle
	best, bestFit := 0., fit(all, func(p point) float64 { return p.usage })
	for i := 0; i <= tries && most > 0; i++ {
		idle := most * float64(i) / tries
		f := fit(all, func(p point) float64 { return p.load - idle*p.pods })
		if f > bestFit {
			best = idle
			bestFit = f
		}
	}
	return best
}

// withHiddenIdle returns a load as decisions measure it, with some further cores for each of the pods that usually
// serve it. 0 stays 0.
func withHiddenIdle(load, idle float64, all []point) float64 {
	if load == 0 || idle == 0 {
		return load
	}
	above := highestFirst(keep(all, func(p point) bool { return p.load >= load }), func(p point) float64 { return p.pods })
	return math.Floor(1e3*(load+idle*above[len(above)/2].pods)) / 1e3
}

// fit returns how well a measure explains the misses: the logarithm of their likelihood, if the points above the best
// level miss more often than the rest.
func fit(points []point, measure func(point) float64) float64 {
	const levels = 1000
	highest := math.SmallestNonzeroFloat64
	for _, p := range points {
		highest = max(highest, measure(p))
	}
	var at [levels + 1]struct{ minutes, missed float64 }
	for _, p := range points {
		level := &at[int(levels*max(0, measure(p))/highest)]
		level.minutes++
		level.missed += value(p)
	}
	all, allMissed := float64(len(points)), float64(countMissed(points))
	best, minutes, missed := likelihood(allMissed, all), 0., 0.
	for _, level := range slices.Backward(at[:]) {
		minutes += level.minutes
		missed += level.missed
		if missed*all > allMissed*minutes {
			best = max(best, likelihood(missed, minutes)+likelihood(allMissed-missed, all-minutes))
		}
	}
	return best
}

func likelihood(missed, minutes float64) float64 {
	if missed == 0 || missed == minutes {
		return 0
	}
	return missed*math.Log(missed/minutes) + (minutes-missed)*math.Log(1-missed/minutes)
}
