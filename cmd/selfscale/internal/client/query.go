package client

import (
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/chart"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// source is the source of the answers: a store, or an installation.
type source interface {
	// histories returns the usage of a component, or of all if id is nil, in the
	// buckets that begin within [from, to). With zero times, the source chooses the
	// limits.
	histories(ctx context.Context, id *schemas.ComponentID, from, to time.Time) ([]schemas.History, error)
	// forecasts returns the newest forecasts of a resource and the newest decisions,
	// of one component or of all.
	forecasts(ctx context.Context, id *schemas.ComponentID, r schemas.Resource) (forecasts.Set, error)
	// find returns the component that a name means, see [choose].
	find(ctx context.Context, name schemas.ComponentID) (schemas.ComponentID, error)
	// newest returns the time of the newest data.
	newest(ctx context.Context) (time.Time, error)
	Close() error
}

// open opens the source of a query.
func open(ctx context.Context, q cli.Query, c cli.Console) (source, error) {
	if q.Store != "" {
		return queryStore(ctx, q.Store)
	}
	return queryInstallation(ctx, q.ServerOptions, c)
}

// found replaces the name of the component, if there is one, by the component that it means.
func found(ctx context.Context, from source, q *cli.Query) error {
	if q.Component == nil {
		return nil
	}
	id, err := from.find(ctx, *q.Component)
	q.Component = &id
	return err
}

// History is selfscale history.
func History(ctx context.Context, o cli.HistoryOptions, c cli.Console) error {
	from, err := open(ctx, o.Query, c)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := found(ctx, from, &o.Query); err != nil {
		return err
	}
	if o.Since > 0 {
		if o.To, err = from.newest(ctx); err != nil {
			return err
		}
		o.From = o.To.Add(-o.Since)
	}
	histories, err := from.histories(ctx, o.Component, o.From, o.To)
	if err != nil {
		return err
	}
	if o.Component == nil {
		slices.SortStableFunc(histories, func(a, b schemas.History) int { return a.Component.CompareNatural(b.Component) })
		return listHistories(c, o.Query, histories)
	}
	s := histories[0].Series[o.Resource]
	if s == nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s of %s was never measured", o.Resource, o.Component)
	}
	if o.Plot != "" {
		if err := draw(o.Plot, &chart.Chart{Title: o.Component.String(), Subtitle: "usage, all pods", Resource: o.Resource, Usage: points(s)}, c); err != nil || o.Output == "" {
			return err
		}
	}
	rows := make([][]string, 0, s.Len())
	for i, v := range s.Mean {
		if v == v {
			rows = append(rows, []string{instant(s.Time(i)), plain(v), plain(s.Max[i])})
		}
	}
	if o.Output == cli.CSVOutput {
		return writeUsage(c.Out, *o.Component, o.Resource, rows)
	}
	quantity := people(o.Resource)
	columns := []column{
		{key: "time", heading: "TIME (UTC)", left: true, people: minute},
		{key: "mean", heading: "MEAN", people: quantity},
		{key: "max", heading: "HIGHEST", people: quantity},
	}
	if installation, ok := from.(*server); ok && forPeople(o.Output) {
		scaling := installation.scaling(ctx, s)
		columns = append(columns, column{heading: "FLOOR"}, column{heading: "PODS"})
		for i, row := range rows {
			rows[i] = append(row, scaling[row[0]].floor, scaling[row[0]].pods)
		}
	}
	return print(c, o.Output, columns, rows)
}

// writeUsage writes the rows of a component, each with a time, a mean and a maximum, as a file of
// usage that package store/history reads. It ignores the maximum.
func writeUsage(w io.Writer, id schemas.ComponentID, r schemas.Resource, rows [][]string) error {
	all := [][]string{{"time", "namespace", "service", "component", string(r), string(r) + "_max"}}
	for _, row := range rows {
		all = append(all, []string{row[0], id.Namespace, id.Service, id.Component, row[1], row[2]})
	}
	return csv.NewWriter(w).WriteAll(all)
}

func points(s *schemas.Series) []chart.Point {
	out := make([]chart.Point, s.Len())
	for i, v := range s.Mean {
		out[i] = chart.Point{Time: s.Time(i), Value: v}
	}
	return out
}

