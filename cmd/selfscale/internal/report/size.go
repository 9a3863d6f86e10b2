package report

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

const gib = 1 << 30

// size replays other sizes of the pods. It returns the one that there is evidence for, or nil, and
// notes the one that a rule holds back. The CPU request stays if the other advice saves more.
func (w *workload) size(x *comparison.Workload, d *savings.Workload, advised *savings.Saving, from, to time.Time, prices cli.Prices) (*savings.Size, error) {
	weights := prices
	if prices.CoreHour == 0 {
		weights = cli.Prices{CoreHour: 1, GiBHour: 1. / 8, GPUHour: 30} // about those of the large clouds
	}
	w.Pod.Rest = comparison.PodPrice(&w.Subject, weights)/weights.CoreHour - w.Requests[schemas.CPU]
	for _, v := range w.StartCPU {
		w.Pod.StartCPU = max(w.Pod.StartCPU, zero(v))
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
		held, err = savings.Unproven(d, w.Pod, r, from, to)
		if held == nil || advised.Beats(held) || held.Requests[r] >= cmp.Or(cmp.Or(s, &savings.Size{}).Requests[r], w.Pod.Requests[r]) {
			continue
		}
		if obstacles := w.obstacles(r, held.Requests[r]); len(obstacles) > 0 {
			size := w.describeSize(held, to.Sub(from), prices)
			x.Withheld = append(x.Withheld, fmt.Sprintf("a change to %s would %s, but %s", size.Text, size.Saved.Spell(nil), together(obstacles)))
		}
	}
	return s, err
}

// describeSize returns a size with what it saves in a period.
func (w *workload) describeSize(s *savings.Size, period time.Duration, prices cli.Prices) *comparison.Size {
	p := &w.Pod
	out, hours := &comparison.Size{Container: w.main, Requests: s.Requests, BadMinutes: s.Resized.UnderProvisionedMinutes}, period.Hours()
	fewer := s.Today.ReplicaHours() - s.Resized.ReplicaHours()
	saved := func(r schemas.Resource) float64 {
		return w.Reserves(r)*fewer - w.Added(r, cmp.Or(s.Requests[r], p.Requests[r]))*s.Resized.ReplicaHours()
	}
	cores, memory := saved(schemas.CPU), saved(schemas.Memory)/gib
	money := cores*prices.CoreHour + memory*prices.GiBHour + w.GPUs*fewer*prices.GPUHour
	out.Saved = comparison.Saved{Cores: cores / hours, GiB: memory / hours, Money: money, MoneyPerMonth: comparison.PerMonth(money, int(period.Minutes()))}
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
