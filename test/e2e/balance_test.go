//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	results "github.com/self-scaling/self-scaling/store/daily"
)

// The daily balance says what the autoscaler alone would have done. Its replay must agree with
// what there really was: a load that rises and falls, and a floor that comes and goes. It has the
// real number of pods, or one more or less, in at least 95 % of the minutes.
func TestBalance(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	const (
		bucket = 15 * time.Minute
		least  = 30 // minutes that must be compared
	)
	clock := func(at time.Time) string { return at.UTC().Format("15:04") }
	begin := time.Now().UTC().Truncate(bucket).Add(bucket)
	r := newRelease(t, c)
	r.deploy(t,
		workload{name: "web", cpu: fmt.Sprint(requestCores), hpas: 1,
			load: fmt.Sprintf("-base=.01 -peak=.07 -at=%s -for=9m -start=10s -peers=web", clock(begin.Add(4*time.Minute)))},
		workload{name: "db", cpu: fmt.Sprint(requestCores), hpas: 1, load: "-base=0 -peak=0",
			policy: fmt.Sprintf(`announced: [{name: test, minReplicas: 4, start: "%s", end: "%s"}]`, clock(begin.Add(8*time.Minute)), clock(begin.Add(20*time.Minute)))},
	)
	r.install(t, "controller.replicas=1", "api.enabled=false", "schedules.train.suspend=true")
	store := r.store(t)
	var web, db *results.Balance
	eventually(t, "the balance of the running day", time.Until(begin)+2*bucket+10*time.Minute, func() error {
		head, err := store.Latest(t.Context(), schemas.TodayHead)
		if errors.Is(err, artifact.ErrNotFound) {
			return errors.New("there is none")
		}
		if err != nil {
			return err
		}
		table, err := results.Read(t.Context(), store, head)
		if err != nil {
			return err
		}
		of := func(name string) *results.Balance {
			return table.Of(schemas.ComponentID{Namespace: r.namespace, Service: "shop", Component: name}).Balance
		}
		if web, db = of("web"), of("db"); web == nil || db == nil || web.Minutes < least || db.Minutes < least {
			return fmt.Errorf("web has %+v, db has %+v", web, db)
		}
		return nil
	})
	for name, b := range map[string]*results.Balance{"web": web, "db": db} {
		share := 100 * float64(b.Matched) / float64(b.Minutes)
		t.Logf("FIGURE a replay of %d minutes of %s has the real number of pods within 1 in %.0f %% of them: %+v", b.Minutes, name, share, *b)
		if share < 95 {
			t.Errorf("%s: the replay agrees in %.0f %% of the minutes, want at least 95 %%", name, share)
		}
	}
	if db.With.Hours <= db.Alone.Hours {
		t.Errorf("a floor of 4 for 12 minutes costs nothing: %+v", *db)
	}
}
