package bind

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/floor"
)

// Keeper does the work of [Reconcile] again and again, from a copy of the autoscalers. It works by key:
// only an autoscaler that is due causes requests, and one that keeps failing waits longer each time,
// without delaying the others.
type Keeper struct {
	client     *cluster.Client
	namespaces []string

	mu sync.Mutex // one reconciliation at a time
	// A floor that an autoscaler refuses must not delay its release, so decisions have a backoff of their own.
	records, decisions backoff
}

// NewKeeper returns a keeper for the namespaces or, if none is given, for all of them.
func NewKeeper(client *cluster.Client, namespaces ...string) *Keeper {
	return &Keeper{client: client, namespaces: namespaces}
}

func (k *Keeper) pending(all *cluster.Autoscalers, now time.Time, wished wisher) []*job {
	return pending(inScope(all, k.client.Installation, k.namespaces), k.client.Installation, now, wished)
}

// Due is [Due] for the records of the keeper's installation.
func (k *Keeper) Due(all *cluster.Autoscalers, now time.Time, giveBack GiveBack) bool {
	return len(k.pending(all, now, upkeep(all, floor.Tick, giveBack))) > 0
}

// Reconcile is [Reconcile] for autoscalers that may come from a cache. The API server refuses a write
// that rests on an outdated one, which is then read and decided again.
func (k *Keeper) Reconcile(ctx context.Context, all *cluster.Autoscalers, now time.Time, giveBack GiveBack) (Reconciled, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	wished := upkeep(all, floor.Tick, giveBack)
	done, err := k.apply(ctx, k.pending(all, now, wished), now, wished)
	return tally(done), err
}

// apply is [work] for the jobs that are not in a backoff. The error includes those of the others.
func (k *Keeper) apply(ctx context.Context, jobs []*job, now time.Time, wished wisher) ([]*job, error) {
	k.records.prune(now)
	var waiting []error
	jobs = slices.DeleteFunc(jobs, func(j *job) bool {
		j.err = k.records.waits(j.key(), now)
		waiting = append(waiting, j.err)
		return j.err != nil
	})
	done, err := work(ctx, k.client, jobs, now, wished)
	for _, j := range jobs {
		k.records.note(j.key(), j.err, now)
	}
	return done, errors.Join(append(waiting, err)...)
}
