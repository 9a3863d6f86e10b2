package replicas

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// The total memory of a component grows with its pods, so a floor from its forecast would feed
// itself. What counts is the part that comes with the work. It is forecast from the CPU demand,
// which the number of pods does not move.

// FitMemory splits the memory of a component into what each pod holds and what comes with the
// work. The three series have the same times, and an unknown value is NaN. If the work does not
// explain the memory, pods hold all of it. The result is nil if memory and pods are never known.
func FitMemory(cpu, memory, pods []float64) *schemas.PodMemory {
	var all, settled []podUsage
	for i := range min(len(memory), len(pods)) {
		if !(pods[i] > 0) || math.IsNaN(memory[i]) {
			continue
		}
		all = append(all, podUsage{memory: memory[i] / pods[i]})
		if 0 < i && i < len(cpu) && pods[i] == pods[i-1] && !math.IsNaN(cpu[i]) {
			settled = append(settled, podUsage{cpu[i] / pods[i], memory[i] / pods[i]})
		}
	}
	if len(all) == 0 {
		return nil
	}
	held := &schemas.PodMemory{Own: centre(all).memory}
	third := len(settled) / 3
	if third < 4 {
		return held
	}
	// A line through the medians of the outer thirds resists rollouts and bursts.
	slices.SortFunc(settled, func(a, b podUsage) int { return cmp.Compare(a.cpu, b.cpu) })
	low, high := centre(settled[:third]), centre(settled[len(settled)-third:])
	if !(high.cpu > low.cpu && high.memory > 1.01*low.memory) {
		return held
	}
	perCore := min((high.memory-low.memory)/(high.cpu-low.cpu), high.memory/high.cpu)
	line := &schemas.PodMemory{Own: max(0, high.memory-perCore*high.cpu), PerCore: perCore}
	misses := func(m *schemas.PodMemory) float64 {
		return median(settled, func(u podUsage) float64 { return math.Abs(u.memory - m.Own - m.PerCore*u.cpu) })
	}
	if misses(line) > misses(held)/2 {
		return held
	}
	return line
}

type podUsage struct{ cpu, memory float64 }

func centre(all []podUsage) podUsage {
	return podUsage{median(all, func(u podUsage) float64 { return u.cpu }), median(all, func(u podUsage) float64 { return u.memory })}
}

func median(all []podUsage, of func(podUsage) float64) float64 {
	values := make([]float64, len(all))
	for i, u := range all {
		values[i] = of(u)
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// Blocks reports whether pods hold so much of some bytes that no number of them brings their
// memory below it, by the tolerance of an autoscaler.
func Blocks(m *schemas.PodMemory, bytes float64) bool { return m != nil && m.Own >= .9*bytes }

// MemoryOfWork returns the forecast of the memory that more pods relieve, from that of the CPU
// demand. It is nil if there is none for pods that may use some bytes each.
func MemoryOfWork(m *schemas.PodMemory, cpu *schemas.Forecast, bytes float64) *schemas.Forecast {
	if cpu == nil || m.PerCore == 0 || Blocks(m, bytes) {
		return nil
	}
	f := *cpu
	f.Resource, f.Values, f.Peaks = schemas.Memory, slices.Clone(cpu.Values), slices.Clone(cpu.Peaks)
	for _, values := range [][]float64{f.Values, f.Peaks} {
		for i := range values {
			values[i] = min(values[i]*m.PerCore, schemas.MaxMemory)
		}
	}
	return &f
}

// relieve replaces the total memory of an input by the part that more pods relieve.
func (in *Input) relieve() {
	share := min(in.Policy.MemoryUtilization, in.Policy.Capacity(schemas.Memory).Share)
	in.Forecasts, in.Highest = maps.Clone(in.Forecasts), maps.Clone(in.Highest)
	in.Forecasts[schemas.Memory] = MemoryOfWork(in.Memory, in.Forecasts[schemas.CPU], share*in.Requests[schemas.Memory])
	if cpu, ok := in.Highest[schemas.CPU]; ok {
		in.Highest[schemas.Memory] = cpu * in.Memory.PerCore
	}
}
