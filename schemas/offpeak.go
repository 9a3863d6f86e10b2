package schemas

import "time"

// OffPeak is the part of a decision that follows from [Policy.OffPeakMinReplicas].
type OffPeak struct {
	// MinReplicas takes the place of [Policy.MinReplicas] until Until. It is 0 if that is not lowered.
	MinReplicas int32     `json:"minReplicas,omitempty"`
	Until       time.Time `json:"until,omitzero"`
	// Usage is the highest load of the last hour, and of this time on the last days. The pods of MinReplicas
	// serve Margin times that, if each serves PerPod. All three are 0 if a doubt has kept them from being computed.
	Usage  float64 `json:"usage,omitempty"`
	Margin float64 `json:"margin,omitempty"`
	PerPod float64 `json:"perPod,omitempty"`
	// Metric names the load. It is empty for the CPU usage.
	Metric string `json:"metric,omitempty"`
	// Message says why the minimum is lowered, or why it is not.
	Message string `json:"message"`
}

// Lowers reports whether the minimum is lowered at an instant. The receiver may be nil.
func (o *OffPeak) Lowers(at time.Time) bool {
	return o != nil && o.MinReplicas > 0 && at.Before(o.Until)
}

// OffPeakSaving is what a component without [Policy.OffPeakMinReplicas] would have saved with it, on the days
// of a [Choice].
type OffPeakSaving struct {
	// MinReplicas is the value of the setting that was tried, and Instead the component's minReplicas.
	MinReplicas int32 `json:"minReplicas"`
	Instead     int32 `json:"instead"`
	// Without and With are those days under the present policy, and with the setting as well.
	Without Outcome `json:"without"`
	With    Outcome `json:"with"`
}
