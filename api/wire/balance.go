package wire

import "time"

// Balance compares the days under self-scaling with the same days under the autoscalers
// alone.
type Balance struct {
	Days       []BalanceDay       `json:"days" nullable:"false" doc:"The newest days that have results, the oldest first. The last one may not be over yet"`
	Components []ComponentBalance `json:"components" nullable:"false" doc:"The results of each workload on one day, sorted by name. That is the day in the request or, by default, the last one"`
	Next       string             `json:"next,omitempty" doc:"Cursor of the next page of workloads; absent on the last"`
	Stale
}

// BalanceDay sums up one UTC day.
type BalanceDay struct {
	Day    time.Time  `json:"day" doc:"The start of the day"`
	Until  *time.Time `json:"until,omitempty" doc:"The end of the data, if the day is still running"`
	Auto   BalanceSum `json:"auto" doc:"The workloads in mode Auto: what really happened, compared with a simulation of their autoscalers alone"`
	Shadow BalanceSum `json:"shadow" doc:"The workloads in mode Shadow: a simulation of their floors, compared with what really happened"`
}

// BalanceSum adds up components.
type BalanceSum struct {
	Components        int        `json:"components" doc:"The number of workloads that have results for the day. If it is 0, ignore the other numbers"`
	ShortMinutes      int        `json:"shortMinutes" doc:"The number of bad minutes with self-scaling. In a bad minute, the load is more than the Ready pods can serve"`
	ShortMinutesAlone int        `json:"shortMinutesAlone" doc:"The number of bad minutes with the autoscaler alone"`
	AvoidedMinutes    int        `json:"avoidedMinutes" doc:"shortMinutesAlone - shortMinutes. It is below 0 if self-scaling has made it worse"`
	SLO               SLOMinutes `json:"slo,omitzero" required:"false" doc:"The minutes in which an SLO was really missed; absent if no SLO has an answer"`
	Peaks             int        `json:"peaks" doc:"The number of periods with bad minutes, with self-scaling or with the autoscaler alone"`
	CoveredPeaks      int        `json:"coveredPeaks" doc:"The number of those periods that have no bad minute with self-scaling"`
	ReplicaHours      float64    `json:"replicaHours" doc:"The replica-hours with self-scaling. A replica-hour is one pod for one hour"`
	ReplicaHoursAlone float64    `json:"replicaHoursAlone" doc:"The replica-hours with the autoscaler alone"`
	SpentHours        float64    `json:"spentHours" doc:"The extra replica-hours of the minutes in which self-scaling has more pods than the autoscaler alone. The sum never falls during a day"`
	SavedHours        float64    `json:"savedHours" doc:"The saved replica-hours of the minutes in which self-scaling has fewer pods than the autoscaler alone"`
}

// ComponentBalance is one day of one component.
type ComponentBalance struct {
	Component         ComponentID  `json:"component"`
	Shadow            bool         `json:"shadow,omitempty" doc:"Whether the workload is in mode Shadow. The numbers with self-scaling are then what its floors would have done"`
	Minutes           int          `json:"minutes" doc:"The number of minutes that are known. The others do not count"`
	ShortMinutes      int          `json:"shortMinutes" doc:"The number of bad minutes with self-scaling. In a bad minute, the load is more than the Ready pods can serve"`
	ShortMinutesAlone int          `json:"shortMinutesAlone" doc:"The number of bad minutes with the autoscaler alone"`
	SLO               SLOMinutes   `json:"slo,omitzero" required:"false" doc:"The minutes in which its SLO was really missed; absent if that has no answer"`
	Peaks             int          `json:"peaks" doc:"The number of periods with bad minutes, with self-scaling or with the autoscaler alone"`
	CoveredPeaks      int          `json:"coveredPeaks" doc:"The number of those periods that have no bad minute with self-scaling"`
	ReplicaHours      float64      `json:"replicaHours" doc:"The replica-hours with self-scaling. A replica-hour is one pod for one hour"`
	ReplicaHoursAlone float64      `json:"replicaHoursAlone" doc:"The replica-hours with the autoscaler alone"`
	Match             int32        `json:"match" minimum:"0" maximum:"100" doc:"How far the simulation can be trusted: the percentage of minutes in which its number of replicas is within one of the real number"`
	Missed            []MissedPeak `json:"missed,omitempty" doc:"The worst periods with bad minutes under self-scaling, the earliest first"`
}

// MissedPeak is a time in which a component is short of pods.
type MissedPeak struct {
	Start   time.Time `json:"start"`
	Minutes int       `json:"minutes"`
	Needed  int32     `json:"needed" doc:"The number of pods that the usage needs, at the worst minute"`
	Ready   int32     `json:"ready" doc:"The number of Ready pods at that minute"`
	Floor   int32     `json:"floor" doc:"The floor at that minute"`
}
