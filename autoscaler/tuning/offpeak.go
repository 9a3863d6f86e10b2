package tuning

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/offpeak"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// offPeakMargins are the multiples of the highest load that an off-peak minimum may have to serve, the cheapest first.
var offPeakMargins = []float64{1.25, 1.4, 1.6, 2, 3}

const (
	// SuggestedOffPeakMin is the off-peak minimum that is tried where nobody has set one. It leaves a pod for each of
	// three zones.
	SuggestedOffPeakMin = 3
	// worthSuggesting is the share of the replica-hours that it must save.
	worthSuggesting = .05
)

// WithOffPeak returns a review of the same days with another [Past.OffPeakMin]. It keeps all forecasts, and the
// replays that have no off-peak minimum.
func (r *Review) WithOffPeak(lowest int32) *Review {
	past, out := *r.past, *r
	past.OffPeakMin = lowest
	out.past = &past
	out.done, out.limited, out.severe = notLowered(r.done), notLowered(r.limited), notLowered(r.severe)
	out.walked = map[Price]*schemas.Choice{}
	return &out
}

func notLowered[T any](replays map[setting]T) map[setting]T {
	out := maps.Clone(replays)
	maps.DeleteFunc(out, func(s setting, _ T) bool { return s.offPeak > 0 })
	return out
}

// allowOffPeak gives the past the off-peak minimum of a decision. Without one, a choice says what one would save.
// An HPA that self-scaling creates is never lowered.
func (p *Past) allowOffPeak(d *schemas.Decision) {
	adopted := d.Policy.CPUUtilizationFrom != "" || d.Policy.MemoryUtilizationFrom != "" || p.load() != schemas.CPU
	if d.Policy.CreateHPA && !adopted {
		return
	}
	p.OffPeakMin = max(cmp.Or(d.Policy.OffPeakMinReplicas, SuggestedOffPeakMin), d.Drainable)
	if d.Policy.OffPeakMinReplicas == 0 {
		p.suggestsFor = &d.Policy
	}
}

// lowers reports whether the component may have an off-peak minimum.
func (p *Past) lowers() bool {
	return 0 < p.OffPeakMin && p.OffPeakMin < p.Workload.MinReplicas && p.Series[p.load()] != nil && p.perPod(p.load(), p.capacity(p.load())) > 0
}

// lower gives each outcome of a choice the off-peak margin that suits it, if there is one.
func (s *search) lower(c *schemas.Choice) error {
	p := s.review.past
	if !p.lowers() {
		return nil
	}
	if p.suggestsFor != nil {
		return s.suggest(c, p.suggestsFor)
	}
	c.OffPeakMin = p.OffPeakMin
	var err error
	c.Floor, err = s.lowered(c.Floor)
	if err != nil {
		return err
	}
	c.Best, err = s.lowered(c.Best)
	return err
}

// suggest notes in a choice what an off-peak minimum would save under a policy that has none.
func (s *search) suggest(c *schemas.Choice, policy *schemas.Policy) error {
	if policy.QuantileFrom == schemas.FromPolicy {
		return nil // it would get no margin
	}
	p, undecided := s.review.past, *policy
	undecided.QuantileFrom = ""
	without := Apply(&undecided, c)
	with, err := s.lowered(without)
	if err == nil && with.Hours < without.Hours*(1-worthSuggesting) {
		c.OffPeakSaving = &schemas.OffPeakSaving{MinReplicas: p.OffPeakMin, Instead: p.Workload.MinReplicas, Without: without, With: with}
	}
	return err
}

// lowered returns an outcome with the smallest off-peak margin that adds no bad minute. It is the same outcome if
// there is no such margin, or if that saves hardly anything.
func (s *search) lowered(kept schemas.Outcome) (schemas.Outcome, error) {
	x := settingOf(&kept)
	for _, x.offPeak = range offPeakMargins {
		o, err := s.review.outcome(x, s.end)
		if err != nil || o.Hours > kept.Hours*(1-margin) {
			return kept, err
		}
		if o.Short <= kept.Short && s.allows(&o) {
			return o, nil
		}
	}
	return kept, nil
}

