package main

import (
	"strings"
	"testing"
)

func TestProgramPauses(t *testing.T) {
	newCluster(t)
	store, config := installed(t)
	p := start(t, "-store", store, "-config", config, "-auth", "none")
	p.ready(t)
	for _, tt := range []struct {
		method, path string
		status       int
		want         string
	}{
		{"PUT", "/v1/pause/prod/nobody", 404, "nobody"},
		{"PUT", "/v1/pause/-/shop", 404, "shop"},
		{"PUT", "/v1/pause/prod/shop", 200, `"paused":true`},
		{"GET", "/v1/components/shop/web", 200, `"paused":true`},
		{"GET", "/v1/status", 200, `"paused":false`},
		{"PUT", "/v1/pause", 200, `"paused":true`},
		{"GET", "/v1/status", 200, `"paused":true`},
		{"DELETE", "/v1/pause/prod/shop", 200, `"paused":true`},
		{"GET", "/v1/components/shop/web", 200, `"mode":"Off"`},
		{"DELETE", "/v1/pause", 200, `"paused":false`},
		{"DELETE", "/v1/pause", 200, `"paused":false`},
		{"GET", "/v1/components/shop/web", 200, `"mode":"Shadow"`},
	} {
		if status, body := p.do(t, tt.method, tt.path, ""); status != tt.status || !strings.Contains(body, tt.want) {
			t.Errorf("%s %s: %d %s, want %d and %s", tt.method, tt.path, status, body, tt.status, tt.want)
		}
	}
}
