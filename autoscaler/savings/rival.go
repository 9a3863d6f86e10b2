package savings

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// The settings that a plain autoscaler is tuned with. Its own ones take part, too.
var (
	rivalTargets = []float64{.4, .5, .6, .7, .8}
	// rivalQueues are the lengths of the queue for each pod, in seconds of its work.
	rivalQueues         = []float64{1, 3, 10, 30}
	rivalStabilizations = []time.Duration{5 * time.Minute, 15 * time.Minute, 30 * time.Minute}
)

// Tuned returns what some days come to with the autoscaler alone, if its target CPU utilization and its
// scale-down stabilization are chosen for each day from the week before it. The result has an entry for
// each price of a minute with too few pods.
func Tuned(w *Workload, from, to time.Time, prices ...tuning.Price) ([]replay.Totals, error) {
	own, err := daily(w, from, to)
	if err != nil {
		return nil, err
	}
	all, err := settled(w, own, from, to, prices...)
	if err != nil {
		return nil, err
	}
	out := make([]replay.Totals, len(prices))
	for i, price := range prices {
		for _, d := range cheapest(all, price) {
			out[i].Add(d)
		}
	}
	return out, nil
}

// settled returns what each day comes to with the autoscaler's own settings, which is given, and with
// each other setting that is tried. A lower target and a longer window need more pods, so they are not
// tried after a setting whose pods alone cost too much.
func settled(w *Workload, own []replay.Totals, from, to time.Time, prices ...tuning.Price) ([][]replay.Totals, error) {
	all := [][]replay.Totals{own}
	if w.Target() == 0 && w.QueueTarget == 0 {
		return all, nil
	}
	targets, windows := rivalTargets, rivalStabilizations
	if w.Target() == 0 {
		targets = rivalQueues
	}
	for _, target := range slices.Backward(targets) {
		for i, window := range windows {
			tuned := *w
			if w.Target() > 0 {
				tuned.SetTarget(target)
			} else {
				tuned.QueueTarget = target * w.Serves(schemas.Custom)
				tuned.Pace(max(time.Minute, w.StartUp/2), window)
			}
			tuned.StabilizeDown(window)
			days, err := daily(&tuned, from, to)
			if err != nil {
				return nil, err
			}
			if all = append(all, days); tooDear(days, all, prices) {
				windows = windows[:i]
				break
			}
		}
	}
	return all, nil
}

// tooDear reports whether the pods of some days cost as much as the cheapest of all settings does with
// its bad minutes, in each week and at each price.
func tooDear(days []replay.Totals, all [][]replay.Totals, prices []tuning.Price) bool {
	for i := range len(days) - tuning.Days {
		for _, price := range prices {
			least := math.Inf(1)
			for _, other := range all {
				least = min(least, price.CostOf(weekOf(other, i), weekOf(all[0], i)))
			}
			if weekOf(days, i).ReplicaHours() < least {
				return false
			}
		}
	}
	return true
}

// weekOf adds up the week from a day on.
func weekOf(days []replay.Totals, first int) *replay.Totals {
	var sum replay.Totals
	for _, d := range days[first : first+tuning.Days] {
		sum.Add(d)
	}
	return &sum
}

// cheapest returns each day after the first week with the setting that was the cheapest one in the week
// before it. The first setting is the autoscaler's own.
func cheapest(all [][]replay.Totals, price tuning.Price) []replay.Totals {
	out := make([]replay.Totals, len(all[0])-tuning.Days)
	for i := range out {
		best, least := 0, 0.
		for k := range all {
			if cost := price.CostOf(weekOf(all[k], i), weekOf(all[0], i)); k == 0 || cost < least {
				best, least = k, cost
			}
		}
		out[i] = all[best][i+tuning.Days]
	}
	return out
}

// daily replays a workload without floors, from a week before the first day on. It returns the
// totals of each day.
func daily(w *Workload, from, to time.Time) ([]replay.Totals, error) {
	start := from.Add(-tuning.Days * day)
	out := make([]replay.Totals, int(to.Sub(start)/day))
	minute := 0
	_, err := replay.Run(replay.Config{}, &w.Workload, start, make([]int32, len(out)*minutesADay), func(m *replay.Minute) {
		out[minute/minutesADay].Count(m)
		minute++
	})
	return out, err
}
