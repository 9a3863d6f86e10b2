package cluster

import "k8s.io/client-go/rest"

// Request returns a request in JSON, without a path, for types that the client does not know.
func (c *Client) Request(method string) *rest.Request {
	return c.typed.Verb(method).SetHeader("Accept", "application/json").SetHeader("Content-Type", "application/json")
}
