package api_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

// saving returns a server with 100 days, of which the last 40 have starts and requests. Each day, shop has
// 4 instead of 20 bad minutes for 8 more replica-hours, and pay would save 6 replica-hours.
func saving(t *testing.T, change ...func(*api.Config)) *apitest.World {
	w := apitest.New(t, []schemas.ComponentID{pay, db, web}, change...)
	for age := 99; age >= 0; age-- {
		balance := func(hours float64, shadow bool) *daily.Balance {
			b := &daily.Balance{Shadow: shadow, With: daily.Scaling{Short: 2, Hours: hours}, Alone: daily.Scaling{Short: 10, Hours: 50}}
			if age < 40 {
				b.Starts, b.Requests = &daily.Starts{With: 9, Alone: 6}, schemas.Requests{schemas.CPU: .5, schemas.Memory: 2 << 30}
			}
			return b
		}
		table, write := daily.Table{Day: apitest.Now.Truncate(aDay).AddDate(0, 0, -age), Components: []daily.Component{
			{ID: pay, Balance: balance(44, true)}, {ID: db, Balance: balance(53, false)}, {ID: web, Balance: balance(55, false)},
		}}, daily.Write
		if age == 0 {
			table.Until, write = apitest.Now, daily.WriteToday
		}
		if age%10 == 2 { // a shard of the review has failed at first
			if err := write(t.Context(), w.Store, "1.0.0", daily.Table{Day: table.Day, Components: append(table.Components[:2:2], daily.Component{ID: web, Unfinished: true})}); err != nil {
				t.Fatal(err)
			}
			w.Refresh(t)
		}
		if err := write(t.Context(), w.Store, "1.0.0", table); err != nil {
			t.Fatal(err)
		}
		if age < 3 {
			w.Refresh(t)
		}
	}
	return w
}

func TestSavings(t *testing.T) {
	registry := prometheus.NewRegistry()
	w := saving(t, func(c *api.Config) { c.Prices, c.Metrics = wire.Prices{CoreHour: .1, GiBHour: .025}, registry }) // 0.1 for a pod
	compare := func(days, with, alone float64) *wire.Comparison {
		return &wire.Comparison{With: days * with, Alone: days * alone, Saved: days * (alone - with)}
	}
	for query, want := range map[string]wire.SavingsSum{
		"":                {KnownDays: 30, BadMinutes: compare(30, 4, 20), ReplicaHours: compare(30, 108, 100), PodStarts: compare(30, 18, 12), Cost: compare(3, 108, 100), CostPerMonth: compare(3, 108, 100)},
		"days=90":         {KnownDays: 90, BadMinutes: compare(90, 4, 20), ReplicaHours: compare(90, 108, 100), PodStarts: compare(40, 18, 12), Cost: compare(4, 108, 100), CostPerMonth: compare(3, 108, 100), Incomplete: true},
		"namespace=other": {},
	} {
		got := read[wire.Savings](t, w, "/v1/savings?"+query)
		if diff := cmp.Diff(want, got.Auto); diff != "" || len(got.Days) != want.KnownDays {
			t.Errorf("%s: %d days (-want +got):\n%s", query, len(got.Days), diff)
		}
	}
	first := read[wire.Savings](t, w, "/v1/savings?days=90&by=namespace&limit=1")
	second := read[wire.Savings](t, w, "/v1/savings?days=90&by=namespace&limit=1&cursor="+url.QueryEscape(first.Next))
	want := []wire.SavingsItem{{Namespace: "prod", Mode: schemas.Auto, SavingsSum: first.Auto}, {Namespace: "prod", Mode: schemas.Shadow, SavingsSum: first.Shadow}}
	if diff := cmp.Diff(want, append(first.Items, second.Items...)); diff != "" || second.Next != "" {
		t.Errorf("two pages (-want +got):\n%s", diff)
	}
	if old := first.Days[0].Auto; old.PodStarts != nil || old.Cost != nil {
		t.Errorf("an old record has the starts %v and the cost %v, want both unknown", old.PodStarts, old.Cost)
	}
	text, err := testutil.CollectAndFormat(registry, expfmt.TypeTextPlain, "selfscaling_saved_cost")
	if line := `selfscaling_saved_cost{days="30",mode="Auto",namespace="prod",service="shop"} -24`; err != nil || !strings.Contains(string(text), line) {
		t.Errorf("%v, the metrics are\n%s\nwant %s", err, text, line)
	}
}

func TestTheCostOfAMonthFollowsFromTheTimeThatIsKnown(t *testing.T) {
	w := apitest.New(t, []schemas.ComponentID{web}, func(c *api.Config) { c.Prices = wire.Prices{CoreHour: .5} })
	for i, step := range []struct {
		minutes int
		want    *wire.Comparison
	}{{360, nil}, {1440, &wire.Comparison{With: 1080, Alone: 1440, Saved: 360}}} { // three pods instead of four
		hours := float64(step.minutes) / 60
		b := &daily.Balance{Minutes: step.minutes, With: daily.Scaling{Hours: 3 * hours}, Alone: daily.Scaling{Hours: 4 * hours}, Starts: &daily.Starts{}, Requests: schemas.Requests{schemas.CPU: 1}}
		if err := daily.Write(t.Context(), w.Store, "1.0.0", daily.Table{Day: apitest.Now.Truncate(aDay).AddDate(0, 0, i-2), Components: []daily.Component{{ID: web, Balance: b}}}); err != nil {
			t.Fatal(err)
		}
		w.Refresh(t)
		if diff := cmp.Diff(step.want, read[wire.Savings](t, w, "/v1/savings").Auto.CostPerMonth); diff != "" {
			t.Errorf("after day %d (-want +got):\n%s", i+1, diff)
		}
	}
}

