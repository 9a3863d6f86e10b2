package prometheus

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/prometheus/client_golang/api"
)

// Thanos and a cluster of VictoriaMetrics answer with status 200 although one of their stores is
// away. Such an answer looks like a drop in load, and would stay in the history as one.

// partialError says that an answer lacks data, in the words of the server.
type partialError struct{ warning string }

func (e *partialError) Error() string {
	return fmt.Sprintf("the answer lacks data, so it is not used; check that all stores of the server are up. The server says: %.200q", e.warning)
}

// wholeAnswers is a client that examines the answer to every query.
type wholeAnswers struct {
	api.Client
	source *Source
}

func (c wholeAnswers) Do(ctx context.Context, r *http.Request) (*http.Response, []byte, error) {
	answer, body, err := c.Client.Do(ctx, r)
	if err != nil || answer.StatusCode != http.StatusOK {
		return answer, body, err
	}
	warning := lackOfData(body)
	if warning == "" {
		return answer, body, nil
	}
	if !c.source.opts.AcceptPartial {
		err = &partialError{warning}
	}
	c.source.noteLack(warning)
	return answer, body, err
}

var flaggedPartial = regexp.MustCompile(`"isPartial"\s*:\s*true`)

// lackOfData returns why an answer may lack data, or "".
func lackOfData(body []byte) string {
	if flaggedPartial.Match(body) {
		return `"isPartial": true`
	}
	var answer struct{ Warnings []string }
	// Answers are long, so only one that has warnings is decoded twice.
	if !bytes.Contains(body, []byte(`"warnings"`)) || json.Unmarshal(body, &answer) != nil {
		return ""
	}
	for _, warning := range answer.Warnings {
		// Remarks on a query, such as on the name of a counter, say nothing about its data. Neither does
		// Thanos when no store covers the period: that answer is empty, and empty is unknown.
		if !strings.HasPrefix(warning, "PromQL ") && !strings.HasPrefix(warning, "No StoreAPIs matched") {
			return warning
		}
	}
	return ""
}

func (s *Source) noteLack(warning string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lacking == "" {
		s.lacking = warning
		s.opts.Log.Warn("the answers of Prometheus may lack data", "url", s.url, "first", warning)
	}
}
