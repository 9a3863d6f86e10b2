package comparison

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

const day = 24 * time.Hour

// Input says where the usage of all workloads comes from.
type Input struct {
	// Source names the file or the server.
	Source string
	// From and To limit the usage. Both are UTC midnights.
	From, To time.Time
	// Notes say what is assumed.
	Notes []string
}

// Subject is a workload with its autoscaler and its usage.
type Subject struct {
	ID schemas.ComponentID
	// Namespace and Name are those of the workload, for people.
	Namespace, Name string
	// Autoscaler is its kind and name, or "" where it is only described.
	Autoscaler               string
	MinReplicas, MaxReplicas int32
	// Targets has the target utilization of each resource that the autoscaler scales on.
	Targets map[schemas.Resource]float64
	// Absolute says that the autoscaler states its target in cores.
	Absolute bool
	// Container is the one that targets, requests and usage are of, or "" for whole pods.
	Container string
	Behavior  *hpa.Behavior
	// Requests are those of a pod, and LeadTime is the time that one needs to be Ready.
	Requests schemas.Requests
	LeadTime time.Duration
	// CPULimit is that of a pod in cores, 0 for none. Capped means that CPU is what the pods have
	// used, as in a file, and not yet their demand.
	CPULimit float64
	Capped   bool
	// Step is the time between two rows of its file, or 0.
	Step time.Duration
	// Capacity is the capacity of a pod that the user states, in percent of its request, or nil.
	Capacity *int32
	// Triggers are its other metrics, or nil. Stated is what the user says about their load.
	Triggers *schemas.Triggers
	Stated   schemas.Settings
	// WhyNoLoad explains a Load that is nil, or is "".
	WhyNoLoad string
	// SLOProblem is that of the query of its SLO, and Evidence what that has shown, or nil.
	SLOProblem string
	Evidence   *schemas.Evidence
	// FewestPods is what its PodDisruptionBudgets need, if KnowsBudgets.
	FewestPods   int32
	KnowsBudgets bool
	Calendar     calendar.Calendar
	Footprint
	// Sizer is nil if its pods get no advice on their size.
	Sizer Sizer
	// Left explains why the workload cannot be replayed. It is otherwise "".
	Left string
	// CPU, Memory, Replicas and Ready have a value for each minute since the start of the input. NaN
	// is unknown. They are nil where nothing is known.
	CPU, Memory, Replicas, Ready []float32
	// Load, Backlog, StartCPU and Missed are the same for those of [schemas.Sample].
	Load, Backlog, StartCPU, Missed []float32
	Starts                          []Start
}

// Start is the warm-up and the newest rollout of a workload, as they were known from a minute of the input on.
type Start struct {
	Minute int
	// Setup is a [schemas.Setup] with only those two and the CPU of a start, as a string.
	Setup string
}

// Label is the name in the table.
func (w *Subject) Label() string { return strings.TrimPrefix(w.Namespace+"/"+w.Name, "/") }

// settings describes the autoscaler in a few words, such as "3-40 at 70 % cpu".
func (w *Subject) settings() string {
	out := fmt.Sprintf("%d-%d", w.MinReplicas, w.MaxReplicas)
	for _, r := range schemas.PodResources() {
		if u, ok := w.Targets[r]; ok {
			out += fmt.Sprintf(" at %.0f %% %s", 100*u, r)
		}
	}
	if t := w.Triggers; t != nil && t.Target > 0 {
		out += " at a load of " + replicas.Quantity(schemas.Custom, t.Target)
	}
	if t := w.Triggers; t != nil && t.Queue > 0 {
		out += " at " + replicas.Quantity(schemas.Custom, t.Queue) + " waiting"
	}
	return out
}

// Check sets Left if the workload cannot be replayed.
func (w *Subject) Check() {
	if w.Left != "" {
		return
	}
	if _, err := w.describe(time.Time{}); err != nil {
		w.Left = w.explained(err)
	} else if w.Stated.Load != nil && !slices.ContainsFunc(w.Load, func(v float32) bool { return v > 0 }) {
		w.Left = "its load is always 0: check the labels of the query, and that each range is longer than two scrape intervals"
	}
}

// Series returns all values by the minute.
func (w *Subject) Series() [8]*[]float32 {
	return [...]*[]float32{&w.CPU, &w.Memory, &w.Replicas, &w.Ready, &w.Load, &w.Backlog, &w.StartCPU, &w.Missed}
}

// setUsualStart gives a setup the CPU of a start, the warm-up and the rollouts that were measured.
func (w *Subject) setUsualStart(s *schemas.Setup) {
	var recorded []*schemas.Setup
	for _, start := range w.Starts {
		if setup, err := schemas.ParseSetup(start.Setup); err == nil {
			recorded = append(recorded, setup)
		}
	}
	startup.SetUsual(s, recorded)
}
