package history

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/self-scaling/self-scaling/schemas"
)

// The powers of ten that a float64 represents exactly.
var powers = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22}

// number parses a number, which may have a unit. NaN is unknown. It parses numbers of at
// most 15 digits itself: the digits and the power of ten are exact, so their quotient is the
// nearest float64. Comma means that the file has decimal commas.
func number(b []byte, comma bool) (float64, error) {
	if len(b) == 0 {
		return math.NaN(), nil
	}
	if len(b) > 16 || comma {
		return slowNumber(b, comma)
	}
	var mantissa uint64
	point := -1
	for i, c := range b {
		if d := c - '0'; d <= 9 {
			mantissa = mantissa*10 + uint64(d)
			continue
		}
		if c == '.' && point < 0 && len(b) > 1 {
			point = i
			continue
		}
		return slowNumber(b, comma)
	}
	switch {
	case point < 0 && len(b) == 16:
		return slowNumber(b, comma)
	case point < 0:
		return float64(mantissa), nil
	}
	return float64(mantissa) / powers[len(b)-1-point], nil
}

// ParseRequest returns what a pod requests of a resource, from a text such as 250m or 128Mi.
func ParseRequest(r schemas.Resource, text string) (float64, error) {
	v, err := number([]byte(text), false)
	if err != nil || !(v > 0 && v <= r.Limit()) {
		return 0, schemas.Errorf(schemas.CodeInvalidConfig, "must be a quantity above 0, such as 250m or 128Mi, but is %q", text)
	}
	return v, nil
}

// units are the suffixes of quantities as Kubernetes writes them. A B for bytes may follow.
var units = map[string]float64{
	"": 1, "n": 1e-9, "u": 1e-6, "µ": 1e-6, "m": 1e-3, "k": 1e3, "K": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15,
	"Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40, "Pi": 1 << 50, "cores": 1, "core": 1, "bytes": 1,
}

func slowNumber(b []byte, comma bool) (float64, error) {
	if len(b) > 100 {
		return 0, fmt.Errorf("must be a number, but is %s", quote(b))
	}
	text := strings.TrimSpace(string(b))
	switch strings.ToLower(text) {
	case "", "nan", "null", "none", "na", "n/a", "-", "undefined", "unknown", "<unknown>":
		return math.NaN(), nil
	case "inf", "+inf", "-inf", "infinity", "+infinity", "-infinity", "∞":
		return 0, fmt.Errorf("must be a finite number, but is %s", quote(b))
	}
	// A unit begins after the last digit.
	end := strings.LastIndexAny(text, "0123456789.") + 1
	unit := strings.TrimSpace(text[end:])
	if unit == "%" {
		return 0, fmt.Errorf("must be cores or bytes, but is %s, and nothing says of what", quote(b))
	}
	scale, ok := units[unit]
	if !ok {
		scale, ok = units[strings.TrimSuffix(unit, "B")]
	}
	digits, err := plain(strings.Join(strings.Fields(text[:end]), ""), comma)
	if !ok || digits == "" || err != nil {
		if err == nil {
			err = fmt.Errorf("must be a number, but is %s", quote(b))
		}
		return 0, err
	}
	v, err := strconv.ParseFloat(digits, 64)
	if math.IsInf(v, 0) {
		return 0, fmt.Errorf("must be a finite number, but is %s", quote(b))
	}
	if err != nil {
		return 0, fmt.Errorf("must be a number, but is %s", quote(b))
	}
	return scaled(v, scale), nil
}

// scaled returns v in another unit. A division by a power of ten is exact where a product with
// its inverse is not.
func scaled(v, scale float64) float64 {
	if scale < 1 {
		return v / math.Round(1/scale)
	}
	return v * scale
}

// plain returns a number with a decimal point and without separators between thousands. It
// returns "" for what is no decimal number.
func plain(text string, comma bool) (string, error) {
	for _, c := range []byte(text) {
		if (c < '0' || c > '9') && c != '.' && c != ',' && c != '+' && c != '-' && c != 'e' && c != 'E' {
			// Package strconv would also accept hexadecimal numbers and underscores.
			return "", nil
		}
	}
	commas, points := strings.Count(text, ","), strings.Count(text, ".")
	if commas == 0 && (points == 0 || points == 1 && !comma) {
		return text, nil
	}
	decimal, thousands := ".", ","
	switch {
	case commas > 0 && points > 0:
		if strings.LastIndex(text, ",") > strings.LastIndex(text, ".") {
			decimal, thousands = thousands, decimal
		}
	case comma:
		decimal, thousands = thousands, decimal
	case points > 1:
		decimal, thousands = thousands, decimal
	case commas == 1:
		whole, fraction, _ := strings.Cut(text, ",")
		if len(fraction) == 3 && whole != "0" && len(whole) <= 3 {
			return "", fmt.Errorf("must have one meaning, but is %q: write %s%s or %s.%s", text, whole, fraction, whole, fraction)
		}
		decimal, thousands = thousands, decimal
	}
	whole, fraction, _ := strings.Cut(text, decimal)
	groups := strings.Split(whole, thousands)
	for i, g := range groups {
		if i > 0 && len(g) != 3 {
			return "", nil
		}
	}
	if strings.ContainsAny(fraction, ".,") {
		return "", nil
	}
	return strings.Join(groups, "") + "." + fraction, nil
}

// limits are the largest plausible values of the columns with numbers.
var limits = [columnCount]float64{
	cpuColumn:           schemas.MaxCPU,
	memoryColumn:        schemas.MaxMemory,
	replicasColumn:      schemas.MaxReplicas,
	cpuRequestColumn:    schemas.MaxCPU,
	memoryRequestColumn: schemas.MaxMemory,
	cpuLimitColumn:      schemas.MaxCPU,
	loadColumn:          schemas.MaxCustom,
	loadTargetColumn:    schemas.MaxCustom,
	backlogColumn:       schemas.MaxCustom,
	memoryPeakColumn:    schemas.MaxMemory,
	oomKillsColumn:      schemas.MaxCustom,
	sloMissedColumn:     1,
	valueColumn:         schemas.MaxMemory,
}

// check checks the range of a known number. Any means that the file has series of any kind.
func check(column int, v float64, any bool) error {
	switch limit := limits[column]; {
	case v >= 0 && v <= limit && (column != replicasColumn || v == math.Trunc(v)):
		return nil
	case math.IsInf(v, 0):
		return fmt.Errorf("must be a finite number, but is %v", v)
	case any && math.Abs(v) > limit:
		return fmt.Errorf("must be from %g to %g, but is %v", -limit, limit, v)
	case any:
		return nil
	case v < 0:
		return fmt.Errorf("must not be negative, but is %v", v)
	case v > limit:
		return fmt.Errorf("must be at most %g, but is %v", limit, v)
	case math.IsNaN(v):
		return nil
	}
	return fmt.Errorf("must be a whole number, but is %v", v)
}

// quote formats a value of a file for an error. It shortens long values and escapes invalid
// UTF-8.
func quote(b []byte) string {
	const most = 60
	if len(b) <= most {
		return strconv.Quote(string(b))
	}
	cut := b[:most]
	for len(cut) > 0 && !utf8.Valid(cut) && utf8.Valid(bytes.TrimRightFunc(cut, func(r rune) bool { return r == utf8.RuneError })) {
		cut = cut[:len(cut)-1]
	}
	return fmt.Sprintf("%q... (%d bytes)", cut, len(b))
}
