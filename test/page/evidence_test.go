//go:build page

package page

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestTheEvidenceOfAnSLO(t *testing.T) {
	w := newWorld(t, setup{})
	store, id := artifact.New(w.bucket, artifact.Options{}), schemas.ComponentID{Namespace: "shop", Service: "checkout", Component: "api"}
	evidence := &schemas.Evidence{Capacity: 85}
	for i, minutes := range []int{300, 1200, 3100, 3600, 1500, 260, 70, 31, 12, 9} {
		b := schemas.UsageBin{From: int32(55 + 5*i), To: int32(60 + 5*i), Minutes: minutes, Missed: minutes / 30, Unrelated: minutes / 30}
		if b.From >= evidence.Capacity {
			b.Missed = minutes - 1
		}
		evidence.Bins = append(evidence.Bins, b)
	}
	balance := &daily.Balance{Minutes: 1440, SLOMinutes: 1400, SLOMissed: 17}
	must(0, daily.Write(t.Context(), store, "test", daily.Table{Day: noon.Truncate(24 * time.Hour), Components: []daily.Component{{ID: id, Evidence: evidence, Balance: balance}}}))
	set, _, err := forecasts.LatestDecisions(t.Context(), store)
	must(0, err)
	set.Run, set.Now = "with-slo", set.Now.Add(time.Second)
	for i := range set.Decisions {
		set.Decisions[i].SLO = &schemas.SLOStatus{Message: "Misses of the SLO gather above 85 % of the CPU request."}
	}
	_, _, err = forecasts.Write(t.Context(), store, "test", set, nil)
	must(0, err)
	must(0, w.server.Refresh(t.Context()))

	p := newTab(t, desk)
	p.open(w.url + "#/components/" + id.String())
	p.sees("Misses of the SLO gather above 85 %")
	p.until("the bar above the capacity is higher than that below", `(bars => bars.length === 10 && bars[6].getBBox().height > 10 * bars[5].getBBox().height)(document.querySelectorAll('.evidence rect.c-bad'))`)
	p.accessible()
	p.shoot("evidence")
	p.goTo("#/savings")
	p.sees("SLO missed in 17 of 1,400 minutes")
	p.quiet() // these decisions came without forecasts
}
