package replicas

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// takesPart reports whether a resource with a request counts for the floor. Beside a metric or a queue, CPU and
// memory count only if the autoscaler or the policy has a target for them.
func (in *Input) takesPart(r schemas.Resource) bool {
	if in.Formula == schemas.FormulaClassic {
		return r != schemas.Custom
	}
	metric := in.Forecasts[schemas.Custom] != nil && in.Requests[schemas.Custom] > 0
	if r == schemas.Custom {
		return metric
	}
	return in.Policy.Names(r) || r == schemas.CPU && !metric && in.Policy.Queue == "" && in.Policy.Load == ""
}

// shortage returns the demand of the next day that the allowed pods cannot serve, or nil. The median
// of the peaks counts, so that it warns of what is more likely than not.
func (in *Input) shortage() *schemas.Shortage {
	s := schemas.Shortage{Allowed: max(in.Allowed, in.Policy.MaxReplicas)}
	for _, r := range []schemas.Resource{schemas.CPU, schemas.Custom} {
		f, request := in.Forecasts[r], in.Requests[r]
		if f == nil || !(request > 0) || !in.takesPart(r) || f.Validate() != nil {
			continue
		}
		serves := request * in.Policy.CapacityFor(r, request).Share
		for i := 0; i < f.Steps() && f.Time(i).Before(in.Now.Add(24*time.Hour)); i++ {
			usage := f.At(i, medianLevel)
			if i < f.PeakSteps() {
				usage = f.PeakAt(i, medianLevel)
			}
			if n := Ceil(usage, serves); n > s.Allowed && f.Time(i+1).After(in.Now) {
				if s.Replicas == 0 || f.Time(i).Before(s.From) {
					s.From = f.Time(i)
				}
				s.Replicas = max(s.Replicas, n)
			}
		}
	}
	in.announcedShortage(&s)
	if s.Replicas == 0 {
		return nil
	}
	return &s
}

// announcedShortage adds the floors that are announced for the next day to a shortage.
func (in *Input) announcedShortage(s *schemas.Shortage) {
	end := in.Now.Add(24 * time.Hour)
	for i := range in.Policy.Announced {
		a := &in.Policy.Announced[i]
		for o, ok := a.Next(in.Now); ok && o.Start.Before(end); o, ok = a.Next(o.End) {
			from, n := latest(o.Start, in.Now).UTC(), a.MinReplicas
			if usual, known := in.Usual(from, o.End); known && a.Times > 0 {
				n = Ceil(usual.Pods*float64(a.Times), 1)
			}
			if n > s.Allowed && (s.Replicas == 0 || from.Before(s.From)) {
				s.From = from
			}
			if n > max(s.Allowed, s.Replicas) {
				s.Replicas, s.Announced = n, a.Name
			}
		}
	}
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Idle returns half of the usage that a series has at least when its component is awake, or 0 if it
// never sleeps. One bucket in twenty may have less, because it was awake for only a part of it.
func Idle(s *schemas.Series) float64 {
	if s == nil || !slices.Contains(s.Mean, 0) {
		return 0
	}
	awake := slices.DeleteFunc(slices.Clone(s.Mean), func(v float64) bool { return !(v > 0) })
	if len(awake) == 0 {
		return 0
	}
	slices.Sort(awake)
	return awake[len(awake)/20] / 2
}

// Asleep reports whether a forecast that asks for some pods stands for no work at all. One that is
// mixed from many days is hardly ever exactly 0.
func Asleep(pods int32, usage, idle float64) bool { return pods == 1 && usage < idle }

// rest sets the demands to 0 that stand for no work.
func rest(d *schemas.Decision, demands []schemas.Demand, idle float64) {
	for i := range demands {
		if x := &demands[i]; d.Policy.MinReplicas == 0 && Asleep(x.Replicas, x.Usage, idle) {
			x.Usage = 0
			x.Replicas = demandReplicas(d.Formula, x)
		}
	}
}
