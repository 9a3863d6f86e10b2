package schemas

// ScaleUpLimit is how fast the user lets a workload grow, from behavior.scaleUp of their autoscaler. A floor
// rises in steps, at most one in each period. Without pods and percent, it may not rise at all.
type ScaleUpLimit struct {
	Pods          int32 `json:"pods,omitempty" doc:"The pods that one step may add; absent if no policy counts pods"`
	Percent       int32 `json:"percent,omitempty" doc:"The percentage that one step may add; absent if no policy has one"`
	Smaller       bool  `json:"smaller,omitempty" doc:"Whether the smaller of the two steps counts, instead of the larger one"`
	PeriodSeconds int32 `json:"periodSeconds" doc:"The time between two steps"`
}
