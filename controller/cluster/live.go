package cluster

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/self-scaling/self-scaling/schemas"
)

// SpellLiveFloor returns the value of [AnnotationLiveFloor].
func SpellLiveFloor(f schemas.LiveFloor) string {
	text := spellFloor(f.Replicas)
	if f.Message != "" {
		text += ": " + f.Message
	}
	return text
}

// LiveFloor returns the floor in [AnnotationLiveFloor]. It returns nil if the autoscaler is nil or
// may have none. A number that it cannot read is no floor.
func (a *Autoscaler) LiveFloor() *schemas.LiveFloor {
	if a == nil {
		return nil
	}
	text, ok := a.Object.GetAnnotations()[AnnotationLiveFloor]
	if !ok {
		return nil
	}
	var out schemas.LiveFloor
	count, message, _ := strings.Cut(text, ": ")
	if n, err := strconv.ParseInt(count, 10, 32); err == nil && n > 0 {
		out.Replicas = int32(n)
	}
	// The owner of the autoscaler can change the text, and terminals show it.
	if len(message) <= 200 && !strings.ContainsFunc(message, unicode.IsControl) {
		out.Message = message
	}
	return &out
}
