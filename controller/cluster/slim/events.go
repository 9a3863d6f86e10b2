package slim

import (
	"context"
	"net/http"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// Events is the sink for a recorder of client-go.
type Events struct{ Client *cluster.Client }

// Create creates an Event.
func (s Events) Create(e *corev1.Event) (*corev1.Event, error) { return s.write(http.MethodPost, *e) }

// Update replaces an Event.
func (s Events) Update(e *corev1.Event) (*corev1.Event, error) {
	return s.write(http.MethodPut, *e, e.Name)
}

// Patch changes an Event by a strategic merge patch.
func (s Events) Patch(e *corev1.Event, patch []byte) (*corev1.Event, error) {
	r := Path("v1", e.Namespace, "events", e.Name)(s.Client.Request(http.MethodPatch))
	return decode[corev1.Event](r.SetHeader("Content-Type", string(types.StrategicMergePatchType)).Body(patch).Do(context.Background()))
}

func (s Events) write(method string, e corev1.Event, name ...string) (*corev1.Event, error) {
	e.APIVersion, e.Kind = "v1", "Event"
	return send(context.Background(), Path("v1", e.Namespace, "events", name...)(s.Client.Request(method)), &e)
}
