package tuning

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/hedge"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/schemas"
)

// setting is a way to scale a component. A quantile of 0 means that there is no floor, and a
// stabilization of 0 that the autoscaler keeps its own.
type setting struct {
	quantile, target float64
	stabilization    time.Duration
	live             Price   // of live floors, 0 for none
	budget           float64 // 0 for that of the past
	offPeak          float64 // the margin of an off-peak minimum, 0 for none
}

func settingOf(o *schemas.Outcome) setting {
	return setting{quantile: o.Quantile, target: o.Target, stabilization: time.Duration(o.StabilizationSeconds) * time.Second, live: Price(o.LivePrice), offPeak: o.OffPeakMargin}
}

// Review replays some days of a component, once for each setting that is asked for. It makes
// each forecast once. It is not safe for concurrent use.
type Review struct {
	past     *Past
	start    time.Time
	days     int
	made     *made
	withLive map[setting][]int32 // live floors
	done     map[setting][]replay.Totals
	limited  map[setting][]limitation  // by day
	severe   map[setting][]int         // by day: see [severity]
	alone    []float64                 // the pods of each minute under the autoscaler alone
	walked   map[Price]*schemas.Choice // for the last day
}

// made has the forecasts of some days, and the floors at each level of them.
type made struct {
	forecasts []*schemas.Forecast
	floors    map[setting][]int32
	sights    []sight
	perPod    []float64 // cores, in each minute
	quiet     []float64 // see [Review.quietLoads]
}

// Review returns a review of the days from the beginning of a UTC day to the end of what is
// known.
func (p *Past) Review(from time.Time) *Review {
	start := from.Add(-Days * day)
	return newReview(p, start, &made{floors: map[setting][]int32{}})
}

func newReview(p *Past, start time.Time, m *made) *Review {
	return &Review{
		past: p, start: start, days: int(p.End.Sub(start) / day), made: m,
		withLive: map[setting][]int32{}, done: map[setting][]replay.Totals{}, limited: map[setting][]limitation{}, severe: map[setting][]int{}, walked: map[Price]*schemas.Choice{},
	}
}

// With returns a review of the same days with another minReplicas. The forecasts are the same.
func (r *Review) With(minReplicas int32) *Review {
	past := *r.past
	past.Workload.MinReplicas = minReplicas
	return newReview(&past, r.start, r.made)
}

// of returns what each day comes to with a setting.
func (r *Review) of(s setting) ([]replay.Totals, error) {
	if out, ok := r.done[s]; ok {
		return out, nil
	}
	out, severe := make([]replay.Totals, r.days), make([]int, r.days)
	minute := 0
	err := r.run(s, func(m *replay.Minute) {
		out[minute/minutesADay].Count(m)
		if m.Deficit > severity*float64(m.Ready) {
			severe[minute/minutesADay]++
		}
		minute++
	})
	if err != nil {
		return nil, err
	}
	r.done[s], r.severe[s] = out, severe
	return out, nil
}

// run replays the review with a setting, from the week before the first day on.
func (r *Review) run(s setting, each func(*replay.Minute)) error {
	return r.under(s, nil, each)
}

// under is [Review.run] with the floors that people have scheduled for each minute, which may be nil.
func (r *Review) under(s setting, scheduled []int32, each func(*replay.Minute)) error {
	w := r.past.Workload
	none := r.floorsAt(setting{})
	if scheduled == nil {
		scheduled = none
	}
	if s == r.past.own() {
		_, err := replay.Run(replay.Config{}, &w, r.start, scheduled, each)
		return err
	}
	live, err := r.liveFloors(s)
	if err != nil {
		return err
	}
	planned := r.floorsAt(s)
	if live == nil {
		live = none
	}
	spent, err := r.spendingOf(s)
	if err != nil {
		return err
	}
	r.limited[s] = spent.limited
	now, counted := 0, r.past.Ignored.Blank(r.alone, r.start, time.Minute)
	var liveErr error
	liveAt := func(minute int) int32 {
		if s.live == 0 || spent.priceShare == 1 {
			return live[minute]
		}
		cheaper, err := r.liveFloors(setting{live: s.live * Price(spent.priceShare)})
		if err != nil {
			liveErr = err
			return 0
		}
		spent.note(minute, lowerPrice)
		return cheaper[minute]
	}
	override := r.override(s)
	override.Minimum = r.minimums(s, scheduled)
	_, err = replay.RunFunc(replay.Config{}, &w, override, r.start, len(planned), func(minute int) (int32, int32) {
		now = minute
		if math.IsNaN(counted[now]) {
			return scheduled[now], 0
		}
		return max(scheduled[now], spent.limit(now, min(planned[now], w.MaxReplicas))), spent.limit(now, liveAt(now))
	}, func(m *replay.Minute) {
		spent.count(now, m, scheduled[now])
		each(m)
	})
	return cmp.Or(err, liveErr)
}

