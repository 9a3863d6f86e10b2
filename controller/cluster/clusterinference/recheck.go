package clusterinference

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/schemas"
)

// recheckEvery is the time after which a run that writes floors reads the policies again.
const recheckEvery = 3 * time.Second

// recheck lets a run obey a pause or a change of mode that comes while it is under way.
type recheck struct {
	client  *cluster.Client
	scope   cluster.Scope
	catalog *catalog.Catalog
	log     *slog.Logger

	mu       sync.Mutex       // of stop
	policies cluster.Policies // nil until they have been read again
	readAt   time.Time
}

// read reads the policies again. If that fails, the earlier ones stay.
func (r *recheck) read(ctx context.Context) {
	policies, unreadable, err := r.client.Policies(ctx, r.scope.Namespaces...)
	r.readAt = time.Now()
	if err != nil {
		r.log.WarnContext(ctx, "a pause that has begun during this run would not be seen", "error", err.Error())
		return
	}
	if len(unreadable) > 0 { // such a policy must not count as a missing one, whose mode is Shadow
		for key, earlier := range r.catalog.Policies() {
			if policies[key] == nil {
				policies[key] = earlier
			}
		}
	}
	r.policies = policies
}

// giveBack is a [bind.GiveBack] by the newest policies.
func (r *recheck) giveBack(id schemas.ComponentID, ours bool) string {
	if r.policies == nil {
		return r.catalog.GiveBack(id, ours)
	}
	return r.catalog.GiveBackUnder(r.policies, id, ours)
}

// stop is the [bind.Writer.Stop] of a run.
func (r *recheck) stop(ctx context.Context, id schemas.ComponentID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.readAt) >= recheckEvery {
		r.read(ctx)
	}
	return r.giveBack(id, false)
}
