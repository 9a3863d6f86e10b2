package history

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// account has what a pass over a file has understood, and what it has left out.
type account struct {
	form     string              // such as the columns
	skipped  map[string][]string // the first few things, by the reason
	warnings []string
	hasSLO   bool // a table has the column slo_missed
	// refusal is the error if nothing is left.
	refusal error
}

// examples is the number of things that a note names.
const examples = 3

func (a *account) skip(why, thing string) {
	if a.skipped == nil {
		a.skipped = map[string][]string{}
	}
	if known := a.skipped[why]; len(known) <= examples && !slices.Contains(known, shown(thing)) {
		a.skipped[why] = append(known, shown(thing))
	}
}

// refuse skips a thing that would be an error if the file had nothing else.
func (a *account) refuse(why, thing string, err error) {
	if a.skip(why, thing); a.refusal == nil {
		a.refusal = err
	}
}

func (a *account) warn(format string, args ...any) {
	a.warnings = append(a.warnings, fmt.Sprintf(format, args...))
}

// The reasons for skipping that several readers have.
const (
	noUsage = "no usage"
	noName  = "no valid name of a component"
)

// shown returns a text of a file for a message, in quotes unless it is a plain name.
func shown(text string) string {
	if text != "" && len(text) < 200 && strings.Trim(strings.ToLower(text), "abcdefghijklmnopqrstuvwxyz0123456789-_./=") == "" {
		return text
	}
	return quote([]byte(text))
}

func some(things []string) string {
	if len(things) > examples {
		return strings.Join(things[:examples], ", ") + " and more"
	}
	return strings.Join(things, ", ")
}

