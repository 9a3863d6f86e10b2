// Package replicas computes the floor, the minimum number of replicas, from forecasts
// and a policy. It is arithmetic only, without a clock, a client or a log. An [Input]
// holds everything that a decision depends on. The [schemas.Decision] keeps all of it,
// so that [Recompute] finds the same floor from the record alone.
//
// For each resource the demand is
//
//	ceil(q / (request x utilisation))
//
// where q is the highest forecast over [now, now + interval + lead time). This is the
// time until the next decision, and until a pod that is created then is Ready. The
// formula is that of the HorizontalPodAutoscaler, with a forecast in place of the
// measurement.
//
// If the peaks are forecast, there are two demands. The first is the median of the mean
// at the target utilisation: the autoscaler itself is expected to ask for that. The second
// is the policy's quantile of the peak at the capacity of a pod, because a mean hides short
// peaks. If only means are known, the policy's quantile of the mean replaces both. If a
// replay of the last days has chosen the quantile, the second demand is the only one,
// because that is what the replay has tried.
//
// Memory takes part only if the autoscaler or the policy has a target for it, and then only
// what more pods relieve: see [FitMemory].
//
// A metric that the component's autoscaler scales on is a resource, too: a pod requests the
// autoscaler's target, and may use all of it. At a peak, it may use [schemas.Policy.Serves] if that
// is stated or a replay has tried it. Where it is forecast, a resource takes part
// only if the autoscaler scales on it as well or the policy has a target for it: the floor
// then is what the autoscaler itself will ask for.
//
// The largest demand is then limited, in this order, by the operator's bounds, by the
// largest step up, by the floor that is still held, and by the budget. [Announce] then raises
// it to what people have announced for the same window.
//
// If the controller changes floors between runs, the time until the next decision has several
// parts, and each has a floor of its own: see [MoveEvery].
//
// Under scale-up policies of the user, a floor begins to rise earlier: see [Ramp].
//
// If an input is unknown or not plausible, the floor is released: the operator's own
// minReplicas holds. An unknown value is left out, and never counts as 0.
package replicas

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// Input is all that a decision depends on.
type Input struct {
	Component schemas.ComponentID
	Run       string
	// Now is the instant of the decision and Interval the time until the next
	// one.
	Now      time.Time
	Interval time.Duration
	// Policy must be valid.
	Policy schemas.Policy
	// Formula is how usage becomes replicas; empty means
	// [schemas.FormulaQuantile].
	Formula schemas.Formula
	// Requests is what one pod requests. A resource without a known request, or with
	// a request of 0, takes no part.
	Requests schemas.Requests
	// Forecasts holds what is expected of each resource. One without a forecast
	// takes no part.
	Forecasts map[schemas.Resource]*schemas.Forecast
	// Highest is the highest usage of each resource that was ever measured, in
	// cores and bytes: the scale against which a forecast is judged. A resource
	// that is absent is not judged.
	Highest map[schemas.Resource]float64
	// Memory splits the memory into that of the pods and that of the work. Where it is nil,
	// the number of pods is not known, and all memory counts as that of the work.
	Memory *schemas.PodMemory
	// Idle is the usage of each resource below which a component is asleep, if its
	// MinReplicas is 0. A resource that is absent never was 0.
	Idle map[schemas.Resource]float64
	// Histories grades what the forecasts were made from, for the record. A
	// resource that is absent was not graded.
	Histories map[schemas.Resource]schemas.Grade
	// Mixtures says what the forecasts were mixed from, for the record.
	Mixtures []schemas.Mixture
	// Previous is the decision before this one, nil on the first.
	Previous *schemas.Decision
	// Moves says that the controller changes the floor between this decision and the next.
	Moves bool
	// Live allows live floors, if the decision has a floor that moves. It may be nil.
	Live *schemas.Live
	// Budget limits all floors that are not announced, except those of the classic formula. It may be nil.
	Budget *schemas.BudgetAccount
	// Allowed is maxReplicas of the autoscaler, if that is above the bound of the floor.
	Allowed int32
	// Event says that the decision is about an event of a calendar.
	Event bool
	// Collapsed says that the usage has suddenly fallen far below all that was ever seen at
	// this time of the day. It is empty if it has not.
	Collapsed string
	// CollapsedUntil is the time at which a collapse stops holding the floor.
	CollapsedUntil time.Time
}

