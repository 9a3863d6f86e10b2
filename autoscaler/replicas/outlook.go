package replicas

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Outlook computes the floors that the decisions after one will set if its forecasts come
// true. It uses the arithmetic of [Plan] and [Announce], without the limits of plugins.
//
// The caller adds the forecasts one after the other, because those of a large installation
// do not fit in memory together.
type Outlook struct {
	// Idle is as in [Input]. Without it, a component that may sleep is expected to keep a pod.
	Idle map[schemas.Resource]float64

	last     schemas.Decision
	interval time.Duration
	// pods has, for each decision, the highest demand so far as a number of pods that is
	// not rounded. NaN means that no forecast covers its window.
	pods []float64
	// moving means that the controller changes floors between the decisions.
	moving bool
}

// NewOutlook returns the outlook after a decision, for a number of further decisions.
// Interval is the time between two of them.
func NewOutlook(d *schemas.Decision, interval time.Duration, decisions int) *Outlook {
	o := &Outlook{interval: interval, pods: make([]float64, decisions), moving: len(d.Moves) > 0}
	o.last = schemas.Decision{
		Time: d.Time, Policy: d.Policy, Formula: d.Formula, Reason: d.Reason, Demands: d.Demands, Memory: d.Memory,
		MinReplicas: d.MinReplicas, PreviousReplicas: d.PreviousReplicas, PreviousSince: d.PreviousSince, Applied: d.Applied, HeldUntil: d.HeldUntil,
	}
	o.last.Policy.Choice = nil
	for i := range o.pods {
		o.pods[i] = math.NaN()
	}
	return o
}

// next returns the decision of a place, without demands.
func (o *Outlook) next(i int) schemas.Decision {
	at := o.last.Time.Add(time.Duration(i+1) * o.interval)
	p := &o.last.Policy
	d := schemas.Decision{
		Time: at, From: at, To: at.Add(o.interval + p.LeadTime), Policy: *p, Reason: schemas.NoForecast, Memory: o.last.Memory,
		MinReplicas: p.MinReplicas, MaxReplicas: p.MaxReplicas,
	}
	outrank(&d, false)
	return d
}

// Add adds the forecast of a resource. It has no effect if the decision has not used that
// forecast, or if it uses the classic formula, which looks at the present only.
func (o *Outlook) Add(f *schemas.Forecast) {
	if !o.last.Reason.HasFloor() || o.last.Formula == schemas.FormulaClassic {
		return
	}
	m := o.last.Memory
	if m == nil || f.Resource != schemas.Memory {
		o.add(f)
	}
	if m != nil && m.PerCore > 0 && f.Resource == schemas.CPU {
		o.add(MemoryOfWork(m, f, math.Inf(1))) // the decision has no demand if its pods hold too much
	}
}

func (o *Outlook) add(f *schemas.Forecast) {
	request := requestOf(&o.last, f.Resource)
	if request <= 0 {
		return
	}
	for i := range o.pods {
		d := o.next(i)
		part := window(f, d.From, d.To)
		demands, ok := demandsOf(&d, &part, request, d.From, d.To)
		if !ok {
			continue
		}
		if next := d.From.Add(o.interval); o.moving {
			demands = parts(d.From, next).add(&d, &part, request, o.Idle[f.Resource], next)
		}
		rest(&d, demands, o.Idle[f.Resource])
		for _, x := range demands {
			if n := pods(&x); !(n <= o.pods[i]) {
				o.pods[i] = n
			}
		}
	}
}

// requestOf returns what a pod requests of a resource that a decision has used, and otherwise 0.
func requestOf(d *schemas.Decision, r schemas.Resource) float64 {
	for i := range d.Demands {
		if d.Demands[i].Resource == r {
			return d.Demands[i].Request
		}
	}
	return 0
}

// Demanded returns the replicas that one step of a forecast asks for under the terms of a decision, before
// any limit. It reports false if the decision does not depend on the forecast.
func Demanded(d *schemas.Decision, f *schemas.Forecast, step int) (int32, bool) {
	request := requestOf(d, f.Resource)
	if request <= 0 {
		return 0, false
	}
	demands, ok := demandsOf(d, f, request, f.Time(step), f.Time(step+1))
	var most int32
	for _, x := range demands {
		most = max(most, x.Replicas)
	}
	return most, ok
}

// window returns the part of a forecast from the bucket before an instant to the one after
// another, so that a search in it is short.
func window(f *schemas.Forecast, from, to time.Time) schemas.Forecast {
	first := min(max(0, int(from.Sub(f.Origin)/f.Step)-1), f.Steps())
	last := min(max(first, int(to.Sub(f.Origin)/f.Step)+2), f.Steps())
	part, n := *f, len(f.Levels)
	part.Origin = f.Time(first)
	part.Values = f.Values[first*n : last*n]
	part.Peaks = f.Peaks[min(first, f.PeakSteps())*n : min(last, f.PeakSteps())*n]
	return part
}

// need returns the demand of the decision that counts at an instant, or 0 if it is unknown.
func (o *Outlook) need(at time.Time) int32 {
	i := int(at.Sub(o.last.Time)/o.interval) - 1
	if i >= len(o.pods) || math.IsNaN(o.pods[i]) {
		return 0
	}
	return Ceil(o.pods[i], 1)
}

// Floors returns the floors of the next decisions, as far as forecasts and announcements
// reach. It returns nil if nothing is known of the future.
func (o *Outlook) Floors() []int32 {
	switch o.last.Reason {
	case schemas.NotManaged, schemas.InvalidPolicy, schemas.TargetNotScalable, schemas.NoAutoscaler:
		return nil
	}
	known := 0
	for i, n := range o.pods {
		if !math.IsNaN(n) {
			known = i + 1
		}
	}
	if len(o.last.Policy.Announced) > 0 || o.last.Reason == schemas.NothingToGain {
		known = len(o.pods)
	}
	if known == 0 {
		return nil
	}
	floors := make([]int32, known)
	previous := o.last
	for i := range floors {
		d := o.next(i)
		d.PreviousReplicas, d.PreviousSince = standing(&previous, d.Policy.Mode, d.Time)
		if n := o.pods[i]; !math.IsNaN(n) {
			d.Demands = []schemas.Demand{{Usage: n, Request: 1, Utilization: 1, Replicas: Ceil(n, 1)}}
			d.Reason, d.MinReplicas = schemas.FloorKept, limited(&d, max(d.Demands[0].Replicas, Ramp(d.Policy.ScaleUp, d.Policy.MaxReplicas, d.Time.Add(o.interval), o.need)))
		}
		if d.Time.Before(o.last.HeldUntil) {
			d.MinReplicas = max(d.MinReplicas, o.last.MinReplicas)
		}
		Announce(&d)
		d.Applied = true
		floors[i], previous = d.MinReplicas, d
	}
	return floors
}
