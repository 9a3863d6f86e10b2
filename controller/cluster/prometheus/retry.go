package prometheus

import (
	"bytes"
	"io"
	"net/http"
	"strconv"
	"time"
)

// A request is repeated up to retries times, or twice as often if the server says when. The first
// pause is firstPause, and each further one twice as long.
const (
	retries    = 4
	firstPause = 500 * time.Millisecond
)

// patient repeats the requests that a server cannot answer for the moment.
type patient struct {
	http.RoundTripper
	after func(time.Duration) <-chan time.Time
}

func (p *patient) RoundTrip(r *http.Request) (*http.Response, error) {
	for try := 0; ; try++ {
		answer, err := p.RoundTripper.RoundTrip(r)
		if err != nil || r.Body != nil && r.GetBody == nil {
			return answer, err
		}
		pause, again := pauseAfter(answer, try)
		if end, ok := r.Context().Deadline(); !again || ok && pause >= time.Until(end) {
			return answer, nil
		}
		select {
		case <-r.Context().Done():
			return nil, r.Context().Err()
		case <-p.after(pause):
		}
		if r = r.Clone(r.Context()); r.GetBody != nil {
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}

// pauseAfter reports whether a request is worth another try, and when. It reads a refusal into
// memory, so that its connection is free.
func pauseAfter(answer *http.Response, try int) (time.Duration, bool) {
	code := answer.StatusCode
	if code != http.StatusTooManyRequests && code < http.StatusInternalServerError || code == http.StatusNotImplemented {
		return 0, false
	}
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10)) // the status is enough
	answer.Body.Close()
	answer.Body = io.NopCloser(bytes.NewReader(text))
	asked := answer.Header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(asked, 10, 32); err == nil {
		return max(firstPause, time.Duration(seconds)*time.Second), try < 2*retries
	}
	if at, err := http.ParseTime(asked); err == nil {
		return max(firstPause, time.Until(at)), try < 2*retries
	}
	// A query that was too much is asked again in parts.
	tooMuch := code != http.StatusTooManyRequests && beyondLimit.Match(text) || code == http.StatusGatewayTimeout && try > 0
	return firstPause << try, try < retries && !tooMuch
}