// NeedFactor is how far above all that was ever needed a floor may be.
const NeedFactor = 1.5

// RangeFactor is how far above the highest usage ever measured a forecast is
// still believed: up to 3 times. A service that really grows more than that
// between two decisions is left to the reactive autoscaler, and the next
// decision has seen the growth.
const RangeFactor = 3

// Names of the clamps that [Plan] applies, in order.
const (
	ClampMinReplicas = "MinReplicas"           // up to the operator's minReplicas
	ClampMaxReplicas = sizing.ClampMaxReplicas // down to the operator's maxReplicas
	ClampMaxStep     = sizing.ClampMaxStep     // down to the largest rise in one decision
	ClampHold        = "Hold"                  // up to the floor that is still held
	ClampReleased    = sizing.ClampReleased    // back to the operator's minReplicas
	ClampKept        = "Kept"                  // the floor of the decision before stays
	ClampAnnounced   = "Announced"             // up to the floor that people have announced
	ClampCapacity    = "Capacity"              // down to what there is room for
	ClampNeverNeeded = sizing.ClampNeverNeeded // down to somewhat more than was ever needed
)

// Lifetime returns the time after which a decision expires. It outlasts a lost run and the run after
// that, which may take a whole interval until its deadline. The lead time is added, and at least a
// minute for the clocks to differ.
func Lifetime(interval, leadTime time.Duration) time.Duration {
	return 3*interval + max(leadTime, time.Minute)
}

