package hpa

import (
	"math"
	"time"
)

// Behavior limits how fast an autoscaler may change the number of replicas.
type Behavior struct {
	ScaleUp, ScaleDown Rules
}

// Rules limit one direction.
type Rules struct {
	// Stabilization is the window whose most cautious recommendation holds: the
	// lowest for the way up, the highest for the way down.
	Stabilization time.Duration
	Select        Select
	Policies      []Policy
	// Tolerance replaces that of the cluster for this direction, unless it is nil.
	Tolerance *float64
}

// Select says which of several policies decides.
type Select int8

// MaxChange takes the policy that allows the largest change, MinChange the
// smallest, and Disabled forbids the direction.
const (
	MaxChange Select = iota
	MinChange
	Disabled
)

// Policy allows a change of Value pods, or of Value percent, within Period.
type Policy struct {
	Percent bool
	Value   int32
	Period  time.Duration
}

// DefaultBehavior returns the values that Kubernetes sets for the fields that a
// behavior leaves open: up at once by the larger of 4 pods and
// 100 % each 15 s, down by up to 100 % each 15 s after the stabilisation that
// the cluster is configured with.
func DefaultBehavior(cfg Config) *Behavior {
	return &Behavior{
		ScaleUp: Rules{Policies: []Policy{
			{Value: 4, Period: 15 * time.Second},
			{Percent: true, Value: 100, Period: 15 * time.Second},
		}},
		ScaleDown: Rules{
			Stabilization: cfg.DownscaleStabilization,
			Policies:      []Policy{{Percent: true, Value: 100, Period: 15 * time.Second}},
		},
	}
}

// State is what an autoscaler remembers from one sync to the next. The zero
// State is that of a new one. Its spec may change, except from a behavior to none or
// from none to one.
type State struct {
	highest, lowest window // of the recommendations
	ups, downs      []event
	limited         bool // a policy of the behavior alone has kept the number as it is
	// least means that the number is minReplicas. Recommendations that expire cannot lower it.
	least bool
}

type event struct {
	change   int32 // pods added or removed
	time     time.Duration
	outdated bool
}

// Sync computes the number of replicas that the autoscaler sets at an instant.
// Readings holds one slice for each target of the spec, each with one reading
// for each pod. An error says that the number could not be computed from the
// metrics; the number returned with it is what the autoscaler goes on with.
func (s *State) Sync(cfg *Config, now time.Duration, spec *Spec, current int32, pods []Pod, readings [][]Reading) (int32, error) {
	desired, err := current, error(nil)
	if spec.MinReplicas <= current && current <= spec.MaxReplicas && current > 0 {
		desired, err = Most(cfg, now, spec, current, pods, readings)
	}
	return s.Limit(cfg, now, spec, current, desired), err
}

// Limit returns what the autoscaler makes of a recommendation: the bounds of the spec and
// the limits of its behavior hold. A negative recommendation means that there is none.
// Outside of its bounds, an autoscaler goes to the nearest one and needs no recommendation.
func (s *State) Limit(cfg *Config, now time.Duration, spec *Spec, current, recommended int32) int32 {
	if s.highest.entries == nil {
		s.highest.add(current, now, 1)
		s.lowest.add(current, now, -1)
	}
	s.least = current == spec.MinReplicas
	var desired int32
	switch {
	case current == 0 && spec.MinReplicas != 0:
		return 0 // switched off by hand
	case current > spec.MaxReplicas:
		desired = spec.MaxReplicas
	case current < spec.MinReplicas:
		// A raised minimum holds at once: no policy and no window applies.
		desired = spec.MinReplicas
	case recommended < 0:
		return current
	case spec.Behavior == nil:
		desired = s.normalize(cfg, now, spec, current, recommended)
	default:
		desired = s.normalizeWithBehavior(now, spec, current, recommended)
	}
	if desired != current && spec.Behavior != nil {
		s.remember(now, spec.Behavior, current, desired)
	}
	return desired
}

// Most returns the largest number of replicas that any metric asks for. It returns
// -1 where no metric has an answer, and also where one has none while the
// others would scale down: what is not known must not remove pods.
func Most(cfg *Config, now time.Duration, spec *Spec, current int32, pods []Pod, readings [][]Reading) (int32, error) {
	if len(spec.Targets) == 0 || len(readings) != len(spec.Targets) {
		return -1, ErrNoTargets
	}
	var most int32
	var failure error
	failed, within := 0, cfg.band(spec.Behavior)
	for i, target := range spec.Targets {
		n, _, err := desired(cfg, within, now, target, current, pods, readings[i])
		if err != nil {
			failed++
			if failure == nil {
				failure = err
			}
			continue
		}
		most = max(most, n)
	}
	if failed == len(spec.Targets) || failed > 0 && most < current {
		return -1, failure
	}
	return most, failure
}

// normalize applies what holds for an autoscaler without a behavior: the
// highest recommendation of the stabilisation window, and at most twice the
// pods at once, but 4 in any case.
func (s *State) normalize(cfg *Config, now time.Duration, spec *Spec, current, desired int32) int32 {
	stable := max(desired, s.highest.best(now-cfg.DownscaleStabilization-1, desired))
	s.highest.add(desired, now, 1)
	if stable < spec.MinReplicas {
		return spec.MinReplicas
	}
	return min(stable, spec.MaxReplicas, max(2*current, 4))
}

