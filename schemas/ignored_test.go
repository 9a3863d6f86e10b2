package schemas_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestEachStepThatTouchesAnIgnoredPeriodIsUnknown(t *testing.T) {
	start := time.Date(2026, 3, 17, 10, 0, 0, 0, time.UTC)
	for _, tt := range []struct{ from, to, want string }{
		{"2026-03-17T10:15:00Z", "2026-03-17T10:30:00Z", "[1 NaN 3 4]"},
		{"2026-03-17T11:20:00+01:00", "2026-03-17T11:31:00+01:00", "[1 NaN NaN 4]"},
		{"0001-01-01T00:00:00Z", "2026-03-17T10:01:00Z", "[NaN 2 3 4]"},
		{"2026-03-17T10:45:00Z", "9999-01-01T00:00:00Z", "[1 2 3 NaN]"},
		{"2026-03-17T11:00:00Z", "2026-03-17T12:00:00Z", "[1 2 3 4]"},
	} {
		values := []float64{1, 2, 3, 4}
		got := schemas.IgnoredPeriods{{Name: "test", From: tt.from, To: tt.to}}.Blank(values, start, schemas.DefaultStep)
		if fmt.Sprint(got) != tt.want || fmt.Sprint(values) != "[1 2 3 4]" {
			t.Errorf("from %s to %s: %v of %v, want %s and the values unchanged", tt.from, tt.to, got, values, tt.want)
		}
	}
}

func TestIgnoredPeriodsThatAreRefused(t *testing.T) {
	good := schemas.IgnoredPeriod{Name: "test", From: "2026-03-17T10:00:00Z", To: "2026-03-17T12:00:00Z"}
	for want, list := range map[string]schemas.IgnoredPeriods{
		"name must have":                  {{From: good.From, To: good.To}},
		"from must be a time with its zo": {{Name: "test", From: "2026-03-17 10:00", To: good.To}},
		"to must be after from":           {{Name: "test", From: good.To, To: good.From}},
		"is there twice":                  {good, good},
		"at most 20 entries":              make(schemas.IgnoredPeriods, 21),
	} {
		if err := list.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
