package clusterstate

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/record"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Events reports changes as Events of Kubernetes. An Event about a service is attached
// to its policy, and one about the installation to the pod of the controller. As in
// client-go, similar Events are counted together, and more than some tens about one
// object are dropped.
type Events struct {
	state       *Cluster
	pod         corev1.ObjectReference
	broadcaster record.EventBroadcaster
	recorder    record.EventRecorder
}

// NewEvents returns a reporter. Pod and namespace are those of the program. Stop it
// after use.
func NewEvents(cl *Cluster, namespace, pod string) (*Events, error) {
	broadcaster := record.NewBroadcaster()
	broadcaster.StartRecordingToSink(slim.Events{Client: cl.client})
	return &Events{
		state:       cl,
		pod:         corev1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: namespace, Name: cmp.Or(pod, "controller")},
		broadcaster: broadcaster,
		recorder:    broadcaster.NewRecorder(runtime.NewScheme(), corev1.EventSource{Component: cluster.FieldManager}),
	}, nil
}

// Notify reports a change. It does not wait for the API server.
func (e *Events) Notify(n controller.Notice) {
	about := e.pod
	if n.Service != "" {
		about = e.state.reference(cluster.ServiceKey{Namespace: n.Namespace, Service: n.Service})
	}
	kind := corev1.EventTypeNormal
	if n.Warning {
		kind = corev1.EventTypeWarning
	}
	e.recorder.Event(&about, kind, n.Reason, shorten(n.Message))
}

// shorten limits a message to the 1024 bytes that an Event may have.
func shorten(message string) string {
	const most = 1000
	if len(message) <= most {
		return message
	}
	end := most
	for end > 0 && message[end]&0xC0 == 0x80 { // not within a character
		end--
	}
	return message[:end] + "..."
}

// Stop drops the Events that have not been sent yet.
func (e *Events) Stop() { e.broadcaster.Shutdown() }

// reference returns the reference to a service's policy.
func (cl *Cluster) reference(key cluster.ServiceKey) corev1.ObjectReference {
	out := corev1.ObjectReference{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.Kind, Namespace: key.Namespace, Name: cluster.PolicyName(key.Service)}
	if p := cl.policyOf(key); p != nil {
		out.Name, out.UID, out.ResourceVersion = p.Name, p.UID, p.ResourceVersion
	}
	return out
}
