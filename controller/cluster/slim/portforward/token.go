package portforward

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// Audience is the default audience of tokens for an API, also in package api/access.
const Audience = "self-scaling"

// errSeen stops a request before it is sent.
var errSeen = errors.New("seen")

type look func(*http.Request)

func (l look) RoundTrip(r *http.Request) (*http.Response, error) {
	l(r)
	return nil, errSeen
}

// Bearer returns the token of a kubeconfig's user, or "". It also runs the credential
// plugin of the cluster's provider. Many users have a client certificate instead, which
// only the API server can check. Bearer sends no request.
func Bearer(ctx context.Context, config *rest.Config) (string, error) {
	token := ""
	transport, err := rest.HTTPWrappersForConfig(config, look(func(r *http.Request) {
		scheme, value, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		if strings.EqualFold(scheme, "Bearer") {
			token = strings.TrimSpace(value)
		}
	}))
	if err != nil {
		return "", schemas.Errorf(schemas.CodeInvalidConfig, "credentials of the kubeconfig: %w", err)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://localhost/", nil)
	if err != nil {
		return "", schemas.WithCode(schemas.CodeInternal, err)
	}
	if _, err := transport.RoundTrip(r); err != nil && !errors.Is(err, errSeen) {
		return "", schemas.Errorf(schemas.CodeInvalidConfig, "credentials of the kubeconfig: %w", err)
	}
	return token, nil
}

// accounts are the ends of the names of the service accounts for people, with the most
// permissions first. The chart makes them.
var accounts = []string{"-editor", "-viewer"}

// Accounts returns the names of the installation's service accounts for people.
func (t *Target) Accounts() []string {
	out := make([]string, len(accounts))
	for i, end := range accounts {
		out[i] = t.installation + end
	}
	return out
}

// Token returns a token for the API to the user of a kubeconfig. It is a new one for the first
// of the installation's service accounts for people that the user may have a token of. That
// works with every kind of credentials. If the API accepts tokens for the API server, it is the
// user's own, unless the user acts as somebody else.
//
// In that case, Token returns "" if there is no token at all.
func (t *Target) Token(ctx context.Context, config *rest.Config) (string, error) {
	if t.audience == "" && config.Impersonate.UserName == "" {
		if own, err := Bearer(ctx, config); own != "" || err != nil {
			return own, err
		}
	}
	var last error
	for _, name := range t.Accounts() {
		token, err := t.AccountToken(ctx, t.Namespace, name)
		if err == nil {
			return token, nil
		}
		if !apierrors.IsForbidden(err) && !apierrors.IsNotFound(err) {
			return "", err
		}
		last = err
	}
	switch {
	case t.audience == "": // perhaps the API needs no token
		return "", nil
	case apierrors.IsNotFound(last):
		return "", schemas.Errorf(schemas.CodeInvalidConfig, "the API %s needs a token, and the installation has no service accounts for people (access.accounts): "+
			"name one with --account namespace/name, or give a --token", t)
	}
	return "", schemas.Errorf(schemas.CodeInvalidConfig, "the API %s needs a token, and you may not create one: %w; an administrator can allow it with "+
		"kubectl -n %s create rolebinding NAME --role=%s --user=YOU", t, last, t.Namespace, t.installation+accounts[len(accounts)-1])
}

// lifetime is the lifetime of a new token in seconds. Ten minutes is the shortest that an
// API server allows.
const lifetime = 600

// AccountToken creates a token for a service account. Only the API accepts it.
func (t *Target) AccountToken(ctx context.Context, namespace, name string) (string, error) {
	seconds := int64(lifetime)
	made, err := t.client.Token(ctx, namespace, name, &authenticationv1.TokenRequest{
		Spec: authenticationv1.TokenRequestSpec{Audiences: []string{cmp.Or(t.audience, Audience)}, ExpirationSeconds: &seconds},
	})
	if err != nil {
		return "", cluster.Error("make a token for service account "+namespace+"/"+name, err)
	}
	return made.Status.Token, nil
}
