package schemas

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// IgnoredPeriod is a time whose usage says nothing about the future, such as an incident or a load test.
// The tags are those of [Settings].
//
// +kubebuilder:object:generate=true
type IgnoredPeriod struct {
	Name string `json:"name" minLength:"1" maxLength:"63" doc:"A name that says what happened, such as load test."`
	From string `json:"from" maxLength:"35" pattern:"^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$" doc:"The start of the period with its time zone, such as 2026-03-17T10:00:00Z or 2026-03-17T11:00:00+01:00."`
	To   string `json:"to" maxLength:"35" pattern:"^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$" doc:"The end of the period, in the same format as from."`
}

// IgnoredPeriods are the periods that are ignored of a component.
//
// +kubebuilder:object:generate=true
type IgnoredPeriods []IgnoredPeriod

// maxIgnored is the largest number of periods in a policy.
const maxIgnored = 20

// Validate reports the first entry that breaks a rule.
func (list IgnoredPeriods) Validate() error {
	if len(list) > maxIgnored {
		return Errorf(CodeInvalidConfig, "ignored must have at most %d entries, but has %d; those older than %d days have no effect, and can be removed", maxIgnored, len(list), DefaultHistoryDays)
	}
	for i, p := range list {
		if err := p.validate(); err != nil {
			return Errorf(CodeInvalidConfig, "ignored period %.63q: %w", p.Name, err)
		}
		if slices.ContainsFunc(list[:i], func(other IgnoredPeriod) bool { return other.Name == p.Name }) {
			return Errorf(CodeInvalidConfig, "ignored period %q is there twice; give each period a name of its own", p.Name)
		}
	}
	return nil
}

func (p *IgnoredPeriod) validate() error {
	if n := len(p.Name); n < 1 || n > 63 {
		return fmt.Errorf("name must have 1 to 63 characters, but has %d", n)
	}
	for _, t := range []struct{ name, value string }{{"from", p.From}, {"to", p.To}} {
		if _, err := time.Parse(time.RFC3339, t.value); err != nil {
			return fmt.Errorf("%s must be a time with its zone, such as 2026-03-17T10:00:00Z, but is %.40q", t.name, t.value)
		}
	}
	if from, to := p.Times(); !from.Before(to) {
		return fmt.Errorf("to must be after from (%s), but is %s", p.From, p.To)
	}
	return nil
}

// Times returns the start and the end of a period, which must be valid.
func (p *IgnoredPeriod) Times() (from, to time.Time) {
	from, _ = time.Parse(time.RFC3339, p.From)
	to, _ = time.Parse(time.RFC3339, p.To)
	return from, to
}

// Overlaps reports whether any part of [from, to) is ignored.
func (list IgnoredPeriods) Overlaps(from, to time.Time) bool {
	return slices.ContainsFunc(list, func(p IgnoredPeriod) bool {
		start, end := p.Times()
		return start.Before(to) && from.Before(end)
	})
}

// Blank returns values, a step apart from a start on, with NaN for each step of which a part is ignored.
// It returns the given slice if there is none, and otherwise a copy.
func (list IgnoredPeriods) Blank(values []float64, start time.Time, step time.Duration) []float64 {
	end := start.Add(time.Duration(len(values)) * step)
	if !list.Overlaps(start, end) {
		return values
	}
	out := slices.Clone(values)
	for _, p := range list {
		from, to := p.Times()
		if from.Before(start) {
			from = start
		}
		for i := int(from.Sub(start) / step); i < len(out) && start.Add(time.Duration(i)*step).Before(to); i++ {
			out[i] = math.NaN()
		}
	}
	return out
}

// BlankSeries is [IgnoredPeriods.Blank] for the series of a component. The given ones do not change.
func (list IgnoredPeriods) BlankSeries(all map[Resource]*Series) map[Resource]*Series {
	if len(list) == 0 {
		return all
	}
	out := make(map[Resource]*Series, len(all))
	for r, s := range all {
		if s == nil {
			continue
		}
		blank := *s
		blank.Mean, blank.Max = list.Blank(s.Mean, s.Start, s.Step), list.Blank(s.Max, s.Start, s.Step)
		out[r] = &blank
	}
	return out
}

// Ignored returns all periods that nothing learns from: those that people have marked, and the incidents
// that the run has found. Steps that do not read policies take them from the newest decision.
func (d *Decision) Ignored() IgnoredPeriods { return slices.Concat(d.Policy.Ignored, d.Incidents) }
