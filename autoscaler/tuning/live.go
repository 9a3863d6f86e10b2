package tuning

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/internal/slo"
	"github.com/self-scaling/self-scaling/schemas"
)

// mayFollow reports whether a component with a policy and these requests may have live floors. They
// need a metric, or a HorizontalPodAutoscaler that scales on CPU usage, and a policy that does not
// slow floors down.
func mayFollow(p *schemas.Policy, requests schemas.Requests) bool {
	hpa := strings.HasPrefix(p.CPUUtilizationFrom, "HorizontalPodAutoscaler/") || p.CPUUtilizationFrom == "" && p.CreateHPA
	return (hpa || requests[schemas.Custom] > 0) && p.Mode != schemas.Off && !replicas.Paced(p) && p.LeadTime <= live.MaxLeadTime
}

// Prepare applies a choice to a candidate: see [Apply]. If the choice counts on live floors, it allows
// them. If there can be none, for example because the controller may be dead, the candidate gets the
// fallback of the choice and the user's own target. It keeps that target after a plateau or an
// incident, too, and gets no target that was withdrawn. A choice does not count if it was made for another load or capacity.
func Prepare(k *framework.Candidate, c *schemas.Choice) {
	if c != nil {
		k.Policy.CPUCeiling = c.Ceiling
	} else if k.Previous != nil {
		k.Policy.CPUCeiling = k.Previous.Policy.CPUCeiling
	}
	load, metric := schemas.CPU, ""
	if k.Requests[schemas.Custom] > 0 {
		load, metric = schemas.Custom, cmp.Or(k.Series[schemas.Custom], &schemas.Series{Resource: schemas.Custom}).Name()
	}
	serves := k.Requests[load] * k.Policy.CapacityFor(load, k.Requests[load]).Share
	if c == nil || c.Metric != metric || metric != "" && math.Abs(c.PerPod/serves-1) > margin {
		return
	}
	c = withinWatch(k, c)
	if k.Plateau != nil || metric == "" && c.Best.Target != c.Floor.Target && !reachable(k, c) {
		own := *c
		own.Best, c = c.Floor, &own
	}
	p := k.Policy
	if price := Price(Apply(&p, c).LivePrice); price > 0 {
		ignored := p.Ignored.Overlaps(k.Now, k.Now.Add(schemas.DefaultStep)) // the usage that they would follow
		if usage := k.Series[load]; k.Moves && !ignored && mayFollow(&p, k.Requests) && usage != nil && k.Now.Sub(usage.End()) < 2*schemas.DefaultStep {
			k.Live = live.Allow(usage, price.inPods(&c.Alone), serves, p.MaxReplicas)
		}
		if k.Live == nil {
			p = k.Policy
			Apply(&p, c.WithoutLive())
		} else if heldBack(k.Live) {
			p.TunedTarget, p.TunedWindow = 0, 0
		}
	}
	k.Policy = p
}

// heldBack reports whether floors stay below a peak of the last day, because it may have been an incident. If it
// was none and returns, a target or a window that counts on floors would do harm.
func heldBack(l *schemas.Live) bool { return l != nil && l.Rhythm.EarlierPeak > 0 }

// reachable reports whether the advised target still fits a candidate, whose own target and
// request may have changed since the choice.
func reachable(k *framework.Candidate, c *schemas.Choice) bool {
	p, config := &k.Policy, hpa.DefaultConfig()
	target := c.Best.Target
	if target <= p.CPUUtilization || target >= p.Capacity(schemas.CPU).Share {
		return false
	}
	seen := target*(1+config.UpTolerance(nil))*k.Requests[schemas.CPU] < c.Reached.Cores
	if k.SLO != nil && target <= min(slo.Step(k.SLO.Evidence, 0), cmp.Or(p.MaxTarget, schemas.DefaultMaxTarget)) {
		return seen || setsTarget(p)
	}
	return seen && target <= highestTarget(p.CPUUtilization, p.MaxTarget, p.StatesCapacity())
}

// careful is the factor on the price for live floors that are somewhat higher.
const careful = 1.5

// liveLadder returns the floors that are tried where there may be live floors, the cheapest first. A
// nowcast can be too careful or too bold for a component, so they differ in their price. The planned floor
// beside them covers only the usual load.
func liveLadder(price Price) []setting {
	out := []setting{{}}
	for _, live := range []Price{min(.75*price, 55), careful * price, 2 * careful * price} {
		out = append(out, setting{quantile: .5, live: live})
	}
	return out
}

