package api

import (
	"encoding/json"
	"strings"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/schemas"
)

// Floor returns the floor that the newest decision about a component or its live floor asks for, in mode
// Shadow too. It returns 0 if there is none or if the decision has expired.
func (s *Server) Floor(id schemas.ComponentID) (int32, error) {
	known := s.catalog.load()
	if !known.seen {
		return 0, schemas.Errorf(schemas.CodeUnavailable, "the workloads of the cluster are not read yet")
	}
	c, ok := known.find(id)
	if !ok {
		return 0, schemas.Errorf(schemas.CodeNotFound, "namespace %s has no workload %s/%s; it has %s", id.Namespace, id.Service, id.Component, known.in(id.Namespace))
	}
	if c.Policy.Mode == schemas.Off {
		return 0, nil
	}
	answer, ok, err := s.config.View.Decision(id, true)
	if err != nil || !ok {
		return 0, err
	}
	var d schemas.Decision
	if err := json.Unmarshal(answer.Body, &d); err != nil {
		return 0, schemas.Errorf(schemas.CodeInternal, "decision about %s: %w", id, err)
	}
	now := s.config.Clock.Now()
	if !d.Reason.HasFloor() || !now.Before(d.Expires) {
		return 0, nil
	}
	newest := view.Newest{Floor: d.MinReplicas, Moves: d.Moves, Expires: d.Expires}
	return newest.Asked(&c.Component, now), nil
}

// in names up to five components of a namespace.
func (k *known) in(namespace string) string {
	var names []string
	for i := range k.components {
		if id := k.components[i].ID; id.Namespace == namespace {
			if len(names) == 5 {
				return strings.Join(names, ", ") + " and more"
			}
			names = append(names, id.Service+"/"+id.Component)
		}
	}
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
