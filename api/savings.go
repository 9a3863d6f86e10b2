package api

import (
	"bytes"
	"context"
	"encoding/csv"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// SavingsChoice says which savings a caller wants. Its name is exported for huma alone.
type SavingsChoice struct {
	Days      int          `query:"days" minimum:"1" maximum:"90" default:"30" doc:"The number of UTC days, of which today is the last"`
	By        string       `query:"by" enum:"namespace,service" default:"service" doc:"Whether the savings are summed up by namespace or by service"`
	Namespace string       `query:"namespace" maxLength:"63" doc:"The namespace, or - for workloads without one"`
	Service   string       `query:"service" maxLength:"63"`
	Mode      schemas.Mode `query:"mode" enum:"Shadow,Auto" doc:"Only the items of this mode"`
}

type savingsInput struct {
	SavingsChoice
	wire.Page
}

type savingsOutput struct {
	StaleSince string `header:"Self-Scaling-Stale-Since"`
	Body       wire.Savings
}

type csvOutput struct {
	ContentType string `header:"Content-Type" hidden:"true"`
	Disposition string `header:"Content-Disposition"`
	Body        []byte
}

func (s *Server) addSavings(api huma.API) {
	read := route{verb: access.Get, resource: "components", filtered: true}
	huma.Register(api, s.operation(http.MethodGet, "/v1/savings", "get-savings", "What self-scaling has saved and cost, by namespace or service", read), s.getSavings)
	op := s.operation(http.MethodGet, "/v1/savings.csv", "get-savings-csv", "All items of the savings, for a spreadsheet", read)
	op.Responses = map[string]*huma.Response{"200": {Description: "OK", Content: map[string]*huma.MediaType{"text/csv": {Schema: &huma.Schema{Type: huma.TypeString}}}}}
	huma.Register(api, op, s.getSavingsCSV)
}

func (s *Server) savings(ctx context.Context, c SavingsChoice) wire.Savings {
	all := s.config.View.Savings(view.SavingsQuery{Namespace: c.Namespace, Service: c.Service, Days: c.Days, ByService: c.By == "service", Prices: s.config.Prices, Scope: scopeOf(ctx)})
	all.Items = slices.DeleteFunc(all.Items, func(x wire.SavingsItem) bool { return c.Mode != "" && x.Mode != c.Mode })
	all.Total = len(all.Items)
	return all
}

func (s *Server) getSavings(ctx context.Context, in *savingsInput) (*savingsOutput, error) {
	asked, after := question("savings", strconv.Itoa(in.Days), in.By, in.Namespace, in.Service, string(in.Mode)), 0
	if err := decodeCursor(in.Cursor, asked, &after); err != nil {
		return nil, fail(ctx, err)
	}
	out := &savingsOutput{Body: s.savings(ctx, in.SavingsChoice)}
	from := min(max(0, after), out.Body.Total)
	to := min(from+in.Limit, out.Body.Total)
	if out.Body.Items = out.Body.Items[from:to]; to < out.Body.Total {
		out.Body.Next = encodeCursor(asked, to)
	}
	if since := s.staleSince(); since != nil {
		out.Body.StaleSince, out.StaleSince = since, since.Format(time.RFC3339)
	}
	return out, nil
}

// savedMeasures are the columns of the CSV and the metrics.
var savedMeasures = []struct {
	name, text string
	of         func(*wire.SavingsSum) *wire.Comparison
}{
	{"bad_minutes", "Bad minutes", func(s *wire.SavingsSum) *wire.Comparison { return s.BadMinutes }},
	{"replica_hours", "Replica-hours", func(s *wire.SavingsSum) *wire.Comparison { return s.ReplicaHours }},
	{"pod_starts", "Pod starts", func(s *wire.SavingsSum) *wire.Comparison { return s.PodStarts }},
	{"cost", "Money", func(s *wire.SavingsSum) *wire.Comparison { return s.Cost }},
}

func (s *Server) getSavingsCSV(ctx context.Context, in *SavingsChoice) (*csvOutput, error) {
	all := s.savings(ctx, *in)
	if all.Loading {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeUnavailable, "the oldest days are not read yet"))
	}
	rows := [][]string{{"namespace", "service", "mode", "from", "known_days", "incomplete"}}
	for _, m := range savedMeasures {
		rows[0] = append(rows[0], m.name, m.name+"_alone", m.name+"_saved")
	}
	rows[0] = append(rows[0], "cost_per_month", "cost_per_month_alone", "cost_per_month_saved", "currency")
	withSLO := all.Auto.SLO != nil || all.Shadow.SLO != nil
	if withSLO {
		rows[0] = append(rows[0], "slo_missed_minutes", "slo_known_minutes")
	}
	for _, x := range all.Items {
		row := []string{cell(x.Namespace), cell(x.Service), string(x.Mode), all.From.Format(time.DateOnly), strconv.Itoa(x.KnownDays), strconv.FormatBool(x.Incomplete)}
		for _, m := range savedMeasures {
			row = append(row, comparisonCells(m.of(&x.SavingsSum))...)
		}
		row = slices.Concat(row, comparisonCells(x.CostPerMonth), []string{cell(s.config.Prices.Currency)})
		if x.SLO != nil {
			row = append(row, strconv.Itoa(x.SLO.Missed), strconv.Itoa(x.SLO.Known))
		} else if withSLO {
			row = append(row, "", "")
		}
		rows = append(rows, row)
	}
	var b bytes.Buffer
	if err := csv.NewWriter(&b).WriteAll(rows); err != nil {
		return nil, fail(ctx, err)
	}
	return &csvOutput{"text/csv; charset=utf-8", `attachment; filename="savings.csv"`, b.Bytes()}, nil
}

// comparisonCells returns the three cells of a comparison, which may be nil.
func comparisonCells(c *wire.Comparison) []string {
	if c == nil {
		return make([]string, 3)
	}
	number := func(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }
	return []string{number(c.With), number(c.Alone), number(c.Saved)}
}

// cell keeps a spreadsheet from taking a name for a formula.
func cell(name string) string {
	if strings.IndexAny(name, "=+-@\t\r") == 0 {
		return "'" + name
	}
	return name
}
