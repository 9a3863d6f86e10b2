// Package s3bucket stores objects in a bucket of an S3 server that supports conditional
// writes (If-None-Match: *), such as AWS and MinIO. [artifact.Store.Probe] tests that
// it does.
//
// The package looks for credentials in this order:
//
// 1. the environment: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or MINIO_ACCESS_KEY
// and
//
//	MINIO_SECRET_KEY
//
// 2. the shared credentials file 3. the platform: a web identity token, or the role of
// a container or an instance
//
// The store's URL never contains credentials. Error messages contain no credentials,
// and only the error code of a server's response.
package s3bucket

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

var _ artifact.Bucket = (*Bucket)(nil)

// Bucket is an [artifact.Bucket] on an S3 server.
type Bucket struct {
	config Config
	core   minio.Core
	idle   func() // closes idle connections
}

// New returns the bucket of a configuration. It looks for credentials, but makes no
// request to the S3 server.
func New(config Config) (*Bucket, error) {
	platform := &agent{}
	config, err := config.complete(platform)
	if err != nil {
		return nil, err
	}
	core, err := minio.NewCore(config.Endpoint, &minio.Options{
		Creds:     config.Credentials,
		Secure:    !config.Insecure,
		Region:    config.Region,
		Transport: closingRefusals{config.Transport},
		// Bucket has its own retries. A conditional write must know whether an
		// earlier attempt may have succeeded.
		MaxRetries: 1,
	})
	if err != nil {
		return nil, config.invalid("%s", err)
	}
	creds, err := core.GetCreds()
	if err != nil || creds.SignerType == credentials.SignatureAnonymous || creds.AccessKeyID == "" {
		if outage := platform.outage.Load(); outage != nil {
			return nil, schemas.Errorf(schemas.CodeUnavailable, "s3: the platform's service for credentials has failed: %w", *outage)
		}
		return nil, config.invalid("no credentials found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give a shared credentials file or a role")
	}
	b := &Bucket{config: config, core: *core, idle: func() {}}
	if t, ok := config.Transport.(interface{ CloseIdleConnections() }); ok {
		b.idle = t.CloseIdleConnections
	}
	return b, nil
}

// Open is the [artifact.Opener] of
//
//	s3://bucket/prefix?endpoint=host:port&region=...&insecure=true&ca=file&timeout=30s
//
// Everything after the bucket's name is optional, see [Config].
func Open(_ context.Context, u *url.URL) (artifact.Bucket, error) {
	config, err := parse(u)
	if err != nil {
		return nil, err
	}
	return New(config)
}

// Close implements [artifact.Bucket].
func (b *Bucket) Close() error {
	b.idle()
	return nil
}

