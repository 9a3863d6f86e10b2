package doctor

import (
	"context"
	"net/http"
	"time"
)

// store asks the API whether the store answers. The API reads it every few seconds, from where the store
// must be reachable: inside the cluster.
func (e *examination) store(ctx context.Context) Finding {
	const check = "store"
	if e.reachable == nil { // the finding about the API says why
		return Finding{}
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	config, _ := e.client.Config()
	forwarder := e.reachable.Forward(config)
	defer forwarder.Close()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, e.reachable.URL()+"/v1/health", http.NoBody)
	if err != nil {
		return unasked(check, err)
	}
	answer, err := forwarder.RoundTrip(request)
	if err != nil {
		return unasked(check, err)
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusOK:
		return Finding{check, OK, "it answers the requests of " + e.reachable.Service, ""}
	case http.StatusServiceUnavailable:
		return Finding{check, Failure, e.reachable.Service + " cannot read the store or the cluster, so floors may expire",
			"see why: kubectl --namespace=" + e.Namespace + " logs service/" + e.reachable.Service}
	}
	return Finding{check, Unknown, "/v1/health of " + e.reachable.Service + " answers " + answer.Status, "helm test asks the store itself"}
}
