package wire

import (
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// The sources of a floor.
const (
	OwnMinimum     = "OwnMinimum"
	OffPeakMinimum = "OffPeakMinimum"
	ForecastFloor  = "Forecast"
	RealTimeFloor  = "RealTime"
	EventFloor     = "Event"
	FloorLimit     = "Limit"
	OtherWriter    = "Other"
)

// FloorSource is one answer to why an autoscaler has its minReplicas.
type FloorSource struct {
	Source   string `json:"source" enum:"OwnMinimum,OffPeakMinimum,Forecast,RealTime,Event,Limit,Other" doc:"What asks for the number. Other means that none of the rest explains the minReplicas of the autoscaler"`
	Title    string `json:"title" doc:"The source, in words" example:"Forecast-based floor"`
	Replicas *int32 `json:"replicas,omitempty" doc:"The number of replicas; absent if the source asks for none"`
	Wins     bool   `json:"wins,omitempty" doc:"Whether this is the minReplicas that the autoscaler has. One source wins, unless the workload has no autoscaler"`
	Why      string `json:"why,omitempty" doc:"The reason for the number, or for its absence"`
}

// RecordedFloors is what an autoscaler says of the floors behind its minReplicas. Both were read together, so they
// agree even while a run has not published its decision yet.
type RecordedFloors struct {
	// Own is the user's minReplicas.
	Own int32
	// Decided are the forecast-based floors, from the present one on. It is empty if none is recorded.
	Decided schemas.Moves
	// Event is the highest floor of a ScalingEvent, or 0.
	Event      int32
	EventName  string
	EventUntil time.Time
}
