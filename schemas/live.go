package schemas

import "time"

// Live is the part of a decision that lets the controller compute a live floor: a floor from the
// load of the last minutes. The autoscaler gets the higher one of the live floor and the floor
// of the decision.
type Live struct {
	// Price is the price of a minute with too few pods, in minutes of one pod.
	Price float64 `json:"price"`
	// Metric names the load that it follows. It is empty for the CPU usage.
	Metric string `json:"metric,omitempty"`
	// PerPod is the load that one pod serves, in cores or in the unit of the metric.
	PerPod float64 `json:"perPod"`
	// MaxReplicas is the highest live floor.
	MaxReplicas int32  `json:"maxReplicas"`
	Rhythm      Rhythm `json:"rhythm"`
	// Models is the number of the entry of the models that has the component's own weights. It is 0 if the
	// pretrained weights forecast.
	Models uint64 `json:"models,omitempty"`
	// Weights are those weights, encoded. They are not stored with the decision: whoever follows it reads
	// them from the models. While they are empty, the pretrained weights forecast.
	Weights string `json:"-"`
}

// Keep returns what stays of a live floor under a new decision. The floor before may be nil. The
// result is nil if l is: the decision then allows no live floors.
func (l *Live) Keep(before *LiveFloor) *LiveFloor {
	switch {
	case l == nil:
		return nil
	case before == nil:
		return &LiveFloor{}
	case before.Replicas > l.MaxReplicas:
		return &LiveFloor{l.MaxReplicas, "that is the highest real-time floor that the newest decision allows"}
	}
	return before
}

// RhythmBuckets is the number of buckets of a [Rhythm]. The first one is the newest one that
// was measured.
const RhythmBuckets = 5

// Rhythm is what a week of usage says about the next hour. A rise is the peak of a bucket minus
// the mean of the bucket before, or 0 if that is negative.
type Rhythm struct {
	// Start is the start of the first bucket. Each bucket lasts [DefaultStep].
	Start time.Time `json:"start"`
	// Mean is the mean usage of the week.
	Mean float32 `json:"mean"`
	// HoursPeak, DayPeak and WeekPeak are the highest readings of four hours, a day and the week.
	HoursPeak float32 `json:"hoursPeak"`
	DayPeak   float32 `json:"dayPeak"`
	WeekPeak  float32 `json:"weekPeak"`
	// EarlierPeak is the highest reading of the week before the last day, if DayPeak is far above it and may be
	// an incident that is not yet known as one. Otherwise it is 0.
	EarlierPeak float32 `json:"earlierPeak,omitempty"`
	// HoursRise is the mean rise of the last four hours.
	HoursRise float32 `json:"hoursRise"`
	// Growth has rises relative to the usage before them: the mean of the last day, and the 0.5,
	// 0.9 and 0.98 quantiles of the week.
	Growth [4]float32 `json:"growth"`
	// Drift is the mean difference between the last day and the day before it.
	Drift float32 `json:"drift"`

	// The other fields describe the time of each bucket on the earlier days. Means, Peaks and Rises
	// are medians over the days.
	Means [RhythmBuckets]float32 `json:"means"`
	Peaks [RhythmBuckets]float32 `json:"peaks"`
	Rises [RhythmBuckets]float32 `json:"rises"`
	// Highest is the highest peak of these days, and Newest the peak of the newest one.
	Highest [RhythmBuckets]float32 `json:"highest"`
	Newest  [RhythmBuckets]float32 `json:"newest"`
	// NearRises is the mean rise within half an hour of that time.
	NearRises [RhythmBuckets]float32 `json:"nearRises"`

	// Pattern has what repeats to the minute. It is nil if the usage is not known by the minute.
	Pattern *Pattern `json:"pattern,omitempty"`
	// Timetable is only in the decisions of earlier releases. Pattern has replaced it.
	Timetable *Timetable `json:"timetable,omitempty"`
}

// LiveFloor is a floor from the usage of the last minutes. The zero value is no floor.
type LiveFloor struct {
	Replicas int32
	// Message explains the number.
	Message string
}