// Plan computes a decision. Its reason is one of FloorRaised, FloorLowered and
// FloorKept where a forecast was used, and otherwise says why none was:
// NoForecast, NoRequests, InvalidForecast or ForecastOutOfRange.
//
// The decision lasts for its [Lifetime].
func Plan(in Input) schemas.Decision {
	d := schemas.Decision{
		Component:   in.Component,
		Run:         in.Run,
		Time:        in.Now,
		Policy:      in.Policy,
		Formula:     in.Formula,
		Histories:   in.Histories,
		Mixtures:    in.Mixtures,
		From:        in.Now,
		To:          in.Now.Add(in.Interval + in.Policy.LeadTime),
		MinReplicas: in.Policy.MinReplicas,
		MaxReplicas: in.Policy.MaxReplicas,
	}
	d.Expires = in.Now.Add(Lifetime(in.Interval, in.Policy.LeadTime))
	d.PreviousReplicas, d.PreviousSince = standing(in.Previous, in.Policy.Mode, in.Now)
	if d.PreviousSince != nil && d.PreviousSince.After(in.Now) {
		// A clock was ahead. Until it is that late, nothing else would be old enough to change.
		since := in.Now
		d.PreviousSince = &since
	}

	classic := in.Formula == schemas.FormulaClassic
	if !classic {
		openBudget(&d, in.Budget)
	}
	if c := d.Policy.Choice; c != nil && !classic { // which knows no quantile
		from := d.Policy.CPUUtilizationFrom
		d.Replay, d.Advice, d.IdleCPU = c.Explain(), c.Advice(from), c.IdleCPU
		if d.Policy.TunedTarget > 0 || d.Policy.TunedWindow > 0 {
			d.Replay, d.Advice = d.Replay+" "+d.Advice+" self-scaling has applied this recommendation.", ""
		} else {
			d.AdviceCommand = c.Command(d.Component, from)
		}
	}
	if !classic {
		d.Shortage = in.shortage()
	}
	outrank(&d, in.Event)
	if d.Policy.Quantile == 0 && !classic {
		if c := d.Policy.Choice; c != nil && c.Worse != "" {
			Release(&d, schemas.WorseOff, c.Worse)
			return d
		}
		why := "in a simulation of the last days, the autoscaler alone did as well as with floors"
		if largerBudget(&d.Policy) != nil {
			why = "the floors that would have helped on the last days cost more than the budget"
		}
		Release(&d, schemas.NothingToGain, why)
		return d
	}
	if !classic && in.Memory != nil && in.Policy.Names(schemas.Memory) && in.Forecasts[schemas.Memory] != nil {
		d.Memory = in.Memory
		in.relieve()
	}

	course := newCourse(&in, &d)
	var sources []source
	requested := false
	reason, problem := schemas.NoForecast, "no resource has a forecast"
	for _, r := range schemas.Resources() {
		request := in.Requests[r]
		f := in.Forecasts[r]
		if !(request > 0) || math.IsInf(request, 0) || !in.takesPart(r) {
			continue
		}
		requested = true
		if f == nil {
			continue
		}
		if err := f.Validate(); err != nil {
			d.Demands = nil
			Release(&d, schemas.InvalidForecast, err.Error())
			return d
		}
		demands, ok := demandsOf(&d, f, request, d.From, d.To)
		if !ok {
			problem = fmt.Sprintf("the %s forecast, from %s to %s, does not cover the window from %s to %s",
				r, stamp(f.Origin), stamp(f.Time(f.Steps())), stamp(d.From), stamp(d.To))
			continue
		}
		if len(course) > 0 {
			f = in.besideLive(&d, r)
			demands = course.add(&d, f, request, in.Idle[r], d.From.Add(in.Interval))
		}
		sources = append(sources, source{f, request, in.Idle[r]})
		rest(&d, demands, in.Idle[r])
		citeForecast(demands, in.Forecasts[r])
		d.Demands = append(d.Demands, demands...)
		for _, demand := range demands {
			if highest, known := in.Highest[r]; known && !(demand.Usage <= RangeFactor*highest) {
				n, _ := largest(&d)
				clamp(&d, ClampReleased, n, in.Policy.MinReplicas, "the forecast is out of range")
				d.Reason = schemas.ForecastOutOfRange
				d.Message = fmt.Sprintf("%s is forecast to reach %s, more than %d times the highest ever measured (%s)",
					Name(&demand), Quantity(r, demand.Usage), RangeFactor, Quantity(r, highest))
				return d
			}
		}
	}
	if !requested {
		reason, problem = schemas.NoRequests, "its pods have no known CPU or memory request"
		if in.Requests[schemas.Memory] > 0 && !in.Policy.Names(schemas.Memory) {
			problem = "its pods request no CPU, and neither the autoscaler nor the policy has a target for memory"
		}
	}
	if len(d.Demands) == 0 {
		Release(&d, reason, problem)
		return d
	}

	d.MinReplicas, _ = largest(&d)
	for _, name := range arithmetic(in.Formula) {
		before := d.MinReplicas
		after, why := limit(&d, name, before)
		clamp(&d, name, before, after, why)
	}
	riseEarly(&d, course, sources, d.From.Add(in.Interval))
	top := d.Policy.MaxReplicas
	if most, ok := everNeeded(&d, in.Highest); ok && !classic {
		top = min(top, max(most, d.Policy.MinReplicas))
	}
	if d.MinReplicas > top && !classic {
		clamp(&d, ClampNeverNeeded, d.MinReplicas, top, fmt.Sprintf("floors are at most %g times the most pods that the workload has ever needed", NeedFactor))
	}
	if in.Formula == schemas.FormulaClassic {
		d.MaxReplicas = d.MinReplicas + classicSpan
	}
	paid := withinBudget(&d)
	d.Moves = course.moves(&d, d.From.Add(in.Interval), min(top, paid))
	if len(course) > 0 {
		d.Live = in.Live
		limitLive(&d, paid)
	}
	Conclude(&d)
	if in.Collapsed != "" && !classic && d.MinReplicas < floorBefore(&d) {
		Keep(&d, schemas.TrafficCollapsed, in.Collapsed)
		d.HeldUntil = in.CollapsedUntil
		withinBudget(&d)
	}
	return d
}

