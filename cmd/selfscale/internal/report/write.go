package report

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// writable returns an error if the results cannot be written. Otherwise, people would learn it after
// the work of minutes.
func writable(o *cli.ReportOptions) error {
	if o.Out != "" {
		if info, err := os.Stat(o.Out); err == nil && info.IsDir() {
			return schemas.Errorf(schemas.CodeInvalidConfig, "--out must be a file, such as report.html, but %s is a folder", o.Out)
		}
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
// each object that should change. It returns the number of both.
func (r *result) writeFiles(folder, protection string, budget *int32) (policies, patches int, err error) {
	out, err := output.Open(folder)
	if err != nil {
		return 0, 0, err
	}
	defer out.Discard()
	var unfinished []string
	type service struct{ namespace, name string }
	services, comments := map[service][]v1alpha1.ComponentSettings{}, map[service]string{}
	for i := range r.rows {
		w := &r.rows[i]
		all, _ := w.patches()
		patches += len(all)
		for name, text := range w.patchFiles(all, folder) {
			if err := out.WriteFile(name, []byte(text)); err != nil {
				return 0, 0, err
			}
		}
		if !w.Advice.SelfScaling {
			continue
		}
		id, settings, missing := w.policy()
		settings.Budget = budget
		if protection != schemas.DefaultPolicy().Protection {
			settings.Protection = &protection
		}
		s := service{id.Namespace, id.Service}
		if slices.ContainsFunc(services[s], func(c v1alpha1.ComponentSettings) bool { return c.Name == id.Component }) {
			id.Component = w.of.ref.Name
			missing = append(missing, "another workload has the same labels, and the older one gets their name. Check both names with kubectl selfscale services")
		}
		services[s] = append(services[s], v1alpha1.ComponentSettings{Name: id.Component, Settings: settings})
		for _, text := range missing {
			comments[s] += fmt.Sprintf("# %s: %s.\n", id.Component, text)
		}
		if missing != nil {
			unfinished = append(unfinished, w.of.Label())
		}
	}
	for s, components := range services {
		data, err := policy(s.namespace, s.name, components)
		if err != nil {
			return 0, 0, schemas.WithCode(schemas.CodeInternal, err)
		}
		if err := out.WriteFile(path.Join("policies", s.namespace, cluster.PolicyName(s.name)+".yaml"), append([]byte(comments[s]), data...)); err != nil {
			return 0, 0, err
		}
	}
	if unfinished != nil {
		r.Notes = append(r.Notes, fmt.Sprintf("Warning: the policy of %s needs a query, or names that the labels of its pods decide. The comments at its top say what to check.", comparison.SomeOf(unfinished)))
	}
	return len(services), patches, out.Commit()
}

// policy returns the name that an installation gives the workload, the settings that it was replayed with,
// and what people must add or check.
func (w *row) policy() (id schemas.ComponentID, settings schemas.Settings, missing []string) {
	of := w.of
	id, known := of.component()
	if !known {
		missing = append(missing, "the labels of its pods decide the names of its group and of the workload. Check them with kubectl selfscale services, or pass its manifest with --hpa")
	}
	if w.Load != nil {
		settings = of.Stated
	}
	if settings.LoadPerPod != nil && of.unit > 0 && of.unit != 1 { // an installation counts several metrics in pods
		settings.LoadPerPod = ptr.To(strconv.FormatFloat(w.Load.PerPod/of.unit, 'f', 3, 64))
	}
	if of.queued() && settings.Load == nil {
		missing = append(missing, "it gets no floor from its queue until you add load: with the Prometheus query for the work that arrives each second, or pass that with --load")
	}
	settings.Mode, settings.PeakUtilization = ptr.To(schemas.Auto), of.Capacity
	if settings.SLO = of.Stated.SLO; settings.SLO == nil && of.Evidence != nil {
		missing = append(missing, "its capacity was measured by the column slo_missed: add slo with the Prometheus query for that column")
	}
	if w.Advice.Apply {
		settings.Tuning = ptr.To(schemas.TuningApply)
	}
	if n := w.Advice.OffPeakMinReplicas; n > 0 {
		settings.OffPeakMinReplicas = &n
	}
	if n := w.Advice.MaxTargetPercent; n > 0 {
		settings.MaxTarget = &n
	}
	return id, settings, missing
}

// policy returns a ScalingPolicy that switches components on. It sets nothing for the whole service, so the others
// keep what they inherit.
func policy(namespace, service string, components []v1alpha1.ComponentSettings) ([]byte, error) {
	slices.SortFunc(components, func(a, b v1alpha1.ComponentSettings) int { return strings.Compare(a.Name, b.Name) })
	spec := v1alpha1.ScalingPolicySpec{Service: service, Components: components}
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
