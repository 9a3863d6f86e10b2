package access

import (
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// Kubernetes cannot list the namespaces in which a user has a right, so each namespace takes a review.
const (
	// searchPace limits these reviews to two a second for each search, on average: its answers are
	// remembered for this time for each namespace. With 500 namespaces, that is about four minutes.
	searchPace = 500 * time.Millisecond
	// searches is the number of searches that are remembered.
	searches = 1024
	// reviewsAtOnce is the number of reviews that one request waits for at a time. It is small, so
	// that the reviews of other callers do not queue up behind them.
	reviewsAtOnce = 8
)

// search remembers in which namespaces a user has one right.
type search struct {
	lock    chan struct{} // a mutex that a request can stop waiting for
	answers map[string]searchAnswer
}

type searchAnswer struct {
	allowed bool
	until   time.Time
}

// Namespaces returns those of the candidates in which a user may perform an action, in their order.
// It ignores the action's own namespace.
//
// To keep the number of reviews low, it first searches the namespaces in which the user may get
// components or, for an action that changes something, update policies. All actions share that search,
// and it is remembered for longer than other answers. The action itself is then reviewed in these
// namespaces only, so a right that is revoked ends as soon as with [Cache.Allows].
func (c *Cache) Namespaces(ctx context.Context, u User, a Action, candidates []string) ([]string, error) {
	basic := Action{Verb: Get, Resource: "components"}
	if a.Verb != Get {
		basic = Action{Verb: Update, Resource: "policies"}
	}
	found, err := c.find(ctx, u, basic, candidates)
	if err != nil {
		return nil, err
	}
	answers, err := reviewEach(ctx, c.Allows, u, a, found)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found, func(namespace string) bool { return !answers[namespace] }), nil
}

// find returns the candidates in which a user had a right at its last review. It bypasses the cache
// of single rights, from which its many refusals would evict everybody else's.
func (c *Cache) find(ctx context.Context, u User, a Action, candidates []string) ([]string, error) {
	s := c.searchOf(u, a)
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	now := c.clock.Now()
	maps.DeleteFunc(s.answers, func(_ string, old searchAnswer) bool { return !now.Before(old.until) })
	unknown := slices.DeleteFunc(slices.Clone(candidates), func(namespace string) bool {
		_, known := s.answers[namespace]
		return known
	})
	answers, err := reviewEach(ctx, c.reviewer.Allows, u, a, unknown)
	// Also after an error, so that the next request continues where this one has ended.
	until := now.Add(max(refusedFor, time.Duration(len(candidates))*searchPace))
	for namespace, allowed := range answers {
		s.answers[namespace] = searchAnswer{allowed, until}
	}
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(candidates), func(namespace string) bool { return !s.answers[namespace].allowed }), nil
}

func (c *Cache) searchOf(u User, a Action) *search {
	key := rightsKey(u, a)
	c.searching.Lock()
	defer c.searching.Unlock()
	if s, ok := c.searches.Get(key); ok {
		return s.(*search)
	}
	s := &search{lock: make(chan struct{}, 1), answers: map[string]searchAnswer{}}
	c.searches.Add(key, s)
	return s
}

// reviewEach reviews an action in each namespace. With an error, it returns the answers that it has.
func reviewEach(ctx context.Context, allows func(context.Context, User, Action) (bool, error), u User, a Action, namespaces []string) (map[string]bool, error) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(reviewsAtOnce)
	results := make([]*bool, len(namespaces))
	for i, namespace := range namespaces {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			allowed, err := allows(ctx, u, Action{Verb: a.Verb, Resource: a.Resource, Namespace: namespace})
			if err == nil {
				results[i] = &allowed
			}
			return err
		})
	}
	err := group.Wait()
	answers := make(map[string]bool, len(namespaces))
	for i, allowed := range results {
		if allowed != nil {
			answers[namespaces[i]] = *allowed
		}
	}
	return answers, err
}
