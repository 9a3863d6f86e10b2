package report

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

const gib = 1 << 30

// Size is advice on the size of pods. Its own replay has no floors.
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
	// MoneyPerMonth is that of 30 such days.
	MoneyPerMonth float64 `json:"moneyPerMonth,omitempty"`
}

// size replays other sizes of the pods. It returns the one that there is evidence for, or nil, and
// notes the one that a rule holds back. The CPU request stays if the other advice saves more.
func (x *Workload) size(d *savings.Workload, advised *savings.Saving, from, to time.Time, prices cli.Prices) (*savings.Size, error) {
	w, weights := x.of, prices
	if prices.CoreHour == 0 {
		weights = cli.Prices{CoreHour: 1, GiBHour: 1. / 8, GPUHour: 30} // about those of the large clouds
	}
	w.pod.Rest = podPrice(w, weights)/weights.CoreHour - w.Requests[schemas.CPU]
	for _, v := range w.StartCPU {
		w.pod.StartCPU = max(w.pod.StartCPU, zero(v))
	}
	proven := w.proven()
	s, err := savings.SizeOf(d, &proven, from, to)
	if advised.Beats(s) {
		proven.KeepsCPU = true
		s, err = savings.SizeOf(d, &proven, from, to)
	}
	if s != nil {
		x.Size = w.describeSize(s, to.Sub(from), prices)
	}
	for _, r := range schemas.PodResources() {
		if err != nil || len(w.obstacles(r, 0)) == 0 {
			continue
		}
		var held *savings.Size
		held, err = savings.Unproven(d, w.pod, r, from, to)
		if held == nil || advised.Beats(held) || held.Requests[r] >= cmp.Or(cmp.Or(s, &savings.Size{}).Requests[r], w.pod.Requests[r]) {
			continue
		}
		if obstacles := w.obstacles(r, held.Requests[r]); len(obstacles) > 0 {
			size := w.describeSize(held, to.Sub(from), prices)
			x.Withheld = append(x.Withheld, fmt.Sprintf("a change to %s would %s, but %s", size.Text, size.Saved.spell(nil), together(obstacles)))
		}
	}
	return s, err
}

// describeSize returns a size with what it saves in a period.
func (w *workload) describeSize(s *savings.Size, period time.Duration, prices cli.Prices) *Size {
	p := &w.pod
	out, hours := &Size{Container: w.main, Requests: s.Requests, BadMinutes: s.Resized.UnderProvisionedMinutes}, period.Hours()
	fewer := s.Today.ReplicaHours() - s.Resized.ReplicaHours()
	saved := func(r schemas.Resource) float64 {
		return w.reserves(r)*fewer - w.added(r, cmp.Or(s.Requests[r], p.Requests[r]))*s.Resized.ReplicaHours()
	}
	cores, memory := saved(schemas.CPU), saved(schemas.Memory)/gib
	money := cores*prices.CoreHour + memory*prices.GiBHour + w.gpus*fewer*prices.GPUHour
	out.Saved = Saved{cores / hours, memory / hours, money, perMonth(money, int(period.Minutes()))}
	var parts []string
	if v := s.Requests[schemas.CPU]; v > 0 {
		out.CPUPercent, out.MinReplicas, out.MaxReplicas = int(math.Round(100*s.Target)), s.MinReplicas, s.MaxReplicas
		text := fmt.Sprintf("request %s CPU instead of %s, with %d to %d replicas and a target of %d %%", amountOf(schemas.CPU, v), amountOf(schemas.CPU, p.Requests[schemas.CPU]), s.MinReplicas, s.MaxReplicas, out.CPUPercent)
		if p.StartCPU == 0 {
			text += " (the CPU that a pod needs to start is unknown)"
		}
		parts = append(parts, text)
	}
	if v := s.Requests[schemas.Memory]; v > 0 {
		parts = append(parts, fmt.Sprintf("request %s of memory instead of %s", amountOf(schemas.Memory, v), amountOf(schemas.Memory, p.Requests[schemas.Memory])))
	}
	out.Text = strings.Join(parts, "; ")
	if w.main != "" {
		out.Text += " (container " + cluster.Printable(w.main) + ")"
	}
	return out
}

// sizes adds up what other sizes save, and returns a note for each of the first ones.
func (r *Report) sizes() (notes []string) {
	lessMemory := false
	for i := range r.Workloads {
		w := &r.Workloads[i]
		if w.Size == nil {
			continue
		}
		lessMemory = lessMemory || w.Size.Requests[schemas.Memory] > 0 && w.Size.Saved.GiB > 0
		sum := cmp.Or(r.Sizes, &Saved{})
		r.Sizes = &Saved{sum.Cores + w.Size.Saved.Cores, sum.GiB + w.Size.Saved.GiB, sum.Money + w.Size.Saved.Money, sum.MoneyPerMonth + w.Size.Saved.MoneyPerMonth}
		if len(notes) < maxRows {
			notes = append(notes, fmt.Sprintf("  %s: %s.", w.of.label(), w.Size.Text))
		}
	}
	if notes == nil {
		return nil
	}
	if lessMemory && time.Since(r.To) > 2*day {
		notes = append(notes, fmt.Sprintf("Warning: the usage ends on %s. Before you lower memory, check that pods have not needed more since.", r.lastDay().Format("2 January 2006")))
	}
	return append([]string{"Without any other change, resized pods would " + r.Sizes.spell(r) + ":"}, notes...)
}

// spell says what is saved, such as "save 2.00 cores, and cost 0.50 more GiB". It names the money if there is
// a report with prices.
func (s *Saved) spell(r *Report) string {
	var parts []string
	add := func(saved float64, unit string) {
		if saved < 0 {
			parts = append(parts, fmt.Sprintf("cost %.2f more %s", -saved, unit))
		} else if saved > 0 {
			parts = append(parts, fmt.Sprintf("save %.2f %s", saved, unit))
		}
	}
	add(s.Cores, "cores")
	add(s.GiB, "GiB of memory")
	if r != nil && r.Priced {
		add(s.MoneyPerMonth, r.money())
	}
	return cmp.Or(strings.Join(parts, ", and "), "reserve as much as today")
}