func TestSavingsAsCSVWithoutPrices(t *testing.T) {
	want := `namespace,service,mode,from,known_days,incomplete,bad_minutes,bad_minutes_alone,bad_minutes_saved,replica_hours,replica_hours_alone,replica_hours_saved,pod_starts,pod_starts_alone,pod_starts_saved,cost,cost_alone,cost_saved,cost_per_month,cost_per_month_alone,cost_per_month_saved,currency
prod,pay,Shadow,FROM,7,false,14,70,56,308,350,42,63,42,-21,,,,,,,
prod,shop,Auto,FROM,7,false,28,140,112,756,700,-56,126,84,-42,,,,,,,
`
	got := do(t, saving(t), call{method: "GET", path: "/v1/savings.csv?days=7"})
	if diff := cmp.Diff(strings.ReplaceAll(want, "FROM", apitest.Now.AddDate(0, 0, -6).Format("2006-01-02")), got.body); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWhatAnSLOShows(t *testing.T) {
	w := apitest.New(t, []schemas.ComponentID{pay, web})
	evidence := &schemas.Evidence{Minutes: 900, Missed: 7, Capacity: 85, Bins: []schemas.UsageBin{{From: 85, To: 90, Minutes: 9, Missed: 7}}}
	table := daily.Table{Day: apitest.Now.Truncate(aDay).Add(-aDay), Components: []daily.Component{
		{ID: pay, Balance: &daily.Balance{}}, {ID: web, Balance: &daily.Balance{SLOMinutes: 900, SLOMissed: 7}, Evidence: evidence},
	}}
	if err := daily.Write(t.Context(), w.Store, "1.0.0", table); err != nil {
		t.Fatal(err)
	}
	w.Refresh(t)
	want := wire.SLOMinutes{Known: 900, Missed: 7}
	if got := read[wire.Savings](t, w, "/v1/savings"); got.Items[0].SLO != nil || got.Auto.SLO == nil || *got.Auto.SLO != want {
		t.Errorf("the savings have %v without an SLO, and %v in all", got.Items[0].SLO, got.Auto.SLO)
	}
	if got := read[wire.Balance](t, w, "/v1/balance"); got.Days[0].Auto.SLO != want || got.Components[1].SLO != want {
		t.Errorf("the balance is %+v", got)
	}
	lines := strings.Fields(do(t, w, call{method: "GET", path: "/v1/savings.csv"}).body)
	if !strings.HasSuffix(lines[0], ",slo_missed_minutes,slo_known_minutes") || !strings.HasSuffix(lines[1], ",,") || !strings.HasSuffix(lines[2], ",7,900") {
		t.Errorf("the file has the lines %q", lines)
	}
	if diff := cmp.Diff(evidence, read[wire.Component](t, w, "/v1/components/"+web.String()).Evidence); diff != "" {
		t.Errorf("the evidence (-want +got):\n%s", diff)
	}
}

func TestSavingsListWhatAnOffPeakMinimumWouldSave(t *testing.T) {
	would := func(id schemas.ComponentID, hours, cores, gib float64) daily.Component {
		saving := &schemas.OffPeakSaving{MinReplicas: 3, Instead: 10, Without: schemas.Outcome{Hours: 1680}, With: schemas.Outcome{Hours: 1680 - hours}}
		return daily.Component{ID: id, Choice: &schemas.Choice{Days: 7, OffPeakSaving: saving}, Balance: &daily.Balance{Requests: schemas.Requests{schemas.CPU: cores, schemas.Memory: gib * (1 << 30)}}}
	}
	for _, tt := range []struct {
		prices wire.Prices
		query  string
		age    int
		want   string
	}{
		{wire.Prices{}, "", 1, "web 700, db 140, "},
		{wire.Prices{CoreHour: .1, GiBHour: .025}, "", 1, "db 140 for 540, web 700 for 225, "},
		{wire.Prices{}, "namespace=other", 1, ""},
		{wire.Prices{}, "", 4, ""},
	} {
		w := apitest.New(t, []schemas.ComponentID{pay, db, web}, func(c *api.Config) { c.Prices = tt.prices })
		table := daily.Table{Day: apitest.Now.Truncate(aDay).AddDate(0, 0, -tt.age), Components: []daily.Component{{ID: pay, Choice: &schemas.Choice{}}, would(db, 140, 1, 32), would(web, 700, .5, 1)}}
		if err := daily.Write(t.Context(), w.Store, "1.0.0", table); err != nil {
			t.Fatal(err)
		}
		w.Refresh(t)
		got := ""
		for _, x := range read[wire.Savings](t, w, "/v1/savings?"+tt.query).OffPeak {
			got += fmt.Sprint(x.Component.Component, " ", x.ReplicaHours.Saved)
			if x.CostPerMonth != nil {
				got += fmt.Sprint(" for ", x.CostPerMonth.Saved)
			}
			got += ", "
		}
		if got != tt.want {
			t.Errorf("with the prices %+v, %q and a table of %d days ago: %q, want %q", tt.prices, tt.query, tt.age, got, tt.want)
		}
	}
}
