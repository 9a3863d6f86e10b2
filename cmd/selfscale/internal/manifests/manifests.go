// Package manifests finds the autoscalers of a file of usage in the file that --hpa names.
package manifests

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// File is a file with autoscalers. Nil has none.
type File struct {
	all     *cluster.Autoscalers
	skipped []error
	// MetricKind is that of a policy.
	MetricKind string
}

// Read reads a file. Without a name, it returns nil.
func Read(name string) (*File, error) {
	if name == "" {
		return nil, nil
	}
	in, err := os.Open(name)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "--hpa: %w", err)
	}
	defer in.Close()
	all, skipped, err := cluster.ReadManifests(in)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", name, err)
	case len(all.Targets()) > 0:
		return &File{all: all, skipped: skipped}, nil
	case len(skipped) > 0:
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: %w", name, skipped[0])
	}
	return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: must have HorizontalPodAutoscalers, but has none: write it with \"kubectl get hpa -A -o yaml\"", name)
}

// Autoscaler is that of a component.
type Autoscaler struct {
	*cluster.Description
	// Workload has the namespace of the component if the manifest has none.
	Workload cluster.Ref
}

// Match returns the autoscaler of each component that has one. Notes name all others, and the
// autoscalers of no component.
func (f *File) Match(components []history.Summary) (found map[schemas.ComponentID]*Autoscaler, notes []string) {
	if f == nil {
		return nil, nil
	}
	byName := map[string][]cluster.Ref{}
	for _, t := range f.all.Targets() {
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
			list("Without an HPA, because it fits several components", id.String())
			continue
		}
		a := &Autoscaler{f.all.DescribeAs(targets[0], c.Requests, f.MetricKind), placed(targets[0], id)}
		a.CPULimit, found[id] = c.CPULimit, a
		if a.Container != "" {
			list("The target is for one container, so that usage and requests must be of that alone (--file-label container=NAME)", fmt.Sprintf("%s (%s)", id, cluster.Printable(a.Container)))
		}
		if left := a.Left; left != "" || a.Triggers != nil && !c.Load {
			list("The usage does not show all that the HPA does", fmt.Sprintf("%s (%s)", id, cmp.Or(left, "it also scales on "+a.MetricName())))
		}
		if a.Keeper != "" {
			list("An operator takes changes to the HPA back", fmt.Sprintf("%s (%s)", id, a.Keeper))
		}
	}
	for _, t := range f.all.Targets() {
		if !used[t] {
			list("HPAs without usage", path.Join(t.Namespace, f.name(t)))
		}
	}
	for _, err := range f.skipped {
		notes = append(notes, fmt.Sprintf("Left out of --hpa: %v.", err))
	}
	for _, heading := range slices.Sorted(maps.Keys(lists)) {
		notes = append(notes, heading+": "+strings.Join(lists[heading], ", ")+".")
	}
	return found, notes
}

func (f *File) name(t cluster.Ref) string { return f.all.Describe(t, nil).Name }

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
