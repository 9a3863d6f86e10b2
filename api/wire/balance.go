package wire

import "time"

// Balance compares the days under self-scaling with the same days under the autoscalers
// alone.
type Balance struct {
	Days       []BalanceDay       `json:"days" nullable:"false" doc:"The newest days of which anything is known, the oldest first. The last one may still be running"`
	Components []ComponentBalance `json:"components" nullable:"false" doc:"The components of one day, in the order of their names: the day in the request or, by default, the last one"`
	Next       string             `json:"next,omitempty" doc:"Cursor of the next page of components; absent on the last"`
	Stale
}

// BalanceDay sums up one UTC day.
type BalanceDay struct {
	Day    time.Time  `json:"day" doc:"The start of the day"`
	Until  *time.Time `json:"until,omitempty" doc:"The end of the data, if the day is still running"`
	Auto   BalanceSum `json:"auto" doc:"The components in mode Auto: what has happened, and what their autoscalers alone would have done"`
	Shadow BalanceSum `json:"shadow" doc:"The components in mode Shadow: what their floors would have done, and what has happened"`
}

// BalanceSum adds up components.
type BalanceSum struct {
	Components        int     `json:"components" doc:"The number of components whose day is known. If it is 0, the other numbers mean nothing"`
	ShortMinutes      int     `json:"shortMinutes" doc:"The minutes in which a component needs more than its Ready pods serve, with self-scaling"`
	ShortMinutesAlone int     `json:"shortMinutesAlone" doc:"The same minutes with the autoscaler alone"`
	AvoidedMinutes    int     `json:"avoidedMinutes" doc:"shortMinutesAlone - shortMinutes. It is below 0 if self-scaling has made it worse"`
	Peaks             int     `json:"peaks" doc:"The number of times in which a component has bad minutes, with self-scaling or with the autoscaler alone"`
	CoveredPeaks      int     `json:"coveredPeaks" doc:"The number of those in which it has enough pods with self-scaling"`
	ReplicaHours      float64 `json:"replicaHours" doc:"The hours of all pods, with self-scaling"`
	ReplicaHoursAlone float64 `json:"replicaHoursAlone" doc:"The hours of all pods with the autoscaler alone"`
	SpentHours        float64 `json:"spentHours" doc:"The replica-hours that the components have more with self-scaling, added up minute by minute. The sum never falls in the course of a day"`
	SavedHours        float64 `json:"savedHours" doc:"The replica-hours that the components have less with self-scaling, added up in the same way"`
}

// ComponentBalance is one day of one component.
type ComponentBalance struct {
	Component         ComponentID  `json:"component"`
	Shadow            bool         `json:"shadow,omitempty" doc:"Whether the component is in mode Shadow. The numbers with self-scaling are then what its floors would have done"`
	Minutes           int          `json:"minutes" doc:"The number of minutes that are known. The others do not count"`
	ShortMinutes      int          `json:"shortMinutes" doc:"The minutes in which the component needs more than its Ready pods serve, with self-scaling"`
	ShortMinutesAlone int          `json:"shortMinutesAlone" doc:"The same minutes with the autoscaler alone"`
	Peaks             int          `json:"peaks" doc:"The number of times in which the component has bad minutes, with self-scaling or with the autoscaler alone"`
	CoveredPeaks      int          `json:"coveredPeaks" doc:"The number of those in which it has enough pods with self-scaling"`
	ReplicaHours      float64      `json:"replicaHours" doc:"The hours of all pods, with self-scaling"`
	ReplicaHoursAlone float64      `json:"replicaHoursAlone" doc:"The hours of all pods with the autoscaler alone"`
	Match             int32        `json:"match" minimum:"0" maximum:"100" doc:"How well a replay of what has happened agrees with it: the minutes in which it has the real number of replicas, or one more or less, in percent"`
	Missed            []MissedPeak `json:"missed,omitempty" doc:"The worst times in which the component had bad minutes with self-scaling, in the order of time"`
}

// MissedPeak is a time in which a component is short of pods.
type MissedPeak struct {
	Start   time.Time `json:"start"`
	Minutes int       `json:"minutes"`
	Needed  int32     `json:"needed" doc:"The number of pods that the usage needs, at the worst minute"`
	Ready   int32     `json:"ready" doc:"The number of Ready pods at that minute"`
	Floor   int32     `json:"floor" doc:"The floor at that minute"`
}
