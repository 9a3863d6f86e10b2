// Package budget has the arithmetic that limits what floors cost. Decisions use it with the pods that
// were measured, and replays with those that they simulate.
//
// A budget is a token bucket of pod-minutes. Each minute adds a share of the pods that the autoscaler
// alone would have, and takes out those that floors have added. A floor may be as high as the reserve
// can pay for half an hour. Any period thus costs at most what it has earned, plus one full reserve.
//
// The reserve holds the budget of half a quiet day, and a minute earns nine tenths of its budget. So a week
// costs at most its budget, and a day at most one and a half times its budget.
package budget

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	day  = 24 * 60 // minutes
	week = 7 * day

	// Earned is the share of its budget that a minute adds to the reserve. The rest pays for the reserve
	// with which a week may begin, except for a margin: the autoscaler alone is only estimated.
	Earned = 0.9
	margin = 0.03
	// leastPods is the mean number of pods that floors may always add, and leastReserve the pod-minutes that
	// they may always save up. Otherwise a workload of one pod could never have a second one.
	leastPods    = 1
	leastReserve = 6 * 60
	// horizon is the number of minutes for which a floor must be paid: until the next decision has
	// counted it, which may be one run late.
	horizon = 30
	// empty is the share of a full reserve below which floors pause, and refilled that from which they
	// return. Living from hand to mouth would buy floors that are too low for any peak.
	empty, refilled = 0.1, 0.5
	// low is the share of a full reserve below which real-time floors economize, see [PriceShare].
	low = 0.4
)

// Period is some minutes that follow each other. Alone is their pod-minutes under the autoscaler alone,
// and Added is those that self-scaling has added to that. It is negative if it has saved some.
type Period struct {
	End          time.Time
	Minutes      int
	Alone, Added float64
}

// Added returns the pods of a minute that the budget pays for: those beyond the autoscaler alone, and beyond
// the floor that people have scheduled.
func Added(pods, alone float64, scheduled int32) float64 {
	return pods - max(alone, min(pods, float64(scheduled)))
}

// Count adds a period to an account. The zero account is a new one, which begins with a full reserve.
// Share is the budget. If it has grown, so does the reserve.
func Count(a *schemas.BudgetAccount, share float64, p Period) {
	fresh := a.Minutes == 0
	if p.Minutes > 0 {
		observe(a, p)
	}
	before := capacity(a)
	larger := share > a.Share
	a.Share, a.Until = share, p.End
	switch {
	case fresh:
		a.Reserve = capacity(a)
	case larger:
		a.Reserve = max(0, a.Reserve) + capacity(a) - before
		a.LimitedAt = time.Time{}
	}
	a.Reserve += float64(p.Minutes)*income(a) - p.Added
	// A debt ends after a week, because no week can have caused more.
	a.Reserve = min(max(a.Reserve, -week*allowed(a.Share*a.Usual)), capacity(a))
	switch left := a.Reserve / capacity(a); {
	case left < empty:
		a.Exhausted = true
	case left >= refilled || larger:
		a.Exhausted = false
	}
}

// observe updates the means of the autoscaler alone.
func observe(a *schemas.BudgetAccount, p Period) {
	a.Recent = p.Alone / float64(p.Minutes)
	a.Minutes = min(day, a.Minutes+p.Minutes)
	a.Usual += (a.Recent - a.Usual) * min(1, float64(p.Minutes)/float64(a.Minutes))
	if a.Minutes < day || a.Usual <= a.Quietest || p.End.Sub(a.QuietestAt) > week*time.Minute {
		a.Quietest, a.QuietestAt = a.Usual, p.End
	}
}

// allowed returns the pods that floors may add for good, if the budget is so many.
func allowed(pods float64) float64 { return max(Earned*pods, leastPods) }

// income returns the pod-minutes that one of the newest minutes adds to the reserve.
func income(a *schemas.BudgetAccount) float64 {
	return Earned*a.Share*(a.Recent-a.Usual) + allowed(a.Share*a.Usual)
}

// capacity returns the size of a full reserve: the part of a quiet week's budget that it does not earn.
func capacity(a *schemas.BudgetAccount) float64 {
	pods := a.Share * a.Quietest
	return max(leastReserve, week*((1-margin)*pods-allowed(pods)))
}

// PriceShare returns the share of their price at which real-time floors buy pods. As the reserve runs low, it
// goes to the minutes that most likely need it. Otherwise it would run out, and no minute would have a floor.
func PriceShare(a *schemas.BudgetAccount) float64 {
	switch left := a.Reserve / capacity(a); {
	case a.Minutes == 0 || left >= low:
		return 1
	case left >= low/2:
		return .5
	}
	return .25
}

// MaxReplicas returns the highest floor that an account pays for. Lasting means that the autoscaler will not
// remove the pods of a floor, so that they must be paid for a whole week.
func MaxReplicas(a *schemas.BudgetAccount, lasting bool) int32 {
	if a.Minutes == 0 {
		return schemas.MaxReplicas // nothing was measured yet
	}
	if a.Exhausted {
		return 0
	}
	minutes := float64(horizon)
	if lasting {
		minutes = week
	}
	const noise = 1e-9
	return int32(min(max(0, math.Floor(a.Recent+income(a)+a.Reserve/minutes+noise)), schemas.MaxReplicas))
}
