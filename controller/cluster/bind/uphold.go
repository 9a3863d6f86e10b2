package bind

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// Each deployment of an autoscaler's manifest sets the user's own number, and so removes
// a floor that has not expired. The floor is restored at once. A tool that applies its
// manifest all the time would remove it again and again. After mostResets within
// resetWindow, the number of the tool therefore stays for the time of truce.
const (
	mostResets  = 5
	resetWindow = 10 * time.Minute
	truce       = time.Hour
)

// disturbed reports whether somebody has changed an autoscaler since [hold] wrote a floor
// to it.
func disturbed(a *cluster.Autoscaler) bool {
	recorded, ok := a.Object.GetAnnotations()[cluster.AnnotationFloor]
	if !ok || a.Owned() {
		return false
	}
	_, target := a.Object.GetAnnotations()[cluster.AnnotationTarget]
	_, window := a.Object.GetAnnotations()[cluster.AnnotationWindow]
	_, decided := a.Object.GetAnnotations()[cluster.AnnotationDecided]
	if target || window || decided { // there may be no floor beside it
		live, _ := a.Live()
		return target != a.HasTarget() || window != a.HasWindow() || recorded != strconv.Itoa(int(live)) || a.Managed()
	}
	_, _, ok = a.Floor()
	return !ok || a.Managed()
}

// onRecord returns the floor that the annotations of an autoscaler describe, and the number that was
// written last. It reports false if it cannot read them.
func onRecord(a *cluster.Autoscaler, id schemas.ComponentID) (f floor, last int32, ok bool) {
	recorded := a.Object.GetAnnotations()
	replicas, err := strconv.ParseInt(recorded[cluster.AnnotationFloor], 10, 32)
	expires, bad := time.Parse(time.RFC3339, recorded[cluster.AnnotationExpires])
	target, _ := strconv.ParseInt(recorded[cluster.AnnotationTarget], 10, 32) // 0 if there is none
	window, _ := strconv.ParseInt(recorded[cluster.AnnotationWindow], 10, 32)
	decided := a.Decided()
	if len(decided) == 0 {
		decided = schemas.Moves{{MinReplicas: int32(replicas)}}
	}
	return floor{id, decided, a.LiveFloor(), int32(target), int32(window), expires}, int32(replicas), err == nil && bad == nil
}

// uphold writes the floor whose time has come. The number that somebody has set since the last
// one was written becomes the user's own number.
func uphold(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, id schemas.ComponentID, now time.Time, t *Reconciled) error {
	var told *[]schemas.ComponentID
	moved := false
	err := retry(ctx, client, &a, func(a *cluster.Autoscaler) (*unstructured.Unstructured, error) {
		told, moved = nil, false
		before, last, ok := onRecord(a, id)
		if !ok {
			return release(ctx, client, a)
		}
		f, resets := before.at(now), a.Object.GetAnnotations()[cluster.AnnotationResets]
		live, _ := a.Live()
		_, higher := clampToUser(a, f.replicas())
		if higher && live != last && live != f.replicas() || raisedTarget(a, f.target) > 0 && !a.HasTarget() || otherWindow(a, f.window) > 0 && !a.HasWindow() {
			n, since := lately(resets, now)
			if n >= mostResets {
				told = &t.Contested
				return contest(ctx, client, a, now)
			}
			told, resets = &t.Restored, fmt.Sprintf("%d since %s", n+1, since.UTC().Format(time.RFC3339))
		}
		moved = len(f.decided) < len(before.decided)
		return hold(ctx, client, a, f, now, resets)
	})
	if schemas.CodeOf(err) == schemas.CodeNotFound { // it was deleted with its floor
		return nil
	}
	if err == nil && moved {
		t.Moved++
	}
	if err == nil && told != nil {
		*told = append(*told, id)
	}
	return err
}

// lately reads [cluster.AnnotationResets]. It ignores resets before the window, and a
// value that it cannot parse.
func lately(resets string, now time.Time) (n int, since time.Time) {
	count, at, _ := strings.Cut(resets, " since ")
	n, err := strconv.Atoi(count)
	since, bad := time.Parse(time.RFC3339, at)
	if err != nil || bad != nil || now.Sub(since) > resetWindow {
		return 0, now
	}
	return n, since
}

// contest records that somebody removes the floor of an autoscaler again and again.
func contest(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, now time.Time) (*unstructured.Unstructured, error) {
	patch := map[string]any{"metadata": map[string]any{
		"resourceVersion": a.Object.GetResourceVersion(),
		"annotations": map[string]any{
			cluster.AnnotationContested: a.SetBy(), cluster.AnnotationExpires: now.Add(truce).UTC().Format(time.RFC3339),
			cluster.AnnotationFloor: nil, cluster.AnnotationUserMinReplicas: nil, cluster.AnnotationResets: nil,
			cluster.AnnotationDecided: nil, cluster.AnnotationLiveFloor: nil,
			cluster.AnnotationTarget: nil, cluster.AnnotationUserTarget: nil, cluster.AnnotationWindow: nil, cluster.AnnotationUserWindow: nil,
		},
	}}
	spec := map[string]any{}
	if a.HasTarget() {
		spec[cluster.MetricsField] = usersMetrics(a)
	}
	if a.HasWindow() {
		spec[cluster.BehaviorField] = a.UsersWindow()
	}
	if len(spec) > 0 {
		patch["spec"] = spec
	}
	return merge(ctx, client, a, patch)
}

func contested(a *cluster.Autoscaler) bool {
	_, ok := a.Object.GetAnnotations()[cluster.AnnotationContested]
	return ok
}

// resolved reports whether a contested autoscaler may have a floor again, because its
// number or its manager has changed, or the truce is over.
func resolved(a *cluster.Autoscaler, now time.Time) bool {
	return a.Object.GetAnnotations()[cluster.AnnotationContested] != a.SetBy() || expired(a, now)
}
