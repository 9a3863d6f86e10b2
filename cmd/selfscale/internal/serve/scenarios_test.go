//go:build closedloop

package serve

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// The days of a scenario. Day 0 is a Saturday, so that the event is on a Tuesday.
const (
	installedDay = 16
	eventDay     = 17
	lifeDays     = eventDay + 8
)

// change is called before each minute, with the cluster under self-scaling and with its twin.
type change func(c *sim.Cluster, id schemas.ComponentID, minute int) error

// scenario is a workload, and something that happens in its life.
type scenario struct {
	name   string
	load   []float64 // cores
	pods   sim.Pods
	edit   func(*sim.Workload) // optional
	change change              // optional
	// mostCost is the highest cost that passes, in percent above the HPA alone. 0 accepts any.
	mostCost float64
	// without names the same scenario without its incident. The week after must be nearly the same in both.
	without string
}

func (s *scenario) workload(tuning string) sim.Workload {
	w := deployment(tuning, s.name, s.load, s.pods)
	w.CPULimit = 2 * request
	if s.edit != nil {
		s.edit(&w)
	}
	return w
}

func scenarios(seed uint64) []scenario {
	const (
		event = eventDay * dayLong
		ten   = event + 10*60
		noon  = event + 12*60
		end   = lifeDays * dayLong
	)
	usual := office(seed)
	holiday := slices.Clone(usual)
	copy(holiday[event:event+dayLong], usual[14*dayLong:])
	cron := plus(usual, 2.5, everyDay(2*60, 20))
	timer := make([]float64, end) // a job of one minute in ten, whose work grows over the day
	for m := 0; m < end; m += 10 {
		timer[m] = 1 + 7*float64(m%dayLong)/dayLong
	}

	java := sim.Pods{Starting: 2, WarmUp: .5, WarmUpFor: 2 * time.Minute}
	jvm := sim.Pods{Starting: 2, WarmUp: 1, WarmUpFor: 2 * time.Minute}
	slowJVM := sim.Pods{Starting: 2, WarmUp: 1, WarmUpFor: 9 * time.Minute}
	hourly := rollouts(func(m int) bool { return m%60 == 20 })

	quickStart := func(w *sim.Workload) { w.StartUp = 30 * time.Second }
	roomy := func(w *sim.Workload) { w.MaxReplicas = 200 }
	limit := func(cores float64) func(*sim.Workload) {
		return func(w *sim.Workload) { w.CPULimit, w.StartUp = cores, 30*time.Second }
	}
	upTo := func(pods int32) func(*sim.Workload) {
		return func(w *sim.Workload) { w.MinReplicas, w.MaxReplicas = 1, pods }
	}
	slowUp := func(w *sim.Workload) {
		w.Behavior = hpa.DefaultBehavior(hpa.DefaultConfig())
		w.Behavior.ScaleUp.Policies = []hpa.Policy{{Value: 1, Period: time.Minute}}
	}
	slowDown := func(w *sim.Workload) {
		w.Behavior = hpa.DefaultBehavior(hpa.DefaultConfig())
		w.Behavior.ScaleDown.Policies = []hpa.Policy{{Value: 1, Period: 10 * time.Minute}}
	}

	return []scenario{
		{name: "control", load: usual, mostCost: 5},

		{name: "cheaper", load: scaled(usual, .5, between(noon, end))},
		{name: "dearer", load: scaled(usual, 2, between(noon, end))},
		{name: "moved-away", load: scaled(usual, .1, between(noon, end))},
		{name: "request-doubled", load: usual, change: resize(2, noon)},
		{name: "request-halved", load: usual, change: resize(.5, noon)},

		{name: "rollouts", load: usual, change: hourly, mostCost: 5},
		{name: "rollouts-java", load: usual, pods: java, change: hourly, mostCost: 5},
		{name: "rollouts-java-quick", load: usual, pods: java, edit: quickStart, change: hourly, mostCost: 5},
		{name: "rollouts-jvm", load: usual, pods: jvm, edit: quickStart, change: hourly, mostCost: 5},
		{name: "rollouts-jvm-daily", load: usual, pods: jvm, edit: quickStart, change: rollouts(everyDay(14*60+20, 1)), mostCost: 5},
		{name: "rollouts-jvm-random", load: usual, pods: jvm, edit: quickStart, change: rollouts(onceIn(60, seed)), mostCost: 5},
		{name: "rollouts-slow-jvm", load: usual, pods: slowJVM, edit: quickStart, change: rollouts(onceIn(4*60, seed)), mostCost: 5},
		{name: "no-rollouts-jvm", load: usual, pods: jvm, edit: quickStart, mostCost: 5},
		{name: "no-rollouts-slow-jvm", load: usual, pods: slowJVM, edit: quickStart, mostCost: 5},

		{name: "busy-loop", without: "control", load: usual, change: busyLoop(ten)},
		{name: "busy-loop-200", without: "control", load: usual, edit: roomy, change: busyLoop(ten)},
		{name: "busy-loop-night", without: "control", load: usual, change: busyLoop(event + 20*60 + 30)},
		{name: "busy-loop-cron", without: "cron", load: cron, change: busyLoop(ten)},
		{name: "busy-loop-night-200", without: "cron", load: cron, edit: roomy, change: busyLoop(event + 20*60 + 50)},
		{name: "load-test", without: "control", load: scaled(usual, 4, between(ten, noon))},
		{name: "flood", without: "control", load: plus(usual, 60, between(ten, ten+6*60))},
		{name: "flood-twice", load: plus(plus(usual, 60, between(ten, ten+3*60)), 60, between(ten+dayLong, ten+dayLong+3*60))},
		{name: "flood-two-days", load: plus(usual, 60, between(ten, ten+2*dayLong))},
		{name: "outage-all", load: usual, change: outage(sim.MetricsOutage, event+7*60, event+9*60)},
		{name: "outage-ours", load: usual, change: outage(sim.SourceOutage, event+7*60, event+9*60)},

		{name: "summer-time", load: slices.Concat(usual[:event], usual[event+60:], usual[:60])},
		{name: "winter-time", load: slices.Concat(usual[:event], usual[event-60:end-60])},
		{name: "holiday", load: holiday},
		{name: "month-end", load: scaled(usual, 2.5, between(event+2*dayLong+8*60, event+3*dayLong+20*60))},
		{name: "cron", load: cron},
		{name: "cron-removed", load: slices.Concat(cron[:event], usual[event:])},
		{name: "timer-at-limit", load: timer, edit: limit(request)},
		{name: "timer-unlimited", load: timer, edit: limit(0)},

		{name: "small", load: times(usual, .15), edit: upTo(3)},
		{name: "small-10", load: times(usual, .1), edit: upTo(10)},
		{name: "slow-up", load: usual, edit: slowUp},
		{name: "slow-up-load-test", load: scaled(usual, 4, between(ten, noon)), edit: slowUp},
		{name: "slow-down", load: usual, edit: slowDown},
	}
}

