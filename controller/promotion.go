package controller

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/controller/internal/promotion"
	"github.com/self-scaling/self-scaling/schemas"
)

// promotionTimeout bounds a turn that reads four weeks of results and promotes a thousand components.
const promotionTimeout = 5 * time.Minute

// promoter is a [Cluster] whose components can go from mode Shadow to Auto by their results.
type promoter interface {
	// Trials returns the components that the last Discover found in mode Shadow.
	Trials() []promotion.Trial
	// SetVerdicts sets what the next Publish says about them.
	SetVerdicts(map[schemas.ComponentID]promotion.Verdict)
	// Promote puts a component into mode Auto, and records the evidence.
	Promote(ctx context.Context, id schemas.ComponentID, evidence string) error
	// WithdrawPromotions removes the records of promotions that the defaults no longer ask for.
	WithdrawPromotions(context.Context) error
}

// promotions has the state of the task promotion.
type promotions struct {
	*Controller
	cluster  promoter
	evidence promotion.Evidence
}

// turn judges the components in mode Shadow, and promotes those for which the defaults ask for it.
func (p *promotions) turn(ctx context.Context, now time.Time) (time.Time, error) {
	return time.Time{}, errors.Join(p.cluster.WithdrawPromotions(ctx), p.judge(ctx, now))
}

func (p *promotions) judge(ctx context.Context, now time.Time) error {
	p.mu.Lock()
	known, head := p.facts.known, p.facts.daily
	p.mu.Unlock()
	trials := p.cluster.Trials()
	if !known || len(trials) == 0 {
		return nil
	}
	days := 0
	for i := range trials {
		days = max(days, trials[i].Days)
	}
	store, err := p.config.Store(ctx)
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	if err := p.evidence.Read(ctx, store, head, days); err != nil {
		return fmt.Errorf("read the results of the last days: %w", err)
	}
	verdicts := make(map[schemas.ComponentID]promotion.Verdict, len(trials))
	var failures []error
	for i := range trials {
		t := &trials[i]
		v := p.evidence.Judge(t, now)
		if v.Ready && t.Entry == "" {
			v.Message += " No entry of the defaults promotes it, so set its mode yourself."
		} else if v.Ready && t.ReadOnly {
			v.Message += " It is promoted once you upgrade the installation with --set readOnly=false."
		} else if v.Ready {
			if err := p.promote(ctx, t, v.Message); err != nil {
				failures = append(failures, err)
			}
		}
		verdicts[t.ID] = v
	}
	p.cluster.SetVerdicts(verdicts)
	if len(failures) > 0 {
		return fmt.Errorf("%d components could not be promoted: %w", len(failures), failures[0])
	}
	return nil
}

func (p *promotions) promote(ctx context.Context, t *promotion.Trial, evidence string) error {
	if err := p.cluster.Promote(ctx, t.ID, evidence); err != nil {
		return err
	}
	p.config.Logger.InfoContext(ctx, "component promoted", "component", t.ID.String(), "evidence", evidence)
	p.config.Notify(Notice{t.ID.Namespace, t.ID.Service, false, "Promoted", fmt.Sprintf("%s: its mode is now Auto, by promoteAfter of %s. %s", t.ID.Component, t.Entry, evidence)})
	return nil
}
