package s3bucket

import (
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
)

// agent is the transport to the platform's service for credentials. It remembers a temporary failure,
// because the library's search for credentials drops all errors.
type agent struct{ outage atomic.Pointer[error] }

// RoundTrip implements [http.RoundTripper].
func (a *agent) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := http.DefaultTransport.RoundTrip(r)
	// Without these variables, silence means that the platform has no such service.
	named := os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")+os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")+os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != ""
	switch {
	case !named:
	case err != nil:
		a.outage.Store(&err)
	case answer.StatusCode >= 500 || answer.StatusCode == http.StatusTooManyRequests:
		status := fmt.Errorf("HTTP status %d", answer.StatusCode)
		a.outage.Store(&status)
	}
	return answer, err
}
