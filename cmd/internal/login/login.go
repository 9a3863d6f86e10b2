// Package login lets people log in to the web page through the OIDC provider of the cluster.
//
// The flow is that of an authorization code with PKCE. The cluster says whom the ID token belongs to.
// The token is then dropped, because it would work against the cluster itself: the browser gets sealed
// cookies with the user and the groups. Servers keep no state, so any replica can answer.
package login

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/cmd/internal/pageflags"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// session is the time after which provider and cluster are asked again who somebody is.
	session = time.Hour
	// attempt is the time that people have at the provider.
	attempt = 10 * time.Minute
	// leastKey is the length of the shortest session key.
	leastKey = 32
	// longestView is the length of the longest address within the page that a login returns to.
	longestView = 500
)

type login struct {
	issuer string
	page   url.URL
	client oauth2.Config // without the endpoint
	// onlyOffered means that the scopes are the defaults, of which a provider may refuse some.
	onlyOffered bool
	web         *http.Client
	cluster     access.Reviewer
	cookies     *jar
	log         *slog.Logger

	provider atomic.Pointer[oidc.Provider]
}

// New returns the login that the flags describe, or nil if they describe none. The reviewer must accept
// tokens for the API server. New makes no request: tokens work while the provider is down.
func New(o pageflags.Login, cluster access.Reviewer, log *slog.Logger) (api.Login, error) {
	if o.Issuer == "" {
		return nil, nil
	}
	if _, err := address("--login-issuer", o.Issuer); err != nil {
		return nil, err
	}
	page, err := address("--login-url", strings.TrimSuffix(o.URL, "/")+"/")
	if err != nil {
		return nil, err
	}
	secrets := map[string]string{}
	for _, name := range []string{"sessionKey", "clientSecret", "ca.crt"} {
		data, err := os.ReadFile(filepath.Join(o.Secrets, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "--login-secrets: %w", err)
		}
		secrets[name] = strings.TrimSpace(string(data))
	}
	if n := len(secrets["sessionKey"]); n < leastKey {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "sessionKey in %s must have at least %d random characters, but has %d", o.Secrets, leastKey, n)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if ca := secrets["ca.crt"]; ca != "" {
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(ca)) {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "ca.crt in %s must have a certificate in PEM, but has none", o.Secrets)
		}
	}
	return &login{
		issuer: o.Issuer, page: *page, cluster: cluster, log: log, cookies: newJar(secrets["sessionKey"], page), onlyOffered: o.Scopes == pageflags.DefaultScopes,
		web: &http.Client{Transport: transport, Timeout: 10 * time.Second},
		client: oauth2.Config{
			ClientID: o.ClientID, ClientSecret: secrets["clientSecret"], RedirectURL: page.JoinPath("login", "callback").String(),
			Scopes: append([]string{oidc.ScopeOpenID}, strings.Fields(strings.ReplaceAll(o.Scopes, ",", " "))...),
		},
	}, nil
}

// address reads a URL on whose way nobody can listen.
func address(flag, text string) (*url.URL, error) {
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		if u.Scheme == "https" || u.Scheme == "http" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()) {
			return u, nil
		}
	}
	return nil, schemas.Errorf(schemas.CodeInvalidConfig, "%s must be a URL with https, or with http on this machine, but is %q", flag, text)
}

// discover returns the provider and the client for it.
func (l *login) discover(ctx context.Context) (p *oidc.Provider, _ *oauth2.Config, err error) {
	if p = l.provider.Load(); p == nil {
		if p, err = oidc.NewProvider(oidc.ClientContext(ctx, l.web), l.issuer); err != nil {
			return nil, nil, err
		}
		l.provider.Store(p)
	}
	client := l.client
	client.Endpoint = p.Endpoint()
	if l.onlyOffered {
		client.Scopes = offeredBy(p, client.Scopes)
	}
	return p, &client, nil
}

