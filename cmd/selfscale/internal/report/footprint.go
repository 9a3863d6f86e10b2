package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/schemas"
)

// footprint is what limits the advice on the size of a workload's pods. Without requests, they get none.
type footprint struct {
	main      string // the container that may change, or "" if its name is unknown
	sharesGPU bool
	// doubt says why no request may change, and settling why none may fall yet. Both say what would help.
	doubt, settling string
	// bounded has for each resource all that limits how far its request may fall.
	bounded map[schemas.Resource][]manifests.Bound
}

// containers has what was measured of those of a pod, by their names. The name "" stands for the whole pod.
type containers = map[string]*prometheus.Container

// gpuShare matches the resources for parts of a GPU, such as nvidia_com_mig_1g_5gb.
var gpuShare = regexp.MustCompile(`_mig_|gpu.`)

// measure gives the workloads their footprints up to now. Only a price for GPUs cannot do without them.
func (in *input) measure(ctx context.Context, source *prometheus.Source, now time.Time) {
	all, err := source.Containers(ctx, now.Add(in.From.Sub(in.To)), now)
	if err == nil && source.Lacking() != "" {
		all, err = nil, errors.New("the answers of the server may lack a peak")
	}
	if in.unmeasured = err; err != nil {
		in.Notes = append(in.Notes, fmt.Sprintf("There is no recommendation on the size of pods: %v.", err))
	}
	for _, w := range in.Workloads {
		for _, name := range slices.Sorted(maps.Keys(all[w.ID])) {
			c := all[w.ID][name]
			w.GPUs += c.GPUs
			for _, r := range slices.Sorted(maps.Keys(c.Requests)) {
				if gpuShare.MatchString(string(r)) {
					w.sharesGPU = true
					in.Notes = append(in.Notes, fmt.Sprintf("%s requests %s, which is a part of a GPU. It has a price only if --gpu-request says which part, such as 0.5.", w.Label(), cluster.Printable(string(r))))
				}
			}
			if w.object == nil && w.autoscaler != nil && w.autoscaler.Partial && len(all[w.ID]) == 1 {
				w.object = onlyContainer(w.ref, name, c)
			}
		}
		w.fit(all[w.ID], now)
	}
}

// onlyContainer returns the workload of pods with one container, as kube-state-metrics describes it. That
// container is not injected, and is the first one of the template. It returns nil if that is not
// enough for a patch.
func onlyContainer(ref cluster.Ref, name string, c *prometheus.Container) *manifests.Object {
	resources := map[string]any{}
	for list, amounts := range map[string]schemas.Requests{"requests": c.Requests, "limits": c.Limits} {
		for r, v := range amounts {
			if !slices.Contains(schemas.PodResources(), r) {
				return nil // kube-state-metrics does not spell its name as the template does
			}
			_ = unstructured.SetNestedField(resources, amountOf(r, v), list, string(r)) // it has only maps
		}
	}
	o := &unstructured.Unstructured{Object: map[string]any{"kind": ref.Kind, "metadata": map[string]any{"name": ref.Name}}}
	_ = unstructured.SetNestedSlice(o.Object, []any{map[string]any{"name": name, "resources": resources}}, "spec", "template", "spec", "containers") // as above
	out, err := manifests.NewWorkload(o)
	if err != nil || ref.Kind != "Deployment" && ref.Kind != "StatefulSet" {
		return nil
	}
	out.Partial = true
	return out
}

// fit chooses the container whose requests may change: the one that the autoscaler names, or else the one
// of the pod template that requests the most CPU. Now is the end of the measurements.
func (w *workload) fit(measured containers, now time.Time) {
	var c *prometheus.Container
	for _, name := range slices.Sorted(maps.Keys(measured)) {
		x, injected := measured[name], name != "" && w.object != nil && w.object.Container(name) < 0
		if !injected && (c == nil || name == w.Container || w.main != w.Container && x.Requests[schemas.CPU] > c.Requests[schemas.CPU]) {
			w.main, c = name, x
		}
	}
	if c == nil {
		return
	}
	w.main = cmp.Or(w.main, w.Container)
	w.Pod = savings.Pod{Requests: c.Requests, Limits: c.Limits, MemoryPeak: c.MemoryPeak, NeverKilled: c.Watched && !c.Killed, Killed: c.Killed}
	w.Pod.KeepsCPU = w.scaler != nil && w.scaler.Absolute || w.Container != "" && w.main != w.Container
	if until := c.Resized.Add(comparison.Week); until.After(now) {
		w.settling = fmt.Sprintf("its requests have changed within the last week. Run the report again after %s", until.UTC().Format("2 January"))
	}
	switch cpu := c.Requests[schemas.CPU]; {
	case w.scaler != nil && w.scaler.Vertical:
		w.doubt = "a VerticalPodAutoscaler sets its requests. Leave them to it, or set its updateMode to Off"
	case w.object != nil:
		w.doubt = w.compare()
	case len(measured) > 1 && w.Container == "":
		w.doubt = "its pods have several containers, and only its manifest shows which are injected. Pass the manifest with --hpa"
	case cpu > 0 && c.Limits[schemas.CPU] == cpu && c.Limits[schemas.Memory] == 0:
		w.doubt = "its pods may be of the QoS class Guaranteed. Pass its manifest with --hpa"
	}
	w.bound(c.EarlierPeak > 0 && c.MemoryPeak > growth*c.EarlierPeak)
}

