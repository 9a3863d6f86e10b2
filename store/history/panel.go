package history

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file names series: the columns of a panel, and those in an answer of Prometheus.

// isPanel reports whether a table has a series in each column, though some are called like columns
// of other tables: a workload may be called core or app. Numeric says which columns have numbers.
func isPanel(header []string, numeric []bool) bool {
	times, others, pods, usage := 0, false, false, false
	for i, h := range header {
		switch c := columnOf(h); {
		case c.kind == timeColumn:
			times++
		case i >= len(numeric) || !numeric[i]:
			return false
		case c.kind == ignored || c.kind == loadColumn || c.kind == backlogColumn:
			others = others || h != "" && h != pandasIndex && !strings.Contains(h, "%") && !strings.Contains(strings.ToLower(h), "percent")
			pods = pods || isPod([]byte(h))
		case c.kind >= cpuColumn && !strings.EqualFold(h, "core"):
			usage = true
		}
	}
	return times == 1 && (pods || others && !usage)
}

// panel returns the columns of a table with a series in each.
func (f *file) panel(header []string) []column {
	columns := make([]column, len(header))
	siblings, pods := map[string]int{}, false
	for i, h := range header {
		if columns[i] = columnOf(h); columns[i].kind == timeColumn || strings.TrimSpace(h) == "" || h == pandasIndex {
			continue
		}
		columns[i] = f.seriesOf(h, len(header) > 2)
		if n := columns[i].series; n != nil {
			pods = pods || n.pod != nil
			if name, of := workload(n.component); of != ofNobody {
				siblings[string(name)]++
				siblings[string(n.component)+"/"]++
			}
		}
	}
	for _, c := range columns {
		n := c.series
		if n == nil {
			continue
		}
		// A name such as db-1 is that of a pod if it stands beside other pods, or beside db-0.
		if name, of := workload(n.component); n.pod == nil && n.service == nil && of != ofNobody {
			several := siblings[string(name)] > siblings[string(n.component)+"/"]
			if pods || several && (of == ofDaemonSet || siblings[string(name)+"-0/"] > 0) {
				n.pod, n.component = n.component, nil
			}
		} else if pods && n.pod == nil && n.namespace == nil && of != ofNobody {
			*n = names{namespace: n.service, pod: n.component}
		}
		f.complete(n)
	}
	return columns
}

var (
	labelPair = regexp.MustCompile(`([a-zA-Z_][\w.]*)="((?:[^"\\]|\\.)*)"`)
	// legendWord finds the names in a legend such as "shop / web-7d9f8c6b5d-x2x4z (app)".
	legendWord = regexp.MustCompile(`\w[\w.-]*`)
	// guide matches the lines that dashboards draw beside the usage.
	guide = regexp.MustCompile(`^(?i:(cpu |memory |max |quota - )?(requests?|limits?|capacity|total))$`)
)

// seriesOf returns the column of one series. Its header is a name, such as "shop/cart" or
// "cart cpu", or the labels of a series of Prometheus. Others says that there are more series.
func (f *file) seriesOf(header string, others bool) column {
	if before, _, ok := strings.Cut(header, "{"); ok && strings.HasSuffix(header, "}") {
		labels := map[string]string{}
		for _, m := range labelPair.FindAllStringSubmatch(header, -1) {
			labels[m[1]] = m[2]
		}
		c, err := f.labelled(cmp.Or(labels["__name__"], strings.TrimSpace(before)), labels)
		if c.header = header; err != nil && f.account.refusal == nil {
			f.account.refusal = f.errorf("column %s: %w", quote([]byte(header)), err)
		}
		return c
	}
	name := strings.TrimSpace(header)
	if others && guide.MatchString(name) {
		return column{header: header, kind: ignored}
	}
	c := column{header: header, kind: valueColumn, scale: 1, series: &names{}}
	if i := strings.LastIndexAny(name, " \t"); i > 0 {
		if kind, scale, ok := resource(spelled(name[i:])); ok {
			c.kind, c.scale, name = kind, scale, strings.TrimSpace(name[:i])
		}
	}
	words := legendWord.FindAll([]byte(name), -1)
	if i := slices.IndexFunc(words, isPod); i >= 0 && i <= 1 && len(words) <= i+2 {
		if slices.ContainsFunc(words, guide.Match) {
			return column{header: header, kind: ignored}
		}
		if c.series.pod = words[i]; i > 0 {
			c.series.namespace = words[0]
		}
		if i+1 < len(words) {
			c.series.container = words[i+1]
		}
		return c
	}
	if !others && strings.ContainsAny(name, " \t") { // a legend such as "Actual Usage" names no workload
		return c
	}
	parts := strings.Split(name, "/")
	n := len(parts)
	c.series.component = []byte(parts[n-1])
	if n > 1 {
		c.series.service = []byte(parts[n-2])
	}
	if n == 3 {
		c.series.namespace = []byte(parts[0])
	}
	return c
}

// otherMetric matches the metrics about pods that are no usage.
var otherMetric = regexp.MustCompile(`^(up$|kube_|machine_|container_(spec|network|fs|cpu_cfs|start|last)_)|resource_(requests|limits)`)

// labelled returns the column of a series of Prometheus, or why it is ignored.
func (f *file) labelled(metric string, labels map[string]string) (column, error) {
	switch {
	case strings.HasSuffix(metric, "_total"):
		return column{kind: ignored}, fmt.Errorf("must be usage, but %s is a counter: query rate(%[1]s[5m])", shown(metric))
	case otherMetric.MatchString(metric):
		return column{kind: ignored}, fmt.Errorf("must be the usage of CPU or memory, but is %s", shown(metric))
	}
	n := &names{}
	c := column{header: "value", kind: valueColumn, scale: 1, series: n}
	if kind, scale, ok := resource(spelled(metric)); ok {
		c.kind, c.scale = kind, scale
	} else if strings.Contains(metric, "memory") {
		c.kind = memoryColumn
	}
	var from [columnCount]string
	var rest []string
	for _, label := range slices.Sorted(maps.Keys(labels)) {
		kind := spellings[strings.Join(spelled(label), " ")]
		switch name, value := n.of(kind), []byte(labels[label]); {
		case len(value) == 0 || label == "__name__":
		case label == "cpu" && labels[label] != "total":
			n.processor = value
		case name == nil:
			rest = append(rest, label)
		case kind == serviceColumn && (strings.HasPrefix(labels["metrics_path"], "/metrics/") || labels["job"] != "" && scrapes(value, nil)):
			// It names what was scraped.
		case *name == nil || rank(label, kind) > rank(from[kind], kind):
			*name, from[kind] = value, label
		}
	}
	for _, label := range rest {
		if f.isTag(label, n.pod != nil) {
			n.tags = append(n.tags, tag{label, []byte(labels[label])})
		}
	}
	if n.pod == nil && n.component == nil && strings.HasPrefix(labels["id"], "/") {
		n.pod = []byte{} // a cgroup of a node
	}
	f.complete(n)
	return c, nil
}
