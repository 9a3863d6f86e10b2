package bind

import (
	"maps"
	"sync"
	"time"
)

// The shortest and the longest wait after a write has failed again.
const (
	firstBackoff = time.Second
	lastBackoff  = 30 * time.Second
	// forgetAfter is the time after which an object that nobody has tried again begins anew.
	forgetAfter = 5 * time.Minute
)

// backoff makes an object whose writes keep failing wait longer each time, without delaying the others.
// The first failure may be repeated at once.
type backoff struct {
	mu       sync.Mutex
	failures map[string]failure
}

type failure struct {
	err   error
	wait  time.Duration
	until time.Time
}

// waits returns the last error of an object that must not be tried yet, and otherwise nil.
func (b *backoff) waits(key string, now time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if f := b.failures[key]; f.wait > firstBackoff && now.Before(f.until) {
		return f.err
	}
	return nil
}

// note records the result of an attempt.
func (b *backoff) note(key string, err error, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil {
		delete(b.failures, key)
		return
	}
	if b.failures == nil {
		b.failures = map[string]failure{}
	}
	wait := min(max(firstBackoff, 2*b.failures[key].wait), lastBackoff)
	b.failures[key] = failure{err, wait, now.Add(wait)}
}

// next returns the first instant after now at which a wait ends, or zero.
func (b *backoff) next(now time.Time) (first time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, f := range b.failures {
		if f.until.After(now) && (first.IsZero() || f.until.Before(first)) {
			first = f.until
		}
	}
	return first
}

// prune forgets the failures of objects that nobody tries any more.
func (b *backoff) prune(now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.failures, func(_ string, f failure) bool { return now.Sub(f.until) > forgetAfter })
}
