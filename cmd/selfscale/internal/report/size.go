package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

const gib = 1 << 30

// footprint is what is known of the size of a workload's pods. Without requests, they get no advice.
type footprint struct {
	pod  savings.Pod
	main string // the container that may change, or "" for the only one
	gpus float64
}

// Size is advice on the size of pods. It stands apart from the other advice: its replay has no floors.
type Size struct {
	Text      string `json:"text"`
	Container string `json:"container,omitempty"`
	// Requests has those that change, in cores and bytes. The other settings go with a CPU request.
	Requests    schemas.Requests `json:"requests"`
	CPUPercent  int              `json:"cpuPercent,omitempty"`
	MinReplicas int32            `json:"minReplicas,omitempty"`
	MaxReplicas int32            `json:"maxReplicas,omitempty"`
	BadMinutes  int              `json:"badMinutes"`
	Saved       Saved            `json:"saved"`
}

// Saved is what all pods request less on average, and the money of the judged days. A cost is negative.
type Saved struct {
	Cores float64 `json:"cores"`
	GiB   float64 `json:"gib"`
	Money float64 `json:"money,omitempty"`
}

// wholePods returns the footprint of pods whose containers and memory limit are unknown. Those whose
// CPU limit is their request may be of the class Guaranteed, and get no advice.
func wholePods(s history.Summary) (f footprint) {
	if s.CPULimit == 0 || s.CPULimit != s.Requests[schemas.CPU] {
		f.pod = savings.Pod{Requests: s.Requests, MemoryPeak: s.MemoryPeak, NeverKilled: s.Watched && !s.Killed, Killed: s.Killed}
	}
	return f
}

// measure gives the workloads their footprints. Only a price for GPUs cannot do without them.
func (in *input) measure(ctx context.Context, source *prometheus.Source, anew bool) {
	all, err := keptOf(in).containers(ctx, source, in, anew)
	if in.unmeasured = err; err != nil {
		in.Notes = append(in.Notes, fmt.Sprintf("There is no advice on the size of pods: %v.", err))
	}
	for _, w := range in.Workloads {
		for _, name := range slices.Sorted(maps.Keys(all[w.ID])) {
			c := all[w.ID][name]
			w.gpus += c.GPUs
			injected := name == "istio-proxy" || name == "linkerd-proxy"
			if name == w.Container || w.Container == "" && !injected && (w.main == "" || c.Requests[schemas.CPU] > w.pod.Requests[schemas.CPU]) {
				w.main, w.pod = name, savings.Pod{Requests: c.Requests, Limits: c.Limits, MemoryPeak: c.MemoryPeak, NeverKilled: c.Watched && !c.Killed, Killed: c.Killed}
			}
		}
	}
}

// size returns the advice on the size of the pods, or nil.
func (w *workload) size(d *savings.Workload, from, to time.Time, prices cli.Prices) (*Size, error) {
	if w.scaler != nil && w.scaler.Vertical {
		return nil, nil
	}
	weights := prices
	if prices.CoreHour == 0 {
		weights = cli.Prices{CoreHour: 1, GiBHour: 1. / 8, GPUHour: 30} // about those of the large clouds
	}
	p := &w.pod
	p.KeepsCPU, p.Rest = w.scaler != nil && w.scaler.Absolute, podPrice(w, weights)/weights.CoreHour-w.Requests[schemas.CPU]
	for _, v := range w.StartCPU {
		p.StartCPU = max(p.StartCPU, zero(v))
	}
	s, err := savings.SizeOf(d, p, from, to)
	if s == nil {
		return nil, err
	}
	out, hours := &Size{Container: w.main, Requests: s.Requests, BadMinutes: s.Resized.UnderProvisionedMinutes}, to.Sub(from).Hours()
	fewer := s.Today.ReplicaHours() - s.Resized.ReplicaHours()
	saved := func(r schemas.Resource) float64 {
		return w.Requests[r]*fewer + (p.Requests[r]-cmp.Or(s.Requests[r], p.Requests[r]))*s.Resized.ReplicaHours()
	}
	cores, memory := saved(schemas.CPU), saved(schemas.Memory)/gib
	out.Saved = Saved{cores / hours, memory / hours, cores*prices.CoreHour + memory*prices.GiBHour + w.gpus*fewer*prices.GPUHour}
	var parts []string
	if v := s.Requests[schemas.CPU]; v > 0 {
		out.CPUPercent, out.MinReplicas, out.MaxReplicas = int(math.Round(100*s.Target)), s.MinReplicas, s.MaxReplicas
		text := fmt.Sprintf("request %s CPU instead of %s, with %d-%d at %d %%", amountOf(schemas.CPU, v), amountOf(schemas.CPU, p.Requests[schemas.CPU]), s.MinReplicas, s.MaxReplicas, out.CPUPercent)
		if p.StartCPU == 0 {
			text += " (the CPU of a start is not known)"
		}
		parts = append(parts, text)
	}
	if v := s.Requests[schemas.Memory]; v > 0 {
		parts = append(parts, fmt.Sprintf("request %s of memory instead of %s", amountOf(schemas.Memory, v), amountOf(schemas.Memory, p.Requests[schemas.Memory])))
	}
	out.Text = strings.Join(parts, "; ")
	return out, nil
}

// sizes adds up what other sizes save, and returns a note for each of the first ones.
func (r *Report) sizes() (notes []string) {
	for i := range r.Workloads {
		w := &r.Workloads[i]
		if w.Size == nil {
			continue
		}
		sum := cmp.Or(r.Sizes, &Saved{})
		r.Sizes = &Saved{sum.Cores + w.Size.Saved.Cores, sum.GiB + w.Size.Saved.GiB, sum.Money + w.Size.Saved.Money}
		if len(notes) < maxRows {
			notes = append(notes, fmt.Sprintf("  %s: %s. Bad minutes: %d, today %d.", w.of.label(), w.Size.Text, w.Size.BadMinutes, w.Today.BadMinutes))
		}
	}
	if notes == nil {
		return nil
	}
	change := func(saved float64, unit string) string {
		if saved < 0 {
			return fmt.Sprintf("cost %.2f more %s", -saved, unit)
		}
		return fmt.Sprintf("save %.2f %s", saved, unit)
	}
	parts := []string{change(r.Sizes.Cores, "cores")}
	if r.Sizes.GiB != 0 {
		parts = append(parts, change(r.Sizes.GiB, "GiB"))
	}
	if r.Priced {
		parts = append(parts, change(r.Sizes.Money, "at your prices on these days"))
	}
	text := "Apart from that, pods of another size would " + strings.Join(parts, ", and ")
	return append([]string{text + ":"}, notes...)
}
