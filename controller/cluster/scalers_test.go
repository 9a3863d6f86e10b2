package cluster

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

var kedaDocs = flag.String("keda-docs", "", "folder content/docs/VERSION/scalers of a checkout of kedacore/keda-docs")

// firstTrigger matches the first example of a trigger on a page, up to the end of its block.
var firstTrigger = regexp.MustCompile("(?ms)^( *)- type: .*?^ *```")

func TestEachExampleOfKEDAHasATarget(t *testing.T) {
	pages, _ := filepath.Glob(filepath.Join(*kedaDocs, "[a-z]*.md"))
	if *kedaDocs == "" {
		t.Skip("-keda-docs names no folder")
	}
	examples, lacking := 0, 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		var triggers []map[string]any
		if err := yaml.Unmarshal([]byte(strings.TrimRight(firstTrigger.FindString(string(text)), "` ")), &triggers); err != nil || len(triggers) == 0 {
			t.Errorf("%s has no example: %v", filepath.Base(page), err)
			continue
		}
		kind := texts(triggers[0])["type"]
		if kind == "cpu" || kind == "memory" {
			continue
		}
		examples++
		switch target, key := targetOf(triggers[0]); {
		case strings.HasPrefix(kind, "external"):
			t.Logf("%s: only its own server knows the target", kind)
		case target > 0 && (key == "" || strings.Contains(string(text), key)):
		case strings.HasPrefix(texts(triggers[0], "metadata")[key], "<"):
			t.Logf("%s: the example has a placeholder under %s", kind, key)
		default:
			lacking++
			t.Errorf("%s: no target is found in %v", kind, triggers[0])
		}
	}
	t.Logf("FIGURE the target key of %d of %d examples is unknown", lacking, examples)
}