// everNeeded returns a bit more than the most pods that the highest usage ever measured needs,
// by the demands of a decision. It returns false if that is not known of each resource.
func everNeeded(d *schemas.Decision, highest map[schemas.Resource]float64) (int32, bool) {
	var most int32
	for _, x := range d.Demands {
		usage, ok := highest[x.Resource]
		if !ok {
			return 0, false
		}
		most = max(most, Ceil(NeedFactor*usage, x.Request*x.Utilization))
	}
	return most, len(d.Demands) > 0
}

// Conclude sets the reason and the message that fit a floor which came from a
// forecast. It is called again after a limit was added to the decision.
func Conclude(d *schemas.Decision) {
	if d.Reason == schemas.FloorAnnounced {
		if c := d.Clamps[len(d.Clamps)-1]; c.Name != ClampAnnounced {
			d.Message += fmt.Sprintf("; limited to %d, because %s", c.After, c.Message)
		}
		return
	}
	base := floorBefore(d)
	switch {
	case d.MinReplicas > base:
		d.Reason = schemas.FloorRaised
	case d.MinReplicas < base:
		d.Reason = schemas.FloorLowered
	default:
		d.Reason = schemas.FloorKept
	}
	for _, c := range d.Clamps {
		switch c.Name {
		case ClampNeverNeeded:
			d.Reason = schemas.NeverNeeded
		case ClampBudget:
			d.Reason = schemas.OverBudget
		case ClampCapacity:
			d.Reason = schemas.NoRoom
		}
	}
	d.Message = ""
	clamps := d.Clamps
	if i := slices.IndexFunc(clamps, func(c schemas.Clamp) bool { return c.Name == ClampAnnounced }); i >= 0 {
		d.Message = clamps[i].Message + "; "
		clamps = slices.Delete(slices.Clone(clamps), i, i+1)
	}
	_, top := largest(d)
	d.Message += explainDemand(&top)
	if top.Resource == schemas.Memory && d.Memory != nil {
		d.Message += ", not counting the " + Quantity(schemas.Memory, d.Memory.Own) + " that each pod holds without load"
	}
	if n := len(clamps); n > 0 {
		c := clamps[n-1]
		d.Message += fmt.Sprintf("; limited to %d, because %s", c.After, c.Message)
	}
	// What is made from little history, or old, is worth less: who reads the
	// number must see that too.
	if g, ok := d.Histories[top.Resource]; ok && (g.Stage < schemas.StageNetwork || g.Stale) {
		d.Message += "; " + g.Message
	}
	for _, m := range d.Mixtures {
		if m.Resource == top.Resource && m.Statistic == top.Statistic && m.Lost > 0 && m.Weights[schemas.Network] == 0 {
			d.Message += fmt.Sprintf("; the neural network is not used, because its forecasts were worse than the others on the last %s", Count(int32(m.Lost), "day"))
		}
	}
}

// explainDemand says how a forecast leads to a number of replicas.
func explainDemand(x *schemas.Demand) string {
	text := fmt.Sprintf("%s %s is forecast to reach %s around %s (%.3g %% quantile)",
		x.Statistic, Name(x), Quantity(x.Resource, cmp.Or(x.Forecast, x.Usage)), stamp(x.Bucket), 100*x.Level)
	if x.Forecast > 0 {
		text += ", and the forecast-based floor covers " + Quantity(x.Resource, x.Usage) + " of that"
	}
	text += ", which needs " + Count(x.Replicas, "replica")
	if x.Resource == schemas.Custom {
		return fmt.Sprintf("%s if each serves %s", text, Quantity(x.Resource, x.Request*x.Utilization))
	}
	return fmt.Sprintf("%s if each uses %.0f %%%s of its request of %s", text, 100*x.Utilization, Origin(x.UtilizationFrom), Quantity(x.Resource, x.Request))
}

// Release gives the operator's own minReplicas back and says why. What had been
// computed stays in the record, followed by a clamp. Like [Keep] and [Limit] it
// is for a decision that uses a forecast, or has no demands at all.
func Release(d *schemas.Decision, reason schemas.Reason, message string) {
	clamp(d, ClampReleased, d.MinReplicas, d.Policy.MinReplicas, message)
	d.MaxReplicas, d.Moves, d.Live = d.Policy.MaxReplicas, nil, nil
	d.Reason, d.Message = reason, message
}

