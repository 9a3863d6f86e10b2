// Package replay runs a workload and its HorizontalPodAutoscaler through a recorded load,
// minute by minute. It says in how many minutes the workload had too few pods, and how many
// replicas it had. The autoscaler computes as in Kubernetes (package hpa). Its bounds, its
// targets and its behavior may differ from run to run, so that a replay shows what another
// setting, or a floor, changes.
//
// The load of a workload is its total demand, one value a minute, whatever the number of
// pods. It is spread evenly over the Ready pods. A minute counts as under-provisioned if
// the demand is more than the capacity of the Ready pods. Such a minute has no effect on
// the next one, unless the work may wait: then it forms a queue, and a minute counts if the oldest
// work waits too long. [Describe] makes the input of a replay from what was measured.
//
// The simulation is simpler than a cluster. Pods become Ready in the order of their
// creation, and take the same time once they have a node. A removed pod is gone at once. The youngest pods are removed
// first, while Kubernetes chooses at random among pods of a similar age.
package replay

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// Config describes the cluster around a workload. The zero value of every field has a
// meaning.
type Config struct {
	// HPA configures the autoscaler; the zero value means [hpa.DefaultConfig]. The sync
	// period must divide a minute.
	HPA hpa.Config
	// MetricsDelay is how old the usage is that the autoscaler sees: a minute where it
	// is 0.
	MetricsDelay time.Duration
	// MetricsWindow is the time over which that usage was measured: 15 s where it is 0.
	MetricsWindow time.Duration
}

// Complete sets the defaults for a replay that begins at start, and reports the first field
// that breaks a rule.
func (c *Config) Complete(start time.Time) error {
	if c.HPA == (hpa.Config{}) {
		c.HPA = hpa.DefaultConfig()
	}
	if c.MetricsDelay == 0 {
		c.MetricsDelay = time.Minute
	}
	if c.MetricsWindow == 0 {
		c.MetricsWindow = 15 * time.Second
	}
	if p := c.HPA.SyncPeriod; p <= 0 || time.Minute%p != 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "sync period must divide a minute, but is %s", p)
	}
	if c.MetricsDelay < 0 || c.MetricsWindow < 0 || c.MetricsDelay > time.Hour || c.MetricsWindow > time.Hour {
		return schemas.Errorf(schemas.CodeInvalidConfig, "metrics delay and window must be from 0s to 1h, but are %s and %s", c.MetricsDelay, c.MetricsWindow)
	}
	if start.IsZero() || !start.Equal(start.Truncate(time.Minute)) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "start must be a whole minute, but is %s", start.Format(time.RFC3339Nano))
	}
	return nil
}

// Trace is a recorded load, one value a minute, oldest first.
type Trace struct {
	Start time.Time // of the first minute, UTC
	// Values are in cores or bytes. NaN means that the minute's load is not
	// known; so is every minute before Start and after the end.
	Values []float64
}

// At returns the load of the minute that holds t.
func (tr *Trace) At(t time.Time) float64 {
	d := t.Sub(tr.Start)
	if d < 0 || int(d/time.Minute) >= len(tr.Values) {
		return math.NaN()
	}
	return tr.Values[d/time.Minute]
}

