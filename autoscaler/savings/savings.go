// Package savings says what self-scaling would have saved a workload on days that are over.
//
// [Of] replays each day three times: with the workload's own autoscaler, with the floors that
// self-scaling sets under it, and with the settings that it advises as well. What is chosen for
// a day comes from the week before that day, so that no setting is judged by the days that it
// was chosen from. A fourth replay is the rival: a plain autoscaler that is tuned in the same
// way, without forecasts.
package savings

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	day         = 24 * time.Hour
	minutesADay = 24 * 60
	// known is the least share of a day's minutes whose demand must be known.
	known = .9
	// calm is the number of minutes a day with too few pods that people do not notice.
	calm = 1
)

// Workload is a workload with its autoscaler, and with what it has used.
type Workload struct {
	// Workload has the autoscaler as it is configured now, and the demand by the minute.
	replay.Workload
	// Replicas is the number of pods that there really were, if it is known.
	Replicas replay.Trace
	// Live means that it may have live floors. A ScaledObject on CPU has none, and keeps its own
	// stabilization window.
	Live bool
	// KeepsTarget means that the CPU target is of a kind that self-scaling cannot set, such as an amount.
	KeepsTarget bool
	// Step is the time between two measurements, if the source says so.
	Step time.Duration
	// Budget is that of its policy: see [schemas.Policy].
	Budget float64
	// FewestReplicas is the lowest minReplicas that may be advised, such as for a PodDisruptionBudget.
	FewestReplicas int32
	// OffPeakMin is the offPeakMinReplicas that the user wants to try instead of a lower minReplicas, or 0.
	OffPeakMin int32
	// Evidence is what its SLO has shown, or nil. Its capacity should follow from that.
	Evidence *schemas.Evidence
	// Calendar has the time zone and the events that forecasts take into account.
	Calendar calendar.Calendar
}

// Borrows reports whether self-scaling can set the target and the window, and give them back.
func (w *Workload) Borrows() bool { return w.Live && !w.KeepsTarget && w.Load() == schemas.CPU }

// pinned reports whether the autoscaler keeps one number of pods. That is somebody's choice, which no advice changes.
func (w *Workload) pinned() bool { return w.MinReplicas == w.MaxReplicas }

// Saving is what some days of a workload come to.
type Saving struct {
	// Days is the number of days whose usage is known. The others do not count.
	Days int
	// Today is with the workload's own autoscaler, Floors with the floors of self-scaling, and
	// Advised with the settings that it advises as well. Each day has the choice of the night
	// before it, whatever the advice is in the end.
	Today, Floors, Advised replay.Totals
	// Applied is what a policy with tuning: apply gives. Unlike Advised, it has the workload's own minimum, and
	// no setting that self-scaling cannot set itself.
	Applied replay.Totals
	// Tuned is with the best target and scale-down stabilization of the autoscaler alone.
	Tuned replay.Totals
	// Advice is for the time after these days.
	Advice Advice
	// Recommended is what these days come to if Advice is followed from the first one on.
	Recommended replay.Totals
	// Withheld has some sentences for each saving that a rule holds back. The first one names all of its conditions.
	Withheld []string
	// Instead names an off-peak minimum that could replace the advised minReplicas, or is "".
	Instead string
	// HighestTarget is the highest one that Applied has had, or 0 if it kept the workload's own.
	HighestTarget float64
	// Match compares the replay with what really happened.
	Match Match
	// Coarse means that the days were replayed without live floors: see [Workload.MeasuredEvery].
	Coarse bool
	// Capped means that the pods were often at their CPU limit or at a ceiling, which hides the height of
	// peaks. The bad minutes, and the cost of floors, are then lower bounds.
	Capped bool
	// LargerBudget says what a larger budget would have bought in the last week. It is nil if that is hardly anything.
	LargerBudget *schemas.LargerBudget
	// Morning is the worst time under the workload's own autoscaler.
	Morning Morning

	unbounded replay.Totals // Advised without the bounds of the advice
}

// Of returns what the days between two UTC midnights come to. The week before the first day
// should be known, too. Price is that of a minute with too few pods.
func Of(w *Workload, from, to time.Time, price tuning.Price) (*Saving, error) {
	own, err := daily(w, from, to)
	if err != nil {
		return nil, err
	}
	past := pastOf(w, to)
	if shortFor(own[:tuning.Days]) <= calm*tuning.Days {
		past.ForecastEvery = time.Hour // floors hardly matter, so that fewer forecasts are enough
	}
	review := past.Review(from)
	days, err := review.Walk(price)
	if err != nil {
		return nil, err
	}
	next, err := review.Next(price)
	if err != nil {
		return nil, err
	}
	others, err := settled(w, own, from, to, price)
	if err != nil {
		return nil, err
	}
	search := newSearch(w, past, review, from, price)
	search.plain[Way{}] = own
	out := search.compared(days, cheapest(others, price))
	advised := review
	switch {
	case out.Days == 0:
		out.Advice.Text = "not simulated: no day has enough usage data"
		return out, nil
	case next == nil:
		out.Advice.Text = out.text(w, "no recommendation yet: that needs a week of usage")
	default:
		out.LargerBudget = next.Larger
		if advised, err = out.advise(search, next); err != nil {
			return nil, err
		}
	}
	out.Advice.MaxTooLow = out.Today.UnservableMinutes
	advisedDays, err := advised.Walk(price)
	if err != nil {
		return nil, err
	}
	out.Advised = search.sum(func(i int) replay.Totals { return advisedDays[i].Best })
	var judged []walk
	for i := range days {
		if search.judged[i] {
			judged = append(judged, walk{&days[i], advised, &advisedDays[i]})
		}
	}
	if err := out.compare(w, review, judged); err != nil {
		return nil, err
	}
	return out, out.draw(w, review, judged)
}

