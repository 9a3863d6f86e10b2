//go:build page

package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// views are the page's views with what says that one is there.
var views = []struct{ name, hash, ready string }{
	{"status", "#/", `document.querySelector('.health .badge') && document.querySelector('.namespaces .total') && document.body.innerText.includes('The pods have no CPU request')`},
	{"namespace", "#/components?namespace=payments", `document.querySelectorAll('tr.row').length === 2 && document.body.innerText.includes('workloads of the namespace payments')`},
	{"components", "#/components", `document.querySelectorAll('.list.components tr.row a').length >= 14 && (innerWidth < 1080 || document.querySelector('.spark path')) && (innerWidth > 760 || document.querySelector('.spark-place').offsetHeight) && document.querySelector('.story section')`},
	{"ready-for-auto", "#/components?show=promotion", `document.querySelectorAll('.fault').length === 3 && /Yes\. In the 7 days[^]*No\. Floors would not[^]*Unknown\./.test(document.body.innerText)`},
	{"attention", "#/components?show=attention", `document.body.innerText.includes('What is wrong') && document.body.innerText.includes('no CPU request')`},
	{"group", "#/components?service=shop/catalogue&sort=saved", `document.querySelector('.service-line .modes') && document.querySelectorAll('tr.row').length === 2`},
	{"shadow", "#/components/shop/catalogue/images", `document.querySelectorAll('.plot canvas').length === 2 && document.body.innerText.includes('Ready for mode Auto.')`},
	{"component", "#/components/shop/checkout/api", `document.querySelectorAll('.plot canvas').length === 2 && document.querySelector('.explanation .clamp, .explanation .unlimited')`},
	{"savings", "#/savings", `document.querySelector('.plot canvas') && document.querySelector('.list.savings a')`},
	{"decisions", "#/decisions", `document.querySelectorAll('.list.decisions a').length > 50`},
	{"runs", "#/runs", `document.querySelector('.list.runs a')`},
	{"run", "#/runs/infer-1", `document.querySelector('.list.steps') && document.body.innerText.includes('Succeeded')`},
	{"accuracy", "#/accuracy", `document.querySelector('.plot canvas') && document.querySelector('.list.accuracy a')`},
	{"settings", "#/components/shop/checkout/api?edit=yes", `[...document.querySelectorAll('dialog button')].some(b => b.textContent === 'Schedule a floor') && document.querySelectorAll('.plot canvas').length === 2`},
	{"not-found", "#/nowhere", `document.querySelector('.missing')`},
}

// unfolded are the details that are opened in some views, so that they are checked too.
var unfolded = map[string]string{"component": ".floor details", "accuracy": ".models details"}

