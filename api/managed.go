package api

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// attempts is how often a change is made anew on top of somebody else's.
const attempts = 5

// skippedHeader names what a body of the legacy interface asks for and nobody knows.
const skippedHeader = "Self-Scaling-Unknown-Names"

// fulfil changes the policies as a body of the legacy interface wants it, all of
// them or none. Like the original, it skips names that are not known, and says so in a
// header. A body with no other names is refused.
func (s *Server) fulfil(ctx context.Context, h http.Header, wanted []wish) error {
	var said, unknown []string
	for _, w := range wanted {
		said = append(said, fmt.Sprintf("%s managed %t", w.name, w.managed))
	}
	err := s.change(ctx, wire.ServicePath{}, func() (policies []ServicePolicy, err error) {
		if err := s.catalog.refresh(ctx, s.config.Clock.Now()); err != nil {
			return nil, err
		}
		policies, unknown, err = s.wished(s.known(ctx), wanted)
		return policies, err
	})
	if len(unknown) > 0 {
		names := strings.Join(unknown, ", ")
		said = append(said, "skipped because they are unknown: "+names)
		h.Set(skippedHeader, url.QueryEscape(names))
	}
	infoOf(ctx).what = strings.Join(said, ", ")
	return err
}

// change replaces policies by what make makes of them, again where somebody else was
// faster. Only names the service, if the change is about just one.
func (s *Server) change(ctx context.Context, only wire.ServicePath, make func() ([]ServicePolicy, error)) error {
	for attempt := 1; ; attempt++ {
		policies, err := make()
		if err != nil {
			return err
		}
		if len(policies) > 0 {
			err = s.config.Services.Replace(ctx, policies)
		}
		if err == nil {
			s.refreshAfterChange(ctx, only.Namespace, only.Service)
			return nil
		}
		if schemas.CodeOf(err) != schemas.CodeConflict || attempt == attempts {
			return err
		}
	}
}

// wished returns the policies that change, as they are to be, and the names that are not known.
func (s *Server) wished(k *known, wanted []wish) (out []ServicePolicy, unknown []string, err error) {
	services := k.services()
	changed := map[[2]string]*ServicePolicy{}
	for _, w := range wanted {
		var found []*service
		for i := range services {
			if services[i].name == w.name && (w.namespace == "" || services[i].namespace == w.namespace) {
				found = append(found, &services[i])
			}
		}
		if len(found) > 1 {
			// The original knew one namespace only.
			i := slices.IndexFunc(found, func(s *service) bool { return s.namespace == "default" || s.namespace == "" })
			if i < 0 {
				var names []string
				for _, s := range found {
					names = append(names, s.namespace)
				}
				return nil, nil, badRequest(msgAmbiguous + w.name + " in " + strings.Join(names, ", "))
			}
			found = found[i : i+1]
		}
		if len(found) == 0 {
			unknown = append(unknown, w.name)
			continue
		}
		names := make([]string, 0, len(found[0].components))
		automatic := map[string]bool{}
		for _, c := range found[0].components {
			names = append(names, c.ID.Component)
			automatic[c.ID.Component] = c.Policy.Mode == schemas.Auto
		}
		asked := len(w.components)
		w.components = slices.DeleteFunc(slices.Clone(w.components), func(c flagged) bool {
			missing := !slices.Contains(names, c.Name)
			if missing {
				unknown = append(unknown, w.name+"/"+c.Name)
			}
			return missing
		})
		if w.managed && asked > 0 && len(w.components) == 0 {
			continue
		}
		key := [2]string{found[0].namespace, found[0].name}
		p := changed[key]
		if p == nil {
			p = k.policy(key[0], key[1])
			changed[key] = p
		}
		manage(&p.ServicePolicy, names, automatic, w)
	}
	if len(unknown) > 0 && len(changed) == 0 {
		return nil, unknown, badRequest(msgUnknownNames + strings.Join(unknown, ", "))
	}
	for _, key := range slices.SortedFunc(maps.Keys(changed), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		out = append(out, *changed[key])
	}
	return out, unknown, nil
}

// policy returns a copy of what was set for a service, which can be changed.
func (k *known) policy(namespace, name string) *ServicePolicy {
	p := ServicePolicy{ServicePolicy: wire.ServicePolicy{Namespace: namespace, Service: name}}
	for i := range k.policies {
		if k.policies[i].Namespace == namespace && k.policies[i].Service == name {
			p = k.policies[i]
		}
	}
	p.Components = maps.Clone(p.Components)
	if p.Components == nil {
		p.Components = map[string]wire.Settings{}
	}
	return &p
}

// modeOf returns the mode that holds for a component by what was set. If nothing was, it can be automatic by
// the defaults of the installation.
func modeOf(p *wire.ServicePolicy, component string, automatic bool) schemas.Mode {
	if m := p.Components[component].Mode; m != nil {
		return *m
	}
	if p.Settings.Mode != nil {
		return *p.Settings.Mode
	}
	if automatic {
		return schemas.Auto
	}
	return schemas.DefaultPolicy().Mode
}

// manage carries out one wish. Names are the components that the service has, and automatic says
// which of them are in mode Auto now.
//
// What is not managed may be in Shadow as well as Off, and a client that sends back
// what it was sent must change neither: false changes only what is managed, and a
// service that is not stays as it is altogether, which is what the original did.
//
// The original made a HorizontalPodAutoscaler for whatever it switched on. So what is
// switched on here may have one made, unless somebody has said otherwise.
func manage(p *wire.ServicePolicy, names []string, automatic map[string]bool, w wish) {
	set := func(component string, m schemas.Mode) {
		c := p.Components[component]
		c.Mode = &m
		p.Components[component] = c
	}
	auto, off, create := schemas.Auto, schemas.Off, true
	before := map[string]schemas.Mode{}
	managed := p.Settings.Mode != nil && *p.Settings.Mode == auto
	all := managed
	for _, name := range names {
		before[name] = modeOf(p, name, automatic[name])
		managed = managed || before[name] == auto
		all = all && before[name] == auto
	}
	switch {
	case !w.managed && !managed:
	case !w.managed:
		p.Settings.Mode = &off
		for name, c := range p.Components {
			if c.Mode != nil && *c.Mode == auto {
				set(name, off)
			}
		}
	case w.components == nil:
		p.Settings.Mode = &auto
		if !all && p.Settings.CreateHPA == nil {
			p.Settings.CreateHPA = &create
		}
		for name, c := range p.Components {
			c.Mode = nil
			p.Components[name] = c
		}
	default:
		if !managed {
			// The service being on turns on none of its components by itself.
			for _, name := range names {
				set(name, before[name])
			}
			p.Settings.Mode = &auto
		}
		for _, c := range w.components {
			switch {
			case c.Managed:
				set(c.Name, auto)
				if s := p.Components[c.Name]; before[c.Name] != auto && s.CreateHPA == nil && p.Settings.CreateHPA == nil {
					s.CreateHPA = &create
					p.Components[c.Name] = s
				}
			case before[c.Name] == auto:
				set(c.Name, off)
			}
		}
	}
	for name, c := range p.Components {
		if reflect.ValueOf(c).IsZero() {
			delete(p.Components, name)
		}
	}
}
