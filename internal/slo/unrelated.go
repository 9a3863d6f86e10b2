package slo

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file finds the misses that more pods would not have prevented.

// usualUsage returns a usage that pods surely serve: a quarter of the good minutes had more. A minute up to it is cool.
func usualUsage(all []point) float64 {
	return usageAt(keep(all, func(p point) bool { return !p.missed }), .75)
}

// withoutOutages leaves out the minutes around which cool pods have mostly missed the SLO, too.
func withoutOutages(all []point, cool float64) []point {
	const around, fewest = 10, 6 // minutes
	var out []point
	first := 0
	for _, p := range all {
		for all[first].minute < p.minute-around {
			first++
		}
		minutes, missed := 0, 0
		for _, other := range all[first:] {
			if other.minute > p.minute+around {
				break
			}
			if other.usage > cool {
				continue
			}
			minutes++
			if other.missed {
				missed++
			}
		}
		if missed < fewest || 2*missed < minutes {
			out = append(out, p)
		}
	}
	return out
}

// overload returns [schemas.Evidence.Load]: the load from which cool pods miss clearly more often than in the quieter
// half of the minutes, on several days.
func overload(all []point, cool float64) float64 {
	const clearly, fewest, days = .15, 10, 2
	busiest := byLoad(keep(all, func(p point) bool { return p.usage <= cool }))
	usual := missedShare(busiest[len(busiest)/2:])
	sum, most, last := 0., float64(fewest), -1
	for i, p := range busiest {
		sum -= usual + clearly
		if p.missed {
			sum++
		}
		if sum > most {
			most = sum
			last = i
		}
	}
	missed := keep(busiest[:last+1], func(p point) bool { return p.missed })
	if distinct(missed, func(p point) int { return p.minute / minutesADay }) < days {
		return 0
	}
	return math.Floor(1e3*busiest[last].load) / 1e3
}

// Overloaded reports whether only the total load explains a miss: it is one at which cool pods miss, too, and each pod
// uses no more than pods have served well. CPU is the cores of all Ready pods, and idle what one uses without load. The
// evidence may be nil.
func Overloaded(e *schemas.Evidence, cpu, idle float64, ready int32) bool {
	pods := float64(ready)
	return e != nil && e.Load > 0 && cpu-idle*pods >= e.Load && 100*cpu <= float64(e.Held)*e.Request*pods
}

// byLoad returns the points with the highest load first.
func byLoad(points []point) []point {
	return highestFirst(points, func(p point) float64 { return p.load })
}

func highestFirst(points []point, by func(point) float64) []point {
	out := slices.Clone(points)
	slices.SortFunc(out, func(a, b point) int { return cmp.Or(cmp.Compare(by(b), by(a)), a.minute-b.minute) })
	return out
}

// usualMisses returns [schemas.Evidence.Usual]. The two worst days do not count: one bad release may span them.
func usualMisses(points []point) int {
	const within, exceptions = 30, 2
	missed, most := keep(points, func(p point) bool { return p.missed }), map[int]int{}
	first := 0
	for i, p := range missed {
		for missed[first].minute <= p.minute-within {
			first++
		}
		day := p.minute / minutesADay
		most[day] = max(most[day], i-first+1)
	}
	days := slices.Sorted(maps.Values(most))
	if len(days) <= exceptions {
		return 0
	}
	return days[len(days)-1-exceptions]
}
