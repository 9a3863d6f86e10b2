package slo

import (
	"math"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// tolerable is the share of the minutes at a usage that pods may miss because of it.
	tolerable = .25
	// A minute is compared with the nearest ones that had its load or more on cooler pods.
	fewestPeers, mostPeers = 10, 30
	// fewestHours is the number of hours in which misses must have gathered.
	fewestHours = 4
	// surprise is the logarithm of the odds against chance that are required: about 10,000 to 1.
	surprise = 9
	// leastChance is the share of misses that chance is always granted.
	leastChance = .02
	// mostly is the share of misses among the peers above which more pods do not seem to help.
	mostly = .5
)

// edge is where misses begin to gather. The minutes do not tell the usages from low to high apart.
type edge struct {
	low, high int32
	// minutes is the number of those above it, and missed of those that have missed the SLO.
	minutes, missed int
}

// capacity returns a usage within the edge: the one that was measured before, or else one near its safe end.
func (e edge) capacity(before int32) int32 {
	if e.low <= before && before <= e.high {
		return before
	}
	return min((e.low+e.high)/2, e.low+e.low/10)
}

// gather returns the usage above which misses gather. It reports false if they do not, or if chance could explain it.
func gather(fair []point, background float64) (edge, bool) {
	busiest := byLoad(fair)
	lowest := max(1, int32(usageAt(keep(fair, func(p point) bool { return !p.missed }), .5)))
	highest := int32(min(usageAt(fair, 1), 100*schemas.MaxUtilization))
	var best edge
	most := 0.
	for usage := lowest; usage <= highest; usage += 1 + usage/150 {
		gain := 0.
		compare(busiest, usage, func(p point, expected float64) {
			gain += value(p) - expected - tolerable*(1-expected)
		})
		if gain > most {
			best = edge{low: usage, high: usage}
			most = gain
		} else if gain == most {
			best.high = usage
		}
	}
	if most == 0 || !beyondChance(busiest, best.low, background) {
		return edge{}, false
	}
	above := keep(fair, func(p point) bool { return p.usage > float64(best.low) })
	best.minutes, best.missed = len(above), countMissed(above)
	return best, true
}

// compare calls each for the points above a usage, with the share of misses among their peers. A point whose load
// cooler pods have hardly ever had is left out. The points have the highest load first.
func compare(busiest []point, usage int32, each func(p point, expected float64)) {
	var peers [mostPeers]float64
	seen, missed := 0, 0.
	for _, p := range busiest {
		if p.usage <= float64(usage) {
			missed += value(p) - peers[seen%mostPeers]
			peers[seen%mostPeers] = value(p)
			seen++
		} else if seen >= fewestPeers {
			each(p, missed/float64(min(seen, mostPeers)))
		}
	}
}

func value(p point) float64 {
	if p.missed {
		return 1
	}
	return 0
}

// beyondChance reports whether the points above a usage miss far more often than their peers. Each hour counts as one
// observation, and the Chernoff bound limits the probability that they are luck.
func beyondChance(busiest []point, usage int32, background float64) bool {
	type hour struct{ minutes, missed, expected float64 }
	last := 0
	for _, p := range busiest {
		last = max(last, p.hour())
	}
	hours := make([]hour, last+1)
	compare(busiest, usage, func(p point, expected float64) {
		h := &hours[p.hour()]
		h.minutes++
		h.missed += value(p)
		h.expected += expected
	})
	n, withMisses, observed, expected := 0., 0, 0., 0.
	for _, h := range hours {
		if h.minutes > 0 {
			n++
			observed += h.missed / h.minutes
			expected += h.expected / h.minutes
		}
		if h.missed > 0 {
			withMisses++
		}
	}
	observed, expected = observed/n, max(expected/n, background, leastChance)
	if expected > mostly { // the few peers that have met the SLO may only have been warming up, which looks like load
		return false
	}
	return withMisses >= fewestHours && observed-expected > tolerable*(1-expected) && n*divergence(observed, expected) >= surprise
}

// divergence is that of Kullback and Leibler between two shares, of which the first is the larger one.
func divergence(observed, expected float64) float64 {
	d := observed * math.Log(observed/expected)
	if observed < 1 {
		d += (1 - observed) * math.Log((1-observed)/(1-expected))
	}
	return d
}
