//go:build gitops

package gitops

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
)

// quotaKinds are the entry that a quota limits, and its scope.
var quotaKinds = [][2]string{
	{"requests.cpu"}, {"requests.memory"}, {"limits.cpu"}, {"limits.memory"}, {"pods"}, {"count/pods"},
	{"requests.ephemeral-storage"}, {"persistentvolumeclaims"}, {"requests.storage"},
	{"cpu", "scopes: [NotTerminating]"}, {"memory", "scopes: [NotBestEffort]"}, {"pods", "scopes: [Terminating]"},
	{"requests.cpu", "scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}"},
	{"pods", "scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: NotIn, values: [high]}]}"},
}

// The troubles of a seeded cluster, besides its quota and its autoscalers.
const (
	frozen       = "frozen"       // no autoscaler may be changed
	frozenLater  = "frozen-later" // the same, but only after the check
	podsRefused  = "pods-refused"
	smallNode    = "small-node"
	crowdedNode  = "crowded-node" // by pods of a low priority, of which one has long been waiting
	fewVolumes   = "few-volumes"
	troubleLabel = "trouble"
)

var troubles = []string{"", frozen, "", smallNode, podsRefused, "", crowdedNode, frozenLater, "", fewVolumes, ""}

// seededRules is what all seeded clusters share.
var seededRules = `---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 1000}
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: low}, value: -10}
---
{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: sandbox}, handler: sandbox, overhead: {podFixed: {cpu: 150m, memory: 200Mi}}}
---
` + refusal(frozen, "autoscaling", "horizontalpodautoscalers", "UPDATE") + refusal(podsRefused, "", "pods", "CREATE")

func refusal(trouble, group, resource, operation string) string {
	return fmt.Sprintf(`apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: %[1]s}
spec:
  matchConstraints: {resourceRules: [{apiGroups: [%[2]q], apiVersions: ["*"], resources: [%[3]s], operations: [%[4]s]}]}
  validations: [{expression: "false", message: not this week}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: %[1]s}
spec: {policyName: %[1]s, validationActions: [Deny], matchResources: {namespaceSelector: {matchLabels: {%[5]s: %[1]s}}}}
---
`, trouble, group, resource, operation, troubleLabel)
}

// seededCluster is a namespace with a node of its own, so that it can be full without the others.
type seededCluster struct {
	name, trouble string
	entry, scope  string
	headroom      float64 // the limit of the quota, as a multiple of what is used before the event
	amount        string  // the flag of its event
	workloads     []seededWorkload
	manifests     string
}

