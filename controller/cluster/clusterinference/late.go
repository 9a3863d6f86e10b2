package clusterinference

import (
	"time"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/schemas"
)

// longestDelay is the longest time that a run is taken to have waited. Somebody who gives a run an earlier time acts
// out that time, as with a copy of a cluster.
const longestDelay = 7 * 24 * time.Hour

// present is the clock of a run: the time that it is now, for a run that may have waited long for its turn.
type present struct{ run, begun time.Time }

var _ clock.PassiveClock = present{}

func (p present) Now() time.Time {
	if delay := p.begun.Sub(p.run); delay > 0 && delay < longestDelay {
		return time.Now()
	}
	return p.run.Add(time.Since(p.begun))
}

func (p present) Since(at time.Time) time.Duration { return p.Now().Sub(at) }

// witness is a catalog that also knows which decisions have reached the autoscalers.
type witness struct {
	*catalog.Catalog
	components map[schemas.ComponentID]*cluster.Component
}

func newWitness(known *catalog.Catalog) witness {
	w := witness{known, map[schemas.ComponentID]*cluster.Component{}}
	for _, c := range known.Components() {
		w.components[c.ID] = c
	}
	return w
}

// Written implements the Witness of package inference.
func (w witness) Written(d *schemas.Decision) bool {
	c := w.components[d.Component]
	return c != nil && bind.Holds(c, d)
}
