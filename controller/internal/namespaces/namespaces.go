// Package namespaces reads the watched namespaces one by one, so that one which is gone or forbidden affects
// only itself. A deleted namespace takes our Role with it, so the API server refuses both in the same way.
package namespaces

import (
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Unread has the refusal of each namespace that was left out. What such a namespace holds is unknown, and
// must not be taken for absent.
type Unread map[string]error

// Each calls list for each namespace that is not in u, or once for the whole cluster if none is named. It adds
// those that refuse to u. It fails after any other error, and if no namespace is left.
func (u Unread) Each(names []string, list func(namespace string) error) error {
	if len(names) == 0 {
		return list(metav1.NamespaceAll)
	}
	for _, name := range names {
		if u[name] != nil {
			continue
		}
		err := list(name)
		if apierrors.IsForbidden(err) {
			u[name] = err
		} else if err != nil {
			return err
		}
	}
	return u.All(names)
}

// All returns a refusal if none of the namespaces could be read, and otherwise nil.
func (u Unread) All(names []string) (refusal error) {
	for _, name := range names {
		refusal = u[name]
		if refusal == nil {
			break
		}
	}
	return refusal
}
