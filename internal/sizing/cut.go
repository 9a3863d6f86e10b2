package sizing

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/self-scaling/self-scaling/schemas"
)

// Cut says that limits keep a floor below what the workload needs, as in "needs 5 replicas, but its floor is limited
// to 2, because ...". It returns "" if the clamps of its decision leave room above the floor.
func Cut(clamps []schemas.Clamp, floor int32) string {
	if len(clamps) == 0 {
		return ""
	}
	last := clamps[len(clamps)-1]
	if last.After >= last.Before || floor != last.After || last.Name == ClampReleased {
		return ""
	}
	needed := last.Before
	for _, c := range slices.Backward(clamps) {
		if c.After > c.Before {
			break
		}
		needed = c.Before
	}
	return fmt.Sprintf("needs %s, but its floor is limited to %d, because %s", Count(needed, "replica"), floor, last.Message)
}

// LaterLimit begins the remark, in the message of a decision, that its planned and real-time floors are limited. The
// number and the reason follow.
const LaterLimit = "; until the next run, floors stay at or below "

// Capped says that a floor has reached the [LaterLimit] in the message of its decision, or returns "".
func Capped(message string, floor int32) string {
	_, remark, _ := strings.Cut(message, LaterLimit)
	reason, ok := strings.CutPrefix(remark, strconv.Itoa(int(floor))+", because ")
	if !ok {
		return ""
	}
	reason, _, _ = strings.Cut(reason, "; ")
	return fmt.Sprintf("may need more, but its floor is limited to %d until the next run, because %s", floor, reason)
}
