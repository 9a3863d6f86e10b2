package minute

import (
	"math"

	"github.com/self-scaling/self-scaling/schemas"
)

// The rows of a pattern. All but the last one are about rises: see [History.rise].
const (
	// The same minute of earlier hours: see [History.earlierHours].
	recentMean = iota
	recentSize
	longMean
	longSize
	// The same minute of the last cycles of the load's own period.
	lastCycle
	medianCycle
	// The same minute of the earlier days.
	yesterday
	lastWeek
	medianDay
	secondDay // the second highest
	highestDay
	medianLoad

	numRows
)

// digits has a character for each value of a row, from -1 to 1. None needs an escape in JSON. Each decision
// stores a pattern, and one character for a minute compresses to about five bits.
const (
	digits = "()*+,-./0123456789:;?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[]^_abcdefghijklmnopqrstuvwxyz{|}"
	zero   = len(digits) / 2
)

// digitValues has the value of each character, and 0 for one that is no digit. The values are squares, so
// that the noise of a row is not lost beside its bursts.
var digitValues = func() (values [256]float32) {
	for i := range len(digits) {
		root := float64(i-zero) / float64(zero)
		values[digits[i]] = float32(root * math.Abs(root))
	}
	return values
}()

// encodeRow returns the row with some values. Those that are unknown become 0.
func encodeRow(values *[hour]float32) schemas.PatternRow {
	var top float32
	for _, v := range values {
		if size := float32(math.Abs(float64(v))); size > top && size < math.MaxFloat32 {
			top = size
		}
	}
	var text [hour]byte
	for i, v := range values {
		text[i] = digits[zero]
		if root := math.Sqrt(math.Abs(float64(v / top))); root <= 1 {
			text[i] = digits[zero+int(math.Copysign(root*float64(zero)+.5, float64(v)))]
		}
	}
	return schemas.PatternRow{Scale: top, Minutes: string(text[:])}
}

// pattern reads a [schemas.Pattern].
type pattern schemas.Pattern

// noPattern stands in for a pattern that is missing or cannot be read. All its values are 0.
var noPattern = func() *pattern {
	p := &pattern{}
	for range numRows {
		p.Rows = append(p.Rows, encodeRow(&[hour]float32{}))
	}
	return p
}()

func patternOf(p *schemas.Pattern) *pattern {
	if p == nil || p.Version != Version || len(p.Rows) != numRows {
		return noPattern
	}
	for _, row := range p.Rows {
		if len(row.Minutes) != hour {
			return noPattern
		}
	}
	return (*pattern)(p)
}

// at returns the value of a row in a minute, or in the nearest one that the pattern has.
func (p *pattern) at(row, minute int) float64 {
	return float64(p.Rows[row].Scale * digitValues[p.Rows[row].Minutes[max(0, min(hour-1, minute))]])
}

// near returns the highest value of a row within three minutes of one.
func (p *pattern) near(row, minute int) float64 {
	text, highest := p.Rows[row].Minutes, byte(0)
	for i := max(0, minute-3); i < min(hour, max(0, minute)+4); i++ {
		highest = max(highest, text[i])
	}
	return float64(p.Rows[row].Scale * digitValues[highest])
}

// every returns the mean of a row over the minutes of the hour that are a multiple of a period from one.
func (p *pattern) every(period, row, minute int) float64 {
	text, sum := p.Rows[row].Minutes, float32(0)
	for i := (minute + hour) % period; i < hour; i += period {
		sum += digitValues[text[i]]
	}
	return float64(p.Rows[row].Scale*sum) * float64(period) / hour
}
