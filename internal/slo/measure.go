// Package slo draws conclusions from the minutes in which a workload has met or missed its service level objective.
//
// [Measure] finds the usage per pod above which misses gather. [Capacity] and [Step] turn that evidence into the
// capacity of a pod and the highest target. [Follow] withdraws a raised target that does harm, with or without an SLO.
//
// Many misses have nothing to do with the number of pods, and must change nothing:
//
//   - During an outage or a bad release, pods miss at any usage. Such periods are left out.
//   - Behind a slow database, misses follow the total load. A minute is therefore only compared with those that
//     had at least its total load, spread over more pods. What those use without load is no part of it.
//   - Misses at random hit both sides of that comparison alike.
//   - Minutes of one hour are not independent, so that evidence is counted in hours.
package slo

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Days is the number of days that [Measure] should be given.
const Days = 14

const (
	minutesADay = 24 * 60
	// longestLag is the number of minutes by which the answer of a query may follow the usage.
	longestLag = 2
)

// History is what is known of a workload in each minute from Start on. An unknown value is NaN.
type History struct {
	Start time.Time
	// SLO is [schemas.Policy.SLOName].
	SLO string
	// Request is the CPU request of a pod, and Idle what it uses without load. Both are in cores.
	Request, Idle float64
	// CPU is the cores that the Ready pods use together, and Missed is [schemas.Sample.Missed].
	CPU, Ready, Missed []float64
	// Target is the target CPU utilization that the autoscaler has had, as a share of the request.
	Target []float64
}

// point is a minute in which all is known.
type point struct {
	minute int
	usage  float64 // of one pod, in percent of its request
	load   float64 // the cores of the work
	pods   float64
	missed bool
}

func (p point) hour() int { return p.minute / 60 }

// Measure returns what a history shows. Before is the evidence of the day before, or nil. What that has measured
// stays until it is contradicted, because floors keep pods from showing it again.
func Measure(h *History, before *schemas.Evidence) *schemas.Evidence {
	if before == nil || before.SLO != h.SLO || before.Request != h.Request {
		before = &schemas.Evidence{}
	}
	all := h.points()
	idle := h.hiddenIdle(all)
	for i := range all {
		all[i].load -= idle * all[i].pods
	}
	e := &schemas.Evidence{SLO: h.SLO, Request: h.Request, Since: before.Since, Minutes: len(all), Missed: countMissed(all)}
	cool := usualUsage(all)
	tooMuch := overload(all, cool)
	e.Load = withHiddenIdle(tooMuch, idle, all)
	fair := keep(withoutOutages(all, cool), func(p point) bool { return below(p.load, tooMuch) })
	e.Background = missedShare(keep(fair, func(p point) bool { return p.usage <= cool }))
	h.measureCapacity(e, before, fair)
	e.Usual = usualMisses(keep(all, func(p point) bool { return below(p.load, tooMuch) && p.usage <= float64(e.Held) }))
	e.Proven = h.proven(fair, e.Held)
	e.Bins = bins(all, fair, cmp.Or(e.Capacity, e.Held))
	return e
}

// below reports whether a load is below [schemas.Evidence.Load].
func below(load, overload float64) bool { return overload == 0 || load < overload }

// points returns the known minutes. A query looks back, so its answer is paired with the usage of the minute
// that explains the misses best.
func (h *History) points() []point {
	best, hottest := h.lagged(0), 0.
	for lag := range longestLag + 1 {
		points, sum := h.lagged(lag), 0.
		for _, p := range points {
			if p.missed {
				sum += p.usage
			}
		}
		if mean := sum / float64(countMissed(points)); mean > 1.02*hottest {
			best = points
			hottest = mean
		}
	}
	return best
}

func (h *History) lagged(lag int) []point {
	var out []point
	for i := range min(len(h.CPU), len(h.Ready), len(h.Missed)-lag) {
		cpu, ready, missed := h.CPU[i], h.Ready[i], h.Missed[i+lag]
		if ready > 0 && cpu >= 0 && missed >= 0 && h.Request > 0 {
			out = append(out, point{i, 100 * cpu / ready / h.Request, cpu - h.Idle*ready, ready, missed > 0})
		}
	}
	return out
}

