// Package tuning chooses how a component is scaled: the quantile of the forecast that its
// floor covers, the price of its live floors, and the target utilization of its autoscaler.
//
// [Past.Choose] replays the last week with each of a few settings. The best one has the
// lowest cost: the replicas, their starts, and a [Price] for each minute with too few pods. A setting
// under which the component is short for longer than with the autoscaler alone is never
// chosen.
package tuning

import (
	"cmp"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/schemas"
)

// Price is the price of a minute with too few pods. Its unit is a minute of all the pods
// that the component has on average.
type Price float64

// The prices that have a name.
const (
	Economy  Price = 10
	Balanced Price = 30
	Strict   Price = 100
)

// Days is the number of days that are replayed.
const Days = 7

// Cost returns what the replayed days cost in replica-hours, with the price of the minutes with
// too few pods. Alone is the outcome of the autoscaler alone.
func (p Price) Cost(o, alone *schemas.Outcome) float64 {
	return p.of(o.Hours, o.Starts, o.Short, alone.Hours/(Days*minutesADay))
}

// CostOf is [Price.Cost] for the totals of any number of days.
func (p Price) CostOf(t, alone *replay.Totals) float64 {
	return p.of(t.ReplicaHours(), t.Starts, t.UnderProvisionedMinutes, alone.ReplicaHours()/float64(alone.Minutes))
}

// of returns the cost of replica-hours, pod starts and short minutes. A minute is the replica-hours of the
// autoscaler alone in one minute.
func (p Price) of(hours float64, starts, short int, minute float64) float64 {
	return hours + startPrice.Hours()*float64(starts) + float64(p)*minute*float64(short)
}

const (
	day         = 24 * time.Hour
	minutesADay = 24 * 60
	// margin is the share of the cost by which another target must be better than the present one.
	margin = .01
	// floorMargin is the same for a floor beside the user's own settings. It is smaller, because a
	// floor that turns out to be needless costs little and causes no bad minute.
	floorMargin = .003
	// few is the number of minutes in a week that a setting may be short for longer than the
	// autoscaler alone.
	few = 4
	// calm is the number of minutes in a week for which a component may be short without a need
	// for more pods.
	calm = 5
	// hot is the number of minutes in a week in which pods may use more than 90 % of their
	// capacity: 2 %.
	hot = Days * minutesADay / 50
	// startPrice is what the start of a pod costs besides its time, as time of that pod: it pulls
	// an image, fills caches and opens connections.
	startPrice = 2 * time.Minute
	// known is the least share of the minutes whose demand must be known.
	known = .9
	// delay is the time between the end of the data of a forecast and the floor.
	delay = time.Minute
	// hourly is the time between two forecasts for a choice. With one every quarter of an
	// hour, as in production, the choice is hardly better.
	hourly = time.Hour
)

// quantiles are the levels that are tried. Between them, the outcome hardly differs.
var quantiles = []float64{.75, .9, .95, .99}

// stabilizations are the windows of the way down that are tried. 0 is the autoscaler's own.
var stabilizations = []time.Duration{0, time.Minute, 15 * time.Minute, 30 * time.Minute}

