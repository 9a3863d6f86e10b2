package plugins

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// Names of the Permit plugins.
const (
	CooldownName = "Cooldown"
	BudgetName   = "Budget"
	CapacityName = replicas.ClampCapacity
)

var (
	_ framework.PermitPlugin = (*Cooldown)(nil)
	_ framework.PermitPlugin = (*Budget)(nil)
	_ framework.RunStarter   = (*Budget)(nil)
	_ framework.PermitPlugin = Capacity{}
)

// Cooldown keeps a floor for some time after it was changed.
type Cooldown struct {
	// Raise and Lower are how long a floor stays before it may be raised or
	// lowered: not at all and 10 minutes unless said otherwise, because a late
	// rise costs users and a late fall costs only replicas.
	Raise framework.Duration `json:"raise"`
	Lower framework.Duration `json:"lower"`
}

func newCooldown(args []byte) (framework.Plugin, error) {
	p := &Cooldown{Lower: framework.Duration(10 * time.Minute)}
	if err := framework.DecodeArgs(args, p); err != nil {
		return nil, err
	}
	if p.Raise < 0 || p.Lower < 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "raise and lower must not be negative, but are %s and %s", p.Raise, p.Lower)
	}
	return p, nil
}

// Name returns [CooldownName].
func (*Cooldown) Name() string { return CooldownName }

// Permit waits while the floor is too young.
func (p *Cooldown) Permit(_ context.Context, _ *framework.CycleState, _ *framework.Candidate, d *schemas.Decision) *framework.Status {
	if d.PreviousSince == nil {
		return nil
	}
	need := time.Duration(p.Raise)
	switch d.Reason {
	case schemas.FloorRaised:
	case schemas.FloorLowered:
		if len(d.Moves) > 0 && d.Policy.QuantileFrom == schemas.FromReplay {
			return nil // the replay has chosen a floor that falls with the forecast
		}
		need = time.Duration(p.Lower)
	default:
		return nil
	}
	if age := max(0, d.Time.Sub(*d.PreviousSince)); age < need {
		return framework.NewStatus(framework.Wait, schemas.CoolingDown, fmt.Sprintf("the floor of %d was set %s ago; it stays for %s", *d.PreviousReplicas, age, need))
	}
	return nil
}

// Budget limits how many floors change in one run, so that a bad model or a
// changed policy cannot move a whole cluster at once. Only components in mode
// Auto count.
type Budget struct {
	// Changes is how many floors may change in one run; 0 means no limit.
	Changes int `json:"changes"`

	mu   sync.Mutex
	used int
}

func newBudget(args []byte) (framework.Plugin, error) {
	p := &Budget{}
	if err := framework.DecodeArgs(args, p); err != nil {
		return nil, err
	}
	if p.Changes < 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "changes must not be negative, but is %d", p.Changes)
	}
	return p, nil
}

// Name returns [BudgetName].
func (*Budget) Name() string { return BudgetName }

// StartRun forgets the changes of the run before.
func (p *Budget) StartRun(string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used = 0
}

// Permit waits once the budget is used up.
func (p *Budget) Permit(_ context.Context, _ *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	if p.Changes == 0 || c.Policy.Mode != schemas.Auto || d.Reason == schemas.FloorKept || d.PreviousReplicas != nil && *d.PreviousReplicas == d.MinReplicas {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.used >= p.Changes {
		return framework.NewStatus(framework.Wait, schemas.BudgetExhausted, fmt.Sprintf("%d floors have changed in this run; more must wait for the next", p.Changes))
	}
	p.used++
	return nil
}

// Capacity cuts a rise to what the cluster can hold: pods that stay pending
// serve nobody and may push others out.
type Capacity struct{}

// Name returns [CapacityName].
func (Capacity) Name() string { return CapacityName }

// Permit reads how many more pods fit. It never goes below the pods that run
// and the operator's own minReplicas.
func (Capacity) Permit(_ context.Context, _ *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	top := c.Room()
	if d.MinReplicas > top {
		message := fmt.Sprintf("there is room for only %d pods in addition to the present %d", max(0, *c.Target.CapacityLeft), c.Target.CurrentReplicas)
		if why := c.Target.CapacityReason; why != "" {
			message += ": " + why
		}
		replicas.Limit(d, CapacityName, top, message)
	}
	for i := range d.Moves { // a late run lets the floor rise further
		d.Moves[i].MinReplicas = min(d.Moves[i].MinReplicas, top)
	}
	return nil
}
