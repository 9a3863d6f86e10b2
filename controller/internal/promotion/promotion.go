// Package promotion decides whether the results of a component in mode Shadow justify mode Auto.
package promotion

import (
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/internal/promotion"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

const (
	// DefaultDays is the number of days by which a component is judged if nothing promotes it automatically.
	DefaultDays = tuning.Days

	day         = 24 * time.Hour
	minutesADay = 24 * 60
	// leastMinutes is the number of minutes of each day that must have been measured.
	leastMinutes = minutesADay * 9 / 10
)

type (
	// Trial is a component in mode Shadow.
	Trial = promotion.Trial
	// Verdict says whether a component is ready for mode Auto.
	Verdict = promotion.Verdict
)

// Judge judges a trial by the last whole days. It is ready only if each of them is known.
func (e *Evidence) Judge(t *Trial, now time.Time) Verdict {
	if t.Obstacle != "" {
		return Verdict{Message: "Mode Auto could write no floor: " + t.Obstacle + "."}
	}
	sum, missing := e.total(t, now)
	if missing != "" {
		return Verdict{Message: missing}
	}
	if 2*sum.Matched < sum.Minutes {
		return Verdict{Message: fmt.Sprintf("Its results cannot be trusted, because the simulation of its autoscaler had the real number of pods in only %d %% of the minutes.", 100*sum.Matched/sum.Minutes)}
	}
	results := fmt.Sprintf("In the %s up to %s, floors would have had %d bad minutes instead of %d, with %.0f replica-hours instead of %.0f.",
		days(t.Days), e.newest().Format(time.DateOnly), sum.With.Short, sum.Alone.Short, sum.With.Hours, sum.Alone.Hours)
	hours := float64(sum.Minutes) / 60
	// The price of a bad minute depends on the mean number of pods, which Cost takes from a whole week.
	week := &schemas.Outcome{Hours: sum.Alone.Hours / hours * tuning.Days * 24}
	cost := func(s daily.Scaling, starts int) float64 {
		return tuning.PriceOf(t.Protection).Cost(&schemas.Outcome{Hours: s.Hours, Short: s.Short, Starts: starts}, week)
	}
	switch {
	case sum.With.Short > sum.Alone.Short:
		return Verdict{Message: "Floors would have added bad minutes. " + results}
	case sum.With.Hours-sum.Alone.Hours > max(t.Budget*sum.Alone.Hours, hours): // a budget always allows one pod
		return Verdict{Message: fmt.Sprintf("Floors would have exceeded the budget of %.0f %%. %s", 100*t.Budget, results)}
	case cost(sum.With, sum.Starts.With) < cost(sum.Alone, sum.Starts.Alone):
		return Verdict{Ready: true, Message: fmt.Sprintf("%s That is worth the cost at the protection %s, and within the budget of %.0f %%.", results, t.Protection, 100*t.Budget)}
	}
	return Verdict{Message: fmt.Sprintf("Floors would not have been worth their cost at the protection %s. %s", t.Protection, results)}
}

// total adds up the days of a trial, or says what is missing.
func (e *Evidence) total(t *Trial, now time.Time) (sum daily.Balance, missing string) {
	newest := e.newest()
	if !newest.IsZero() && now.Sub(newest) >= 3*day { // yesterday's results may still be on their way
		return sum, "The newest results are those of " + newest.Format(time.DateOnly) + ". Check that the nightly review runs."
	}
	sum.Starts = &daily.Starts{}
	for n := range t.Days {
		b := e.days[newest.AddDate(0, 0, -n).Unix()].balances[t.ID]
		if b == nil || !b.Shadow || b.Minutes < leastMinutes {
			return sum, fmt.Sprintf("It needs %s in a row with complete results in mode Shadow, and has %d.", days(t.Days), n)
		}
		sum.Minutes += b.Minutes
		sum.Matched += b.Matched
		sum.With.Short += b.With.Short
		sum.With.Hours += b.With.Hours
		sum.Alone.Short += b.Alone.Short
		sum.Alone.Hours += b.Alone.Hours
		if b.Starts != nil {
			sum.Starts.With += b.Starts.With
			sum.Starts.Alone += b.Starts.Alone
		}
	}
	return sum, ""
}

func days(n int) string {
	if n == 1 {
		return "1 day"
	}
	return fmt.Sprint(n, " days")
}
