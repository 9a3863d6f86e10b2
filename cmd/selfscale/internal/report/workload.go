package report

import (
	"cmp"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

const day = 24 * time.Hour

// input is what a report is made from.
type input struct {
	comparison.Input
	// Origin tells the source from all others that the user may ask: the server, the cluster that
	// it is in, the labels of its series, and the login.
	Origin    string
	Workloads []*workload
	// unmeasured says why the containers of pods could not be read.
	unmeasured error
}

// workload is a workload with its usage, and with the objects that it was read from.
type workload struct {
	comparison.Subject
	problem string // of the query of its load
	// scaler is the autoscaler, if it was read from an object, and ref its workload.
	scaler *cluster.Description
	ref    cluster.Ref
	// autoscaler and object are the two as a patch needs them, or nil. named says that an API server has told the ID.
	autoscaler, object *manifests.Object
	named              bool
	// rules are those of its cluster, or nil if they are not known.
	rules *manifests.Rules
	// unit is that of [manifests.Autoscaler], or 0.
	unit float64
	footprint
}

// complete gives the subject what a replay needs to know of the objects, once all of them are read.
func (w *workload) complete() {
	w.Absolute = w.scaler != nil && w.scaler.Absolute
	w.KnowsBudgets = w.rules != nil
	w.FewestPods, _ = cmp.Or(w.rules, &manifests.Rules{}).FewestPods(w.Namespace, w.object)
	w.Sizer = w.size
	switch {
	case w.problem != "":
		w.WhyNoLoad = "--load: " + w.problem
	case w.scaler != nil && w.scaler.Metrics != nil:
		w.WhyNoLoad = "it also scales on " + w.scaler.MetricName() + ", whose past is not known"
	}
}

// component returns the name that an installation gives the workload, and whether that is known.
func (w *workload) component() (id schemas.ComponentID, known bool) {
	if !w.named && w.object != nil && !w.object.Partial {
		return cluster.NameOf(w.ref, w.object.Template.Labels), true
	}
	id = w.ID
	id.Namespace = cmp.Or(w.Namespace, id.Namespace)
	return id, w.named
}

// wantsMemory reports whether the autoscaler scales on memory. Its usage otherwise plays no part.
func (w *workload) wantsMemory() bool {
	return w.Targets[schemas.Memory] > 0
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
		if !w.SLOFailed() {
			w.SLOProblem = s.Scaling.Setup.SLOProblem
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
