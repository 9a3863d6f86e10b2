// Package docsample lets tests compare the sample output in the manual with what the commands really print.
//
// A sample is a command after the prompt "$ " in a console block, and the lines below it. The line "..."
// stands for output that is left out.
package docsample

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Sample is a command with the output that a page shows for it.
type Sample struct {
	Page    string // the path of the file
	Command string
	Lines   []Line
}

// Line is one line of a sample.
type Line struct {
	Number int    // in the page, from 1 on
	Indent string // of the block, if that is part of a list
	Text   string
}

// Pages returns the paths of the README and of the pages in docs and its reference, given the root of the repository.
func Pages(root string) ([]string, error) {
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil {
		return nil, err
	}
	reference, err := filepath.Glob(filepath.Join(root, "docs", "reference", "*.md"))
	return slices.Concat(pages, reference, []string{filepath.Join(root, "README.md")}), err
}

// Read returns the commands of some pages that are shown with output.
func Read(pages ...string) ([]Sample, error) {
	var all []Sample
	for _, page := range pages {
		data, err := os.ReadFile(page)
		if err != nil {
			return nil, err
		}
		all = append(all, parse(page, string(data))...)
	}
	return all, nil
}

func parse(page, text string) []Sample {
	var all []Sample
	inBlock, indent := false, ""
	for i, line := range strings.Split(text, "\n") {
		if before, language, isFence := strings.Cut(line, "```"); isFence && strings.TrimSpace(before) == "" {
			inBlock, indent = language == "console", before
			continue
		}
		line = strings.TrimPrefix(line, indent)
		switch last := len(all) - 1; {
		case !inBlock, line == "", line == "...":
		case strings.HasPrefix(line, "$ "):
			all = append(all, Sample{Page: page, Command: line[2:]})
		case last < 0:
		case strings.HasSuffix(all[last].Command, `\`):
			all[last].Command = strings.TrimSuffix(all[last].Command, `\`) + strings.TrimSpace(line)
		default:
			all[last].Lines = append(all[last].Lines, Line{i + 1, indent, line})
		}
	}
	return slices.DeleteFunc(all, func(s Sample) bool { return len(s.Lines) == 0 })
}

// Args returns the arguments of a command of selfscale, however the page calls that program. It returns nil for other programs.
func (s *Sample) Args() []string {
	if s.Command == "make demo" {
		return []string{"demo"}
	}
	for _, program := range []string{"selfscale ", "kubectl selfscale ", "go run ./cmd/selfscale ", "go run ./cmd/selfscale/"} {
		if args, ok := strings.CutPrefix(s.Command, program); ok {
			return strings.Fields(args)
		}
	}
	return nil
}

// Compare returns an error unless each line of the sample is in the output, with the same numbers. A page
// may wrap a long line.
func (s *Sample) Compare(output string) error {
	rest := *s
	rest.drop(output, unwrap)
	return rest.Mismatch(output)
}

// Tick removes the lines that are in the output of a running clock, apart from their numbers. Which
// sentences such a command prints changes over time, so call it until no line is left.
func (s *Sample) Tick(output string) { s.drop(output, mask) }

func (s *Sample) drop(output string, normalize func(string) string) {
	output = normalize(output)
	s.Lines = slices.DeleteFunc(slices.Clone(s.Lines), func(l Line) bool { return strings.Contains(output, normalize(l.Text)) })
}

// Mismatch returns an error that lists the lines of the sample as missing from the output, or nil if it has none.
func (s *Sample) Mismatch(output string) error {
	if len(s.Lines) == 0 {
		return nil
	}
	var missing strings.Builder
	for _, l := range s.Lines {
		fmt.Fprintf(&missing, "%s:%d: %s\n", filepath.Base(s.Page), l.Number, l.Text)
	}
	return fmt.Errorf("%q does not print these lines of its sample:\n%sIt prints:\n%s", s.Command, &missing, output)
}

// Rewrite replaces each line of the sample, here and in its page, by the line of the output that it stands for.
// It leaves a line alone if that is unclear.
func (s *Sample) Rewrite(output string) error {
	data, err := os.ReadFile(s.Page)
	if err != nil {
		return err
	}
	page, printed := strings.Split(string(data), "\n"), strings.Split(output, "\n")
	for i := range s.Lines {
		l := &s.Lines[i]
		if text, ok := counterpart(l.Text, printed); ok {
			l.Text = text
			page[l.Number-1] = l.Indent + text
		}
	}
	return os.WriteFile(s.Page, []byte(strings.Join(page, "\n")), 0o644)
}

// counterpart returns the only printed line that has the words of a line or, failing that, the only row of a
// table with the same first cell, or the only line that differs in nothing but its numbers.
func counterpart(line string, printed []string) (string, bool) {
	firstCell := func(row string) string {
		cell, _, _ := strings.Cut(row, "  ")
		return cell
	}
	for _, key := range []func(string) string{unwrap, firstCell, mask} {
		found := slices.DeleteFunc(slices.Clone(printed), func(p string) bool { return key(p) != key(line) })
		if len(found) == 1 && key(line) != "" {
			return found[0], true
		}
	}
	return "", false
}

var rule = regexp.MustCompile(`--+`)

// unwrap removes the layout from a text. The spaces at its ends keep "50" from matching "850".
func unwrap(text string) string {
	return " " + strings.Join(strings.Fields(rule.ReplaceAllString(text, "--")), " ") + " "
}

// varying matches what changes with the clock: the names of runs, numbers and durations, plurals, the
// statistic that needs the most pods, and the direction of a floor.
var varying = regexp.MustCompile(`\b(?:train|cycle)-\S+|[+-]?\d[\d.]*(?:[hms][\d.]+)*[hms]?|\b(?:replica|pod|minute|core)s?\b|\b(?:mean|peak)\b|Floor(?:Raised|Kept|Lowered)`)

func mask(text string) string { return varying.ReplaceAllString(unwrap(text), "#") }
