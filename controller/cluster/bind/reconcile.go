package bind

import (
	"context"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// componentOf returns the component that a floor was decided for. Anybody who may
// write an autoscaler may write its annotations, so a component of another namespace
// is an error.
func componentOf(a *cluster.Autoscaler) (schemas.ComponentID, error) {
	id, err := schemas.ParseComponentID(a.Object.GetAnnotations()[cluster.AnnotationComponent])
	if err == nil && id.Namespace != a.Object.GetNamespace() {
		err = schemas.Errorf(schemas.CodeInvalidData, "%s in namespace %s names the workload %s of another namespace", a, a.Object.GetNamespace(), id)
	}
	if err != nil {
		return schemas.ComponentID{}, err
	}
	return id, nil
}

// GivenBack is a floor that a [Sweep] released.
type GivenBack struct {
	Change
	// Autoscaler names the object, as in "HorizontalPodAutoscaler/web".
	Autoscaler string
	// Why is the reason as a clause, as in "the mode is Off".
	Why string
	// Expired means that the floor has expired.
	Expired bool
}

// GiveBack returns the reason why a component may no longer have a floor, or "". Ours
// means that the floor is in an autoscaler that self-scaling created.
type GiveBack func(id schemas.ComponentID, ours bool) string

// OnlyTuning is the reason of a [GiveBack] that restores the user's target and window, and leaves the floor.
const OnlyTuning = floor.OnlyTuning

// Sweep releases floors for which giveBack has a reason, and floors that have expired
// or whose expiry cannot be read. It changes only autoscalers with an annotation of
// self-scaling. It continues after an error, and returns the released floors and all
// errors.
//
// An autoscaler that self-scaling created stays when a floor expires, with the
// operator's own minimum. Otherwise nothing would scale the workload.
func Sweep(ctx context.Context, client *cluster.Client, now time.Time, giveBack GiveBack, namespaces ...string) ([]GivenBack, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return nil, err
	}
	wished := upkeep(all, floor.Expire, giveBack)
	done, err := work(ctx, client, pending(inScope(all, client.Installation, namespaces), client.Installation, now, wished), now, wished)
	return tally(done).GivenBack, err
}

// replaced is the reason for the deletion of an autoscaler that self-scaling created.
const replaced = "you have created your own autoscaler"

// upkeep returns the wishes for autoscalers with a record: to give back what may no longer be held, and
// otherwise the verb. It calls giveBack from one goroutine at a time.
func upkeep(all *cluster.Autoscalers, otherwise floor.Action, giveBack GiveBack) wisher {
	var mu sync.Mutex
	return func(a *cluster.Autoscaler) wish {
		mu.Lock()
		defer mu.Unlock()
		owner, ours := all.Owner(a.Target(), nil), a.Owned()
		if ours && len(owner.Users) > 0 && otherwise == floor.Tick {
			return wish{Intent: floor.Intent{Action: floor.Remove, Why: replaced}}
		}
		if !recorded(a) {
			return wish{Intent: floor.Intent{Action: otherwise}}
		}
		id, err := componentOf(a)
		if err != nil {
			return wish{Intent: floor.Intent{Action: floor.Remove, Why: "its annotations do not name its workload"}}
		}
		conflict := owner.Conflict
		if ours { // only the reason deletes it
			conflict = ""
		}
		return wish{Intent: floor.IntentFor(giveBack(id, ours), conflict, otherwise)}
	}
}

// Due reports whether [Reconcile] would change one of these autoscalers. They may
// come from a cache, because Reconcile itself reads the API server.
func Due(all *cluster.Autoscalers, now time.Time, giveBack GiveBack) bool {
	return len(pending(marked(all), "", now, upkeep(all, floor.Tick, giveBack))) > 0
}

// Reconciled is the result of [Reconcile].
type Reconciled struct {
	// Replaced are the components whose autoscaler was deleted, because the user has
	// created one.
	Replaced  []schemas.ComponentID
	GivenBack []GivenBack
	// Restored are the components whose floor somebody had removed. Contested are
	// those whose floor is not restored, because somebody removes it again and again.
	Restored, Contested []schemas.ComponentID
	// Untuned are the components that have their own target and window again, because of [OnlyTuning].
	Untuned []schemas.ComponentID
	// Moved is the number of floors that were changed because the time for another one had come.
	Moved int
}

// Reconcile does the work of [Sweep]. It also deletes an autoscaler that self-scaling
// created if the user has created one for the same workload, restores a floor that
// somebody removed before it expired, and writes the next floor of a decision when its
// time has come. The control loop calls it then, and when an autoscaler has changed.
func Reconcile(ctx context.Context, client *cluster.Client, now time.Time, giveBack GiveBack, namespaces ...string) (Reconciled, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return Reconciled{}, err
	}
	return NewKeeper(client, namespaces...).Reconcile(ctx, all, now, giveBack)
}

func tally(done []*job) (t Reconciled) {
	for _, j := range done {
		id, bad := componentOf(j.before)
		switch {
		case j.Why == replaced:
			if bad == nil {
				t.Replaced = append(t.Replaced, id)
			}
		case j.Why != "":
			back := GivenBack{Change{Component: id, Before: number(j.before)}, j.before.String(), j.Why, j.Expired}
			if !j.Deleted {
				back.After = number(j.after)
			}
			t.GivenBack = append(t.GivenBack, back)
		case j.Contested:
			t.Contested = append(t.Contested, id)
		case j.Reapplied:
			t.Restored = append(t.Restored, id)
		}
		if j.Untuned {
			t.Untuned = append(t.Untuned, id)
		}
		if j.Moved {
			t.Moved++
		}
	}
	return t
}
