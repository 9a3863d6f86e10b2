//go:build page

package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

var (
	images = schemas.ComponentID{Namespace: "shop", Service: "catalogue", Component: "images"}  // Shadow
	search = schemas.ComponentID{Namespace: "shop", Service: "catalogue", Component: "search"}  // Auto
	reader = schemas.ComponentID{Namespace: "payments", Service: "ledger", Component: "reader"} // Off
)

// switchOf selects the buttons of a component's or a service's mode.
func switchOf(name string) string { return fmt.Sprintf(`[aria-label^="Mode of %s"] button`, name) }

// pressed is true once the mode of name is shown.
func pressed(name string, mode schemas.Mode) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].find(b => b.textContent === %q).getAttribute('aria-pressed') === 'true'`, switchOf(name), mode)
}

func (w *world) hasMode(id schemas.ComponentID, want schemas.Mode) {
	w.t.Helper()
	if got := w.services.mode(id); got != want {
		w.t.Errorf("the mode of %s is %s, want %s", id, got, want)
	}
}

func TestSwitchMode(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	name := images.String()

	p.click(switchOf(name), "Auto")
	p.sees("Switch " + name + " to Auto?")
	for _, text := range []string{
		"raises minReplicas of HPA catalogue-images", "between your minReplicas (2) and your maxReplicas (20)",
		"Above the floor, the autoscaler still adds and removes pods", "Your own settings are restored", "the floor would be",
	} {
		p.sees(text)
	}
	p.accessible()
	p.fits()
	p.shoot("confirm-auto")
	p.press(kb.Escape)
	p.until("the dialog is closed", `!document.querySelector('dialog')`)
	w.hasMode(images, schemas.Shadow)

	p.click(switchOf(name), "Auto")
	p.click("dialog button", "Switch to Auto")
	p.sees(name + " is now in mode Auto.")
	p.until("the switch shows it", pressed(name, schemas.Auto))
	w.hasMode(images, schemas.Auto)
	if got := p.focused(); got != "Auto" {
		t.Errorf("after the dialog the focus is on %q, want the button that opened it", got)
	}

	// Leaving Auto has consequences as well; going from Off to Shadow has none.
	p.click(switchOf(search.String()), "Off")
	p.sees("self-scaling stops computing floors.")
	p.sees("The floor of " + search.String() + " is ")
	p.fits()
	p.shoot("confirm-off")
	p.click("dialog button", "Cancel")
	p.until("the dialog is closed", `!document.querySelector('dialog')`)
	w.hasMode(search, schemas.Auto)
	p.click(switchOf(reader.String()), "Shadow")
	p.until("the switch shows it", pressed(reader.String(), schemas.Shadow))
	w.hasMode(reader, schemas.Shadow)
	p.silent()
}

func TestSwitchService(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.click("a", "shop / catalogue")
	p.until("only the service is listed", `document.querySelectorAll('tr.row').length === 2`)
	p.click(switchOf("group shop/catalogue"), "Auto")
	p.sees("1 workload will change: images.")
	p.click("dialog button", "Switch to Auto")
	p.sees("All workloads of group shop/catalogue are now in mode Auto.")
	p.until("the service's switch shows it", pressed("group shop/catalogue", schemas.Auto))
	w.hasMode(images, schemas.Auto)
	w.hasMode(search, schemas.Auto)
	// A component that comes later has the service's mode too.
	w.hasMode(schemas.ComponentID{Namespace: "shop", Service: "catalogue", Component: "new"}, schemas.Auto)
	p.silent()
}

// Between reading and writing somebody else may have changed the same.
func TestSwitchMeetsAnotherChange(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	name := images.String()
	p.click(switchOf(name), "Auto")
	p.sees("Switch " + name + " to Auto?")
	if status, body := w.ask("PATCH", "v1/policies/"+name, `{"mode": "Off"}`, http.Header{"Content-Type": {"application/merge-patch+json"}}); status != http.StatusOK {
		t.Fatalf("%d %s", status, body)
	}
	p.click("dialog button", "Switch to Auto")
	p.sees("Somebody else has changed " + name + " in the meantime.")
	p.shoot("confirm-conflict")
	w.hasMode(images, schemas.Off)
	p.click("dialog button", "Close")
	p.until("the switch shows the other's mode", pressed(name, schemas.Off))
	p.quiet()
}

func TestStartRun(t *testing.T) {
	w := newWorld(t, setup{})
	var streams atomic.Int32
	w.gate.set(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/events") {
			streams.Add(1)
		}
		return false
	})
	p := newTab(t, desk)
	p.open(w.url + "#/runs")
	p.click("button", "Train now")
	p.until("the run's own view is open", `location.hash.startsWith('#/runs/train-')`)
	p.sees("trainer")
	p.click("button", "Stop")
	p.until("it is stopped", `document.querySelector('.facts .badge').textContent === 'Stopped'`)
	var first string
	p.eval(`location.hash`, &first)
	p.click("button", "Retry")
	p.until("another run is open", fmt.Sprintf(`location.hash.startsWith('#/runs/') && location.hash !== %q`, first))
	p.until("it succeeds", `document.querySelector('.facts .badge')?.textContent === 'Succeeded'`)
	if streams.Load() == 0 {
		t.Error("progress was not followed as a stream of events")
	}
	var address string
	p.eval(`document.querySelector('.actions a').href`, &address)
	if !strings.HasPrefix(address, "https://argo.example/workflows/self-scaling/") {
		t.Errorf("the link to Argo leads to %q", address)
	}
	p.accessible()
	p.click(".subnav a", "Runs")
	p.until("the list has both", `document.querySelectorAll('.list.runs tbody tr').length === 2`)
	p.silent()
}

func TestComponent(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.click("a", "api")
	p.until("the charts are drawn", `document.querySelectorAll('.plot canvas').length === 2`)
	p.settled()
	if got := p.focused(); got != "api" {
		t.Errorf("the focus is on %q, want the heading", got)
	}

	var facts string
	if p.eval(`document.querySelector('.columns .facts').textContent`, &facts); !strings.Contains(facts, "at least 20 replicas") || !strings.Contains(facts, "Evening") {
		t.Errorf("the facts are %q, want the next announced floor among them", facts)
	}

	// What is drawn is the measured usage, in the colour of its line.
	var drawn int
	p.eval(`(() => {
		const c = document.querySelector('.plot canvas'), d = c.getContext('2d').getImageData(0, 0, c.width, c.height).data;
		let n = 0;
		for (let i = 0; i < d.length; i += 4) if (d[i] < 40 && d[i + 1] > 70 && d[i + 1] < 115 && d[i + 2] > 120 && d[i + 2] < 165 && d[i + 3] > 200) n++;
		return n;
	})()`, &drawn)
	if drawn < 500 {
		t.Errorf("the line of the usage has %d points of its colour", drawn)
	}

	// The table has the numbers that the interface has.
	_, body := w.ask("GET", "v1/history/shop/checkout/api?from="+noon.Add(-2*time.Hour).Format(time.RFC3339), "", nil)
	var history wire.History
	if err := json.Unmarshal([]byte(body), &history); err != nil {
		t.Fatal(err)
	}
	newest := history.Buckets[len(history.Buckets)-1]
	p.click("summary", "Show how it was computed")
	p.sees("Time to cover")
	p.click("summary", "Show as a table")
	p.until("the table has a day before now and a day after", `document.querySelectorAll('.as-table tbody tr').length > 185`)
	var row []string
	p.eval(fmt.Sprintf(`import(document.querySelector('script[type=module]').src.replace(/[^/]*$/, 'format.js')).then(f => {
		const at = f.dayAndClock(new Date(%q), 'local');
		const row = [...document.querySelectorAll('.as-table tbody tr')].find(r => r.children[0].textContent === at);
		return [[...row.children].map(c => c.textContent), f.cores(%v), f.cores(%v), String(%d)];
	}).then(([row, mean, peak, replicas]) => [row[1] === mean ? 'mean' : row[1] + ' is not ' + mean, row[2] === peak ? 'peak' : row[2] + ' is not ' + peak, row[5] === replicas ? 'replicas' : row[5] + ' is not ' + replicas])`,
		newest.Start.Format(time.RFC3339), newest.CPU.Mean, newest.CPU.Max, *newest.Replicas), &row)
	if got := strings.Join(row, ", "); got != "mean, peak, replicas" {
		t.Error(got)
	}
	p.accessible()

	p.click("button", "Memory")
	p.until("the table shows memory", `document.querySelector('.as-table tbody').textContent.includes('GiB')`)
	p.click("button", "7 days")
	p.until("the table reaches further back", `document.querySelectorAll('.as-table tbody tr').length > 400`)

	p.click("summary", "Show the decisions behind the forecast-based floors")
	p.click("button", "Why: shop/checkout/api")
	p.until("an earlier decision is explained", `document.querySelectorAll('.explanation').length === 2`)
	p.fits()
	p.silent()
}

// The cursor tells the values below it in both charts.
func TestCursor(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components/payments/ledger/writer")
	p.until("the charts are drawn", `document.querySelectorAll('.plot canvas').length === 2`)
	p.settled()
	var at struct{ X, Y float64 }
	p.eval(`(() => { const b = document.querySelector('.u-over').getBoundingClientRect(); return {x: b.x + b.width * .3, y: b.y + b.height / 2}; })()`, &at)
	p.do(hover(at.X, at.Y))
	p.until("both legends tell the same time", `(() => { const [a, b] = [...document.querySelectorAll('.legend .when')].map(e => e.textContent); return a !== '' && a === b; })()`)
	p.until("and the values", `/[0-9]/.test(document.querySelector('.key b').textContent)`)
	p.shoot("cursor")
	p.silent()
}

// With ten thousand components, each is found at once, counts are true, and each part of the list can be reached.
func TestManyComponents(t *testing.T) {
	const many = 10_000
	w := newWorld(t, setup{many: many})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)
	p.sees("10,007 workloads")
	faults := 11 // and those whose maxReplicas is too low
	for _, c := range read[wire.ComponentList](w, "v1/components?state=attention").Items {
		if c.Decision != nil && c.Decision.Shortage != nil {
			faults++
		}
	}
	attention := fmt.Sprint(faults, " workloads need attention")
	p.sees(attention)
	p.until("only what is near the screen is there", `document.querySelectorAll('tr.row').length < 100`)

	// What is wrong can be read without opening anything, at any width.
	p.click("a", attention)
	for _, width := range []int64{1280, 1920, 900, 390} {
		p.see(look{width: width, height: 900})
		p.sees("Deployment part-999 cannot be scaled.")
		p.sees("Set resources.requests on the containers.")
		p.uncut()
		p.shoot(fmt.Sprint("attention-", width))
	}
	p.see(desk)
	p.open(w.url + "#/components?search=part-999")
	p.sees("Cannot be scaled")
	p.open(w.url + "#/components")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)

	// The search is the first thing that a user does. It is timed from the last key on.
	const row = `document.querySelector('tr.row a')?.textContent`
	p.click("[type=search]", "Search workloads")
	p.press("part-9123")
	var took float64
	p.eval(`new Promise(done => {
		const began = performance.now();
		const look = () => (`+row+` === 'part-9123' ? done(performance.now() - began) : requestAnimationFrame(look));
		look();
	})`, &took)
	t.Logf("found after %.0f ms", took)
	p.sees("1 of 10,007 workloads")
	p.until("the search is in the address", `location.hash.endsWith('?search=part-9123')`)
	p.press("x")
	p.sees("Nothing matches")

	// A link shows the same to others.
	p.open(w.url + "#/components?search=part-12&show=Shadow&sort=name")
	p.until("the search of the link is made", row+` === 'part-12'`)
	var names []string
	p.eval(`[...document.querySelectorAll('tr.row th > a:first-child')].slice(0, 3).map(a => a.textContent)`, &names)
	if got := strings.Join(names, " "); got != "part-12 part-120 part-121" {
		t.Errorf("the first components are %s", got)
	}

	// The end of the list is where the scroll bar ends.
	p.open(w.url + "#/components")
	p.until("the list is drawn", row)
	p.eval(`scrollTo(0, document.documentElement.scrollHeight)`, nil)
	p.until("the last component is there", `[...document.querySelectorAll('tr.row a')].some(a => a.textContent === 'sender')`)

	// Rows that have left the screen are let go.
	for place := 0; place < many; place += 500 {
		p.scrollToRow(place)
	}
	var memory float64
	p.eval(`performance.memory.usedJSHeapSize / 2 ** 20`, &memory)
	t.Logf("the tab's scripts hold %.1f MiB", memory)
	if memory > 100 {
		t.Errorf("the tab's scripts hold %.0f MiB", memory)
	}
	p.quiet()
}

// Everything can be done with the keyboard alone.
func TestKeyboard(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)
	p.press(kb.Tab)
	if got := p.focused(); got != "Skip to the content" {
		t.Fatalf("the first stop is %q", got)
	}
	p.press(kb.Enter)
	p.until("the content has the focus", `document.activeElement.tagName === 'MAIN'`)

	// tabTo presses Tab until the focus is within what selector finds.
	tabTo := func(selector string) {
		t.Helper()
		for range 60 {
			p.press(kb.Tab)
			var there bool
			p.eval(fmt.Sprintf(`!!document.activeElement.closest(%q)`, selector), &there)
			if there {
				return
			}
		}
		t.Fatalf("Tab does not lead to %s", selector)
	}
	tabTo(`[aria-label="Mode of ` + images.String() + `"]`)
	if got := p.focused(); got != "Shadow" {
		t.Errorf("the focus enters the switch at %q, want the mode that holds", got)
	}
	p.press(kb.ArrowRight)
	if got := p.focused(); got != "Auto" {
		t.Errorf("an arrow leads to %q, want Auto", got)
	}
	w.hasMode(images, schemas.Shadow) // moving is not choosing
	p.press(kb.Enter)
	p.sees("Switch " + images.String() + " to Auto?")
	for range 5 {
		p.press(kb.Tab)
		var inside bool
		p.eval(`document.activeElement === document.body || !!document.activeElement.closest('dialog')`, &inside)
		if !inside {
			t.Fatalf("Tab leads out of the dialog, to %q", p.focused())
		}
	}
	p.press(kb.Escape)
	p.until("the dialog is closed", `!document.querySelector('dialog')`)
	if got := p.focused(); got != "Auto" {
		t.Errorf("after Escape the focus is on %q, want the button that opened the dialog", got)
	}

	p.goTo("#/components")
	p.eval(`document.querySelector('summary[aria-label=Settings]').focus()`, nil)
	p.press(kb.Enter)
	p.until("the settings are open", `document.querySelector('.menu').open`)
	p.press(kb.Tab, kb.ArrowRight, kb.ArrowRight, kb.Enter)
	p.until("the page is dark", `document.documentElement.dataset.theme === 'dark'`)
	p.press(kb.Escape)
	p.until("the settings are closed", `!document.querySelector('.menu').open`)
	if got := p.focused(); got != "Settings" {
		t.Errorf("after Escape the focus is on %q, want Settings", got)
	}
	p.open(w.url + "#/components")
	p.until("the choice is kept", `document.documentElement.dataset.theme === 'dark'`)
	p.silent()
}

func TestSettingTheZone(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.until("times are the browser's", `/^15:\d\d EES?T$/.test(document.querySelector('.clock').textContent.trim())`)
	p.click("summary", "Settings")
	p.shoot("settings")
	p.click("button", "UTC")
	p.until("times are UTC", `/^12:\d\d UTC$/.test(document.querySelector('.clock').textContent.trim())`)
	p.do(mouseAt(640, 700))
	p.until("a click elsewhere closes the settings", `!document.querySelector('.menu').open`)
}

func TestSignIn(t *testing.T) {
	w := newWorld(t, setup{access: users{}})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.sees("Paste a Kubernetes token.")
	p.accessible()
	p.shoot("sign-in")
	enter := func(token string) {
		t.Helper()
		p.click("#token", "")
		p.eval(`document.querySelector('#token').select()`, nil)
		p.press(token, kb.Enter)
	}
	enter("wrong-token")
	p.sees("The token was not accepted.")

	enter("reader-token")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)
	p.sees("Read only")
	p.until("the switches do nothing", `[...document.querySelectorAll('.modes button')].every(b => b.getAttribute('aria-disabled') === 'true')`)
	p.click(switchOf(reader.String()), "Shadow")
	p.goTo("#/runs")
	p.until("the buttons do nothing", `[...document.querySelectorAll('.actions button')].every(b => b.disabled)`)
	p.accessible()
	w.hasMode(reader, schemas.Off)
	var kept string
	p.eval(`JSON.stringify(localStorage) + document.cookie`, &kept)
	if strings.Contains(kept, "token") {
		t.Errorf("the token is kept beyond the tab: %s", kept)
	}

	p.click("summary", "Settings")
	p.click("button", "Forget the token")
	p.sees("Paste a Kubernetes token.")
	enter("operator-token")
	p.until("the buttons work", `document.querySelector('.actions button') && [...document.querySelectorAll('.actions button')].every(b => !b.disabled)`)
	p.quiet()
}

func TestStoreDown(t *testing.T) {
	w := newWorld(t, setup{speed: 2}) // the faster the clock, the more often the page asks
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)
	w.bucket.broken.Store(true)
	p.sees("has been unreachable since")
	p.sees("connection refused")
	p.sees("queue-consumer-with-a-long-name") // what was read before is still there
	p.accessible()
	p.shoot("store-down")
	w.bucket.broken.Store(false)
	p.until("the banner is gone", `!document.querySelector('.banner')`)
	p.quiet()
}

func TestServerGone(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)
	w.gate.set(gone)
	p.sees("The API does not answer.")
	p.sees("Not connected")
	p.sees("queue-consumer-with-a-long-name")
	p.accessible()
	p.shoot("server-gone")
	w.gate.set(nil)
	p.until("the banner is gone", `!document.querySelector('.banner')`)
	p.quiet()
}

// Behind a proxy's prefix nothing is asked for outside of it.
func TestBelowAPrefix(t *testing.T) {
	w := newWorld(t, setup{base: "/tools/self-scaling"})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.click("a", "api")
	p.until("the charts are drawn", `document.querySelectorAll('.plot canvas').length === 2`)
	p.settled()
	var outside []string
	p.eval(`performance.getEntriesByType('resource').map(e => new URL(e.name).pathname).filter(n => !n.startsWith('/tools/self-scaling/'))`, &outside)
	if len(outside) > 0 {
		t.Errorf("asked for outside of the prefix: %v", outside)
	}
	p.silent()
}

// In a demonstration time runs faster, and stands still when somebody wants to read.
func TestDemonstration(t *testing.T) {
	w := newWorld(t, setup{speed: 300})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.sees("a simulated cluster")
	const clock = `document.querySelector('.clock').textContent`
	var before, after string
	p.eval(clock, &before)
	p.until("minutes pass in seconds", fmt.Sprintf(clock+` !== %q`, before))
	p.shoot("demonstration")
	p.click("button", "Stop the clock")
	p.until("it can go on", `[...document.querySelectorAll('button')].some(b => b.textContent === 'Start the clock')`)
	_, first := w.ask("GET", "v1/status", "", nil)
	p.until("the page has the server's time", clock)
	_, second := w.ask("GET", "v1/status", "", nil)
	if first != second {
		t.Errorf("the clock goes on: %s, then %s", first, second)
	}
	p.click("button", "15 min/s")
	p.eval(clock, &after)
	p.until("time goes on", fmt.Sprintf(clock+` !== %q`, after))
	p.silent()
}

// The settings of a component are changed on the page.
func TestChangeSettings(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components/shop/catalogue/search")
	p.click(".actions button", "Settings")
	p.until("the form is there", `document.querySelector('dialog fieldset input')`)
	p.eval(`document.querySelector('dialog [name=minReplicas]').focus()`, nil)
	p.press("3")
	p.eval(`(() => { const s = document.querySelector('dialog [name=protection]'); s.value = 'strict'; s.dispatchEvent(new Event('change', {bubbles: true})); })()`, nil)
	p.click("dialog button", "Schedule a floor")
	p.until("the floor can be described", `document.querySelector('.announced')`)
	p.accessible()
	p.shoot("settings-announced")
	// Nothing that costs pods is there before somebody writes it.
	p.click("dialog button", "Save")
	p.until("the date is asked for", `document.activeElement.type === 'date'`)
	if got := w.services.settings(search); got.MinReplicas != nil || len(got.Announced) > 0 {
		t.Errorf("an unfinished form has changed the settings to %+v", got)
	}
	fill := func(label, value string) {
		t.Helper()
		p.eval(fmt.Sprintf(`(() => {
			const input = [...document.querySelectorAll('dialog label')].find(l => l.textContent.trim().startsWith(%q)).querySelector('input');
			input.value = %q;
			input.dispatchEvent(new Event('input', {bubbles: true}));
		})()`, label, value), nil)
	}
	for _, f := range [][2]string{{"Date", "2026-11-27"}, {"From", "18:00"}, {"To", "22:00"}, {"Replicas", "12"}} {
		fill(f[0], f[1])
	}
	// What breaks a rule is told in the words of the form.
	fill("Lowest floor", "60")
	p.click("dialog button", "Save")
	p.sees("“Lowest floor” is 60, which is more than “Highest floor” (20).")
	p.shoot("settings-refused")
	fill("Lowest floor", "3")
	fill("CPU target", "1")
	p.click("dialog button", "Save")
	p.sees("“CPU target” must be a whole percentage from 2 to 1000, but is 1")
	fill("CPU target", "")
	p.click("dialog button", "Save")
	p.sees("The settings of shop/catalogue/search were saved.")
	got := w.services.settings(search)
	if got.MinReplicas == nil || *got.MinReplicas != 3 || got.Protection == nil || *got.Protection != "strict" || len(got.Announced) != 1 || got.Announced[0].TimeZone != "Europe/Athens" || got.Announced[0].Date != "2026-11-27" || got.Announced[0].MinReplicas != 12 {
		t.Errorf("the settings are %+v", got)
	}
	p.quiet()
}

// The browser is in Athens, two hours ahead of UTC in March.
func TestChangeTheBudgetAndIgnoreAPeriod(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components/shop/catalogue/search")
	p.sees("at most 50 % more replica-hours")
	p.click(".actions button", "Settings")
	p.until("the form is there", `document.querySelector('dialog fieldset input')`)
	p.click("dialog button", "Ignore a period")
	p.until("the period can be described", `document.querySelector('.ignored')`)
	p.accessible()
	fill := func(label, value string) {
		t.Helper()
		p.eval(fmt.Sprintf(`(() => {
			const input = [...document.querySelectorAll('dialog label')].find(l => l.textContent.trim().startsWith(%q)).querySelector('input');
			input.value = %q;
			input.dispatchEvent(new Event('input', {bubbles: true}));
		})()`, label, value), nil)
	}
	fill("Budget", "20")
	fill("From", "2026-03-17T12:00")
	fill("To", "2026-03-17T11:00")
	p.click("dialog button", "Save")
	p.sees("to must be after from")
	fill("To", "2026-03-17T15:00")
	p.shoot("settings-ignored")
	p.click("dialog button", "Save")
	p.sees("The settings of shop/catalogue/search were saved.")
	got := w.services.settings(search)
	if got.Budget == nil || *got.Budget != 20 || len(got.Ignored) != 1 || got.Ignored[0].From != "2026-03-17T10:00:00Z" || got.Ignored[0].To != "2026-03-17T13:00:00Z" {
		t.Errorf("the settings are %+v", got)
	}
	p.quiet()
}

// The first cards say what the floors were worth, in minutes that an operator can judge.
func TestStory(t *testing.T) {
	sum := func(components, short, alone int) wire.BalanceSum {
		return wire.BalanceSum{Components: components, ShortMinutes: short, ShortMinutesAlone: alone, AvoidedMinutes: alone - short, ReplicaHours: 2484.4, ReplicaHoursAlone: 2300}
	}
	for _, tt := range []struct {
		name         string
		auto, shadow wire.BalanceSum // of each of two days
		says         []string
	}{
		{"in Auto", sum(2, 205, 890), sum(1, 900, 1), []string{
			"685 fewer bad minutes", "205 instead of 890 with the autoscalers alone, for 2,484 replica-hours instead of 2,300.",
			"The last 2 days\n", "77 % fewer bad minutes", "410 instead of 1,780 with the autoscalers alone."}},
		{"in Shadow", sum(0, 0, 0), sum(1, 10, 40), []string{"75 % fewer bad minutes", "The last 2 days, if the mode had been Auto", "20 instead of 80 with the autoscalers alone."}},
		{"worse", sum(1, 40, 10), sum(0, 0, 0), []string{"60 more bad minutes", "80 instead of 20 with the autoscalers alone."}},
		{"nothing to avoid", sum(1, 0, 0), sum(0, 0, 0), []string{"No bad minute"}},
		{"nothing known", sum(0, 0, 0), sum(0, 0, 0), []string{"No results yet"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, setup{})
			w.gate.changes("/v1/balance", func(b map[string]any) {
				b["days"] = []wire.BalanceDay{{Day: dawn.AddDate(0, 0, -1), Auto: tt.auto, Shadow: tt.shadow}, {Day: dawn, Until: &noon, Auto: tt.auto, Shadow: tt.shadow}}
			})
			p := newTab(t, desk)
			p.open(w.url + "#/components")
			for _, text := range tt.says {
				p.sees(text)
			}
			p.shoot("story-" + strings.ReplaceAll(tt.name, " ", "-"))
			p.silent()
		})
	}
}

// Advice is plain, one click and Save follow it, and its command can be copied.
func TestAdvice(t *testing.T) {
	choice := schemas.Choice{
		Days: 7, Alone: schemas.Outcome{Target: .7, Short: 155, Hours: 100},
		Floor: schemas.Outcome{Quantile: .7, Target: .7, Short: 104, Hours: 107}, Best: schemas.Outcome{Quantile: .7, Target: .8, Short: 118, Hours: 101},
	}
	command := choice.Command(search, "HorizontalPodAutoscaler/catalogue-search")
	w := newWorld(t, setup{})
	w.gate.changes("/v1/components/"+search.String(), func(c map[string]any) {
		d := c["decision"].(map[string]any)
		d["replay"], d["advice"], d["adviceCommand"] = choice.Explain(), choice.Advice(""), command
	})
	for _, l := range []look{desk, {width: 390, height: 800, dark: true}} {
		p := newTab(t, l)
		p.open(w.url + "#/components/" + search.String())
		p.sees(choice.Advice(""))
		p.settled()
		p.fits()
		p.shoot(fmt.Sprint("advice-", l.width))
		var text string
		if p.eval(`document.body.innerText`, &text); strings.Contains(text, "kubectl") || strings.Contains(text, "quantile") {
			t.Errorf("the page speaks of kubectl or quantiles:\n%s", text)
		}
		p.click("button", "Let self-scaling tune this HPA")
		p.until("the dialog has chosen to apply it", `document.querySelector('dialog [name=tuning]')?.value === 'apply'`)
		p.click("summary", "Or change the HPA yourself")
		p.until("the whole command can be seen", `document.querySelector('.command').getBoundingClientRect().height > 0`)
		p.eval(`(() => { const c = document.querySelector('.command'); return c.scrollWidth > c.clientWidth ? 'it does not fit' : c.textContent; })()`, &text)
		if text != command {
			t.Errorf("the command is %s, want %s", text, command)
		}
		p.accessible()
		p.fits()
		p.shoot(fmt.Sprint("advice-settings-", l.width))
		p.click("dialog button", "Save")
		p.until("the dialog is closed", `!document.querySelector('dialog')`)
		if got := w.services.settings(search); got.Tuning == nil || *got.Tuning != "apply" || got.CPUUtilization != nil {
			t.Errorf("the settings are %+v, want tuning: apply and no CPU target", got)
		}
		p.silent()
	}
}

// An opened decision is in the address, and does not scroll away.
func TestOpenedDecision(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/decisions")
	p.click("button", "Why: shop/checkout/api")
	p.until("it is explained", `document.querySelector('tr.detail .explanation')`)
	var link string
	p.eval(`location.href`, &link)
	other := newTab(t, desk)
	other.open(link)
	other.until("the link opens the same", `document.querySelector('tr.detail .explanation')`)
	other.accessible()
	// One that the list does not have is shown above it.
	other.open(strings.Replace(link, "#/decisions?", "#/decisions?reason=NotManaged&", 1))
	other.until("it is there all the same", `document.querySelector('#opened') && document.querySelector('.explanation')`)
	p.silent()
	other.silent()
}

// What is loaded before the page can be used, and how long that takes here.
func TestSizeAndSpeed(t *testing.T) {
	w := newWorld(t, setup{})
	p := newTab(t, desk)
	p.open(w.url + "#/components")
	p.until("the list is drawn", `document.querySelector('tr.row a')`)
	p.settled()
	var load struct {
		Files, Plain, Sent int
		First              float64
	}
	p.eval(`(() => {
		const own = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')].filter(e => !e.name.includes('/v1/'));
		return {files: own.length, plain: own.reduce((n, e) => n + e.decodedBodySize, 0), sent: own.reduce((n, e) => n + e.transferSize, 0), first: performance.getEntriesByName('first-contentful-paint')[0]?.startTime};
	})()`, &load)
	if load.Plain > 330_000 || load.Files < 10 {
		t.Errorf("the page must have at most 330000 bytes, but %d files have %d", load.Files, load.Plain)
	}
	t.Logf("%d files, %d bytes, %d sent; first painted after %.0f ms", load.Files, load.Plain, load.Sent, load.First)

	for range 5 {
		p.do(navigate("about:blank"), navigate(w.url+"#/components"))
		p.until("the list is drawn", `document.querySelector('.list.components button[aria-pressed=true]')`)
		p.until("it has said so", `performance.getEntriesByName('usable')[0]`)
		var usable float64
		p.eval(`performance.getEntriesByName('usable')[0]?.startTime`, &usable)
		t.Logf("usable after %.0f ms", usable)
	}
}
