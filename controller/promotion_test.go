package controller

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/internal/promotion"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
)

// shadowCluster refuses to promote the component frozen.
type shadowCluster struct {
	trials   []promotion.Trial
	verdicts map[schemas.ComponentID]promotion.Verdict
	promoted []string
}

func (c *shadowCluster) Trials() []promotion.Trial                               { return c.trials }
func (c *shadowCluster) SetVerdicts(v map[schemas.ComponentID]promotion.Verdict) { c.verdicts = v }
func (c *shadowCluster) WithdrawPromotions(context.Context) error                { return nil }

func (c *shadowCluster) Promote(_ context.Context, id schemas.ComponentID, _ string) error {
	if id.Component == "frozen" {
		return errors.New("no changes today")
	}
	c.promoted = append(c.promoted, id.Component)
	return nil
}

func TestOnlyAReadyComponentWithAnEntryIsPromoted(t *testing.T) {
	now := time.Date(2026, 3, 16, 1, 0, 0, 0, time.UTC)
	store := artifact.New(membucket.New(nil), artifact.Options{})
	cluster, table := &shadowCluster{}, daily.Table{Day: now.Truncate(day).Add(-day)}
	for _, name := range []string{"frozen", "manual", "new", "web", "readonly"} {
		trial := promotion.Trial{ID: schemas.ComponentID{Service: "shop", Component: name}, Days: 1, Protection: "balanced", Budget: .5, ReadOnly: name == "readonly"}
		if name != "manual" {
			trial.Entry = "defaults[0]"
		}
		if name != "new" {
			table.Of(trial.ID).Balance = &daily.Balance{Shadow: true, Minutes: 1440, Matched: 1440, Alone: daily.Scaling{Short: 20, Hours: 240}, With: daily.Scaling{Hours: 250}}
		}
		cluster.trials = append(cluster.trials, trial)
	}
	if err := daily.Write(t.Context(), store, "test", table); err != nil {
		t.Fatal(err)
	}
	var notices []Notice
	c := &Controller{facts: facts{known: true, daily: 1}, config: Config{
		Store:  func(context.Context) (*artifact.Store, error) { return store, nil },
		Notify: func(n Notice) { notices = append(notices, n) },
		Logger: slog.New(slog.DiscardHandler),
	}}
	_, err := (&promotions{Controller: c, cluster: cluster}).turn(t.Context(), now)
	if err == nil || !strings.Contains(err.Error(), "no changes today") || !slices.Equal(cluster.promoted, []string{"web"}) {
		t.Errorf("promoted are %v, with the error %v", cluster.promoted, err)
	}
	if len(notices) != 1 || notices[0].Reason != "Promoted" || !strings.Contains(notices[0].Message, "0 bad minutes instead of 20") {
		t.Errorf("the Events are %+v", notices)
	}
	if manual, recent := cluster.verdicts[cluster.trials[1].ID], cluster.verdicts[cluster.trials[2].ID]; !manual.Ready || recent.Ready || recent.Message == "" {
		t.Errorf("the verdicts are %+v", cluster.verdicts)
	}
}
