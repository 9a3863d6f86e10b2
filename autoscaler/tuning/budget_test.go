package tuning_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestTheChoiceKeepsToTheBudgetAndSaysWhatALargerOneBuys(t *testing.T) {
	spikes := func(t time.Time) float64 { // floors would have to keep 16 pods nearly all the time
		if t.Minute()%20 == 7 {
			return 8
		}
		return 1
	}
	choose := func(budget float64) schemas.Choice {
		p := policy()
		p.Budget = budget
		choices, err := tuning.Chosen(t.Context(), stored(t, p, map[string]func(time.Time) float64{"web": spikes}), []schemas.Decision{{Component: component("web"), Policy: p}}, today)
		if err != nil {
			t.Fatal(err)
		}
		return choices[component("web")]
	}
	tight := choose(.2)
	if most := 1.2 * tight.Alone.Hours; tight.Floor.Hours > most || tight.Best.Hours > most || tight.Larger == nil {
		t.Fatalf("with a budget of 20 %%, the choice is %+v; want at most %.0f replica-hours, and a larger budget", tight, most)
	}
	promised := tight.Larger
	if got := choose(promised.To); got.Floor.Short > promised.Floor.Short || 2*got.Floor.Short > tight.Floor.Short || got.Larger != nil {
		t.Errorf("a budget of %v was to give %+v instead of %+v, but gives %+v", promised.To, promised.Floor, tight.Floor, got)
	}
}
