package savings

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// Way is a way to scale a workload that is tried. It is the same on all days. A field that is 0
// leaves the workload's own setting.
type Way struct {
	MinReplicas, MaxReplicas int32
	// Target is the target CPU utilization, and Stabilization that of the scale-down.
	Target        float64
	Stabilization time.Duration
	LeadTime      time.Duration
	// Floors says where floors come from. Quantile is that of the forecasts.
	Floors   Floors
	Quantile float64
	// Price is that of a bad minute, if the quantile is chosen each day.
	Price tuning.Price
	// Policy, unless it is nil, adds to the floors of forecasts: what it announces, the capacity that
	// it states, its tuning, and whether there are live floors.
	Policy *schemas.Policy
}

// Floors is a source of floors.
type Floors int

// The sources of floors.
const (
	NoFloors Floors = iota
	// Forecast are the floors of self-scaling. Without a quantile, each day has the one that the
	// week before it shows.
	Forecast
	// Cron are those of a timetable with a number for each hour, which four fifths of the last
	// week's minutes in that hour need. It is as much earlier as a pod needs to be Ready.
	Cron
	// Yesterday are what the workload needed a day before, until a new pod would be Ready.
	Yesterday
	// Perfect are what the workload will need until a new pod is Ready. No forecast does better.
	Perfect
	// LastWeek are what the workload needed at most in the coming half hour, a week before. That is the rule of
	// the predictive KEDA trigger in the Helm chart of Grafana Mimir.
	LastWeek
	// HalfOfHour are half of the most pods that the workload needed in this hour of the week, from 3 to 10. The
	// number of earlier weeks decays by 5 % a week. That is the rule for minReplicas of Mercari's Tortoise.
	HalfOfHour
)

