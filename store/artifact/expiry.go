package artifact

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Expiry has the ages from which a sweep deletes the results of runs. 0 keeps them for good. The newest
// valid head of a pipeline always stays, with all its files.
type Expiry struct {
	// Forecasts is the age for the files of forecasts, and for the patterns of real-time floors. Their heads
	// stay for the decisions.
	Forecasts time.Duration
	// Decisions is the age for the heads of [schemas.ForecastsHead].
	Decisions time.Duration
	// Balances is the age for the heads of [schemas.DailyHead].
	Balances time.Duration
	// OldStore lets results expire in a store whose first forecasts lack [ExpiresLabel], too. The
	// version that began such a store has promised to keep them.
	OldStore bool
}

// ExpiresLabel marks the heads of a version whose results expire.
const ExpiresLabel = "expires"

// The shortest ages. Accuracy is judged on yesterday's forecasts, and drift on those of two days. The
// guard of the nightly choice reads a week of balances.
const (
	minForecasts = 48 * time.Hour
	minBalances  = 8 * 24 * time.Hour
)

// DefaultExpiry keeps the forecasts that accuracy needs, a fortnight of decisions and a year of balances.
func DefaultExpiry() Expiry {
	return Expiry{Forecasts: minForecasts, Decisions: 14 * 24 * time.Hour, Balances: 366 * 24 * time.Hour}
}

func (e Expiry) validate() error {
	for _, x := range []struct {
		name       string
		age, least time.Duration
	}{{"forecasts", e.Forecasts, minForecasts}, {"decisions", e.Decisions, max(minForecasts, e.Forecasts)}, {"balances", e.Balances, minBalances}} {
		if x.age != 0 && x.age < x.least {
			return schemas.Errorf(schemas.CodeInvalidConfig, "%s must be kept for at least %s, or 0s for good, but are kept for %s", x.name, x.least, x.age)
		}
	}
	if e.Forecasts == 0 && e.Decisions != 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "decisions must be kept for good (0s) if forecasts are, but are kept for %s", e.Decisions)
	}
	return nil
}

func (e Expiry) endsHead(p schemas.Pipeline, age time.Duration) bool {
	return p == schemas.ForecastsHead && beyond(age, e.Decisions) || p == schemas.DailyHead && beyond(age, e.Balances)
}

func (e Expiry) endsFile(f File, age time.Duration) bool {
	table, _, _ := strings.Cut(f.Schema, ".")
	return (table == "forecasts" || table == "metricforecasts" || table == "patterns") && beyond(age, e.Forecasts)
}

func beyond(age, limit time.Duration) bool { return limit > 0 && age > limit }

// spareOldStore lets nothing expire without its owner's consent. If the first head is gone, results have
// expired before. If it is damaged, the store may be an old one.
func (w *sweep) spareOldStore(ctx context.Context) error {
	if e := w.options.Expiry; e.OldStore || e == (Expiry{}) {
		return nil
	}
	first, err := w.store.ReadHead(ctx, schemas.ForecastsHead, 1)
	switch {
	case errors.Is(err, ErrNotFound):
	case err != nil && !invalid(err):
		return fmt.Errorf("sweep: %w", err)
	case first.Manifest.Labels[ExpiresLabel] == "":
		w.options.Expiry, w.report.Spared = Expiry{}, true
	}
	return nil
}
