package runtime

import (
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/internal/collapse"
	"github.com/self-scaling/self-scaling/schemas"
)

// collapsed says that the usage of a component has collapsed: see package collapse. It is empty if that has not
// happened, or if it was long ago. Until is the time at which the floor may fall.
func collapsed(c *framework.Candidate) (message string, until time.Time) {
	for _, r := range []schemas.Resource{schemas.CPU, schemas.Custom} {
		s := c.MeasuredSeries(r)
		if s == nil || s.LastValid() < 0 {
			continue
		}
		if until, ok := collapse.Until(s); ok {
			return fmt.Sprintf("the %s usage has suddenly fallen below half of the lowest ever seen at this time of the day; the floor stays until %s, because the users may come back at once",
				s.Name(), until.Format("15:04 MST")), until
		}
	}
	return "", until
}