// growth is the factor by which the memory peak of the last days must exceed the earlier ones to count as growing.
const growth = 1.1

// bound sets the requests that the manifests allow, and what a pod reserves besides them.
func (w *workload) bound(growing bool) {
	p := &w.Pod
	p.Least, p.Most = schemas.Requests{}, schemas.Requests{}
	w.bounded = map[schemas.Resource][]manifests.Bound{}
	w.Kept = schemas.Requests{}
	if w.object != nil && w.object.Container(w.main) >= 0 {
		w.Beside = cluster.Reserved(&w.object.Template.Spec)
		for _, r := range schemas.PodResources() {
			w.Beside[r] = max(0, w.Beside[r]-w.Requests[r])
			w.Kept[r] = w.object.KeptByInit(w.object.Container(w.main), r)
			limit := p.Limits[r]
			if p.Guaranteed() {
				limit = math.SmallestNonzeroFloat64 // it has one, which follows the request
			}
			least, most := cmp.Or(w.rules, &manifests.Rules{}).Bounds(w.object, w.object.Container(w.main), r, limit)
			w.bounded[r] = least
			p.Most[r] = most.Value
		}
	}
	if growing {
		w.keepMemory("its memory peak has grown by over a tenth in the last three days. Run the report again when the peak has settled")
	}
	if p.Guaranteed() {
		w.keepMemory("its pods are Guaranteed, and a lower memory limit could kill them. Change request and limit by hand")
	}
	for r, bounds := range w.bounded {
		for _, b := range bounds {
			p.Least[r] = max(p.Least[r], b.Value)
		}
	}
}

// keepMemory adds a reason why the memory request may not fall.
func (w *workload) keepMemory(why string) {
	w.bounded[schemas.Memory] = append(w.bounded[schemas.Memory], manifests.Bound{Value: w.Pod.Requests[schemas.Memory], Why: why})
}

// compare completes the pod from the template. It returns a doubt if the two are not the same.
func (w *workload) compare() (doubt string) {
	spec := &w.object.Template.Spec
	if w.main == "" && len(spec.Containers) == 1 {
		w.main = spec.Containers[0].Name
	}
	i := w.object.Container(w.main)
	if i < 0 {
		return "the usage is that of whole pods, which have several containers. Select the rows of one with --file-label container=NAME"
	}
	if spec.Resources != nil {
		return "its pods have resources of their own, which are not resized. Change them by hand"
	}
	requests, limits := w.object.Resources(i)
	for _, r := range schemas.PodResources() {
		if had := w.Pod.Requests[r]; had > 0 && math.Abs(requests[r]-had) > had/100 {
			return fmt.Sprintf("the measured pods request %s of %s, and container %s of the template %s. Report on the usage of that template",
				amountOf(r, had), r, cluster.Printable(w.main), amountOf(r, requests[r]))
		}
		limits[r] = cmp.Or(limits[r], w.Pod.Limits[r]) // a LimitRange may add one
	}
	w.Pod.Requests, w.Pod.Limits = requests, limits
	// The usage of one container does not show what an autoscaler of whole pods would do.
	if w.Container == "" && w.Requests[schemas.CPU] < .99*cluster.PodRequests(spec)[schemas.CPU] {
		w.Pod.KeepsCPU = true
	}
	return ""
}

// proven returns the pod with the changes that there is evidence for.
func (w *workload) proven() savings.Pod {
	p := w.Pod
	if w.doubt+w.settling != "" {
		p.KeepsCPU, p.NeverKilled = true, false
	}
	if w.doubt != "" {
		p.MemoryPeak = 0
	}
	return p
}

// obstacles returns all rules that keep a request from falling to a value. Each is a clause, and a sentence that
// says what would lift it.
func (w *workload) obstacles(r schemas.Resource, request float64) []string {
	p := &w.Pod
	all := []string{w.doubt, w.settling}
	if r == schemas.CPU && p.Guaranteed() && p.StartCPU == 0 {
		all = append(all, "the lower CPU limit of these Guaranteed pods might slow their start. Report from Prometheus on days on which a pod has started")
	}
	if r == schemas.Memory {
		all = append(all, w.memoryObstacles()...)
	}
	for _, b := range w.bounded[r] {
		if b.Value > request {
			all = append(all, b.Why)
		}
	}
	return slices.Compact(slices.DeleteFunc(all, func(text string) bool { return text == "" }))
}

// memoryObstacles returns those of [workload.obstacles] that hold for any lower memory request.
func (w *workload) memoryObstacles() (all []string) {
	if w.wantsMemory() {
		all = append(all, "another request would move the memory target of its autoscaler. Change the request and that target by hand")
	}
	switch {
	case w.Pod.Killed:
		all = append(all, "a container was OOM-killed. Run the report again when its days have no kill")
	case !w.Pod.NeverKilled:
		all = append(all, "OOM kills cannot be ruled out up to now. Provide the restarts of containers with their reasons in Prometheus, or the column oom_kills in a file")
	}
	return all
}

// together joins obstacles: one sentence with all of their clauses, and then their remedies.
func together(obstacles []string) string {
	var clauses, remedies []string
	for _, text := range obstacles {
		clause, remedy, _ := strings.Cut(text, ". ")
		clauses = append(clauses, clause)
		remedies = append(remedies, remedy)
	}
	return strings.Join(clauses, ", and ") + ". " + strings.Join(remedies, ". ")
}