type seededWorkload struct {
	name, kind  string
	pods, asked int32
	claims      bool
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func newSeededCluster(seed int) *seededCluster {
	r, kind := rand.New(rand.NewPCG(uint64(seed), 0)), quotaKinds[seed%len(quotaKinds)]
	c := &seededCluster{name: fmt.Sprint("seed-", seed), trouble: troubles[seed%len(troubles)], entry: kind[0], scope: kind[1], headroom: pick(r, 1, 1.5, 2, 2.6, 10)}
	if c.trouble != "" {
		c.headroom = pick(r, 2.0, 10, 10)
	}
	times := pick(r, 0, 2, 2.5)
	c.amount = fmt.Sprint("--times-current=", times)
	if times == 0 {
		c.amount = "--replicas=4"
	}
	c.manifests = fmt.Sprintf(`{apiVersion: v1, kind: Namespace, metadata: {name: %[1]s}}
---
{apiVersion: v1, kind: LimitRange, metadata: {name: usual, namespace: %[1]s}, spec: {limits: [{type: Container, default: {cpu: 400m, memory: 512Mi, ephemeral-storage: 1Gi}}]}}
---
`, c.name)
	needsClaims := c.trouble == fewVolumes || c.entry == "persistentvolumeclaims" || c.entry == "requests.storage"
	for i := range 2 + r.IntN(2) {
		w := seededWorkload{name: fmt.Sprint("w", i), kind: pick(r, "Deployment", "Deployment", "OrderedReady", "Parallel"), pods: pick[int32](r, 1, 2), asked: 4, claims: needsClaims && i < 2}
		if times > 0 {
			w.asked = int32(math.Ceil(times * float64(w.pods)))
		}
		c.workloads = append(c.workloads, w)
		c.manifests += c.workload(r, w) + c.autoscaler(r, w)
	}
	c.manifests += c.hardware()
	return c
}

func (c *seededCluster) workload(r *rand.Rand, w seededWorkload) string {
	const claim = "spec: {accessModes: [ReadWriteOnce], storageClassName: %s, resources: {requests: {storage: 1Gi}}}"
	pod := []string{
		fmt.Sprintf("containers: [{name: a, image: none, resources: {requests: {cpu: %dm, memory: %dMi, ephemeral-storage: 300Mi}}}]", pick(r, 50, 100, 330), pick(r, 64, 200)),
		pick(r, "", "initContainers: [{name: i, image: none}]", "initContainers: [{name: i, image: none, restartPolicy: Always}]"),
		pick(r, "", "", "runtimeClassName: sandbox"),
		pick(r, "", "priorityClassName: high"),
	}
	kind, spec := "Deployment", ""
	if w.kind != kind {
		kind = "StatefulSet"
		spec = "podManagementPolicy: " + w.kind
	}
	if w.claims && w.kind == kind {
		pod = append(pod, fmt.Sprintf("volumes: [{name: data, ephemeral: {volumeClaimTemplate: {"+claim+"}}}]", c.name))
	} else if w.claims {
		spec += fmt.Sprintf("\n  volumeClaimTemplates: [{metadata: {name: data}, "+claim+"}]", c.name)
	}
	return fmt.Sprintf(`apiVersion: apps/v1
kind: %[3]s
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  replicas: %[4]d
  %[5]s
  selector: {matchLabels: {app: %[2]s}}
  template:
    metadata: {labels: {app: %[2]s}}
    spec:
      tolerations: [{operator: Exists}]
      nodeSelector: {pool: %[1]s}
      %[6]s
---
`, c.name, w.name, kind, w.pods, spec, strings.Join(pod, "\n      "))
}

func (c *seededCluster) autoscaler(r *rand.Rand, w seededWorkload) string {
	kind := "StatefulSet"
	if w.kind == "Deployment" {
		kind = w.kind
	}
	const steps = "behavior: {scaleUp: {policies: [{type: %s, value: %d, periodSeconds: %d}]}}"
	behavior := pick(r, "", "", "", "", "", "", "behavior: {scaleUp: {selectPolicy: Disabled}}",
		fmt.Sprintf(steps, "Pods", 1, 15), fmt.Sprintf(steps, "Pods", 1, 600), fmt.Sprintf(steps, "Percent", 100, 60))
	return fmt.Sprintf(`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: %[3]s, name: %[2]s}
  minReplicas: %[4]d
  maxReplicas: %[5]d
  %[6]s
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: %[2]s, namespace: %[1]s}
spec: {service: %[2]s, mode: Auto, leadTime: 5s}
---
`, c.name, w.name, kind, w.pods, pick(r, 3, 20, 20, 20, 20), behavior)
}

// hardware returns the node and the volumes.
func (c *seededCluster) hardware() string {
	var out strings.Builder
	var pods, volumes int32
	for _, w := range c.workloads {
		pods += w.pods
		if w.claims && c.trouble == fewVolumes {
			volumes += w.pods
		} else if w.claims {
			volumes += w.asked
		}
	}
	for i := range volumes {
		fmt.Fprintf(&out, "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %[1]s-%[2]d}, spec: {storageClassName: %[1]s, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /none}}}\n---\n", c.name, i)
	}
	room := int32(110)
	if c.trouble == smallNode || c.trouble == crowdedNode {
		room = pods + 3
	}
	fmt.Fprintf(&out, "{apiVersion: v1, kind: Node, metadata: {name: %[1]s, labels: {pool: %[1]s}}, status: {allocatable: {cpu: '64', memory: 256Gi, ephemeral-storage: 1Ti, pods: '%[2]d'}}}\n---\n", c.name, room)
	return out.String()
}

// crowd returns pods of a low priority, which are one more than the node has room for.
func (c *seededCluster) crowd() (out string) {
	for i := range 4 {
		out += fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: batch-%[2]d, namespace: %[1]s}, spec: {priorityClassName: low, terminationGracePeriodSeconds: 0,
  nodeSelector: {pool: %[1]s}, tolerations: [{operator: Exists}], containers: [{name: a, image: none, resources: {requests: {cpu: 10m, memory: 1Mi, ephemeral-storage: 1Mi}}}]}}
---
`, c.name, i)
	}
	return out
}

// quota returns a quota with a limit for the entry. One without a scope also has an entry that is full, and counts no pods.
func (c *seededCluster) quota(limit string) string {
	rest := "}, " + c.scope
	if c.scope == "" {
		rest = fmt.Sprintf(", count/horizontalpodautoscalers.autoscaling: '%d'}", len(c.workloads))
	}
	return fmt.Sprintf("apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: team, namespace: %s}\nspec: {hard: {%s: '%s'%s}\n---\n", c.name, c.entry, limit, rest)
}
