package hpa

import (
	"math"
	"slices"
)

// Average returns the number of replicas that an external metric with an AverageValue asks for.
// Total is its value over all pods. The result is -1 if that is NaN.
func Average(cfg *Config, spec *Spec, current int32, total, target float64) int32 {
	switch {
	case math.IsNaN(total):
		return -1
	case cfg.band(spec.Behavior).tolerates(total / (target * float64(current))):
		return current
	}
	return int32(min(math.Ceil(total/target-1e-9), math.MaxInt32))
}

// Largest joins what several metrics ask for, as [Most] does. A negative number is no answer.
func Largest(current int32, asked ...int32) int32 {
	if most := slices.Max(asked); slices.Min(asked) >= 0 || most >= current {
		return most
	}
	return -1
}
