package schemas

import (
	"encoding/json"
	"math"
	"time"
)

// Scaling is how a component was scaled during a bucket. Beside the usage, it is what a
// replay of that time needs.
type Scaling struct {
	// Pods, Ready and Floor have one number for each minute: all pods, those that are Ready,
	// and minReplicas of the autoscaler. An unknown number is -1.
	Pods  []int32 `json:"pods"`
	Ready []int32 `json:"ready"`
	Floor []int32 `json:"floor"`
	// Setup is that of the newest minute.
	Setup Setup `json:"setup"`
}

// Setup describes the pods of a component and its autoscaler, as the user has configured
// them.
type Setup struct {
	MinReplicas int32 `json:"min"`
	MaxReplicas int32 `json:"max"`
	// Requests is what one pod requests: cores, bytes.
	Requests Requests `json:"requests,omitempty"`
	// CPULimit is the CPU limit of one pod in cores, 0 if it has none.
	CPULimit float64 `json:"cpuLimit,omitempty"`
	// Utilization has the targets of the autoscaler, as shares of the request.
	Utilization map[Resource]float64 `json:"utilization,omitempty"`
	// Target is the target CPU utilization that self-scaling has set instead of the user's
	// own. 0 means that it has set none.
	Target float64 `json:"target,omitempty"`
	// Window is the stabilization window for scaling down that self-scaling has set instead of
	// the user's own, in seconds. 0 means that it has set none.
	Window int32 `json:"window,omitempty"`
	// Others means that the autoscaler also scales on other metrics.
	Others bool `json:"others,omitempty"`
	// Triggers describes these metrics. It is nil where they were not recorded.
	Triggers *Triggers `json:"triggers,omitempty"`
	// LoadProblem says why the query of [Policy.Load] has given no usable value.
	LoadProblem string `json:"loadProblem,omitempty"`
	// SLOProblem is the same for [Policy.SLO].
	SLOProblem string `json:"sloProblem,omitempty"`
	// Behavior is the behavior of the autoscaler, as the API of Kubernetes has it.
	Behavior json.RawMessage `json:"behavior,omitempty"`
	// StartUp is the time from a pod's creation to Ready, 0 if it is unknown.
	StartUp Duration `json:"startUp,omitempty"`
	// StartCPU is the most cores that a pod has used while it was not Ready, 0 if no such pod was measured.
	StartCPU float64 `json:"startCPU,omitempty"`
	// WarmUp is nil if no young pod was measured beside a settled one.
	WarmUp *WarmUp `json:"warmUp,omitempty"`
	// Rollouts has the minutes in which the first pod of a rollout became Ready. A bucket has at most the newest one.
	Rollouts []time.Time `json:"rollouts,omitempty"`
}

// WarmUp is the CPU in cores that a pod uses besides its work, for some time after it has become Ready.
type WarmUp struct {
	CPU float64  `json:"cpu,omitempty"`
	For Duration `json:"for,omitempty"`
}

// maxSetup is the length of the longest setup, in JSON.
const maxSetup = 16 << 10

// validate reports the first rule that is broken. Step is the length of the bucket.
func (s *Scaling) validate(step time.Duration) error {
	for _, f := range []struct {
		name    string
		numbers []int32
	}{{"pods", s.Pods}, {"ready", s.Ready}, {"floor", s.Floor}} {
		if n := int(step / time.Minute); len(f.numbers) != n {
			return Errorf(CodeInvalidData, "%s must have %d numbers, one for each minute, but has %d", f.name, n, len(f.numbers))
		}
		for _, n := range f.numbers {
			if n < -1 || n > MaxReplicas {
				return Errorf(CodeInvalidData, "%s must be from 0 to %d, or -1 if it is unknown, but is %d", f.name, MaxReplicas, n)
			}
		}
	}
	if n := len(s.Setup.Behavior); n > maxSetup/2 {
		return Errorf(CodeInvalidData, "behavior must have at most %d bytes, but has %d", maxSetup/2, n)
	}
	return nil
}

// String returns the setup in JSON. Equal setups have equal strings.
func (s *Setup) String() string {
	data, err := json.Marshal(s)
	if err != nil { // the behavior is no JSON
		without := *s
		without.Behavior = nil
		data, _ = json.Marshal(&without)
	}
	return string(data)
}

// ParseSetup reads the result of [Setup.String].
func ParseSetup(text string) (*Setup, error) {
	if len(text) > maxSetup {
		return nil, Errorf(CodeInvalidData, "setup must have at most %d bytes, but has %d", maxSetup, len(text))
	}
	var s Setup
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return nil, Errorf(CodeInvalidData, "setup: %w", err)
	}
	return &s, nil
}

// NoteStart takes the cores of a pod that is not Ready for [Setup.StartCPU]. It rounds them to a hundredth, so
// that setups stay equal.
func (s *Setup) NoteStart(cores float64) {
	if cores > s.StartCPU && cores <= CPU.Limit() {
		s.StartCPU = math.Round(100*cores) / 100
	}
}
