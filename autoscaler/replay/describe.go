package replay

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// Usage is what was measured of a workload, with a value for each minute from Start on. An unknown
// value is NaN, and a slice is nil where all are.
type Usage struct {
	Start time.Time
	// CPU is the demand, see [schemas.CPUReading]. Memory is the total of all pods.
	CPU, Memory []float64
	// Load is the metric of the component, and Backlog the length of its queue.
	Load, Backlog []float64
	// Pods counts all pods, and Ready those that are.
	Pods, Ready []float64
	// Missed is above 0 in each minute in which the workload missed its SLO.
	Missed []float64
	// IdleCPU and PodMemory are what a longer time has shown of each pod, if these minutes are too few
	// for that. Both are optional.
	IdleCPU   float64
	PodMemory *schemas.PodMemory
}

// Counts returns numbers of pods for a [Usage]. An unknown one is negative.
func Counts(pods []int32) []float64 {
	out := slices.Grow([]float64(nil), len(pods))
	for _, n := range pods {
		if n < 0 {
			out = append(out, math.NaN())
		} else {
			out = append(out, float64(n))
		}
	}
	return out
}

// SetupOf returns the autoscaler that a policy describes, for a component whose own one was not
// recorded.
func SetupOf(p *schemas.Policy, requests schemas.Requests) *schemas.Setup {
	s := &schemas.Setup{
		MinReplicas: p.MinReplicas, MaxReplicas: p.MaxReplicas, Requests: requests, CPULimit: p.CPULimit * requests[schemas.CPU],
		Utilization: map[schemas.Resource]float64{}, Others: requests[schemas.Custom] > 0,
	}
	if s.Others && p.Load == "" {
		s.Triggers = &schemas.Triggers{Target: requests[schemas.Custom]}
	}
	for _, r := range schemas.PodResources() {
		if requests[r] > 0 && (r == schemas.CPU && !s.Others || p.Names(r)) {
			s.Utilization[r] = p.Utilization(r)
		}
	}
	return s
}

// Describe returns a workload under the user's own autoscaler, as all replays see it. The policy
// may state a capacity, and has the time to start where none was measured. An error says why the
// workload cannot be replayed, and concerns no other one.
func Describe(s *schemas.Setup, p schemas.Policy, u Usage) (*Workload, error) {
	refuse := func(format string, args ...any) (*Workload, error) {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, format, args...)
	}
	t := cmp.Or(s.Triggers, &schemas.Triggers{})
	switch triggered := t.Target > 0 || t.Queue > 0; {
	case t.Unknown != "":
		return refuse("it also scales on %s", t.Unknown)
	case s.Others && !triggered:
		return refuse("it also scales on other metrics")
	case s.MinReplicas < 1 && !triggered:
		return refuse("it may scale to 0")
	case len(s.Utilization) == 0 && !triggered:
		return refuse("its autoscaler scales on neither CPU nor memory")
	}
	w := &Workload{
		Demand: map[schemas.Resource]Trace{}, Requests: schemas.Requests{}, Utilization: map[schemas.Resource]float64{}, Capacity: map[schemas.Resource]schemas.Capacity{},
		MinReplicas: s.MinReplicas, MaxReplicas: s.MaxReplicas, StartUp: cmp.Or(time.Duration(s.StartUp), p.LeadTime),
		CPULimit: s.CPULimit, StartCPU: s.StartCPU, Serving: Trace{u.Start, u.Ready}, Missed: Trace{u.Start, u.Missed},
	}
	w.WarmUp = *cmp.Or(s.WarmUp, &schemas.WarmUp{})
	for _, firstReady := range s.Rollouts {
		w.Rollouts = append(w.Rollouts, firstReady.Add(-w.StartUp.Truncate(time.Minute)))
	}
	if waits := nodeWaits(&u, w.StartUp, w.Rollouts); waits != nil {
		w.NodeWaits = Trace{u.Start, waits}
	}
	if u.Ready == nil {
		w.Serving.Values = u.Pods
	}
	if err := w.carry(t, &p, &u); err != nil {
		return nil, schemas.WithCode(schemas.CodeInvalidConfig, err)
	}
	p.LimitCPU(s.CPULimit, s.Requests[schemas.CPU])
	for _, r := range schemas.PodResources() {
		values, share := u.CPU, &p.CPUUtilization
		if r == schemas.Memory {
			values, share = u.Memory, &p.MemoryUtilization
		}
		target, scales := s.Utilization[r]
		switch {
		case scales && !(s.Requests[r] > 0):
			return refuse("its pods have no %s request", r)
		case scales && values == nil:
			return refuse("its %s usage is not known", r)
		case !(s.Requests[r] > 0), values == nil, r != w.Load() && !scales && !p.Names(r):
			continue
		case scales && p.CreateHPA && !p.Names(r): // the recorded target is our own output
			w.Utilization[r] = *share
		case scales:
			if w.Utilization[r] = target; p.UtilizationFrom(r, schemas.Mean) != schemas.FromPolicy {
				*share = target
			}
		}
		if r == schemas.Memory {
			w.Memory, values = ofWork(&u, target*s.Requests[r])
		} else {
			u.CPU = w.limitAtCeiling(u.CPU, target*s.Requests[r], p.CPUCeiling)
			w.IdleCPU, values = withoutIdle(&u, min(target, p.Capacity(r).Share)*s.Requests[r])
		}
		w.Requests[r], w.Capacity[r], w.Demand[r] = s.Requests[r], p.Capacity(r), Trace{u.Start, values}
	}
	var err error
	if w.Behavior, err = ParseBehavior(s.Behavior, hpa.DefaultConfig()); err != nil {
		return nil, err
	}
	if err := w.Validate(); err != nil {
		return nil, err
	}
	return w, nil
}

