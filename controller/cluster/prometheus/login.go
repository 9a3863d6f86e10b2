package prometheus

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/common/config"
	"github.com/prometheus/common/model"
	"github.com/prometheus/sigv4"
	"go.yaml.in/yaml/v2"

	"github.com/self-scaling/self-scaling/schemas"
)

// LoginVariable is the environment variable with the text of a login, for programs that have
// no file.
const LoginVariable = "PROMETHEUS_HTTP_CONFIG"

// Login is what a server asks of its clients: a user, a token, certificates, or headers such as
// that of a tenant. Its form is that of http_config in the files of Prometheus. The key sigv4 is
// for Amazon's managed service, as in remote_write. The zero value has nothing.
type Login struct {
	config *loginConfig
	sum    [sha256.Size]byte // of its text
}

type loginConfig struct {
	HTTP  config.HTTPClientConfig `yaml:",inline"`
	SigV4 *sigv4.SigV4Config      `yaml:"sigv4,omitempty"`
}

// ReadLogin reads a login from a file or, if path is "", from the [LoginVariable].
func ReadLogin(path string) (Login, error) {
	text := []byte(os.Getenv(LoginVariable))
	if path != "" {
		var err error
		if text, err = os.ReadFile(path); err != nil {
			return Login{}, schemas.Errorf(schemas.CodeInvalidConfig, "the login for Prometheus: %w", err)
		}
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return Login{}, nil
	}
	out := &loginConfig{HTTP: config.DefaultHTTPClientConfig}
	err := yaml.UnmarshalStrict(text, out)
	if err == nil {
		err = out.HTTP.Validate()
	}
	if h := &out.HTTP; err == nil && out.SigV4 != nil && (h.BasicAuth != nil || h.Authorization != nil || h.OAuth2 != nil) {
		err = errors.New("sigv4 must be the only login")
	}
	if err != nil {
		return Login{}, schemas.Errorf(schemas.CodeInvalidConfig, "the login for Prometheus, %s, must have the form of http_config: %w", cmp.Or(path, "$"+LoginVariable), err)
	}
	if path != "" {
		out.HTTP.SetDirectory(filepath.Dir(path))
	}
	return Login{out, sha256.Sum256(text)}, nil
}

// Sum returns a hash of the login. A server may show other series to another one.
func (l Login) Sum() []byte { return l.sum[:] }

// Client returns a client that logs in. Dial opens connections through a tunnel to the server,
// whose certificate then need not match the address; nil is the usual way.
func (l Login) Client(dial func(ctx context.Context, network, address string) (net.Conn, error)) (*http.Client, error) {
	settings := config.DefaultHTTPClientConfig
	if l.config != nil {
		settings = l.config.HTTP
	}
	var options []config.HTTPClientOption
	if dial != nil {
		settings.TLSConfig.InsecureSkipVerify = settings.TLSConfig.InsecureSkipVerify || settings.TLSConfig.ServerName == ""
		options = append(options, config.WithDialContextFunc(dial))
	}
	client, err := config.NewClientFromConfig(settings, "prometheus", options...)
	if err == nil && l.config != nil && l.config.SigV4 != nil {
		client.Transport, err = sigv4.NewSigV4RoundTripper(l.config.SigV4, client.Transport)
	}
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "the login for Prometheus: %w", err)
	}
	return client, nil
}

// Labels select the series of one cluster where a server has those of several, as in
// cluster=eu-1. The value - selects those without the label.
type Labels map[string]string

// Set adds labels from a text such as cluster=eu-1,replica=a.
func (l *Labels) Set(text string) error {
	for pair := range strings.SplitSeq(text, ",") {
		name, value, ok := strings.Cut(strings.TrimSpace(pair), "=")
		if !ok || !model.LegacyValidation.IsValidLabelName(name) || value == "" {
			return schemas.Errorf(schemas.CodeInvalidConfig, "must be a label and its value, such as cluster=eu-1, but is %q", pair)
		}
		if *l == nil {
			*l = Labels{}
		}
		(*l)[name] = value
	}
	return nil
}

// String returns the labels in the form of [Labels.Set].
func (l *Labels) String() string {
	var pairs []string
	if l != nil {
		for _, name := range slices.Sorted(maps.Keys(*l)) {
			pairs = append(pairs, name+"="+(*l)[name])
		}
	}
	return strings.Join(pairs, ",")
}

// Type is the kind of the value, for package pflag.
func (l *Labels) Type() string { return "LABEL=VALUE" }

// matchers returns the labels for a selector, each with a comma before it.
func (l Labels) matchers() string {
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(l)) {
		value := l[name]
		if value == absent {
			value = ""
		}
		fmt.Fprintf(&out, ",%s=%q", name, value)
	}
	return out.String()
}
