// Package promql reads the queries that people write, with the parser of Prometheus.
package promql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// standard parses PromQL without the experimental syntax, which a server accepts only on request.
var standard = parser.NewParser(parser.Options{})

// Shape returns the metrics that a query reads, and whether it counts events: it has only rates of
// counters, and neither a quotient nor a quantile of them. It reports false if it is no PromQL.
func Shape(query string) (metrics []string, counts, ok bool) {
	expr, err := standard.ParseExpr(query)
	if err != nil {
		return nil, false, false
	}
	counts = true
	parser.Inspect(expr, func(n parser.Node, above []parser.Node) error {
		switch n := n.(type) {
		case *parser.VectorSelector:
			metrics = append(metrics, cmp.Or(nameOf(n), n.String()))
			counts = counts && slices.ContainsFunc(above, calls("rate", "irate", "increase")) && !slices.ContainsFunc(above, calls("histogram_quantile", "histogram_avg", "histogram_fraction"))
		case *parser.BinaryExpr:
			counts = counts && (n.Op != parser.DIV || len(parser.ExtractSelectors(n.RHS)) == 0)
		}
		return nil
	})
	return metrics, counts, true
}

func calls(functions ...string) func(parser.Node) bool {
	return func(n parser.Node) bool {
		c, ok := n.(*parser.Call)
		return ok && slices.Contains(functions, c.Func.Name)
	}
}

func nameOf(s *parser.VectorSelector) string {
	for _, m := range s.LabelMatchers {
		if m.Name == labels.MetricName && m.Type == labels.MatchEqual {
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
