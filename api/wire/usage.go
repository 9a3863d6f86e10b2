package wire

import (
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Forecast is the expected usage of one resource by one component, as quantiles for each
// bucket from origin on.
type Forecast struct {
	Component   ComponentID      `json:"component"`
	Resource    schemas.Resource `json:"resource" enum:"cpu,memory,custom"`
	Unit        string           `json:"unit" doc:"Unit of values and peaks: cores, bytes, or the name of the metric" example:"cores"`
	Run         string           `json:"run" doc:"The run that made the forecast"`
	Time        time.Time        `json:"time" doc:"The time of that run"`
	Origin      time.Time        `json:"origin" doc:"The start of the first interval of the forecast. The forecast uses only data from before that time"`
	Step        string           `json:"step" doc:"The length of an interval" example:"15m0s"`
	StepSeconds int              `json:"stepSeconds" doc:"The length of an interval in seconds" example:"900"`
	Levels      []float64        `json:"levels" nullable:"false" doc:"The levels of the quantiles, in ascending order"`
	Values      [][]float64      `json:"values" nullable:"false" doc:"For each interval, the quantiles of its mean, one for each level"`
	Peaks       [][]float64      `json:"peaks,omitempty" doc:"For each interval of the first hours, the quantiles of its highest reading; absent if only means are measured"`
	Forecasters []string         `json:"forecasters,omitempty" doc:"The forecasters of steps 1 to 4, of steps 5 to 16 and of the rest"`
	Stale
}

// History is the usage of one component, by bucket.
type History struct {
	Component   ComponentID `json:"component"`
	From        time.Time   `json:"from" doc:"The start of the first interval of the request"`
	To          time.Time   `json:"to" doc:"The end of the last interval of the request"`
	Step        string      `json:"step" doc:"The length of an interval" example:"15m0s"`
	StepSeconds int         `json:"stepSeconds" example:"900"`
	Buckets     []Bucket    `json:"buckets" nullable:"false" doc:"The intervals with measured usage, in ascending order. A missing interval means unknown usage, and never 0"`
	Minutes     *Minutes    `json:"minutes,omitempty" doc:"How the workload was scaled; absent unless alone is asked for, and for times more than eight days ago"`
	Lost        bool        `json:"lost,omitempty" doc:"Whether samples are missing because a file is damaged"`
	Stale
}

// Minutes says how a component was scaled, with a number for each minute.
type Minutes struct {
	From          time.Time `json:"from" doc:"The first minute"`
	Floor         []int32   `json:"floor" nullable:"false" doc:"The minReplicas that the autoscaler had or, in mode Shadow, would have had; -1 if it is unknown"`
	Replicas      []int32   `json:"replicas" nullable:"false" doc:"The number of pods; -1 if it is unknown"`
	ReplicasAlone []int32   `json:"replicasAlone,omitempty" doc:"The number of pods with the autoscaler alone; -1 if it is unknown"`
	Compared      int       `json:"compared" doc:"The number of minutes that could be simulated. For the others, it is unknown whether they were bad minutes"`
	Bad           []int     `json:"bad,omitempty" doc:"The bad minutes with self-scaling, counted from the first minute"`
	BadAlone      []int     `json:"badAlone,omitempty" doc:"The bad minutes with the autoscaler alone"`
}

// Bucket is the usage of one component in one bucket, summed over its pods.
type Bucket struct {
	Start         time.Time `json:"start"`
	CPU           *Usage    `json:"cpu,omitempty" doc:"CPU usage in cores; absent if it was not measured"`
	Memory        *Usage    `json:"memory,omitempty" doc:"Memory usage in bytes; absent if it was not measured"`
	Replicas      *int32    `json:"replicas,omitempty" doc:"The number of pods at the end of the interval"`
	ReplicasAlone *int32    `json:"replicasAlone,omitempty" doc:"The number of pods that the autoscaler alone would have at the end of the interval, in a simulation; absent unless it is asked for, and known"`
	CPURequest    *float64  `json:"cpuRequest,omitempty" doc:"The CPU request of one pod, in cores"`
	MemoryRequest *float64  `json:"memoryRequest,omitempty" doc:"The memory request of one pod, in bytes"`
	Custom        *Usage    `json:"custom,omitempty" doc:"The metric that the autoscaler scales on, as the total of all pods; absent if there is none, or if it was not measured"`
	Metric        string    `json:"metric,omitempty" doc:"The name of that metric" example:"http_requests"`
	Target        float64   `json:"target,omitempty" doc:"The value of that metric that the autoscaler wants for each pod"`
}

// Usage holds the measured usage of one resource.
type Usage struct {
	Mean  float64 `json:"mean"`
	Max   float64 `json:"max" doc:"The highest single reading"`
	Count int32   `json:"count" doc:"The number of readings in the interval"`
}

// NewBucket returns a sample for the REST interface.
func NewBucket(s *schemas.Sample) Bucket {
	b := Bucket{Start: s.Start, Replicas: s.Replicas, CPURequest: s.CPURequest, MemoryRequest: s.MemoryRequest}
	if s.CPU != nil {
		b.CPU = &Usage{s.CPU.Mean, s.CPU.Max, s.CPU.Count}
	}
	if s.Memory != nil {
		b.Memory = &Usage{s.Memory.Mean, s.Memory.Max, s.Memory.Count}
	}
	if m := s.Custom; m != nil {
		b.Metric, b.Target = m.Name, m.Target
		if u := m.Usage; u != nil {
			b.Custom = &Usage{u.Mean, u.Max, u.Count}
		}
	}
	return b
}
