package s3bucket

import "net/http"

// closingRefusals is a transport that does not reuse a connection after a refused conditional write.
// Some servers, such as MinIO of January 2025, close that connection without saying so. With many
// writers of one key, all attempts of the next request could otherwise meet such connections.
type closingRefusals struct{ http.RoundTripper }

func (t closingRefusals) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := t.RoundTripper.RoundTrip(r)
	if err == nil && answer.StatusCode == http.StatusPreconditionFailed {
		answer.Body.Close() // before its end, which closes the connection; the status says all
		answer.Body = http.NoBody
	}
	return answer, err
}
