package replicas

import (
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// ClampBudget limits a floor to what the budget of the policy pays for.
const ClampBudget = "CostBudget"

// saidFor is the time for which a decision says that the budget has limited a floor. A budget that runs out
// at each day's peak is then reported once, and not every day.
const saidFor = 24 * time.Hour

// openBudget gives a decision its own copy of an account, which may be nil.
func openBudget(d *schemas.Decision, account *schemas.BudgetAccount) {
	if account == nil {
		return
	}
	own := *account
	d.Budget = &own
	if own.Exhausted { // a longer window costs replica-hours, too
		own.LimitedAt = d.Time
		d.Policy.TunedTarget, d.Policy.TunedWindow = 0, 0
	}
	explainBudget(d)
}

// withinBudget limits the floor of a decision to what its budget pays for, and returns that number. The
// policy's own minReplicas is always paid for.
func withinBudget(d *schemas.Decision) int32 {
	if d.Budget == nil {
		return schemas.MaxReplicas
	}
	most := max(d.Budget.MaxReplicas, d.Policy.MinReplicas)
	if d.MinReplicas > most {
		clamp(d, ClampBudget, d.MinReplicas, most, fmt.Sprintf("the budget of %.0f %% more replica-hours allows no higher floor", 100*d.Policy.BudgetShare()))
		d.Budget.LimitedAt = d.Time
		explainBudget(d)
	}
	return most
}

// largerBudget returns what the nightly tuning has missed under the present budget of a policy, or nil.
func largerBudget(p *schemas.Policy) *schemas.LargerBudget {
	if c := p.Choice; c != nil && c.Larger != nil && c.Larger.From >= p.BudgetShare() {
		return c.Larger
	}
	return nil
}

// explainBudget sets the message of a decision's account.
func explainBudget(d *schemas.Decision) {
	a, c, larger := d.Budget, d.Policy.Choice, largerBudget(&d.Policy)
	limited := fmt.Sprintf("Floors are limited by the budget of %.0f %% more replica-hours than the autoscaler alone.", 100*d.Policy.BudgetShare())
	switch {
	case larger != nil:
		a.Message = fmt.Sprintf("%s In a simulation of the last %d days, a budget of %.0f %% leaves %s instead of %d, and costs %.0f %% more than the autoscaler alone.",
			limited, c.Days, 100*larger.To, Count(int32(larger.Floor.Short), "bad minute"), c.Floor.Short, 100*(larger.Floor.Hours/c.Alone.Hours-1))
	case d.Time.Sub(a.LimitedAt) >= saidFor:
		a.Message = ""
	case c != nil:
		a.Message = fmt.Sprintf("%s In last night's simulation of %d days, a larger budget prevents hardly any more bad minutes.", limited, c.Days)
	default:
		a.Message = limited + " A larger budget would allow the whole floor. How many bad minutes that prevents is unknown, because the nightly tuning does not choose the floors of this workload."
	}
}

// Scheduled returns the highest floor that [Announce] finds for a decision, also on the way to a later
// announcement. The budget does not pay for it.
func Scheduled(d *schemas.Decision) int32 {
	n, _ := announcedAhead(d, d.From, d.To, d.To.Add(-d.Policy.LeadTime))
	return n
}
