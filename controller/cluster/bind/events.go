package bind

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// EventsName is the name of [Events].
const EventsName = "Events"

// maxEvents limits the Events of one run, because each one is a write request to
// the API server.
const maxEvents = 500

// Events reports changed floors as Events of Kubernetes. It collects them during
// a run, so that the run does not wait. [Events.Send] writes them. A run without
// changes has no Events.
type Events struct {
	writer *Writer
	about  func(schemas.ComponentID) *corev1.ObjectReference
	run    string
	now    time.Time

	pending []*corev1.Event
	passed  int // dropped, because there were too many
}

var _ framework.PostBindPlugin = (*Events)(nil)

// NewEvents returns a reporter for the changes of a writer in one run. About
// returns the object to which an Event about a component is attached, or nil.
func NewEvents(w *Writer, about func(schemas.ComponentID) *corev1.ObjectReference, run string, now time.Time) *Events {
	return &Events{writer: w, about: about, run: run, now: now}
}

// Name returns [EventsName].
func (*Events) Name() string { return EventsName }

// PostBind implements [framework.PostBindPlugin].
func (e *Events) PostBind(_ context.Context, _ *framework.CycleState, c *framework.Candidate, d *schemas.Decision) {
	change, ok := e.writer.Change(c.Component)
	if !ok {
		return
	}
	kind, reason, message := corev1.EventTypeNormal, d.Reason, d.Message
	offPeak := d.Applied && d.OffPeak != nil && change.isBelow(d.Policy.MinReplicas)
	if offPeak {
		message = d.OffPeak.Message
	}
	switch {
	case !d.Applied:
		kind = corev1.EventTypeWarning
	case !d.Reason.UsesForecast() && !(offPeak && d.Reason == schemas.NothingToGain):
		kind = corev1.EventTypeWarning
	case change.Before == nil, change.After != nil && *change.After > *change.Before:
		reason = schemas.FloorRaised // the change in the cluster counts, not the reason of the decision
	default:
		reason = schemas.FloorLowered
	}
	e.add(kind, string(reason), change, message)
}

// isBelow reports whether the change begins or ends below a number.
func (c Change) isBelow(n int32) bool {
	return c.Before != nil && *c.Before < n || c.After != nil && *c.After < n
}

// GivenBack reports a floor that a [Sweep] released.
func (e *Events) GivenBack(b GivenBack) {
	e.add(corev1.EventTypeNormal, string(schemas.FloorReleased), b.Change, fmt.Sprintf("removed the floor from %s: %s", b.Autoscaler, b.Why))
}

func (e *Events) add(kind, reason string, change Change, message string) {
	about := e.about(change.Component)
	if about == nil {
		return
	}
	if len(e.pending) == maxEvents {
		e.passed++
		return
	}
	text := fmt.Sprintf("%s: minReplicas %s -> %s: %s", change.Component.Component, spell(change.Before), spell(change.After), message)
	// The name depends on the run and the change, so a repeated run creates no
	// second Event.
	sum := sha256.Sum256([]byte(strings.Join([]string{e.run, change.Component.String(), spell(change.Before), spell(change.After)}, "\n")))
	at := metav1.NewTime(e.now)
	e.pending = append(e.pending, &corev1.Event{
		TypeMeta:       metav1.TypeMeta{APIVersion: "v1", Kind: "Event"},
		ObjectMeta:     metav1.ObjectMeta{Namespace: about.Namespace, Name: about.Name + "." + hex.EncodeToString(sum[:8])},
		InvolvedObject: *about,
		Reason:         reason,
		Message:        strings.ToValidUTF8(text[:min(len(text), 1024)], ""),
		Type:           kind,
		Source:         corev1.EventSource{Component: cluster.FieldManager},
		FirstTimestamp: at, LastTimestamp: at, Count: 1,
		ReportingController: cluster.FieldManager, ReportingInstance: e.run[:min(len(e.run), 128)],
	})
}

func spell(n *int32) string {
	if n == nil {
		return "none"
	}
	return strconv.Itoa(int(*n))
}

// Send writes the Events. It returns the number of written and of dropped
// Events. It stops at the first error, because the next Events would fail too.
func (e *Events) Send(ctx context.Context) (sent, passed int, err error) {
	pending := e.pending
	e.pending = nil
	var created atomic.Int64
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	parallel(ctx, len(pending), func(i int) error {
		err := e.create(ctx, pending[i])
		switch {
		case err == nil:
			created.Add(1)
		case !apierrors.IsAlreadyExists(err):
			stop(cluster.Error("create Event in "+pending[i].Namespace, err))
		}
		return nil
	})
	sent = int(created.Load())
	if ctx.Err() != nil {
		return sent, len(pending) - sent + e.passed, context.Cause(ctx)
	}
	return sent, e.passed, nil
}

func (e *Events) create(ctx context.Context, event *corev1.Event) error {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(event)
	if err != nil {
		return err
	}
	_, err = e.writer.client.Dynamic.Resource(corev1.SchemeGroupVersion.WithResource("events")).Namespace(event.Namespace).
		Create(ctx, &unstructured.Unstructured{Object: fields}, metav1.CreateOptions{FieldManager: cluster.FieldManager})
	return err
}
