package controller

import (
	"testing"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestANewControllerAsksForARunIfTheDefaultsHaveChanged(t *testing.T) {
	decision := &schemas.Decision{Policy: schemas.Policy{Mode: schemas.Auto, Defaults: "old"}}
	for digest, want := range map[string]bool{"old": false, "new": true, "": true} {
		if got := undecided(&Component{Mode: schemas.Auto, Defaults: digest}, &Component{}, false, decision); got != want {
			t.Errorf("with the defaults %q, it asks for a run: %t, want %t", digest, got, want)
		}
	}
}

func TestAnEditWhileNoControllerRanStartsARun(t *testing.T) {
	decision := &schemas.Decision{Policy: schemas.Policy{Mode: schemas.Auto}}
	for _, edited := range []bool{false, true} {
		if got := undecided(&Component{Mode: schemas.Auto, Edited: edited}, &Component{}, false, decision); got != edited {
			t.Errorf("with a policy that was edited: %t, a run is asked for: %t", edited, got)
		}
	}
}
