package prometheus

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// Findings say how usage was read, and what it lacks. Each sentence has a verb %q for the first
// thing that it applies to, which is its value.
type Findings map[string]string

// Sentences returns the findings for people.
func (f Findings) Sentences() []string {
	var out []string
	for _, text := range slices.Sorted(maps.Keys(f)) {
		if f[text] != "" {
			text = fmt.Sprintf(text, f[text])
		}
		out = append(out, text)
	}
	return out
}

// What usage may lack.
const (
	noReading   = "Minutes are unknown in which Ready pods have no reading, such as %q: Prometheus must scrape /metrics/cadvisor of every kubelet."
	estimated   = "Some Ready pods have no reading, such as %q, and count with the mean of the others: Prometheus must scrape /metrics/cadvisor of every kubelet."
	noOwner     = "For some time, the pods of workloads such as %q are known only by their names. Prometheus must have the metric kube_pod_owner: " + fromState + "."
	noReadiness = "For some time, it is not known which pods of workloads such as %q are Ready, so that their starts count as work and their daily savings are unknown. Prometheus must have the metric kube_pod_status_ready: " + fromState + "."
	noRequest   = "Pods or containers such as %q have no CPU request in kube_pod_container_resource_requests or kube_pod_init_container_resource_requests, so that no floor can be computed from their CPU."
	noFloor     = "The daily savings of workloads such as %q are unknown. Prometheus must have the metric kube_horizontalpodautoscaler_spec_min_replicas: " + fromState + "."
	noMetric    = "The metric that the autoscaler of %q scales on is unknown. Prometheus must have kube_horizontalpodautoscaler_info, _spec_target_metric, _status_target_metric, _status_current_replicas and _status_condition."
)

// note adds a finding, and logs it once.
func (s *Source) note(text, example string) {
	s.mu.Lock()
	_, known := s.findings[text]
	if !known {
		s.findings[text] = example
	}
	s.mu.Unlock()
	if !known && example != "" {
		s.opts.Log.Warn(fmt.Sprintf(text, example), "url", s.url)
	}
}

// Findings returns those about all usage that was read.
func (s *Source) Findings() Findings {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.findings)
}

// examine notes what the readings of a component lack.
func (c *chunk) examine(x *component, readings []reading) {
	name := x.Ref.Namespace + "/" + x.Ref.Name
	var used, unready, unread int
	for _, r := range readings {
		if r.cpu > 0 {
			if used++; r.ready < 0 {
				unready++
			}
		}
		if r.unread == nil {
			continue
		}
		if unread++; unread > int(warmMinutes) && math.IsNaN(r.cpu) {
			c.note(noReading, x.Ref.Namespace+"/"+r.unread.name)
		} else if unread > int(warmMinutes) {
			c.note(estimated, x.Ref.Namespace+"/"+r.unread.name)
		}
	}
	if used == 0 {
		return
	}
	owned, present := slices.ContainsFunc(x.pods, func(p *pod) bool { return p.owned }), c.opts.Clock.Since(c.to) <= recent
	for text, lacks := range map[string]bool{
		noOwner:     !owned,
		noReadiness: owned && 2*unready > used,
		noFloor:     present && x.HPA != "" && x.floor == nil,
		noMetric:    present && c.names.Metrics[x.id] != nil && x.custom == nil,
	} {
		if lacks {
			c.note(text, name)
		}
	}
	if c.probed {
		c.note(windowNote(c.usual), "")
	}
}

// windowNote names the window of rates.
func windowNote(d time.Duration) string {
	if d > 10*time.Second {
		d = d.Round(15 * time.Second)
	}
	text := fmt.Sprintf("CPU is the rate between two scrapes of the kubelets, a window of about %s, read once a minute.", promDuration(d))
	if d > 75*time.Second {
		text += " At this scrape interval, shorter peaks are not in it, and all figures are less exact: scrape every 30s."
	}
	return text
}
