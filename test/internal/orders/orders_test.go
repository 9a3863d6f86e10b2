package orders_test

import (
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

var count = flag.Uint64("orders", 400, "number of orders")

// serve returns a simulated API server that needs no network.
func serve(t *testing.T, admitted bool) *rest.Config {
	server := clustertest.New(t, clustertest.Kinds()...)
	if admitted {
		server.Admit = func(old, o *unstructured.Unstructured, manager string) { admission.Keep(old, o, manager, time.Now()) }
	}
	config := server.Config()
	config.Transport = orders.Transport(func(q *http.Request) (*http.Response, error) {
		if q.Body == nil {
			q.Body = http.NoBody
		}
		answer := httptest.NewRecorder()
		server.ServeHTTP(answer, q)
		return answer.Result(), nil
	})
	return config
}

// Half of the orders have admission.
func TestAReleaseLeavesTheLastManifest(t *testing.T) {
	batch, count := uint64(100), *count
	if testing.Short() {
		batch, count = batch/10, count/10
	}
	for first := uint64(0); first < count; first += batch {
		t.Run(fmt.Sprint(first), func(t *testing.T) {
			admitted := first/batch%2 == 1
			config := serve(t, admitted)
			for seed := first; seed < min(first+batch, count); seed++ {
				orders.Play(t, config, "default", admitted, seed)
			}
		})
	}
}

func TestRareOrders(t *testing.T) {
	for _, seed := range orders.Rare {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { orders.Play(t, serve(t, false), "default", false, seed) })
	}
}
