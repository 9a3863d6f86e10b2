package schemas

import (
	"cmp"
	"fmt"
	"math"
	"strings"
)

// Outcome is what a way to scale a component comes to over some days.
type Outcome struct {
	// Quantile is the level of the forecast of the peak that the floor covers. 0 means
	// that there is no floor.
	Quantile float64 `json:"quantile"`
	// LivePrice is the price of a minute with too few pods for live floors, in minutes of all pods.
	// 0 means that there are none.
	LivePrice float64 `json:"livePrice,omitempty"`
	// Target is the target CPU utilization of the autoscaler, as a share of the request. 0
	// means that it has none.
	Target float64 `json:"target,omitempty"`
	// StabilizationSeconds is the stabilization window for scaling down. 0 means that the
	// autoscaler keeps its own.
	StabilizationSeconds int32 `json:"stabilizationSeconds,omitempty"`
	// OffPeakMargin is [OffPeak.Margin]. 0 means that minReplicas is never lowered.
	OffPeakMargin float64 `json:"offPeakMargin,omitempty"`
	// Short is the number of minutes in which the demand is more than the capacity of the
	// Ready pods.
	Short int `json:"short"`
	// Hot is the number of minutes in which pods use more than 90 % of their capacity.
	Hot int `json:"hot,omitempty"`
	// Hours adds up the hours of all pods.
	Hours float64 `json:"hours"`
	// Starts is the number of pods that are started.
	Starts int `json:"starts,omitempty"`
}

// Choice says how a component is best scaled, as a replay of its last days shows.
type Choice struct {
	// Days is the number of days that were replayed.
	Days int `json:"days"`
	// Metric names the load, unless that is the CPU usage. The targets of the outcomes are then shares
	// of PerPod, which is what one pod serves.
	Metric string  `json:"metric,omitempty"`
	PerPod float64 `json:"perPod,omitempty"`
	// Alone is the autoscaler without a floor.
	Alone Outcome `json:"alone"`
	// Floor is the best floor with the target that the autoscaler has.
	Floor Outcome `json:"floor"`
	// Best is the best floor with the best target. It is equal to Floor if no other target
	// is better.
	Best Outcome `json:"best"`
	// Fallback is the best floor without live floors, with the target that the autoscaler has. It
	// applies while there can be none. It is nil if the choice has not tried live floors.
	Fallback *Outcome `json:"fallback,omitempty"`
	// Reached is the highest usage that warm pods were seen at. An advised target stays below it.
	Reached Level `json:"reached,omitzero"`
	// Condition says what Best assumes of a pod, as in "if a pod serves well up to 88 % of its request". It is
	// empty unless Best has a raised target.
	Condition string `json:"condition,omitempty"`
	// Ceiling is [Policy.CPUCeiling].
	Ceiling float64 `json:"ceiling,omitempty"`
	// Cap is the cores of a pod at its CPU limit or its ceiling, if the pods were often there. Otherwise it is 0.
	Cap float64 `json:"cap,omitempty"`
	// Futile is not nil while the component has no floors, because they did not help under that cap.
	Futile *Futility `json:"futile,omitempty"`
	// IdleCPU is the cores that a pod was seen to use without load.
	IdleCPU float64 `json:"idleCPU,omitempty"`
	// Larger says what a larger budget would have bought. It is nil if that is hardly anything.
	Larger *LargerBudget `json:"largerBudget,omitempty"`
	// OffPeakMin is the lowest minimum that the outcomes with an off-peak margin were replayed with. It is 0
	// if none was tried.
	OffPeakMin int32 `json:"offPeakMin,omitempty"`
	// OffPeakSaving is nil if the policy has an off-peak minimum, or if one would hardly save anything.
	OffPeakSaving *OffPeakSaving `json:"offPeakSaving,omitempty"`
	// Timetable is only in the choices of earlier releases. It is no longer used.
	Timetable *Timetable `json:"timetable,omitempty"`
	// Worse says how the component was worse off for a week than with its autoscaler alone,
	// if that was the case. Floor and Best are then more careful than the replay suggests.
	Worse string `json:"worse,omitempty"`
}

// WithoutLive returns the choice for a time without live floors.
func (c *Choice) WithoutLive() *Choice {
	floor := *cmp.Or(c.Fallback, &c.Alone)
	return &Choice{Days: c.Days, Metric: c.Metric, PerPod: c.PerPod, Alone: c.Alone, Floor: floor, Best: floor, Reached: c.Reached, IdleCPU: c.IdleCPU, Larger: c.Larger, OffPeakMin: c.OffPeakMin, Worse: c.Worse}
}

