package bind

import (
	"context"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// mostLiveWrites limits the autoscalers that one call of [SetLiveFloors] writes, so that it ends within
// half a minute at [QPS].
const mostLiveWrites = 2000

// SetLiveFloors writes the live floors that have changed, the largest rises first. A component without
// an entry has none. It writes only to autoscalers where a run has allowed that, and leaves those to
// [Reconcile] that have expired or that somebody has changed. The autoscalers may come from a cache. It
// continues after an error, and returns the number of autoscalers that it has written.
func SetLiveFloors(ctx context.Context, client *cluster.Client, all *cluster.Autoscalers, now time.Time, floors map[schemas.ComponentID]schemas.LiveFloor) (int, error) {
	list := slices.DeleteFunc(marked(all), func(a *cluster.Autoscaler) bool { _, err := componentOf(a); return err != nil })
	wished := func(a *cluster.Autoscaler) wish {
		id, _ := componentOf(a)
		return wish{Intent: floor.Intent{Action: floor.Follow, Live: floors[id]}}
	}
	jobs := pending(list, client.Installation, now, wished)
	done, err := work(ctx, client, jobs[:min(len(jobs), mostLiveWrites)], now, wished)
	return len(done), err
}
