package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// root is the folder of the source.
const root = "../../../../"

// page is a page of the documentation.
type page struct {
	name   string
	text   string
	blocks []block
}

// block is a block of code with its language.
type block struct{ language, code string }

func pages(t *testing.T) []page {
	t.Helper()
	names := []string{"README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "charts/self-scaling/README.md"}
	err := filepath.WalkDir(root+"docs", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".md" {
			names = append(names, strings.TrimPrefix(filepath.ToSlash(path), root))
		}
		return err
	})
	if err != nil || len(names) < 12 {
		t.Fatalf("there are the pages %v (%v), want all of docs", names, err)
	}
	var all []page
	for _, name := range names {
		data, err := os.ReadFile(root + name)
		if err != nil {
			t.Fatal(err)
		}
		p := page{name: name}
		// Only text outside of code has links and headings.
		for i, part := range strings.Split("\n"+string(data), "\n```") {
			if i%2 == 0 {
				p.text += part
				continue
			}
			language, code, _ := strings.Cut(part, "\n")
			p.blocks = append(p.blocks, block{language, code})
		}
		all = append(all, p)
	}
	return all
}

// The commands in the documentation are understood by the programs that they name.
func TestTheCommandsInTheDocumentation(t *testing.T) {
	makefile, err := os.ReadFile(root + "Makefile")
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for _, p := range pages(t) {
		var lines []string
		for _, b := range p.blocks {
			if b.language == "shell" {
				lines = append(lines, strings.Split(strings.ReplaceAll(b.code, "\\\n", " "), "\n")...)
			}
			if b.language == "console" { // commands follow a prompt, and the rest is their output
				for _, command := range regexp.MustCompile(`(?m)^\$ (.*)`).FindAllStringSubmatch(strings.ReplaceAll(b.code, "\\\n", " "), -1) {
					lines = append(lines, command[1])
				}
			}
		}
		for _, code := range regexp.MustCompile("`([^`\n]+)`").FindAllStringSubmatch(p.text, -1) {
			lines = append(lines, code[1])
		}
		for _, line := range lines {
			words := split(line)
			switch {
			case len(words) < 2 || strings.HasPrefix(line, "#"):
				continue
			case words[0] == "make":
				if !bytes.Contains(makefile, []byte("\n"+words[1]+":")) {
					t.Errorf("%s: %s: the Makefile has no target %s", p.name, line, words[1])
				}
			case strings.HasPrefix(line, "go run ./cmd/selfscale "):
				understands(t, p.name, line, words[3:])
			case strings.HasPrefix(line, "kubectl selfscale "):
				understands(t, p.name, line, words[2:])
			case words[0] == "selfscale", words[0] == "bin/selfscale":
				understands(t, p.name, line, words[1:])
			case slices.Contains(words, "scalingpolicy") && slices.Contains(words, "patch"):
				var patch struct{ Spec v1alpha1.ScalingPolicySpec }
				decoder := json.NewDecoder(strings.NewReader(words[len(words)-1]))
				decoder.DisallowUnknownFields()
				if err := decoder.Decode(&patch); err != nil {
					t.Errorf("%s: %s: %v", p.name, line, err)
				}
			default:
				continue
			}
			seen++
		}
	}
	if seen < 40 {
		t.Errorf("%d commands were tried, want all", seen)
	}
}

// understands runs a command without its function.
func understands(t *testing.T, page, line string, args []string) {
	t.Helper()
	if _, rest, err := newRoot(&Commands{}, "", Console{}).Find(args); err == nil && len(rest) == 0 {
		return // the name of a command, in a sentence
	}
	cmd := newRoot(nothing(), "", Console{Out: io.Discard, Log: io.Discard})
	cmd.SetArgs(args)
	cmd.SetOut(io.Discard)
	cmd.SetErr(io.Discard)
	if err := cmd.ExecuteContext(t.Context()); err != nil && !errors.Is(err, fs.ErrNotExist) { // the reader's own files are not here
		t.Errorf("%s: %s: %v", page, line, err)
	}
}

