package history

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/schemas"
)

// The kinds of columns.
const (
	timeColumn = iota
	namespaceColumn
	serviceColumn
	componentColumn
	podColumn
	containerColumn
	cpuColumn
	memoryColumn
	replicasColumn
	cpuRequestColumn
	memoryRequestColumn
	cpuLimitColumn
	loadColumn
	loadTargetColumn
	backlogColumn
	memoryPeakColumn
	oomKillsColumn
	sloMissedColumn
	valueColumn // CPU or memory: the size of the values says which
	tagColumn   // see [tag]
	columnCount
	ignored = -1
)

var columnNames = [columnCount]string{
	"time", "namespace", "service", "component", "pod", "container", "cpu", "memory", "replicas", "cpu_request", "memory_request", "cpu_limit",
	"load", "load_target", "backlog", "memory_peak", "oom_kills", "slo_missed", "value", "label",
}

// optional reports whether a kind of column may have words instead of a number, or come twice.
func optional(kind int) bool { return cpuLimitColumn <= kind && kind < valueColumn }

// column is a column of a file.
type column struct {
	header string
	kind   int
	scale  float64 // of its numbers, to cores or bytes
	utc    bool    // the header says that times are in UTC
	series *names  // of a column that has a series of its own
}

// names say what a row is about. A name that the file does not have is nil.
type names struct {
	namespace, service, component, pod, container []byte
	// processor is one of those that a container runs on, if each has a series.
	processor []byte
	naming    naming
	tags      []tag
}

// spellings are the headers of columns other than CPU and memory, and the labels of series, as
// [spelled] returns them.
var spellings = map[string]int{
	"time": timeColumn, "timestamp": timeColumn, "ts": timeColumn, "date": timeColumn, "datetime": timeColumn, "date time": timeColumn,
	"namespace": namespaceColumn, "ns": namespaceColumn, "exported namespace": namespaceColumn,
	"service": serviceColumn, "app": serviceColumn, "application": serviceColumn, "service name": serviceColumn,
	"component": componentColumn, "workload": componentColumn, "deployment": componentColumn, "statefulset": componentColumn, "series": componentColumn,
	"servicecomponent": componentColumn, "component name": componentColumn, "workload name": componentColumn, "owner name": componentColumn,
	"pod": podColumn, "pod name": podColumn, "name": podColumn, "exported pod": podColumn,
	"container": containerColumn, "container name": containerColumn, "exported container": containerColumn,
	"k8s namespace name": namespaceColumn, "kubernetes namespace": namespaceColumn, "kube namespace": namespaceColumn, "namespace name": namespaceColumn,
	"k8s pod name": podColumn, "kubernetes pod name": podColumn, "k8s container name": containerColumn,
	"replicas": replicasColumn, "pods": replicasColumn, "replica count": replicasColumn, "pod count": replicasColumn,
	"value": valueColumn,
	"load":  loadColumn, "load target": loadTargetColumn, "backlog": backlogColumn, "memory peak": memoryPeakColumn, "oom kills": oomKillsColumn,
	"slo missed": sloMissedColumn,
}

var spelledWords = regexp.MustCompile(`[^a-z0-9%]+`)

// spelled returns the words of a header in lower case.
func spelled(header string) []string {
	return strings.Fields(spelledWords.ReplaceAllString(strings.ToLower(header), " "))
}

// columnOf returns what a header says.
func columnOf(header string) column {
	c := column{header: header, kind: ignored, scale: 1}
	words := spelled(header)
	if len(words) > 1 && (words[len(words)-1] == "utc" || words[len(words)-1] == "gmt") {
		c.utc, words = true, words[:len(words)-1]
	}
	if kind, ok := spellings[strings.Join(words, " ")]; ok {
		c.kind = kind
		return c
	}
	if len(words) == 2 && words[0] == "value" { // Grafana writes "Value #A"
		c.kind = valueColumn
		return c
	}
	if kind, scale, ok := resource(words); ok {
		c.kind, c.scale = kind, scale
	}
	return c
}

// resource returns the column that words such as "cpu request millicores" name, and the unit.
// Words that it does not know may mean anything, such as a rate.
func resource(words []string) (kind int, scale float64, ok bool) {
	kind, scale = ignored, 1
	request, limit, peak := false, false, false
	for _, w := range words {
		switch w {
		case "cpu", "cores", "core":
			kind = cpuColumn
		case "memory", "mem", "ram":
			kind = memoryColumn
		case "request", "requests", "requested":
			request = true
		case "limit", "limits":
			limit = true
		case "peak":
			peak = true
		case "usage", "used", "container", "working", "set", "total", "sum", "avg", "average", "mean", "bytes", "byte", "b":
		case "m", "millicores", "millicore", "mcores", "millicpu", "mcpu":
			scale = 1e-3
		case "kb", "mb", "gb", "tb", "kib", "mib", "gib", "tib", "ki", "mi", "gi", "ti":
			unit := strings.ToUpper(w[:1]) + strings.TrimSuffix(w[1:], "b")
			scale = units[unit]
		default:
			return ignored, 0, false
		}
	}
	if peak {
		return memoryPeakColumn, scale, kind == memoryColumn && !request && !limit
	}
	if limit {
		return cpuLimitColumn, scale, kind == cpuColumn && !request
	}
	if request && kind == cpuColumn {
		kind = cpuRequestColumn
	} else if request && kind == memoryColumn {
		kind = memoryRequestColumn
	}
	return kind, scale, kind != ignored
}

