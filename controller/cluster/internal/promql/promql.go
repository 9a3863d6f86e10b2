// Package promql reads the queries that people write, with the parser of Prometheus.
package promql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// standard parses PromQL without the experimental syntax, which a server accepts only on request.
var standard = parser.NewParser(parser.Options{})

// Form is what the syntax of a query says about its result.
type Form struct {
	// Metrics are the names of those that it reads.
	Metrics []string
	// Counters means that it reads only the rates of counters.
	Counters bool
	// Derived names a result that is no amount, such as "a quantile", or is "".
	Derived string
	// Partial means that the result is a mean, or has an upper bound.
	Partial bool
	// Shortest is its shortest range, or 0 if it has none.
	Shortest time.Duration
}

// FormOf returns the form of a query. It reports false if the query is no PromQL.
func FormOf(query string) (Form, bool) {
	expr, err := standard.ParseExpr(query)
	if err != nil {
		return Form{}, false
	}
	f := Form{Counters: len(parser.ExtractSelectors(expr)) > 0}
	parser.Inspect(expr, func(n parser.Node, above []parser.Node) error {
		f.Derived = cmp.Or(f.Derived, derived(n))
		switch n := n.(type) {
		case *parser.VectorSelector:
			f.Metrics = append(f.Metrics, cmp.Or(nameOf(n), n.String()))
			f.Counters = f.Counters && slices.ContainsFunc(above, calls("rate", "irate", "increase"))
		case *parser.MatrixSelector:
			f.Shortest = min(cmp.Or(f.Shortest, n.Range), n.Range)
		case *parser.AggregateExpr:
			f.Partial = f.Partial || n.Op == parser.AVG
		case *parser.Call:
			f.Partial = f.Partial || calls("clamp", "clamp_max")(n)
		}
		return nil
	})
	return f, true
}

// derived names the result of a part of a query if it is no amount.
func derived(n parser.Node) string {
	switch n := n.(type) {
	case *parser.VectorSelector:
		if slices.ContainsFunc(n.LabelMatchers, func(m *labels.Matcher) bool { return m.Name == "quantile" }) {
			return "a quantile"
		}
	case *parser.AggregateExpr:
		return map[parser.ItemType]string{parser.QUANTILE: "a quantile", parser.COUNT: "a number of series"}[n.Op]
	case *parser.BinaryExpr:
		if n.ReturnBool {
			return "a condition"
		}
		if n.Op == parser.DIV && len(parser.ExtractSelectors(n.RHS)) > 0 {
			return "a ratio"
		}
	case *parser.Call:
		switch n.Func.Name {
		case "histogram_quantile", "quantile_over_time":
			return "a quantile"
		case "histogram_avg", "histogram_fraction", "histogram_stddev":
			return "a ratio"
		case "absent", "absent_over_time", "present_over_time", "sgn":
			return "a condition"
		}
	}
	return ""
}

func calls(functions ...string) func(parser.Node) bool {
	return func(n parser.Node) bool {
		c, ok := n.(*parser.Call)
		return ok && slices.Contains(functions, c.Func.Name)
	}
}

func nameOf(s *parser.VectorSelector) string {
	for _, m := range s.LabelMatchers {
		if m.Name == model.MetricNameLabel && m.Type == labels.MatchEqual {
			return m.Value
		}
	}
	return ""
}

// The bounds of a query.
const (
	maxSelectors = 8
	maxRange     = time.Hour
)

// Confine returns a query that reads only the series with the labels that within returns for each
// metric. It refuses one whose cost has no bound.
func Confine(query string, within func(metric string) (map[string]string, error)) (string, error) {
	expr, err := standard.ParseExpr(query)
	if err != nil {
		return "", fmt.Errorf("must be PromQL: %w", err)
	}
	if expr.Type() != parser.ValueTypeVector {
		return "", fmt.Errorf("must give a series, but gives a %s", parser.DocumentedType(expr.Type()))
	}
	if n := len(parser.ExtractSelectors(expr)); n > maxSelectors {
		return "", fmt.Errorf("must have at most %d selectors, but has %d", maxSelectors, n)
	}
	parser.Inspect(expr, func(n parser.Node, _ []parser.Node) error {
		if err == nil {
			err = confine(n, within)
		}
		return err
	})
	if err != nil {
		return "", err
	}
	return expr.String(), nil
}

func confine(n parser.Node, within func(string) (map[string]string, error)) error {
	switch n := n.(type) {
	case *parser.SubqueryExpr:
		return errors.New("must have no subquery: use a recording rule")
	case *parser.MatrixSelector:
		if n.Range > maxRange {
			return fmt.Errorf("must have ranges of at most 1h, but has %s", n.Range)
		}
	case *parser.Call:
		if calls("label_join", "label_replace")(n) { // nested, they double a label again and again
			return fmt.Errorf("must not call %s: use a recording rule", n.Func.Name)
		}
	case *parser.AggregateExpr:
		if n.Op == parser.COUNT_VALUES {
			return errors.New("must not call count_values")
		}
	case *parser.VectorSelector:
		if n.Name == "" || n.Timestamp != nil || n.StartOrEnd != 0 || n.OriginalOffset < 0 || n.OriginalOffset > maxRange {
			return fmt.Errorf("must name each metric, without @ and with an offset of at most 1h, but has %.80s", n)
		}
		wanted, err := within(n.Name)
		for name, value := range wanted {
			n.LabelMatchers = append(n.LabelMatchers, labels.MustNewMatcher(labels.MatchEqual, name, value))
		}
		return err
	}
	return nil
}
