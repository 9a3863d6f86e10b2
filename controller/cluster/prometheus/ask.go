package prometheus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/schemas"
)

// question is a query for the times from one to another, both included.
type question struct {
	text     string
	from, to time.Time
	every    time.Duration
}

// askAll returns the answers to questions.
func (s *Source) askAll(ctx context.Context, questions []question) ([]model.Matrix, error) {
	answers := make([]model.Matrix, len(questions))
	g, running := errgroup.WithContext(ctx)
	g.SetLimit(AtOnce)
	for i, q := range questions {
		g.Go(func() (err error) {
			if running.Err() != nil {
				return running.Err() // another one has failed
			}
			answers[i], err = s.ask(running, q)
			return err
		})
	}
	return answers, g.Wait()
}

func (s *Source) ask(ctx context.Context, q question) (model.Matrix, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	value, _, err := s.api.QueryRange(ctx, q.text, v1.Range{Start: q.from, End: q.to, Step: q.every})
	if err != nil {
		return nil, s.failed(err)
	}
	matrix, ok := value.(model.Matrix)
	if !ok {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "query %s: answer must be a matrix, but is a %s", s.url, value.Type())
	}
	return matrix, nil
}

// Lacking returns the first warning of the server that an answer may lack data, as of Thanos if a
// store is away. It returns "" if there was none.
func (s *Source) Lacking() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lacking
}

// beyondLimit matches how Prometheus, VictoriaMetrics, Thanos and Mimir refuse a query as too much.
var beyondLimit = regexp.MustCompile(`(?i)-search\.max(Points|Samples|Unique|Series|Response|Memory|QueryDuration)|too many (samples|points)|not enough memory|` +
	`exceeded (the )?(maximum|\w+ limit)|exceeds the limit|query timed out|"errorType":"timeout"`)

// tooLarge reports whether a smaller query may succeed. A server that gives up answers with
// 503 or 504, and a proxy may cut a long answer off.
func tooLarge(err error) bool {
	var e *v1.Error
	if errors.As(err, &e) {
		return e.Type == "422" || !strings.HasSuffix(e.Msg, ": 429") && beyondLimit.MatchString(e.Msg+e.Detail) ||
			e.Type == v1.ErrExec || e.Type == v1.ErrTimeout || e.Type == v1.ErrServer && (strings.HasSuffix(e.Msg, "503") || strings.HasSuffix(e.Msg, "504")) ||
			e.Type == v1.ErrBadResponse && strings.Contains(e.Msg, "unexpected end of JSON input")
	}
	return errors.Is(err, errLong) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, io.ErrUnexpectedEOF)
}

// errLong is the error for an answer that is too long to be read.
var errLong = fmt.Errorf("the answer has more than %d MiB", MaxAnswer>>20)

// limited returns a client that reads at most [MaxAnswer] bytes of an answer.
func limited(client *http.Client) *http.Client {
	out := http.Client{Transport: api.DefaultRoundTripper}
	if client != nil {
		out = *client
	}
	if out.Transport == nil {
		out.Transport = http.DefaultTransport
	}
	out.Transport = limit{out.Transport}
	return &out
}

type limit struct{ http.RoundTripper }

func (l limit) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := l.RoundTripper.RoundTrip(r)
	if err == nil {
		answer.Body = &body{answer.Body, MaxAnswer}
	}
	return answer, err
}

// body is that of an answer. Left is the number of bytes that may still be read.
type body struct {
	io.ReadCloser
	left int
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if b.left -= n; b.left < 0 {
		return 0, errLong
	}
	return n, err
}

// failed returns the error of a query with a code that tells who must act.
func (s *Source) failed(err error) error {
	var e *v1.Error
	if !errors.As(err, &e) {
		return schemas.Errorf(schemas.CodeUnavailable, "query %s: %w", s.url, err)
	}
	switch {
	case e.Type == v1.ErrClient && (strings.HasSuffix(e.Msg, "401") || strings.HasSuffix(e.Msg, "403")):
		return schemas.Errorf(schemas.CodeInvalidConfig, "query %s: the server refuses the login: give user, token or the header of a tenant with --prometheus-config, or prometheus.existingSecret of the chart: %w", s.url, err)
	case e.Type == v1.ErrClient && strings.HasSuffix(e.Msg, "404"):
		return schemas.Errorf(schemas.CodeInvalidConfig, "query %s: there is no API of Prometheus: the URL may need a path, such as /prometheus: %w", s.url, err)
	case e.Type == v1.ErrClient && strings.HasSuffix(e.Msg, "429"):
		return schemas.Errorf(schemas.CodeUnavailable, "query %s: the server has too many requests, and waiting has not helped: %w", s.url, err)
	case e.Type == v1.ErrBadData || e.Type == v1.ErrClient:
		return schemas.Errorf(schemas.CodeInvalidConfig, "query %s: %w", s.url, err)
	case e.Type == v1.ErrBadResponse:
		return schemas.Errorf(schemas.CodeUnavailable, "query %s: the answer is not one of Prometheus, but perhaps the page of a proxy: %w", s.url, err)
	}
	return schemas.Errorf(schemas.CodeUnavailable, "query %s: %w", s.url, err)
}
