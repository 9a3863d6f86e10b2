package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/schemas"
)

const day = 24 * time.Hour

// input is what a report is made from.
type input struct {
	// Source names the file or the server.
	Source string
	// Origin tells the source from all others that the user may ask: the server, the cluster that
	// it is in, the labels of its series, and the login.
	Origin string
	// From and To limit the usage. Both are UTC midnights.
	From, To  time.Time
	Workloads []*workload
	// Notes say what is assumed.
	Notes []string
	// unmeasured says why the containers of pods could not be read.
	unmeasured error
}

// workload is a workload with its autoscaler and its usage.
type workload struct {
	ID schemas.ComponentID
	// Namespace and Name are those of the workload, for people.
	Namespace, Name string
	// Autoscaler is its kind and name, or "" where it is only described.
	Autoscaler               string
	MinReplicas, MaxReplicas int32
	// Targets has the target utilization of each resource that the autoscaler scales on.
	Targets map[schemas.Resource]float64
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
	// step is the time between two rows of its file, or 0.
	step time.Duration
	// capacity is the capacity of a pod that the user states, in percent of its request, or nil.
	capacity *int32
	// Triggers are its other metrics, or nil. Stated is what the user says about their load.
	Triggers *schemas.Triggers
	Stated   schemas.Settings
	problem  string // of its query
	// sloProblem is that of its SLO, and evidence what that has shown, or nil.
	sloProblem string
	evidence   *schemas.Evidence
	// scaler is the autoscaler, if it was read from an object, and ref its workload.
	scaler *cluster.Description
	ref    cluster.Ref
	// autoscaler and object are the two as a patch needs them, or nil. named says that an API server has told the ID.
	autoscaler, object *manifests.Object
	named              bool
	// rules are those of its cluster, or nil if they are not known.
	rules *manifests.Rules
	// unit is that of [manifests.Autoscaler], or 0.
	unit     float64
	calendar calendar.Calendar
	footprint
	// Left explains why the workload cannot be replayed. It is otherwise "".
	Left string
	// CPU, Memory, Replicas and Ready have a value for each minute since the start of the input. NaN
	// is unknown. They are nil where nothing is known.
	CPU, Memory, Replicas, Ready []float32
	// Load, Backlog, StartCPU and Missed are the same for those of [schemas.Sample].
	Load, Backlog, StartCPU, Missed []float32
	starts                          []start
}

// label is the name in the table.
func (w *workload) label() string { return strings.TrimPrefix(w.Namespace+"/"+w.Name, "/") }

// component returns the name that an installation gives the workload, and whether that is known.
func (w *workload) component() (id schemas.ComponentID, known bool) {
	if !w.named && w.object != nil && !w.object.Partial {
		return cluster.NameOf(w.ref, w.object.Template.Labels), true
	}
	id = w.ID
	id.Namespace = cmp.Or(w.Namespace, id.Namespace)
	return id, w.named
}

// settings describes the autoscaler in a few words, such as "3-40 at 70 % cpu".
func (w *workload) settings() string {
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

// wantsMemory reports whether the autoscaler scales on memory. Its usage otherwise plays no part.
func (w *workload) wantsMemory() bool {
	return w.Targets[schemas.Memory] > 0
}

// check sets Left if the workload cannot be replayed.
func (w *workload) check() {
	if w.Left != "" {
		return
	}
	if _, err := w.describe(time.Time{}); err != nil {
		w.Left = w.explained(err)
	} else if w.Stated.Load != nil && !slices.ContainsFunc(w.Load, func(v float32) bool { return v > 0 }) {
		w.Left = "its load is always 0: check the labels of the query, and that each range is longer than two scrape intervals"
	}
}

// add takes the usage of a bucket. A bucket without single readings has its mean in each
// minute.
func (w *workload) add(in *input, s *schemas.Sample, step time.Duration) {
	first, minutes := int(s.Start.Sub(in.From)/time.Minute), int(step/time.Minute)
	for _, x := range []struct {
		resource schemas.Resource
		to       *[]float32
	}{{schemas.CPU, &w.CPU}, {schemas.Memory, &w.Memory}, {schemas.Custom, &w.Load}} {
		usage := s.Usage(x.resource)
		if usage == nil || x.resource == schemas.Memory && !w.wantsMemory() {
			continue
		}
		to := in.known(x.to)
		readings := s.Minutes[x.resource]
		for i := range minutes {
			if len(readings) == minutes {
				to[first+i] = float32(readings[i])
			} else {
				to[first+i] = float32(usage.Mean)
			}
		}
	}
	for i, v := range s.Backlog {
		in.known(&w.Backlog)[first+i] = float32(v)
	}
	for i, v := range s.Missed {
		in.known(&w.Missed)[first+i] = float32(v)
	}
	if s.StartCPU != nil {
		in.known(&w.StartCPU)[first] = float32(*s.StartCPU)
	}
	if s.Replicas != nil {
		in.known(&w.Replicas)[first+minutes-1] = float32(*s.Replicas)
	}
	if s.CPULimit != nil {
		w.CPULimit, w.Capped = *s.CPULimit, true
	}
	if s.Scaling != nil {
		w.CPULimit, w.problem = s.Scaling.Setup.CPULimit, s.Scaling.Setup.LoadProblem
		if !w.sloFailed() {
			w.sloProblem = s.Scaling.Setup.SLOProblem
		}
		w.noteStart(first, &s.Scaling.Setup)
		in.count(&w.Replicas, first, s.Scaling.Pods)
		in.count(&w.Ready, first, s.Scaling.Ready)
	}
	// Samples of a workload are in the order of time.
	if v := s.CPURequest; v != nil && *v > 0 {
		w.Requests[schemas.CPU] = *v
	}
	if v := s.MemoryRequest; v != nil && *v > 0 {
		w.Requests[schemas.Memory] = *v
	}
}

// known returns values for all minutes of the input. It makes them if there are none.
func (in *input) known(values *[]float32) []float32 {
	if *values == nil {
		*values = make([]float32, int(in.To.Sub(in.From)/time.Minute))
		for i := range *values {
			(*values)[i] = float32(math.NaN())
		}
	}
	return *values
}

// count sets numbers of pods from a minute on. An unknown one is negative.
func (in *input) count(values *[]float32, first int, pods []int32) {
	for i, n := range pods {
		if n >= 0 {
			in.known(values)[first+i] = float32(n)
		}
	}
}
