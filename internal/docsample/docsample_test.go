package docsample_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/internal/docsample"
)

const page = "1. Run it:\n   ```console\n   $ selfscale report \\\n     --min 2\n   ...\n   web    50  keep it\n   It saves 50\n   hours.\n   $ ls\n   ```\n"

func sample(t *testing.T) *docsample.Sample {
	t.Helper()
	path := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
		t.Fatal(err)
	}
	all, err := docsample.Read(path)
	if err != nil || len(all) != 1 || strings.Join(all[0].Args(), " ") != "report --min 2" {
		t.Fatalf("the samples are %+v (%v), want that of report --min 2", all, err)
	}
	return &all[0]
}

func TestOnlyARunningClockMayChangeNumbers(t *testing.T) {
	for output, want := range map[string][2]bool{
		"db 1\nweb  50  keep it\nIt saves 50 hours.\n": {true, true},
		"web  50  keep it\nIt saves 507 hours.\n":      {false, true},
		"web  50  keep it\nIt costs 50 hours.\n":       {false, false},
	} {
		s := sample(t)
		exact := s.Compare(output) == nil
		s.Tick(output)
		if got := [2]bool{exact, s.Mismatch(output) == nil}; got != want {
			t.Errorf("%q matches exactly and apart from numbers: %v, want %v", output, got, want)
		}
	}
}

func TestRewriteUpdatesNumbersAndRows(t *testing.T) {
	const output = "db   3  keep it\nweb  7  change it\nIt saves 8\nhours.\n"
	s := sample(t)
	if err := s.Rewrite(output); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(s.Page)
	if want := strings.NewReplacer("web    50  keep it", "web  7  change it", "saves 50", "saves 8").Replace(page); err != nil || string(got) != want {
		t.Errorf("the page is (%v)\n%s\nwant\n%s", err, got, want)
	}
	if err := s.Compare(output); err != nil {
		t.Error(err)
	}
}
