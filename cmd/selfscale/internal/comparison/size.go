package comparison

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/schemas"
)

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
			notes = append(notes, fmt.Sprintf("  %s: %s.", w.of.Label(), w.Size.Text))
		}
	}
	if notes == nil {
		return nil
	}
	if lessMemory && time.Since(r.To) > 2*day {
		notes = append(notes, fmt.Sprintf("Warning: the usage ends on %s. Before you lower memory, check that pods have not needed more since.", r.lastDay().Format("2 January 2006")))
	}
	return append([]string{"Without any other change, resized pods would " + r.Sizes.Spell(r) + ":"}, notes...)
}

// Spell says what is saved, such as "save 2.00 cores, and cost 0.50 more GiB". It names the money if there is
// a report with prices.
func (s *Saved) Spell(r *Report) string {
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

// Prices are those of what a pod requests for an hour. 0 means that a price is not known.
type Prices struct {
	CoreHour, GiBHour, GPUHour float64
	// Currency is their unit, or "".
	Currency string
}

// Known reports whether there is a price.
func (p Prices) Known() bool { return p.CoreHour+p.GiBHour+p.GPUHour > 0 }

// Footprint is what the pods of a workload reserve.
type Footprint struct {
	Pod  savings.Pod
	GPUs float64
	// Kept is the request of the container up to which init containers decide what a pod reserves.
	Kept schemas.Requests
	// Beside is what the scheduler reserves for a pod beyond the requests of the workload, as for an init container.
	Beside schemas.Requests
}

// Sizer replays other sizes of a workload's pods, and adds its advice to the row. It returns the size that it recommends, or nil.
type Sizer func(row *Workload, d *savings.Workload, advised *savings.Saving, from, to time.Time, prices Prices) (*savings.Size, error)

// Added returns how much more a pod reserves with another request of its container. A request falls below
// that of an init container only in a withheld saving, which assumes that the latter falls too.
func (f *Footprint) Added(r schemas.Resource, request float64) float64 {
	own := f.Pod.Requests[r]
	if request < own {
		return request - own
	}
	return max(0, request-max(own, f.Kept[r]))
}

// Reserves returns what the scheduler reserves of a resource for a pod.
func (w *Subject) Reserves(r schemas.Resource) float64 { return w.Requests[r] + w.Beside[r] }
