package eligibility_test

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/forecast/eligibility"
	"github.com/self-scaling/self-scaling/schemas"
)

var now = time.Date(2026, 3, 16, 8, 0, 0, 0, time.UTC)

// measured is a series that ends now: n buckets, of which those that keep says
// were measured.
func measured(n int, step time.Duration, keep func(age int) bool) *schemas.Series {
	s := &schemas.Series{Resource: schemas.CPU, Start: now.Add(-time.Duration(n) * step), Step: step, Mean: make([]float64, n)}
	for i := range s.Mean {
		if !keep(n - 1 - i) {
			s.Mean[i] = math.NaN()
		}
	}
	return s
}

func all(int) bool { return true }

func TestStages(t *testing.T) {
	const quarter = 15 * time.Minute
	for _, tt := range []struct {
		name   string
		series *schemas.Series
		season int
		want   schemas.Stage
		says   string
	}{
		{"no series", nil, 0, schemas.StageNone, "Insufficient data: nothing was ever measured"},
		{"nothing but gaps", measured(960, quarter, func(int) bool { return false }), 0, schemas.StageNone, "Insufficient data: nothing was ever measured"},
		{"a bucket less than a day", measured(95, quarter, all), 0, schemas.StageNone, "Insufficient data: cpu has been measured for 23h45m0s; 24h0m0s are needed"},
		{"a day", measured(96, quarter, all), 0, schemas.StageDay, "from 2 days on, forecasts also use the statistical models"},
		{"a bucket less than two days", measured(191, quarter, all), 0, schemas.StageDay, "measured for 1.9 days"},
		{"two days", measured(192, quarter, all), 0, schemas.StageBank, "from 3 days on, forecasts also use the neural network"},
		{"three days", measured(288, quarter, all), 0, schemas.StageNetwork, "from 8 days on, forecasts also use the usage of a week ago"},
		{"eight days", measured(768, quarter, all), 0, schemas.StageWeek, "from 14 days on, forecasts also use the usage of two weeks ago"},
		{"fourteen days", measured(1344, quarter, all), 0, schemas.StageFull, "that is enough for all forecasters"},
		{"what lies before the first measurement does not count", measured(1344, quarter, func(age int) bool { return age < 96 }), 0, schemas.StageDay, "measured for 1 day"},
		{"two hours after an outage of 36", measured(960, quarter, func(age int) bool { return age < 8 || age >= 152 }), 0, schemas.StageWeek, "and in 78 % of the last week"},
		{"two hours after an outage of ten days", measured(1344, quarter, func(age int) bool { return age < 8 || age >= 968 }), 0, schemas.StageFull, "and in 1 % of the last week"},
		{"measured for a day", measured(960, quarter, func(age int) bool { return age%10 == 9 }), 0, schemas.StageWeek, ""},
		{"a bucket less", measured(960, quarter, func(age int) bool { return age%10 == 9 && age > 9 }), 0, schemas.StageDay, "forecasts also use the statistical models once 96 intervals are measured, and 95 are so far"},
		{"measured for less than half a day", measured(960, quarter, func(age int) bool { return age >= 913 }), 0, schemas.StageNone, "Insufficient data: cpu was measured in 47 intervals; 48 are needed"},
		{"an hour's step", measured(14*24, time.Hour, all), 0, schemas.StageFull, ""},
		{"a minute's step", measured(3*1440, time.Minute, all), 0, schemas.StageNetwork, ""},
		{"a season shorter than a day", measured(14*8, time.Hour, all), 8, schemas.StageFull, ""},
		{"a season longer than a day", measured(14*24, time.Hour, all), 168, schemas.StageFull, ""},
		{"steps of a day, in seasons of a week", measured(20, 24*time.Hour, all), 7, schemas.StageBank, "from 3 days on, forecasts also use the neural network"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			g := eligibility.Judge(tt.series, tt.season, now)
			if g.Stage != tt.want || !strings.Contains(g.Message, tt.says) {
				t.Errorf("stage %s, %q; want %s, %q", g.Stage, g.Message, tt.want, tt.says)
			}
		})
	}
}

func TestForecastersThatMayTakePart(t *testing.T) {
	const quarter = 15 * time.Minute
	silent := func(buckets int) *schemas.Series {
		return measured(960, quarter, func(age int) bool { return age >= buckets })
	}
	for _, tt := range []struct {
		name   string
		series *schemas.Series
		who    string
		want   schemas.Reason
	}{
		{"the network on three days", measured(288, quarter, all), schemas.Network, ""},
		{"the network on less", measured(287, quarter, all), schemas.Network, schemas.InsufficientData},
		{"the bank on two days", measured(192, quarter, all), schemas.Bank, ""},
		{"the bank on less", measured(191, quarter, all), schemas.Bank, schemas.InsufficientData},
		{"a forecaster of somebody else's on a day", measured(96, quarter, all), "Mine", ""},
		{"the network a day after the newest sample", silent(96), schemas.Network, ""},
		{"the network later", silent(97), schemas.Network, schemas.StaleSamples},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ok, reason, message := eligibility.Allows(tt.who, tt.series, 0, now)
			if ok != (tt.want == "") || reason != tt.want || ok != (message == "") {
				t.Errorf("allowed %v, %q, %q; want %q", ok, reason, message, tt.want)
			}
		})
	}
}

func TestAStageIsReadBack(t *testing.T) {
	for r := schemas.StageNone; r <= schemas.StageFull; r++ {
		data, err := json.Marshal(schemas.Grade{Stage: r})
		if err != nil {
			t.Fatal(err)
		}
		var g schemas.Grade
		if err := json.Unmarshal(data, &g); err != nil || g.Stage != r {
			t.Errorf("%s is read back as %s, %v", data, g.Stage, err)
		}
	}
	var g schemas.Grade
	if err := json.Unmarshal([]byte(`{"rung":"roof"}`), &g); err == nil {
		t.Error("an unknown stage was read")
	}
}
