// Package namespaces reads the watched namespaces one by one, so that one which is gone, forbidden or broken affects
// only itself. A deleted namespace takes our Role with it, so the API server refuses the first two in the same way.
package namespaces

import (
	"errors"
	"net/http"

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
		if apierrors.IsForbidden(err) || Broken(err) {
			u[name] = err
		} else if err != nil {
			return err
		}
	}
	return u.All(names)
}

// Broken reports whether the API server has answered with an error of its own, as it does to a list with an object
// that it cannot decode or convert. A server that does not answer in time is not asked for further namespaces.
func Broken(err error) bool {
	var answer apierrors.APIStatus
	if !errors.As(err, &answer) {
		return false
	}
	return answer.Status().Code >= http.StatusInternalServerError && answer.Status().Code != http.StatusGatewayTimeout && !apierrors.IsServerTimeout(err)
}

// All returns a refusal if none of the namespaces could be read, and otherwise nil. It is a lack of permission
// only if that holds for each of them.
func (u Unread) All(names []string) (refusal error) {
	for _, name := range names {
		if u[name] == nil {
			return nil
		}
		if !Broken(refusal) {
			refusal = u[name]
		}
	}
	return refusal
}
