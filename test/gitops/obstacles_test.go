//go:build gitops

package gitops

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/self-scaling/self-scaling/schemas"
)

var (
	seeds     = flag.Int("seeds", 0, "number of seeded clusters with an event")
	firstSeed = flag.Int("first-seed", 0, "the seed of the first of them")
)

// items lists a resource in all namespaces.
func items[T any](path string) []T {
	var list struct{ Items []T }
	must(0, json.Unmarshal([]byte(must(run("", "kubectl", "get", "--raw="+path))), &list))
	return list.Items
}

// seededRun has clusters that share one control plane and one installation.
type seededRun struct {
	*eventFleet
	clusters []*seededCluster
	checks   map[string]schemas.EventStatus // by namespace
}

func TestEveryLackOfPodsIsNamedInSeededClusters(t *testing.T) {
	if *seeds == 0 {
		t.Skip("make test-obstacles")
	}
	s := &seededRun{eventFleet: newEventFleet(t, "seeded"), checks: map[string]schemas.EventStatus{}}
	for i := range *seeds {
		s.clusters = append(s.clusters, newSeededCluster(*firstSeed+i))
	}
	s.watched = "" // all, because each named one costs its own lists
	go programs()  // while the pods start
	simulateCluster(t)
	s.startPods()
	s.limitQuotas()
	s.refuse(frozen, frozen)
	s.refuse(podsRefused, podsRefused)
	s.serve()

	start := time.Now().Add(100*time.Second + time.Duration(*seeds)*1500*time.Millisecond).Truncate(time.Second)
	for _, c := range s.clusters {
		s.checks[c.name] = s.event("event", "create", "sale", "--namespace="+c.name, "--all", c.amount, "--start="+start.Format(time.RFC3339), "--for=1h", "--ramp-up=20s", "--node-startup=0s").Status
	}
	s.refuse(frozenLater, frozen)
	left := time.Until(start).Round(time.Second)
	if left < time.Minute {
		t.Fatalf("this machine is too slow: the last check was only %s before the start", left)
	}
	t.Logf("the last check was %s before the start", left)
	time.Sleep(time.Until(start))
	lacking := s.lacking()
	s.judgeChecks(lacking)
	s.judgeStatus(lacking, start.Add(time.Minute))
	s.tryRemedies()
}

func (s *seededRun) applyEach(manifests func(*seededCluster) string) {
	all := "---\n"
	for _, c := range s.clusters {
		all += manifests(c)
	}
	check(s.t, do(all, "kubectl", "apply", "--server-side", "--validate=false", "--filename=-"))
}

func (s *seededRun) startPods() {
	check(s.t, do(seededRules, "kubectl", "create", "--filename=-"))
	all, pods := "---\n", 0
	for _, c := range s.clusters {
		all += c.manifests
		for _, w := range c.workloads {
			pods += int(w.pods)
		}
	}
	check(s.t, do(all, "kubectl", "create", "--validate=false", "--filename=-"))
	check(s.t, eventually(func() error {
		time.Sleep(2 * time.Second)
		return is(len(items[corev1.Pod]("/api/v1/pods?fieldSelector=status.phase=Running")), pods)
	}))
	for _, c := range s.with(crowdedNode) {
		check(s.t, do("---\n"+c.crowd(), "kubectl", "create", "--validate=false", "--filename=-"))
		longAgo := fmt.Sprintf(`--patch=[{"op":"replace","path":"/status/conditions/0/lastTransitionTime","value":%q}]`, time.Now().Add(-time.Hour).Format(time.RFC3339))
		check(s.t, eventually(func() error {
			return do("", "kubectl", "patch", "pod/batch-3", "--namespace="+c.name, "--subresource=status", "--type=json", longAgo)
		}))
	}
}

func (s *seededRun) with(trouble string) []*seededCluster {
	return slices.DeleteFunc(slices.Clone(s.clusters), func(c *seededCluster) bool { return c.trouble != trouble })
}

// refuse turns an admission policy on for the clusters that have a trouble.
func (s *seededRun) refuse(trouble, policy string) {
	for _, c := range s.with(trouble) {
		check(s.t, do("", "kubectl", "label", "namespace", c.name, troubleLabel+"="+policy))
	}
}

