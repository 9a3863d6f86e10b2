package report

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
)

// amountOf spells cores or bytes as an API server does.
func amountOf(r schemas.Resource, v float64) string {
	if r == schemas.Memory && math.Mod(v, 1<<20) == 0 {
		return resource.NewQuantity(int64(v), resource.BinarySI).String()
	}
	return resource.NewMilliQuantity(int64(math.Round(1000*v)), resource.DecimalSI).String()
}

// patchFile is a patch with the name of its file, without the extension.
type patchFile struct {
	name, text string
	*manifests.Patch
}

// patches returns those that carry out the recommendation, in the order in which they are applied.
// Whole is false if one is left out for want of its object. What self-scaling sets itself is in no patch.
func (w *row) patches() (out []patchFile, whole bool) {
	of, name := w.of, path.Join(w.Namespace, w.Name)
	settings, resized := w.settings(), w.Size != nil && w.Size.CPUPercent > 0
	// kube-state-metrics shows neither a behavior nor the order of several metrics.
	known := of.autoscaler != nil && of.autoscaler.Keeper() == "" && settings[""] == nil && (!of.autoscaler.Partial || resized && len(of.Targets) == 1 && of.Triggers == nil)
	switch {
	case len(settings) == 0 || !known:
	case resized:
		out = append(out, patchFile{"sizes/" + name + "-1-autoscaler", w.Size.Text, of.autoscaler.PatchAutoscaler(settings)})
	default:
		out = append(out, patchFile{"patches/" + name, w.Advice.Text, of.autoscaler.PatchAutoscaler(settings)})
	}
	whole = len(settings) == 0 || known
	switch {
	case w.Size == nil:
		return out, whole
	case of.object != nil && of.object.Keeper() == "" && (whole || !resized):
		return append(out, patchFile{"sizes/" + name + "-2-pods", w.Size.Text, w.requestsPatch()}), whole
	case resized: // smaller pods and their autoscaler change together
		return nil, false
	}
	return out, false
}

// settings returns the fields of the autoscaler that should change, by their paths. An unknown path is "".
func (w *row) settings() map[string]any {
	of, a, out := w.of, w.Advice, map[string]any{}
	keda := strings.HasPrefix(w.Autoscaler, "ScaledObject/")
	least, most, spec := "/spec/minReplicas", "/spec/maxReplicas", "/spec"
	if keda {
		least, most, spec = "/spec/minReplicaCount", "/spec/maxReplicaCount", "/spec/advanced/horizontalPodAutoscalerConfig"
	}
	if s := w.Size; s != nil && s.CPUPercent > 0 {
		a, out[most] = comparison.Advice{MinReplicas: s.MinReplicas, CPUPercent: s.CPUPercent}, s.MaxReplicas
	}
	if a.MinReplicas > 0 && a.MinReplicas != w.MinReplicas {
		out[least] = a.MinReplicas
	}
	if a.Apply {
		return out
	}
	if a.StabilizationSeconds > 0 {
		out[spec+"/behavior/scaleDown/stabilizationWindowSeconds"] = a.StabilizationSeconds
	}
	switch n := a.CPUPercent; {
	case n == 0 || n == w.Targets[string(schemas.CPU)]:
	case of.scaler == nil:
		out[""] = n
	case of.scaler.Absolute: // a target in cores stays one
		out[of.scaler.CPUField] = amountOf(schemas.CPU, float64(n)/100*of.Requests[schemas.CPU])
	case keda:
		out[of.scaler.CPUField] = strconv.Itoa(n)
	default:
		out[of.scaler.CPUField] = n
	}
	if a.LoadTarget > 0 && of.scaler == nil {
		out[""] = a.LoadTarget
	} else if a.LoadTarget > 0 {
		for _, l := range of.scaler.Loads { // several are one load in pods, so that all rise alike
			target := max(l.Target*a.LoadTarget/w.Load.Target, schemas.MinTarget)
			if out[l.Field] = amountOf(schemas.Custom, target); keda {
				out[l.Field] = replicas.Quantity(schemas.Custom, target)
			}
		}
	}
	return out
}