// Workload describes a workload with its autoscaler.
type Workload struct {
	// Demand is the total load of each resource.
	Demand map[schemas.Resource]Trace
	// Requests is what one pod requests. A resource without a request is not
	// looked at by the autoscaler. Of a metric, a pod requests what it serves.
	Requests schemas.Requests
	// Utilization is the target of the autoscaler for each resource, as a share
	// of the request: 0.7 is 70 %. A resource that is absent has no target.
	Utilization map[schemas.Resource]float64
	// MinReplicas and MaxReplicas are the operator's own bounds.
	MinReplicas, MaxReplicas int32
	// Replicas is how many pods there are at first, all of them Ready; 0 means
	// as many as the load of the first minute that is known asks for.
	Replicas int32
	// StartUp is the time from a pod's creation to Ready.
	StartUp time.Duration
	// Behavior limits the autoscaler; nil leaves the built-in limits.
	Behavior *hpa.Behavior
	// Capacity is what one pod serves. Of a resource that is absent, it serves its request.
	Capacity map[schemas.Resource]schemas.Capacity
	// CPULimit is the most cores that a pod can use, 0 if there is no limit. [Describe] also sets it
	// for pods that have repeatedly gone flat at the same usage.
	CPULimit float64
	// IdleCPU is the cores that a Ready pod uses besides its part of the demand.
	IdleCPU float64
	// StartCPU is the cores that a pod uses until it is Ready. The autoscaler counts them if that takes
	// about five minutes or more.
	StartCPU float64
	// WarmUp is what a pod uses besides its work once it is Ready. The autoscaler counts it.
	WarmUp schemas.WarmUp
	// Rollouts are the times at which a rollout begins to replace all pods.
	Rollouts []time.Time
	// NodeWaits has the minutes that pods wait for a node before they start, by the minute of their creation.
	NodeWaits Trace
	// Memory says what each pod holds besides its part of the demand. Nil means nothing.
	Memory *schemas.PodMemory
	// Serving is the number of pods that have really served the demand, where that is known.
	Serving Trace
	// Missed is [Usage.Missed]. An off-peak minimum ends with each miss.
	Missed Trace

	// QueueTarget is the length of the queue that the autoscaler wants for each pod, or 0. The
	// demand for the metric is then the work that arrives in a second.
	QueueTarget float64
	// MaxWait is the time for which that work may wait. 0 means that it cannot.
	MaxWait time.Duration
	// Cooldown is the time without work after which the last pod goes, if MinReplicas is 0.
	Cooldown time.Duration
}

// Load returns the resource whose target is tuned and that live floors follow: the metric, or else CPU.
func (w *Workload) Load() schemas.Resource {
	if w.Requests[schemas.Custom] > 0 {
		return schemas.Custom
	}
	return schemas.CPU
}

// Target returns the target of the autoscaler for [Workload.Load], 0 if it has none.
func (w *Workload) Target() float64 { return w.Utilization[w.Load()] }

// SetTarget changes that target. Copies of the workload keep theirs.
func (w *Workload) SetTarget(share float64) {
	all := map[schemas.Resource]float64{}
	maps.Copy(all, w.Utilization)
	all[w.Load()], w.Utilization = share, all
}

// Known returns the share of the minutes of a period that are known of what drives the replay.
func (w *Workload) Known(from, to time.Time) float64 {
	var shares []float64
	for _, r := range schemas.Resources() {
		if w.Utilization[r] == 0 && (r != schemas.Custom || w.Load() != r) {
			continue
		}
		trace, n := w.Demand[r], 0.
		for at := from; at.Before(to); at = at.Add(time.Minute) {
			if !math.IsNaN(trace.At(at)) {
				n++
			}
		}
		shares = append(shares, n/to.Sub(from).Minutes())
	}
	if shares == nil {
		return 0
	}
	return slices.Min(shares)
}

// Within returns the demand that a pod takes within a share of its request. It is 0 if the pod
// has no request, or holds that much by itself.
func (w *Workload) Within(r schemas.Resource, share float64) float64 {
	amount := share * w.Requests[r]
	switch {
	case r == schemas.CPU:
		return max(0, amount-w.IdleCPU)
	case r != schemas.Memory || w.Memory == nil:
		return amount
	case replicas.Blocks(w.Memory, amount):
		return 0
	}
	return amount - w.Memory.Own
}

// Serves returns the demand that a pod takes at its capacity.
func (w *Workload) Serves(r schemas.Resource) float64 {
	return w.Within(r, cmp.Or(w.Capacity[r].Share, 1))
}

// Need returns the number of pods whose capacity is the demand of a minute, NaN if that is unknown.
func (w *Workload) Need(at time.Time) float64 {
	need := math.NaN()
	for r, trace := range w.Demand {
		if v, each := trace.At(at), w.Serves(r); each > 0 && !math.IsNaN(v) && !(v/each <= need) {
			need = v / each
		}
	}
	return need
}

// MemoryBlocks reports whether the memory of the pods themselves keeps the autoscaler from scaling
// down.
func (w *Workload) MemoryBlocks() bool {
	u := w.Utilization[schemas.Memory]
	return u > 0 && replicas.Blocks(w.Memory, u*w.Requests[schemas.Memory])
}

