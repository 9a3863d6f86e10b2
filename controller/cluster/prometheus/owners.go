package prometheus

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/schemas"
)

// key names a pod, a ReplicaSet or an autoscaler.
type key struct{ namespace, name string }

func keyOf(m model.Metric, label model.LabelName) key {
	return key{string(m["namespace"]), string(m[label])}
}

// ownerOf returns the component of a series with the labels of an owner, or the zero value.
func (r *reader) ownerOf(m model.Metric) schemas.ComponentID {
	kind, name := m["owner_kind"], m["owner_name"]
	if m["statefulset"] != "" {
		kind, name = "StatefulSet", m["statefulset"]
	}
	id, _ := r.names.Component(string(m["namespace"]), string(kind), string(name))
	return id
}

// learn asks for the owners of pods if some in the answers have none yet.
func (r *reader) learn(ctx context.Context, answers []model.Matrix, from, to time.Time) error {
	complete := true
	for _, answer := range answers {
		for _, x := range answer {
			_, ok := r.owners[keyOf(x.Metric, "pod")]
			complete = complete && ok
		}
	}
	if complete {
		return nil
	}
	of := func(kind string, s selector, labels string) question {
		return question{fmt.Sprintf(`count by (%s, %s) (last_over_time(kube_%[2]s_owner{owner_is_controller!="false"%s%s}[%s]))`,
			byOwner, kind, labels, s.in, promDuration(to.Sub(from)+s.stateWindow())), to, to, interval}
	}
	questions := make([]question, 2*r.shares)
	for i := range r.shares {
		questions[i], questions[r.shares+i] = of("replicaset", r.shareOf("replicaset", i, r.shares), ""), of("pod", r.share(i, r.shares), ","+ofPods)
	}
	found, err := r.askAll(ctx, questions)
	if err != nil {
		return err
	}
	var none schemas.ComponentID
	sets := map[key]schemas.ComponentID{}
	for _, x := range slices.Concat(found[:r.shares]...) {
		if set := keyOf(x.Metric, "replicaset"); sets[set] == none {
			sets[set] = r.ownerOf(x.Metric)
		}
	}
	clear(r.owners)
	for _, answer := range found[r.shares:] {
		for _, x := range answer {
			pod, id := keyOf(x.Metric, "pod"), r.ownerOf(x.Metric)
			if id == none && strings.EqualFold(string(x.Metric["owner_kind"]), "ReplicaSet") {
				known := false
				if id, known = sets[keyOf(x.Metric, "owner_name")]; !known {
					id = r.byName(key{pod.namespace, string(x.Metric["owner_name"]) + "-xxxxx"})
				}
			}
			if r.owners[pod] == none { // a pod may have been adopted
				r.owners[pod] = id
			}
		}
	}
	return nil
}

// The names that Kubernetes gives to pods. It cuts long ones within the hash.
var (
	ofReplicaSet  = regexp.MustCompile(`^(.+)-[bcdfghjklmnpqrstvwxz4-9][bcdfghjklmnpqrstvwxz24-9]{0,9}-[bcdfghjklmnpqrstvwxz24-9]{5}$|^(.{47,57})-[bcdfghjklmnpqrstvwxz24-9]{5,15}$`)
	ofStatefulSet = regexp.MustCompile(`^(.+)-\d+$`)
)

// byName returns the component that the name of a pod shows, or the zero value. It is for the time
// of which kube-state-metrics knows nothing.
func (r *reader) byName(pod key) schemas.ComponentID {
	if m := ofReplicaSet.FindStringSubmatch(pod.name); m != nil {
		for _, kind := range []string{"Deployment", "Rollout"} {
			if id, ok := r.names.Component(pod.namespace, kind, m[1]+m[2]); ok {
				return id
			}
		}
	}
	var id schemas.ComponentID
	if m := ofStatefulSet.FindStringSubmatch(pod.name); m != nil {
		id, _ = r.names.Component(pod.namespace, "StatefulSet", m[1])
	}
	return id
}