func counted(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// describe notes what the columns of a table mean.
func (a *account) describe(columns []column) {
	var read []string
	wide := false
	for _, c := range columns {
		a.hasSLO = a.hasSLO || c.kind == sloMissedColumn
		switch {
		case c.series != nil:
			wide = true
		case c.kind == ignored || c.kind == tagColumn:
			if c.header != "" && c.header != pandasIndex {
				a.skip("other columns", c.header)
			}
		case strings.EqualFold(c.header, columnNames[c.kind]):
			read = append(read, c.header+c.unit())
		default:
			read = append(read, shown(c.header)+" as "+columnNames[c.kind]+c.unit())
		}
	}
	if a.form = "columns " + strings.Join(read, ", "); wide {
		a.form = "a column for each series"
	}
}

// unit names the unit of a column's numbers that have none of their own.
func (c *column) unit() string {
	switch {
	case c.scale == units["m"]:
		return " (millicores)"
	case c.scale != 1:
		for _, u := range slices.Sorted(maps.Keys(units)) {
			if units[u] == c.scale {
				return " (" + u + "B)"
			}
		}
	case c.kind == cpuColumn:
		return " (cores)"
	case c.kind == memoryColumn:
		return " (bytes)"
	}
	return ""
}

// notes returns [File.Notes].
func (g *gatherer) notes() []string {
	pods := 0
	for _, c := range g.order {
		if pods += c.pods; c.totals {
			g.account.skip("only the totals that stand beside their parts", c.id.String())
		}
		if c.twice {
			g.account.skip("only the lower of two rows of a pod at one time", c.id.String())
		}
	}
	text := "Read " + g.account.form + "; "
	switch {
	case g.valuesAreMemory():
		text += "values are memory in bytes; "
	case g.highest > 0:
		text += "values are CPU in cores; "
	}
	if pods > 0 {
		text += counted(pods, "pod") + " added up to "
	}
	if text += counted(len(g.order), "workload"); g.distance > 0 {
		text += "; a reading every " + strings.TrimPrefix(counted(int(g.distance), "minute"), "1 ")
	}
	out := []string{text + "."}
	var left []string
	for _, why := range slices.Sorted(maps.Keys(g.account.skipped)) {
		left = append(left, fmt.Sprintf("%s (%s)", some(g.account.skipped[why]), why))
	}
	if left != nil {
		out = append(out, "Left out: "+strings.Join(left, "; ")+".")
	}
	return out
}

// warnings returns [File.Warnings].
func (g *gatherer) warnings(requests schemas.Requests) []string {
	out, n := slices.Clone(g.account.warnings), 0
	for _, c := range g.order {
		if doubt := c.doubt(requests, g.bucket); doubt != "" {
			if n++; n <= examples {
				out = append(out, fmt.Sprintf("%s: %s.", c.id, doubt))
			}
		}
	}
	if n > examples {
		out = append(out, fmt.Sprintf("There are such doubts about %s.", counted(n-examples, "more workload")))
	}
	if why := g.missesUnusable(); why != "" {
		out = append(out, "The column slo_missed measures no capacity, because "+why+".")
	}
	return out
}

// missesUnusable says why the column slo_missed is of no use, or returns "".
func (g *gatherer) missesUnusable() string {
	switch {
	case !g.account.hasSLO:
	case !slices.ContainsFunc(g.order, func(c *component) bool { return c.sloMissed.count != nil }):
		return "it has no 0 or 1"
	case slices.ContainsFunc(g.order, func(c *component) bool { minutes, _ := c.distances.usual(); return minutes > 1 }):
		return "that needs a row for each minute"
	}
	return ""
}

// What is possible, but more often a mistake in a unit.
const (
	oddTimes = 50   // of its request, that a pod uses
	oddCores = 100  // that a pod uses or requests
	oddPods  = 1000 // whose requests a workload uses
)

// doubt returns what is implausible about a component, or "". Step is in minutes.
func (c *component) doubt(requests schemas.Requests, step int64) string {
	const milli = `: if the numbers are millicores, call the column "cpu (millicores)"`
	request := c.requests(requests)[schemas.CPU]
	cpu, rises := c.cpu.course()
	memory, _ := c.memory.course()
	switch pods := c.replicas.mean(); {
	case request >= oddCores:
		return fmt.Sprintf("a pod seems to request %g cores: if these are millicores, write %[1]gm", request)
	case int64(rises)*step > minutesPerDay && 100*rises > 98*len(c.cpu.mean):
		return "its CPU only ever rises, as a counter of seconds does: export its rate"
	case request > 0 && pods > 0 && cpu/pods > oddTimes*request:
		return fmt.Sprintf("a pod seems to use %.0f times its request of CPU", cpu/pods/request) + milli
	case pods > 0 && cpu/pods > oddCores:
		return fmt.Sprintf("a pod seems to use %.0f cores", cpu/pods) + milli
	case request > 0 && math.IsNaN(pods) && cpu > oddPods*request:
		return fmt.Sprintf("it seems to use %.0f times the request of CPU of one pod", cpu/request) + milli
	case memory > 0 && memory < leastMemory:
		return fmt.Sprintf(`it seems to use %.0f bytes of memory: if the numbers are MiB, call the column "memory (MiB)"`, memory)
	case memory > 0 && c.memoryRequest.newest() > 0 && c.memoryRequest.newest() < leastMemory:
		return fmt.Sprintf("a pod seems to request %g bytes of memory: if these are MiB, write %[1]gMi", c.memoryRequest.newest())
	case c.memoryPeak > 0 && c.peak() == 0:
		return fmt.Sprintf(`its memory_peak of %.0f bytes is too low, and is left out: if the numbers are MiB, call the column "memory_peak (MiB)"`, c.memoryPeak)
	case c.naming == byPod && len(c.name) == longestStem:
		return "the names of its pods are cut off, so that all workloads that begin like this are added up: a column workload tells them apart"
	case c.distances.longest > int64(oddGap/time.Second):
		return fmt.Sprintf("it has no row for %d days: a date may be wrong", c.distances.longest/60/minutesPerDay)
	}
	return ""
}

const oddGap = 90 * 24 * time.Hour

// course returns the mean of the buckets, or NaN, and how many are above the one before.
func (u *usage) course() (mean float64, rises int) {
	n := 0.
	for i, v := range u.mean {
		if u.count[i] > 0 {
			mean, n = mean+v, n+1
		}
		if i > 0 && v > u.mean[i-1] {
			rises++
		}
	}
	return mean / n, rises
}

// mean returns the mean of the buckets, or NaN.
func (l levels) mean() float64 {
	var total, n float64
	for _, x := range l {
		buckets := float64(x.last - x.first + 1)
		total, n = total+buckets*x.value, n+buckets
	}
	return total / n
}
