package api_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestAFloorHoldsUntilItsDecisionExpires(t *testing.T) {
	w := apitest.New(t, []schemas.ComponentID{web, db})
	if got, err := w.Server.Floor(web); got != 0 || err != nil {
		t.Errorf("before a decision, the floor is %d (%v), want 0", got, err)
	}
	w.Fill(t, []schemas.ComponentID{web, db}, 1, 1)
	floor, err := w.Server.Floor(web)
	if floor == 0 || err != nil {
		t.Errorf("after a decision, the floor is %d (%v), want one", floor, err)
	}
	w.Clock.SetTime(apitest.Now.Add(time.Hour))
	if got, err := w.Server.Floor(web); got != 0 || err != nil {
		t.Errorf("an hour after the decision, the floor is %d (%v), want 0", got, err)
	}
	_, err = w.Server.Floor(apitest.Shop("wbe"))
	if want := "namespace prod has no workload shop/wbe; it has shop/db, shop/web"; err == nil || err.Error() != want {
		t.Errorf("of an unknown component, the error is %v, want %q", err, want)
	}
}
