package columnar

import (
	"strconv"
	"strings"

	"github.com/self-scaling/self-scaling/schemas"
)

// ScalingSchema is the table of [schemas.Scaling]: one row for each component and bucket of
// [schemas.DefaultStep]. The numbers of a bucket are one text, because they hardly ever
// change: see [spell].
var ScalingSchema = &Schema{
	Name:    "scaling",
	Version: 1,
	Key:     keys,
	Columns: append(keyColumns(),
		Column{Name: "pods", Kind: Text, Repeats: true},
		Column{Name: "ready", Kind: Text, Repeats: true},
		Column{Name: "floor", Kind: Text, Repeats: true},
		Column{Name: "setup", Kind: Text, Repeats: true},
	),
}

// ByMinute reports whether the files of a schema have a value for each minute. They are
// kept for a few days only, and their rows belong to samples in another file.
func ByMinute(schema string) bool {
	return schema == ReadingsSchema.String() || schema == ScalingSchema.String() || schema == LoadsSchema.String()
}

// Scaling is a [schemas.Scaling] in stored units.
type Scaling struct {
	Pods, Ready, Floor [readings]int32 // an unknown number is [Unknown]
	Setup              string
	Misses             Misses
}

func scalingOf(sample *schemas.Sample) *Scaling {
	s := sample.Scaling
	if s == nil || len(s.Pods) != readings || len(s.Ready) != readings || len(s.Floor) != readings {
		return nil
	}
	return &Scaling{[readings]int32(s.Pods), [readings]int32(s.Ready), [readings]int32(s.Floor), s.Setup.String(), missesOf(sample)}
}

// joined returns what two sources say together. The order does not matter.
func (s *Scaling) joined(other *Scaling) *Scaling {
	switch {
	case s == nil:
		return other
	case other == nil || *s == *other:
		return s
	}
	both := *s
	for i := range readings { // Unknown is less than all others
		both.Pods[i] = max(both.Pods[i], other.Pods[i])
		both.Ready[i] = max(both.Ready[i], other.Ready[i])
		both.Floor[i] = max(both.Floor[i], other.Floor[i])
	}
	both.Setup = max(both.Setup, other.Setup)
	both.Misses = both.Misses.joined(other.Misses)
	return &both
}

func parseScaling(texts [4]string) (*Scaling, error) {
	s := &Scaling{}
	s.Setup, s.Misses = cutMisses(texts[3])
	for i, numbers := range []*[readings]int32{&s.Pods, &s.Ready, &s.Floor} {
		if err := parse(texts[i], numbers); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// spell returns the numbers of a bucket as runs: "4" if all are 4, "4*10 5*5" if ten are 4
// and five are 5.
func spell(numbers [readings]int32) string {
	var out []string
	for i := 0; i < readings; {
		n := 1
		for i+n < readings && numbers[i+n] == numbers[i] {
			n++
		}
		text := strconv.Itoa(int(numbers[i]))
		if n < readings {
			text += "*" + strconv.Itoa(n)
		}
		out = append(out, text)
		i += n
	}
	return strings.Join(out, " ")
}

func parse(text string, numbers *[readings]int32) error {
	i := 0
	for _, run := range strings.Split(text, " ") {
		number, times, ok := strings.Cut(run, "*")
		value, err := strconv.ParseInt(number, 10, 32)
		n := readings
		if ok && err == nil {
			n, err = strconv.Atoi(times)
		}
		if err != nil || value < Unknown || value > schemas.MaxReplicas || n < 1 || n > readings-i {
			return schemas.Errorf(schemas.CodeInvalidData, "the numbers of a bucket must be %d from -1 to %d, such as \"4*10 5*5\", but are %.60q", readings, schemas.MaxReplicas, text)
		}
		for range n {
			numbers[i] = int32(value)
			i++
		}
	}
	if i != readings {
		return schemas.Errorf(schemas.CodeInvalidData, "a bucket must have %d numbers, but %.60q has %d", readings, text, i)
	}
	return nil
}
