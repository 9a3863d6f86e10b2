package terminal_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
)

func TestTable(t *testing.T) {
	tb := terminal.NewTable(
		terminal.Left("component"),
		terminal.Right("floor\nnow"),
		terminal.Left("note"),
	)
	tb.Row("shop/cart", "12", "raised")
	tb.Row("shop/für-alle", "3")
	tb.Rule()
	tb.Row("total", "15", "", "beyond the last column")
	var got strings.Builder
	if err := tb.Print(&got); err != nil {
		t.Fatal(err)
	}
	want := strings.Join([]string{
		"               floor",
		"component        now  note",
		"shop/cart         12  raised",
		"shop/für-alle      3",
		"-------------  -----  ------",
		"total             15",
		"",
	}, "\n")
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("table (-want +got):\n%s", diff)
	}
}

func TestEmptyTableIsItsHeading(t *testing.T) {
	var got strings.Builder
	if err := terminal.NewTable(terminal.Left("a"), terminal.Left("b")).Print(&got); err != nil || got.String() != "a  b\n" {
		t.Errorf("table is %q, %v", got.String(), err)
	}
}

func TestATableFitsATerminal(t *testing.T) {
	tb := terminal.NewTable(terminal.Left("NAME"), terminal.Wide(terminal.Left("RUN")), terminal.Left("MESSAGE"))
	tb.Row("web", "cycle-1", "für später, and `selfscale doctor --namespace shop` says why")
	tb.Row("db", "cycle-2", "short")
	tb.Narrow(30)
	var got strings.Builder
	if err := tb.Print(&got); err != nil {
		t.Fatal(err)
	}
	want := strings.Join([]string{
		"NAME  MESSAGE",
		"web   für später, and",
		"      `selfscale doctor --namespace shop`", // people copy it
		"      says why",
		"db    short",
		"",
	}, "\n")
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("table (-want +got):\n%s", diff)
	}
}

func TestAWatchedTablePrintsWhatIsNew(t *testing.T) {
	var got strings.Builder
	seen := map[string]bool{}
	for _, floor := range []string{"2", "2", "3"} {
		tb := terminal.NewTable(terminal.Left("NAME"), terminal.Right("FLOOR"))
		tb.Row("web", floor)
		tb.Row("db", "1")
		tb.Narrow(80)
		if err := tb.PrintNew(&got, seen); err != nil {
			t.Fatal(err)
		}
	}
	if want := "NAME  FLOOR\nweb       2\ndb        1\nweb       3\n"; got.String() != want {
		t.Errorf("got %q, want %q", &got, want)
	}
}

func TestATableWithPairsAndLongTexts(t *testing.T) {
	columns := append([]terminal.Column{terminal.Left("workload")}, terminal.Pair("today", terminal.Right("bad"), terminal.Right("cost"))...)
	columns = append(append(columns, terminal.Pair("with all of it", terminal.Right("bad"), terminal.Right("cost"))...), terminal.Left("advice"))
	tb := terminal.NewTable(columns...)
	tb.Row("web", "212", "10", "3", "same", "für später, and now")
	tb.Row("db", "1", "2", "3", "4", "unbreakable-text")
	tb.Rule()
	tb.Wrap(11)
	var got strings.Builder
	if err := tb.Print(&got); err != nil {
		t.Fatal(err)
	}
	want := strings.Join([]string{
		"              today  with all of it",
		"workload  bad  cost  bad       cost  advice",
		"web       212    10    3       same  für später,",
		"                                     and now",
		"db          1     2    3          4  unbreakable-text",
		"--------  ---  ----  ---  ---------  ----------------",
		"",
	}, "\n")
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("table (-want +got):\n%s", diff)
	}
}
