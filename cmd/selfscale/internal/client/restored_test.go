package client

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
)

func TestAPauseReportsWhatWasRestored(t *testing.T) {
	patience := restorePatience
	defer func() { restorePatience = patience }()
	restorePatience = 0
	web, mail := wire.Override{Namespace: "prod", Service: "shop", Autoscaler: "HorizontalPodAutoscaler/web"}, wire.Override{Namespace: "prod", Service: "mail", Autoscaler: "ScaledObject/mail"}
	for _, tt := range []struct {
		args  string
		after wire.Overrides
		says  []string
		fails bool
	}{
		{"--all", wire.Overrides{}, []string{"restored: 2, remaining: 0"}, false},
		{"--all", wire.Overrides{Unread: []string{"gone"}}, []string{"restored: 2", "in gone were not checked"}, false},
		{"--all", wire.Overrides{Items: []wire.Override{mail}}, []string{"restored: 1, remaining: 1", "ScaledObject/mail in prod"}, true},
		{"--all -o json", wire.Overrides{Items: []wire.Override{mail}}, []string{`"paused": true`, `"restored": 1`}, true},
		{"prod/shop", wire.Overrides{Items: []wire.Override{mail}}, []string{"restored: 1, remaining: 0"}, false},
		{"prod/shop", wire.Overrides{Unread: []string{"gone"}}, []string{"restored: 1, remaining: 0"}, false},
		{"prod/shop", wire.Overrides{Unread: []string{"prod"}}, []string{"restored: 0, remaining: 1", "in prod were not checked"}, true},
		{"test/shop", wire.Overrides{Unread: []string{"test"}}, []string{"restored: 0", "not known whether"}, true},
		{"--all", wire.Overrides{Unread: []string{"prod"}}, []string{"restored: 0, remaining: 2"}, true},
		{"--selector team=a", wire.Overrides{Unlisted: []string{"gone"}}, []string{"restored: 1, remaining: 0", "selects nothing in gone"}, false},
	} {
		now := wire.Overrides{Items: []wire.Override{web, mail}}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var answer any = now
			if strings.HasSuffix(r.URL.Path, "/components") {
				answer = map[string]any{"items": []wire.Component{{ID: wire.ComponentID{Namespace: "prod", Service: "shop", Component: "web"}, Labels: map[string]string{"team": "a"}}}}
			}
			if r.Method == http.MethodPut {
				now = tt.after
				answer = wire.Pause{Paused: true}
			}
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(answer)
		}))
		var out strings.Builder
		code := cli.Main(cli.Commands{Pause: Pause}, "", strings.Fields("pause --server "+server.URL+" "+tt.args), &out, &out)
		server.Close()
		for _, want := range tt.says {
			if !strings.Contains(out.String(), want) || (code != 0) != tt.fails {
				t.Errorf("pause %s ends with %d and %q, want %q, and a failure: %t", tt.args, code, &out, want, tt.fails)
			}
		}
	}
}
