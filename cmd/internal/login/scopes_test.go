package login

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/cmd/internal/pageflags"
)

// begin starts a login at a provider that lists some scopes, and returns the answer to the browser.
func begin(t *testing.T, scopes, supported string) (api.Login, *http.Response) {
	t.Helper()
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"issuer": "http://%s", "authorization_endpoint": "http://%[1]s/auth", "scopes_supported": [%s]}`, r.Host, supported)
	}))
	t.Cleanup(provider.Close)
	o := flags(t, provider.URL, "https://page.example", strings.Repeat("k", leastKey))
	o.Scopes = scopes
	l, err := New(o, &cluster{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	answer := httptest.NewRecorder()
	l.Begin(answer, httptest.NewRequest(http.MethodGet, "/login", nil))
	return l, answer.Result()
}

func TestTheDefaultScopesAreThoseThatTheProviderOffers(t *testing.T) {
	const withoutGroups = `"openid", "email", "profile"`
	for _, tt := range []struct{ scopes, supported, want string }{
		{pageflags.DefaultScopes, withoutGroups, "openid email profile"},
		{pageflags.DefaultScopes, withoutGroups + `, "groups"`, "openid email profile groups"},
		{pageflags.DefaultScopes, "", "openid email profile groups"},
		{"email,groups", withoutGroups, "openid email groups"},
	} {
		_, answer := begin(t, tt.scopes, tt.supported)
		to, err := answer.Location()
		if err != nil || to.Query().Get("scope") != tt.want {
			t.Errorf("with %s and a provider of [%s], the browser goes to %v (%v), want the scopes %s", tt.scopes, tt.supported, to, err, tt.want)
		}
	}
}

func TestTheErrorOfTheProviderIsShown(t *testing.T) {
	l, began := begin(t, "groups", "")
	to, err := began.Location()
	if err != nil {
		t.Fatal(err)
	}
	query := url.Values{"state": to.Query()["state"], "error": {"invalid_scope"}, "error_description": {"Invalid scopes: <b>groups</b>"}}
	back, answer := httptest.NewRequest(http.MethodGet, "/login/callback?"+query.Encode(), nil), httptest.NewRecorder()
	back.AddCookie(began.Cookies()[0])

	l.Finish(answer, back)

	if !strings.Contains(answer.Body.String(), `"invalid_scope": "Invalid scopes: <b>groups</b>"`) || !strings.HasPrefix(answer.Header().Get("Content-Type"), "text/plain") {
		t.Errorf("the answer is %s: %s, want the provider's words as plain text", answer.Header().Get("Content-Type"), answer.Body)
	}
}
