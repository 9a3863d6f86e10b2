package slo

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// A withdrawn target is not set again for one of these times: after misses, or after bad minutes by an assumed capacity.
	afterMisses     = 28 * 24 * time.Hour
	afterBadMinutes = 7 * 24 * time.Hour
	// harm is the number of minutes by which a raised target may be worse than the autoscaler alone. It is also the
	// most credit that better minutes earn.
	harm = 5
	// fading is the time in which both fall to a third.
	fading = 3 * 24 * time.Hour
	// relief is the time for which the user's own target holds, to see whether more pods end the misses.
	relief = 30 * time.Minute
	// settling is the time after a withdrawal in which the minutes still show the withdrawn target.
	settling = 10 * time.Minute
)

// Minute is a minute of a workload, beside the same one under its autoscaler alone.
type Minute struct {
	Start time.Time
	// Usage is that of one pod, and Target that of the autoscaler. Both are in percent of the CPU request.
	Usage  float64
	Target int32
	// Load is the cores of the work, and Missed is [schemas.Sample.Missed].
	Load, Missed float64
	// Bad and BadAlone say that the pods were too few by their capacity. Fewer says that the autoscaler alone
	// would have had more.
	Bad, BadAlone, Fewer bool
}

// Recent is about the last hour of a workload.
type Recent struct {
	// Minutes are those that are known, up to End.
	Minutes []Minute
	End     time.Time
	// Own is the user's own target, in percent.
	Own int32
	// Evidence is nil without an SLO, and before its first night.
	Evidence *schemas.Evidence
}

// Follow returns the watch of a decision at an instant, or nil if there is nothing to watch. Before is that of the
// decision before, or nil.
func Follow(before *schemas.TargetWatch, r Recent, now time.Time) *schemas.TargetWatch {
	w := *cmp.Or(before, &schemas.TargetWatch{Until: r.End.Add(-schemas.DefaultStep)})
	w.Withdrawals = slices.Clone(w.Withdrawals)
	r.Evidence = cmp.Or(r.Evidence, &schemas.Evidence{})
	var settled time.Time
	if n := len(w.Withdrawals); n > 0 {
		r.reconsider(&w.Withdrawals[n-1], now)
		settled = w.Withdrawals[n-1].At.Add(settling)
	}
	w.Withdrawals = slices.DeleteFunc(w.Withdrawals, func(x schemas.Withdrawal) bool { return !now.Before(x.Until) })
	raised := r.where(func(m Minute) bool { return m.Target > r.Own && !m.Start.Before(settled) })
	r.count(&w, raised)
	if x, ok := r.harmful(&w, raised, now); ok {
		w.Withdrawals = append(w.Withdrawals, x)
		w.Excess = 0
	}
	if len(raised) == 0 && len(w.Withdrawals) == 0 && math.Abs(w.Excess) < 1 {
		return nil
	}
	return &w
}

func (r *Recent) where(wanted func(Minute) bool) []Minute {
	return slices.DeleteFunc(slices.Clone(r.Minutes), func(m Minute) bool { return !wanted(m) })
}

// tally returns the number of some minutes that have an answer, and of those that were missed.
func tally(minutes []Minute) (known, missed int) {
	for _, m := range minutes {
		if m.Missed >= 0 {
			known++
		}
		if m.Missed > 0 {
			missed++
		}
	}
	return known, missed
}

// count adds the new ones of the minutes under a raised target to the excess.
func (r *Recent) count(w *schemas.TargetWatch, raised []Minute) {
	if !r.End.After(w.Until) {
		return
	}
	e := r.Evidence
	w.Excess *= math.Exp(-float64(r.End.Sub(w.Until)) / float64(fading))
	known, missed := tally(r.where(func(m Minute) bool { return m.Usage <= float64(e.Held) && r.End.Sub(m.Start) <= relief }))
	chance := min(1, 3*max(e.Background, float64(missed)/float64(max(known, harm))))
	for _, m := range raised {
		if m.Start.Before(w.Until) {
			continue
		}
		bad := m.Bad && m.Missed != 0 // where the SLO has an answer, that counts
		untried := e.Held > 0 && m.Usage > float64(e.Held) && m.Fewer && below(m.Load, e.Load)
		switch {
		case bad && !m.BadAlone:
			w.Excess++
		case !bad && m.BadAlone && m.Missed != 1 && (math.IsNaN(m.Missed) || e.Capacity > 0):
			w.Excess = max(w.Excess-1, -harm)
		case !m.BadAlone && untried && m.Missed >= 0:
			w.Excess = max(w.Excess+m.Missed-chance, min(w.Excess, 0))
		}
	}
	w.Until = r.End
	w.Excess = math.Round(1e3*w.Excess) / 1e3 // each decision stores it
}

