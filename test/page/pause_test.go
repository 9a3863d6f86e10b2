//go:build page

package page

import (
	"context"
	"testing"
)

func (s *services) Pause(_ context.Context, namespace, service string, paused bool) error {
	s.pauses.Store(namespace+"/"+service, paused)
	return nil
}

func (s *services) paused(namespace, service string) bool {
	value, _ := s.pauses.Load(namespace + "/" + service)
	paused, _ := value.(bool)
	return paused
}

func (s *services) AllPaused() bool { return s.paused("", "") }

func TestPause(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components/" + search.String())
	for _, step := range []struct {
		verb, what, then string
		one, all         bool
	}{
		{"Pause", "group", "Resume group", true, false},
		{"Pause", "all", "All workloads are paused.", true, true},
		{"Resume", "all", "Resume group", true, false},
		{"Resume", "group", "Pause group", false, false},
	} {
		p.click("button", step.verb+" "+step.what)
		p.click("dialog button", step.verb)
		p.sees(step.then)
		p.until("the dialog is closed", `!document.querySelector('dialog')`)
		if one, all := w.services.paused(search.Namespace, search.Service), w.services.AllPaused(); one != step.one || all != step.all {
			t.Errorf("the service is paused: %t, and all: %t; want %+v", one, all, step)
		}
		if step.all {
			p.accessible()
			p.shoot("paused")
		}
	}
	p.silent()
}
