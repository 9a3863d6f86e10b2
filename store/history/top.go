package history

import (
	"bytes"
	"context"
	"errors"
	"math"
	"regexp"
	"strings"
)

// topLine finds a line of "kubectl top pods".
var topLine = regexp.MustCompile(`(?m)CPU\(cores\)|\s\d+m\s+\d+[KMG]i\s*$`)

// isTop reports whether a text begins as the output of "kubectl top pods".
func isTop(head []byte) bool { return topLine.Match(head[:min(len(head), 1<<13)]) }

// scanTop reads what a loop over "kubectl top pods" has written. The time stands on a line of
// its own above each output, as "date" prints it, or at the beginning of each line.
func (f *file) scanTop(ctx context.Context, lines *lineReader, yield func(*row) error) error {
	r := &row{file: f.name, where: "line", quantities: unknown}
	f.account.form = `a log of "kubectl top pods"`
	known := false
	var header []int // the kinds of the names
	cpu, memory := column{kind: cpuColumn, scale: 1}, column{kind: memoryColumn, scale: 1}
	for n := 1; ; n++ {
		if n%cancelRows == 0 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		line, err := lines.next()
		if line == nil || err != nil {
			return err
		}
		r.at = lines.line
		words := bytes.Fields(line)
		if len(words) == 0 {
			continue
		}
		if at := bytes.Index(line, []byte("CPU(cores)")); at >= 0 {
			if bytes.Contains(line, []byte("CPU%")) || bytes.Contains(line, []byte("CPU(%)")) {
				return f.errorf("line %d: must be of pods, but is of nodes: use \"kubectl top pods\"", r.at)
			}
			header = topHeader(string(line[:at]))
			continue
		}
		usage := len(words) - 2
		if !bytes.HasSuffix(words[len(words)-1], []byte("i")) { // as Mi, and no time
			at, err := f.clock.parse(bytes.TrimSpace(line))
			if errors.Is(err, errDayFirst) {
				return err
			}
			if err == nil {
				r.instant, known = at, true
				continue
			}
		}
		if usage < 1 || f.set(r, &cpu, words[usage]) != nil || f.set(r, &memory, words[usage+1]) != nil {
			if known || failed(words[0]) { // kubectl has many messages, and a log may end within a line
				f.account.skip("neither a time nor a pod", string(line))
				continue
			}
			if usage >= 1 {
				return f.errorf("line %d: must be a time or a line of \"kubectl top pods\", but is %s", r.at, quote(line))
			}
			_, err := f.clock.parse(bytes.TrimSpace(line))
			return r.errorf("time", "%w", err)
		}
		names := words[:usage]
		// The time is the beginning of the line, up to two words.
		for k := min(2, len(names)-1); k > 0 && digits(names[0][:1]); k-- {
			if at, err := f.clock.parse(bytes.Join(names[:k], []byte(" "))); err == nil {
				r.instant, known, names = at, true, names[k:]
				break
			}
		}
		if !known {
			return f.errorf("line %d: must come after a time: run \"date -u +%%FT%%TZ\" before each \"kubectl top pods\"", r.at)
		}
		kinds := header
		if len(kinds) != len(names) {
			kinds = guess(names)
		}
		if kinds == nil || math.IsNaN(r.cpu) && math.IsNaN(r.memory) {
			return f.errorf("line %d: must be a line of \"kubectl top pods\", but is %s", r.at, quote(line))
		}
		r.names = namesIn(kinds, names)
		f.complete(&r.names)
		if err := yield(r); err != nil {
			return err
		}
	}
}

// topHeader returns the kinds of the names in a header such as "NAMESPACE NAME". With
// --containers, POD has the pod and NAME the container.
func topHeader(text string) (kinds []int) {
	containers := strings.Contains(text, "POD")
	for _, word := range strings.Fields(text) {
		switch {
		case word == "NAMESPACE":
			kinds = append(kinds, namespaceColumn)
		case word == "POD" || word == "NAME" && !containers:
			kinds = append(kinds, podColumn)
		case word == "NAME":
			kinds = append(kinds, containerColumn)
		}
	}
	return kinds
}

// guess returns the kinds of names without a header.
func guess(names [][]byte) []int {
	switch {
	case len(names) == 1:
		return []int{podColumn}
	case len(names) == 2 && isPod(names[0]):
		return []int{podColumn, containerColumn}
	case len(names) == 2:
		return []int{namespaceColumn, podColumn}
	case len(names) == 3:
		return []int{namespaceColumn, podColumn, containerColumn}
	}
	return nil
}

func namesIn(kinds []int, words [][]byte) names {
	var n names
	for i, kind := range kinds {
		*n.of(kind) = words[i]
	}
	return n
}

// failed reports whether a line says that "kubectl top pods" had no answer.
func failed(word []byte) bool {
	w := strings.ToLower(string(word))
	return strings.HasPrefix(w, "error") || w == "no" || w == "unable"
}
