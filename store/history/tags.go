package history

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file keeps clusters apart. A tag is a column or a label that names no workload, and may
// name a cluster.

type tag struct {
	name  string
	value []byte
}

// The names of tags that tell clusters apart, and of those that differ within one. They match
// the words of [spelled].
var (
	ofClusters = regexp.MustCompile(`cluster( ?(name|id|uid|arn))?$|\b(region|env|environment|site|dc|datacenter|context|account|project|tenant)( name| id)?$`)
	ofOne      = regexp.MustCompile(`^(id|name|job|cpu|endpoint|metrics path|index level 0|)$|` +
		`\b(node|nodename|nodepool|nodegroup|instance|host|hostname|ip|uid|image|zone|az|replica|replicaset|hash|revision|version|status|phase|ready|age|restarts|pod|container|io|com|sh)\b`)
)

func namesCluster(name string) bool { return ofClusters.MatchString(strings.Join(spelled(name), " ")) }

// isTag reports whether a column or label is looked at. Pods says that rows are added up.
func (f *file) isTag(name string, pods bool) bool {
	return !f.any && (f.labels[name] != "" || namesCluster(name) || pods && !ofOne.MatchString(strings.Join(spelled(name), " ")))
}

// absent is the value of a label that selects the rows without it.
const absent = "-"

// selected reports whether a row has the labels of the options.
func (f *file) selected(r *row) bool {
	for name, value := range f.labels {
		if own := r.of(slices.Index(columnNames[:], name)); own != nil && string(*own) == value {
			continue
		}
		has := absent
		if i := slices.IndexFunc(r.tags, func(t tag) bool { return t.name == name && len(t.value) > 0 }); i >= 0 {
			has = string(r.tags[i].value)
		}
		if has != value {
			return false
		}
	}
	return true
}

// selection returns the labels of the options, for people.
func (f *file) selection() string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(f.labels)) {
		pairs = append(pairs, name+"="+f.labels[name])
	}
	return strings.Join(pairs, ",")
}

// stay is the time in which a component has one value of a tag.
type stay struct {
	value       string
	first, last int64
}

// sieve finds components that have two values of a tag at a time. One that moves from a cluster
// to another has not.
type sieve struct {
	*file
	stays   map[string][]stay // by component and tag
	settled map[string]bool   // tags that need no further look
	key     []byte
	// ofCluster says which tags name clusters. Named is the first of them that a pod has, and unnamed
	// means that another pod has none.
	ofCluster map[string]bool
	named     string
	unnamed   bool
}

// The numbers of a tag's values, and of tags of all components, that are compared.
const (
	maxStays = 16
	maxTags  = 8 * maxComponents
)

// sifted returns a function that calls yield for the selected rows, unless clusters are mixed.
func (f *file) sifted(yield func(*row) error) func(*row) error {
	s := &sieve{file: f, stays: map[string][]stay{}, settled: map[string]bool{}, ofCluster: map[string]bool{}}
	return func(r *row) error {
		if len(f.labels) > 0 && !f.selected(r) {
			if f.account.refusal == nil {
				f.account.refusal = f.errorf("must have rows with %s, but has none", f.selection())
			}
			return nil
		}
		if n := len(r.namespace) + len(r.pod) + len(r.container) + len(r.processor); n > maxNames {
			return r.errorf("pod", "the names of a row must have at most %d bytes, but have %d", maxNames, n)
		}
		for _, t := range r.tags {
			if err := s.look(r, t); err != nil {
				return err
			}
		}
		s.lookForUnnamed(r)
		return yield(r)
	}
}

// lookForUnnamed warns if some pods name their cluster and others do not. A federation labels only
// the series of other servers.
func (s *sieve) lookForUnnamed(r *row) {
	if len(r.pod) == 0 || s.named != "" && s.unnamed {
		return
	}
	i := slices.IndexFunc(r.tags, func(t tag) bool {
		names, known := s.ofCluster[t.name]
		if !known {
			if names = namesCluster(t.name); len(s.ofCluster) < maxTags {
				s.ofCluster[t.name] = names
			}
		}
		return names && len(t.value) > 0
	})
	if s.unnamed = s.unnamed || i < 0; i >= 0 && s.named == "" {
		s.named = r.tags[i].name + "=" + string(r.tags[i].value)
	}
	if s.named != "" && s.unnamed {
		name, _, _ := strings.Cut(s.named, "=")
		s.account.warn("Pods without %s are added to those with one. If these are clusters, name yours with --file-label %s, or %s for the pods without.", shown(name), shown(s.named), shown(name+"="+absent))
	}
}

// maxNames is more than the names of a namespace, a pod and a container have together.
const maxNames = 400

func (s *sieve) look(r *row, t tag) error {
	if len(t.value) == 0 || s.settled[t.name] || r.naming == byJob {
		return nil
	}
	s.key = append(joined(s.key[:0], r.namespace, r.service, r.component), t.name...)
	stays := s.stays[string(s.key)]
	i := slices.IndexFunc(stays, func(x stay) bool { return x.value == string(t.value) })
	if i < 0 {
		if i = len(stays); i == maxStays || len(s.stays) > maxTags || len(s.key)+len(t.value) > maxNames {
			return nil
		}
		stays = append(stays, stay{string(t.value), r.second, r.second})
		s.stays[string(s.key)] = stays
	}
	own := &stays[i]
	own.first, own.last = min(own.first, r.second), max(own.last, r.second)
	for k, other := range stays {
		if k == i || other.last < own.first || own.last < other.first {
			continue
		}
		a, b, flag := quote([]byte(other.value)), quote(t.value), shown(t.name+"="+other.value)
		if namesCluster(t.name) {
			return s.errorf("must have the usage of one cluster, but %s has %s %s and %s at the same time: name yours with --file-label %s", shown(r.id().String()), shown(t.name), a, b, flag)
		}
		s.settled[t.name] = true
		if _, err := number(t.value, s.comma); err != nil { // a number is another measurement
			s.account.warn("The pods of %s are added up, though they differ in %s (%s and %s). If these are clusters, name yours with --file-label %s.", shown(r.id().String()), shown(t.name), a, b, flag)
		}
		break
	}
	return nil
}