// Keep holds on to the floor of the decision before, or to the operator's own
// minReplicas where there is none, and says why.
func Keep(d *schemas.Decision, reason schemas.Reason, message string) {
	if floorBefore(d) < d.MinReplicas {
		limitLive(d, floorBefore(d))
	}
	clamp(d, ClampKept, d.MinReplicas, floorBefore(d), message)
	d.MaxReplicas, d.Moves = d.Policy.MaxReplicas, nil
	if d.Formula == schemas.FormulaClassic && d.PreviousReplicas != nil {
		d.MaxReplicas = d.MinReplicas + classicSpan
	}
	d.Reason, d.Message = reason, message
}

// Limit applies a limit that the arithmetic does not know, such as a plugin's,
// and records it under the given name. It holds for each move, too. A floor that the
// limit raises does not move.
func Limit(d *schemas.Decision, name string, after int32, message string) {
	before := d.MinReplicas
	clamp(d, name, before, after, message)
	LimitMoves(d, before)
	if d.Formula == schemas.FormulaClassic {
		d.MaxReplicas = d.MinReplicas + classicSpan
	}
}

// Recompute returns the floor that follows from a decision's record. It
// computes the demands and the limits of [Plan] anew from the policy, takes
// the limits of others as recorded, and returns an error with
// [schemas.CodeCorrupt] where the record contradicts itself.
func Recompute(d *schemas.Decision) (int32, error) {
	floor := d.Policy.MinReplicas
	if len(d.Demands) > 0 {
		for i := range d.Demands {
			demand := &d.Demands[i]
			if n := demandReplicas(d.Formula, demand); n != demand.Replicas {
				return 0, corrupt(d, "%s demand must be %d replicas, but is recorded as %d", demand.Resource, n, demand.Replicas)
			}
		}
		floor, _ = largest(d)
	}
	// A limit that did nothing is not recorded; one of the arithmetic that
	// should have done something must be.
	recorded := d.Clamps
	outOfRange := d.Reason == schemas.ForecastOutOfRange || d.Reason == schemas.FloorAnnounced
	if !outOfRange && len(d.Demands) > 0 {
		for _, name := range arithmetic(d.Formula) {
			after, _ := limit(d, name, floor)
			if after == floor {
				continue
			}
			if len(recorded) == 0 || recorded[0].Name != name || recorded[0].Before != floor || recorded[0].After != after {
				return 0, corrupt(d, "clamp %s must lead from %d to %d, but the record has %v", name, floor, after, recorded)
			}
			floor, recorded = after, recorded[1:]
		}
	}
	for _, c := range recorded {
		if c.Before != floor {
			return 0, corrupt(d, "clamp %s must begin at %d, but begins at %d", c.Name, floor, c.Before)
		}
		floor = c.After
	}
	if floor != d.MinReplicas {
		return 0, corrupt(d, "minReplicas must be %d, but is recorded as %d", floor, d.MinReplicas)
	}
	return floor, nil
}

func corrupt(d *schemas.Decision, format string, args ...any) error {
	return schemas.Errorf(schemas.CodeCorrupt, "decision of %s at %s: %s", d.Component, stamp(d.Time), fmt.Sprintf(format, args...))
}

// arithmetic lists the limits of a formula in the order in which they apply.
func arithmetic(f schemas.Formula) []string {
	if f == schemas.FormulaClassic {
		return []string{classicClampCap}
	}
	return []string{ClampMinReplicas, ClampMaxReplicas, ClampMaxStep, ClampHold}
}