// measureCapacity fills in what is about the capacity of a pod.
func (h *History) measureCapacity(e, before *schemas.Evidence, fair []point) {
	end := h.Start.Add(time.Duration(len(h.CPU)) * time.Minute)
	since := func(at time.Time) []point {
		return keep(fair, func(p point) bool { return !h.Start.Add(time.Duration(p.minute) * time.Minute).Before(at) })
	}
	// After a release that serves less, the good minutes of the weeks before would hide the new misses.
	lastDay := end.Add(-24 * time.Hour)
	trusted := keep(since(lastDay), func(p point) bool { return p.usage <= .95*float64(before.Held) })
	edge, found := gather(trusted, e.Background)
	if found {
		e.Since = lastDay
		before = &schemas.Evidence{}
	} else {
		edge, found = gather(since(e.Since), e.Background)
	}
	e.Held = held(since(e.Since), e.Background)
	switch {
	case found:
		e.Capacity, e.MeasuredAt, e.Above, e.MissedAbove = edge.capacity(before.Capacity), end, edge.minutes, edge.missed
	case before.Capacity >= e.Held:
		e.Capacity, e.MeasuredAt, e.Above, e.MissedAbove = before.Capacity, before.MeasuredAt, before.Above, before.MissedAbove
	}
	e.Held = min(max(e.Held, before.Held), cmp.Or(e.Capacity, math.MaxInt32))
}

// held returns the highest usage at which the SLO was met as often as at any other, in some minutes of several hours.
func held(fair []point, background float64) int32 {
	const minutes, hours = 20, 3
	hottest := highestFirst(fair, func(p point) float64 { return p.usage })
	tolerated := min(1+int(2*minutes*background), minutes/2)
	for i := minutes; i <= len(hottest); i++ {
		if some := hottest[i-minutes : i]; countMissed(some) <= tolerated && distinct(some, point.hour) >= hours {
			return int32(some[minutes-1].usage)
		}
	}
	return 0
}

// proven returns [schemas.Evidence.Proven]. A review comes some hours after the one that has set a target, so a
// little less than a week is enough.
func (h *History) proven(fair []point, held int32) int32 {
	const week, answered, watched = 27 * minutesADay / 4, 7 * minutesADay / 2, 2 * 60
	end := len(h.CPU)
	if len(keep(fair, func(p point) bool { return p.minute >= end-minutesADay })) < watched {
		return 0
	}
	minutes, first := map[int32]int{}, map[int32]int{}
	for _, p := range fair {
		if target := h.Target[p.minute]; target > 0 {
			percent := schemas.Percent(target)
			if minutes[percent] == 0 {
				first[percent] = p.minute
			}
			minutes[percent]++
		}
	}
	var highest int32
	for target := range minutes {
		sum, since := 0, end
		for other, n := range minutes {
			if other >= target {
				sum += n
				since = min(since, first[other])
			}
		}
		if sum >= answered && end-since >= week && target <= held {
			highest = max(highest, target)
		}
	}
	return highest
}

// bins returns the minutes by their usage, in about twenty bins. The last one has all above it, too. Misses up to
// a capacity are unrelated.
func bins(all, fair []point, capacity int32) []schemas.UsageBin {
	if len(all) == 0 {
		return nil
	}
	usual := usageAt(all, .99)
	top := min(usageAt(all, 1), 1.5*max(usual, float64(capacity)))
	width := 5 * int32(1+top/160)
	out := make([]schemas.UsageBin, int32(top)/width+1)
	for i := range out {
		out[i].From = int32(i) * width
		out[i].To = out[i].From + width
	}
	bin := func(p point) *schemas.UsageBin { return &out[int32(min(p.usage, top))/width] }
	for _, p := range all {
		b := bin(p)
		b.Minutes++
		b.To = max(b.To, int32(min(p.usage, 100*schemas.MaxUtilization))+1)
		if p.missed {
			b.Missed++
			b.Unrelated++
		}
	}
	for _, p := range fair {
		if p.missed && capacity > 0 && p.usage > float64(capacity) {
			bin(p).Unrelated--
		}
	}
	return out[slices.IndexFunc(out, func(b schemas.UsageBin) bool { return b.Minutes > 0 }):]
}

func keep(points []point, wanted func(point) bool) []point {
	return slices.DeleteFunc(slices.Clone(points), func(p point) bool { return !wanted(p) })
}

func countMissed(points []point) (n int) {
	for _, p := range points {
		if p.missed {
			n++
		}
	}
	return n
}

func missedShare(points []point) float64 {
	return math.Round(1e4*float64(countMissed(points))/float64(max(1, len(points)))) / 1e4
}

func distinct(points []point, key func(point) int) int {
	seen := map[int]bool{}
	for _, p := range points {
		seen[key(p)] = true
	}
	return len(seen)
}

// usageAt returns a quantile of the usage, or 0 without points.
func usageAt(points []point, level float64) float64 {
	if len(points) == 0 {
		return 0
	}
	usage := make([]float64, len(points))
	for i, p := range points {
		usage[i] = p.usage
	}
	slices.Sort(usage)
	return usage[int(level*float64(len(usage)-1))]
}
