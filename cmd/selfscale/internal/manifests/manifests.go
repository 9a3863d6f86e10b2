// Package manifests reads the file that --hpa names, finds the autoscalers and workloads of a file of
// usage in it, and makes patches from them.
package manifests

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// Export is the command that writes a file with all that a report needs.
const Export = "kubectl get hpa,deployments,statefulsets,pdb,limitranges -A -o yaml"

// File is a file with autoscalers. Nil has none.
type File struct {
	All     *cluster.Autoscalers
	Skipped []error
	Rules   Rules

	// metricKind is that of a policy. loadTarget says which of several metrics the column load is, unless
	// the usage says so.
	metricKind string
	loadTarget float64
	workloads  map[cluster.Ref]*Object     // without their API version
	templates  map[cluster.Ref]cluster.Ref // see [TemplateOwner]
	written    map[*unstructured.Unstructured]map[string]any
}

// Read reads a file. Without a name, it returns nil. Namespace is that of objects without one, or "".
func Read(name, namespace string) (*File, error) {
	if name == "" {
		return nil, nil
	}
	in, err := os.Open(name)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "--hpa: %w", err)
	}
	defer in.Close()
	f := &File{All: cluster.NewAutoscalers(), workloads: map[cluster.Ref]*Object{}, templates: map[cluster.Ref]cluster.Ref{}, written: map[*unstructured.Unstructured]map[string]any{}}
	f.Skipped, err = cluster.ReadObjects(in, func(o *unstructured.Unstructured) error {
		if o.Object != nil && o.GetNamespace() == "" {
			o.SetNamespace(namespace)
		}
		if _, scales := at(o.Object, "/spec/scaleTargetRef"); scales {
			f.written[o] = o.DeepCopy().Object
		}
		ref := cluster.Ref{Namespace: o.GetNamespace(), Kind: o.GetKind(), Name: o.GetName()}
		workload, err := NewWorkload(o)
		if workload != nil {
			f.workloads[ref] = workload
		} else if owner, ok := TemplateOwner(o); ok {
			f.templates[ref] = owner
		}
		return cmp.Or(err, f.Rules.Add(o), f.All.Admit(o))
	})
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", name, err)
	case len(f.All.Targets()) > 0:
		return f, nil
	case len(f.Skipped) > 0:
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: %w", name, f.Skipped[0])
	}
	return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: must have HorizontalPodAutoscalers, but has none: write it with %q", name, Export)
}

// ReadUsage reads the file of usage that goes with the autoscalers, or with flags that describe them.
func (f *File) ReadUsage(ctx context.Context, name string, options history.Options, flags schemas.Triggers, stated schemas.Settings) (*history.File, error) {
	if f != nil {
		f.metricKind, f.loadTarget = *cmp.Or(stated.MetricKind, new(string)), flags.Target
	}
	options.Load = f != nil || flags != schemas.Triggers{} || stated.LoadPerPod != nil
	file, err := history.Read(ctx, name, options)
	if err == nil && flags != (schemas.Triggers{}) && !slices.ContainsFunc(file.Summaries(), func(s history.Summary) bool { return s.Load }) {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: --load-target and --queue-target need a column called load, but there is none: rename the column with the requests or the work that arrives", file.Name)
	}
	return file, err
}

// Workload returns the manifest that has the pod template of a workload, or nil.
func (f *File) Workload(ref cluster.Ref) *Object {
	if f == nil {
		return nil
	}
	owner := cmp.Or(lookUp(f.templates, ref), ref)
	owner.Namespace = ref.Namespace
	return lookUp(f.workloads, owner)
}

// lookUp returns the entry of a workload in any API version, in its namespace or without one.
func lookUp[T comparable](all map[cluster.Ref]T, ref cluster.Ref) T {
	return cmp.Or(all[cluster.Ref{Namespace: ref.Namespace, Kind: ref.Kind, Name: ref.Name}], all[cluster.Ref{Kind: ref.Kind, Name: ref.Name}])
}

// Autoscaler returns the object of an autoscaler, which need not be from the file, or nil if there is none.
func (f *File) Autoscaler(d *cluster.Description) *Object {
	if d.Object == nil {
		return nil
	}
	out := &Object{Unstructured: d.Object.DeepCopy()}
	if f != nil {
		out.written = f.written[d.Object]
	}
	if _, set := at(out.Object, "/spec/minReplicas"); !set && d.Kind != "ScaledObject" {
		_ = unstructured.SetNestedField(out.Object, int64(1), "spec", "minReplicas") // an autoscaler has a spec
	}
	return out
}

// Autoscaler is that of a component.
type Autoscaler struct {
	*cluster.Description
	// Workload has the namespace of the component if the manifest has none.
	Workload cluster.Ref
	// Unit is the target of the one among several metrics that the column load is, and otherwise 1.
	Unit float64
}

