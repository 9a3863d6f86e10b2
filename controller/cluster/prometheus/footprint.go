package prometheus

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/schemas"
)

// Container is what a container of a workload is given, and the most that it has needed in one pod.
type Container struct {
	// Requests, Limits and GPUs are the newest ones.
	Requests, Limits schemas.Requests
	GPUs             float64
	// MemoryPeak is in bytes, 0 if it is unknown.
	MemoryPeak float64
	// Watched says that restarts are known, and Killed that one was for lack of memory.
	Watched, Killed bool
}

// Containers returns those of each component by their names, for the whole days between two times.
// Init containers are not among them.
func (s *Source) Containers(ctx context.Context, from, to time.Time) (map[schemas.ComponentID]map[string]*Container, error) {
	names, err := s.named(ctx)
	if err != nil {
		return nil, err
	}
	const day = 24 * time.Hour
	r := &reader{Source: s, names: names}
	ask := func(function, metric, labels string, at time.Time) question {
		return question{fmt.Sprintf(`max by (%s, resource) (%s(%s{%s%s%s}[1d]))`, byContainer, function, metric, ofContainers, labels, s.matchers()), at, at, interval}
	}
	out := map[schemas.ComponentID]map[string]*Container{}
	for at := to; at.After(from); at = at.Add(-day) {
		answers, err := s.askAll(ctx, []question{
			ask("last_over_time", "kube_pod_container_resource_requests", "", at),
			ask("last_over_time", "kube_pod_container_resource_limits", "", at),
			ask("max_over_time", "container_memory_working_set_bytes", "", at),
			ask("last_over_time", "kube_pod_container_status_restarts_total", "", at),
			ask("max_over_time", "kube_pod_container_status_last_terminated_reason", `,reason="OOMKilled"`, at),
		})
		if err != nil {
			return nil, err
		}
		newer := maps.Clone(out) // their requests are known
		for i, answer := range answers {
			for _, x := range answer {
				id, name := r.byName(keyOf(x.Metric, "pod")), string(x.Metric["container"])
				if len(x.Values) == 0 || id == (schemas.ComponentID{}) || i < 2 && newer[id] != nil {
					continue
				}
				if i == 0 && out[id] == nil {
					out[id] = map[string]*Container{}
				}
				if i == 0 && out[id][name] == nil {
					out[id][name] = &Container{Requests: schemas.Requests{}, Limits: schemas.Requests{}}
				}
				if c := out[id][name]; c != nil {
					c.take(i, x)
				}
			}
		}
	}
	return out, nil
}

// take adds a series of an answer in [Source.Containers].
func (c *Container) take(answer int, x *model.SampleStream) {
	r, v := schemas.Resource(x.Metric["resource"]), orZero(float64(x.Values[0].Value))
	switch answer {
	case 0:
		if c.Requests[r] = max(c.Requests[r], v); strings.HasSuffix(string(r), "_gpu") { // such as nvidia_com_gpu
			c.GPUs = c.Requests[r]
		}
	case 1:
		c.Limits[r] = max(c.Limits[r], v)
	case 2:
		c.MemoryPeak = max(c.MemoryPeak, v)
	case 3:
		c.Watched = true
	case 4:
		c.Killed = c.Killed || v > 0
	}
}

// startCPU returns the most cores that a pod has used for its start in some minutes: all of them before
// it was Ready, and then those beyond the warm pods. It returns nil if none has started.
func (x *component) startCPU(first, minutes int) *float64 {
	var all []float64
	for i := first; i < first+minutes; i++ {
		var work, warm float64
		for _, p := range x.pods {
			if p.states[i].readyFor > warmMinutes && p.cpu.has(i) {
				work, warm = work+p.cpu[i], warm+1
			}
		}
		for _, p := range x.pods {
			switch s := p.states[i]; {
			case !s.alive || p.ready == nil || !p.cpu.has(i) || s.readyFor > warmMinutes:
			case s.readyFor == 0:
				all = append(all, p.cpu[i])
			default:
				all = append(all, max(0, p.cpu[i]-work/max(1, warm)))
			}
		}
	}
	if all == nil {
		return nil
	}
	most := slices.Max(all)
	return &most
}
