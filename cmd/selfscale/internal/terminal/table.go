package terminal

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// Table is text in columns for people. Programs can read the JSON and Parquet files
// instead. (A text/tabwriter aligns all columns to the same side.)
type Table struct {
	columns []Column
	rows    [][]string // the headings first; a nil row is a rule
	most    int        // characters in a line of the last column, or 0 for any number
	first   int        // characters of a first cell beside the others, or 0 for any number
}

// Column is one column of a [Table]. See [Left], [Right] and [Wide].
type Column struct {
	heading string
	right   bool
	wide    bool
	pair    string
}

// Left returns a column of names, aligned to the left. A heading may have several lines,
// separated by line feeds.
func Left(heading string) Column { return Column{heading: heading} }

// Right returns a column of numbers, aligned to the right.
func Right(heading string) Column { return Column{heading: heading, right: true} }

// Wide returns a column that only [WideOutput] has.
func Wide(c Column) Column {
	c.wide = true
	return c
}

// Pair returns two columns with a heading above both.
func Pair(heading string, a, b Column) []Column {
	b.pair = heading
	return []Column{a, b}
}

// NewTable returns a table without rows.
func NewTable(columns ...Column) *Table {
	t := &Table{columns: columns}
	above := 0 // line feeds of the highest heading; shorter ones are aligned to its last line
	for _, c := range columns {
		above = max(above, strings.Count(c.heading, "\n"))
	}
	for line := range above + 1 {
		row := make([]string, len(columns))
		for i, c := range columns {
			row[i] = strings.Split(strings.Repeat("\n", above-strings.Count(c.heading, "\n"))+c.heading, "\n")[line]
		}
		t.rows = append(t.rows, row)
	}
	return t
}

// Row adds a row. Missing cells at the end are empty. Extra cells are not written.
func (t *Table) Row(cells ...string) {
	row := make([]string, len(t.columns))
	copy(row, cells)
	t.rows = append(t.rows, row)
}

// leastText is the smallest width of a last column that is broken to fit a terminal.
const leastText = 20

// Narrow removes the wide columns, and breaks the last column at spaces so that the table has
// the given width. If the other columns leave no room for that, the table is wider.
func (t *Table) Narrow(width int) {
	for i := len(t.columns) - 1; i >= 0; i-- {
		if !t.columns[i].wide {
			continue
		}
		t.columns = slices.Delete(t.columns, i, i+1)
		for r, row := range t.rows {
			if row != nil {
				t.rows[r] = slices.Delete(row, i, i+1)
			}
		}
	}
	for _, other := range t.widths()[:len(t.columns)-1] {
		width -= other + len(gap)
	}
	t.Wrap(max(width, leastText))
}

// Wrap breaks the last column at spaces, so that its lines have at most so many characters.
func (t *Table) Wrap(most int) { t.most = most }

// Fit gives a first cell a line of its own if the table would otherwise be wider than a width. Names stay whole.
func (t *Table) Fit(width int) {
	for _, other := range t.widths()[1:] {
		width -= other + len(gap)
	}
	t.first = max(width, utf8.RuneCountInString(t.columns[0].heading))
}

// above returns a first cell that needs a line of its own, or "".
func (t *Table) above(row []string) string {
	if row == nil || t.first == 0 || utf8.RuneCountInString(row[0]) <= t.first {
		return ""
	}
	return row[0]
}

// lines returns the lines of a row, without [Table.above].
func (t *Table) lines(row []string) [][]string {
	if t.above(row) != "" {
		row = append([]string{""}, row[1:]...)
	}
	if row == nil || t.most == 0 {
		return [][]string{row}
	}
	last := len(t.columns) - 1
	var lines [][]string
	for _, part := range strings.Split(WrapText(row[last], t.most), "\n") {
		line := make([]string, len(t.columns))
		if lines == nil {
			copy(line, row)
		}
		line[last] = part
		lines = append(lines, line)
	}
	return lines
}

// Rule adds a line of dashes under the columns, as before a total.
func (t *Table) Rule() { t.rows = append(t.rows, nil) }

// gap is the space between two columns.
const gap = "  "

func (t *Table) widths() []int {
	widths := make([]int, len(t.columns))
	for _, row := range t.rows {
		for _, line := range t.lines(row) {
			for i, cell := range line {
				widths[i] = max(widths[i], utf8.RuneCountInString(cell))
			}
		}
	}
	for i, c := range t.columns {
		if c.pair != "" {
			widths[i] = max(widths[i], utf8.RuneCountInString(c.pair)-len(gap)-widths[i-1])
		}
	}
	return widths
}

// pairs returns the line with the headings of pairs, or "".
func (t *Table) pairs(widths []int) string {
	line := ""
	end := -len(gap)
	for i, c := range t.columns {
		if end += len(gap) + widths[i]; c.pair != "" {
			line += fmt.Sprintf("%*s", end-utf8.RuneCountInString(line), c.pair)
		}
	}
	if line != "" {
		line += "\n"
	}
	return line
}

// Print writes the table.
func (t *Table) Print(w io.Writer) error { return t.PrintNew(w, nil) }

// PrintNew writes the rows that are not in seen yet, and adds them to it.
func (t *Table) PrintNew(w io.Writer, seen map[string]bool) error {
	widths := t.widths()
	var b strings.Builder
	b.WriteString(t.pairs(widths))
	for _, row := range t.rows {
		if seen != nil {
			key := strings.Join(row, "\x00")
			if seen[key] {
				continue
			}
			seen[key] = true
		}
		if name := t.above(row); name != "" {
			b.WriteString(name + "\n")
		}
		for _, cells := range t.lines(row) {
			var line strings.Builder
			for i, c := range t.columns {
				switch {
				case row == nil:
					line.WriteString(strings.Repeat("-", widths[i]))
				case c.right:
					fmt.Fprintf(&line, "%*s", widths[i], cells[i])
				default:
					fmt.Fprintf(&line, "%-*s", widths[i], cells[i])
				}
				line.WriteString(gap)
			}
			b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}
