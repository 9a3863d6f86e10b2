package replay

import (
	"cmp"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/schemas"
)

// ScaleUpLimit returns the pace at which floors may rise under a behavior. It is nil without a behavior,
// and for the default policies, which the API server fills in unasked.
//
// The result never allows more than the policies do, but may allow less. Its period is whole minutes. Of
// policies with different periods, selectPolicy Max keeps only those of the shortest, and Min applies all
// to the longest.
func ScaleUpLimit(b *hpa.Behavior) *schemas.ScaleUpLimit {
	if b == nil {
		return nil
	}
	rules := &b.ScaleUp
	if rules.Select == hpa.Disabled {
		return &schemas.ScaleUpLimit{PeriodSeconds: 60}
	}
	if len(rules.Policies) == 0 || rules.Select == hpa.MaxChange && areDefaults(rules.Policies) {
		return nil
	}
	seconds := func(p hpa.Policy) int32 { return 60 * int32((p.Period+time.Minute-1)/time.Minute) }
	byPeriod := func(a, b hpa.Policy) int { return cmp.Compare(a.Period, b.Period) }
	l := &schemas.ScaleUpLimit{Smaller: rules.Select == hpa.MinChange, PeriodSeconds: seconds(slices.MinFunc(rules.Policies, byPeriod))}
	if l.Smaller {
		l.PeriodSeconds = seconds(slices.MaxFunc(rules.Policies, byPeriod))
	}
	for _, p := range rules.Policies {
		step := &l.Pods
		if p.Percent {
			step = &l.Percent
		}
		switch {
		case l.Smaller:
			*step = min(cmp.Or(*step, p.Value), p.Value)
		case seconds(p) == l.PeriodSeconds:
			*step = max(*step, p.Value)
		}
	}
	return l
}

func areDefaults(policies []hpa.Policy) bool {
	defaults := hpa.DefaultBehavior(hpa.Config{}).ScaleUp.Policies
	return len(policies) == len(defaults) && !slices.ContainsFunc(defaults, func(p hpa.Policy) bool { return !slices.Contains(policies, p) })
}
