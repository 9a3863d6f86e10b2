// Package balance says what self-scaling has changed: it compares a day of a component with
// the same day under the component's autoscaler alone.
//
// What has happened is known: the usage, the pods and the floor of each minute. What would have
// happened is replayed (package replay). A replay is not exact, and an error of half a pod would
// be twelve replica-hours a day. So the day is replayed twice: as it was, and the other way.
// The difference between the two replays is then added to what has happened. It is exactly 0 if
// there was no floor.
//
// In mode Auto, the other way is the autoscaler alone, with the user's own minReplicas and
// target. In mode Shadow, it has what mode Auto would have written: the decided floors, the live
// floors, and target and window.
package balance

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/samples"
)

// Past is what is known of a component, with a value for each minute from Start on.
type Past struct {
	Start time.Time
	// CPU and Memory are the usage. An unknown value is NaN.
	CPU, Memory []float64
	// Load is the metric of the component, or nil.
	Load []float64
	// Scaled is how the component was scaled.
	samples.Scaled
	// Decided has the floors that mode Shadow has not written. It is nil in mode Auto.
	Decided []int32
	// Policy is that of the component. Nil means the default.
	Policy *schemas.Policy

	// idleCPU and podMemory are those of [replay.Usage].
	idleCPU   float64
	podMemory *schemas.PodMemory
}

// moment is a minute under self-scaling.
type moment struct {
	minute       int
	need         float64 // pods
	ready, floor int32
	alone        bool // the autoscaler alone would be short of pods
}

func (m *moment) short() bool { return m.need > float64(m.ready) }

// Balance compares the minutes from the given one on. The minutes before it only give the
// replay its start. The result is nil if nothing can be compared.
func (p *Past) Balance(first int) (*daily.Balance, error) {
	stretches, need := p.describe()
	was, err := p.asItWas(stretches, need, first)
	if err != nil {
		return nil, err
	}
	other, err := p.replay(stretches, was.view, p.Decided, p.otherWay)
	if err != nil {
		return nil, err
	}
	b := &daily.Balance{Shadow: p.Decided != nil, Matched: was.matched, Starts: &daily.Starts{}}
	real, estimated := &b.With, &b.Alone
	realStarts, estimatedStarts := &b.Starts.With, &b.Starts.Alone
	if b.Shadow {
		real, estimated = estimated, real
		realStarts, estimatedStarts = estimatedStarts, realStarts
	}
	var moments []moment
	short, starts, hours := 0, 0, 0. // of the other way, minus those of the replay as it was
	for i := first; i < len(p.Pods); i++ {
		if math.IsNaN(need[i]) {
			continue
		}
		b.Minutes++
		if p.Missed != nil {
			b.SLOMinutes += count(p.Missed[i] >= 0)
			b.SLOMissed += count(p.Missed[i] > 0)
		}
		b.Tuned = b.Tuned || inForce(p.Setups[i]) != tuned{} || p.otherWay(p.Setups[i]) != tuned{}
		b.Tuned = b.Tuned || !b.Shadow && p.lowered(p.Floor[i], p.Setups[i].MinReplicas)
		b.Requests = p.Setups[i].Requests
		if i > 0 && !math.IsNaN(need[i-1]) {
			*realStarts += started(p.Pods, i)
			starts += started(other.begins, i) - started(was.begins, i)
		}
		m := moment{i, need[i], p.Ready[i], p.Floor[i], false}
		real.Short += count(m.short())
		real.Hours += float64(p.Pods[i]) / 60
		short += count(other.short(i)) - count(was.short(i))
		more := (other.pods[i] - was.pods[i]) / 60
		hours += more
		if b.Shadow {
			more = -more
		}
		b.Saved += max(0, more)
		b.Spent += max(0, -more)
		if m.alone = other.short(i); b.Shadow {
			m.alone, m.need, m.ready, m.floor = m.short(), other.need[i], other.ready[i], p.Decided[i]
		}
		if m.alone || m.short() {
			moments = append(moments, m)
		}
	}
	if b.Minutes == 0 {
		return nil, nil
	}
	estimated.Short = min(max(0, real.Short+short), b.Minutes)
	estimated.Hours = max(0, real.Hours+hours)
	*estimatedStarts = max(0, *realStarts+starts)
	p.peaks(b, moments)
	return b, nil
}

// started returns the number of pods that a minute has more than the one before.
func started(pods []int32, minute int) int { return int(max(0, pods[minute]-pods[minute-1])) }

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

const (
	// gap is the number of minutes within which two times without enough pods are one.
	gap = 5
	// most is the number of missed peaks that are listed.
	most = 5
)

// peaks counts the times without enough pods, and lists the worst of those under self-scaling.
func (p *Past) peaks(b *daily.Balance, short []moment) {
	type peak struct {
		daily.Peak
		missing, worst float64
		last           int
	}
	var all []peak
	for _, m := range short {
		if n := len(all); n == 0 || m.minute > all[n-1].last+gap {
			all = append(all, peak{})
		}
		x := &all[len(all)-1]
		x.last = m.minute
		if !m.short() {
			continue
		}
		missing := m.need - float64(m.ready)
		if x.Minutes++; missing > x.worst {
			x.worst, x.Needed, x.Ready, x.Floor = missing, int32(math.Ceil(m.need)), m.ready, m.floor
		}
		if x.Minutes == 1 {
			x.Start = p.Start.Add(time.Duration(m.minute) * time.Minute)
		}
		x.missing += missing
	}
	b.Peaks = len(all)
	all = slices.DeleteFunc(all, func(x peak) bool { return x.Minutes == 0 })
	b.Covered = b.Peaks - len(all)
	slices.SortStableFunc(all, func(a, b peak) int { return cmp.Compare(b.missing, a.missing) })
	for _, x := range all[:min(most, len(all))] {
		b.Missed = append(b.Missed, x.Peak)
	}
	slices.SortFunc(b.Missed, func(a, b daily.Peak) int { return a.Start.Compare(b.Start) })
}
