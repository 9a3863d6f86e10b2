//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// A tutorialStep is a command of a page, with the output that the page shows for it.
type tutorialStep struct{ command, sample string }

var consoleBlock = regexp.MustCompile("(?s)```console\n(.*?)```")

func tutorialSteps(t *testing.T, page string) (steps []tutorialStep) {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range consoleBlock.FindAllStringSubmatch(string(text), -1) {
		for _, part := range strings.Split("\n"+strings.ReplaceAll(block[1], "\\\n", ""), "\n$ ")[1:] {
			command, sample, _ := strings.Cut(part, "\n")
			steps = append(steps, tutorialStep{command, sample})
		}
	}
	return steps
}

// volatile matches what differs between runs: an HPA's usage, ages and durations, and the address of selfscale ui.
var volatile = regexp.MustCompile(`cpu: [^/]+|\b(\d+[hms])+\b|127\.0\.0\.1:\d+/\w+`)

func stableWords(text string) string {
	return strings.Join(strings.Fields(volatile.ReplaceAllString(text, "*")), " ")
}

// matches returns an error unless the output has the sample's words in their order. In a sample, "..." stands for any words.
func (s tutorialStep) matches(output string) error {
	rest := stableWords(output) + " "
	for piece := range strings.SplitSeq(s.sample, "...") {
		words := stableWords(piece)
		if words == "" {
			continue
		}
		_, after, found := strings.Cut(" "+rest, " "+words+" ")
		if !found {
			return fmt.Errorf("the output lacks this part of the page's sample: %s", words)
		}
		rest = after
	}
	return nil
}