// Explain says what the replay shows.
func (c *Choice) Explain() string {
	alone := fmt.Sprintf("In a simulation of the last %d days, the autoscaler alone had %s.", c.Days, c.Alone.counts())
	if c.Floor.OffPeakMargin > 0 && c.Floor.Quantile == 0 {
		return alone + fmt.Sprintf(" With the off-peak minimum, it had %s, for %s.", c.Floor.counts(), c.cost(&c.Floor))
	}
	if c.Floor.OffPeakMargin > 0 {
		return alone + fmt.Sprintf(" With floors and the off-peak minimum, it had %s, for %s.", c.Floor.counts(), c.cost(&c.Floor))
	}
	if c.Floor.Quantile == 0 && c.Larger != nil {
		return alone + " No floor within the budget would have been worth its extra pods."
	}
	if c.Floor.Quantile == 0 {
		return alone + " No floor would have been worth its extra pods."
	}
	return alone + fmt.Sprintf(" With floors, it had %s, for %s.", c.Floor.counts(), c.cost(&c.Floor))
}

// Advice says how much better other settings of the autoscaler would be. It is empty if none
// would. Autoscaler names the component's own one, such as "HorizontalPodAutoscaler/web".
func (c *Choice) Advice(autoscaler string) string {
	var settings []string
	if c.Best.Target != c.Floor.Target && c.Metric != "" {
		settings = append(settings, fmt.Sprintf("a target of %.6g for %s instead of %.6g", c.PerPod*c.Best.Target, c.Metric, c.PerPod*c.Floor.Target))
	} else if c.Best.Target != c.Floor.Target {
		settings = append(settings, fmt.Sprintf("a target CPU utilization of %.0f %% instead of %.0f %%", 100*c.Best.Target, 100*c.Floor.Target))
	}
	if n := c.Best.StabilizationSeconds; n != 0 {
		settings = append(settings, fmt.Sprintf("a scale-down stabilization window of %d seconds", n))
	}
	if len(settings) == 0 {
		return ""
	}
	advice := fmt.Sprintf("Recommendation: %s. With that, the simulation had %s, for %s.", strings.Join(settings, " and "), c.Best.counts(), c.cost(&c.Best))
	if c.Condition != "" && c.Best.Target != c.Floor.Target {
		advice += " That holds " + c.Condition + "."
	}
	if NeedsFloors(c.Best.StabilizationSeconds) {
		return advice + " Do not copy that window into your manifest: without floors, the autoscaler would remove pods too early."
	}
	if strings.HasPrefix(autoscaler, "ScaledObject/") {
		advice += " Set it in " + autoscaler + " yourself, because self-scaling does not change triggers."
	}
	return advice
}

// NeedsFloors reports whether a stabilization window for scaling down is safe only under floors:
// it is shorter than that of Kubernetes. self-scaling sets such a window only together with a floor.
func NeedsFloors(windowSeconds int32) bool { return 0 < windowSeconds && windowSeconds < 300 }

// Tunes reports whether other settings of the autoscaler would be better.
func (c *Choice) Tunes() bool {
	return c.Best.Target != c.Floor.Target || c.Best.StabilizationSeconds != 0
}

// Command returns the shell command with which the user follows the advice. It is empty if there
// is no advice, or if the component has no namespace or no HorizontalPodAutoscaler.
func (c *Choice) Command(id ComponentID, autoscaler string) string {
	kind, name, _ := strings.Cut(autoscaler, "/")
	if !c.Tunes() || c.Metric != "" || kind != "HorizontalPodAutoscaler" || id.Namespace == "" {
		return ""
	}
	if NeedsFloors(c.Best.StabilizationSeconds) {
		return "selfscale manage " + id.String() + " --tuning apply"
	}
	var commands []string
	patch := func(how, patch string) {
		commands = append(commands, fmt.Sprintf("kubectl -n %s patch hpa %s --type=%s -p='%s'", id.Namespace, name, how, patch))
	}
	if c.Best.Target != c.Floor.Target {
		const place = "/spec/metrics/0/resource/"
		patch("json", fmt.Sprintf(`[{"op":"test","path":"%sname","value":"cpu"},{"op":"replace","path":"%starget/averageUtilization","value":%.0f}]`, place, place, 100*c.Best.Target))
	}
	if n := c.Best.StabilizationSeconds; n != 0 {
		patch("merge", fmt.Sprintf(`{"spec":{"behavior":{"scaleDown":{"stabilizationWindowSeconds":%d}}}}`, n))
	}
	return strings.Join(commands, " && ")
}

// counts names the bad minutes of an outcome and, if they were counted, its pod starts.
func (o *Outcome) counts() string {
	if o.Starts == 0 {
		return counted(o.Short, "bad minute")
	}
	return counted(o.Short, "bad minute") + " and " + counted(o.Starts, "pod start")
}

func counted(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// cost compares the replica-hours of an outcome with those of the autoscaler alone.
func (c *Choice) cost(o *Outcome) string {
	percent := math.Round(100 * (o.Hours/c.Alone.Hours - 1))
	switch {
	case percent > 0:
		return fmt.Sprintf("%.0f %% more replica-hours than the autoscaler alone", percent)
	case percent < 0:
		return fmt.Sprintf("%.0f %% fewer replica-hours than the autoscaler alone", -percent)
	}
	return "as many replica-hours as the autoscaler alone"
}