// carry gives a workload its load other than CPU and memory, if it has one.
func (w *Workload) carry(t *schemas.Triggers, p *schemas.Policy, u *Usage) error {
	const r = schemas.Custom
	serves := p.Serves(t.Target)
	switch {
	case t.Target == 0 && t.Queue == 0 && p.Load == "" && (serves == 0 || u.Load == nil):
		return nil
	case t.Target > 0 && p.Load != "":
		return errors.New("it scales on a load of its own: leave out load, or set metricKind to queue")
	case t.Target > 0 && t.Queue > 0 && p.LoadPerPod == "":
		return errors.New("it scales on a load and on a queue: set loadPerPod if that load fills the queue, in items a second")
	case u.Load == nil && t.Target == 0 && p.Load == "":
		return errors.New("it scales on a queue: set load and loadPerPod")
	case u.Load == nil:
		return errors.New("its load is not known")
	case serves == 0:
		if suggested := u.SuggestPerPod(); suggested > 0 {
			return fmt.Errorf("set loadPerPod: in minutes with a backlog, a pod has served %s", replicas.Quantity(r, suggested))
		}
		return errors.New("set loadPerPod: there are too few minutes with a backlog to suggest it")
	}
	w.Demand[r], w.Requests[r], w.Capacity[r] = Trace{u.Start, u.Load}, serves, schemas.Capacity{Share: 1, From: p.CapacityFor(r, serves).From}
	if t.Target > 0 {
		w.Utilization[r] = math.Round(1e12*t.Target/serves) / 1e12
	}
	if w.QueueTarget, w.MaxWait, w.Cooldown = t.Queue, time.Duration(p.MaxWait), time.Duration(t.Cooldown); t.Queue > 0 {
		w.MaxWait = cmp.Or(w.MaxWait, schemas.DefaultMaxWait)
	}
	return nil
}

// ofWork returns what pods hold by themselves, and the memory that is spread over them. If the
// pods are never known, all of it is spread. So it is if they stay at the target of the autoscaler,
// in bytes, although their number falls: it follows something else than the CPU, and gets no floor.
func ofWork(u *Usage, target float64) (*schemas.PodMemory, []float64) {
	m := u.PodMemory
	if m == nil {
		m = replicas.FitMemory(u.CPU, u.Memory, u.Pods)
	}
	if m == nil {
		return nil, u.Memory
	}
	if target > 0 && replicas.Blocks(m, target) && falls(u.Pods) {
		return &schemas.PodMemory{}, u.Memory
	}
	out := make([]float64, len(u.Memory))
	for i, v := range u.Memory {
		if math.IsNaN(v) {
			out[i] = v
		} else if m.PerCore > 0 {
			out[i] = m.PerCore * u.CPU[i]
		}
	}
	return m, out
}

// falls reports whether the number of pods is often far below an earlier one.
func falls(pods []float64) bool {
	highest, low, known := 0., 0, 0
	for _, n := range pods {
		if n > 0 {
			if highest, known = max(highest, n), known+1; 3*n < 2*highest {
				low++
			}
		}
	}
	return 10*low > known
}
