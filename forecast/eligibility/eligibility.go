// Package eligibility decides from the history of a series which forecasters may take part,
// and says what data the others need. On real usage, medians and weights from less than two
// days are not better than a repetition of yesterday. The same holds for less than a day's
// worth of measurements. Where they lie does not matter: also in the hours after an outage
// of ten days, the network makes two thirds of the error of a repetition.
package eligibility

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Insufficient begins the message about a series that allows no forecast.
const Insufficient = "Insufficient data"

// The greatest ages of the newest measurement, for steps of at most one hour. For longer
// steps, the ages are one step and six steps.
const (
	// FreshAge is the greatest age at which the last values tell the next ones. A forecast
	// from older values has wider quantiles.
	FreshAge = time.Hour
	// MaxAge is the greatest age that allows a forecast. Without measurements, an autoscaler
	// does not scale up, but it keeps to its floor. So the usual rise still finds its pods.
	// After a day, the workload itself may have changed or gone, and nobody has seen it.
	MaxAge = 24 * time.Hour
)

func freshAge(s *schemas.Series) time.Duration { return max(FreshAge, s.Step) }
func maxAge(s *schemas.Series) time.Duration   { return max(MaxAge, 6*s.Step) }

// requirement is the history that one stage needs.
type requirement struct {
	stage    schemas.Stage
	days     float64 // since the first measurement
	measured float64 // number of measurements, in days
	opens    string  // the forecaster, or the candidates of the bank, that this stage adds
}

var requirements = []requirement{
	{schemas.StageDay, 1, .5, schemas.SeasonalNaive},
	{schemas.StageBank, 2, 1, schemas.Bank},
	{schemas.StageNetwork, 3, 1, schemas.Network},
	{schemas.StageWeek, 8, 1, "the usage of a week ago"},
	{schemas.StageFull, 14, 1, "the usage of two weeks ago"},
}

// buckets returns the number of measurements that a stage needs.
func (r *requirement) buckets(day int) int { return int(r.measured*float64(day) + .5) }

// Judge grades a series at an instant. Season is the number of steps in a season, 0 for a
// day. If a season is shorter than a day, or a step longer than an hour, the rules count
// seasons instead of days.
func Judge(s *schemas.Series, season int, now time.Time) schemas.Grade {
	m := schemas.Series{}
	if s != nil {
		m = s.Measured()
	}
	if m.Len() == 0 {
		return schemas.Grade{Message: Insufficient + ": nothing was ever measured"}
	}
	day := schemas.StepsPerDay(s.Step)
	if season > 0 && (season < day || s.Step > time.Hour) {
		day = season
	}
	week := m.Slice(m.Len()-7*day, m.Len())
	g := schemas.Grade{Days: float64(m.Len()) / float64(day), Valid: float64(week.Valid()) / float64(week.Len())}
	have, need := m.Valid(), requirements[0].buckets(day)
	switch {
	case g.Days < 1:
		g.Message = fmt.Sprintf("%s: %s has been measured for %s; %s are needed", Insufficient, s.Name(), time.Duration(m.Len())*s.Step, time.Duration(day)*s.Step)
		return g
	case have < need:
		g.Message = fmt.Sprintf("%s: %s was measured in %d intervals; %d are needed", Insufficient, s.Name(), have, need)
		return g
	}
	next := ""
	for _, r := range requirements {
		if g.Days < r.days {
			next = fmt.Sprintf("from %g days on, forecasts also use %s", r.days, said(r.opens))
			break
		}
		if need := r.buckets(day); have < need {
			next = fmt.Sprintf("forecasts also use %s once %d intervals are measured, and %d are so far", said(r.opens), need, have)
			break
		}
		g.Stage = r.stage
	}
	unit := "days"
	if g.Days < 1.1 {
		unit = "day"
	}
	g.Message = fmt.Sprintf("%s has been measured for %s %s", s.Name(), strconv.FormatFloat(math.Floor(10*g.Days)/10, 'f', -1, 64), unit)
	if g.Valid < 1 {
		g.Message += fmt.Sprintf(" and in %d %% of the last week", int(100*g.Valid))
	}
	if next == "" {
		next = "that is enough for all forecasters"
	}
	g.Message += ": " + next
	if age := Age(s, now); age > freshAge(s) {
		g.Stale = true
		g.Message += fmt.Sprintf("; its newest sample is %s old, which makes the forecast less certain", age)
	}
	return g
}

// Age returns the age of the newest measurement of a series, which must have one.
func Age(s *schemas.Series, now time.Time) time.Duration {
	return now.Sub(s.Time(s.LastValid() + 1))
}

// said names for people what a stage adds.
func said(opens string) string {
	switch opens {
	case schemas.Bank:
		return "the statistical models"
	case schemas.Network:
		return "the neural network"
	}
	return opens
}

// Allows reports whether a forecaster may take part and, if not, the reason.
func Allows(forecaster string, s *schemas.Series, season int, now time.Time) (ok bool, reason schemas.Reason, message string) {
	g := Judge(s, season, now)
	need := schemas.StageDay
	for _, r := range requirements {
		if r.opens == forecaster {
			need = r.stage
		}
	}
	switch {
	case g.Stage < need:
		return false, schemas.InsufficientData, g.Message
	case Age(s, now) > maxAge(s):
		return false, schemas.StaleSamples, fmt.Sprintf("the newest sample of %s is %s old; at most %s are allowed", s.Name(), Age(s, now), maxAge(s))
	}
	return true, "", ""
}
