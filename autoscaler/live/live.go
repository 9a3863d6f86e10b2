// Package live computes live floors: floors from the load of the last minutes, which is the CPU
// usage or a metric.
//
// Each minute, a nowcast says how likely each usage is when a pod that starts now is Ready. The live
// floor is the number of pods with the lowest expected cost: the pods, plus the price of a minute
// with too few of them, times its probability. So a component has spare pods while they are likely
// to help, and none while its usage is steady.
//
// Package minute makes the nowcasts, with weights that each component trains further every night.
// The controller and all replays use the same [Follower].
package live

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/incident"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
)

// MaxLeadTime is the longest start of a pod for which there are live floors.
const MaxLeadTime = (minute.MaxAhead - 2) * time.Minute

// Reading is a reading of the CPU usage that a nowcast was made from.
type Reading struct {
	At    time.Time
	Usage float64
	// Ahead is the number of minutes from the reading to the minute that is forecast.
	Ahead int
}

// Nowcast is what a reading says about the minute in which a new pod is Ready. The zero value says
// nothing.
type Nowcast struct {
	Reading
	quantiles nowcast.Quantiles
	recurs    bool // the load usually rises in that minute
}

// Look returns the nowcast of the last one of some readings, which has the given time. The readings are
// a minute apart, and an unknown one is NaN. A reading far above all earlier ones may be wrong, and is
// left to the autoscaler. The pretrained weights forecast.
func Look(r *schemas.Rhythm, leadTime time.Duration, readings []float64, at time.Time) Nowcast {
	return new(Forecaster).Look(r, leadTime, readings, at)
}

// Forecaster makes nowcasts with the weights of one component. The zero value has the pretrained ones.
type Forecaster struct {
	weights minute.Weights
	trained bool
}

// Use sets the weights to those of a [schemas.Live], or to the pretrained ones if they cannot be read.
func (f *Forecaster) Use(weights string) {
	f.trained = weights != "" && f.weights.Decode(weights) == nil
}

// Look is [Look] with these weights.
func (f *Forecaster) Look(r *schemas.Rhythm, leadTime time.Duration, readings []float64, at time.Time) Nowcast {
	var in minute.Input
	ahead := minute.Ahead(leadTime)
	if !in.Load(r, readings, at, ahead) || readings[len(readings)-1] > replicas.RangeFactor*float64(r.WeekPeak) {
		return Nowcast{}
	}
	w := minute.Pretrained()
	if f.trained {
		w = &f.weights
	}
	return Nowcast{Reading{at, readings[len(readings)-1], ahead}, w.Forecast(&in), in.Recurs}
}

// need returns the number of pods with the lowest expected cost at a price.
func (c *Nowcast) need(l *schemas.Live, price float64) Need {
	out, least := Need{Reading: c.Reading, Metric: l.Metric, Burst: c.recurs}, math.Inf(1)
	if c.Usage == 0 && l.Metric != "" && !c.recurs {
		return out // it may sleep
	}
	// Before a steep rise, the highest quantiles can be far above all that has ever come of it.
	seen := float64(max(cmp.Or(l.Rhythm.EarlierPeak, l.Rhythm.DayPeak), slices.Max(l.Rhythm.Highest[:])))
	most := min(l.MaxReplicas, replicas.Ceil(max(seen, replicas.NeedFactor*c.Usage), l.PerPod))
	for n := min(replicas.Ceil(c.quantiles[0], l.PerPod), most); n <= most && float64(n) < least; n++ {
		if cost := float64(n) + price*c.quantiles.Above(float64(n)*l.PerPod); cost < least {
			least, out.Replicas = cost, n
		}
	}
	out.Risk = c.quantiles.Above(float64(out.Replicas-1) * l.PerPod)
	return out
}

// within is [Nowcast.need] with at most so many pods.
func (c *Nowcast) within(l *schemas.Live, price float64, most int32) Need {
	n := c.need(l, price)
	if n.Replicas > most {
		n.Replicas, n.Risk = most, c.quantiles.Above(float64(most-1)*l.PerPod)
	}
	return n
}

// Need is the number of pods that a reading asks for.
type Need struct {
	Reading
	Replicas int32
	// Risk is the probability that one pod fewer is too few.
	Risk float64
	// Metric is that of [schemas.Live].
	Metric string
	// Burst means that a burst usually comes at this time.
	Burst bool
}

// Known reports whether there was a usable reading.
func (r Reading) Known() bool { return !r.At.IsZero() }

// Floor returns the number with its explanation. That stays while the number does, so it speaks of the past.
func (n Need) Floor() schemas.LiveFloor {
	name, resource := "CPU usage", schemas.CPU
	if n.Metric != "" {
		name, resource = "the load", schemas.Custom
	}
	switch {
	case !n.Known() && n.Metric != "":
		return schemas.LiveFloor{Message: "there was no usable reading of the load in the last minutes"}
	case !n.Known():
		return schemas.LiveFloor{Message: "the metrics API has given no usable reading of the CPU usage in the last minutes"}
	case n.Replicas == 0:
		return schemas.LiveFloor{}
	}
	seen := fmt.Sprintf("%s was %s at %s UTC", name, replicas.Quantity(resource, n.Usage), n.At.UTC().Format("15:04"))
	if n.Burst {
		seen += ", and a burst usually comes at this time"
	}
	ahead := replicas.Count(int32(n.Ahead), "minute")
	if n.Risk > .995 {
		return schemas.LiveFloor{Replicas: n.Replicas, Message: fmt.Sprintf("%s, so the load of the next %s needed %s", seen, ahead, replicas.Count(n.Replicas, "pod"))}
	}
	return schemas.LiveFloor{Replicas: n.Replicas, Message: fmt.Sprintf("%s, so the risk of needing more than %s within %s was %.1f %%", seen, replicas.Count(n.Replicas-1, "pod"), ahead, 100*n.Risk)}
}