func listHistories(c cli.Console, q cli.Query, histories []schemas.History) error {
	rows := make([][]string, 0, len(histories))
	for i := range histories {
		h := &histories[i]
		row := []string{h.Component.String(), "", "", "0", "", ""}
		if s := h.Series[q.Resource]; s != nil {
			known := s.Quality()
			measured := s.Measured()
			row[1], row[2] = instant(known.First), instant(known.Last.Add(s.Step))
			row[3] = strconv.FormatFloat(float64(known.Valid)/float64(max(1, measured.Len())), 'f', 3, 64)
			low, high := math.Inf(1), math.Inf(-1)
			for _, v := range s.Mean {
				if v == v {
					low, high = min(low, v), max(high, v)
				}
			}
			row[4], row[5] = plain(low), plain(high)
		}
		rows = append(rows, row)
	}
	quantity := people(q.Resource)
	return print(c, q.Output, []column{
		{key: "component", heading: "WORKLOAD", left: true},
		{key: "from", heading: "FROM (UTC)", left: true, people: minute},
		{key: "to", heading: "TO (UTC)", left: true, people: minute},
		{key: "measured", heading: "MEASURED", people: percent},
		{key: "lowest", heading: "LOWEST", people: quantity},
		{key: "highest", heading: "HIGHEST", people: quantity},
	}, rows)
}

// Forecast is selfscale forecast.
func Forecast(ctx context.Context, o cli.ForecastOptions, c cli.Console) error {
	from, err := open(ctx, o.Query, c)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := found(ctx, from, &o.Query); err != nil {
		return err
	}
	set, err := from.forecasts(ctx, o.Component, o.Resource)
	if err != nil {
		return err
	}
	if o.Component == nil {
		slices.SortStableFunc(set.Decisions, func(a, b schemas.Decision) int { return a.Component.CompareNatural(b.Component) })
		return listForecasts(c, o, set)
	}
	for _, f := range set.Forecasts {
		if f.Component != *o.Component || f.Resource != o.Resource {
			continue
		}
		if o.Plot != "" {
			if err := plotForecast(ctx, from, o, f, c); err != nil || o.Output == "" {
				return err
			}
		}
		columns := []column{{key: "time", heading: "TIME (UTC)", left: true, people: minute}}
		for _, l := range o.Levels {
			columns = append(columns, column{key: level(l), heading: strings.ToUpper(level(l)), people: people(o.Resource)})
		}
		withPeaks := forPeople(o.Output) && f.PeakSteps() > 0
		if withPeaks {
			columns = append(columns, peakColumn(o.Resource))
		}
		columns = append(columns, column{key: "replicas", heading: "REPLICAS"})
		d := decisionOn(f, set.Decisions)
		known := false
		rows := make([][]string, 0, f.Steps())
		for i := range f.Steps() {
			row := []string{instant(f.Time(i))}
			for _, l := range o.Levels {
				row = append(row, plain(f.At(i, l)))
			}
			if withPeaks {
				row = append(row, peakAt(f, i, d))
			}
			n := asksFor(f, i, d)
			known = known || n >= 0
			rows = append(rows, append(row, count(n)))
		}
		if err := print(c, o.Output, columns, rows); err != nil || known || !forPeople(o.Output) {
			return err
		}
		sayWhyNone(c.Log, f, set.Decisions)
		return nil
	}
	for i := range set.Decisions {
		if d := &set.Decisions[i]; d.Component == *o.Component {
			if d.Reason.UsesForecast() {
				return schemas.Errorf(schemas.CodeInvalidConfig, "%s has no %s forecast: too little of its %s has been measured, but it has a forecast of another resource", o.Component, o.Resource, o.Resource)
			}
			return schemas.Errorf(schemas.CodeInvalidConfig, "%s has no %s forecast: %s (%s)", o.Component, o.Resource, d.Message, d.Reason)
		}
	}
	return schemas.Errorf(schemas.CodeInvalidConfig, "%s has no forecast yet", o.Component)
}

// level returns the name of a quantile, such as p80.
func level(l float64) string { return "p" + strconv.FormatFloat(100*l, 'g', 4, 64) }

