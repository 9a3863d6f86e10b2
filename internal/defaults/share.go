package defaults

import (
	"cmp"
	"container/heap"
	"slices"
)

// This file shares ceilings out in rounds: the next pod always goes to the workload that then has the fewest cores.
// So small floors are whole, large ones are cut to the same size, and equal workloads differ by at most the one pod
// that is not left for all. The present floors of all workloads come first, then the planned ones, and last the room
// for real-time floors, which may never be needed.

// settle gives out the shares, once all members have asked.
func (c *Ceilings) settle() {
	if c.settled {
		return
	}
	c.settled = true
	var asking []*Member
	for _, m := range c.members {
		if m.asked == nil { // the run does not decide about it, so its floor stays
			m.share(m.reserved)
		} else if m.size > 0 {
			asking = append(asking, m)
		}
	}
	for _, g := range c.groups {
		g.trial = g.shareOfOneMore(asking)
	}
	inRounds(asking, func(m *Member, pods int64) bool {
		fits, _ := m.shareOf(pods)
		m.share(fits)
		return fits == pods
	})
	// What is free before any floor has been lowered is given out in the same way.
	inRounds(asking, func(m *Member, pods int64) bool {
		fits, _ := m.freeOf(min(pods, m.shared))
		m.reserve(fits)
		return fits == pods
	})
}

// shareOfOneMore returns the millicores that a further workload would get beside the present floors of the members.
// Room that is only reserved does not count, because it would starve every trial around the clock.
func (g *group) shareOfOneMore(members []*Member) int64 {
	var asked []int64
	for _, m := range members {
		if slices.Contains(m.groups, g) {
			asked = append(asked, m.asked[0]*m.size)
		}
	}
	slices.Sort(asked)
	left := max(0, g.ceiling-g.shared)
	for len(asked) > 0 && asked[0] <= left/int64(len(asked)+1) {
		left -= asked[0]
		asked = asked[1:]
	}
	return left / int64(len(asked)+1)
}

// inRounds offers each member one pod more at a time, until it has what it has asked for or give refuses.
func inRounds(members []*Member, give func(m *Member, pods int64) bool) {
	var next turns
	for i, m := range members {
		next.add(turn{member: m, order: i})
	}
	for len(next) > 0 {
		t := heap.Pop(&next).(turn)
		if give(t.member, t.pods) {
			next.add(t)
		}
	}
}

// turn is the claim of a member to a number of pods.
type turn struct {
	member      *Member
	pods        int64
	kind, order int // kind is the index of the first floor that needs these pods
}

// turns is a heap with the first turn on top.
type turns []turn

// add adds the turn that follows one, if its member wants another pod.
func (q *turns) add(t turn) {
	t.pods++
	t.kind = slices.IndexFunc(t.member.asked, func(pods int64) bool { return t.pods <= pods })
	if t.kind >= 0 {
		heap.Push(q, t)
	}
}

// Less prefers, among equals, the member that has the pod already, so that no pod moves without a reason.
func (q turns) Less(i, j int) bool {
	a, b := &q[i], &q[j]
	return cmp.Or(
		cmp.Compare(a.kind, b.kind),
		cmp.Compare(a.pods*a.member.size, b.pods*b.member.size),
		cmp.Compare(max(0, a.pods-a.member.reserved), max(0, b.pods-b.member.reserved)),
		cmp.Compare(a.order, b.order),
	) < 0
}

func (q turns) Len() int      { return len(q) }
func (q turns) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *turns) Push(t any)   { *q = append(*q, t.(turn)) }

func (q *turns) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
