package report

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
)

// amountOf spells cores or bytes as a manifest does.
func amountOf(r schemas.Resource, v float64) string {
	if r == schemas.CPU {
		return resource.NewMilliQuantity(int64(math.Round(1000*v)), resource.DecimalSI).String()
	}
	return resource.NewQuantity(int64(v), resource.BinarySI).String()
}

// resize returns the patches for the size of the pods, by the name of their file.
func (w *Workload) resize(folder string) map[string]string {
	out, s, of := map[string]string{}, w.Size, w.of
	if s == nil {
		return out
	}
	name := cmp.Or(of.ref.Name, of.ID.Component)
	add := func(suffix, object, how, text string) {
		file := path.Join("sizes", w.Namespace, w.Name+suffix+".yaml")
		if object = output.Word(object); cmp.Or(w.Namespace, of.ID.Namespace) != "" {
			object += " -n " + output.Word(cmp.Or(w.Namespace, of.ID.Namespace))
		}
		out[file] = fmt.Sprintf("# %s\n# Apply it instead of the other patches of this workload, and ask again after two weeks.\n# kubectl patch %s --type %s --patch-file %s\n%s",
			s.Text, object, how, output.Word(path.Join(filepath.ToSlash(folder), file)), text)
	}
	if s.CPUPercent > 0 {
		text := fmt.Sprintf("- {op: add, path: /spec/minReplicas, value: %d}\n- {op: add, path: /spec/maxReplicas, value: %d}\n", s.MinReplicas, s.MaxReplicas)
		if strings.HasPrefix(w.Autoscaler, "ScaledObject/") {
			text = strings.ReplaceAll(text, "Replicas", "ReplicaCount")
		} else { // the autoscaler may be an assumed one
			text = fmt.Sprintf("- {op: test, path: /spec/maxReplicas, value: %d}\n", w.MaxReplicas) + text
		}
		if s.CPUPercent != w.Targets[string(schemas.CPU)] {
			text += w.targetPatch(s.CPUPercent)
		}
		add("-1-autoscaler", cmp.Or(w.Autoscaler, "HorizontalPodAutoscaler/"+name), "json", text)
	}
	how, text := w.requestsPatch()
	add("-2-pods", cmp.Or(of.ref.Kind, "Deployment")+"/"+name, how, text)
	return out
}

// requestsPatch returns the type and the text of the patch of the pod template. Only the kinds of
// Kubernetes itself find a container by its name. For others it is the first one, if that has today's request.
func (w *Workload) requestsPatch() (how, text string) {
	lists := []string{"requests"}
	if w.of.pod.Guaranteed() {
		lists = append(lists, "limits")
	}
	var named, first strings.Builder
	for _, list := range lists {
		fmt.Fprintf(&named, "          %s:\n", list)
		for _, r := range schemas.PodResources() {
			if v, ok := w.Size.Requests[r]; ok {
				fmt.Fprintf(&named, "            %s: %q\n", r, amountOf(r, v))
				fmt.Fprintf(&first, "- {op: test, path: %s, value: %q}\n- {op: replace, path: %[1]s, value: %[3]q}\n",
					path.Join("/spec/template/spec/containers/0/resources", list, string(r)), amountOf(r, w.of.pod.Requests[r]), amountOf(r, v))
			}
		}
	}
	if kind := w.of.ref.Kind; w.of.main == "" || kind != "Deployment" && kind != "StatefulSet" {
		return "json", first.String()
	}
	return "strategic", fmt.Sprintf("spec:\n  template:\n    spec:\n      containers:\n      - name: %q\n        resources:\n%s", w.of.main, &named)
}