// Get implements [artifact.Bucket].
func (b *Bucket) Get(ctx context.Context, key string) ([]byte, error) {
	if err := artifact.ValidateKey(key); err != nil {
		return nil, err
	}
	var data []byte
	err := b.retry(ctx, "get", key, func(ctx context.Context, alive func()) error {
		body, info, _, err := b.core.GetObject(ctx, b.config.Bucket, b.object(key), minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		defer body.Close()
		var buf bytes.Buffer
		buf.Grow(int(min(max(info.Size, 0), 64<<20)) + bytes.MinRead)
		if _, err := buf.ReadFrom(&watched{body, alive}); err != nil {
			return err
		}
		if int64(buf.Len()) != info.Size {
			return fmt.Errorf("answer has %d of %d bytes", buf.Len(), info.Size)
		}
		data = buf.Bytes()
		return nil
	})
	return data, err
}

// createID is the name of the metadata by which [Bucket.Create] recognizes its own
// object. It is not part of the object's bytes, which are the same after each
// repetition of a step.
const createID = "Selfscaling-Create"

// Create implements [artifact.Bucket].
//
// If the response of an attempt is lost, the object may exist, and the server refuses
// the next attempt. Create then recognizes its own object by a random number that all
// its attempts have in common.
func (b *Bucket) Create(ctx context.Context, key string, data []byte) error {
	id := rand.Text()
	opts := minio.PutObjectOptions{UserMetadata: map[string]string{createID: id}}
	opts.SetMatchETagExcept("*")
	attempts := 0
	err := b.put(ctx, "create", key, data, func() minio.PutObjectOptions { attempts++; return opts })
	if !errors.Is(err, artifact.ErrExists) || attempts == 1 {
		return err
	}
	var found string
	statErr := b.retry(ctx, "read back", key, func(ctx context.Context, _ func()) error {
		info, err := b.core.StatObject(ctx, b.config.Bucket, b.object(key), minio.StatObjectOptions{})
		found = info.UserMetadata[createID]
		return err
	})
	switch {
	case errors.Is(statErr, artifact.ErrNotFound):
		return err
	case statErr != nil:
		return statErr
	case found == id:
		return nil
	}
	return err
}

// Put implements [artifact.Bucket].
func (b *Bucket) Put(ctx context.Context, key string, data []byte) error {
	return b.put(ctx, "put", key, data, func() minio.PutObjectOptions { return minio.PutObjectOptions{} })
}

func (b *Bucket) put(ctx context.Context, op, key string, data []byte, opts func() minio.PutObjectOptions) error {
	if err := artifact.ValidateKey(key); err != nil {
		return err
	}
	sum := sha256.Sum256(data)
	return b.retry(ctx, op, key, func(ctx context.Context, alive func()) error {
		o := opts()
		// The request has a signature over the hash of the body, which the
		// server checks, and not a body that is signed in chunks.
		o.DisableContentSha256 = true
		_, err := b.core.PutObject(ctx, b.config.Bucket, b.object(key), &watched{bytes.NewReader(data), alive},
			int64(len(data)), "", hex.EncodeToString(sum[:]), o)
		return err
	})
}

// List implements [artifact.Bucket].
func (b *Bucket) List(ctx context.Context, prefix string, yield func(artifact.ObjectInfo) bool) error {
	if !artifact.IsPrefix(prefix) {
		return ctx.Err()
	}
	opts := minio.ListObjectsOptions{Prefix: b.object(prefix), Recursive: true}
	for {
		stopped, progress := false, false
		err := b.retry(ctx, "list", prefix, func(ctx context.Context, alive func()) error {
			for o := range b.core.ListObjectsIter(ctx, b.config.Bucket, opts) {
				if o.Err != nil {
					if progress {
						// The next call continues after the last object, with
						// the same number of attempts as the first.
						return errContinue
					}
					return o.Err
				}
				alive()
				opts.StartAfter, progress = o.Key, true
				key := strings.TrimPrefix(o.Key, b.object(""))
				if artifact.ValidateKey(key) != nil {
					continue // not written by this package
				}
				if !yield(artifact.ObjectInfo{Key: key, Size: o.Size, Modified: o.LastModified}) {
					stopped = true
					return nil
				}
				alive()
			}
			// The iterator ends without an error when the context ends.
			return context.Cause(ctx)
		})
		if stopped || !errors.Is(err, errContinue) {
			return err
		}
	}
}

// errContinue ends an attempt of a listing that has returned objects.
var errContinue = errors.New("listing goes on")

// Delete implements [artifact.Bucket].
func (b *Bucket) Delete(ctx context.Context, key string) error {
	if err := artifact.ValidateKey(key); err != nil {
		return err
	}
	err := b.retry(ctx, "delete", key, func(ctx context.Context, _ func()) error {
		return b.core.RemoveObject(ctx, b.config.Bucket, b.object(key), minio.RemoveObjectOptions{})
	})
	if errors.Is(err, artifact.ErrNotFound) {
		return nil
	}
	return err
}

func (b *Bucket) object(key string) string {
	if b.config.Prefix == "" {
		return key
	}
	return b.config.Prefix + "/" + key
}

// MinIO sometimes denies access to a write at the moment when the last other object in
// the same folder is deleted, and allows it a moment later (seen once in some thousand
// such cases). A permission that is really missing is therefore reported a little
// later.
const (
	deniedAttempts = 4
	deniedPause    = 50 * time.Millisecond
)

// retry calls attempt until it succeeds, fails permanently or has failed too often. It
// cancels an attempt that does not call alive within the timeout.
func (b *Bucket) retry(ctx context.Context, op, key string, attempt func(ctx context.Context, alive func()) error) error {
	wait := b.config.Backoff
	for i := 1; ; i++ {
		err := b.attempt(ctx, attempt)
		if err == nil || errors.Is(err, errContinue) {
			return err
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		pause := wait
		switch {
		case denied(err) && i < deniedAttempts:
			pause = min(wait, deniedPause)
		case throttled(err) && i < 2*b.config.Attempts:
			// Some servers allow one write a second for each key. Its writers must not come back together.
			pause += time.Duration(mathrand.Float64() * float64(wait))
		case i >= b.config.Attempts || !temporary(err):
			return b.config.explain(op, key, i, err)
		}
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return context.Cause(ctx)
		}
		wait *= 2
	}
}

func (b *Bucket) attempt(ctx context.Context, f func(ctx context.Context, alive func()) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(b.config.Timeout, func() { cancel(errStalled{b.config.Timeout}) })
	defer watchdog.Stop()
	err := f(ctx, func() { watchdog.Reset(b.config.Timeout) })
	if stalled := (errStalled{}); err != nil && errors.As(context.Cause(ctx), &stalled) {
		return stalled
	}
	return err
}

// errStalled means that a server has neither sent nor received data for a while.
type errStalled struct{ timeout time.Duration }

func (e errStalled) Error() string { return fmt.Sprintf("no progress for %s", e.timeout) }

// watched calls a function at every read.
type watched struct {
	r     io.Reader
	alive func()
}

func (w *watched) Read(p []byte) (int, error) {
	w.alive()
	n, err := w.r.Read(p)
	w.alive()
	return n, err
}