// compared returns a saving without advice, given the days with the workload's own minimum, and those of the rival.
func (s *search) compared(days []tuning.Day, tuned []replay.Totals) *Saving {
	w := s.w
	out := &Saving{Coarse: w.Live && !s.past.Live}
	for i := range days {
		if !s.judged[i] {
			continue
		}
		d := &days[i]
		out.Days++
		out.Today.Add(d.Alone)
		out.Floors.Add(d.Floor)
		out.Advised.Add(d.Best)
		out.Tuned.Add(tuned[i])
		if _, best := settings(w, d); w.Borrows() && best.Target > w.Target() {
			out.HighestTarget = max(out.HighestTarget, best.Target)
		}
	}
	out.unbounded = out.Advised
	out.Recommended = out.Today
	out.Applied = out.Floors
	if w.Borrows() {
		out.Applied = out.Advised
	}
	limited := 0 < w.CPULimit && w.CPULimit <= w.Requests[schemas.CPU] // each bad minute is then at the limit
	out.Capped = w.CappedMinutes(s.from, s.to) > calm*out.Days || limited && out.Today.UnderProvisionedMinutes > calm*out.Days
	return out
}

// shortFor returns the number of minutes with too few pods.
func shortFor(days []replay.Totals) (minutes int) {
	for i := range days {
		minutes += days[i].UnderProvisionedMinutes
	}
	return minutes
}

// walk is a day, and how it is replayed with the advised settings: the same, unless a lower
// minimum is advised.
type walk struct {
	*tuning.Day
	review  *tuning.Review
	advised *tuning.Day
}

// pastOf returns what is known of a workload up to a day. Forecasts are as frequent as in an
// installation.
func pastOf(w *Workload, to time.Time) *tuning.Past {
	past := &tuning.Past{
		Workload: w.Workload, Series: map[schemas.Resource]*schemas.Series{}, End: to, Live: w.Live && w.MeasuredEvery() == 1, KeepsWindow: !w.Borrows(),
		ForecastEvery: schemas.DefaultStep, Weights: pretrained.Weights(), Budget: w.Budget, Calendar: w.Calendar, Evidence: w.Evidence,
	}
	for r, trace := range w.Demand {
		if r == schemas.CPU && w.IdleCPU > 0 { // an installation forecasts what it measures
			trace = w.WithIdle()
			past.Measured = &trace
		}
		if len(trace.Values) > 0 && w.Requests[r] > 0 {
			past.Series[r] = buckets(r, &trace, to)
		}
	}
	return past
}

// buckets returns the mean and the highest value of each quarter of an hour up to an end.
func buckets(r schemas.Resource, t *replay.Trace, end time.Time) *schemas.Series {
	readings := make([]float64, max(0, end.Sub(t.Start)/time.Minute))
	for i := copy(readings, t.Values); i < len(readings); i++ {
		readings[i] = math.NaN()
	}
	s := schemas.SeriesOfMinutes(t.Start, readings)
	s.Component, s.Resource = schemas.ComponentID{Service: "workload", Component: "workload"}, r
	if r == schemas.Custom {
		s.Metric = "load"
	}
	return s
}

// covered reports whether nearly all of a day is known.
func covered(w *replay.Workload, start time.Time) bool {
	return w.Known(start, start.Add(day)) >= known
}

// settings returns how a day was replayed, without and with the advice.
func settings(w *Workload, d *tuning.Day) (floor, best *schemas.Outcome) {
	if d.Choice != nil {
		return &d.Choice.Floor, &d.Choice.Best
	}
	usual := &schemas.Outcome{Quantile: schemas.DefaultPolicy().Quantile, Target: w.Target()}
	return usual, usual
}

// Match says how well a replay with the workload's own autoscaler agrees with the pods that
// there really were.
type Match struct {
	// Compared is the number of minutes in which both are known. Near is the number of those in
	// which they differ by one pod or by a tenth at most.
	Compared, Near int
	// Real and Replayed add up the pods of these minutes.
	Real, Replayed float64
}

// compare fills Match.
func (s *Saving) compare(w *Workload, review *tuning.Review, days []walk) error {
	if len(w.Replicas.Values) == 0 {
		return nil
	}
	judged := map[time.Time]bool{}
	for _, d := range days {
		judged[d.Start] = true
	}
	return review.Minutes(&schemas.Outcome{Target: w.Target()}, func(m *replay.Minute) {
		really := w.Replicas.At(m.Start)
		if math.IsNaN(really) || !judged[m.Start.Truncate(day)] {
			return
		}
		s.Match.Compared++
		s.Match.Real += really
		s.Match.Replayed += m.Replicas
		if math.Abs(m.Replicas-really) <= max(1, really/10) {
			s.Match.Near++
		}
	})
}
