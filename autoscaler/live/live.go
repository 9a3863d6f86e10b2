// Package live computes live floors: floors from the load of the last minutes, which is the CPU
// usage or a metric.
//
// Each minute, a nowcast says how likely each usage is when a pod that starts now is Ready. The live
// floor is the number of pods with the lowest expected cost: the pods, plus the price of a minute
// with too few of them, times its probability. So a component has spare pods while they are likely
// to help, and none while its usage is steady.
//
// The controller and all replays use the same [Follower].
package live

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/timetable"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
)

// MaxLeadTime is the longest start of a pod for which there are live floors.
const MaxLeadTime = (nowcast.MaxAhead - 1) * time.Minute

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
	burst     bool    // a regular one has raised them
	most      float64 // the usage that is worth covering
}

// Look returns the nowcast of the last one of some readings, which has the given time. The readings are
// a minute apart, and an unknown one is NaN. A reading far above all earlier ones may be wrong, and is
// left to the autoscaler.
func Look(r *schemas.Rhythm, leadTime time.Duration, readings []float64, at time.Time) Nowcast {
	var in nowcast.Input
	if !in.Load(r, readings, at, ahead(leadTime)) || readings[len(readings)-1] > replicas.RangeFactor*float64(r.WeekPeak) {
		return Nowcast{}
	}
	c := Nowcast{Reading: Reading{at, readings[len(readings)-1], ahead(leadTime)}, quantiles: pretrained.Nowcast().Forecast(&in)}
	c.burst, c.most = timetable.Correct(&c.quantiles, r.Timetable, readings, at, c.Ahead)
	return c
}

// ahead returns the number of minutes from a reading until a pod that it asks for is Ready.
func ahead(leadTime time.Duration) int { return int((leadTime+time.Minute-1)/time.Minute) + 1 }

// need returns the number of pods with the lowest expected cost.
func (c *Nowcast) need(l *schemas.Live) Need {
	out, least := Need{Reading: c.Reading, Metric: l.Metric, Burst: c.burst}, math.Inf(1)
	if c.Usage == 0 && l.Metric != "" && !c.burst {
		return out // it may sleep
	}
	// Before a steep rise, the highest quantiles can be far above all that has ever come of it.
	seen := float64(max(l.Rhythm.DayPeak, slices.Max(l.Rhythm.Highest[:])))
	most := min(l.MaxReplicas, replicas.Ceil(min(c.most, max(seen, replicas.NeedFactor*c.Usage)), l.PerPod))
	for n := min(replicas.Ceil(c.quantiles[0], l.PerPod), most); n <= most && float64(n) < least; n++ {
		if cost := float64(n) + l.Price*c.quantiles.Above(float64(n)*l.PerPod); cost < least {
			least, out.Replicas = cost, n
		}
	}
	out.Risk = c.quantiles.Above(float64(out.Replicas-1) * l.PerPod)
	return out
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

// Floor returns the number with its explanation.
func (n Need) Floor() schemas.LiveFloor {
	name, resource := "the CPU usage", schemas.CPU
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
	if n.Burst {
		name = "a burst usually comes at this time; " + name
	}
	return schemas.LiveFloor{Replicas: n.Replicas, Message: fmt.Sprintf("%s was %s at %s UTC; the risk that it needs more than %s %s later is %.1f %%",
		name, replicas.Quantity(resource, n.Usage), n.At.UTC().Format("15:04"), replicas.Count(n.Replicas-1, "pod"), replicas.Count(int32(n.Ahead), "minute"), 100*n.Risk)}
}

// Follower follows the usage of one component. The zero value is ready for use.
type Follower struct {
	needs []Need // that may still hold, the oldest and highest first
}

// Next takes the nowcast of a whole minute, and returns the live floor: the highest need that still
// holds. A need holds until its pods have served their minute. Without usable readings, there is no
// floor as soon as the earlier needs have ended.
func (f *Follower) Next(l *schemas.Live, c *Nowcast, now time.Time) Need {
	f.needs = slices.DeleteFunc(f.needs, func(n Need) bool {
		age := now.Unix() - n.At.Unix()
		return age < 0 || age > 60*int64(n.Ahead)
	})
	if c.Known() && l.PerPod > 0 {
		n := c.need(l)
		f.needs = append(slices.DeleteFunc(f.needs, func(older Need) bool { return older.Replicas <= n.Replicas }), n)
	}
	if len(f.needs) == 0 {
		return Need{Metric: l.Metric}
	}
	highest := f.needs[0]
	highest.Replicas = min(highest.Replicas, l.MaxReplicas)
	return highest
}

// Follow calls [Follower.Next] for each reading that is new and still matters. The last one is that of
// now. A controller that takes over therefore finds the floor of the one before it.
func (f *Follower) Follow(l *schemas.Live, leadTime time.Duration, readings []float64, now time.Time) Need {
	floor := f.Next(l, &Nowcast{}, now)
	for age := min(ahead(leadTime), len(readings)-1); age >= 0; age-- {
		if at := now.Add(-time.Duration(age) * time.Minute); len(f.needs) == 0 || at.After(f.needs[len(f.needs)-1].At) {
			c := Look(&l.Rhythm, leadTime, readings[:len(readings)-age], at)
			floor = f.Next(l, &c, now)
		}
	}
	return floor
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
	needed := replicas.Ceil(replicas.NeedFactor*float64(rhythm.WeekPeak), perPod)
	return &schemas.Live{Metric: cpu.Metric, Price: price, PerPod: perPod, MaxReplicas: min(maxReplicas, needed), Rhythm: rhythm}
}
