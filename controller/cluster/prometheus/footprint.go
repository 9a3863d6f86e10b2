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
	// Resized is a time by which the last pod with other requests had gone, to a day. It is zero if
	// there was none.
	Resized time.Time
	// MemoryPeak is in bytes, 0 if it is unknown. EarlierPeak is the same without the last three days.
	MemoryPeak, EarlierPeak float64
	// Watched says that memory and restarts are known up to the end, and the cause of each restart.
	// Killed says that one was for lack of memory, and Restarted that one has no known cause.
	Watched, Killed, Restarted bool
}

// The answers about containers.
const (
	ofRequests = iota
	ofLimits
	ofPeaks
	ofReasons
	ofRestarts
)

// Containers returns those of each component by their names, for the whole days before a time that
// reach back to another one. Init containers are not among them.
func (s *Source) Containers(ctx context.Context, from, to time.Time) (map[schemas.ComponentID]map[string]*Container, error) {
	names, err := s.named(ctx)
	if err != nil {
		return nil, err
	}
	const day = 24 * time.Hour
	r := &reader{Source: s, names: names}
	out := map[schemas.ComponentID]map[string]*Container{}
	// The last minutes come first, because they have the pods that run now.
	for at, window := to, schemas.DefaultStep; at.After(from); window = day {
		ask := func(function, metric string) question {
			return question{fmt.Sprintf(`max by (%s, resource, reason) (%s(%s{%s%s}[%s]))`, byContainer, function, metric, ofContainers, s.matchers(), promDuration(window)), at, at, interval}
		}
		answers, err := s.askAll(ctx, []question{
			ofRequests: ask("last_over_time", "kube_pod_container_resource_requests"),
			ofLimits:   ask("last_over_time", "kube_pod_container_resource_limits"),
			ofPeaks:    ask("max_over_time", "container_memory_working_set_bytes"),
			ofReasons:  ask("max_over_time", "kube_pod_container_status_last_terminated_reason"),
			ofRestarts: ask("max_over_time", "kube_pod_container_status_restarts_total"),
		})
		if err != nil {
			return nil, err
		}
		r.addContainers(out, answers, at, window < day, to.Sub(at) >= 3*day)
		if window == day {
			at = at.Add(-day)
		}
	}
	return out, nil
}

// addContainers adds the answers about a period that ends at a time. Later periods have been added.
// Latest says that there is none, and early that they cover three days.
func (r *reader) addContainers(all map[schemas.ComponentID]map[string]*Container, answers []model.Matrix, end time.Time, latest, early bool) {
	known := maps.Clone(all) // the components whose containers and requests a later period has
	explained := map[[3]model.LabelValue]bool{}
	for answer, series := range answers {
		for _, x := range series {
			id, name := r.byName(keyOf(x.Metric, "pod")), string(x.Metric["container"])
			if len(x.Values) == 0 || id == (schemas.ComponentID{}) {
				continue
			}
			if answer == ofRequests && all[id] == nil {
				all[id] = map[string]*Container{}
			}
			if (answer == ofRequests || answer == ofRestarts) && known[id] == nil && all[id] != nil && all[id][name] == nil {
				all[id][name] = &Container{Requests: schemas.Requests{}, Limits: schemas.Requests{}}
			}
			c := all[id][name]
			if c == nil {
				for _, other := range all[id] {
					if answer == ofRequests && other.Resized.IsZero() { // the pods had a container that has gone
						other.Resized = end
					}
				}
				continue
			}
			resource, v := schemas.Resource(x.Metric["resource"]), orZero(float64(x.Values[0].Value))
			instance := [3]model.LabelValue{x.Metric["namespace"], x.Metric["pod"], x.Metric["container"]}
			switch reason := string(x.Metric["reason"]); answer {
			case ofRequests:
				c.request(resource, v, end, known[id] == nil)
			case ofLimits:
				if known[id] == nil {
					c.Limits[resource] = max(c.Limits[resource], v)
				}
			case ofPeaks:
				c.MemoryPeak = max(c.MemoryPeak, v)
				if early {
					c.EarlierPeak = max(c.EarlierPeak, v)
				}
			case ofReasons:
				c.Killed = c.Killed || v > 0 && reason == "OOMKilled"
				explained[instance] = explained[instance] || v > 0 && reason != "" && !strings.HasSuffix(reason, "Unknown")
			case ofRestarts:
				c.Restarted = c.Restarted || v > 0 && !explained[instance]
				c.Watched = (c.Watched || latest && c.MemoryPeak > 0) && !c.Restarted
			}
		}
	}
}

// request adds what a pod has requested in a period with an end. Newest says that no later period has a pod.
func (c *Container) request(r schemas.Resource, v float64, end time.Time, newest bool) {
	before, ok := c.Requests[r]
	if ok && before != v && c.Resized.IsZero() {
		c.Resized = end
	}
	if newest {
		c.Requests[r] = max(before, v)
	}
	if strings.HasSuffix(string(r), "_gpu") { // such as nvidia_com_gpu
		c.GPUs = c.Requests[r]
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
