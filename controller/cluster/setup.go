package cluster

import (
	"encoding/json"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Setup returns how the user has configured the autoscaler of a workload whose pods have the
// given requests and lead times, and the minReplicas that it has now. It returns nil if there
// is no autoscaler, or if there are several.
func (s *Autoscalers) Setup(target Ref, requests schemas.Requests, leads []time.Duration) (*schemas.Setup, int32) {
	return s.setup(target, requests, leads, s.triggers(target, ""))
}

func (s *Autoscalers) setup(target Ref, requests schemas.Requests, leads []time.Duration, others triggers) (*schemas.Setup, int32) {
	owner := s.Owner(target, requests)
	user := owner.User
	if user == nil {
		user = owner.Ours
	}
	if user == nil || len(owner.Users) > 1 {
		return nil, 0
	}
	hpa := user
	for _, a := range s.byTarget[target.key()] {
		if a.UnderKEDA() { // it has the metrics and the behavior
			hpa = a
		}
	}
	bounds := user.Bounds()
	setup := &schemas.Setup{
		MinReplicas: bounds.Min, MaxReplicas: bounds.Max, Requests: schemas.Requests{}, Utilization: hpa.Utilization(requests),
		// Seconds would only make each minute different from the one before.
		StartUp: schemas.Duration(time.Duration(math.Ceil(LeadTime(leads).Seconds()/5)) * 5 * time.Second),
	}
	for _, r := range schemas.PodResources() {
		if v := requests[r]; v > 0 {
			setup.Requests[r] = v
		}
	}
	setup.Others = slices.ContainsFunc(hpa.metrics(), func(m map[string]any) bool { return resourceWanted(m).resource == "" })
	setup.Triggers = others.describe(s.scaledObject(target))
	if target, ok := hpa.LiveTarget(); ok && hpa.HasTarget() {
		setup.Target = float64(target) / 100
	}
	if window, ok := hpa.LiveWindow(); ok && hpa.HasWindow() {
		setup.Window = window
	}
	if behavior := hpa.userBehavior(); behavior != nil {
		setup.Behavior, _ = json.Marshal(behavior) // it was JSON before
	}
	floor, ok := user.Live()
	if !ok {
		floor = bounds.Min
	}
	return setup, floor
}
