package floor

import "github.com/self-scaling/self-scaling/schemas"

// Reasons for which a workload does not keep all of its record. Each is a clause for a message.
const (
	Paused      = "it is paused"
	NoHPAWanted = "createHPA is not set"
	// OnlyTuning restores the user's target and window, and leaves the floor.
	OnlyTuning = "its tuned CPU target and scale-down window are no longer safe"
)

// Facts are what is known about a workload that has a floor. What is unknown has the zero value, and ends
// no floor: a policy that cannot be read is probably only misspelled, so its floor stays until it expires.
type Facts struct {
	// Gone says why the workload is known to be gone.
	Gone   string
	Paused bool
	// Mode is that of its policy.
	Mode schemas.Mode
	// UnwantedHPA means that self-scaling has created its HPA, and the policy no longer asks for one.
	UnwantedHPA bool
	// Hindrance says why it cannot be scaled.
	Hindrance string
	// Distrusted means that the controller no longer trusts its decision, for example because its pods
	// are saturated below the raised target.
	Distrusted bool
}

// Reason says why the workload may not keep its record as it is. It is empty if it may.
func (f Facts) Reason() string {
	switch {
	case f.Gone != "":
		return f.Gone
	case f.Paused:
		return Paused
	case f.Mode != "" && f.Mode != schemas.Auto:
		return "the mode is " + string(f.Mode)
	case f.UnwantedHPA:
		return NoHPAWanted
	case f.Hindrance != "":
		return f.Hindrance
	case f.Distrusted:
		return OnlyTuning
	}
	return ""
}

// IntentFor returns what follows from a [Facts.Reason]. Conflict names what else scales the workload, and
// may be empty. Without a reason or a conflict, the action is the given one.
func IntentFor(reason, conflict string, otherwise Action) Intent {
	switch {
	case reason == Paused: // an HPA of self-scaling goes on scaling by usage
		return Intent{Action: Release, Why: reason}
	case conflict != "" && (reason == "" || reason == OnlyTuning || reason == conflict):
		return Intent{Action: Withdraw, Why: conflict}
	case reason == OnlyTuning:
		return Intent{Action: Untune}
	case reason != "":
		return Intent{Action: Remove, Why: reason, InShadow: conflict == "" && reason == Facts{Mode: schemas.Shadow}.Reason()}
	}
	return Intent{Action: otherwise}
}
