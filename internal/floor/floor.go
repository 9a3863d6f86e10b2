// Package floor has the life cycle of a floor: how a decision becomes the values of an autoscaler, how
// they change between runs, and when the user's original values are restored. It knows no Kubernetes.
// Package bind keeps its [Record] in the annotations of an autoscaler, and the simulated cluster keeps it
// in memory.
//
// Each question has one answer:
//
//   - Which floor does a decision plan? [PlanOf], from the moves of package replicas.
//   - Does the planned or the live floor count? [Higher].
//   - What does a ScalingEvent add? An [Event], which counts if it is higher still.
//   - May the minimum be below the user's? Only by an [OffPeak], and not after a doubt.
//   - When does a floor move or expire? [Next].
//   - How fast may it rise? [Pace.Step].
//   - May a workload keep its floor? [Facts.Reason].
//   - Are a raised target and a short window safe? [sizing.UnsafeTuning] when they are decided, and
//     [Facts.Reason] afterwards.
package floor

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// Higher returns the floor that counts: the planned one or, up to maxReplicas, the live one.
func Higher(planned, live, maxReplicas int32) int32 { return max(planned, min(live, maxReplicas)) }

// Confine keeps the bounds of a policy within those of the user's autoscaler. The policy's bounds limit only
// the floor: the autoscaler still scales up to its own maxReplicas.
func Confine(p *schemas.Policy, minReplicas, maxReplicas int32) {
	p.MaxReplicas = max(1, min(p.MaxReplicas, maxReplicas))
	p.MinReplicas = min(max(p.MinReplicas, minReplicas), p.MaxReplicas)
}

// Plan is what a decision asks of an autoscaler.
type Plan struct {
	// Floors are the present planned floor, whose time is zero, and those that follow. It is never empty.
	Floors schemas.Moves
	// Live is the live floor. It is nil if the decision allows none.
	Live *schemas.LiveFloor
	// Target is the target CPU utilization in percent, and Window the scale-down stabilization window in
	// seconds. With 0, the user's value stays.
	Target, Window int32
	OffPeak        OffPeak
	Expires        time.Time
}

// PlanOf returns the plan of a decision at an instant. Live is the present live floor, or nil.
func PlanOf(d *schemas.Decision, live *schemas.LiveFloor, now time.Time) Plan {
	p := Plan{Floors: append(schemas.Moves{{MinReplicas: d.MinReplicas}}, d.Moves...), Live: d.Live.Keep(live), OffPeak: offPeakOf(d, now), Expires: d.Expires}
	if sizing.UnsafeTuning(d) == "" {
		p.Target, p.Window = percent(d.Policy.TunedTarget), d.Policy.TunedWindow
	}
	return p.at(now)
}

func percent(share float64) int32 { return int32(math.Round(100 * share)) }

// Replicas returns the present floor, up to maxReplicas.
func (p *Plan) Replicas(maxReplicas int32) int32 {
	var live int32
	if p.Live != nil {
		live = p.Live.Replicas
	}
	return Higher(min(p.OffPeak.replace(p.Floors[0].MinReplicas), maxReplicas), live, maxReplicas)
}

// Moves reports whether the floor may change before the next decision.
func (p *Plan) Moves() bool { return len(p.Floors) > 1 || p.Live != nil || p.OffPeak != OffPeak{} }

// at returns the plan without the floors that have passed.
func (p Plan) at(now time.Time) Plan {
	present := schemas.Move{MinReplicas: p.Floors.At(now, p.Floors[0].MinReplicas)}
	later := p.Floors[1:]
	for len(later) > 0 && !later[0].From.After(now) {
		later = later[1:]
	}
	p.Floors = append(schemas.Moves{present}, later...)
	return p
}

// above returns the plan with 0 for each floor that is not above the user's minReplicas. That number may
// change before the next decision.
func (p Plan) above(minReplicas int32) Plan {
	p.Floors = slices.Clone(p.Floors)
	for i := range p.Floors {
		if p.Floors[i].MinReplicas <= minReplicas {
			p.Floors[i].MinReplicas = 0
		}
	}
	p.Floors = slices.CompactFunc(p.Floors, func(a, b schemas.Move) bool { return a.MinReplicas == b.MinReplicas })
	return p
}