// Try returns what the days between two UTC midnights come to with each of some ways. Days whose
// usage is not known do not count.
func Try(w *Workload, from, to time.Time, ways []Way) ([]replay.Totals, error) {
	out := make([]replay.Totals, len(ways))
	counted := map[time.Time]bool{}
	for at := from; at.Before(to); at = at.Add(day) {
		counted[at] = covered(&w.Workload, at)
	}
	reviews := map[Way]*tuning.Review{} // by what forecasts and floors depend on
	var last *tuning.Review
	for i := range ways {
		way := &ways[i]
		changed := way.apply(w)
		count := func(m *replay.Minute) {
			if counted[m.Start.Truncate(day)] {
				out[i].Count(m)
			}
		}
		var err error
		switch way.Floors {
		case Forecast:
			key := Way{MinReplicas: changed.MinReplicas, MaxReplicas: changed.MaxReplicas, Stabilization: way.Stabilization, LeadTime: changed.StartUp, Policy: way.Policy}
			if way.Quantile == 0 {
				key.Target = way.Target // the choice depends on it
			}
			review := reviews[key]
			if review == nil {
				past := way.past(changed, to)
				review = past.Review(from)
				if last != nil {
					review = last.For(past)
				}
				reviews[key] = review
			}
			last = review
			out[i], err = way.walk(changed, review, counted)
		default:
			start := from.Add(-tuning.Days * day) // as a review does: an autoscaler may keep the pods of an earlier peak
			_, err = replay.Run(replay.Config{}, &changed.Workload, start, way.floors(changed, start, to), count)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// past returns what is known of a workload, under the policy of the way.
func (way *Way) past(w *Workload, to time.Time) *tuning.Past {
	past := pastOf(w, to)
	if p := way.Policy; p != nil {
		past.MaxTarget, past.Live = p.MaxTarget, past.Live && !replicas.Paced(p)
		past.Budget = cmp.Or(p.Budget, past.Budget)
		if p.OffPeakMinReplicas > 0 {
			past.OffPeakMin = max(p.OffPeakMinReplicas, w.FewestReplicas)
		}
	}
	return past
}

// walk adds up the days that count, each with its own choice or with the quantile of the way.
func (way *Way) walk(w *Workload, review *tuning.Review, counted map[time.Time]bool) (sum replay.Totals, err error) {
	policy := cmp.Or(way.Policy, &schemas.Policy{})
	add := func(o *schemas.Outcome, only time.Time) error {
		return review.Announced(o, policy.Announced, func(m *replay.Minute) {
			if at := m.Start.Truncate(day); counted[at] && (only.IsZero() || at.Equal(only)) {
				sum.Count(m)
			}
		})
	}
	if way.Quantile > 0 {
		err = add(&schemas.Outcome{Quantile: way.Quantile, Target: w.Target()}, time.Time{})
		return sum, err
	}
	days, err := review.Walk(way.Price)
	for i := 0; i < len(days) && err == nil; i++ {
		d := &days[i]
		chosen, best := settings(w, d)
		totals := d.Floor
		if policy.Tuning == schemas.TuningApply && w.Borrows() {
			chosen, totals = best, d.Best
		}
		if len(policy.Announced) > 0 {
			err = add(chosen, d.Start)
		} else if counted[d.Start] {
			sum.Add(totals)
		}
	}
	return sum, err
}

// apply returns the workload with the settings of a way.
func (way *Way) apply(w *Workload) *Workload {
	out := *w
	if way.MinReplicas > 0 {
		out.MinReplicas = way.MinReplicas
		out.MaxReplicas = max(out.MaxReplicas, out.MinReplicas)
	}
	if way.MaxReplicas > 0 {
		out.MaxReplicas = way.MaxReplicas
		out.MinReplicas = min(out.MinReplicas, out.MaxReplicas)
	}
	if way.Policy != nil && way.Policy.StatesCapacity() {
		p := *way.Policy
		p.LimitCPU(w.CPULimit, w.Requests[schemas.CPU])
		out.Capacity = map[schemas.Resource]schemas.Capacity{schemas.Custom: w.Capacity[schemas.Custom], schemas.CPU: p.Capacity(schemas.CPU), schemas.Memory: p.Capacity(schemas.Memory)}
	}
	if way.LeadTime > 0 {
		out.StartUp = way.LeadTime
	}
	if way.Target > 0 && (w.Target() > 0 || w.Load() == schemas.CPU) {
		out.SetTarget(way.Target)
	}
	if way.Stabilization > 0 {
		behavior := hpa.DefaultBehavior(hpa.DefaultConfig())
		if w.Behavior != nil {
			*behavior = *w.Behavior
		}
		behavior.ScaleDown.Stabilization = way.Stabilization
		out.Behavior = behavior
	}
	return &out
}

const week = 7 * day

// mostWanted returns the most pods that the autoscaler wants in some minutes, or 0 if none of them is known.
func mostWanted(w *replay.Workload, from time.Time, minutes int) (most int32) {
	for m := range minutes {
		if n, ok := wanted(w, from.Add(time.Duration(m)*time.Minute)); ok {
			most = max(most, n)
		}
	}
	return most
}

// floors returns the floor of each minute from a start on, without forecasts.
func (way *Way) floors(w *Workload, start, end time.Time) []int32 {
	out := make([]int32, int(end.Sub(start)/time.Minute))
	ahead := int(math.Ceil(w.StartUp.Minutes())) + 1 // minutes until a new pod is Ready
	switch way.Floors {
	case Cron:
		for i := 0; i < len(out); i += 60 {
			var needs []int32
			for d := 1; d <= tuning.Days; d++ {
				for m := range 60 {
					if n, ok := wanted(&w.Workload, start.Add(time.Duration(i+m)*time.Minute-time.Duration(d)*day)); ok {
						needs = append(needs, n)
					}
				}
			}
			if len(needs) == 0 {
				continue
			}
			slices.Sort(needs)
			for m := max(0, i-ahead); m < min(i+60, len(out)); m++ {
				out[m] = max(out[m], needs[int(.8*float64(len(needs)-1))])
			}
		}
	case LastWeek:
		for i := range out {
			out[i] = mostWanted(&w.Workload, start.Add(time.Duration(i)*time.Minute-week), 30)
		}
	case HalfOfHour:
		for i := 0; i < len(out); i += 60 {
			most, kept := 0., 1.
			for at := start.Add(time.Duration(i)*time.Minute - week); at.Add(time.Hour).After(w.Demand[w.Load()].Start); at = at.Add(-week) {
				most, kept = max(most, kept*float64(mostWanted(&w.Workload, at, 60))), .95*kept
			}
			for m := i; most > 0 && m < min(i+60, len(out)); m++ {
				out[m] = int32(max(3, min(10, math.Ceil(most/2))))
			}
		}
	case Yesterday, Perfect:
		if way.Floors == Yesterday {
			start = start.Add(-day)
		}
		for i := range out {
			for m := range ahead {
				trace := w.Demand[w.Load()]
				if v := trace.At(start.Add(time.Duration(i+m) * time.Minute)); !math.IsNaN(v) && w.Requests[w.Load()] > 0 {
					out[i] = max(out[i], replicas.Ceil(v, w.Serves(w.Load())))
				}
			}
		}
	}
	return out
}
