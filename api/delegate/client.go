package delegate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

const (
	// patience is the time for which a client tries to reach a controller, such as while the only
	// one is replaced.
	patience = 12 * time.Second
	// connecting is the time limit of a connection. A pod that is gone does not refuse it.
	connecting = 2 * time.Second
	// maxResponse is the largest size of a response, in bytes.
	maxResponse = 8 << 20
)

// Client asks a controller for changes.
type Client struct {
	base     string
	token    string // path of the file
	patience time.Duration
	web      *http.Client
}

var _ Changes = (*Client)(nil)

// New returns a client of the controller at a URL, such as http://self-scaling-controller.scaling.svc. It
// reads the token from a file for each request, because the kubelet renews it.
func New(controller, tokenFile string) (*Client, error) {
	u, err := url.Parse(controller)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.Fragment != "" {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "controller must be a URL such as http://self-scaling-controller, but is %q", controller)
	}
	return &Client{strings.TrimSuffix(controller, "/"), tokenFile, patience, &http.Client{
		// A new connection finds a controller that is Ready. A Service is not reachable through a proxy.
		Transport:     &http.Transport{DialContext: (&net.Dialer{Timeout: connecting}).DialContext, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Submit implements [Changes].
func (c *Client) Submit(ctx context.Context, r workflows.Request) (workflows.Run, error) {
	return ask(ctx, c, submit, r)
}

// Stop implements [Changes].
func (c *Client) Stop(ctx context.Context, runID string) error {
	_, err := ask(ctx, c, stop, runID)
	return err
}

// SetTrainValues implements [Changes].
func (c *Client) SetTrainValues(ctx context.Context, v TrainValues) error {
	_, err := ask(ctx, c, trainValues, v)
	return err
}

// RollBack implements [Changes].
func (c *Client) RollBack(ctx context.Context, r Rollback) (wire.RolledBack, error) {
	return ask(ctx, c, rollBack, r)
}

// Sweep implements [Changes].
func (c *Client) Sweep(ctx context.Context) (int, error) { return ask(ctx, c, sweep, struct{}{}) }

// CheckEvent implements [EventChecker].
func (c *Client) CheckEvent(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	return ask(ctx, c, checkEvent, e)
}

// Submitter returns a submitter that reads runs by itself, with another submitter, and leaves it to the
// controller to start and stop them.
func (c *Client) Submitter(reader workflows.Submitter) workflows.Submitter {
	return &submitter{reader, c}
}

type submitter struct {
	workflows.Submitter
	controller *Client
}

// Submit implements [workflows.Submitter]. If the response of the controller is lost, Submit looks
// whether the run exists.
func (s *submitter) Submit(ctx context.Context, r workflows.Request) (workflows.Run, error) {
	run, err := s.controller.Submit(ctx, r)
	if schemas.CodeOf(err) != schemas.CodeUnavailable {
		return run, err
	}
	if run, failed := s.Submitter.Get(ctx, r.RunID); failed == nil && answers(&run, &r) {
		return run, nil
	}
	return run, fmt.Errorf("run %s: %w", r.RunID, err)
}

// answers reports whether a run is the one of a request. It has all parameters, also those with a default.
func answers(run *workflows.Run, r *workflows.Request) bool {
	for name, value := range r.Parameters {
		if run.Parameters[name] != value {
			return false
		}
	}
	return run.Pipeline == r.Pipeline
}

// Stop implements [workflows.Submitter].
func (s *submitter) Stop(ctx context.Context, runID string) error {
	return s.controller.Stop(ctx, runID)
}

// silence means that no controller has answered.
type silence struct {
	error
	sent bool // the controller may have made the change
}

// ask asks for a change until a controller answers.
func ask[In, Out any](ctx context.Context, c *Client, what change[In, Out], in In) (out Out, err error) {
	body, err := json.Marshal(in)
	if err != nil {
		return out, schemas.Errorf(schemas.CodeInternal, "change %s: encode: %w", what.name, err)
	}
	end := time.Now().Add(c.patience)
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err = c.once(ctx, what.name, what.timeout, body, &out)
		var silent *silence
		if !errors.As(err, &silent) {
			return out, err
		}
		if silent.sent && !what.repeat {
			return out, schemas.Errorf(schemas.CodeUnavailable, "the controller did not answer, and may have made the change or not: %w", silent.error)
		}
		if ctx.Err() != nil || time.Now().Add(pause).After(end) {
			return out, schemas.Errorf(schemas.CodeUnavailable, "only the controller can do this, and it does not answer: %w", silent.error)
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// once sends one request. It returns a [silence] unless a controller answers.
func (c *Client) once(ctx context.Context, name string, timeout time.Duration, body []byte, out any) error {
	token, err := os.ReadFile(c.token)
	if err != nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "token for the controller: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base+Path+name, bytes.NewReader(body))
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	r.Header.Set("Content-Type", "application/json")
	response, err := c.web.Do(r)
	if err != nil {
		var dial *net.OpError
		return &silence{err, !errors.As(err, &dial) || dial.Op != "dial"}
	}
	defer response.Body.Close()
	data, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return &silence{err, true}
	}
	if response.StatusCode == http.StatusOK {
		if err := json.Unmarshal(data, out); err != nil {
			return &silence{fmt.Errorf("response: %w", err), true}
		}
		return nil
	}
	var f failure
	if err := json.Unmarshal(data, &f); err != nil || f.Code == "" {
		// Another program has answered, such as a proxy or the controller of an earlier version.
		return &silence{fmt.Errorf("%s answers %s", c.base, response.Status), false}
	}
	return schemas.Errorf(f.Code, "%s", f.Message)
}