// nothing returns commands that do nothing.
func nothing() *Commands {
	return &Commands{
		Demo: idle[DemoOptions], Report: idle[ReportOptions], Replay: idle[ReplayOptions], Serve: idle[ServeOptions], Run: idle[RunOptions], Forecast: idle[ForecastOptions], History: idle[HistoryOptions], Backtest: idle[BacktestOptions],
		Status: idle[StatusOptions], Savings: idle[SavingsOptions], Services: idle[ServicesOptions], Manage: idle[ManageOptions], Pause: idle[PauseOptions], Release: idle[ReleaseOptions], Start: idle[StartOptions], Runs: idle[RunsOptions],
		Decisions: idle[DecisionsOptions], Explain: idle[ExplainOptions], Balance: idle[BalanceOptions], Doctor: idle[DoctorOptions], UI: idle[UIOptions],
		CreateEvent: idle[EventOptions], ListEvents: idle[EventOptions], ShowEvent: idle[EventOptions], DeleteEvent: idle[EventOptions],
		ListModels: idle[ModelsOptions], ShowModel: idle[ShowModelOptions], CompareModels: idle[CompareModelsOptions], RollBackModel: idle[RollbackOptions],
	}
}

func idle[Options any](context.Context, Options, Console) error { return nil }

// split splits a line into words as a shell does, with single and double quotes.
func split(line string) (words []string) {
	var word strings.Builder
	quote, begun := rune(0), false
	for _, r := range line {
		switch {
		case r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			quote, begun = r, true
		case unicode.IsSpace(r):
			if begun {
				words = append(words, word.String())
			}
			word.Reset()
			begun = false
		default:
			word.WriteRune(r)
			begun = true
		}
	}
	if begun {
		words = append(words, word.String())
	}
	return words
}

// What is shown as YAML can be read.
func TestTheYAMLInTheDocumentation(t *testing.T) {
	for _, p := range pages(t) {
		for _, b := range p.blocks {
			if b.language == "yaml" {
				if _, err := yaml.YAMLToJSONStrict([]byte(b.code)); err != nil {
					t.Errorf("%s: %v:\n%s", p.name, err, b.code)
				}
			}
			if !slices.Contains([]string{"shell", "console", "yaml", "text", "go", "json", "csv", "mermaid"}, b.language) {
				t.Errorf("%s: a block of code must name its language, but has %q:\n%s", p.name, b.language, b.code)
			}
		}
	}
}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	symbols = regexp.MustCompile(`[^\p{L}\p{N}\- _]`)
)

// anchor returns the address of a heading within its page, as GitHub makes it.
func anchor(heading string) string {
	return strings.ReplaceAll(symbols.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// Links within the documentation lead to a page and a heading that are there.
func TestTheLinksInTheDocumentation(t *testing.T) {
	all := pages(t)
	anchors := map[string][]string{}
	for _, p := range all {
		for _, h := range heading.FindAllStringSubmatch(p.text, -1) {
			anchors[p.name] = append(anchors[p.name], anchor(h[1]))
		}
	}
	for _, p := range all {
		for _, l := range link.FindAllStringSubmatch(p.text, -1) {
			target, fragment, _ := strings.Cut(l[1], "#")
			if strings.Contains(target, "://") {
				continue
			}
			to := p.name
			if target != "" {
				to = filepath.ToSlash(filepath.Join(filepath.Dir(p.name), target))
			}
			if _, err := os.Stat(root + to); err != nil {
				t.Errorf("%s: the link %s leads nowhere: %v", p.name, l[1], err)
			} else if fragment != "" && !slices.Contains(anchors[to], fragment) {
				t.Errorf("%s: the link %s leads to no heading of %s", p.name, l[1], to)
			}
		}
	}
}

// The manual has one name for a bad minute.
func TestTheWordsInTheDocumentation(t *testing.T) {
	otherNames := regexp.MustCompile(`short\s+of\s+pods|minutes?\s+with\s+too\s+few`)
	for _, p := range pages(t) {
		if !strings.HasPrefix(p.name, "docs/") {
			continue
		}
		if name := otherNames.FindString(p.text); name != "" {
			t.Errorf("%s says %q, want bad minutes", p.name, name)
		}
	}
}
