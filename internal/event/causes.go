package event

import (
	"cmp"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// remedies says for each reason what removes its obstacles. The terminal and the web UI show the same words.
var remedies = map[string]string{
	"MaxReplicas":    "Raise maxReplicas, which an event never exceeds.",
	"Quota":          "Raise the ResourceQuota, or ask for fewer pods.",
	"ClusterFull":    "Add nodes, or raise the limits of the node autoscaler.",
	"ScaleUpPolicy":  "Let the event begin earlier, or allow larger steps in behavior.scaleUp.",
	"Mode":           "Include the workloads in Shadow with --include-shadow (spec.includeShadow). Mode Off stays out.",
	"Paused":         "End the pause, once its cause is gone.",
	"ReadOnly":       "Upgrade the installation with readOnly: false.",
	"NoForecast":     "Ask for a multiple of the current pods or for a number of pods, which need no forecast.",
	"NoAutoscaler":   "Add an HPA whose minReplicas is the present number of pods, or scale the workload yourself.",
	"NotScalable":    "Correct what the message names, or leave the workload out of the selector.",
	"InvalidPolicy":  "Correct the ScalingPolicy.",
	"OrderedStart":   "Let the event begin earlier, because such a StatefulSet starts one pod at a time.",
	"WriteRefused":   "Allow self-scaling to change the autoscaler, in RBAC or in the rule that refuses it.",
	"ReplicaFailure": "Raise the quota or change the rule that keeps Kubernetes from creating the pods.",
	"PodsPending":    "Add nodes or volumes that suit the pods. kubectl describe pod says what they wait for.",
	"PodsMissing":    "Look for the cause with kubectl describe, on the autoscaler, the workload and its pods.",
	"Unreadable":     "Check the API server and the permissions of self-scaling. Floors that have begun stay.",
}

func remedy(spec *schemas.EventSpec, reason string) string {
	if reason == "Mode" && spec.IncludeShadow {
		return "Mode Off allows no floor. Change the mode, or leave the workload out of the selector."
	}
	return remedies[reason]
}

// The limits of a cause, in characters. The obstacles of the workloads have the whole texts.
const (
	longestMessage = 300
	longestCommand = 1000
)

// Causes groups the obstacles of some workloads by their reason, the most frequent one first.
func Causes(spec *schemas.EventSpec, workloads []schemas.EventWorkload) []schemas.EventCause {
	groups := map[string]*group{}
	for i := range workloads {
		w := &workloads[i]
		for _, o := range w.Obstacles {
			if groups[o.Reason] == nil {
				groups[o.Reason] = &group{first: w.ID(), obstacle: o, workloads: map[schemas.ComponentID]bool{}, commands: map[string]bool{}}
			}
			groups[o.Reason].workloads[w.ID()] = true
			groups[o.Reason].commands[o.Command] = true
		}
	}
	var causes []schemas.EventCause
	for _, g := range groups {
		causes = append(causes, g.cause(spec))
	}
	slices.SortFunc(causes, func(a, b schemas.EventCause) int {
		return cmp.Or(cmp.Compare(b.Workloads, a.Workloads), cmp.Compare(a.Reason, b.Reason))
	})
	return causes
}

// group has the obstacles of one reason.
type group struct {
	first     schemas.ComponentID
	obstacle  schemas.EventObstacle // of the first workload
	workloads map[schemas.ComponentID]bool
	commands  map[string]bool // the empty one stands for obstacles that have none
}

func (g *group) cause(spec *schemas.EventSpec) schemas.EventCause {
	c := schemas.EventCause{
		Reason: g.obstacle.Reason, Remedy: remedy(spec, g.obstacle.Reason),
		Workloads: int32(len(g.workloads)), Commands: int32(len(g.commands)),
		Example: g.first.String(), Message: g.obstacle.Message,
	}
	if g.commands[""] {
		c.Commands--
	}
	if len(g.commands) == 1 && len(g.obstacle.Command) <= longestCommand {
		c.Command = g.obstacle.Command
	}
	if letters := []rune(c.Message); len(letters) > longestMessage {
		c.Message = string(letters[:longestMessage-1]) + "…"
	}
	return c
}
