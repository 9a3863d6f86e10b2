package sim

import (
	"maps"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// RollOut begins to replace all pods of a component, as a Deployment does with a maxSurge of 25 %
// and a maxUnavailable of 0.
func (c *Cluster) RollOut(id schemas.ComponentID) error {
	return c.change(id, func(w *workload) error {
		w.outdate()
		return nil
	})
}

// Resize multiplies the CPU request and the CPU limit of a component, and rolls it out. The old pods
// have the new size at once.
func (c *Cluster) Resize(id schemas.ComponentID, factor float64) error {
	return c.change(id, func(w *workload) error {
		if !(factor > 0) {
			return schemas.Errorf(schemas.CodeInvalidConfig, "the factor of a new size must be above 0, but is %v", factor)
		}
		w.Requests = maps.Clone(w.Requests)
		w.Requests[schemas.CPU] *= factor
		w.CPULimit *= factor
		setup := *w.setup
		setup.Requests = maps.Clone(setup.Requests)
		setup.Requests[schemas.CPU] = w.Requests[schemas.CPU]
		setup.CPULimit = w.CPULimit
		w.setup = &setup
		w.outdate()
		return nil
	})
}

func (w *workload) outdate() {
	for i := range w.batches {
		w.batches[i].outdated = true
	}
}

// present returns the number of pods. During a rollout, it differs from the desired one.
func (w *workload) present() (n int32) {
	for _, b := range w.batches {
		n += b.pods
	}
	return n
}

// reconcile creates and deletes pods as the controller of a Deployment does, and returns the number
// that it has created. An outdated pod goes as soon as an updated one is Ready in its place.
func (w *workload) reconcile() int {
	var outdated, updated, available int32
	for _, b := range w.batches {
		if b.outdated {
			outdated += b.pods
			continue
		}
		updated += b.pods
		if b.ready <= w.now {
			available += b.pods
		}
	}
	if outdated == 0 && updated == w.replicas {
		return 0
	}
	w.remove(updated-w.replicas, false)
	w.remove(outdated-max(0, w.replicas-available), true)
	surge := (w.replicas + 3) / 4
	missing := min(w.replicas-updated, w.replicas+surge-w.present())
	if missing <= 0 {
		return 0
	}
	w.create(missing)
	return int(missing)
}

// remove deletes some of the outdated or of the updated pods: those that are the last to be Ready.
func (w *workload) remove(n int32, outdated bool) {
	for i := len(w.batches) - 1; i >= 0 && n > 0; i-- {
		if b := &w.batches[i]; b.outdated == outdated {
			gone := min(n, b.pods)
			b.pods -= gone
			n -= gone
		}
	}
	w.batches = slices.DeleteFunc(w.batches, func(b batch) bool { return b.pods == 0 })
}