// limitedIn returns how the budget has held back the floors of a replayed setting in the days before an end.
func (r *Review) limitedIn(s setting, end time.Time) limitation {
	days, last := r.limited[s], int(end.Sub(r.start)/day)
	if days == nil {
		return notLimited
	}
	return slices.Max(days[last-Days : last])
}

// Minutes replays the review with the setting of an outcome and calls each for every minute,
// the week before the first day included. The outcome of a [Day] has the same minutes.
func (r *Review) Minutes(o *schemas.Outcome, each func(*replay.Minute)) error {
	return r.run(settingOf(o), each)
}

// Next returns the choice for the day after the review, nil if less than a week is known.
func (r *Review) Next(price Price) (*schemas.Choice, error) {
	if !r.past.covers(r.past.End) {
		return nil, nil
	}
	before := r.past.Before
	if last := r.walked[price]; last != nil {
		before = last
	}
	c, err := r.choose(r.past.End, price, before)
	return &c, err
}

// outcome adds up the days before an end.
func (r *Review) outcome(s setting, end time.Time) (schemas.Outcome, error) {
	days, err := r.of(s)
	if err != nil {
		return schemas.Outcome{}, err
	}
	last := int(end.Sub(r.start) / day)
	var sum replay.Totals
	for _, d := range days[last-Days : last] {
		sum.Add(d)
	}
	return schemas.Outcome{
		Quantile: s.quantile, LivePrice: float64(s.live), Target: s.target, StabilizationSeconds: int32(s.stabilization / time.Second), OffPeakMargin: s.offPeak,
		Short: sum.UnderProvisionedMinutes, Hot: sum.HotMinutes, Hours: sum.ReplicaHours(), Starts: sum.Starts,
	}, nil
}

// severity is the share by which the demand of a severe minute exceeds the capacity of the Ready pods.
const severity = .15

// severeIn returns the number of severe minutes of a replayed setting in the days before an end.
func (r *Review) severeIn(s setting, end time.Time) (sum int) {
	last := int(end.Sub(r.start) / day)
	for _, minutes := range r.severe[s][last-Days : last] {
		sum += minutes
	}
	return sum
}

// floorsAt returns the floor of each minute: the highest demand, at a level of the peaks, until
// the controller changes the floor again, and until a pod that starts then is Ready.
func (r *Review) floorsAt(s setting) []int32 {
	s = setting{quantile: s.quantile, live: min(s.live, 1)} // the price makes no difference
	if r.made.floors[s] == nil {
		r.made.floors[s] = r.multiples(s.quantile, 1, s.live > 0)
	}
	return r.made.floors[s]
}

// multiples is [Review.floorsAt] for a multiple of the demand. Beside live floors, it needs their sights.
func (r *Review) multiples(level, times float64, besideLive bool) []int32 {
	out := make([]int32, r.days*minutesADay)
	if level == 0 {
		return out
	}
	if r.made.forecasts == nil {
		r.made.forecasts = r.forecast()
	}
	forecasts := r.made.forecasts
	p := r.past
	newest := map[schemas.Resource]*schemas.Forecast{}
	perPod, idle := map[schemas.Resource]float64{}, map[schemas.Resource]float64{}
	for resource, s := range p.Series {
		if p.Workload.MinReplicas == 0 {
			idle[resource] = replicas.Idle(s)
		}
		perPod[resource] = p.perPod(resource, p.capacity(resource))
		if _, ok := network.Peaks(s); !ok {
			perPod[resource] = p.perPod(resource, cmp.Or(p.Workload.Utilization[resource], p.capacity(resource)))
		}
	}
	policy := schemas.Policy{MinReplicas: p.Workload.MinReplicas, MaxReplicas: p.Workload.MaxReplicas, MaxStep: p.MaxStep, Hold: p.Hold}
	every, covered, paced := replicas.MoveEvery, replicas.Covered(p.lead()), replicas.Paced(&policy)
	if paced {
		every, covered = schemas.DefaultStep, schemas.DefaultStep+p.lead()
	}
	need := func(at time.Time) (most int32) {
		for resource, f := range newest {
			if peak, _, _, ok := f.PeakWithin(level, at, at.Add(covered)); ok && perPod[resource] > 0 {
				if n := replicas.Ceil(times*peak, perPod[resource]); !replicas.Asleep(n, peak, idle[resource]) {
					most = max(most, n)
				}
			}
		}
		return most
	}
	limit := replay.ScaleUpLimit(p.Workload.Behavior)
	var ofLoad *schemas.Forecast // the newest one, whole
	sequence, next, floor := replicas.NewSequence(policy), 0, int32(0)
	for m := range out {
		if since := time.Duration(m) * time.Minute; (since-delay)%every == 0 {
			now := r.start.Add(since)
			for ; next < len(forecasts) && !forecasts[next].Origin.Add(delay).After(now); next++ {
				newest[forecasts[next].Resource] = forecasts[next]
				if forecasts[next].Resource == p.Workload.Load() {
					ofLoad = forecasts[next]
				}
			}
			if besideLive && ofLoad != nil && r.made.sights[m].allowed != nil {
				newest[ofLoad.Resource] = replicas.BesideLive(ofLoad, &r.made.sights[m].allowed.Rhythm)
			}
			floor = max(need(now), replicas.Ramp(limit, p.Workload.MaxReplicas, now.Add(every), need))
			if paced {
				floor = sequence.Next(now, floor)
			}
		}
		out[m] = floor
	}
	return out
}