// harmful returns the withdrawal of the newest raised target, if it has done harm.
func (r *Recent) harmful(w *schemas.TargetWatch, raised []Minute, now time.Time) (schemas.Withdrawal, bool) {
	if len(raised) == 0 {
		return schemas.Withdrawal{}, false
	}
	target := raised[len(raised)-1].Target
	x := schemas.Withdrawal{At: now, Until: now.Add(afterMisses), Target: target, Earlier: schemas.Percent(schemas.EarlierTarget(float64(r.Own)/100, float64(target)/100))}
	_, missed := tally(raised)
	evidence := r.gathered(raised)
	switch {
	case evidence != "":
		x.OwnUntil = now.Add(relief)
	case w.Excess <= harm+float64(r.Evidence.Usual)/2:
		return x, false
	case missed > 0:
		evidence = fmt.Sprintf("the workload missed its SLO in about %.0f minutes more than it would have with your own target, at up to %.0f %% of its CPU request", w.Excess, hottest(raised))
	default:
		x.Until = now.Add(afterBadMinutes)
		evidence = fmt.Sprintf("the workload had about %.0f bad minutes more than it would have had with your own target", w.Excess)
	}
	x.Message = fmt.Sprintf("the CPU target of %d %% was withdrawn on %s, because %s; the target stays at %d %% or less until %s", target, stamp(now), evidence, x.Earlier, stamp(x.Until))
	return x, true
}

func hottest(minutes []Minute) float64 {
	return slices.MaxFunc(minutes, func(a, b Minute) int { return cmp.Compare(a.Usage, b.Usage) }).Usage
}

// gathered says that nearly all minutes above some usage have missed the SLO, or returns "". That shows pods that
// serve less than they used to, as after a release. It may be an outage, too: see [Recent.reconsider].
func (r *Recent) gathered(raised []Minute) string {
	const inARow, scattered, spells = 15, 6, 3
	suspects := slices.DeleteFunc(slices.Clone(raised), func(m Minute) bool {
		return m.Missed != 1 || m.BadAlone || !m.Fewer || m.Usage <= float64(r.Own) || !below(m.Load, r.Evidence.Load)
	})
	usual := r.Evidence.Usual
	if len(suspects) < scattered+usual {
		return ""
	}
	usage := make([]float64, len(suspects))
	for i, m := range suspects {
		usage[i] = m.Usage
	}
	slices.Sort(usage)
	level := usage[len(usage)/5]
	since := func(m Minute) bool { return !m.Start.Before(suspects[0].Start) }
	hot, hotMissed := tally(r.where(func(m Minute) bool { return since(m) && m.Usage >= level }))
	cool, coolMissed := tally(r.where(func(m Minute) bool { return since(m) && m.Usage <= float64(r.Own) }))
	if 4*hotMissed < 3*hot || coolMissed >= 3 && 2*coolMissed >= cool || len(suspects) < inARow+usual && spellsOf(suspects) < spells {
		return ""
	}
	return fmt.Sprintf("the workload missed its SLO in %d of the last %s in which its pods used %.0f %% of their CPU request or more", hotMissed, minutes(hot), level)
}

// spellsOf returns the number of unbroken rows among some minutes.
func spellsOf(minutes []Minute) (n int) {
	for i, m := range minutes {
		if i == 0 || m.Start.Sub(minutes[i-1].Start) > time.Minute {
			n++
		}
	}
	return n
}

// reconsider refutes a recent withdrawal if the misses have gone on with more pods. The user's own target then stays
// for as long as they do, and no longer.
func (r *Recent) reconsider(x *schemas.Withdrawal, now time.Time) {
	const lasting = 6 // a query over five minutes may go on for as long after its cause
	if x.Refuted {
		if _, missed := tally(r.where(func(m Minute) bool { return r.End.Sub(m.Start) <= schemas.DefaultStep })); missed >= lasting {
			x.Until, x.OwnUntil = now.Add(relief), now.Add(relief)
		}
		return
	}
	known, missed := tally(r.where(func(m Minute) bool { return !m.Start.Before(x.At) && m.Usage <= 1.1*float64(r.Own) }))
	if now.Sub(x.At) > relief+schemas.DefaultStep || missed < lasting || 2*missed < known {
		return
	}
	x.Refuted = true
	x.Until, x.OwnUntil = now.Add(relief), now.Add(relief)
	x.Message = fmt.Sprintf("the CPU target of %d %% is not the cause of the misses, because the SLO was missed in %d of %s with the pods of your own target, too; it returns when the SLO is met again", x.Target, missed, minutes(known))
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
