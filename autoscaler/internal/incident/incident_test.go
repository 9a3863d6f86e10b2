package incident_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/incident"
	"github.com/self-scaling/self-scaling/schemas"
)

const hour, day = 4, 96 // buckets

// office returns some buckets from 1 March on: 1 core at night, and 3 from 08:00 to 20:00. Each
// pair of further numbers is a range of buckets with four times that.
func office(buckets int, raised ...int) *schemas.Series {
	s := &schemas.Series{Start: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC), Step: schemas.DefaultStep}
	for i := range buckets {
		cores := 1.
		if 8*hour <= i%day && i%day < 20*hour {
			cores = 3
		}
		for k := 0; k < len(raised); k += 2 {
			if raised[k] <= i && i < raised[k+1] {
				cores *= 4
			}
		}
		s.Mean = append(s.Mean, cores)
	}
	return s
}

func TestOnlyAPeakThatHasEndedAndIsAloneIsAnIncident(t *testing.T) {
	const from, to = 9*day + 10*hour, 9*day + 13*hour
	const tenth = "{incident 2026-03-10T09:45:00Z 2026-03-10T13:15:00Z}"
	for name, tt := range map[string]struct {
		series *schemas.Series
		want   string
	}{
		"usual days":              {office(14 * day), "[]"},
		"three hours":             {office(14*day, from, to), "[" + tenth + "]"},
		"it has just ended":       {office(to+2, from, to), "[" + tenth + "]"},
		"it still lasts":          {office(to, from, to), "[]"},
		"a short burst":           {office(14*day, from, from+1), "[]"},
		"lasting growth":          {office(10*day, from, 99*day), "[]"},
		"again on the next day":   {office(14*day, from, to, from+day, to+day), "[]"},
		"each week":               {office(14*day, from, to, from-7*day, to-7*day), "[]"},
		"another one, much later": {office(28*day, from, to, from+11*day, to+11*day), "[" + tenth + " {incident 2026-03-21T09:45:00Z 2026-03-21T13:15:00Z}]"},
		"too few other days":      {office(3*day, from-8*day, to-8*day), "[]"},
		"perhaps weekly":          {office(from-day, from-8*day, to-8*day), "[]"},
		"it did not come again":   {office(from, from-8*day, to-8*day), "[{incident 2026-03-02T09:45:00Z 2026-03-02T13:15:00Z}]"},
	} {
		if got := fmt.Sprint(incident.Find(tt.series)); got != tt.want {
			t.Errorf("%s: the incidents are %s, want %s", name, got, tt.want)
		}
	}
}
