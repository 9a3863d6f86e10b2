package schemas

import "time"

// Pattern is what earlier hours and days say about each minute of the next hour, such as that a job runs at
// 17 minutes past. It begins with the second bucket of its [Rhythm].
type Pattern struct {
	// Version names the meaning of the rows. A pattern of an unknown version is not used.
	Version string `json:"version"`
	// Days is the number of earlier days on which this hour was measured, up to 7. Load is its usual load.
	Days int     `json:"days"`
	Load float32 `json:"load"`
	// Period is the number of minutes after which rises repeat best, and Correlation says how well, up to 1.
	Period      int          `json:"period"`
	Correlation float32      `json:"correlation"`
	Rows        []PatternRow `json:"rows"`
}

// PatternRow has one character for each of 60 minutes, which stands for a share of the scale.
type PatternRow struct {
	Scale   float32 `json:"scale"`
	Minutes string  `json:"minutes"`
}

// Learning says what the network for real-time floors has learned from the minutes of one component.
type Learning struct {
	Component ComponentID `json:"component"`
	// Metric names the load. It is empty for the CPU usage.
	Metric string `json:"metric,omitempty"`
	// Result is that of the newest training, and Until the end of the newest minutes that were trained on.
	Result TrainingResult `json:"result"`
	Until  time.Time      `json:"until,omitzero"`
	// Accepted is the end of the minutes that the weights in use were trained on. It is zero while the
	// pretrained weights are in use.
	Accepted time.Time `json:"accepted,omitzero"`
	// Gain is the share by which the weights in use have a lower loss than the pretrained ones, on hours of
	// the last week that no training has seen.
	Gain float64 `json:"gain,omitempty"`
	// Ignored are the periods that were left out.
	Ignored IgnoredPeriods `json:"ignored,omitempty"`
}

// Trained reports whether the component has weights of its own.
func (l *Learning) Trained() bool { return !l.Accepted.IsZero() }

// TrainingResult is how the training of one component has ended.
type TrainingResult string

// The results of a training.
const (
	// TrainingAccepted means that the new weights were better, and are in use.
	TrainingAccepted TrainingResult = "Accepted"
	// TrainingRejected means that they were not.
	TrainingRejected TrainingResult = "Rejected"
	// TooFewMinutes means that less than about a day of the last week was measured by the minute.
	TooFewMinutes TrainingResult = "TooFewMinutes"
)
