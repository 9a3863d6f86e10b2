// Package delegate lets the API program leave its changes to the controller. The API program
// answers people, and so it is the one that an attacker reaches first. It can neither create pods
// nor write to the store: a [Client] asks the controller for it, which has a [Handler].
//
// The API program proves who it is by a token of its service account for the audience [Audience].
package delegate

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// Audience is the audience of the token that a [Client] sends. Only a controller accepts it.
const Audience = "self-scaling-controller"

// TokenPath is the path at which the chart mounts that token.
const TokenPath = "/var/run/secrets/self-scaling/token"

// Changes are the changes that the API program leaves to the controller.
type Changes interface {
	// Submit starts a run, see [workflows.Submitter].
	Submit(ctx context.Context, r workflows.Request) (workflows.Run, error)
	// Stop stops a run, see [workflows.Submitter].
	Stop(ctx context.Context, runID string) error
	// SetTrainValues writes the train values.
	SetTrainValues(ctx context.Context, v TrainValues) error
	// RollBack makes earlier models the current ones again.
	RollBack(ctx context.Context, r Rollback) (wire.RolledBack, error)
	// Sweep deletes the data that the retention no longer keeps, and returns the number of
	// deleted objects.
	Sweep(ctx context.Context) (int, error)
}

// EventChecker is implemented by [Changes] that also check ScalingEvents. A check changes nothing, but its dry run
// needs the right to change autoscalers.
type EventChecker interface {
	CheckEvent(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error)
}

// TrainValues are the train values, in days.
type TrainValues struct{ History, Future int }

// Rollback asks for earlier models. From is the number of the entry that the caller knows as the
// current one, or 0.
type Rollback struct {
	From uint64
	wire.Rollback
}

// Path is the beginning of the paths at which a [Handler] answers.
const Path = "/changes/"

// change is a kind of change, with what is sent for it and what is returned.
type change[In, Out any] struct {
	name string
	// repeat says that a second request does no harm if the response to the first one is lost.
	repeat bool
	// timeout is the time limit of one attempt.
	timeout time.Duration
}

// The API program must answer a request within 30 seconds, unless it deletes data.
const short = 8 * time.Second

var (
	submit      = change[workflows.Request, workflows.Run]{"submit", true, short}
	stop        = change[string, struct{}]{"stop", true, short}
	trainValues = change[TrainValues, struct{}]{"train-values", true, short}
	rollBack    = change[Rollback, wire.RolledBack]{"rollback", false, 2 * short}
	sweep       = change[struct{}, int]{"sweep", true, 10 * time.Minute}
	checkEvent  = change[schemas.ScalingEvent, schemas.ScalingEvent]{"check-event", true, time.Minute}
)
