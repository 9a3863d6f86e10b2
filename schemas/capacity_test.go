package schemas_test

import (
	"math"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/schemas"
)

func withTarget(target float64) *schemas.Policy {
	p := schemas.DefaultPolicy()
	p.Adopt("HorizontalPodAutoscaler/web", map[schemas.Resource]float64{schemas.CPU: target})
	return &p
}

func TestCapacity(t *testing.T) {
	for _, tt := range []struct {
		target, stated, limit, want float64
		from                        string
	}{
		{.7, 0, 0, 1, schemas.FromDefault},
		{.9, 0, 4, 1, schemas.FromDefault},
		{.35, 0, 0, .4875, schemas.FromTarget},
		{2.1, 0, 0, 3, schemas.FromTarget},
		{.7, 0, 1, .98, schemas.FromLimit},
		{.35, 1, 0, 1, schemas.FromPolicy},
		{.7, 3, 2, 1.96, schemas.FromLimit},
	} {
		p := withTarget(tt.target)
		if p.LimitCPU(tt.limit/2, .5); tt.stated > 0 {
			p.PeakUtilization, p.PeakUtilizationFrom = tt.stated, schemas.FromPolicy
		}
		if got := p.Capacity(schemas.CPU); math.Abs(got.Share-tt.want) > 1e-9 || got.From != tt.from {
			t.Errorf("%+v: the capacity is %s", tt, got)
		}
	}
}

func TestFollowingAdviceMovesNeitherItsEndNorTheCapacity(t *testing.T) {
	for own := 2.; own <= 300; own++ {
		highest := schemas.HighestTarget(own / 100)
		if highest > own/100*8/7+1e-9 {
			t.Errorf("%v %% may become %v", own, highest)
		}
		for next := own; next/100 <= highest; next++ {
			if schemas.HighestTarget(next/100) != highest || withTarget(next/100).Capacity(schemas.CPU) != withTarget(own/100).Capacity(schemas.CPU) {
				t.Errorf("from %v to %v %%, the highest target or the capacity changes", own, next)
			}
		}
	}
}

func TestAShortWindowIsNeverInAPatch(t *testing.T) {
	c := schemas.Choice{Floor: schemas.Outcome{Target: .7}, Best: schemas.Outcome{Quantile: .9, Target: .8, StabilizationSeconds: 60}}
	got := c.Command(schemas.ComponentID{Namespace: "shop", Service: "store", Component: "web"}, "HorizontalPodAutoscaler/web")
	if got != "selfscale manage shop/store/web --tuning apply" {
		t.Errorf("the command is %q", got)
	}
	if got := c.Advice("ScaledObject/web"); strings.Contains(got, "Set it in") {
		t.Errorf("the advice is %q", got)
	}
}
