// Package slim makes the few typed requests of the command line. Each typed client of client-go imports
// all API groups, which take about as long to compile as the rest of the program.
package slim

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// Place gives a request its path.
type Place func(*rest.Request) *rest.Request

// Path returns the place of a resource in a namespace, which may be "". The name of an object and a
// subresource may follow.
func Path(apiVersion, namespace, resource string, object ...string) Place {
	root := "/api"
	if strings.Contains(apiVersion, "/") {
		root = "/apis"
	}
	return func(r *rest.Request) *rest.Request {
		r = r.AbsPath(root, apiVersion).NamespaceIfScoped(namespace, namespace != "").Resource(resource)
		if len(object) > 0 {
			r = r.Name(object[0]).SubResource(object[1:]...)
		}
		return r
	}
}

// Get reads an object.
func Get[T any](ctx context.Context, c *cluster.Client, at Place) (*T, error) {
	return List[T](ctx, c, at, "")
}

// List reads the objects that match a selector of labels, or all for "".
func List[T any](ctx context.Context, c *cluster.Client, at Place, selector string) (*T, error) {
	r := at(c.Request(http.MethodGet))
	if selector != "" {
		r = r.Param("labelSelector", selector)
	}
	return decode[T](r.Do(ctx))
}

// Version returns the version of the API server.
func Version(ctx context.Context, c *cluster.Client) (*version.Info, error) {
	return decode[version.Info](c.Request(http.MethodGet).AbsPath("/version").Do(ctx))
}

func send[T any](ctx context.Context, r *rest.Request, object *T) (*T, error) {
	body, err := json.Marshal(object)
	if err != nil {
		return nil, err
	}
	return decode[T](r.Body(body).Do(ctx))
}

// decode returns an empty object beside an error, as the clients of client-go do.
func decode[T any](result rest.Result) (*T, error) {
	out := new(T)
	body, err := result.Raw()
	if err != nil {
		return out, result.Error() // which has the server's own words
	}
	return out, json.Unmarshal(body, out)
}
