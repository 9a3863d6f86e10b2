package login

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"golang.org/x/oauth2"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/cmd/internal/pageflags"
)

// cluster takes each token for Jane's, unless it refuses all.
type cluster struct{ refuses bool }

func (c *cluster) Review(context.Context, string) (access.User, error) {
	if c.refuses {
		return access.User{}, access.ErrUnauthenticated
	}
	return access.User{Name: "jane"}, nil
}

func (*cluster) Allows(_ context.Context, u access.User, _ access.Action) (bool, error) {
	return u.Name == "jane", nil
}

func flags(t *testing.T, issuer, page, key string) pageflags.Login {
	o := pageflags.Login{Issuer: issuer, ClientID: "page", URL: page, Secrets: t.TempDir()}
	if err := os.WriteFile(filepath.Join(o.Secrets, "sessionKey"), []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	return o
}

// provider returns the URL of a provider whose codes are the claims of its tokens. Like a real one, it
// gives a token only for the PKCE verifier of the code's challenge.
func provider(t *testing.T) string {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "key", Algorithm: oidc.RS256}}}
	mux := http.NewServeMux()
	mux.Handle("/", keys)
	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) {
		var code struct{ Challenge string }
		err := json.Unmarshal([]byte(r.FormValue("code")), &code)
		if err != nil || code.Challenge != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
			http.Error(w, "invalid_grant", http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "a", "id_token": %q}`, oidctest.SignIDToken(key, "key", oidc.RS256, r.FormValue("code")))
	})
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	keys.SetIssuer(s.URL)
	return s.URL
}

func TestLogin(t *testing.T) {
	issuer, reviews := provider(t), &cluster{}
	l, err := New(flags(t, issuer, "https://page.example", strings.Repeat("k", leastKey)), reviews, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	w := apitest.New(t, nil, func(c *api.Config) { c.Login, c.Access = l, access.NewCache(reviews, c.Clock) })
	get := func(path string, cookies ...*http.Cookie) *http.Response {
		r, answer := httptest.NewRequest(http.MethodGet, path, nil), httptest.NewRecorder()
		for _, c := range cookies {
			r.AddCookie(c)
		}
		w.Server.ServeHTTP(answer, r)
		return answer.Result()
	}
	want := func(what string, got *http.Response, status int) {
		t.Helper()
		if got.StatusCode != status {
			t.Fatalf("%s: status %d, want %d", what, got.StatusCode, status)
		}
	}
	began := get("/login?view=/savings")
	to, err := began.Location()
	if err != nil || to.Query().Get("code_challenge_method") != "S256" {
		t.Fatalf("the login goes to %v (%v)", to, err)
	}
	nonce, attempt := to.Query().Get("nonce"), began.Cookies()[0]
	back := func(client, nonce string) string {
		claims := fmt.Sprintf(`{"iss": %q, "aud": %q, "nonce": %q, "exp": 4000000000, "challenge": %q}`, issuer, client, nonce, to.Query().Get("code_challenge"))
		return "/login/callback?" + url.Values{"state": to.Query()["state"], "code": {claims}}.Encode()
	}
	want("in another browser", get(back("page", nonce)), http.StatusBadRequest)
	want("the token of another login", get(back("page", "other"), attempt), http.StatusForbidden)
	want("the token of another client", get(back("other", nonce), attempt), http.StatusForbidden)
	reviews.refuses = true
	want("a token that the cluster refuses", get(back("page", nonce), attempt), http.StatusForbidden)
	reviews.refuses = false

	done := get(back("page", nonce), attempt)
	want("a login", done, http.StatusSeeOther)
	cookie := done.Cookies()[1]
	if at := done.Header.Get("Location"); at != "https://page.example/#/savings" || !cookie.Secure || !cookie.HttpOnly {
		t.Errorf("it ends at %s with the cookie %s", at, cookie)
	}
	want("with the cookie", get("/v1/status", cookie), http.StatusOK)
	want("without it", get("/v1/status"), http.StatusUnauthorized)
	want("a link that would start a training", get("/v1/train", cookie), http.StatusUnauthorized)
	want("a damaged cookie", get("/v1/status", &http.Cookie{Name: cookie.Name, Value: cookie.Value[:len(cookie.Value)-8] + "AAAAAAAA"}), http.StatusUnauthorized)
	want("the cookie of an attempt", get("/v1/status", &http.Cookie{Name: cookie.Name, Value: attempt.Value}), http.StatusUnauthorized)
	l.(*login).cookies.now = func() time.Time { return time.Now().Add(session + time.Minute) }
	want("after the session", get("/v1/status", cookie), http.StatusUnauthorized)
}

func TestWhatIsUnsafeIsRefused(t *testing.T) {
	for want, o := range map[string]pageflags.Login{
		"--login-issuer must be a URL with https":  flags(t, "http://id.example", "https://page.example", ""),
		"--login-url must be a URL with https":     flags(t, "https://id.example", "page.example", ""),
		"at least 32 random characters, but has 5": flags(t, "https://id.example", "https://page.example", "short"),
	} {
		if _, err := New(o, nil, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}
