package wire

import (
	"cmp"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Savings compares the last days under self-scaling with the same days under the autoscalers alone.
type Savings struct {
	From    time.Time       `json:"from" doc:"The start of the first UTC day. The last one is today"`
	Prices  *Prices         `json:"prices,omitempty" doc:"The prices of the costs; absent if none are set"`
	Auto    SavingsSum      `json:"auto" doc:"The days in mode Auto: what really happened, compared with a simulation of the autoscalers alone"`
	Shadow  SavingsSum      `json:"shadow" doc:"The days in mode Shadow: a simulation of mode Auto, compared with what really happened"`
	Days    []SavingsDay    `json:"days" nullable:"false" doc:"The days that have results, the oldest first"`
	Items   []SavingsItem   `json:"items" nullable:"false" doc:"The namespaces or services, sorted by name. One that had both modes is there twice"`
	OffPeak []OffPeakSaving `json:"offPeak,omitempty" doc:"The ten workloads without offPeakMinReplicas that would save most with it, the largest saving first; absent if none would save 5 %"`
	Total   int             `json:"total" doc:"The number of items on all pages"`
	Next    string          `json:"next,omitempty" doc:"Cursor of the next page of items; absent on the last"`
	Loading bool            `json:"loading,omitempty" doc:"Whether the server has just started, and has not read the oldest days yet"`
	Stale
}

// Month is the time for which money is given.
const Month = 30 * 24 * time.Hour

// OffPeakSaving is what a workload would save with the setting offPeakMinReplicas, by the last nightly tuning.
type OffPeakSaving struct {
	Component          ComponentID `json:"component"`
	MinReplicas        int32       `json:"minReplicas" doc:"Its own minReplicas"`
	OffPeakMinReplicas int32       `json:"offPeakMinReplicas" doc:"The value that was simulated: 3, or more for a PodDisruptionBudget"`
	Days               int         `json:"days" doc:"The number of simulated days"`
	BadMinutes         Change      `json:"badMinutes" doc:"The bad minutes of these days"`
	ReplicaHours       Change      `json:"replicaHours" doc:"The replica-hours of these days"`
	CostPerMonth       *Change     `json:"costPerMonth,omitempty" doc:"The price of what the pods request in 30 days at that rate; absent without prices, or if the requests are unknown"`
}

// Change is a simulated amount in mode Auto, with and without a setting.
type Change struct {
	With    float64 `json:"with" doc:"With the setting"`
	Without float64 `json:"without" doc:"Under the present settings"`
	Saved   float64 `json:"saved" doc:"without - with"`
}

// Prices are those of what pods request.
type Prices struct {
	CoreHour float64 `json:"coreHour" doc:"The price of a CPU core for an hour"`
	GiBHour  float64 `json:"gibHour" doc:"The price of a GiB of memory for an hour"`
	Currency string  `json:"currency,omitempty" example:"EUR"`
}

// SavingsDay is one UTC day.
type SavingsDay struct {
	Day    time.Time  `json:"day"`
	Auto   SavingsSum `json:"auto"`
	Shadow SavingsSum `json:"shadow"`
}

// SavingsItem is a namespace or a service, on its days in one mode.
type SavingsItem struct {
	Namespace string       `json:"namespace,omitempty"`
	Service   string       `json:"service,omitempty" doc:"Absent if the item is a whole namespace"`
	Mode      schemas.Mode `json:"mode" enum:"Shadow,Auto"`
	SavingsSum
}

// SavingsSum adds up days of components. What is unknown is absent.
type SavingsSum struct {
	KnownDays    int         `json:"knownDays" doc:"The number of days that have results"`
	BadMinutes   *Comparison `json:"badMinutes,omitempty" doc:"The number of minutes in which the load of a workload is more than its Ready pods can serve"`
	SLO          *SLOMinutes `json:"slo,omitempty" doc:"The minutes in which an SLO was really missed; absent if no SLO has an answer"`
	ReplicaHours *Comparison `json:"replicaHours,omitempty" doc:"The replica-hours. A replica-hour is one pod for one hour"`
	PodStarts    *Comparison `json:"podStarts,omitempty" doc:"The number of pod starts, counted as the increases of the number of pods from one minute to the next"`
	Cost         *Comparison `json:"cost,omitempty" doc:"The price of what the pods request; absent without prices"`
	CostPerMonth *Comparison `json:"costPerMonth,omitempty" doc:"The cost of 30 days, at the rate of the time that has results; absent without prices, in days, and until a whole day is known"`
	Incomplete   bool        `json:"incomplete,omitempty" doc:"Whether podStarts and cost leave out days that an earlier version has recorded"`
}

// Comparison is an amount under both ways of scaling.
type Comparison struct {
	With  float64 `json:"with" doc:"With self-scaling"`
	Alone float64 `json:"alone" doc:"With the autoscaler alone"`
	Saved float64 `json:"saved" doc:"alone - with. Below 0, it is a cost"`
}

// Add adds the sum of other components. The days with results are those of the one that has most.
func (s *SavingsSum) Add(other SavingsSum) {
	s.KnownDays = max(s.KnownDays, other.KnownDays)
	s.Incomplete = s.Incomplete || other.Incomplete
	s.BadMinutes = s.BadMinutes.plus(other.BadMinutes)
	s.SLO = s.SLO.plus(other.SLO)
	s.ReplicaHours = s.ReplicaHours.plus(other.ReplicaHours)
	s.PodStarts = s.PodStarts.plus(other.PodStarts)
	s.Cost = s.Cost.plus(other.Cost)
	s.CostPerMonth = s.CostPerMonth.plus(other.CostPerMonth)
}

// plus returns the sum of two comparisons, of which either may be unknown.
func (c *Comparison) plus(other *Comparison) *Comparison {
	if c == nil || other == nil {
		return cmp.Or(c, other)
	}
	return &Comparison{With: c.With + other.With, Alone: c.Alone + other.Alone, Saved: c.Saved + other.Saved}
}

// SLOMinutes counts the answers of SLOs. They are observed, in either mode, and not simulated.
type SLOMinutes struct {
	Known  int `json:"known" doc:"The number of minutes in which the SLO of a workload has an answer"`
	Missed int `json:"missed" doc:"The number of those minutes in which it was missed"`
}

// plus returns the sum of two counts, of which either may be unknown.
func (m *SLOMinutes) plus(other *SLOMinutes) *SLOMinutes {
	if m == nil || other == nil {
		return cmp.Or(m, other)
	}
	return &SLOMinutes{Known: m.Known + other.Known, Missed: m.Missed + other.Missed}
}
