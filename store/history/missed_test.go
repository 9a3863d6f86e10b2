package history_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

func TestTheColumnOfMissedMinutesCountsOrIsWarnedOf(t *testing.T) {
	for _, tt := range []struct {
		cells   string
		apart   int // minutes
		want    string
		warning string
	}{
		{"0,1,,0", 1, "[0 1 0]", ""},
		{"FALSE,TRUE,n/a,false", 1, "[0 1 0]", ""},
		{"no, Yes ,no,no", 1, "[0 1 0 0]", ""},
		{"0,1,0,0", 5, "[]", "a row for each minute"},
		{"ok,slow,ok,ok", 1, "[]", "no 0 or 1"},
		{",,,", 1, "[]", "no 0 or 1"},
	} {
		text := "time,service,component,cpu,replicas,slo_missed\n"
		for i, cell := range strings.Split(tt.cells, ",") {
			text += fmt.Sprintf("%d,shop,web,1,3,%s\n", 1772409600+60*tt.apart*i, cell)
		}
		path := filepath.Join(t.TempDir(), "usage.csv")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := history.Read(t.Context(), path, history.Options{Step: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		var missed []float64
		err = f.Samples(t.Context(), f.From, f.To, f.Step, func(s *schemas.Sample) error {
			missed = append(missed, s.Missed...)
			return nil
		})
		warnings := strings.Join(f.Warnings, " ")
		if err != nil || fmt.Sprint(missed) != tt.want || !strings.Contains(warnings, tt.warning) || (warnings == "") != (tt.warning == "") {
			t.Errorf("%q, %d minutes apart, is read as %v with the warnings %q, %v; want %s and %q", tt.cells, tt.apart, missed, warnings, err, tt.want, tt.warning)
		}
	}
}
