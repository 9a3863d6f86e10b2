package balance

import "math"

// Minute is one minute under both ways of scaling.
type Minute struct {
	// Known is false if the minute cannot be compared. The other fields then mean nothing.
	Known bool
	// Bad and BadAlone say that the Ready pods were too few with self-scaling, and with the autoscaler alone.
	Bad, BadAlone bool
	// PodsAlone is the number of pods with the autoscaler alone.
	PodsAlone int32
}

// Minutes compares each minute, as [Past.Balance] compares their sums: the other way is like what has
// happened, unless the two replays differ.
func (p *Past) Minutes() ([]Minute, error) {
	stretches, need := p.describe()
	was, err := p.asItWas(stretches, need, 0)
	if err != nil {
		return nil, err
	}
	other, err := p.replay(stretches, was.view, p.Decided, p.otherWay)
	if err != nil {
		return nil, err
	}
	return p.compare(need, was, other), nil
}

// compare is [Past.Minutes] for two replays.
func (p *Past) compare(need []float64, was, other *course) []Minute {
	out := make([]Minute, len(need))
	for i, n := range need {
		happened, replayed := n > float64(p.Ready[i]), other.short(i)
		if replayed == was.short(i) {
			replayed = happened
		}
		if out[i] = (Minute{!math.IsNaN(n), happened, replayed, max(0, p.Pods[i]+other.begins[i]-was.begins[i])}); p.Decided != nil {
			out[i].Bad, out[i].BadAlone, out[i].PodsAlone = replayed, happened, p.Pods[i]
		}
	}
	return out
}