// limit returns what one limit makes of a floor, and why.
func limit(d *schemas.Decision, name string, floor int32) (after int32, why string) {
	p := &d.Policy
	switch name {
	case ClampMinReplicas:
		return max(floor, p.MinReplicas), fmt.Sprintf("minReplicas is %d", p.MinReplicas)
	case ClampMaxReplicas:
		return min(floor, p.MaxReplicas), fmt.Sprintf("maxReplicas is %d", p.MaxReplicas)
	case ClampMaxStep:
		if p.MaxStep <= 0 {
			return floor, ""
		}
		// In 64 bits, because an operator may set a step that means "none".
		top := int64(floorBefore(d)) + int64(p.MaxStep)
		return int32(min(int64(floor), top)), fmt.Sprintf("maxStep lets the floor rise by at most %s in one run", Count(p.MaxStep, "replica"))
	case ClampHold:
		base := floorBefore(d)
		if floor >= base || d.PreviousSince == nil || d.Time.Sub(*d.PreviousSince) >= p.Hold {
			return floor, ""
		}
		return base, fmt.Sprintf("the floor of %d is held until %s", base, stamp(d.PreviousSince.Add(p.Hold)))
	case classicClampCap:
		return min(floor, classicCap), fmt.Sprintf("the classic formula ends at %d", classicCap)
	}
	return floor, ""
}

// clamp records a limit, unless it changes nothing.
func clamp(d *schemas.Decision, name string, before, after int32, message string) {
	d.MinReplicas = after
	if before != after {
		d.Clamps = append(d.Clamps, schemas.Clamp{Name: name, Before: before, After: after, Message: message})
	}
}

// floorBefore is the floor that stands while a decision is made: the previous
// one, cut to bounds that may have changed since, or the operator's own.
func floorBefore(d *schemas.Decision) int32 {
	if d.PreviousReplicas == nil {
		return d.Policy.MinReplicas
	}
	if d.Formula == schemas.FormulaClassic {
		return *d.PreviousReplicas // it knows no bounds but its own
	}
	return min(max(*d.PreviousReplicas, d.Policy.MinReplicas), d.Policy.MaxReplicas)
}

// standing returns the floor that stands at an instant after the decision before, and
// since when. In mode Auto that is what was applied: a decision that was not leaves
// the floor as it found it. In the others nothing is ever applied, and the
// decisions are followed as if they had been.
func standing(previous *schemas.Decision, mode schemas.Mode, now time.Time) (*int32, *time.Time) {
	switch {
	case previous == nil:
		return nil, nil
	case mode == schemas.Auto && !previous.Applied && previous.Policy.Mode == schemas.Auto:
		return previous.PreviousReplicas, previous.PreviousSince
	case mode == schemas.Auto && !previous.Applied:
		return nil, nil
	}
	floor, since := previous.MinReplicas, previous.Time
	for _, m := range previous.Moves {
		if m.From.After(now) {
			break
		}
		if floor = m.MinReplicas; m.From.After(since) {
			since = m.From
		}
	}
	if since.After(previous.Time) {
		return &floor, &since
	}
	if previous.PreviousReplicas != nil && *previous.PreviousReplicas == floor && previous.PreviousSince != nil {
		since = *previous.PreviousSince
	}
	return &floor, &since
}

// largest returns the demand that asks for the most replicas; of equals the
// first. It returns 0 where there is no demand.
func largest(d *schemas.Decision) (int32, schemas.Demand) {
	var top schemas.Demand
	for i, demand := range d.Demands {
		if i == 0 || demand.Replicas > top.Replicas {
			top = demand
		}
	}
	return top.Replicas, top
}

// demandsOf returns what the formula reads from a forecast for [from, to). It reports
// false where the forecast does not cover that time: a part of it could hide the peak.
func demandsOf(d *schemas.Decision, f *schemas.Forecast, request float64, from, to time.Time) ([]schemas.Demand, bool) {
	p := &d.Policy
	if d.Formula == schemas.FormulaClassic {
		// The first row after now: the bucket in progress.
		q, step, ok := f.Highest(classicLevel, from, from.Add(1))
		if !ok {
			return nil, false
		}
		return []schemas.Demand{demand(d, f, schemas.Mean, classicLevel, q, step, request)}, true
	}
	// The bucket in progress may be the last one measured, even in part. Then
	// the forecast begins up to one step after now.
	if f.Origin.After(from.Add(f.Step)) || f.Time(f.Steps()).Before(to) {
		return nil, false
	}
	if f.Time(f.PeakSteps()).Before(to) {
		q, step, ok := f.Highest(p.Quantile, from, to)
		return []schemas.Demand{demand(d, f, schemas.Mean, p.Quantile, q, step, request)}, ok
	}
	if p.QuantileFrom == schemas.FromReplay {
		peak, step, level, ok := f.PeakWithin(p.Quantile, from, to)
		out := demand(d, f, schemas.Peak, p.Quantile, peak, step, request)
		if level != p.Quantile {
			out.BucketLevel = level
		}
		return []schemas.Demand{out}, ok
	}
	mean, meanStep, _ := f.Highest(medianLevel, from, to)
	peak, peakStep, ok := f.HighestPeak(p.Quantile, from, to)
	return []schemas.Demand{
		demand(d, f, schemas.Mean, medianLevel, mean, meanStep, request),
		demand(d, f, schemas.Peak, p.Quantile, peak, peakStep, request),
	}, ok
}

