package watch

import (
	"context"
	"log/slog"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apiwatch "k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/utils/clock"
)

// restarted is an API server that no longer has the changes since any list, as after its restart or an update of the CRD.
type restarted struct{ dynamic.ResourceInterface }

func (restarted) Watch(context.Context, metav1.ListOptions) (apiwatch.Interface, error) {
	return nil, apierrors.NewResourceExpired("too old resource version")
}

// A list with a limit and a resourceVersion returns the objects as they were at that version.
func TestAnExpiredWatchIsFollowedByAListOfThePresent(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	lists := 0
	list := func(_ context.Context, opts metav1.ListOptions) (*unstructured.UnstructuredList, error) {
		if opts.ResourceVersion != "" {
			t.Errorf("a list asks for the objects of version %s", opts.ResourceVersion)
		}
		lists++
		if lists == 2 {
			cancel()
		}
		out := &unstructured.UnstructuredList{}
		out.SetResourceVersion("907")
		return out, nil
	}
	policies := &table[policy]{objects: restarted{}, list: list, changed: func() {}, clock: clock.RealClock{}, log: slog.New(slog.DiscardHandler)}
	policies.run(ctx)
}
