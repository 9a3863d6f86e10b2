package budget

import (
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Wake is the number of minutes after a floor in which further pods count as its doing. The pods
// that it has started warm up, and the autoscaler adds more for that.
const Wake = 10

// EventPods returns the most pods that ScalingEvents have held between two instants, or 0. People have asked for
// them, so neither the budget nor the nightly guard counts them as a cost of floors. That holds from the first step
// of an event's ramp on, and whether or not it is in a calendar.
func EventPods(events []schemas.EventPeriod, from, to time.Time) (pods int32) {
	for _, e := range events {
		if to.After(e.Raised) && from.Before(e.Released.Add(Wake*time.Minute)) {
			pods = max(pods, e.Replicas)
		}
	}
	return pods
}
