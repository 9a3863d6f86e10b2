package defaults

import (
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
// Each entry keeps two sums. The first shares out the ceiling in the order of the requests, and leaves room for the
// floors that stay. The second has, for each workload, the higher one of its old and its new floor. Floors are written
// in any order and a write may fail, so what one workload gives up is free for another only in the next run.
type Ceilings struct {
	mu     sync.Mutex
	groups map[*Entry]*group
}

// group is the workloads of one entry. Its sums are in millicores.
type group struct {
	entry                     *Entry
	ceiling, shared, reserved int64
	// kept is the room for the floors that stay, of the workloads that have not yet had their turn.
	kept int64
	// unknown means that a workload has a floor whose size is unknown.
	unknown bool
}

// Member is a workload under the ceilings of some entries. It implements the framework's Ceiling.
type Member struct {
	mu     *sync.Mutex
	groups []*group
	base   int32
	size   int64 // of a pod, in millicores; 0 if it is unknown
	// shared, reserved and kept are its pods in the sums of its groups.
	shared, reserved, kept int64
}

// Join adds a workload that the entries select, with its own minReplicas and the CPU request of a pod, which is 0 if
// it is unknown. It returns nil if no entry has a ceiling.
func (c *Ceilings) Join(entries List, minReplicas int32, cores float64) *Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := &Member{mu: &c.mu, base: minReplicas}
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
	return m
}

// Hold reserves room for a floor that the autoscaler has, or may get, until a new decision is written.
func (m *Member) Hold(floor int32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reserve(int64(floor) - int64(m.base))
}

// Keep sets room aside for a floor that the workload has and still needs. Otherwise, two workloads would take the
// room from each other in turn, because a rise is always more urgent than a floor that stays.
func (m *Member) Keep(floor int32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.setKept(max(0, int64(floor)-int64(m.base)))
}

func (m *Member) setKept(pods int64) {
	for _, g := range m.groups {
		g.kept += (pods - m.kept) * m.size
	}
	m.kept = pods
}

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

// Grant returns the highest floor up to the given one that fits, and explains it if it is lower. With take, the room is
// taken from the others. The explanation has no figure of another workload, whose namespace the reader may not see.
func (m *Member) Grant(floor int32, take bool) (int32, string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	asked, kept := int64(floor)-int64(m.base), m.kept
	m.setKept(0)
	if asked <= 0 {
		return floor, ""
	}
	if m.size == 0 {
		return m.base, m.groups[0].entry.source + " limits the cores that floors add, and the CPU request of a pod is unknown"
	}
	share, reason := asked, ""
	for _, g := range m.groups {
		left := max(0, g.ceiling-g.shared) // after the ceiling was lowered, not all floors can stay
		if fits := m.shared + max(left-g.kept, min(left, kept*m.size))/m.size; fits < share {
			share, reason = fits, g.explain("the other floors leave no more")
		}
	}
	granted := share
	for _, g := range m.groups {
		fits, why := m.reserved+max(0, g.ceiling-g.reserved)/m.size, "other floors hold the rest until they have been lowered"
		if g.unknown {
			fits, why = m.reserved, "another floor has pods of an unknown size"
		}
		if fits < granted {
			granted, reason = fits, g.explain(why)
		}
	}
	if take {
		// The whole share counts, so that later workloads make room for it.
		for _, g := range m.groups {
			g.shared += max(0, share-m.shared) * m.size
		}
		m.shared = max(m.shared, share)
		m.reserve(granted)
	}
	return m.base + int32(granted), reason
}

func (g *group) explain(why string) string {
	return fmt.Sprintf("maxAddedCores of %s is %g, and %s", g.entry.source, *g.entry.MaxAddedCores, why)
}
