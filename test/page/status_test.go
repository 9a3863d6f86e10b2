//go:build page

package page

import "testing"

// The first page of a large installation fits one screen, and leads to the workloads that need attention.
func TestTheStatusOfAThousandWorkloads(t *testing.T) {
	w := newWorld(t, setup{many: 993})
	w.saved(6)
	for name, l := range map[string]look{"light": desk, "dark": {width: 1280, height: 900, dark: true}, "narrow": {width: 390, height: 844}} {
		t.Run(name, func(t *testing.T) {
			p := newTab(t, l)
			p.open(w.url)
			p.until("the namespaces are summed up", `document.querySelector('.namespaces .total')?.textContent.includes('1,000')`)
			p.settled()
			p.accessible()
			p.fits()
			p.shoot("status-thousand-" + name)
			p.until("it fits a desk's screen", `innerWidth < 1000 || document.querySelector('main').getBoundingClientRect().bottom <= innerHeight`)
			p.click(".status-tiles a", "2 workloads")
			p.sees("What is wrong")
			p.silent()
		})
	}
}