// StabilizeDown sets the stabilization window for scaling down, as
// scaleDown.stabilizationWindowSeconds does.
func (w *Workload) StabilizeDown(window time.Duration) {
	b := hpa.DefaultBehavior(hpa.DefaultConfig())
	if w.Behavior != nil {
		*b = *w.Behavior
	}
	b.ScaleDown.Stabilization = window
	w.Behavior = b
}

// Validate reports the first field that breaks a rule.
func (w *Workload) Validate() error {
	invalid := func(format string, args ...any) error {
		return schemas.Errorf(schemas.CodeInvalidConfig, format, args...)
	}
	if (w.QueueTarget != 0 || w.MaxWait != 0) && !(w.QueueTarget >= 0 && w.MaxWait > 0 && w.Load() == schemas.Custom) {
		return invalid("a queue must have a load, a target from 0 on and a longest wait above 0s, but has %v and %s", w.QueueTarget, w.MaxWait)
	}
	wakes := w.QueueTarget > 0 || w.Within(schemas.Custom, w.Utilization[schemas.Custom]) > 0
	if w.MinReplicas < 0 || w.MinReplicas == 0 && !wakes || w.MaxReplicas < max(1, w.MinReplicas) || w.MaxReplicas > schemas.MaxReplicas {
		return invalid("minReplicas and maxReplicas must be from 1 to %d and in order, but are %d and %d", schemas.MaxReplicas, w.MinReplicas, w.MaxReplicas)
	}
	if w.Replicas < 0 || w.Replicas > schemas.MaxReplicas {
		return invalid("replicas must be from 0 to %d, but is %d", schemas.MaxReplicas, w.Replicas)
	}
	if w.StartUp < 0 || w.StartUp > 24*time.Hour {
		return invalid("start-up must be from 0s to 24h, but is %s", w.StartUp)
	}
	if !(w.WarmUp.CPU >= 0) || w.WarmUp.For < 0 || time.Duration(w.WarmUp.For) > time.Hour {
		return invalid("a warm-up must use at least 0 cores for 0s to 1h, but uses %v for %s", w.WarmUp.CPU, time.Duration(w.WarmUp.For))
	}
	for r, q := range w.Requests {
		if !(q > 0) || q > r.Limit() {
			return invalid("%s request must be above 0 and at most %g, but is %v", r, r.Limit(), q)
		}
	}
	for r, u := range w.Utilization {
		if !(u >= 0.01) || u > 10 {
			return invalid("%s utilization must be from 0.01 to 10, but is %v", r, u)
		}
	}
	for r, tr := range w.Demand {
		if !tr.Start.Equal(tr.Start.Truncate(time.Minute)) {
			return invalid("%s demand must start at a whole minute, but starts at %s", r, tr.Start.Format(time.RFC3339Nano))
		}
		for i, v := range tr.Values {
			if math.IsInf(v, 0) || v < 0 || v > r.Limit() {
				return invalid("%s demand must be from 0 to %g, but minute %d has %v", r, r.Limit(), i, v)
			}
		}
	}
	return nil
}

// Minute is what happened in one minute.
type Minute struct {
	Start time.Time
	// CPU and Memory are the demand, NaN where it is not known.
	CPU, Memory float64
	// Ready is the number of Ready pods at the beginning of the minute.
	Ready int32
	// Replicas is the mean number of pods over the minute, Ready or not.
	Replicas float64
	// MinReplicas is the least number that the autoscaler had: the operator's own, or a
	// floor.
	MinReplicas int32
	// UnderProvisioned says that the demand was more than the capacity of the
	// Ready pods.
	UnderProvisioned bool
	// Deficit is how many replicas were missing, a fraction included.
	Deficit float64
	// Unservable says that not even the operator's maxReplicas could have
	// served the demand. Such a minute is never UnderProvisioned.
	Unservable bool
	// Hot says that more than 90 % of the capacity of the Ready pods was in use, of a
	// resource that the autoscaler looks at.
	Hot bool
	// Changes is how often the number of pods has changed.
	Changes int
	// Starts is the number of pods that were created.
	Starts int
}

// hot is the share of its capacity above which a pod counts as hot.
const hot = 0.9

