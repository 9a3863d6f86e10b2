//go:build page

package page

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

var hours = flag.Int("hours", 4, "simulated hours of TestOneFloorOverADay")

// painted notes the last number that a chart has written in bold: that beside the end of the floor.
const painted = `(() => {
	const all = CanvasRenderingContext2D.prototype, fill = all.fillText;
	all.fillText = function (text, ...at) { if (/^(bold|700) /.test(this.font)) this.canvas.dataset.floor = text; fill.call(this, text, ...at); };
})()`

// sameFloor compares header, chart, legend and explanation with the simulated autoscaler. In mode Shadow,
// that must have the user's own number.
const sameFloor = `await fetch('v1/components/%s').then(r => r.json()).then(c => {
	const text = selector => document.querySelector(selector).textContent;
	const auto = c.policy.mode === 'Auto';
	return text('h1') === c.id.component && (auto || c.autoscalerMinReplicas === c.policy.minReplicas) && Number(text('.sources .wins .num')) === c.autoscalerMinReplicas
		&& [text('.floor b'), document.querySelector('canvas[data-floor]').dataset.floor, text('.key:has(.c-line-floor:not(.dot)) b'), text('.floor .step:last-child b')]
			.every(n => Number(n) === (auto ? c.autoscalerMinReplicas : c.floor));
})`

// The real program runs the demonstration. Its clock stops about once an hour, for a look at
// three components.
func TestOneFloorOverADay(t *testing.T) {
	w := serve(t, freeAddress(), "--demo", "--speed=1", "--price-core-hour=0.03", "--price-gib-hour=0.004", "--price-currency=EUR")
	path := func(c wire.Component) string { return "-/" + c.ID.Service + "/" + c.ID.Component }
	for i, c := range read[wire.ComponentList](w, "v1/components").Items {
		if i%3 == 1 {
			w.patch("v1/policies/"+path(c), `{"mode": "Shadow"}`)
		}
	}
	p := newTab(t, desk)
	p.open(w.url + "#/runs")
	p.eval(painted, nil)
	start, looks, live, shown := read[wire.Status](w, "v1/status").Now, 0, map[schemas.Mode]int{}, map[schemas.Mode]string{}
	for hour := 1; hour <= *hours || len(live) < 2 && hour <= 72; hour++ {
		w.patch("v1/clock", `{"speed": 7200}`)
		eventually(t, "an hour passes", func() bool {
			s := read[wire.Status](w, "v1/status")
			return s.Now.Sub(start) >= time.Duration(hour)*time.Hour && s.Freshness.Forecast != nil
		})
		w.patch("v1/clock", `{"speed": 0}`)
		all := read[wire.ComponentList](w, "v1/components").Items
		chosen := []wire.Component{all[hour%len(all)]}
		for _, mode := range []schemas.Mode{schemas.Auto, schemas.Shadow} {
			if i := slices.IndexFunc(all, func(c wire.Component) bool {
				return c.Policy.Mode == mode && c.LiveFloor != nil && c.Decision != nil && c.LiveFloor.Replicas > c.Decision.MinReplicas
			}); i >= 0 {
				chosen = append(chosen, all[i])
			}
		}
		for _, c := range chosen {
			p.goTo("#/components/" + path(c))
			p.until("there is one floor", fmt.Sprintf(sameFloor, path(c)))
			now := read[wire.Component](w, "v1/components/"+path(c))
			if now.LiveFloor != nil && now.LiveFloor.Replicas > 0 && strings.Contains(now.FloorWhy, "real-time floor") {
				live[c.Policy.Mode]++
				shown[c.Policy.Mode] = path(c)
			}
			looks++
		}
		p.goTo("#/nowhere")
	}
	if t.Logf("%d looks, at live floors: %v", looks, live); len(live) < 2 {
		t.Error("want live floors in both modes")
	}
	for mode, c := range shown {
		if !slices.ContainsFunc(read[wire.ComponentList](w, "v1/components?mode="+string(mode)).Items, func(c wire.Component) bool {
			m := read[wire.History](w, "v1/history/"+path(c)+"?alone=true").Minutes
			return m != nil && m.Compared > 0 && slices.Max(m.Floor) > c.Policy.MinReplicas
		}) {
			t.Errorf("in mode %s, no history has a floor", mode)
		}
		p.goTo("#/components/" + c + "?range=6")
		p.until("there is one floor", fmt.Sprintf(sameFloor, c))
		p.settled()
		p.accessible()
		p.shoot("day-" + string(mode))
	}
	p.goTo("#/savings")
	p.sees("Cost (EUR)")
	p.shoot("day-savings")

	for name, l := range map[string]look{"light": desk, "dark": {width: 1280, height: 900, dark: true}, "narrow": {width: 390, height: 844}} {
		first := newTab(t, l)
		first.open(w.url)
		first.sees("No problem was found")
		first.settled()
		first.accessible()
		first.shoot("day-status-" + name)
	}

	// The picture of the README shows a workload with a clear daily pattern.
	p.open(w.url + "#/components/-/crane/input2?range=6")
	p.until("the charts are drawn", `document.querySelectorAll('.plot canvas').length === 2`)
	p.settled()
	p.shoot("readme")
	p.quiet()
}

func TestTheHeaderIsOneLine(t *testing.T) {
	w := newWorld(t, setup{speed: 60})
	w.gate.changes("/v1/status", func(s map[string]any) { s["freshness"].(map[string]any)["shippedModel"] = true })
	p := newTab(t, desk)
	p.open(w.url)
	p.sees("Pretrained")
	p.sees("Pause all")
	var height int
	if p.eval(`document.querySelector('.top .status').offsetHeight`, &height); height > 40 {
		t.Errorf("the status in the header is %d px high", height)
	}
}