// normalizeWithBehavior applies the windows and the policies of a behavior.
func (s *State) normalizeWithBehavior(now time.Duration, spec *Spec, current, desired int32) int32 {
	b := spec.Behavior
	lowest := s.lowest.best(now-b.ScaleUp.Stabilization, desired)
	highest := s.highest.best(now-b.ScaleDown.Stabilization, desired)
	s.lowest.add(desired, now, -1)
	s.highest.add(desired, now, 1)
	stable := min(max(current, min(desired, lowest)), max(desired, highest))
	stable = min(max(stable, spec.MinReplicas), spec.MaxReplicas)
	s.limited = stable != current

	switch {
	case stable > current:
		limit := max(current, s.upLimit(now, &b.ScaleUp, current))
		return min(stable, limit)
	case stable < current:
		limit := min(current, s.downLimit(now, &b.ScaleDown, current))
		return max(stable, limit)
	}
	return stable
}

// Repeat stands for further syncs until an instant, with the same recommendation and the
// same replicas as the last one, which has changed nothing. It reports false, and remembers
// nothing, if one of them might change something.
func (s *State) Repeat(cfg *Config, spec *Spec, recommended int32, until time.Duration) bool {
	if recommended < 0 {
		return true
	}
	if spec.Behavior == nil {
		if !s.least && !s.highest.holds(recommended, until-cfg.DownscaleStabilization-1) {
			return false
		}
	} else {
		b := spec.Behavior
		if s.limited || !s.lowest.holds(recommended, until-b.ScaleUp.Stabilization) || !s.least && !s.highest.holds(recommended, until-b.ScaleDown.Stabilization) {
			return false
		}
		s.lowest.add(recommended, until, -1)
	}
	s.highest.add(recommended, until, 1)
	return true
}

// window finds the highest or the lowest of the newest recommendations. It keeps those
// that no newer one exceeds, the oldest and most extreme first.
type window struct{ entries []recommendation }

type recommendation struct {
	replicas int32
	time     time.Duration
}

// add adds the newest recommendation. Sign is 1 for the highest and -1 for the lowest.
func (w *window) add(replicas int32, now time.Duration, sign int32) {
	n := len(w.entries)
	for n > 0 && sign*w.entries[n-1].replicas <= sign*replicas {
		n--
	}
	w.entries = append(w.entries[:n], recommendation{replicas, now})
}

// holds reports whether the most extreme recommendation stays the same while the newest one
// is repeated, until all of them up to a time are forgotten.
func (w *window) holds(newest int32, after time.Duration) bool {
	return len(w.entries) > 0 && (w.entries[0].replicas == newest || w.entries[0].time > after)
}

// best returns the most extreme recommendation after a time, or the given one if there is
// none. It forgets older ones, so that the time must not go back.
func (w *window) best(after time.Duration, otherwise int32) int32 {
	old := 0
	for old < len(w.entries) && w.entries[old].time <= after {
		old++
	}
	if old > 0 {
		w.entries = append(w.entries[:0], w.entries[old:]...)
	}
	if len(w.entries) == 0 {
		return otherwise
	}
	return w.entries[0].replicas
}

// remember keeps a change for the policies.
func (s *State) remember(now time.Duration, b *Behavior, before, after int32) {
	if after > before {
		s.ups = keep(s.ups, now, &b.ScaleUp, after-before)
	} else {
		s.downs = keep(s.downs, now, &b.ScaleDown, before-after)
	}
}

func keep(events []event, now time.Duration, rules *Rules, change int32) []event {
	var longest time.Duration
	for _, p := range rules.Policies {
		longest = max(longest, p.Period)
	}
	cutoff := now - longest
	old := -1
	for i := range events {
		events[i].outdated = events[i].outdated || events[i].time < cutoff
		if events[i].outdated {
			old = i
		}
	}
	if old >= 0 {
		events[old] = event{change: change, time: now}
		return events
	}
	return append(events, event{change: change, time: now})
}

// upLimit is the most replicas that the policies allow now.
func (s *State) upLimit(now time.Duration, rules *Rules, current int32) int32 {
	if rules.Select == Disabled {
		return current
	}
	choose, limit := larger, int32(math.MinInt32)
	if rules.Select == MinChange {
		choose, limit = smaller, math.MaxInt32
	}
	for _, p := range rules.Policies {
		base := current - changed(s.ups, now, p.Period) + changed(s.downs, now, p.Period)
		allowed := base + p.Value
		if p.Percent {
			// Rounded up, or a small number could never grow.
			allowed = int32(math.Ceil(float64(base) * (1 + float64(p.Value)/100)))
		}
		limit = choose(limit, allowed)
	}
	return limit
}

// downLimit is the fewest replicas that the policies allow now.
func (s *State) downLimit(now time.Duration, rules *Rules, current int32) int32 {
	if rules.Select == Disabled {
		return current
	}
	choose, limit := smaller, int32(math.MaxInt32)
	if rules.Select == MinChange {
		choose, limit = larger, math.MinInt32
	}
	for _, p := range rules.Policies {
		base := current - changed(s.ups, now, p.Period) + changed(s.downs, now, p.Period)
		allowed := base - p.Value
		if p.Percent {
			allowed = int32(float64(base) * (1 - float64(p.Value)/100))
		}
		limit = choose(limit, allowed)
	}
	return limit
}

// changed adds up the pods of the events within a period.
func changed(events []event, now time.Duration, period time.Duration) int32 {
	cutoff := now - period
	var n int32
	for _, e := range events {
		if e.time > cutoff {
			n += e.change
		}
	}
	return n
}

func larger(a, b int32) int32  { return max(a, b) }
func smaller(a, b int32) int32 { return min(a, b) }
