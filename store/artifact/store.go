package artifact

import (
	"bytes"
	"context"
	"errors"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/schemas"
)

// Options configure a [Store].
type Options struct {
	// ReadOnly makes every write fail. [Open] then does not probe the store.
	ReadOnly bool
	// OnInvalidHead is called for each damaged head that a call skips, possibly from several
	// goroutines.
	OnInvalidHead func(InvalidHead)
	// Clock tells [Store.Sweep] the age of objects. The default is the real one.
	Clock clock.PassiveClock
}

// Store keeps data files, manifests and heads in a [Bucket]. Several goroutines and several processes
// may use it at once.
type Store struct {
	bucket Bucket
	opts   Options
	span   Span
}

// New returns the store in a bucket. Most programs use [Open].
func New(b Bucket, opts Options) *Store {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	if opts.OnInvalidHead == nil {
		opts.OnInvalidHead = func(InvalidHead) {}
	}
	return &Store{bucket: b, opts: opts}
}

// Through returns a read-only store over a wrapper of the bucket, such as a cache. Close only the
// original store.
func (s *Store) Through(wrap func(Bucket) Bucket) *Store {
	return New(wrap(s.bucket), s.opts).Within(s.span)
}

// Close closes the bucket.
func (s *Store) Close() error { return s.bucket.Close() }

// checkWritable returns an error if the store is read-only. Every method that writes calls it first.
func (s *Store) checkWritable() error {
	if s.opts.ReadOnly {
		return schemas.Errorf(schemas.CodeInvalidConfig, "store is opened read-only")
	}
	return nil
}

// create writes an object that must not exist yet. It succeeds if the object has exactly these bytes
// afterwards, even if [Bucket.Create] returned an error. If the object has other bytes, create returns
// them and an error that wraps [ErrExists].
func (s *Store) create(ctx context.Context, key string, data []byte) (existing []byte, err error) {
	err = s.bucket.Create(ctx, key, data)
	if err == nil {
		return nil, nil
	}
	got, readErr := s.bucket.Get(ctx, key)
	switch {
	case readErr == nil && bytes.Equal(got, data):
		return nil, nil
	case !errors.Is(err, ErrExists):
		// The caller has to try again, whatever the result of the read.
		return nil, err
	case errors.Is(readErr, ErrNotFound):
		return nil, schemas.Errorf(schemas.CodeUnavailable, "create %s: an object that stood there is gone again", key)
	case readErr != nil:
		return nil, readErr
	}
	return got, err
}
