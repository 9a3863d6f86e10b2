package cluster

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// This file handles the stabilization window for scaling down of a HorizontalPodAutoscaler,
// which self-scaling may set together with the target.

// BehaviorField is the field that holds the window, in the spec.
const BehaviorField = "behavior"

var windowPath = []string{"scaleDown", "stabilizationWindowSeconds"}

// Window returns a behavior that has only the window, nil for none.
func Window(seconds any) map[string]any {
	if n, ok := seconds.(int32); ok {
		seconds = int64(n)
	}
	return map[string]any{windowPath[0]: map[string]any{windowPath[1]: seconds}}
}

// LiveWindow returns the window in the autoscaler, in seconds. It returns false if there is
// none.
func (a *Autoscaler) LiveWindow() (int32, bool) { return loan.Window.Live(a.Object).Number() }

// HasWindow reports whether the window in the autoscaler is the one that self-scaling has set.
func (a *Autoscaler) HasWindow() bool { return loan.Window.Read(a.Object).Borrowed() }

// UserWindow returns the user's own window, or false if there is none. It is the recorded one as
// long as the autoscaler has that of self-scaling.
func (a *Autoscaler) UserWindow() (int32, bool) { return loan.Window.Read(a.Object).Own.Number() }

// WindowRecord returns the value of [AnnotationUserWindow].
func (a *Autoscaler) WindowRecord() string { return a.ownRecord(loan.Window) }

// UsersWindow returns the merge patch of the behavior that restores the user's own window. It is
// nil if the autoscaler had no behavior and nobody else has given it one since.
func (a *Autoscaler) UsersWindow() any {
	if user, ok := a.UserWindow(); ok {
		return Window(user)
	}
	if loan.Window.Read(a.Object).Own == loan.None && loan.OnlyWindow(a.Object) {
		return nil
	}
	return Window(nil)
}

// userBehavior returns the behavior with the user's own window.
func (a *Autoscaler) userBehavior() map[string]any {
	behavior, ok, _ := unstructured.NestedMap(a.Object.Object, "spec", BehaviorField)
	if !ok || !a.HasWindow() {
		return behavior
	}
	if a.UsersWindow() == nil {
		return nil
	}
	behavior = runtime.DeepCopyJSON(behavior)
	if user, ok := a.UserWindow(); ok {
		_ = unstructured.SetNestedField(behavior, int64(user), windowPath...) // the path is there
	} else {
		unstructured.RemoveNestedField(behavior, windowPath...)
	}
	return behavior
}