// requestsPatch returns the patch of the pod template. Limits change only to keep the QoS class Guaranteed,
// and that of memory only rises.
func (w *row) requestsPatch() *manifests.Patch {
	values := map[string]any{}
	for r, v := range w.Size.Requests {
		values["requests/"+string(r)] = amountOf(r, v)
		if w.of.Pod.Guaranteed() {
			values["limits/"+string(r)] = amountOf(r, v)
		}
	}
	return w.of.object.PatchContainer(w.of.object.Container(w.of.main), values)
}

// oldVersion returns the API version of a manifest that has no fields for one of some patches, or "".
func oldVersion(patches []patchFile) (version string) {
	for _, p := range patches {
		version = cmp.Or(version, p.OldVersion)
	}
	return version
}

// patchFiles returns the files for some patches of the workload by their names: the patches, and a script
// that applies all of them or none. Folder is where the files will be.
func (w *row) patchFiles(patches []patchFile, folder string) map[string]string {
	if len(patches) == 0 {
		return nil
	}
	out, script := map[string]string{}, path.Join("apply", w.Namespace, w.Name+".sh")
	within := func(name string) string { return output.Word(path.Join(filepath.ToSlash(folder), name)) }
	var trials, steps, undo string
	forGit := oldVersion(patches) == "" // smaller pods and their autoscaler change together
	for _, p := range patches {
		command := fmt.Sprintf("kubectl patch %s %s", output.Word(p.Of.KubectlKind()), output.Word(p.Of.GetName()))
		if w.Namespace != "" {
			command += " -n " + output.Word(w.Namespace)
		}
		command += " --type json"
		file := p.name + ".yaml"
		out[file] = fmt.Sprintf("# %s: %s\n# To apply all patches of this workload or none: sh %s\n# %s --patch-file %s\n%s", w.of.Label(), p.text, within(script), command, within(file), manifests.YAML(p.Ops))
		if p.ForManifest != nil && forGit {
			out["kustomize/"+p.name+".json"] = manifests.JSON(p.ForManifest)
		}
		step := fmt.Sprintf(`%s --patch-file "$folder"/%s "$@"`, command, output.Word(file))
		trials += step + " --dry-run=server >/dev/null\n"
		steps += fmt.Sprintf("%s || {\n%s  exit 1\n}\n", step, undo)
		undo = fmt.Sprintf("  %s --patch %s \"$@\"\n%s", command, output.Word(strings.ReplaceAll(manifests.JSON(p.Undo), "\n", "")), undo)
	}
	out[script] = fmt.Sprintf("#!/bin/sh\n# Applies the patches of %s, or none if an object has changed since the report.\n# Arguments such as --context go to kubectl.\nset -e\nfolder=$(dirname \"$0\")%s\n%s%s",
		w.of.Label(), strings.Repeat("/..", strings.Count(script, "/")), trials, steps)
	return out
}

// unpatched returns the notes on the recommendations that can have no patch.
func (r *result) unpatched() (notes []string) {
	var names, old []string
	for i := range r.rows {
		w := &r.rows[i]
		patches, whole := w.patches()
		if !whole {
			names = append(names, w.of.Label())
		}
		if version := oldVersion(patches); version != "" {
			old = append(old, w.of.Label()+" ("+version+")")
		}
	}
	if old != nil {
		notes = append(notes, "--write has no patch for the manifests of "+comparison.SomeOf(old)+", because that API version lacks a field. Convert the HPA to autoscaling/v2, and run the report again.")
	}
	if names == nil {
		return notes
	}
	return append(notes, fmt.Sprintf("--write has no patch for a change to %s. A patch needs the object that it changes, and that object must not be managed by a Kubernetes operator. "+
		"Pass the autoscaler and its workload with --hpa, such as the output of `%s`.", comparison.SomeOf(names), manifests.Export))
}