// forecast returns the forecasts that would have been made, in the order of their origins: those
// of peaks or, where the peaks are hardly above the means, those of means.
func (r *Review) forecast() []*schemas.Forecast {
	p := r.past
	out, memory := []*schemas.Forecast{}, p.Workload.Memory
	for resource, s := range p.Series {
		if p.Workload.Requests[resource] == 0 || resource == schemas.Memory && memory != nil {
			continue
		}
		served, ok := network.Peaks(s)
		if !ok {
			means := *s
			means.Max = nil
			served = &means
		}
		period := schemas.StepsPerDay(s.Step)
		local, _, _ := p.Calendar.View(served, 0)
		course := hedge.NewCourse(local, period)
		// Floors use a forecast until the next one. Each band is tested as a whole.
		horizon := network.PeakHorizon
		if first := schemas.Bands(horizon)[0].Last; p.each()+replicas.Covered(p.lead()) < time.Duration(first)*s.Step && replay.ScaleUpLimit(p.Workload.Behavior) == nil {
			horizon = first
		}
		var record []schemas.BandRecord
		for at := r.start; at.Before(p.End); at = at.Add(p.each()) {
			steps := int(at.Sub(served.Start) / served.Step)
			if steps <= 0 {
				continue
			}
			measured := served.Slice(0, steps)
			past, ahead, restore := p.Calendar.View(&measured, horizon)
			if past.Len() > local.Len() { // in the hour that the clocks repeat
				continue
			}
			if record == nil || at.Sub(r.start)%(recordEvery*p.each()) == 0 {
				record = course.Record(past.Len(), horizon, p.Weights)
			}
			f, ok := forecast(course, past, period, ahead, record, p.Weights)
			if !ok {
				continue
			}
			if restore != nil {
				f = restore(f)
			}
			f.Resource, f.Peaks = resource, f.Values
			out = append(out, f)
			if memory != nil && resource == schemas.CPU && !p.Workload.MemoryBlocks() {
				if work := replicas.MemoryOfWork(memory, f, p.Workload.Requests[schemas.Memory]); work != nil {
					out = append(out, work)
				}
			}
		}
	}
	slices.SortStableFunc(out, func(a, b *schemas.Forecast) int { return a.Origin.Compare(b.Origin) })
	return out
}

// recordEvery is the number of forecasts after which the forecasters are compared again: a day of
// quarter hours.
const recordEvery = 96

// forecast returns the forecast of the mixture or, like the default profile, that of the next
// simpler forecaster that has one.
func forecast(course *hedge.Course, past *schemas.Series, period, horizon int, record []schemas.BandRecord, w *network.Weights) (*schemas.Forecast, bool) {
	if a, ok := course.Analyse(past.Len(), horizon); ok {
		byNetwork, _ := a.Network(w)
		if f, ok := a.Mix(byNetwork, record, nil); ok {
			return f, true
		}
	}
	return bank.SeasonalNaive(past, period, past.Len(), horizon, schemas.DefaultLevels())
}

// covers reports whether nearly all minutes of the days before an end are known or ignored. More
// than half of them must be known.
func (p *Past) covers(end time.Time) bool {
	start := end.Add(-Days * day)
	measured, ignored := p.Workload.Known(start, end), 0.
	if p.Ignored.Overlaps(start, end) {
		for _, v := range p.Ignored.Blank(make([]float64, Days*minutesADay), start, time.Minute) {
			if math.IsNaN(v) {
				ignored += 1. / (Days * minutesADay)
			}
		}
	}
	return measured > .5 && measured+ignored >= known
}