// quotas waits until Kubernetes has counted each quota, and returns them by namespace.
func (s *seededRun) quotas() map[string]corev1.ResourceQuotaStatus {
	out := map[string]corev1.ResourceQuotaStatus{}
	check(s.t, eventually(func() (err error) {
		for _, q := range items[corev1.ResourceQuota]("/api/v1/resourcequotas") {
			out[q.Namespace] = q.Status
			err = errors.Join(err, is(len(q.Status.Used), len(q.Spec.Hard)), is(maps.EqualFunc(q.Status.Hard, q.Spec.Hard, resource.Quantity.Equal), true))
		}
		return err
	}))
	return out
}

// limitQuotas derives each limit from what Kubernetes itself counts as used.
func (s *seededRun) limitQuotas() {
	s.applyEach(func(c *seededCluster) string { return c.quota("1P") })
	quotas := s.quotas()
	s.applyEach(func(c *seededCluster) string {
		used := quotas[c.name].Used[corev1.ResourceName(c.entry)]
		if strings.HasSuffix(c.entry, "cpu") {
			return c.quota(fmt.Sprintf("%.0fm", float64(used.MilliValue())*c.headroom))
		}
		return c.quota(fmt.Sprintf("%.0f", math.Ceil(float64(used.Value())*c.headroom)))
	})
	s.quotas()
}

// lacking returns the workloads that have fewer Ready pods than their event asks for, with what the scheduler says
// of their other pods.
func (s *seededRun) lacking() map[string]string {
	ready, waiting, out := map[string]int32{}, map[string]string{}, map[string]string{}
	for _, p := range items[corev1.Pod]("/api/v1/pods") {
		key := p.Namespace + "/" + p.Labels["app"]
		if !readyAt(&p).IsZero() {
			ready[key]++
		} else if len(p.Status.Conditions) > 0 {
			waiting[key] += p.Status.Conditions[0].Message
		}
	}
	s.each(func(_ *seededCluster, w seededWorkload, key string) {
		if ready[key] < w.asked {
			out[key] = fmt.Sprintf("%d of %d pods are Ready. %s", ready[key], w.asked, waiting[key])
		}
	})
	return out
}

func (s *seededRun) each(visit func(c *seededCluster, w seededWorkload, key string)) {
	for _, c := range s.clusters {
		for _, w := range c.workloads {
			visit(c, w, c.name+"/"+w.name)
		}
	}
}

func obstaclesOf(statuses map[string]schemas.EventStatus) map[string][]schemas.EventObstacle {
	out := map[string][]schemas.EventObstacle{}
	for _, status := range statuses {
		for _, w := range status.Workloads {
			out[w.Namespace+"/"+w.Component] = w.Obstacles
		}
	}
	return out
}

func (s *seededRun) statuses() map[string]schemas.EventStatus {
	type stored struct {
		Metadata struct{ Namespace string }
		Status   schemas.EventStatus
	}
	out := map[string]schemas.EventStatus{}
	for _, e := range items[stored]("/apis/self-scaling.github.io/v1alpha1/scalingevents") {
		out[e.Metadata.Namespace] = e.Status
	}
	return out
}

// leftOut returns the word with which a check must admit that it has not looked at the cause of a lack, or "".
func leftOut(c *seededCluster, lack string) string {
	switch {
	case strings.Contains(lack, "Too many pods"):
		return "nodes"
	case c.trouble == fewVolumes && strings.Contains(lack, "PersistentVolumeClaims"):
		return "volumes"
	case c.trouble == podsRefused:
		return "admission"
	}
	return ""
}

