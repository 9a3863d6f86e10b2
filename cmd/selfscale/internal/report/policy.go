package report

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// replayedSettings are those of a policy that a replay follows. All others, also future ones, are
// named as left out.
var replayedSettings = []string{"mode", "minReplicas", "offPeakMinReplicas", "maxReplicas", "cpuUtilization", "peakUtilization", "quantile", "protection", "budget", "tuning", "maxTarget", "leadTime", "announced"}

// caveats returns notes on what the replay of a policy leaves out, from the first judged day on.
func caveats(p *cli.TriedPolicy, in *input, from time.Time) (notes []string) {
	note := func(format string, args ...any) {
		if text := p.Name + ": " + fmt.Sprintf(format, args...) + "."; !slices.Contains(notes, text) {
			notes = append(notes, text)
		}
	}
	all := []schemas.Settings{p.Spec.Settings}
	for _, c := range p.Spec.Components {
		if slices.ContainsFunc(in.Workloads, func(w *workload) bool { id, _ := w.component(); return id.Component == c.Name }) {
			all = append(all, c.Settings)
		} else {
			note("component %q is left out, because no workload has that name", c.Name)
		}
	}
	var left []string
	quantile, tunes, lowers := false, false, false
	for _, s := range all {
		for i, setting := range schemas.AllSettings() {
			if !reflect.ValueOf(s).Field(i).IsZero() && !slices.Contains(replayedSettings, setting.Name) && !slices.Contains(left, setting.Name) {
				left = append(left, setting.Name)
			}
		}
		for _, a := range s.Announced {
			if next, ok := a.Next(from); !ok || !next.Start.Before(in.To) {
				note("%q is scheduled for none of the simulated days", a.Name)
			}
		}
		if s.Mode != nil && *s.Mode == schemas.Shadow {
			note("mode Shadow is simulated as Auto")
		}
		lowers = lowers || s.OffPeakMinReplicas != nil
		if s.PeakUtilization != nil {
			note("its bad minutes are those above its own peakUtilization")
		}
		quantile, tunes = quantile || s.Quantile != nil, tunes || s.Tuning != nil && *s.Tuning == schemas.TuningApply
	}
	if quantile && tunes {
		left = append(left, "tuning where there is a quantile")
	}
	if quantile && lowers {
		left = append(left, "offPeakMinReplicas where there is a quantile")
	}
	if left != nil {
		note("the simulation leaves out %s", strings.Join(left, ", "))
	}
	if names := withoutMode(p, in); names != nil {
		note("it sets no mode for %s, but the simulation assumes Auto. To leave workloads out, name the others as arguments", comparison.SomeOf(names))
	}
	if slices.ContainsFunc(in.Workloads, func(w *workload) bool { id, _ := w.component(); return id.Service != p.Spec.Service }) {
		note("it is tried on all workloads, not only on those of the group %q", p.Spec.Service)
	}
	return notes
}

// withoutMode names the workloads that a policy passes over, if it sets the mode of single ones only.
func withoutMode(p *cli.TriedPolicy, in *input) (names []string) {
	withMode := slices.DeleteFunc(slices.Clone(p.Spec.Components), func(c v1alpha1.ComponentSettings) bool { return c.Mode == nil })
	if p.Spec.Mode != nil || len(withMode) == 0 {
		return nil
	}
	for _, w := range in.Workloads {
		id, _ := w.component()
		if !slices.ContainsFunc(withMode, func(c v1alpha1.ComponentSettings) bool { return c.Name == id.Component }) {
			names = append(names, w.Label())
		}
	}
	return names
}
