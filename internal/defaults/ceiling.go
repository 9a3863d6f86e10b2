package defaults

import (
	"cmp"
	"fmt"
	"math"
	"sync"
)

// maxCeiling is the largest MaxAddedCores.
const maxCeiling = 1_000_000

// Ceilings shares the MaxAddedCores of entries among their workloads, for one run. The zero value is ready to use.
//
// A floor adds the CPU requests of its pods above the workload's own minReplicas. Unlike what the autoscaler would
// have done alone, that number does not depend on the load, so it can be promised for every minute.
//
// Each entry keeps two sums. The first has the fair shares of what the workloads ask for, see share.go. The second has,
// for each workload, the higher one of its old and its new floor. Floors are written in any order and a write may
// fail, so what one workload gives up is free for another only in the next run.
type Ceilings struct {
	mu      sync.Mutex
	groups  map[*Entry]*group
	members []*Member
	settled bool // the shares are given out
}

// group is the workloads of one entry. Its sums are in millicores.
type group struct {
	entry                     *Entry
	ceiling, shared, reserved int64
	// trial is the share of a workload in Shadow.
	trial int64
	// unknown means that a workload has a floor whose size is unknown.
	unknown bool
}

// Member is a workload under the ceilings of some entries. It implements the framework's FairCeiling.
type Member struct {
	of     *Ceilings
	groups []*group
	base   int32
	size   int64 // of a pod, in millicores; 0 if it is unknown
	// asked are the pods of its present, its planned and its real-time floors. It is nil if it has not asked.
	asked []int64
	// shared and reserved are its pods in the sums of its groups.
	shared, reserved int64
}

// Join adds a workload that the entries select, with its own minReplicas and the CPU request of a pod, which is 0 if
// it is unknown. It returns nil if no entry has a ceiling.
func (c *Ceilings) Join(entries List, minReplicas int32, cores float64) *Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := &Member{of: c, base: minReplicas}
	if cores > 0 {
		m.size = max(1, int64(math.Round(1000*cores)))
	}
	for _, e := range entries {
		if e.MaxAddedCores == nil {
			continue
		}
		if c.groups == nil {
			c.groups = map[*Entry]*group{}
		}
		if c.groups[e] == nil {
			c.groups[e] = &group{entry: e, ceiling: int64(math.Round(1000 * *e.MaxAddedCores))}
		}
		m.groups = append(m.groups, c.groups[e])
	}
	if len(m.groups) == 0 {
		return nil
	}
	c.members = append(c.members, m)
	return m
}

// Hold reserves room for a floor that the autoscaler has, or may get, until a new decision is written.
func (m *Member) Hold(floor int32) {
	m.of.mu.Lock()
	defer m.of.mu.Unlock()
	m.reserve(m.above(floor))
}

// Keep asks for a floor that does not change until the next run.
func (m *Member) Keep(floor int32) { m.Ask(floor, floor, floor) }

// Ask states the floors that the workload wants: the present one, the highest planned one, and the highest of all.
func (m *Member) Ask(present, planned, highest int32) {
	m.of.mu.Lock()
	defer m.of.mu.Unlock()
	m.asked = []int64{m.above(present), m.above(planned), m.above(highest)}
}

// above returns the pods that a floor adds.
func (m *Member) above(floor int32) int64 { return max(0, int64(floor)-int64(m.base)) }

func (m *Member) reserve(pods int64) {
	if pods <= m.reserved {
		return
	}
	for _, g := range m.groups {
		g.reserved += (pods - m.reserved) * m.size
		g.unknown = g.unknown || m.size == 0
	}
	m.reserved = pods
}

func (m *Member) share(pods int64) {
	if pods <= m.shared {
		return
	}
	for _, g := range m.groups {
		g.shared += (pods - m.shared) * m.size
	}
	m.shared = pods
}

// Grant returns the highest floor up to the given one that fits, and explains it if it is lower. With take, the room is
// taken from the others. Without it, the floor is one of mode Shadow. The explanation has no figure of another workload,
// whose namespace the reader may not see.
func (m *Member) Grant(floor int32, take bool) (int32, string) {
	m.of.mu.Lock()
	defer m.of.mu.Unlock()
	m.of.settle()
	asked := m.above(floor)
	switch {
	case asked == 0:
		return floor, ""
	case m.size == 0:
		return m.base, m.groups[0].entry.source + " limits the cores that floors add, and the CPU request of a pod is unknown"
	case !take:
		pods, reason := m.tryOut(asked)
		return m.base + int32(pods), reason
	}
	share, whyShare := m.shareOf(asked)
	granted, whyHeld := m.freeOf(share)
	m.share(share)
	m.reserve(granted)
	return m.base + int32(granted), cmp.Or(whyHeld, whyShare)
}

const sharedOut = "this is the workload's share of it"

// shareOf returns how many of some pods are within the member's share and what nobody has asked for.
func (m *Member) shareOf(pods int64) (int64, string) {
	reason := ""
	for _, g := range m.groups {
		if fits := m.shared + max(0, g.ceiling-g.shared)/m.size; fits < pods {
			pods, reason = fits, g.explain(sharedOut)
		}
	}
	return pods, reason
}

// freeOf returns how many of some pods fit beside all floors that the autoscalers of others may have.
func (m *Member) freeOf(pods int64) (int64, string) {
	reason := ""
	for _, g := range m.groups {
		fits, why := m.reserved+max(0, g.ceiling-g.reserved)/m.size, "other floors hold the rest until they have been lowered"
		if g.unknown {
			fits, why = m.reserved, "another floor has pods of an unknown size"
		}
		if fits < pods {
			pods, reason = fits, g.explain(why)
		}
	}
	return pods, reason
}

// tryOut returns how many of some pods a workload in Shadow gets.
func (m *Member) tryOut(pods int64) (int64, string) {
	reason := ""
	for _, g := range m.groups {
		if fits := g.trial / m.size; fits < pods {
			pods, reason = fits, g.explain(sharedOut)
		}
	}
	return pods, reason
}

func (g *group) explain(why string) string {
	return fmt.Sprintf("maxAddedCores of %s is %g, and %s", g.entry.source, *g.entry.MaxAddedCores, why)
}