// layout returns the columns of a file with a header. A file whose header has a time and no
// column for CPU, memory or names has one series in each other column. Numeric says which columns
// have numbers.
func (f *file) layout(header []string, numeric []bool) ([]column, error) {
	// A series of a panel may be called load, too.
	carries := slices.ContainsFunc(header, func(h string) bool { k := columnOf(h).kind; return k == loadTargetColumn || k == loadColumn && f.load })
	if !f.any && !carries && isPanel(header, numeric) {
		return f.panel(header), nil
	}
	columns := make([]column, len(header))
	var seen [columnCount]string
	percent := ""
	for i, h := range header {
		c := columnOf(h)
		if strings.Contains(h, "%") || strings.Contains(strings.ToLower(h), "percent") {
			percent = h
		}
		if strings.EqualFold(h, "name") && strings.EqualFold(seen[podColumn], "pod") {
			c.kind = containerColumn // as "kubectl top pods --containers" calls it
		}
		if k := c.kind; k != ignored {
			switch {
			case seen[k] == "":
				seen[k] = h
			case f.any || optional(k):
				c.kind = ignored
			case k == podColumn || k == componentColumn || k == serviceColumn || k == namespaceColumn || k == containerColumn:
				if rank(h, k) > rank(seen[k], k) {
					seen[k] = h
					for j := range columns[:i] {
						if columns[j].kind == k {
							columns[j].kind = ignored
						}
					}
				} else {
					c.kind = ignored
				}
			default:
				return nil, f.errorf("column %s must be there once, but the header has %s and %s", columnNames[k], quote([]byte(seen[k])), quote([]byte(h)))
			}
		}
		columns[i] = c
	}
	has := func(kinds ...int) bool {
		for _, k := range kinds {
			if seen[k] != "" {
				return true
			}
		}
		return false
	}
	if f.any && !(has(timeColumn) && has(valueColumn) && has(componentColumn)) {
		return nil, errUsage
	}
	switch {
	case !has(timeColumn):
		return nil, f.errorf("column time must be there, but the header has %s", headers(header))
	case has(cpuColumn, memoryColumn, valueColumn, loadColumn):
		for i, c := range columns {
			switch {
			case c.kind == valueColumn && has(cpuColumn, memoryColumn), (c.kind == loadColumn || c.kind == backlogColumn) && !carries:
				columns[i].kind = ignored
			case columnOf(c.header).kind == ignored && f.isTag(c.header, has(podColumn)):
				columns[i].kind = tagColumn
			}
		}
		return columns, nil
	case percent != "":
		return nil, f.errorf("column %s must be in cores or bytes, because nothing says what it is a percentage of", quote([]byte(percent)))
	case len(header) < 2 || has(namespaceColumn, serviceColumn, componentColumn, podColumn, containerColumn, cpuRequestColumn, memoryRequestColumn, replicasColumn):
		return nil, f.errorf("column cpu or memory must be there, but the header has %s", headers(header))
	}
	return f.panel(header), nil
}

// rank orders several headers or labels for one kind of name. The highest counts. Prometheus
// writes exported_ before the labels of a series if it has its own for what it scrapes.
func rank(header string, kind int) int {
	switch strings.ToLower(header) {
	case "exported_" + columnNames[kind]:
		return 2
	case columnNames[kind]:
		return 1
	case "name":
		return -1
	}
	return 0
}

// pandasIndex is a column that pandas adds by default.
const pandasIndex = "__index_level_0__"

// headers formats a header for an error.
func headers(header []string) string {
	return quote([]byte(strings.Join(header, ",")))
}

// of returns the place of a name.
func (n *names) of(kind int) *[]byte {
	switch kind {
	case namespaceColumn:
		return &n.namespace
	case serviceColumn:
		return &n.service
	case componentColumn:
		return &n.component
	case podColumn:
		return &n.pod
	case containerColumn:
		return &n.container
	}
	return nil
}

var notInNames = regexp.MustCompile(`[^A-Za-z0-9]+`)

// nameOf returns the name of a component that is called as its file.
func nameOf(file string) []byte {
	stem, _, _ := strings.Cut(path.Base(file), ".")
	name := strings.Trim(notInNames.ReplaceAllString(stem, "-"), "-")
	if name == "" || len(name) > 63 {
		name = "usage"
	}
	return []byte(name)
}

// errorf returns an error that begins with the name of the file.
func (f *file) errorf(format string, args ...any) error {
	return schemas.Errorf(schemas.CodeInvalidData, "%s: "+format, append([]any{f.name}, args...)...)
}