// Past is what is known of a component.
type Past struct {
	// Workload is the component with the autoscaler that the user has configured, and with
	// the demand by the minute.
	Workload replay.Workload
	// Series has the usage from which forecasts are made, for a few weeks. Without it, there
	// are no floors, and only the settings of the autoscaler are chosen.
	Series map[schemas.Resource]*schemas.Series
	// Measured is the CPU usage by the minute if Series has the idle CPU of the pods, which the
	// demand of the workload lacks.
	Measured *replay.Trace
	// Followed and Learned have the load by the minute for a longer time than the workload, and are optional.
	// Live floors follow the first. They learn from the second, which lacks the idle CPU of the pods.
	Followed, Learned *replay.Trace
	// End is the end of the last day that is replayed.
	End time.Time
	// ForecastEvery is the time between two forecasts. 0 means as few as a choice needs.
	ForecastEvery time.Duration
	// PeakUtilization is the share of a request that may be in use at a peak, for a workload
	// without a capacity.
	PeakUtilization float64
	// MaxTarget is the highest target of the autoscaler that may be advised: 80 % where it is 0.
	MaxTarget float64
	// OffPeakMin is the lowest number to which minReplicas may be lowered in quiet hours. With 0, it is not lowered.
	OffPeakMin int32
	// Evidence is what its SLO has shown, or nil. The capacity of the workload should follow from it.
	Evidence *schemas.Evidence
	// Trial is the highest target that may be tried although pods were not seen far above it, or 0. That takes an
	// installation that sets it, and withdraws it if the SLO is missed.
	Trial float64
	// Live means that the controller may compute live floors for the component, see package live.
	Live bool
	// LeadTime is the time by which floors are early. 0 means the time that pods need to start.
	LeadTime time.Duration
	// MaxStep and Hold are those of the policy. With either, floors change only with a decision.
	MaxStep int32
	Hold    time.Duration
	// Budget is that of the policy: see [schemas.Policy].
	Budget float64
	// Ignored are the periods whose usage is left out on purpose. Their floors count for nothing.
	Ignored schemas.IgnoredPeriods
	// KeepsWindow means that self-scaling cannot set the stabilization window and give it back. One
	// that is safe only under floors is then never chosen.
	KeepsWindow bool
	// Calendar has the time zone and the events that forecasts take into account.
	Calendar calendar.Calendar
	// Before is the choice of the day before, or nil.
	Before *schemas.Choice
	// Weights are those of the network that forecasts.
	Weights *network.Weights

	// suggestsFor is the policy, if it has no off-peak minimum and OffPeakMin is only tried.
	suggestsFor *schemas.Policy
}

// Choose returns the best way to scale the component. It reports false if less than a week is
// known.
func (p *Past) Choose(price Price) (schemas.Choice, bool, error) {
	if !p.covers(p.End) {
		return schemas.Choice{}, false, nil
	}
	c, err := p.Review(p.End).choose(p.End, price, p.Before)
	return c, err == nil, err
}

// Day is a day that was replayed with what the days before it had shown.
type Day struct {
	Start time.Time
	// Choice is what the week before the day shows. It is nil if less than a week is known.
	Choice *schemas.Choice
	// Alone is the day with the autoscaler alone, Floor with the chosen floor as well, and Best
	// with the floor and the target of the autoscaler that the choice advises. Without a
	// choice, the last two have a floor at the usual quantile.
	Alone, Floor, Best replay.Totals
}

// Walk replays each day of the review. The choice for a day is made from the days before it.
func (r *Review) Walk(price Price) ([]Day, error) {
	p := r.past
	before := p.Before
	var out []Day
	for at := r.start.Add(Days * day); at.Before(p.End); at = at.Add(day) {
		own := p.Workload.Target()
		d, floor := Day{Start: at}, setting{quantile: schemas.DefaultPolicy().Quantile, target: own}
		best := floor
		if p.covers(at) {
			c, err := r.choose(at, price, before)
			if err != nil {
				return nil, err
			}
			before = &c
			d.Choice, floor, best = &c, settingOf(&c.Floor), settingOf(&c.Best)
		}
		for _, x := range []struct {
			setting setting
			to      *replay.Totals
		}{{setting{target: own}, &d.Alone}, {floor, &d.Floor}, {best, &d.Best}} {
			days, err := r.of(x.setting)
			if err != nil {
				return nil, err
			}
			*x.to = days[int(at.Sub(r.start)/day)]
		}
		out = append(out, d)
	}
	r.walked[price] = before
	return out, nil
}

// choose returns the best way to scale the component from an instant on, as the week before
// shows. Before is the choice of the day before, or nil.
func (r *Review) choose(end time.Time, price Price, before *schemas.Choice) (schemas.Choice, error) {
	c, err := r.chooseAbove(end, price, before)
	if err != nil {
		return c, err
	}
	s := search{review: r, end: end, alone: c.Alone, price: price}
	err = s.lower(&c)
	return c, err
}

