//go:build page

package page

import (
	"fmt"
	"testing"
)

// scrollToRow scrolls the list of workloads by that many rows from the top, and waits until the
// middle of the screen shows a workload.
func (p *tab) scrollToRow(place int) {
	p.t.Helper()
	p.eval(fmt.Sprintf(`scrollTo(0, %d * document.querySelector('tr.row').offsetHeight)`, place), nil)
	p.until("a workload is on the screen", `document.elementFromPoint(innerWidth / 2, innerHeight * .8)?.closest('tr.row')?.querySelector('a')`)
}

// With a large font, a loaded row is higher than one that still waits for its workload. The height
// of a row decides which rows are drawn, so measuring each drawing again could go on for ever.
func TestAListWithALargeFontCanBeScrolledUp(t *testing.T) {
	w := newWorld(t, setup{many: 1000})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)
	p.eval(`(() => { const s = new CSSStyleSheet(); s.insertRule('tr.row a { font-size: 24px !important; }'); document.adoptedStyleSheets = [s]; })()`, nil)
	for place := 900; place > 600; place -= 30 {
		p.scrollToRow(place)
	}
	p.quiet()
}

// How long the page works for a frame, in a list of ten thousand workloads. A finger on a wheel
// moves a hundred pixels in a frame, and the scroll bar any number.
func BenchmarkScrolling(b *testing.B) {
	const frames = 180
	w := newWorld(b, setup{many: 10_000})
	for _, pixels := range []int{100, 400} {
		b.Run(fmt.Sprint(pixels, "px"), func(b *testing.B) {
			p := newTab(b, desk)
			p.open(w.url + "#/components")
			p.until("the list is drawn", `document.querySelector('tr.row a')`)
			before := p.worked()
			for b.Loop() {
				p.eval(fmt.Sprintf(`(async () => {
					scrollTo(0, 0);
					for (let i = 0; i < %d; i++) {
						await new Promise(requestAnimationFrame);
						scrollBy(0, %d);
					}
				})()`, frames, pixels), nil)
			}
			b.ReportMetric((p.worked()-before).Seconds()*1000/float64(b.N*frames), "ms/frame")
		})
	}
}
