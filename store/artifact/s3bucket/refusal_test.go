package s3bucket_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/store/artifact"
)

func TestAConnectionIsNotReusedAfterARefusedWrite(t *testing.T) {
	clients := make(chan string, 3)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		clients <- r.RemoteAddr
		if strings.HasSuffix(r.URL.Path, "taken") {
			http.Error(w, "<Error><Code>PreconditionFailed</Code></Error>", http.StatusPreconditionFailed)
		}
	}))
	defer server.Close()
	c := config(server.URL)
	c.Region = "us-east-1" // so that it is not asked for
	b := newBucket(t, c)

	if err := b.Create(t.Context(), "heads/taken", []byte("x")); !errors.Is(err, artifact.ErrExists) {
		t.Fatalf("the error is %v, want that the key exists", err)
	}
	if err := b.Create(t.Context(), "heads/free", []byte("x")); err != nil {
		t.Fatal(err)
	}

	if refused, next := <-clients, <-clients; refused == next {
		t.Errorf("both writes came from %s, want a new connection for the second", next)
	}
}
