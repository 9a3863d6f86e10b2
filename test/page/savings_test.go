//go:build page

package page

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
)

// saved gives a world 90 days of some components, each of a service of its own.
func (w *world) saved(components int) {
	store := artifact.New(w.bucket, artifact.Options{})
	for age := 89; age >= 0; age-- {
		table := daily.Table{Day: noon.Truncate(24*time.Hour).AddDate(0, 0, -age)}
		for i := range components {
			table.Of(schemas.ComponentID{Namespace: fmt.Sprint("team-", i%2), Service: fmt.Sprint("service-", i), Component: "web"}).Balance = &daily.Balance{
				With: daily.Scaling{Short: 2, Hours: float64(94 + 16*(i%2))}, Alone: daily.Scaling{Short: 9 + age%7, Hours: 100},
				Starts: &daily.Starts{With: 40, Alone: 30}, Requests: schemas.Requests{schemas.CPU: 1},
			}
		}
		must(0, daily.Write(w.t.Context(), store, "test", table))
	}
	must(0, w.server.Refresh(w.t.Context()))
}

func TestSavings(t *testing.T) {
	w := newWorld(t, setup{empty: true})
	p := newTab(t, desk)
	p.open(w.url + "#/savings")
	p.sees("No results for mode Auto in this period")
	w.saved(4)
	p.click("button", "7 days")
	for _, text := range []string{"280 fewer", "56 instead of 336", "56 more", "280 more", "2.80 more", "42 fewer"} {
		p.sees(text)
	}
	p.click("button", "Namespaces")
	p.click("a", "team-0")
	p.until("only its services count", `document.querySelector('.tiles').textContent.includes('84 fewer') && document.querySelector('.list').textContent.includes('service-2')`)

	p.eval(`(URL.createObjectURL = blob => { window.file = blob; return ''; }, HTMLAnchorElement.prototype.click = () => {}, 0)`, nil)
	p.click("button", "Download CSV")
	p.until("there is a file", `window.file`)
	var file string
	if p.eval(`file.text()`, &file); !strings.HasSuffix(file, "team-0,service-2,Auto,2021-10-16,7,false,14,84,70,658,700,42,280,210,-70,32.9,35,2.1,141,150,9,EUR\n") {
		t.Errorf("the file is\n%s", file)
	}
	p.silent()
}

func TestSavingsListWhatAnOffPeakMinimumWouldSave(t *testing.T) {
	w := newWorld(t, setup{empty: true})
	table := daily.Table{Day: noon.Truncate(24*time.Hour).AddDate(0, 0, -1)}
	c := table.Of(schemas.ComponentID{Namespace: "team", Service: "shop", Component: "web"})
	c.Balance = &daily.Balance{Starts: &daily.Starts{}, Requests: schemas.Requests{schemas.CPU: 1}}
	c.Choice = &schemas.Choice{Days: 7, OffPeakSaving: &schemas.OffPeakSaving{MinReplicas: 3, Instead: 10, Without: schemas.Outcome{Hours: 1680}, With: schemas.Outcome{Hours: 980}}}
	must(0, daily.Write(t.Context(), artifact.New(w.bucket, artifact.Options{}), "test", table))
	must(0, w.server.Refresh(t.Context()))
	p := newTab(t, desk)
	p.open(w.url + "#/savings")
	for _, text := range []string{"What a lower minimum in quiet hours would save", "3 instead of 10", "700 fewer", "980 instead of 1,680", "150.00 less"} {
		p.sees(text)
	}
	p.silent()
}

// The time from loading the page to the 90 days of 1,000 components.
func BenchmarkSavings(b *testing.B) {
	w := newWorld(b, setup{empty: true})
	w.saved(1000)
	p := newTab(b, desk)
	for b.Loop() {
		p.open(w.url + "#/savings?days=90")
		p.until("it is drawn", `document.querySelector('.plot canvas') && /on 90 days with data[^]*of 1,000/.test(document.body.innerText)`)
	}
}