// OffPeakDoubt returns [framework.Candidate.Doubt] from how a component was scaled in the hour before an end.
func OffPeakDoubt(hour *samples.Scaled, p *schemas.Policy, end time.Time) string {
	rolledOut := func(s *schemas.Setup) bool {
		return s != nil && slices.ContainsFunc(s.Rollouts, end.Add(-offpeak.Recent).Before)
	}
	switch missed := hour.MissedOf(p); {
	case slices.ContainsFunc(hour.Setups, rolledOut):
		return "a rollout has replaced its pods in the last hour"
	case slices.ContainsFunc(missed, func(v float64) bool { return v > 0 }):
		return "it has missed its objective in the last hour"
	case p.SLO != "" && !slices.Contains(missed, 0):
		return "the query of slo has had no answer in the last hour"
	}
	return ""
}

// quietLoads returns the load that an off-peak minimum must serve after each decision. It is NaN where there is a doubt.
func (r *Review) quietLoads() []float64 {
	if r.made.quiet != nil {
		return r.made.quiet
	}
	p := r.past
	series, ahead := p.Series[p.load()], delay+offpeak.Ahead(schemas.DefaultStep, p.lead())
	r.made.quiet = slices.Repeat([]float64{math.NaN()}, r.days*int(day/schemas.DefaultStep))
	for i := range r.made.quiet {
		end := r.start.Add(time.Duration(i) * schemas.DefaultStep)
		past := series.Slice(0, series.Index(end))
		rolledOut := slices.ContainsFunc(p.Workload.Rollouts, func(at time.Time) bool { return at.Before(end) && end.Sub(at) < offpeak.Recent })
		if load, doubt := offpeak.Load(&past, ahead); doubt == "" && past.End().Equal(end) && !rolledOut && !p.missedBefore(end, offpeak.Recent) {
			r.made.quiet[i] = load
		}
	}
	return r.made.quiet
}

// missedBefore reports whether the workload has missed its SLO in some time before an end.
func (p *Past) missedBefore(end time.Time, within time.Duration) bool {
	for at := end.Add(-within); at.Before(end); at = at.Add(time.Minute) {
		if p.Workload.Missed.At(at) > 0 {
			return true
		}
	}
	return false
}

// doubted reports whether the controller would end an off-peak minimum, from what it has seen up to a time.
func (p *Past) doubted(minimum int32, perPod float64, seen time.Time) bool {
	readings := p.readings()
	return p.Workload.Missed.At(seen) > 0 || floor.Doubt(minimum, perPod, []float64{readings.At(seen.Add(-time.Minute)), readings.At(seen)}) != ""
}

// minimums returns the function for [replay.Override.Minimum] under a setting, or nil. As in an installation, a
// decision lowers the minimum, and a doubt of the controller restores it until one after its backoff. Scheduled has the
// floors that people have scheduled.
func (r *Review) minimums(s setting, scheduled []int32) func(minute int) int32 {
	p := r.past
	if s.offPeak == 0 || !p.lowers() {
		return nil
	}
	const every = int(schemas.DefaultStep / time.Minute)
	loads, perPod := r.quietLoads(), p.perPod(p.load(), p.capacity(p.load()))
	var decided int32
	var lowered bool
	backoff := 0 // the first minute after it
	return func(minute int) int32 {
		if minute%every == int(delay/time.Minute) {
			decided = 0
			if load := loads[minute/every]; !math.IsNaN(load) && slices.Max(scheduled[minute:min(minute+every, len(scheduled))]) == 0 {
				decided = offpeak.Replicas(load, s.offPeak, perPod, p.OffPeakMin)
			}
			lowered = minute >= backoff
		}
		if 0 < decided && decided < p.Workload.MinReplicas && p.doubted(decided, perPod, r.seen(minute)) {
			lowered = false
			backoff = minute + int(floor.DoubtBackoff/time.Minute)
		}
		if !lowered {
			return 0
		}
		return decided
	}
}
