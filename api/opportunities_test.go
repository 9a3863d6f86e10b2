package api

import (
	"testing"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
)

func TestEachOpportunityHasTheCommandThatShowsIt(t *testing.T) {
	id := wire.ComponentID{Namespace: "prod", Service: "shop", Component: "web"}
	r := &roster{known: &known{components: []component{{Component: wire.Component{ID: id}}}}, facts: []facts{{decided: &view.Newest{Advised: true}}}}
	got := r.opportunities([]int32{0}, []wire.OffPeakSaving{{Component: id}})
	if len(got) != 2 || got[0].Command != "selfscale explain prod/shop/web -o wide" || got[1].Kind != "OffPeak" || got[1].Command != "selfscale savings" {
		t.Errorf("the opportunities are %+v", got)
	}
}