// offeredBy returns the scopes that a provider lists as supported, or all if it lists none. Entra ID,
// Google and Keycloak refuse a login that asks for the scope groups.
func offeredBy(p *oidc.Provider, scopes []string) []string {
	var discovery struct {
		Supported []string `json:"scopes_supported"`
	}
	if p.Claims(&discovery) != nil || len(discovery.Supported) == 0 {
		return scopes
	}
	return slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool {
		return scope != oidc.ScopeOpenID && !slices.Contains(discovery.Supported, scope)
	})
}

// begun is what a browser keeps while it is at the provider.
type begun struct{ Nonce, Verifier, View string }

// Begin implements [api.Login]. The parameter view is the address within the page to return to.
func (l *login) Begin(w http.ResponseWriter, r *http.Request) {
	_, client, err := l.discover(r.Context())
	if err != nil {
		l.refuse(w, http.StatusBadGateway, "the provider does not answer as it should", err)
		return
	}
	state, b := rand.Text(), begun{rand.Text(), oauth2.GenerateVerifier(), r.FormValue("view")}
	if len(b.View) > longestView {
		b.View = ""
	}
	if err := l.cookies.set(w, "login-"+state, b, attempt); err != nil { // each tab has its own
		l.refuse(w, http.StatusInternalServerError, "it cannot be kept in a cookie", err)
		return
	}
	http.Redirect(w, r, client.AuthCodeURL(state, oidc.Nonce(b.Nonce), oauth2.S256ChallengeOption(b.Verifier)), http.StatusSeeOther)
}

// Finish implements [api.Login].
func (l *login) Finish(w http.ResponseWriter, r *http.Request) {
	if r.FormValue(restParameter) != "" {
		l.continueSession(w, r)
		return
	}
	var b begun
	name := "login-" + r.FormValue("state")
	if !l.cookies.get(r, name, &b) {
		l.refuse(w, http.StatusBadRequest, "it took too long, or began at another address or in another browser", http.ErrNoCookie)
		return
	}
	l.cookies.remove(w, name)
	if code := r.FormValue("error"); code != "" {
		refusal := fmt.Errorf("%.100q: %.300q", code, r.FormValue("error_description"))
		l.refuse(w, http.StatusForbidden, "the provider has refused it with "+refusal.Error(), refusal)
		return
	}
	token, err := l.token(r, b)
	if err != nil {
		l.refuse(w, http.StatusForbidden, "the provider has given no valid ID token", err)
		return
	}
	user, err := l.cluster.Review(r.Context(), token)
	if err != nil {
		l.refuse(w, http.StatusForbidden, "the cluster has not accepted the ID token of client "+l.client.ClientID, err)
		return
	}
	l.startSession(w, r, user, b.View)
}

// token returns the ID token for the answer of the provider.
func (l *login) token(r *http.Request, b begun) (string, error) {
	ctx := oidc.ClientContext(r.Context(), l.web)
	provider, client, err := l.discover(ctx)
	if err != nil {
		return "", err
	}
	tokens, err := client.Exchange(ctx, r.FormValue("code"), oauth2.VerifierOption(b.Verifier))
	if refused := (*oauth2.RetrieveError)(nil); errors.As(err, &refused) { // its text may repeat the client's secret
		return "", fmt.Errorf("exchange the code: %s %.100s", refused.Response.Status, refused.ErrorCode)
	} else if err != nil {
		return "", err
	}
	raw, _ := tokens.Extra("id_token").(string)
	id, err := provider.Verifier(&oidc.Config{ClientID: client.ClientID}).Verify(ctx, raw)
	if err != nil {
		return "", err
	}
	if id.Nonce != b.Nonce {
		return "", errors.New("the ID token is that of another login")
	}
	return raw, nil
}

func (l *login) refuse(w http.ResponseWriter, status int, why string, err error) {
	l.log.Warn("login failed", "reason", why, "error", err)
	http.Error(w, fmt.Sprintf("The login failed: %s. The server's log says more. Try again at %s", why, &l.page), status)
}