// follows reports whether the component may have live floors.
func (p *Past) follows() bool {
	w := &p.Workload
	return p.Live && p.Series[w.Load()] != nil && (w.Target() > 0 || w.Load() == schemas.Custom) && p.lead() <= live.MaxLeadTime
}

// inPods returns a price in minutes of one pod. Alone is the week under the autoscaler alone.
func (p Price) inPods(alone *schemas.Outcome) float64 {
	return math.Round(float64(p) * alone.Hours / (Days * 24))
}

// sight is what the controller knows in a minute. Allowed is nil if too little is known. Each replay
// sets its price.
type sight struct {
	allowed *schemas.Live
	nowcast live.Nowcast
}

// seen returns the time of the newest reading in a minute. The controller knows the usage of the minute
// before, but later than the autoscaler: see replay.LiveDelay.
func (r *Review) seen(minute int) time.Time {
	return r.start.Add(time.Duration(minute)*time.Minute - delay)
}

// readings returns the load that live floors follow.
func (p *Past) readings() replay.Trace {
	if p.Followed != nil {
		return *p.Followed
	}
	if p.Measured != nil && p.Workload.Load() == schemas.CPU {
		return *p.Measured
	}
	return p.Workload.Demand[p.Workload.Load()]
}

// look returns the sight of each minute. Each night, the weights learn from the minutes before it, as in
// the pipeline train.
func (r *Review) look() ([]sight, error) {
	p, w := r.past, &r.past.Workload
	series, trace, ahead := p.Series[w.Load()], p.readings(), minute.Ahead(p.lead())
	work := w.Demand[w.Load()]
	if p.Learned != nil {
		work = *p.Learned
	}
	history := minute.NewHistory(trace.Start, trace.Values, ahead)
	learned := history // which then computes its patterns once
	if p.Learned != nil || p.Followed != nil || p.Measured != nil {
		learned = minute.NewHistory(work.Start, work.Values, ahead)
	}
	learner := minute.NewLearner(learned, minute.Backpropagation())
	var model minute.Model
	var forecaster live.Forecaster
	var allowed *schemas.Live
	out := make([]sight, r.days*minutesADay)
	renew := min(p.each(), minute.Renewal)
	for m := range out {
		seen := r.seen(m)
		if seen.Sub(r.start)%day == 0 {
			var err error
			if model, err = learner.Night(model, seen); err != nil {
				return nil, err
			}
			forecaster.Use(model.Weights)
		}
		if since := seen.Sub(series.Start); since%renew == 0 {
			past := series.Slice(0, int(since/series.Step))
			allowed = live.Allow(&past, 0, p.perPod(w.Load(), p.capacity(w.Load())), w.MaxReplicas)
			if allowed != nil {
				allowed.Rhythm.Pattern = history.Pattern(past.End())
			}
		}
		if n := int(seen.Sub(trace.Start)/time.Minute) + 1; allowed != nil && 0 < n && n <= len(trace.Values) {
			out[m] = sight{allowed, forecaster.Look(&allowed.Rhythm, p.lead(), trace.Values[:n], seen)}
		}
	}
	return out, nil
}

// sights returns the sight of each minute.
func (r *Review) sights() ([]sight, error) {
	var err error
	if r.made.sights == nil {
		r.made.sights, err = r.look()
	}
	return r.made.sights, err
}

// liveFloors returns the live floor of each minute, or nil if the setting has none.
func (r *Review) liveFloors(s setting) ([]int32, error) {
	if s.live == 0 {
		return nil, nil
	}
	s = setting{live: s.live}
	if out := r.withLive[s]; out != nil {
		return out, nil
	}
	sights, err := r.sights()
	if err != nil {
		return nil, err
	}
	out := make([]int32, r.days*minutesADay)
	var follower live.Follower
	for d := range r.days {
		// The first week has no week before it, and is only there to choose from.
		alone, err := r.outcome(r.past.own(), r.start.Add(time.Duration(max(Days, d))*day))
		if err != nil {
			return nil, err
		}
		price := s.live.inPods(&alone)
		for m := d * minutesADay; m < (d+1)*minutesADay; m++ {
			if x := &sights[m]; x.allowed != nil {
				x.allowed.Price = price
				out[m] = follower.Next(x.allowed, &x.nowcast, r.seen(m)).Replicas
			}
		}
	}
	r.withLive[s] = out
	return out, nil
}