// medianLevel is the level at which the mean is served where peaks are forecast
// too.
const medianLevel = 0.5

func demand(d *schemas.Decision, f *schemas.Forecast, s schemas.Statistic, level, usage float64, step int, request float64) schemas.Demand {
	out := schemas.Demand{
		Resource: f.Resource, Metric: f.Metric, Statistic: s, Level: level,
		Usage: usage, Bucket: f.Time(step), Request: request,
		Utilization: d.Policy.Utilization(f.Resource), UtilizationFrom: d.Policy.UtilizationFrom(f.Resource, s),
	}
	switch {
	case d.Formula == schemas.FormulaClassic:
		out.Utilization, out.UtilizationFrom = classicUtilization, schemas.FromFormula
	case f.Resource == schemas.Custom && d.Policy.LoadPerPod == "" && d.Policy.QuantileFrom != schemas.FromReplay:
	case s == schemas.Peak:
		c := d.Policy.CapacityFor(f.Resource, request)
		out.Utilization, out.UtilizationFrom = c.Share, c.From
	}
	if f.Resource == schemas.Memory && d.Memory != nil {
		out.Utilization -= d.Memory.Own / request
	}
	out.Replicas = demandReplicas(d.Formula, &out)
	return out
}

func demandReplicas(f schemas.Formula, d *schemas.Demand) int32 {
	if f == schemas.FormulaClassic {
		return classicDemand(d.Resource, d.Usage, d.Request)
	}
	return Ceil(d.Usage, d.Request*d.Utilization)
}

// Ceil returns the number of pods that usage needs when each may use perPod,
// both in the same unit: ceil(usage / perPod), forgiving float noise, from 0 to
// [schemas.MaxReplicas]. PerPod must be above 0.
func Ceil(usage, perPod float64) int32 { return sizing.Ceil(usage, perPod) }

// Origin spells where a share of the request comes from for people, to be put
// behind it, as in " (HorizontalPodAutoscaler/web)"; "" where nobody has set it.
func Origin(from string) string {
	if from == "" || from == schemas.FromDefault || from == schemas.FromFormula {
		return ""
	}
	return " (" + from + ")"
}

// Name spells what a demand is about for people: the usage of a resource, or the name of a metric.
func Name(d *schemas.Demand) string {
	if d.Resource == schemas.CPU {
		return "CPU usage"
	}
	return cmp.Or(d.Metric, string(d.Resource)+" usage")
}

// Quantity spells a usage or a request for people. The unit of a metric is not known.
func Quantity(r schemas.Resource, v float64) string {
	if r == schemas.Custom {
		if v >= 1000 {
			return fmt.Sprintf("%.0f", v)
		}
		return fmt.Sprintf("%.4g", v)
	}
	if r != schemas.Memory {
		s := fmt.Sprintf("%.4g core", v)
		if s != "1 core" {
			s += "s"
		}
		return s
	}
	unit := 0
	for v >= 1024 && unit < 5 {
		v, unit = v/1024, unit+1
	}
	return fmt.Sprintf("%.4g %s", v, []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}[unit])
}

// Count spells a number of things for people: "1 pod", "2 pods".
func Count(n int32, thing string) string { return sizing.Count(n, thing) }

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
