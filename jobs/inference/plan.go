package inference

import (
	"context"
	"maps"
	"slices"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
)

// plan has the decisions of a run. The catalog selects the plugins of each
// component.
type plan struct {
	config   *Config
	run      string
	trained  []models.Trained
	profiler Profiler // nil if all components have the same plugins
	sets     map[string]*set
	results  []runtime.Result

	writer *forecasts.Writer
	inputs []artifact.Input
}

// set is a set of plugins, with the indexes of its components in the results.
type set struct {
	framework *runtime.Framework
	session   *runtime.Session
	places    []int
}

func (c *Config) newPlan(run string, catalog Catalog, trained []models.Trained) (*plan, error) {
	p := &plan{config: c, run: run, trained: trained, sets: map[string]*set{}}
	if named, ok := catalog.(Profiler); ok {
		p.profiler = named
		return p, nil
	}
	_, err := p.set("") // this finds a wrong profile even if there are no components
	return p, err
}

// set returns the set with a name. The name "" selects the default.
func (p *plan) set(name string) (*set, error) {
	if s := p.sets[name]; s != nil {
		return s, nil
	}
	fw, err := p.config.Framework(name, p.trained)
	if err != nil {
		return nil, err
	}
	s := &set{framework: fw, session: fw.Begin(p.run)}
	p.sets[name] = s
	return s, nil
}

// profileOf returns the name of the set of a candidate.
func (p *plan) profileOf(k *framework.Candidate) string {
	if p.profiler == nil {
		return ""
	}
	return p.profiler.Profile(k.Component)
}

// ignore is [runtime.Framework.Ignore] with the plugins of a candidate.
func (p *plan) ignore(k *framework.Candidate) error {
	s, err := p.set(p.profileOf(k))
	if err != nil {
		return err
	}
	s.framework.Ignore(k)
	return nil
}

// add decides about candidates, and frees the memory of their series and forecasts.
func (p *plan) add(ctx context.Context, candidates []*framework.Candidate) error {
	decided, err := p.forecast(ctx, candidates)
	if err != nil {
		return err
	}
	for i := range decided {
		r := &decided[i]
		if p.config.Decided != nil {
			p.config.Decided(r)
		}
		for _, res := range schemas.Resources() {
			if f := r.Forecasts[res]; f != nil && r.Decision != nil {
				p.writer.Add(ctx, f)
			}
		}
		r.Release()
	}
	return nil
}

// forecast runs the forecast cycles of candidates. The results have the same order,
// and are valid until the next call of a method.
func (p *plan) forecast(ctx context.Context, candidates []*framework.Candidate) ([]runtime.Result, error) {
	first := len(p.results)
	parts := map[string][]*framework.Candidate{}
	for i, k := range candidates {
		name := p.profileOf(k)
		s, err := p.set(name)
		if err != nil {
			return nil, err
		}
		s.places = append(s.places, first+i)
		parts[name] = append(parts[name], k)
	}
	p.results = append(p.results, make([]runtime.Result, len(candidates))...)
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		s, part := p.sets[name], parts[name]
		places := s.places[len(s.places)-len(part):]
		for j, r := range s.session.PlanAll(ctx, part) {
			p.results[places[j]] = r
		}
	}
	return p.results[first:], nil
}

// each calls f with the results of each set of plugins, and stores the changes that
// f makes.
func (p *plan) each(f func(*runtime.Session, []runtime.Result)) {
	for _, name := range slices.Sorted(maps.Keys(p.sets)) {
		s := p.sets[name]
		part := make([]runtime.Result, len(s.places))
		for j, i := range s.places {
			part[j] = p.results[i]
		}
		f(s.session, part)
		for j, i := range s.places {
			p.results[i] = part[j]
		}
	}
}

// decisions returns a copy of the decisions.
func (p *plan) decisions() []schemas.Decision {
	out := make([]schemas.Decision, 0, len(p.results))
	for i := range p.results {
		if decision := p.results[i].Decision; decision != nil {
			out = append(out, *decision)
		}
	}
	return out
}

// adopt replaces the new decisions by those of an earlier attempt. The next run
// decides about components that the earlier attempt did not know.
func (p *plan) adopt(recorded []schemas.Decision) {
	before := byComponent(recorded)
	for i := range p.results {
		r := &p.results[i]
		r.Decision, r.Status = before[r.Candidate.Component], nil
	}
}