// chooseAbove is [Review.choose] without an off-peak minimum.
func (r *Review) chooseAbove(end time.Time, price Price, before *schemas.Choice) (schemas.Choice, error) {
	own := r.past.own()
	alone, err := r.outcome(own, end)
	if err != nil {
		return schemas.Choice{}, err
	}
	s := search{review: r, end: end, alone: alone, price: price}
	c := schemas.Choice{Days: Days, Alone: alone, IdleCPU: r.past.Workload.IdleCPU}
	if load := r.past.load(); load == schemas.Custom {
		c.Metric, c.PerPod = cmp.Or(r.past.Series[load], &schemas.Series{Resource: load}).Name(), r.past.Workload.Serves(load)
	}
	if c.Floor, c.Fallback, err = s.floor(); err != nil {
		return c, err
	}
	if s.limited {
		if c.Larger, err = s.larger(&c.Floor); err != nil {
			return c, err
		}
	}
	if c.Reached, err = r.reached(end, before); err != nil {
		return c, err
	}
	windows := stabilizations
	if s.limited {
		windows = thriftyStabilizations
	}
	others := r.past.others(own, c.Reached.Cores, r.weeksUntil(end), windows)
	if c.Best, err = s.affordable(c.Floor, others); err != nil {
		return c, err
	}
	if c.Condition = Condition(&r.past.Workload, c.Best.Target); before == nil {
		return c, nil
	}
	// The autoscaler keeps what it has been given, unless something else is clearly better.
	kept := settingOf(&before.Best)
	kept.quantile, kept.live, kept.offPeak = 0, 0, 0
	if slices.Contains(others, kept) {
		last, err := s.affordable(alone, []setting{kept})
		if err != nil {
			return c, err
		}
		if s.cost(&last) < s.cost(&c.Floor) && s.cost(&c.Best) > s.cost(&last)*(1-margin) {
			c.Best, c.Condition = last, Condition(&r.past.Workload, last.Target)
		}
	}
	return c, nil
}

// others returns the settings of the autoscaler that may be advised besides the user's own, if
// pods have reached so many cores. Each has one of some windows. Weeks is that of [Past.targets].
func (p *Past) others(own setting, reached float64, weeks int, windows []time.Duration) []setting {
	if own.target == 0 {
		return nil // a target would be a new metric for the autoscaler
	}
	if p.Workload.MemoryBlocks() {
		return nil // the pods that are there would stay
	}
	if p.guessed() && reached < p.capacity(p.load())*p.Workload.Requests[p.load()] {
		return nil // pods that cannot reach it would show no bad minute
	}
	var out []setting
	// The highest target is mostly the cheapest one. After it, the search gives up on others early.
	for _, target := range append(p.targets(own.target, reached, weeks), own.target) {
		for _, window := range windows {
			if p.KeepsWindow && schemas.NeedsFloors(int32(window/time.Second)) {
				continue
			}
			if s := (setting{target: target, stabilization: window}); s != own && !slices.Contains(out, s) {
				out = append(out, s)
			}
		}
	}
	return out
}

// own returns the setting of the autoscaler alone.
func (p *Past) own() setting { return setting{target: p.Workload.Target()} }

// ladder returns the floors that are tried without live floors, the cheapest first.
func (p *Past) ladder() []setting {
	out := []setting{{}}
	if len(p.Series) > 0 {
		for _, q := range quantiles {
			out = append(out, setting{quantile: q})
		}
	}
	return out
}

// search looks for the setting with the lowest cost.
type search struct {
	review *Review
	end    time.Time
	alone  schemas.Outcome
	price  Price
	ladder []setting // the floors that are tried
	budget float64   // 0 for that of the past
	// limited says that the budget has held back a floor that was tried.
	limited bool
}

// floor returns the best floor with the user's own autoscaler. If there may be live floors, it also returns
// the best one without them. It leaves the ladder for other settings of the autoscaler.
func (s *search) floor() (best schemas.Outcome, fallback *schemas.Outcome, err error) {
	past := s.review.past
	own := []setting{past.own()}
	s.ladder = past.ladder()
	if best, err = s.best(s.alone, own); err != nil {
		return best, nil, err
	}
	if past.follows() {
		planned := best
		fallback, s.ladder = &planned, liveLadder(s.price)
		if best, err = s.best(s.alone, own); err != nil {
			return best, nil, err
		}
		// A rise at the same minute of each day needs no live floors.
		if s.cost(fallback) < s.cost(&best)*(1-margin) {
			best = planned
		}
	}
	best, err = s.thrifty(best, own)
	return best, fallback, err
}

func (s *search) cost(o *schemas.Outcome) float64 { return s.price.Cost(o, &s.alone) }

