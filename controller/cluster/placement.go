package cluster

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// placement says which nodes a pod may use. Rules are compared as texts, since self-scaling may not
// read the nodes.
type placement struct {
	// needs are the rules that exclude nodes, and tolerates those that open them.
	needs, tolerates []string
	// tied means that the nodes depend on the very pod, such as on the zone of its volume.
	tied bool
}

func placementOf(p *corev1.Pod) placement {
	spec, owner := &p.Spec, metav1.GetControllerOfNoCopy(p)
	out := placement{tied: owner != nil && owner.Kind == "DaemonSet" ||
		slices.ContainsFunc(spec.Volumes, func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil }) ||
		slices.ContainsFunc(spec.TopologySpreadConstraints, func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable == corev1.DoNotSchedule })}
	for key, value := range spec.NodeSelector {
		out.needs = append(out.needs, key+"="+value)
	}
	if a := spec.Affinity; a != nil {
		if n := a.NodeAffinity; n != nil && n.RequiredDuringSchedulingIgnoredDuringExecution != nil {
			out.needs = append(out.needs, n.RequiredDuringSchedulingIgnoredDuringExecution.String())
		}
		out.tied = out.tied || a.PodAffinity != nil && len(a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0 ||
			a.PodAntiAffinity != nil && len(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
	}
	for i := range spec.Containers {
		c := &spec.Containers[i]
		out.tied = out.tied || slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.HostPort != 0 })
	}
	for _, t := range spec.Tolerations {
		if t.TolerationSeconds == nil { // the others are for nodes that fail
			out.tolerates = append(out.tolerates, t.Key+"="+t.Value+":"+string(t.Effect))
		}
	}
	return out
}

// covers reports whether a pod may use every node that another one may use.
func (p *placement) covers(other *placement) bool {
	within := func(some, all []string) bool {
		return !slices.ContainsFunc(some, func(s string) bool { return !slices.Contains(all, s) })
	}
	return !p.tied && within(p.needs, other.needs) && within(other.tolerates, p.tolerates)
}
