package replicas

import (
	"cmp"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Announce raises the floor of a decision to the highest one that people have announced for
// a part of its window, up to the operator's maxReplicas. Neither the largest step nor a
// missing forecast keeps the floor down, except that a multiple of the usual needs a
// forecast. It changes nothing if the component may have no floor.
func Announce(d *schemas.Decision) {
	switch d.Reason {
	case schemas.NotManaged, schemas.InvalidPolicy, schemas.TargetNotScalable, schemas.NoAutoscaler:
		return
	}
	highest, first := announcedAhead(d, d.From, d.To, d.To.Add(-d.Policy.LeadTime))
	moves := d.Moves
	for i := range moves {
		m := &moves[i]
		n, _ := announcedAhead(d, m.From, m.From.Add(Covered(d.Policy.LeadTime)), m.From.Add(MoveEvery))
		m.MinReplicas = max(m.MinReplicas, min(n, d.Policy.MaxReplicas))
	}
	if highest <= d.MinReplicas {
		return
	}
	amount := Count(highest, "replica")
	if first.Times > 0 {
		amount += " (" + first.Amount() + ")"
	}
	message := fmt.Sprintf("the scheduled floor %q needs %s until %s %s", first.Name, amount, first.End.Format("15:04"), cmp.Or(first.TimeZone, "UTC"))
	if !first.Start.Before(d.To) {
		message += ", and the floor rises early, in the steps that behavior.scaleUp allows"
	}
	before, floor := d.MinReplicas, max(d.MinReplicas, min(highest, d.Policy.MaxReplicas))
	if floor < highest {
		message += fmt.Sprintf(", limited to %d, because maxReplicas is %d", floor, d.Policy.MaxReplicas)
	}
	Limit(d, ClampAnnounced, floor, message)
	d.Moves = moves // which have what is announced
	if d.Reason.UsesForecast() && floor > before {
		Conclude(d) // which says it, too
		return
	}
	d.Message = message + "; " + d.Message
	if floor > before {
		d.Reason = schemas.FloorAnnounced
	}
}

// announcedAhead is [announcedIn] with the [Ramp] to later announcements, for a floor that lasts until an instant.
func announcedAhead(d *schemas.Decision, from, to, until time.Time) (int32, schemas.Occurrence) {
	highest, first := announcedIn(d, from, to)
	var most int32
	var later schemas.Occurrence
	early := Ramp(d.Policy.ScaleUp, d.Policy.MaxReplicas, until, func(at time.Time) int32 {
		n, o := announcedIn(d, at, at.Add(Covered(d.Policy.LeadTime)))
		if n > most {
			most, later = n, o
		}
		return n
	})
	if early > highest {
		return early, later
	}
	return highest, first
}

// announcedIn returns the highest number of replicas that is announced for a part of [from, to).
func announcedIn(d *schemas.Decision, from, to time.Time) (highest int32, first schemas.Occurrence) {
	for i := range d.Policy.Announced {
		a := &d.Policy.Announced[i]
		o, ok := a.Next(from)
		if !ok || !o.Start.Before(to) {
			continue
		}
		if n := announced(d, a); n > highest {
			highest, first = n, o
		}
	}
	return highest, first
}

// announced returns the number of replicas of an announcement, 0 if it is a multiple of a
// forecast that is not there.
func announced(d *schemas.Decision, a *schemas.Announced) int32 {
	if a.Times == 0 {
		return a.MinReplicas
	}
	if !d.Reason.UsesForecast() {
		return 0
	}
	var n int32
	for _, demand := range d.Demands {
		demand.Usage *= float64(a.Times)
		n = max(n, demandReplicas(d.Formula, &demand))
	}
	return n
}

// Usual returns what the forecasts ask for at the peak of [from, to), under the terms of a time that is
// unlike the last week. Times beyond a forecast count as the same time of its last day. It reports false if
// no forecast covers the period. It reads only the policy, the requests and the forecasts.
func (in *Input) Usual(from, to time.Time) (schemas.Usual, bool) {
	const day = 24 * time.Hour
	d := schemas.Decision{Policy: in.Policy}
	outrank(&d, true)
	var usual schemas.Usual
	for _, r := range []schemas.Resource{schemas.CPU, schemas.Custom} {
		f, request := in.Forecasts[r], in.Requests[r]
		if f == nil || !(request > 0) || !in.takesPart(r) || f.Validate() != nil {
			continue
		}
		own, end := schemas.Usual{Resource: r}, f.Time(f.Steps())
		for at := latest(from, f.Origin).Truncate(f.Step); at.Before(to) || own.Pods == 0 && at.Equal(f.Origin); at = at.Add(f.Step) {
			bucket := at
			if !at.Before(end) {
				bucket = at.Add(-day * (1 + at.Sub(end)/day))
			}
			if bucket.Before(f.Origin) { // the forecast is shorter than a day
				return schemas.Usual{}, false
			}
			demands, _ := demandsOf(&d, f, request, bucket, bucket.Add(f.Step))
			for i := range demands {
				own.Pods = max(own.Pods, pods(&demands[i]))
			}
			median, _, _ := f.Highest(medianLevel, bucket, bucket.Add(f.Step))
			own.Usage = max(own.Usage, median)
		}
		if usual.Resource == "" || own.Pods > usual.Pods {
			usual = own
		}
	}
	return usual, usual.Resource != ""
}

// outrank keeps a replay of the last week from lowering the floor for a time that is unlike that
// week: an event, or an announced multiple of the usual. The floor is then at least that of a
// component without a choice.
func outrank(d *schemas.Decision, event bool) {
	p := &d.Policy
	for i := range p.Announced {
		o, ok := p.Announced[i].Next(d.From)
		event = event || ok && o.Times > 0 && o.Start.Before(d.To)
	}
	if event && p.QuantileFrom == schemas.FromReplay {
		p.Quantile, p.QuantileFrom = max(p.Quantile, schemas.DefaultPolicy().Quantile), ""
	}
}