// decisionOn returns the newest decision about the component of a forecast, or nil.
func decisionOn(f *schemas.Forecast, decisions []schemas.Decision) *schemas.Decision {
	i := slices.IndexFunc(decisions, func(d schemas.Decision) bool { return d.Component == f.Component })
	if i < 0 {
		return nil
	}
	return &decisions[i]
}

// sayWhyNone says why no replicas follow from a forecast.
func sayWhyNone(w io.Writer, f *schemas.Forecast, decisions []schemas.Decision) {
	for i := range decisions {
		d := &decisions[i]
		switch {
		case d.Component != f.Component:
		case len(d.Demands) > 0:
			fmt.Fprintf(w, "REPLICAS is empty: the floor of %s does not depend on its %s\n", f.Component, f.Resource)
		default:
			fmt.Fprintf(w, "REPLICAS is empty: %s (%s)\n", d.Message, d.Reason)
		}
	}
}

// asksFor returns the number of replicas that one step of a forecast asks for, as its newest
// decision would compute it. It is -1 if the decision does not depend on the forecast.
func asksFor(f *schemas.Forecast, step int, d *schemas.Decision) int32 {
	if d == nil {
		return -1
	}
	n, ok := replicas.Demanded(d, f, step)
	if !ok {
		return -1
	}
	return n
}

// count formats a number of replicas, which is negative if there is none.
func count(n int32) string {
	if n < 0 {
		return ""
	}
	return strconv.Itoa(int(n))
}

func listForecasts(c cli.Console, o cli.ForecastOptions, set forecasts.Set) error {
	byComponent := map[schemas.ComponentID]*schemas.Forecast{}
	for _, f := range set.Forecasts {
		if f.Resource == o.Resource {
			byComponent[f.Component] = f
		}
	}
	columns := []column{{key: "component", heading: "WORKLOAD", left: true}, {key: "origin", heading: "FROM (UTC)", left: true, wide: true, people: minute}}
	for _, l := range o.Levels {
		c := column{key: "highest" + strings.ToUpper(level(l)), heading: "HIGHEST\n" + strings.ToUpper(level(l)), people: people(o.Resource)}
		if o.Resource == schemas.CPU { // the unit stands in the heading, so that the table fits a terminal
			c.heading = "CORES\n" + strings.ToUpper(level(l))
			c.people = func(v string) string { return strings.Split(people(schemas.CPU)(v), " ")[0] }
		}
		columns = append(columns, c)
	}
	columns = append(columns, column{key: "highestReplicas", heading: "REPLICAS"})
	if o.Output == cli.WideOutput {
		columns = append(columns, peakColumn(o.Resource))
	}
	columns = append(columns, column{key: "floor", heading: "PLANNED"}, column{key: "reason", heading: "REASON", left: true})
	n := len(o.Levels)
	var rows [][]string
	for i := range set.Decisions {
		d := &set.Decisions[i]
		row := make([]string, 2, n+5)
		row[0] = d.Component.String()
		f := byComponent[d.Component]
		if f != nil {
			row[1] = instant(f.Origin)
		}
		most, peak := int32(-1), ""
		if f != nil {
			for step := range f.Steps() {
				if n := asksFor(f, step, d); n > most {
					most, peak = n, peakAt(f, step, d)
				}
			}
		}
		for _, l := range o.Levels {
			top := ""
			if f != nil {
				v, _, _ := f.Highest(l, f.Origin, f.Time(f.Steps()))
				top = plain(v)
			}
			row = append(row, top)
		}
		row = append(row, count(most))
		if o.Output == cli.WideOutput {
			row = append(row, peak)
		}
		rows = append(rows, append(row, strconv.Itoa(int(d.MinReplicas)), string(d.Reason)))
	}
	if err := print(c, o.Output, columns, rows); err != nil || !forPeople(o.Output) {
		return err
	}
	_, err := io.WriteString(c.Out, "\n"+wrap(aboutForecasts, "", c.LineWidth()))
	return err
}

// aboutForecasts explains the columns of the list of forecasts.
const aboutForecasts = "Each quantile, such as P90, is that of the highest mean usage in the next day. " +
	"REPLICAS is the most that the forecast needs in that day. It also covers short peaks, which -o wide shows. " +
	"PLANNED is the highest floor that is planned until the next run. selfscale workloads shows the present floor."

// forPeople reports whether an output format is a table.
func forPeople(form string) bool { return form == cli.TableOutput || form == cli.WideOutput }

