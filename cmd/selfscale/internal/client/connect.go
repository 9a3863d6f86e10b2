package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/portforward"
	"github.com/self-scaling/self-scaling/schemas"
)

// Connection is a client of an installation. Close it after use.
type Connection struct {
	*client.Client
	way  io.Closer // nil if there is nothing to close
	home string    // the namespace of the kubeconfig's context, or ""
	// listed are the components of each service at the time of a selection, which saves a request for each change.
	listed map[service][]wire.Component
}

// Close ends the connection.
func (c *Connection) Close() error {
	if c.way == nil {
		return nil
	}
	return c.way.Close()
}

// connect returns a connection. For a URL it makes no request.
func connect(ctx context.Context, o cli.ServerOptions) (*Connection, error) {
	if o.Server == "" {
		installation, err := findInstallation(ctx, o)
		if err != nil {
			return nil, err
		}
		return installation.connect(ctx)
	}
	transport, err := trusting(o.CA)
	if err != nil {
		return nil, err
	}
	c, err := client.New(o.Server, client.Options{Token: o.Token, Transport: transport})
	if err != nil {
		return nil, err
	}
	return &Connection{Client: c}, nil
}

// trusting returns a transport that trusts the certificate authorities in a file. Without a
// file it returns nil, which is the default transport.
func trusting(file string) (http.RoundTripper, error) {
	if file == "" {
		return nil, nil
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "flag --ca: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(data) {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "flag --ca: %s must have a certificate in PEM, but has none", file)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool}
	return transport, nil
}

// inCluster is an installation behind the API server of a cluster.
type inCluster struct {
	home   string // see [Connection]
	target *portforward.Target
	// token returns a token with the caller's permissions. It may be valid for only ten minutes.
	token   func(context.Context) (string, error)
	forward func() *portforward.Forwarder
}

func findInstallation(ctx context.Context, o cli.ServerOptions) (*inCluster, error) {
	config, home, err := cluster.Config(o.Cluster.Kubeconfig, o.Cluster.Context)
	if err != nil {
		return nil, err
	}
	if o.As != "" { // else what the kubeconfig says
		config.Impersonate.UserName, config.Impersonate.Groups = o.As, o.AsGroups
	}
	known, err := cluster.NewClient(config)
	if err != nil {
		return nil, err
	}
	target, err := portforward.Find(ctx, slim.For(known), o.Cluster.Namespace)
	if err != nil {
		return nil, err
	}
	token := func(ctx context.Context) (string, error) {
		if o.Token != "" {
			return o.Token, nil
		}
		if namespace, name, ok := strings.Cut(o.Account, "/"); ok {
			return target.AccountToken(ctx, namespace, name)
		}
		return target.Token(ctx, config)
	}
	return &inCluster{home, target, token, func() *portforward.Forwarder { return target.Forward(config) }}, nil
}

func (i *inCluster) connect(ctx context.Context) (*Connection, error) {
	token, err := i.token(ctx)
	if err != nil {
		return nil, err
	}
	way := i.forward()
	c, err := client.New(i.target.URL(), client.Options{Token: token, Transport: way})
	if err == nil && token == "" {
		err = welcome(ctx, c, i.target)
	}
	if err != nil {
		way.Close()
		return nil, err
	}
	return &Connection{Client: c, way: way, home: i.home}, nil
}

// welcome returns an error with advice if the API needs a token and there is none.
func welcome(ctx context.Context, c *client.Client, target *portforward.Target) error {
	_, err := c.Status(ctx)
	if p := client.ProblemOf(err); p != nil && p.Status == http.StatusUnauthorized {
		return schemas.Errorf(schemas.CodeInvalidConfig, "the API %s wants a token, and the kubeconfig's user has none (a client certificate says nothing to it): "+
			"name a service account whose permissions you may use with --account namespace/name, or give a --token", target)
	}
	return err
}