// choose decides which of several loads a file has, by the target that comes with it.
func (a *Autoscaler) choose(target float64) {
	same := slices.DeleteFunc(slices.Clone(a.Loads), func(l cluster.LoadTarget) bool { return l.Target != target })
	switch {
	case len(same) == 1:
		a.Loads, a.Triggers.Target, a.Unit = same, target, target
	case target != 1: // which is the largest of them in pods, as an installation stores it
		var all []string
		for _, l := range a.Loads {
			all = append(all, fmt.Sprintf("%s at %g", cluster.Printable(l.Name), l.Target))
		}
		a.Conflict = cmp.Or(a.Conflict, fmt.Sprintf("it scales on %s: say which metric the column load is, by its target in a column load_target or in --load-target", strings.Join(all, " and ")))
	}
}

// Match returns the autoscaler of each component that has one. Notes name all others, and the
// autoscalers of no component.
func (f *File) Match(components []history.Summary) (found map[schemas.ComponentID]*Autoscaler, notes []string) {
	if f == nil {
		return nil, nil
	}
	byName := map[string][]cluster.Ref{}
	for _, t := range f.All.Targets() {
		name := strings.ToLower(t.Name)
		byName[name] = append(byName[name], t)
		if len(name) > cut {
			byName[name[:cut]] = append(byName[name[:cut]], t)
		}
	}
	found = map[schemas.ComponentID]*Autoscaler{}
	lists, used := map[string][]string{}, map[cluster.Ref]bool{}
	list := func(heading, item string) { lists[heading] = append(lists[heading], item) }
	claims := map[cluster.Ref]int{}
	for _, c := range components {
		if targets := candidates(byName, c.Component); len(targets) == 1 {
			claims[placed(targets[0], c.Component)]++
		}
	}
	for _, c := range components {
		id, targets := c.Component, candidates(byName, c.Component)
		for _, t := range targets {
			used[t] = true
		}
		switch {
		case len(targets) == 0:
			list("Without an HPA, so that the flags set bounds and target", id.String())
			continue
		case len(targets) > 1:
			list("Without an HPA, because several HPAs fit; a column namespace in the usage says which", fmt.Sprintf("%s (%s, %s)", id, label(targets[0]), label(targets[1])))
			continue
		case claims[placed(targets[0], id)] > 1:
			list("Without an HPA, because it fits several workloads", id.String())
			continue
		}
		a := &Autoscaler{f.All.DescribeAs(targets[0], c.Requests, f.metricKind), placed(targets[0], id), 1}
		a.CPULimit, found[id] = c.CPULimit, a
		if len(a.Loads) > 1 && c.Load {
			a.choose(cmp.Or(c.Requests[schemas.Custom], f.loadTarget))
		}
		if a.Unit != 1 {
			list("Only the metric of the column load is simulated, and not the others of the HPA", fmt.Sprintf("%s (%s)", id, cluster.Printable(a.Loads[0].Name)))
		}
		if a.Object == nil {
			list("Warning: there are no commands or patches for an HPA that KEDA has made, because it does not show scaling to zero. Add its ScaledObject to --hpa", id.String())
		}
		if a.Container != "" && a.Container != c.Container {
			list("The target is for one container, so that usage and requests must be of that alone (--file-label container=NAME)", fmt.Sprintf("%s (%s)", id, cluster.Printable(a.Container)))
		}
		if left := a.Left; left != "" || a.Triggers != nil && !c.Load {
			list("The usage does not show all that the HPA does", fmt.Sprintf("%s (%s)", id, cmp.Or(left, "it also scales on "+a.MetricName())))
		}
		if a.Keeper != "" {
			list("An operator takes changes to the HPA back", fmt.Sprintf("%s (%s)", id, a.Keeper))
		}
	}
	for _, t := range f.All.Targets() {
		if !used[t] {
			list("HPAs without usage", path.Join(t.Namespace, f.name(t)))
		}
	}
	for _, err := range f.Skipped {
		notes = append(notes, fmt.Sprintf("Warning: left out of --hpa: %v.", err))
	}
	for _, heading := range slices.Sorted(maps.Keys(lists)) {
		notes = append(notes, heading+": "+strings.Join(lists[heading], ", ")+".")
	}
	return found, notes
}

func (f *File) name(t cluster.Ref) string { return f.All.Describe(t, nil).Name }

// cut is the number of characters of a workload's name that those of its pods have at most.
const cut = 58

func label(t cluster.Ref) string { return path.Join(t.Namespace, t.Name) }

// placed returns a workload with the namespace of a component, if it has none.
func placed(t cluster.Ref, id schemas.ComponentID) cluster.Ref {
	if t.Namespace == "" {
		t.Namespace = id.Namespace
	}
	return t
}

// candidates returns the workloads that fit a component best: they have its name, perhaps after
// that of the service, and its namespace or none.
func candidates(byName map[string][]cluster.Ref, id schemas.ComponentID) []cluster.Ref {
	for _, name := range []string{id.Service + "-" + id.Component, id.Component} {
		for _, fits := range []func(namespace string) bool{
			func(ns string) bool {
				return ns != "" && (ns == id.Namespace || id.Namespace == "" && ns == id.Service)
			},
			func(ns string) bool { return ns == "" || id.Namespace == "" },
		} {
			if out := slices.DeleteFunc(slices.Clone(byName[strings.ToLower(name)]), func(t cluster.Ref) bool { return !fits(t.Namespace) }); len(out) > 0 {
				return out
			}
		}
	}
	return nil
}