func peakColumn(r schemas.Resource) column { return column{heading: "PEAK", people: people(r)} }

// peakAt returns the highest reading that a decision expects within one step of a forecast, or "" if it expects none.
func peakAt(f *schemas.Forecast, step int, d *schemas.Decision) string {
	if d == nil || d.Policy.Quantile == 0 || step >= f.PeakSteps() {
		return ""
	}
	return plain(f.PeakAt(step, d.Policy.Quantile))
}

// plotForecast draws a forecast after the usage from which it was made.
func plotForecast(ctx context.Context, from source, o cli.ForecastOptions, f *schemas.Forecast, console cli.Console) error {
	c := &chart.Chart{
		Title: f.Component.String(), Subtitle: "usage of all pods, and its forecast for the next day", Resource: f.Resource,
		ForecastStep: f.Step, BandLabel: "10th to 90th percentile", MidLabel: "median", Now: f.Origin,
	}
	for i := range f.Steps() {
		c.Forecast = append(c.Forecast, chart.Interval{Time: f.Time(i), Low: f.At(i, .1), Mid: f.At(i, .5), High: f.At(i, .9)})
	}
	const before = 5 * 24 * time.Hour
	histories, err := from.histories(ctx, &f.Component, f.Origin.Add(-before), f.Origin)
	if err != nil {
		return err
	}
	if s := histories[0].Series[f.Resource]; s != nil {
		c.Usage = points(s)
	}
	return draw(o.Plot, c, console)
}

// draw writes a chart, and says so.
func draw(path string, c *chart.Chart, console cli.Console) error {
	write := c.WriteSVG
	if strings.EqualFold(filepath.Ext(path), ".png") {
		write = c.WritePNG
	}
	if err := output.File("plot", path, write); err != nil {
		return err
	}
	_, err := fmt.Fprintf(console.Log, "wrote the chart %s\n", path)
	return err
}

// print writes rows in the requested form. Only a table is formatted for people.
func print(c cli.Console, form string, columns []column, rows [][]string) error {
	switch form {
	case cli.CSVOutput:
		header := make([]string, len(columns))
		for i := range columns {
			header[i] = columns[i].key
		}
		out := csv.NewWriter(c.Out)
		if err := out.Write(header); err != nil {
			return err
		}
		if err := out.WriteAll(rows); err != nil {
			return err
		}
		return out.Error()
	case cli.JSONOutput, cli.YAMLOutput:
		all := cli.List[map[string]any]{Items: make([]map[string]any, 0, len(rows))}
		for _, row := range rows {
			entry := make(map[string]any, len(row))
			for i, v := range row {
				if n, err := strconv.ParseFloat(v, 64); err == nil {
					entry[columns[i].key] = n
				} else if v != "" {
					entry[columns[i].key] = v
				}
			}
			all.Items = append(all.Items, entry)
		}
		_, err := cli.WriteAnswer(c.Out, form, all)
		return err
	}
	headings := make([]cli.Column, len(columns))
	for i := range columns {
		headings[i] = columns[i].forPeople()
	}
	t := cli.NewTable(headings...)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, v := range row {
			cells[i] = v
			if f := columns[i].people; f != nil {
				cells[i] = f(v)
			}
			cells[i] = cmp.Or(cells[i], "-")
		}
		t.Row(cells...)
	}
	return show(c, form, t)
}

func instant(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

func plain(v float64) string { return strconv.FormatFloat(v, 'g', 6, 64) }

// people returns a function that formats a usage for the table.
func people(r schemas.Resource) func(string) string {
	return func(v string) string {
		n, err := strconv.ParseFloat(v, 64)
		if err != nil || math.IsInf(n, 0) {
			return ""
		}
		return replicas.Quantity(r, n)
	}
}

// minute formats an [instant] for the table.
func minute(v string) string {
	t, err := time.Parse(time.RFC3339, v)
	if err != nil {
		return ""
	}
	return t.Format("2006-01-02 15:04")
}

// percent formats a share for the table.
func percent(v string) string {
	share, err := strconv.ParseFloat(v, 64)
	if err != nil {
		return ""
	}
	return strconv.FormatFloat(math.Floor(100*share), 'f', 0, 64) + " %"
}
