package runtime

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/internal/offpeak"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// lateRun is the time by which the next run may be late before the user's minReplicas returns.
const lateRun = 10 * time.Minute

// planOffPeak gives a decision its off-peak minimum, or says why it has none.
func (f *Framework) planOffPeak(r *Result) {
	c, d, interval := r.Candidate, r.Decision, time.Duration(f.profile.Interval)
	p, target := &d.Policy, cmp.Or(c.Target, &framework.Target{})
	d.Drainable = target.Drainable
	if p.OffPeakMinReplicas == 0 || p.OffPeakMinReplicas >= p.MinReplicas {
		return
	}
	ahead := offpeak.Ahead(interval, p.LeadTime)
	if doubt := cmp.Or(untuned(c), c.Doubt, unready(c, target), unusual(r, ahead)); doubt != "" {
		d.OffPeak = notLowered(d, doubt)
		return
	}
	load := schemas.CPU
	if p.Choice.Metric != "" {
		load = schemas.Custom
	}
	series := c.Series[load]
	if series == nil || c.Now.Sub(series.End()) >= 2*series.Step {
		d.OffPeak = notLowered(d, "the newest usage is missing")
		return
	}
	ahead += c.Now.Sub(series.End())
	usage, doubt := offpeak.Load(series, ahead)
	if doubt != "" {
		d.OffPeak = notLowered(d, doubt)
		return
	}
	for _, view := range f.views {
		if calendar, ok := view.(offpeak.Calendar); ok {
			usage = max(usage, offpeak.LoadByCalendar(series, ahead, calendar, c.Component.Service))
		}
	}
	o := &schemas.OffPeak{Usage: usage, Margin: marginOf(&c.Policy), PerPod: c.Requests[load] * p.CapacityFor(load, c.Requests[load]).Share, Metric: p.Choice.Metric}
	n, why := quietMinimum(d, o, load)
	if n >= p.MinReplicas {
		o.Message = notLowered(d, why).Message
	} else {
		o.MinReplicas = n
		o.Until = c.Now.Add(interval + lateRun)
		o.Message = fmt.Sprintf("the off-peak minimum is %d instead of your own minReplicas of %d, because %s", n, p.MinReplicas, why)
	}
	d.OffPeak = o
}

func notLowered(d *schemas.Decision, why string) *schemas.OffPeak {
	return &schemas.OffPeak{Message: fmt.Sprintf("your own minReplicas of %d is not lowered, because %s", d.Policy.MinReplicas, why)}
}

// quietMinimum returns the minimum for the terms of a decision, and what sets it.
func quietMinimum(d *schemas.Decision, o *schemas.OffPeak, load schemas.Resource) (int32, string) {
	p := &d.Policy
	n := offpeak.Replicas(o.Usage, o.Margin, o.PerPod, 1)
	why := fmt.Sprintf("the %s has reached %s in the last hour or at this time on the last days, and %g times that needs %s",
		replicas.Name(&schemas.Demand{Resource: load, Metric: o.Metric}), replicas.Quantity(load, o.Usage), o.Margin, replicas.Count(n, "replica"))
	for _, limit := range []struct {
		replicas int32
		why      string
	}{
		{p.OffPeakMinReplicas, "offPeakMinReplicas is %d"},
		{d.Drainable, "a PodDisruptionBudget lets a node be drained only with %d pods"},
		{p.Choice.OffPeakMin, "the last nightly tuning has tried no fewer than %d"},
	} {
		if limit.replicas > n {
			n, why = limit.replicas, fmt.Sprintf(limit.why, limit.replicas)
		}
	}
	return n, why
}

// marginOf returns the off-peak margin that the nightly tuning has chosen with the other settings of a policy.
func marginOf(p *schemas.Policy) float64 {
	if p.TunedTarget > 0 || p.TunedWindow > 0 {
		return p.Choice.Best.OffPeakMargin
	}
	return p.Choice.Floor.OffPeakMargin
}

// untuned says why no nightly tuning vouches for an off-peak minimum, or returns "".
func untuned(c *framework.Candidate) string {
	switch choice := c.Policy.Choice; {
	case c.Target != nil && c.Target.NoAutoscaler:
		return "it has no autoscaler of your own: an HPA of createHPA is deleted by an uninstall, which would leave the workload with the pods of the night"
	case c.Policy.QuantileFrom == schemas.FromPolicy:
		return "that needs the nightly tuning, which the setting quantile turns off"
	case choice == nil:
		return "that needs the nightly tuning, which has no result for this workload; its first one takes a week of usage"
	case choice.OffPeakMin == 0:
		return "the nightly tuning has not tried a lower one yet"
	case choice.Worse != "":
		return "the workload was worse off than with its autoscaler alone: " + choice.Worse
	case !c.Moves:
		return "no controller is known to watch the usage"
	case marginOf(&c.Policy) == 0:
		return "in a simulation of the last days, a lower one added bad minutes or saved hardly anything"
	}
	return ""
}

// unready says why the workload or its cluster is not fit for fewer pods, or returns "".
func unready(c *framework.Candidate, t *framework.Target) string {
	switch {
	case t.DrainableUnknown != "":
		return "its PodDisruptionBudgets are not known: " + t.DrainableUnknown
	case t.RollingOut:
		return "a rollout is under way"
	case t.CapacityLeft != nil && t.CurrentReplicas+max(0, *t.CapacityLeft) < c.Policy.MinReplicas:
		return "there may be no room for its pods to return: " + t.CapacityReason
	case c.Plateau != nil:
		return "its pods may be unable to use as much CPU as is assumed"
	}
	return ""
}

// unusual says why the time around a decision is unlike the last days, or returns "".
func unusual(r *Result, ahead time.Duration) string {
	c := r.Candidate
	from, to := c.Now.Add(-offpeak.Recent), c.Now.Add(ahead)
	if i := slices.IndexFunc(c.Policy.Events, func(e schemas.EventPeriod) bool { return e.Released.After(from) }); i >= 0 {
		return "of the ScalingEvent " + c.Policy.Events[i].Event
	}
	if o, ok := c.Policy.Announced.Next(c.Now); ok && o.Start.Before(to) {
		return fmt.Sprintf("of the scheduled floor %q", o.Name)
	}
	switch {
	case framework.ReadEvent(r.state):
		return "of an event in a calendar"
	case c.Policy.Ignored.Overlaps(from, to):
		return "of an ignored period"
	}
	return ""
}

// confirmOffPeak removes the off-peak minimum from a finished decision that is not as the nightly tuning expects.
func confirmOffPeak(d *schemas.Decision) {
	if !d.OffPeak.Lowers(d.Time) {
		return
	}
	switch d.Reason {
	case schemas.FloorRaised, schemas.FloorLowered, schemas.FloorKept, schemas.NeverNeeded, schemas.OverBudget, schemas.NothingToGain:
	default:
		d.OffPeak = notLowered(d, "the decision has the reason "+string(d.Reason))
	}
}
