package report

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// writable returns an error if the results cannot be written. Otherwise, people would learn it after
// the work of minutes.
func writable(o *cli.ReportOptions) error {
	if o.Out != "" {
		if _, err := os.ReadDir(filepath.Dir(o.Out)); err != nil {
			return schemas.Errorf(schemas.CodeInvalidConfig, "report %s cannot be written: %w", o.Out, err)
		}
	}
	if o.Write != "" {
		folder, err := output.Open(o.Write)
		if err != nil {
			return err
		}
		return folder.Discard()
	}
	return nil
}

// writeFiles writes the advice into a folder: a ScalingPolicy for each service, and a patch for
// each autoscaler whose own settings should change. It returns the number of both.
func (r *Report) writeFiles(folder, protection string) (policies, patches int, err error) {
	out, err := output.Open(folder)
	if err != nil {
		return 0, 0, err
	}
	defer out.Discard()
	type service struct{ namespace, name string }
	services := map[service][]v1alpha1.ComponentSettings{}
	for i := range r.Workloads {
		w := &r.Workloads[i]
		if w.Advice.SelfScaling {
			auto, apply := schemas.Auto, schemas.TuningApply
			var settings schemas.Settings
			if w.Load != nil {
				settings = w.of.Stated
			}
			settings.Mode, settings.PeakUtilization = &auto, w.of.capacity
			if w.Advice.Apply {
				settings.Tuning = &apply
			}
			s := service{w.of.ID.Namespace, w.of.ID.Service}
			services[s] = append(services[s], v1alpha1.ComponentSettings{Name: w.of.ID.Component, Settings: settings})
		}
		files := w.patches(folder)
		maps.Copy(files, w.resize(folder))
		for name, patch := range files {
			if err := out.WriteFile(name, []byte(patch)); err != nil {
				return 0, 0, err
			}
			patches++
		}
	}
	for _, s := range slices.SortedFunc(maps.Keys(services), func(a, b service) int {
		return strings.Compare(a.namespace+"/"+a.name, b.namespace+"/"+b.name)
	}) {
		data, err := policy(s.namespace, s.name, protection, services[s])
		if err != nil {
			return 0, 0, schemas.WithCode(schemas.CodeInternal, err)
		}
		if err := out.WriteFile(path.Join("policies", s.namespace, cluster.PolicyName(s.name)+".yaml"), data); err != nil {
			return 0, 0, err
		}
	}
	return len(services), patches, out.Commit()
}

// policy returns a ScalingPolicy that switches components on. The others stay in mode Shadow.
func policy(namespace, service, protection string, components []v1alpha1.ComponentSettings) ([]byte, error) {
	shadow := schemas.Shadow
	slices.SortFunc(components, func(a, b v1alpha1.ComponentSettings) int { return strings.Compare(a.Name, b.Name) })
	spec := v1alpha1.ScalingPolicySpec{Service: service, Settings: schemas.Settings{Mode: &shadow}, Components: components}
	if protection != schemas.DefaultPolicy().Protection {
		spec.Protection = &protection
	}
	data, err := yaml.Marshal(struct {
		metav1.TypeMeta `json:",inline"`
		Metadata        map[string]string          `json:"metadata"`
		Spec            v1alpha1.ScalingPolicySpec `json:"spec"`
	}{
		metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.Kind},
		map[string]string{"name": cluster.PolicyName(service), "namespace": namespace}, spec,
	})
	return data, err
}

// patches returns the changes to the workload's own autoscaler by the name of their file. Each has
// the command that applies it. The target is in a patch of its own, because it is in a list.
// What self-scaling borrows is in no patch.
func (w *Workload) patches(folder string) map[string]string {
	kind, name, _ := strings.Cut(w.Autoscaler, "/")
	out := map[string]string{}
	if kind == "" {
		return out
	}
	object := output.Word(name)
	if w.Namespace != "" {
		object += " -n " + output.Word(w.Namespace)
	}
	add := func(suffix, how, text string) {
		file := path.Join("patches", w.Namespace, w.Name+suffix+".yaml")
		out[file] = fmt.Sprintf("# %s %s/%s: %s\n# kubectl patch %s %s --type %s --patch-file %s\n%s",
			kind, w.Namespace, name, w.Advice.Text, strings.ToLower(kind), object, how, output.Word(path.Join(filepath.ToSlash(folder), file)), text)
	}
	keda := kind != "HorizontalPodAutoscaler"
	var fields strings.Builder
	if n := w.Advice.MinReplicas; n > 0 {
		field := "minReplicas"
		if keda {
			field = "minReplicaCount"
		}
		fmt.Fprintf(&fields, "  %s: %d\n", field, n)
	}
	if n := w.Advice.StabilizationSeconds; n > 0 && !w.Advice.Apply && !schemas.NeedsFloors(n) {
		behavior := "  behavior: {scaleDown: {stabilizationWindowSeconds: %d}}\n"
		if keda {
			behavior = "  advanced: {horizontalPodAutoscalerConfig: {behavior: {scaleDown: {stabilizationWindowSeconds: %d}}}}\n"
		}
		fmt.Fprintf(&fields, behavior, n)
	}
	if fields.Len() > 0 {
		add("", "merge", "spec:\n"+fields.String())
	}
	if n := w.Advice.CPUPercent; n > 0 && !w.Advice.Apply {
		add("-target", "json", w.targetPatch(n))
	}
	return out
}

// targetPatch returns the JSON patch for a target CPU utilization in percent. A target in cores stays one.
func (w *Workload) targetPatch(n int) string {
	value, usual := fmt.Sprint(n), "/spec/metrics/0/resource/target/averageUtilization"
	if w.of.scaler != nil && w.of.scaler.Absolute {
		value, usual = amountOf(schemas.CPU, float64(n)/100*w.of.Requests[schemas.CPU]), "/spec/metrics/0/resource/target/averageValue"
	}
	if strings.HasPrefix(w.Autoscaler, "ScaledObject/") {
		value, usual = fmt.Sprintf("%q", value), "/spec/triggers/0/metadata/value"
	}
	note := ""
	if w.of.CPUField == "" {
		note = "# CPU must be the first metric of the autoscaler: change the 0 if it is another one.\n"
	}
	return fmt.Sprintf("%s- {op: replace, path: %s, value: %s}\n", note, cmp.Or(w.of.CPUField, usual), value)
}