func (s *seededRun) judgeChecks(lacking map[string]string) {
	named, count := obstaclesOf(s.checks), map[string]int{}
	s.each(func(c *seededCluster, _ seededWorkload, key string) {
		lack, word := lacking[key], leftOut(c, lacking[key])
		switch {
		case lack == "" && len(named[key]) == 0:
			count["complete"]++
		case lack == "":
			count["false alarm"]++
			s.t.Logf("%s has its pods, although the check said %v", key, named[key])
		case len(named[key]) > 0:
			count["named: "+named[key][0].Reason]++
		case c.trouble == frozenLater:
			count["frozen after the check"]++
		case word != "" && strings.Contains(fmt.Sprint(s.checks[c.name].Unchecked), word):
			count["left out: "+word]++
		default:
			count["NOT NAMED"]++
			s.t.Errorf("the check has not named %s (%s, %s): %s It left out %q, and the status now has %v", key, c.trouble, c.entry, lack, s.checks[c.name].Unchecked, obstaclesOf(s.statuses())[key])
		}
	})
	s.t.Logf("FIGURE %d of %d workloads lack pods at the start; the checks: %v", len(lacking), len(named), count)
}

// judgeStatus waits until the status names each workload that lacks pods.
func (s *seededRun) judgeStatus(lacking map[string]string, deadline time.Time) {
	for ; ; time.Sleep(5 * time.Second) {
		named, unnamed, needless := obstaclesOf(s.statuses()), maps.Clone(lacking), 0
		for key, obstacles := range named {
			if len(obstacles) > 0 && lacking[key] == "" {
				needless++
				s.t.Logf("%s has its pods, although the status says %v", key, obstacles)
			}
		}
		maps.DeleteFunc(unnamed, func(key, _ string) bool { return len(named[key]) > 0 })
		s.t.Logf("FIGURE %s after the start, the status leaves out %d of %d workloads that lack pods, and has %d false alarms", time.Since(deadline.Add(-time.Minute)).Round(time.Second), len(unnamed), len(lacking), needless)
		if len(unnamed) == 0 {
			return
		}
		if time.Now().After(deadline) {
			s.t.Errorf("the status has not named %v", unnamed)
			return
		}
		lacking = s.lacking()
	}
}

// autoscalerSpecs returns what no remedy may change.
func autoscalerSpecs() map[string]string {
	out := map[string]string{}
	for _, a := range items[autoscalingv2.HorizontalPodAutoscaler]("/apis/autoscaling/v2/horizontalpodautoscalers") {
		a.Spec.MaxReplicas = 0
		out[a.Namespace+"/"+a.Name] = string(must(json.Marshal(a.Spec)))
	}
	return out
}

// tryRemedies runs the commands of the checks, in the clusters that have no other trouble. The controller is
// stopped meanwhile, so that each change is theirs.
func (s *seededRun) tryRemedies() {
	s.kill()
	s.clusters = s.with("")
	named, quotas, specs, commands := obstaclesOf(s.checks), s.quotas(), autoscalerSpecs(), map[string]bool{}
	s.each(func(_ *seededCluster, _ seededWorkload, key string) {
		for _, o := range named[key] {
			if o.Command != "" && !commands[o.Command] {
				commands[o.Command] = true
				check(s.t, do("", "sh", "-c", o.Command))
			}
		}
	})
	check(s.t, is(maps.Equal(autoscalerSpecs(), specs), true))
	raised := s.quotas()
	for _, c := range s.clusters {
		for entry, limit := range raised[c.name].Hard {
			if change := limit.Cmp(quotas[c.name].Hard[entry]); change < 0 || change > 0 && string(entry) != c.entry {
				s.t.Errorf("a remedy has changed %s of %s to %s", entry, c.name, &limit)
			}
		}
	}
	s.serve()
	cured := 0
	check(s.t, eventually(func() (err error) {
		time.Sleep(5 * time.Second)
		lacking, now := s.lacking(), obstaclesOf(s.statuses())
		cured = 0
		s.each(func(_ *seededCluster, _ seededWorkload, key string) {
			incurable := func(o schemas.EventObstacle) bool { return o.Reason == "ScaleUpPolicy" }
			if len(named[key]) == 0 || slices.ContainsFunc(slices.Concat(named[key], now[key]), incurable) {
				return
			}
			cured++
			if lacking[key] != "" {
				err = errors.Join(err, fmt.Errorf("after the remedies for %v, %s has the obstacles %v: %s", named[key], key, now[key], lacking[key]))
			}
		})
		return err
	}))
	s.t.Logf("FIGURE %d commands gave %d blocked workloads all their pods, and changed nothing else", len(commands), cured)
}
