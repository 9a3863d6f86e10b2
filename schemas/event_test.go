package schemas_test

import (
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestAnOffsetMustAgreeWithTheTimeZone(t *testing.T) {
	for _, tt := range []struct{ start, zone, refusal string }{
		{"2027-11-26T20:00:00Z", "Asia/Tokyo", "contradicts timeZone Asia/Tokyo, where that is 2027-11-27 05:00"},
		{"2027-07-01 20:00+01:00", "Europe/Madrid", "contradicts"},
		{"2027-07-01T20:00Z", "Europe/London", "contradicts"},
		{"2027-01-01T20:00Z", "Europe/London", ""},
		{"2027-11-26T20:00+05:30", "Asia/Kolkata", ""},
		{"2026-10-25T02:30+02:00", "Europe/Madrid", ""}, // the clock shows this time twice
		{"2026-10-25T02:30+01:00", "Europe/Madrid", ""},
		{"2027-11-26T20:00-05:00", "", ""},
		{"2027-11-26T20:00", "Asia/Tokyo", ""},
	} {
		spec := schemas.EventSpec{Start: tt.start, TimeZone: tt.zone, Duration: schemas.Duration(time.Hour), Keep: true}
		err := spec.Validate()
		if (err != nil) != (tt.refusal != "") || err != nil && !strings.Contains(err.Error(), tt.refusal) {
			t.Errorf("%s in %q: %v, want %q", tt.start, tt.zone, err, tt.refusal)
		}
	}
}