// allows reports whether people would accept a setting.
func (s *search) allows(o *schemas.Outcome) bool {
	switch {
	case o.Short > s.alone.Short+few:
		return false
	case o.Short > s.alone.Short && s.review.past.sparesEachMinute(o.Target, s.alone.Target):
		return false
	case s.alone.Short <= calm && o.Hours > s.alone.Hours:
		return false // there is nothing to gain for more money
	case s.review.past.guessed() && o.Hot > s.alone.Hot+few:
		return false // the true capacity may be a tenth lower
	}
	return o.Hot <= max(s.alone.Hot, hot)
}

// deepens reports whether a replayed setting may trade slight shortages for severe ones, although the capacity
// is a guess. If pods serve more than that guess, only the severe ones are real. Where usage was capped, it
// is unknown how severe they are under a raised target.
func (s *search) deepens(x setting) bool {
	r, w := s.review, &s.review.past.Workload
	if !r.past.guessed() {
		return false
	}
	if x.target > w.Target() && w.CappedMinutes(s.end.Add(-Days*day), s.end) > few {
		return true
	}
	return r.severeIn(x, s.end) > r.severeIn(r.past.own(), s.end)+few
}

// best returns the best floor with one of the settings, or least if none is clearly better.
func (s *search) best(least schemas.Outcome, among []setting) (schemas.Outcome, error) {
	limit := s.cost(&least) * (1 - margin)
	if slices.Equal(among, []setting{s.review.past.own()}) {
		limit = s.cost(&least) * (1 - floorMargin)
	}
	try := func(x setting) (schemas.Outcome, error) {
		if x != s.review.past.own() {
			x.budget = s.budget
		}
		o, err := s.review.outcome(x, s.end)
		limited := s.review.limitedIn(x, s.end)
		s.limited = s.limited || limited != notLimited
		// Another target or window is given back as soon as floors are cut.
		tuned := x.target != s.alone.Target || x.stabilization != 0
		if c := s.cost(&o); err == nil && c < limit && s.allows(&o) && !(tuned && (limited == cut || s.deepens(x))) {
			least, limit = o, c
		}
		return o, err
	}
	for _, setting := range among {
		// A live floor keeps pods after a burst by itself. A long window is then only worth a try
		// while no shorter one has made a higher target safe.
		if least.LivePrice > 0 && setting.stabilization > time.Minute && least.Target >= setting.target {
			continue
		}
		for _, floor := range s.ladder {
			if floor.quantile == 0 && setting.stabilization == time.Minute {
				continue // nothing would keep pods between two bursts, if a quiet component gets some
			}
			setting.quantile, setting.live = floor.quantile, floor.live
			o, err := try(setting)
			if err != nil {
				return o, err
			}
			// A higher floor costs more.
			if o.Short == 0 || o.Hours >= limit || s.alone.Short <= calm && o.Hours > s.alone.Hours {
				break
			}
			// The highest live floors are only for a component that the others leave worse off.
			if floor.live > s.price && s.allows(&o) {
				break
			}
		}
	}
	if least.LivePrice == 0 {
		return least, nil
	}
	// The forecast of quarter hours may know what a nowcast does not, such as the days of the week.
	planned := settingOf(&least)
	planned.quantile = .9
	_, err := try(planned)
	return least, err
}

// each returns the time between two forecasts.
func (p *Past) each() time.Duration {
	if p.follows() {
		return cmp.Or(p.ForecastEvery, 3*hourly) // live floors know what has happened since
	}
	return cmp.Or(p.ForecastEvery, hourly)
}

// lead returns the time by which floors are early.
func (p *Past) lead() time.Duration { return cmp.Or(p.LeadTime, p.Workload.StartUp) }

// capacity returns the share of its request that a pod serves.
func (p *Past) capacity(r schemas.Resource) float64 {
	return cmp.Or(p.Workload.Capacity[r].Share, p.PeakUtilization, 1)
}

// perPod returns how much of a series one pod takes within a share of its request.
func (p *Past) perPod(r schemas.Resource, share float64) float64 {
	if r == schemas.CPU && p.Measured != nil {
		return share * p.Workload.Requests[r]
	}
	return p.Workload.Within(r, share)
}

// guessed reports whether the capacity only follows from the user's target.
func (p *Past) guessed() bool { return p.Workload.Capacity[p.load()].From == schemas.FromTarget }

func (p *Past) load() schemas.Resource { return p.Workload.Load() }
