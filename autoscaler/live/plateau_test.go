package live_test

import (
	"math"
	"slices"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestPlateau(t *testing.T) {
	at := func(share float64, minutes int) []float64 { return slices.Repeat([]float64{share}, minutes) }
	restless, wavering := slices.Repeat([]float64{.75, .85}, 20), slices.Repeat([]float64{.85, .857}, 15)
	for name, tt := range map[string]struct {
		readings []float64
		want     bool
	}{
		"six minutes":                       {slices.Concat(restless[:9], at(.85, 6)), true},
		"five minutes":                      {slices.Concat(restless[:9], at(.85, 5)), false},
		"nearly flat after a restless hour": {slices.Concat(restless, wavering[:10]), true},
		"a smooth load":                     {wavering[:25], false},
		"nearly flat for half an hour":      {wavering, true},
		"below the user's own target":       {at(.6, 10), false},
		"where the autoscaler adds pods":    {at(1.1, 10), false},
		"unknown":                           {at(math.NaN(), 10), false},
	} {
		if _, got := live.Plateau(&schemas.Policy{CPUUtilization: .7, TunedTarget: .8}, tt.readings); got != tt.want {
			t.Errorf("%s: %t, want %t", name, got, tt.want)
		}
	}
}