// Every view, in both colours and both widths: nothing in the console, nothing
// serious for axe-core, and nothing wider than the window.
func TestViews(t *testing.T) {
	w := newWorld(t, setup{})
	w.saved(6)
	if _, err := w.submitter.Submit(t.Context(), workflows.Request{Pipeline: "infer", RunID: "infer-1"}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.submitter.Wait(t.Context(), "infer-1"); err != nil {
		t.Fatal(err)
	}
	for _, l := range []struct {
		name string
		look look
	}{
		{"light", desk},
		{"narrow", look{width: 390, height: 844}},
		{"dark", look{width: 1280, height: 900, dark: true}},
		{"narrow-dark", look{width: 360, height: 740, dark: true}},
	} {
		t.Run(l.name, func(t *testing.T) {
			p := newTab(t, l.look)
			p.open(w.url)
			for _, v := range views {
				t.Log(v.name)
				p.goTo(v.hash)
				p.until("the view is drawn", v.ready)
				p.settled()
				if selector := unfolded[v.name]; selector != "" {
					p.eval(fmt.Sprintf(`document.querySelector(%q).open = true`, selector), nil)
				}
				p.accessible()
				p.fits()
				p.uncut()
				p.shoot(v.name + "-" + l.name)
			}
			p.silent()
		})
	}
}

// realised answers with forecasts that were held against what happened, for ten days.
func realised(w http.ResponseWriter, r *http.Request) bool {
	if r.URL.Path != "/v1/accuracy" {
		return false
	}
	a := wire.Accuracy{Basis: "realised", Judged: 1, Closer: 1, Components: []wire.ComponentAccuracy{
		{Component: wire.ComponentID{Namespace: "shop", Service: "checkout", Component: "api"}, Resource: schemas.CPU, Forecaster: schemas.Bank, MAE: .1, Naive: .2},
	}}
	for day := range 10 {
		a.Points = append(a.Points, wire.AccuracyPoint{Time: dawn.Truncate(24*time.Hour).AddDate(0, 0, day-10), Ratio: .5 + .1*float64(9-day), Series: 1})
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(a)
	return true
}

// What is shown where something is missing or wrong.
func TestStates(t *testing.T) {
	for _, tt := range []struct {
		name  string
		setup setup
		gate  func(http.ResponseWriter, *http.Request) bool
		hash  string
		says  []string
	}{
		{"no components", setup{empty: true}, nil, "#/components", []string{"No workloads yet", "it starts in mode Shadow"}},
		{"nothing to sum up", setup{empty: true}, nil, "#/", []string{"No workload was found"}},
		{"no decisions", setup{empty: true}, nil, "#/decisions", []string{"No decisions"}},
		{"no runs", setup{empty: true}, nil, "#/runs", []string{"No runs yet"}},
		{"nothing to compare", setup{empty: true}, nil, "#/accuracy", []string{"Nothing to compare yet", "No training yet"}},
		{"no such component", setup{}, nil, "#/components/shop/checkout/nobody", []string{"There is no workload shop/checkout/nobody"}},
		{"no such run", setup{}, nil, "#/runs/nothing", []string{"There is no run nothing", "Go to the list of runs"}},
		{"a component without requests", setup{}, nil, "#/components/shop/mail/sender", []string{"No CPU request", "Set resources.requests on the containers."}},
		{"a component that is off", setup{}, nil, "#/components/payments/ledger/reader", []string{"The mode is Off"}},
		{"the server fails", setup{}, fails("/v1/components", 500, "samples head 12: manifest must have 3 files, but has 2"), "#/components",
			[]string{"The workloads could not be loaded", "manifest must have 3 files, but has 2", "Try again"}},
		{"no forecast", setup{}, fails("/v1/forecasts", 404, "there is none"), "#/components/shop/checkout/api", []string{"There is no forecast of CPU yet."}},
		{"accuracy as it came", setup{}, realised, "#/accuracy", []string{"with the usage that was then measured", "50 % less error than the baseline", "of 1 series", "series, Thu 21 Oct"}},
		{"no right", setup{}, fails("/v1/models", 403, "reader must have the right to get models"), "#/accuracy", []string{"You do not have permission to see this", "reader must have the right to get models"}},
		{"a proxy's own error", setup{}, func(w http.ResponseWriter, r *http.Request) bool {
			if !strings.HasPrefix(r.URL.Path, "/v1/runs") {
				return false
			}
			w.WriteHeader(http.StatusBadGateway)
			_, _ = w.Write([]byte("<html><body>bad gateway</body></html>"))
			return true
		}, "#/runs", []string{"The runs could not be loaded", "502 Bad Gateway"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, tt.setup)
			w.gate.set(tt.gate)
			p := newTab(t, desk)
			p.open(w.url + tt.hash)
			for _, text := range tt.says {
				p.sees(text)
			}
			p.settled()
			p.accessible()
			p.quiet()
			p.shoot("state-" + strings.ReplaceAll(tt.name, " ", "-"))
		})
	}
}

func TestAShortageIsShown(t *testing.T) {
	w := newWorld(t, setup{})
	w.gate.changes("/v1/components/shop/checkout/api", func(c map[string]any) {
		c["decision"].(map[string]any)["shortage"] = wire.Shortage{Replicas: 26, Allowed: 20, From: noon.Add(time.Hour)}
	})
	p := newTab(t, desk)
	p.open(w.url + "#/components/shop/checkout/api")
	p.sees("Your maxReplicas of 20 is too low from Fri 22 Oct 16:00: the forecast needs up to 26 pods.")
}
