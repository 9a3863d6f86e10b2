package tuning_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

// An installation restores the user's target when usage goes flat under a raised one, so a replay must not
// count on the saving.
func TestAReplayRestoresTheTargetOnAPlateau(t *testing.T) {
	for name, tt := range map[string]struct {
		load func(time.Time) float64
		want int32
	}{"a flat load": {func(time.Time) float64 { return 6 }, 18}, "a load that wavers": {func(at time.Time) float64 { return 5.7 + .3*float64(at.Minute()%2) }, 15}} {
		p := past(tt.load)
		p.Live = true
		var last int32
		err := p.Review(p.End).Minutes(&schemas.Outcome{Target: .8}, func(m *replay.Minute) { last = m.Ready })
		if err != nil || last != tt.want {
			t.Errorf("%s ends with %d pods and the error %v, want %d pods", name, last, err, tt.want)
		}
	}
}