// Totals adds up minutes.
type Totals struct {
	Minutes                 int
	UnderProvisionedMinutes int
	UnservableMinutes       int
	HotMinutes              int
	Changes                 int
	Starts                  int
	// DeficitReplicaMinutes adds up the missing replicas of the
	// under-provisioned minutes.
	DeficitReplicaMinutes float64
	// ReplicaMinutes adds up the pods, Ready or not.
	ReplicaMinutes float64
}

// ReplicaHours returns ReplicaMinutes in hours.
func (t Totals) ReplicaHours() float64 { return t.ReplicaMinutes / 60 }

// Add adds other totals.
func (t *Totals) Add(o Totals) {
	t.Minutes += o.Minutes
	t.UnderProvisionedMinutes += o.UnderProvisionedMinutes
	t.UnservableMinutes += o.UnservableMinutes
	t.HotMinutes += o.HotMinutes
	t.Changes += o.Changes
	t.Starts += o.Starts
	t.DeficitReplicaMinutes += o.DeficitReplicaMinutes
	t.ReplicaMinutes += o.ReplicaMinutes
}

// Count adds a minute.
func (t *Totals) Count(m *Minute) {
	t.Minutes++
	t.ReplicaMinutes += m.Replicas
	t.DeficitReplicaMinutes += m.Deficit
	t.Changes += m.Changes
	t.Starts += m.Starts
	if m.UnderProvisioned {
		t.UnderProvisionedMinutes++
	}
	if m.Unservable {
		t.UnservableMinutes++
	}
	if m.Hot {
		t.HotMinutes++
	}
}

// Run replays a workload from a whole minute on, for as many minutes as there are floors.
// Each floor is the least number of replicas from the beginning of its minute on; one that
// is below the workload's own minReplicas has no effect, and they rise no faster than
// [ScaleUpLimit] allows. Each is called after every minute
// if it is not nil. The Minute is its own only during the call.
func Run(c Config, w *Workload, start time.Time, floors []int32, each func(*Minute)) (Totals, error) {
	return RunLive(c, w, start, floors, nil, each)
}

// LiveDelay is the time by which a live floor acts later than the autoscaler does on the same usage.
// The controller reads once a minute, and the autoscaler must then see what it has written.
const LiveDelay = 30 * time.Second

// RunLive is [Run] with a live floor for each minute as well, which holds from [LiveDelay] into its
// minute on. Minutes after the last one have none.
func RunLive(c Config, w *Workload, start time.Time, floors, live []int32, each func(*Minute)) (Totals, error) {
	return RunFunc(c, w, Override{}, start, len(floors), func(minute int) (int32, int32) {
		if minute < len(live) {
			return floors[minute], live[minute]
		}
		return floors[minute], 0
	}, each)
}

// RunFunc is [RunLive] for some minutes whose floors depend on those before. It asks for the floor and
// the live floor at the beginning of each minute.
func RunFunc(c Config, own *Workload, o Override, start time.Time, minutes int, floors func(minute int) (planned, live int32), each func(*Minute)) (Totals, error) {
	w := o.apply(own)
	m, err := New(c, w, start)
	if err != nil {
		return Totals{}, err
	}
	suspended := false
	var held int32
	least := w.MinReplicas
	var pace floor.Pace
	limit := ScaleUpLimit(w.Behavior)
	for i := range minutes {
		planned, live := floors(i)
		if planned <= w.MinReplicas {
			planned = 0
		}
		planned = min(planned, w.MaxReplicas)
		before := least
		least = o.minimum(i, w.MinReplicas)
		early, late := floor.Higher(max(planned, min(before, least)), held, w.MaxReplicas), floor.Higher(max(planned, least), live, w.MaxReplicas)
		if limit != nil { // the way back to the workload's own minReplicas has no limit
			early = pace.Step(limit, max(m.spec.MinReplicas, w.MinReplicas), early, m.replicas, m.Now())
			late = pace.Step(limit, max(early, w.MinReplicas), late, m.replicas, m.Now().Add(LiveDelay))
		}
		m.spec.MinReplicas, held = early, live
		minute := m.next(late)
		if each != nil {
			each(minute)
		}
		if o.Suspended == nil || o.Suspended(minute) == suspended {
			continue
		}
		suspended = !suspended
		if suspended {
			m.configure(own)
		} else {
			m.configure(w)
		}
	}
	return m.Totals(), nil
}
