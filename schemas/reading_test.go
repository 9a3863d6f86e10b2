package schemas_test

import (
	"math"
	"testing"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestDemandComesFromWarmPods(t *testing.T) {
	for name, tt := range map[string]struct {
		reading schemas.CPUReading
		want    float64
	}{
		"all are warm":           {schemas.CPUReading{Ready: 4, Usage: 2, Warm: 4, WarmUsage: 2}, 2},
		"two warm up":            {schemas.CPUReading{Ready: 4, Usage: 6, Warm: 2, WarmUsage: 1}, 2},
		"two get no work yet":    {schemas.CPUReading{Ready: 4, Usage: 2, Warm: 2, WarmUsage: 2}, 2},
		"two warm up for long":   {schemas.CPUReading{Ready: 4, Usage: 4, Warm: 4, WarmUsage: 4, Settled: 2, SettledUsage: 1}, 2},
		"two get a little more":  {schemas.CPUReading{Ready: 4, Usage: 2.2, Warm: 4, WarmUsage: 2.2, Settled: 2, SettledUsage: 1}, 2.2},
		"none is warm":           {schemas.CPUReading{Ready: 2, Usage: 2, Limit: 1}, 2},
		"at the limit":           {schemas.CPUReading{Ready: 2, Usage: 1.99, Warm: 2, WarmUsage: 1.99, Limit: 1}, 2.6},
		"below the limit":        {schemas.CPUReading{Ready: 2, Usage: 1.9, Warm: 2, WarmUsage: 1.9, Limit: 1}, 1.9},
		"heavily throttled":      {schemas.CPUReading{Ready: 2, Usage: 1.4, Warm: 2, WarmUsage: 1.4, Limit: 1, Throttled: .6}, 2.04},
		"throttled, mostly idle": {schemas.CPUReading{Ready: 2, Usage: .2, Warm: 2, WarmUsage: .2, Limit: 1, Throttled: .6}, .2},
	} {
		if got := tt.reading.Demand(); math.Abs(got-tt.want) > .005 {
			t.Errorf("%s: the demand is %v, want %v", name, got, tt.want)
		}
	}
}