// A pod that a reading has asked for stays for up to keptFor, while it is worth its cost at keepFactor times
// the price.
const (
	keptFor    = 30 * time.Minute
	keepFactor = 3
)

// Follower follows the usage of one component. The zero value is ready for use.
type Follower struct {
	needs []Need // of the last minutes, the oldest and highest first
	floor Need   // from the newest usable reading
}

// Next takes the nowcast of a whole minute, and returns the live floor: the highest need that still
// holds. A need holds until its pods have served their minute. After that, they stay for a while if they
// are nearly worth their cost, because a pod that goes and comes back costs a start. Without usable
// readings, there is no floor as soon as the earlier needs have ended.
func (f *Follower) Next(l *schemas.Live, c *Nowcast, now time.Time) Need {
	age := func(n Need) time.Duration { return time.Duration(now.Unix()-n.At.Unix()) * time.Second }
	f.needs = slices.DeleteFunc(f.needs, func(n Need) bool { return age(n) < 0 || age(n) > keptFor })
	usable := c.Known() && l.PerPod > 0
	if usable {
		n := c.need(l, l.Price)
		f.needs = append(slices.DeleteFunc(f.needs, func(older Need) bool { return older.Replicas <= n.Replicas }), n)
	}
	floor := Need{Metric: l.Metric}
	if i := slices.IndexFunc(f.needs, func(n Need) bool { return age(n) < time.Duration(n.Ahead)*time.Minute }); i >= 0 {
		floor = f.needs[i]
	}
	if usable {
		if before := min(f.floor.Replicas, f.needs[0].Replicas); before > floor.Replicas {
			if kept := c.within(l, keepFactor*l.Price, before); kept.Replicas > floor.Replicas {
				floor = kept
			}
		}
	} else if f.floor.Known() && age(f.floor) == 0 {
		floor = f.floor
	}
	f.floor = floor
	floor.Replicas = min(floor.Replicas, l.MaxReplicas)
	return floor
}

// Follow calls [Follower.Next] for each reading that is new and still matters. The last one is that of
// now. A controller that takes over therefore finds the needs that hold under the one before it.
func (f *Follower) Follow(l *schemas.Live, leadTime time.Duration, readings []float64, now time.Time) Need {
	if n := len(f.needs); n > 0 && f.needs[n-1].At.After(now) { // the clock has gone back
		*f = Follower{}
	}
	var forecaster Forecaster
	forecaster.Use(l.Weights)
	for age := min(minute.Ahead(leadTime)-1, len(readings)-1); age >= 0; age-- {
		if at := now.Add(-time.Duration(age) * time.Minute); len(f.needs) == 0 || at.After(f.needs[len(f.needs)-1].At) {
			c := forecaster.Look(&l.Rhythm, leadTime, readings[:len(readings)-age], at)
			f.Next(l, &c, at)
		}
	}
	return f.Next(l, &Nowcast{}, now)
}

// Allow returns what a decision needs for live floors, from the load up to the decision. Price is
// in minutes of one pod, and perPod in the unit of the load. It returns nil if too little is known.
func Allow(cpu *schemas.Series, price, perPod float64, maxReplicas int32) *schemas.Live {
	if cpu == nil || !(perPod > 0) {
		return nil
	}
	rhythm, ok := nowcast.RhythmOf(cpu)
	if !ok {
		return nil
	}
	rhythm.EarlierPeak = earlierPeak(cpu, rhythm.DayPeak)
	return Resized(schemas.Live{Metric: cpu.Metric, Price: price, Rhythm: rhythm}, perPod, maxReplicas)
}

// Resized returns the terms of [Allow] for pods that serve another load, and for another maxReplicas.
func Resized(l schemas.Live, perPod float64, maxReplicas int32) *schemas.Live {
	l.PerPod = perPod
	l.MaxReplicas = min(maxReplicas, replicas.Ceil(replicas.NeedFactor*float64(l.Rhythm.WeekPeak), perPod))
	return &l
}

// earlierPeak returns [schemas.Rhythm.EarlierPeak]. Right after an incident, a nowcast fears its return, and
// floors for that would spend the budget of the day.
func earlierPeak(s *schemas.Series, dayPeak float32) float32 {
	day := schemas.StepsPerDay(s.Step)
	peak, known := 0., 0
	for _, v := range s.Max[max(0, s.Len()-8*day):max(0, s.Len()-day)] {
		if !math.IsNaN(v) {
			peak, known = max(peak, v), known+1
		}
	}
	if !incident.FarAbove(float64(dayPeak), peak, known/day) {
		return 0
	}
	return float32(peak)
}
