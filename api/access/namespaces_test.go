package access_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/schemas"
)

// bindings allows everything in some namespaces, and counts its reviews.
type bindings struct {
	access.Reviewer

	mu      sync.Mutex
	bound   []string
	failing string // a namespace whose reviews fail
	reviews int
}

func (b *bindings) Allows(_ context.Context, _ access.User, a access.Action) (bool, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reviews++
	if a.Namespace == b.failing {
		return false, schemas.Errorf(schemas.CodeUnavailable, "no answer")
	}
	return slices.Contains(b.bound, a.Namespace), nil
}

func numberedNamespaces(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("n%03d", i))
	}
	return names
}

func TestFiveHundredNamespacesAreSearchedOnce(t *testing.T) {
	cluster, clock := &bindings{bound: []string{"n007", "n300"}}, clocktesting.NewFakePassiveClock(start)
	c, all := access.NewCache(cluster, clock), numberedNamespaces(500)
	want := func(resource string, namespaces ...string) {
		t.Helper()
		got, err := c.Namespaces(t.Context(), access.User{Name: "alice"}, access.Action{Verb: access.Get, Resource: resource}, all)
		if err != nil || !slices.Equal(got, namespaces) {
			t.Errorf("after %s, the namespaces for %s are %q (%v), want %q", clock.Since(start), resource, got, err, namespaces)
		}
	}
	var page sync.WaitGroup
	for _, resource := range []string{"status", "components", "components", "decisions"} {
		page.Go(func() { want(resource, "n007", "n300") })
	}
	page.Wait()
	if cluster.reviews != 500+3*2 {
		t.Errorf("%d reviews, want one for each namespace, and one for each resource in the user's two", cluster.reviews)
	}

	// A new namespace counts at once.
	all = append(all, "new")
	cluster.bound = []string{"n007", "n300", "new"}
	want("components", "n007", "n300", "new")

	// A deleted binding ends long before the next search, which finds a new binding.
	cluster.bound, cluster.reviews = []string{"n007", "n008"}, 0
	clock.SetTime(start.Add(31 * time.Second))
	want("components", "n007")
	if cluster.reviews != 3 {
		t.Errorf("%d reviews, want one for each of the three namespaces that were found", cluster.reviews)
	}
	clock.SetTime(start.Add(251 * time.Second))
	want("components", "n007", "n008")
}

func TestAFailedSearchAllowsNothingAndIsContinued(t *testing.T) {
	cluster := &bindings{bound: []string{"n007", "n400"}, failing: "n400"}
	c, all := access.NewCache(cluster, clocktesting.NewFakePassiveClock(start)), numberedNamespaces(500)
	alice, read := access.User{Name: "alice"}, access.Action{Verb: access.Get, Resource: "components"}
	got, err := c.Namespaces(t.Context(), alice, read, all)
	if schemas.CodeOf(err) != schemas.CodeUnavailable || len(got) > 0 {
		t.Fatalf("the namespaces are %q with the error %v, want none and an error", got, err)
	}
	cluster.failing, cluster.reviews = "", 0
	got, err = c.Namespaces(t.Context(), alice, read, all)
	if err != nil || !slices.Equal(got, cluster.bound) || cluster.reviews > 150 {
		t.Errorf("the namespaces are %q (%v) after %d more reviews, want %q after about 100", got, err, cluster.reviews, cluster.bound)
	}
}
