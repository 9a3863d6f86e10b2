package eventcluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// quotas implements [event.Quotas] on a copy of the ResourceQuotas.
type quotas struct {
	set  *workloads.Set
	left cluster.Quotas
}

func (s *snapshot) Quotas(floors map[schemas.ComponentID]int32) event.Quotas {
	q := quotas{s.set, s.quotas.Clone()}
	for _, c := range s.set.Components {
		more := floors[c.ID] - c.Target.CurrentReplicas
		if more <= 0 {
			continue
		}
		if room := q.Room(c.ID); room != nil {
			room.Take(more)
		}
	}
	return q
}

func (q quotas) Room(id schemas.ComponentID) event.Room {
	found := q.set.Find(id)
	if found == nil {
		return nil
	}
	c, target := *found, *found.Target // others share the original
	c.Target = &target
	q.left.Limit(&c)
	if target.Shared == nil {
		return nil
	}
	return target.Shared
}

func (q quotas) Remedy(ids []schemas.ComponentID) string {
	var components []*cluster.Component
	for _, id := range ids {
		components = append(components, q.set.Find(id))
	}
	var commands []string
	needed := q.left.Needed(components...)
	for _, name := range slices.Sorted(maps.Keys(needed)) {
		patch, _ := json.Marshal(map[string]any{"spec": map[string]any{"hard": needed[name]}}) // of quantities
		commands = append(commands, fmt.Sprintf("kubectl patch resourcequota %s --namespace %s --type merge --patch '%s'", name, ids[0].Namespace, patch))
	}
	return strings.Join(commands, " && ")
}
