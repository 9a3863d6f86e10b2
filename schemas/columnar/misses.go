package columnar

import (
	"math"
	"strings"

	"github.com/self-scaling/self-scaling/schemas"
)

// Misses says in which minutes of a bucket a component has missed its SLO. The zero value knows nothing.
//
// It is stored as the last member of the setup in [ScalingSchema]. A release without SLOs passes over that
// member, while it would take a further table for a damaged one.
type Misses struct {
	// SLO is [schemas.Policy.SLOName].
	SLO string
	// Minutes has a character for each minute: - if it is unknown, 0 if the SLO was met, 1 if it was missed.
	Minutes string
}

const missesMember = `,"slo":"`

func missesOf(sample *schemas.Sample) Misses {
	if sample.SLO == "" || len(sample.Missed) != readings {
		return Misses{}
	}
	minutes := []byte(strings.Repeat("-", readings))
	for i, v := range sample.Missed {
		if v > 0 {
			minutes[i] = '1'
		} else if v == 0 {
			minutes[i] = '0'
		}
	}
	return Misses{sample.SLO, string(minutes)}
}

// At returns the value of a minute, as in [schemas.Sample.Missed].
func (m Misses) At(minute int) float64 {
	if minute >= len(m.Minutes) || m.Minutes[minute] == '-' {
		return math.NaN()
	}
	return float64(m.Minutes[minute] - '0')
}

// joined returns what two sources say together. The order does not matter.
func (m Misses) joined(other Misses) Misses {
	if m.SLO < other.SLO {
		return other
	}
	if m.SLO > other.SLO {
		return m
	}
	both := []byte(m.Minutes)
	for i := range both {
		both[i] = max(both[i], other.Minutes[i])
	}
	return Misses{m.SLO, string(both)}
}

// addTo returns a setup in JSON with the misses.
func (m Misses) addTo(setup string) string {
	if m.SLO == "" {
		return setup
	}
	return strings.TrimSuffix(setup, "}") + missesMember + m.SLO + " " + m.Minutes + `"}`
}

// cutMisses undoes [Misses.addTo].
func cutMisses(text string) (setup string, m Misses) {
	i := strings.LastIndex(text, missesMember)
	if i < 0 {
		return text, Misses{}
	}
	name, minutes, _ := strings.Cut(strings.TrimSuffix(text[i+len(missesMember):], `"}`), " ")
	if name == "" || len(minutes) != readings || strings.Trim(minutes, "-01") != "" {
		return text, Misses{}
	}
	return text[:i] + "}", Misses{name, minutes}
}
