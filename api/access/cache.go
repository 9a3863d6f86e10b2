package access

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"
	"k8s.io/utils/clock"
	"k8s.io/utils/lru"
)

const (
	// acceptedFor is how long a valid token or a granted right is remembered. A right that
	// is revoked stays in force for as long.
	acceptedFor = 30 * time.Second
	// refusedFor is how long a refusal is remembered.
	refusedFor = 10 * time.Second
	// entries is the number of tokens, of rights and of addresses that are remembered.
	entries = 4096
	// newTokens is the number of unknown tokens a second from one address that reach the
	// reviewer. The limit protects the API server from callers that guess tokens, and leaves
	// room for the others.
	newTokens = 10
)

// Cache implements [Reviewer] and remembers the answers of another one. It does not remember
// errors.
type Cache struct {
	reviewer Reviewer
	clock    clock.PassiveClock
	tokens   *lru.Cache
	known    *lru.Cache // tokens that were valid when they were last looked at
	rights   *lru.Cache
	limits   *lru.Cache // of *rate.Limiter, by address
	asking   singleflight.Group

	searching sync.Mutex
	searches  *lru.Cache // of *search, by user and right
}

// NewCache returns a cache in front of a reviewer.
func NewCache(r Reviewer, c clock.PassiveClock) *Cache {
	return &Cache{reviewer: r, clock: c, tokens: lru.New(entries), known: lru.New(entries), rights: lru.New(entries), limits: lru.New(entries), searches: lru.New(searches)}
}

// remembered is an answer, valid until an instant.
type remembered struct {
	until time.Time
	user  User
	yes   bool
}

// Review returns the owner of a token, as [Reviewer] does. It returns [ErrBusy] while too
// many unknown tokens come from the caller's address.
func (c *Cache) Review(ctx context.Context, token, address string) (User, error) {
	// The cache holds no token, only its hash.
	key := sha256.Sum256([]byte(token))
	if r, ok := c.get(c.tokens, key); ok {
		return r.user, refusal(r.yes)
	}
	v, err := c.once(ctx, "token ", c.tokens, key, func(ctx context.Context) (remembered, error) {
		// A token that was valid is looked at again, however many others there are.
		if _, known := c.known.Get(key); !known && !c.recognizes(ctx, token) && !c.admits(address) {
			return remembered{}, ErrBusy
		}
		u, err := c.reviewer.Review(ctx, token)
		switch {
		case err == nil:
			c.known.Add(key, nil)
		case errors.Is(err, ErrUnauthenticated):
			c.known.Remove(key)
		default:
			return remembered{}, err
		}
		return remembered{user: u, yes: err == nil}, nil
	})
	if err != nil {
		return User{}, err
	}
	return v.user, refusal(v.yes)
}

func (c *Cache) recognizes(ctx context.Context, token string) bool {
	r, ok := c.reviewer.(Recognizer)
	return ok && r.Recognizes(ctx, token)
}

// admits reports whether one more unknown token from an address is looked at. An
// address that has been forgotten begins anew.
func (c *Cache) admits(address string) bool {
	limit, ok := c.limits.Get(address)
	if !ok {
		// Two first tokens at once may each make one; a few more are let through.
		limit = rate.NewLimiter(newTokens, newTokens)
		c.limits.Add(address, limit)
	}
	return limit.(*rate.Limiter).AllowN(c.clock.Now(), 1)
}

func refusal(yes bool) error {
	if yes {
		return nil
	}
	return ErrUnauthenticated
}

// Allows reports whether a user may do something, as [Reviewer] does.
func (c *Cache) Allows(ctx context.Context, u User, a Action) (bool, error) {
	key := rightsKey(u, a)
	if r, ok := c.get(c.rights, key); ok {
		return r.yes, nil
	}
	v, err := c.once(ctx, "right ", c.rights, key, func(ctx context.Context) (remembered, error) {
		yes, err := c.reviewer.Allows(ctx, u, a)
		if err != nil {
			return remembered{}, err
		}
		return remembered{yes: yes}, nil
	})
	return v.yes, err
}

// rightsKey hashes all that rights depend on, including groups and extras.
func rightsKey(u User, a Action) [sha256.Size]byte {
	var b strings.Builder
	write := func(parts ...string) {
		for _, p := range parts {
			b.WriteString(p)
			b.WriteByte(0)
		}
		b.WriteByte(1)
	}
	write(a.Verb, a.Resource, a.Namespace, u.Name, u.UID)
	write(u.Groups...)
	extras := make([]string, 0, len(u.Extra))
	for name := range u.Extra {
		extras = append(extras, name)
	}
	slices.Sort(extras)
	for _, name := range extras {
		write(name)
		write(u.Extra[name]...)
	}
	return sha256.Sum256([]byte(b.String()))
}

func (c *Cache) get(from *lru.Cache, key any) (remembered, bool) {
	v, ok := from.Get(key)
	if !ok {
		return remembered{}, false
	}
	r := v.(remembered)
	return r, c.clock.Now().Before(r.until)
}

func (c *Cache) put(to *lru.Cache, key any, r remembered) remembered {
	r.until = c.clock.Now().Add(refusedFor)
	if r.yes {
		r.until = c.clock.Now().Add(acceptedFor)
	}
	to.Add(key, r)
	return r
}

// once puts a question to the reviewer once, however many callers wait for the answer, and
// remembers it. A caller whose context ends does not cancel the question for the others.
func (c *Cache) once(ctx context.Context, kind string, answers *lru.Cache, key [sha256.Size]byte, ask func(context.Context) (remembered, error)) (remembered, error) {
	answer := c.asking.DoChan(kind+string(key[:]), func() (any, error) {
		// Another caller may have got the answer in the meantime.
		if r, ok := c.get(answers, key); ok {
			return r, nil
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		r, err := ask(ctx)
		if err != nil {
			return remembered{}, err
		}
		return c.put(answers, key, r), nil
	})
	select {
	case r := <-answer:
		v, _ := r.Val.(remembered)
		return v, r.Err
	case <-ctx.Done():
		return remembered{}, ctx.Err()
	}
}
