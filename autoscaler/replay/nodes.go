package replay

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// shortestWait is the number of minutes from which a late start counts. Pods are counted once a minute,
	// so a shorter delay may be none.
	shortestWait = 2
	// longestWait is the number of minutes after which pods that are still not Ready have another problem.
	longestWait = 15
	// fewestWaits is the number of late starts from which they count as usual for a workload.
	fewestWaits = 3
)

// nodeWaits returns the minutes that pods created in each minute wait for a node, or nil if they
// hardly ever do. A minute with a real scale-up has the wait of that one. Any other minute has the
// wait of a scale-up that is drawn at random, the same in each replay.
func nodeWaits(u *Usage, startUp time.Duration, rollouts []time.Time) []float64 {
	measured := map[int]float64{}
	var all []float64
	late := 0
	for i := 1; i < min(len(u.Pods), len(u.Ready)); i++ {
		wait, ok := waitOfScaleUp(u, i, startUp)
		if !ok || duringRollout(u.Start.Add(time.Duration(i)*time.Minute), rollouts) {
			continue
		}
		measured[i-1], all = wait, append(all, wait)
		if wait > 0 {
			late++
		}
	}
	if late < fewestWaits {
		return nil
	}
	slices.Sort(all)
	waits, first := make([]float64, len(u.Pods)), uint64(u.Start.Unix()/60)
	for i := range waits {
		wait, ok := measured[i]
		if !ok {
			wait = all[rand.NewPCG(first+uint64(i), 0).Uint64()%uint64(len(all))]
		}
		waits[i] = wait
	}
	return waits
}

// waitOfScaleUp returns the minutes by which pods that first show in minute i were Ready later than usual.
// It reports false if there are no such pods, if others were still starting, or if they were never Ready.
func waitOfScaleUp(u *Usage, i int, startUp time.Duration) (float64, bool) {
	if !(u.Pods[i] > u.Pods[i-1] && u.Pods[i-1] == u.Ready[i-1]) {
		return 0, false
	}
	for k := i; k < min(len(u.Pods), len(u.Ready)) && u.Pods[k] >= u.Pods[i]; k++ {
		wait := float64(k-i) + 1 - math.Ceil(startUp.Minutes())
		switch {
		case wait > longestWait:
			return 0, false
		case !(u.Ready[k] >= u.Pods[i]):
		case wait > shortestWait:
			return wait, true
		default:
			return 0, true
		}
	}
	return 0, false
}

// duringRollout reports whether new pods may replace others at a time, rather than add to them.
func duringRollout(at time.Time, rollouts []time.Time) bool {
	return slices.ContainsFunc(rollouts, func(begin time.Time) bool {
		since := at.Sub(begin)
		return -time.Minute <= since && since < 2*schemas.SettledAfter
	})
}
