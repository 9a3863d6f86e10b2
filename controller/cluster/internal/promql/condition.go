package promql

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// The placeholders in the label values of a [Condition].
const (
	Namespace = "$namespace"
	Workload  = "$workload"
)

// Subject is a workload that a condition is asked about.
type Subject struct{ Namespace, Name string }

func (s Subject) fill(text string) string {
	return strings.NewReplacer(Namespace, s.Namespace, Workload, s.Name).Replace(text)
}

// Condition is a query that is written for one workload, and whose value is above 0 while something is wrong with it.
// Most conditions can be asked about many workloads at once: the labels with a placeholder then match all of them,
// and stay in the result of each aggregation.
type Condition struct {
	text string
	// keys has the value of each label with a placeholder. It is nil if each workload needs a query of its own.
	keys map[string]string
}

// ParseCondition reads the result of [Confine].
func ParseCondition(query string) (*Condition, error) {
	expr, err := standard.ParseExpr(query)
	if err != nil {
		return nil, err
	}
	c := &Condition{text: query, keys: commonKeys(parser.ExtractSelectors(expr))}
	parser.Inspect(expr, func(n parser.Node, _ []parser.Node) error {
		if c.mixes(n) {
			c.keys = nil
		}
		return nil
	})
	return c, nil
}

// commonKeys returns the labels with a placeholder, or nil unless all selectors compare the same ones with the
// same values.
func commonKeys(selectors [][]*labels.Matcher) map[string]string {
	var common map[string]string
	for _, matchers := range selectors {
		keys := map[string]string{}
		for _, m := range matchers {
			if !hasPlaceholder(m) {
				continue
			}
			if other, twice := keys[m.Name]; m.Type != labels.MatchEqual || twice && other != m.Value {
				return nil
			}
			keys[m.Name] = m.Value
		}
		if common != nil && !maps.Equal(common, keys) {
			return nil
		}
		common = keys
	}
	return common
}

func hasPlaceholder(m *labels.Matcher) bool {
	return strings.Contains(m.Value, Namespace) || strings.Contains(m.Value, Workload)
}

// mixes reports whether a part of the query cannot keep the series of workloads apart.
func (c *Condition) mixes(n parser.Node) bool {
	isKey := func(label string) bool { return c.keys[label] != "" }
	switch n := n.(type) {
	case *parser.AggregateExpr:
		return n.Without && slices.ContainsFunc(n.Grouping, isKey)
	case *parser.BinaryExpr:
		m := n.VectorMatching
		return m != nil && (slices.ContainsFunc(m.Include, isKey) || !m.On && slices.ContainsFunc(m.MatchingLabels, isKey))
	case *parser.Call:
		unlabelled := n.Type() == parser.ValueTypeVector && len(parser.ExtractSelectors(n)) == 0
		return unlabelled || calls("scalar", "absent", "absent_over_time")(n)
	}
	return false
}

// Shared reports whether one query can be about several workloads.
func (c *Condition) Shared() bool { return c.keys != nil }

// For returns the query for some workloads, of which there must be only one unless it is shared. It gives at most one
// series for each: the highest of those that the condition gives.
func (c *Condition) For(subjects []Subject) string {
	expr, _ := standard.ParseExpr(c.text) // as before
	keys := slices.Sorted(maps.Keys(c.keys))
	withKeys := func(names []string) []string {
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, keys))))
	}
	var comparisons []*parser.BinaryExpr
	parser.Inspect(expr, func(n parser.Node, _ []parser.Node) error {
		switch n := n.(type) {
		case *parser.VectorSelector:
			for i, m := range n.LabelMatchers {
				n.LabelMatchers[i] = filled(m, subjects)
			}
		case *parser.AggregateExpr:
			if !n.Without {
				n.Grouping = withKeys(n.Grouping)
			}
		case *parser.BinaryExpr:
			if m := n.VectorMatching; m != nil && m.On {
				m.MatchingLabels = withKeys(m.MatchingLabels)
			}
			if n.ReturnBool {
				comparisons = append(comparisons, n)
			}
		}
		return nil
	})
	for _, n := range comparisons {
		n.LHS = withoutNaN(n.LHS)
		n.RHS = withoutNaN(n.RHS)
	}
	return (&parser.AggregateExpr{Op: parser.MAX, Expr: expr, Grouping: keys}).String()
}

// filled returns a matcher with the names of some workloads in place of its placeholders.
func filled(m *labels.Matcher, subjects []Subject) *labels.Matcher {
	switch {
	case !hasPlaceholder(m):
		return m
	case m.Type == labels.MatchRegexp || m.Type == labels.MatchNotRegexp:
		quoted := Subject{regexp.QuoteMeta(subjects[0].Namespace), regexp.QuoteMeta(subjects[0].Name)}
		return &labels.Matcher{Type: m.Type, Name: m.Name, Value: quoted.fill(m.Value)}
	case len(subjects) == 1:
		return &labels.Matcher{Type: m.Type, Name: m.Name, Value: subjects[0].fill(m.Value)}
	}
	values := make([]string, len(subjects))
	for i, s := range subjects {
		values[i] = regexp.QuoteMeta(s.fill(m.Value))
	}
	slices.Sort(values)
	return &labels.Matcher{Type: labels.MatchRegexp, Name: m.Name, Value: strings.Join(slices.Compact(values), "|")}
}

// withoutNaN drops the values of an operand that are no number, such as the latency of a minute without requests.
// A comparison would turn them into 0, which says that all is well.
func withoutNaN(operand parser.Expr) parser.Expr {
	if operand.Type() != parser.ValueTypeVector {
		return operand
	}
	return &parser.ParenExpr{Expr: &parser.BinaryExpr{Op: parser.GTE, LHS: &parser.ParenExpr{Expr: operand}, RHS: &parser.NumberLiteral{Val: math.Inf(-1)}}}
}

// Labels returns those of a workload's series in the result of [Condition.For].
func (c *Condition) Labels(s Subject) model.Metric {
	out := model.Metric{}
	for name, value := range c.keys {
		out[model.LabelName(name)] = model.LabelValue(s.fill(value))
	}
	return out
}

// Filters reports whether the query ends in a comparison without bool, which has no value while all is well.
func (c *Condition) Filters() bool {
	expr, _ := standard.ParseExpr(c.text) // as before
	b, ok := expr.(*parser.BinaryExpr)
	return ok && b.Op.IsComparisonOperator() && !b.ReturnBool
}