// office returns a load in cores: working days with a rise of three minutes at 08:00, quiet weekends,
// noise, and about two bursts a day.
func office(seed uint64) []float64 {
	random := rand.New(rand.NewPCG(seed, 11))
	load, noise, burstUntil := make([]float64, lifeDays*dayLong), 0., 0
	for m := range load {
		busy := 0.
		if open := float64(m%dayLong - 8*60); 0 <= open && open < 12*60 {
			busy = min(1, open/3) * (1.1 + math.Sin(math.Pi*open/(12*60)))
		}
		if weekend(m) {
			busy /= 4
		}
		load[m] = .6 + busy
		if random.IntN(dayLong) < 2 {
			burstUntil = m + 8
		}
		if m < burstUntil {
			load[m] *= 1.5
		}
		noise = .8*noise + .025*random.NormFloat64()
		load[m] *= 1 + noise
	}
	return load
}

// period reports whether a minute belongs to it.
type period func(minute int) bool

func weekend(minute int) bool { return minute/dayLong%7 < 2 }

func between(from, to int) period { return func(m int) bool { return from <= m && m < to } }

func everyDay(from, minutes int) period {
	return func(m int) bool { return between(from, from+minutes)(m % dayLong) }
}

// onceIn returns one random minute of each so many.
func onceIn(minutes int, seed uint64) period {
	return func(m int) bool { return m%minutes == rand.New(rand.NewPCG(seed, uint64(m/minutes))).IntN(minutes) }
}

// scaled returns a load that is multiplied during a period.
func scaled(load []float64, factor float64, during period) []float64 {
	out := slices.Clone(load)
	for m := range out {
		if during(m) {
			out[m] *= factor
		}
	}
	return out
}

// plus returns a load with further cores during a period.
func plus(load []float64, cores float64, during period) []float64 {
	out := slices.Clone(load)
	for m := range out {
		if during(m) {
			out[m] += cores
		}
	}
	return out
}

func rollouts(at period) change {
	return func(c *sim.Cluster, id schemas.ComponentID, minute int) error {
		if !at(minute) {
			return nil
		}
		return c.RollOut(id)
	}
}

func resize(factor float64, at int) change {
	return func(c *sim.Cluster, id schemas.ComponentID, minute int) error {
		if minute != at {
			return nil
		}
		return c.Resize(id, factor)
	}
}

// busyLoop lets all pods use their whole limit for three hours, whatever the load.
func busyLoop(from int) change {
	return func(c *sim.Cluster, id schemas.ComponentID, minute int) error {
		switch minute {
		case from:
			return c.SetPods(id, sim.Pods{WarmUp: 100, WarmUpFor: 1000 * day})
		case from + 3*60:
			return c.SetPods(id, sim.Pods{})
		}
		return nil
	}
}

func outage(kind sim.Outage, from, to int) change {
	return func(c *sim.Cluster, id schemas.ComponentID, minute int) error {
		switch minute {
		case from:
			return c.SetOutage(id, kind)
		case to:
			return c.SetOutage(id, sim.NoOutage)
		}
		return nil
	}
}
