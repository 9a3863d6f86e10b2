//go:build release

package release

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
)

// gitHub answers the requests of a release as GitHub does, and keeps what it is sent.
type gitHub struct {
	*httptest.Server

	mu        sync.Mutex
	notes     string
	published bool
	assets    []string
	files     map[string]committed // by repository and path
}

// committed is a file that was written to a repository.
type committed struct{ content, authorization string }

func newGitHub(t *testing.T) *gitHub {
	g := &gitHub{files: map[string]committed{}}
	routes := http.NewServeMux()
	answer := func(pattern, body string) {
		routes.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) })
	}
	answer("GET /api/v3/rate_limit", `{"resources": {"core": {"limit": 5000, "remaining": 5000}}}`)
	answer("GET /api/v3/repos/{owner}/{repository}", `{"default_branch": "main"}`)
	routes.HandleFunc("POST /api/v3/repos/self-scaling/self-scaling/releases", g.release)
	routes.HandleFunc("PATCH /api/v3/repos/self-scaling/self-scaling/releases/1", g.release)
	routes.HandleFunc("POST /api/uploads/repos/self-scaling/self-scaling/releases/1/assets", g.upload)
	routes.HandleFunc("PUT /api/v3/repos/self-scaling/{repository}/contents/{path...}", g.commit)
	g.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g.mu.Lock()
		defer g.mu.Unlock()
		routes.ServeHTTP(w, r)
	}))
	// What does not exist yet is not found, also where the route takes another method.
	routes.HandleFunc("GET /", http.NotFound)
	t.Cleanup(g.Close)
	return g
}

func (g *gitHub) release(w http.ResponseWriter, r *http.Request) {
	var sent struct {
		Body  string
		Draft *bool
	}
	if err := json.NewDecoder(r.Body).Decode(&sent); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	g.notes += sent.Body
	if sent.Draft != nil {
		g.published = !*sent.Draft
	}
	fmt.Fprint(w, `{"id": 1}`)
}

func (g *gitHub) upload(w http.ResponseWriter, r *http.Request) {
	if _, err := io.Copy(io.Discard, r.Body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	g.assets = append(g.assets, r.URL.Query().Get("name"))
	fmt.Fprint(w, `{"id": 1}`)
}

func (g *gitHub) commit(w http.ResponseWriter, r *http.Request) {
	var sent struct{ Content []byte }
	if err := json.NewDecoder(r.Body).Decode(&sent); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	g.files[r.PathValue("repository")+"/"+r.PathValue("path")] = committed{string(sent.Content), r.Header.Get("Authorization")}
	fmt.Fprint(w, `{}`)
}
